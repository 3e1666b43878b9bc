# Teaches Kustomize where a Fleet has labels, replicas and names of other objects. List this directory under `components`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configurations: [fleet.yaml]
