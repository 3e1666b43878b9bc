# A driver that manages a fleet, with everything that it needs. See docs/command/kubernetes.md to get started.
#
#   kubectl apply -k examples/kubernetes
#
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: engines            # applies to all resources; must already exist
resources:
- driver-rights.yaml
- driver.yaml
- network.yaml
images:
- name: evenkeel
  newName: registry.example/evenkeel    # where you have pushed the image
  newTag: 0.3.0
configMapGenerator:
# The ConfigMap's name includes a hash of its content, so applying a changed file restarts the driver.
- name: fleet
  files: [fleet.yaml]
