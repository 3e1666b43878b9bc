# Runs the driver in a cluster, with the permissions from examples/kubernetes/driver-rights.yaml. It creates the
# workers.
#
#   kubectl apply -f job.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: wordcount
  namespace: engines
spec:
  template:
    spec:
      serviceAccountName: driver
      restartPolicy: Never
      containers:
      - name: driver
        image: registry.example/wordcount:1
        args: [--cluster, kube, --image, "registry.example/wordcount:1", /text]
        env:
        - name: POD_NAME          # the workers' owner: they are deleted with this pod
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_IP            # the address that the workers connect to
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
