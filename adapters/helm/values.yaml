# The operator's image. A published chart names the image of its release. Otherwise, build it with
# `docker build -t NAME:TAG - < evenkeel-image-VERSION.tar.gz`, or in a checkout with examples/kubernetes/Dockerfile.
image: ""
imagePullPolicy: ""
imagePullSecrets: []

# Every replica answers the webhook. A standby takes over within about a second after the leader stops, and within 15 seconds after
# it is lost.
replicas: 2

# Whether to run the Fleets of all other namespaces, instead of those in the release's own. Install such a release in a namespace
# that only administrators can write to, because its service account may create pods everywhere.
allNamespaces: false

# Whether to install the Fleet resource, its admission policies and its roles for users. Set it to false in every release but the first.
# They are kept on uninstall, because other releases need them, and deleting the resource would delete all workers.
clusterResources: true

# How tasks are protected from evictions. With the first two, any Fleet's owner can delay the drain of a node, up to
# maxEvictionTimeout, and the operator may watch the nodes, and the Events in the namespace `default`.
#   webhook  An eviction drains the worker. This needs a ValidatingWebhookConfiguration.
#   budget   A standing PodDisruptionBudget blocks all evictions, and the operator moves the workers off cordoned nodes.
#   none     An eviction interrupts the task.
drainProtection: webhook
# What happens to a worker's eviction while no operator answers. Fail refuses it, and Ignore lets it interrupt the task.
webhookFailurePolicy: Fail
# How long a worker's tasks may delay its eviction, such as 30m, whatever its Fleet allows. The worker then receives SIGTERM.
# If this is empty, only the Fleet's evictionTimeout and busyTimeout apply.
maxEvictionTimeout: ""

# Whether Fleets may set workloadRef. The operator may then read and scale the Deployments of the namespaces that it serves, and
# list their HorizontalPodAutoscalers.
workloadRef: false

# The names of the Secrets from which the headers of probes may take their values, in any namespace that the operator serves.
probeSecrets: []

# The URL at which workers reach the operator, if not at the chart's Service. Running workers keep the URL that they started with.
advertise: ""

tls:
  # A Secret of type kubernetes.io/tls for evenkeel-operator.NAMESPACE.svc. New workers then report over HTTPS, on port 7372.
  secretName: ""
  # The Secret's key with the CA, which new workers receive in $EVENKEEL_CA_PEM. Leave it empty if they already trust the CA.
  caKey: ca.crt

networkPolicy:
  # Whether only workers may connect to the operator, apart from its webhook.
  enabled: false
  # The peers that may read the metrics, as in a NetworkPolicy's `from`.
  metricsFrom: []

# Whether to serve Prometheus metrics, without a token, on the pod's port `metrics` (7371). Each series has its Fleet's `namespace`,
# so scrape them with `honorLabels`.
metrics: true

# With allNamespaces, the namespaces share the memory limit. 512Mi serves about 1,000 Fleets.
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}

# Labels for every object of the chart, and for the operator's pods.
commonLabels: {}
# Labels for the operator's pods and their Deployment.
podLabels: {}
# Fields of the pods' securityContext, such as runAsUser. By default, the image or the platform chooses a user other than root.
podSecurityContext: {}
podAnnotations: {}
nodeSelector: {}
priorityClassName: ""
# If the node is lost, start another operator after 30 seconds instead of the default 5 minutes.
tolerations:
- {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
- {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
