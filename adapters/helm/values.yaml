# The operator's image. Build it with `docker build -t NAME:TAG - < evenkeel-image-VERSION.tar.gz`, or in a checkout with
# examples/kubernetes/Dockerfile.
image: ""
imagePullSecrets: []

# Whether to run the Fleets of all other namespaces, instead of those in the release's own.
allNamespaces: false

# Whether to install the Fleet resource, its admission policy and its roles for users. Set it to false in every release but the first.
# The resource and the policy are kept on uninstall, because deleting the resource would delete all workers.
clusterResources: true

# The URL at which workers reach the operator, if not at the chart's Service. Running workers keep the URL that they started with.
advertise: ""

# Whether to serve Prometheus metrics, without a token, on the pod's port `metrics` (7371). Each series has its Fleet's `namespace`,
# so scrape them with `honorLabels`.
metrics: true

resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}

nodeSelector: {}
priorityClassName: ""
# If the node is lost, start another operator after 30 seconds instead of the default 5 minutes.
tolerations:
- {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
- {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
