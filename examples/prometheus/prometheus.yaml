# Scrapes the operators and the drivers of examples/kubernetes in all namespaces, and loads the alerts. Merge it into your Prometheus
# configuration. Prometheus needs permission to list and watch pods, but no token of Evenkeel's.
rule_files: [alerts.yaml]
scrape_configs:
- job_name: evenkeel    # the alerts select this name
  honor_labels: true    # an operator's series have their Fleet's namespace
  kubernetes_sd_configs:
  # Discover pods and not the Service, which omits standbys because they are not ready.
  - role: pod
    selectors:
    - {role: pod, label: "app.kubernetes.io/name=evenkeel,app.kubernetes.io/component in (driver,operator)"}
  relabel_configs:
  - {action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics}
  # An evicted pod can remain in the cluster after it was replaced.
  - {action: drop, source_labels: [__meta_kubernetes_pod_phase], regex: Succeeded|Failed}
  - {target_label: namespace, source_labels: [__meta_kubernetes_namespace]}
  - {target_label: pod, source_labels: [__meta_kubernetes_pod_name]}
