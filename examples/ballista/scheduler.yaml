# Runs the scheduler in a cluster, with the permissions in examples/kubernetes/driver-rights.yaml. The scheduler creates
# its own executors.
#
#   kubectl apply -f scheduler.yaml
#   kubectl rollout status -n engines deployment/ballista
#   kubectl exec -n engines deployment/ballista -- sh -c '/ballista --folder /data --address "[$POD_IP]:50050" query'
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ballista
  namespace: engines
spec:
  selector: {matchLabels: {app: ballista}}
  strategy: {type: Recreate}    # only one scheduler may manage the executors at a time
  template:
    metadata: {labels: {app: ballista}}
    spec:
      serviceAccountName: driver
      terminationGracePeriodSeconds: 1    # there is no state to save, and the executors are deleted with the pod
      containers:
      - name: scheduler
        image: registry.example/ballista:1
        args: [--address, "[$(POD_IP)]:50050", scheduler, --image, "registry.example/ballista:1"]
        readinessProbe: {tcpSocket: {port: 50050}, periodSeconds: 2}
        env:
        - name: POD_NAME          # the executors' owner, so that they are deleted with this pod
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_IP            # the address that executors and clients connect to
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
