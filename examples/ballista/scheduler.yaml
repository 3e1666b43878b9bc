# The scheduler in a cluster. Its rights are those of examples/kubernetes/driver-rights.yaml; it makes its executors itself.
#
#   kubectl apply -f scheduler.yaml
#   kubectl rollout status -n engines deployment/ballista
#   kubectl exec -n engines deployment/ballista -- sh -c '/ballista --folder /data --address $POD_IP:50050 query'
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ballista
  namespace: engines
spec:
  selector: {matchLabels: {app: ballista}}
  strategy: {type: Recreate}    # one scheduler at a time keeps the executors
  template:
    metadata: {labels: {app: ballista}}
    spec:
      serviceAccountName: driver
      terminationGracePeriodSeconds: 1    # it has nothing to save, and its executors go with it
      containers:
      - name: scheduler
        image: registry.example/ballista:1
        args: [--address, "$(POD_IP):50050", scheduler, --image, "registry.example/ballista:1"]
        readinessProbe: {tcpSocket: {port: 50050}, periodSeconds: 2}
        env:
        - name: POD_NAME          # the executors' owner: they go with it
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_IP            # where executors and clients find it
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
