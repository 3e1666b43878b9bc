# A pool of Dask and Spark executors for the notebooks of many users, over HTTPS (docs/python/pool.md):
#
#   kubectl apply -k examples/kubernetes/pool
#   examples/kubernetes/pool/create-secrets.sh
#   kubectl apply -f examples/kubernetes/pool/notebook.yaml
#
# First set your images: the driver's below, the executors' in fleet.yaml, and the notebook's in notebook.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- namespaces.yaml
- rights.yaml
- driver.yaml
- network.yaml
images:
- name: evenkeel
  newName: registry.example/evenkeel    # built from ../Dockerfile
  newTag: 0.3.0
configMapGenerator:
# This name includes a hash of the content, so applying a changed file restarts the driver.
- name: fleet
  namespace: pool
  files: [fleet.yaml]
# The driver reads a changed users file without a restart, once the kubelet has updated the volume.
- name: users
  namespace: pool
  files: [users]
  options: {disableNameSuffixHash: true}
