# The driver (`evenkeel run` for one fleet) and the Service for its control API. Applied by kustomization.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: driver
  labels: &labels
    app.kubernetes.io/name: evenkeel
    app.kubernetes.io/component: driver
spec:
  replicas: 1
  # A new driver is ready only once it has the fleet's lease, which the old one holds until it exits. A rolling update
  # would therefore deadlock.
  strategy: {type: Recreate}
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: driver
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: evenkeel
        image: evenkeel
        args:
        - run
        - /etc/evenkeel/fleet.yaml
        - --listen=[::]:7370                # IPv6 and IPv4, or only IPv4 on a node without IPv6
        - --metrics-listen=[::]:7371        # only /metrics, without the token
        - --token-file=/etc/evenkeel-token/token
        - --advertise=http://driver:7370    # EVENKEEL_URL in the executors: the Service below
        env:
        - name: POD_NAME    # for `owner: driver` and for Events; with hostNetwork, the host name is the node's
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        ports:
        - {name: http, containerPort: 7370}
        - {name: metrics, containerPort: 7371}
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          timeoutSeconds: 5
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 5
          timeoutSeconds: 5
        resources:
          requests: {cpu: 50m, memory: 64Mi}    # 10,000 executors took 30Mi
          limits: {memory: 256Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: fleet, mountPath: /etc/evenkeel, readOnly: true}
        - {name: token, mountPath: /etc/evenkeel-token, readOnly: true}
        - {name: tmp, mountPath: /tmp}      # so that `evenkeel status` and others find the fleet in this pod
      # If the node is lost, start another driver after 30 seconds instead of the default 5 minutes.
      tolerations:
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      volumes:
      - name: fleet
        configMap: {name: fleet}
      - name: token
        secret: {secretName: driver-token}
      - name: tmp
        emptyDir: {medium: Memory, sizeLimit: 1Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: driver
spec:
  selector:
    app.kubernetes.io/name: evenkeel
    app.kubernetes.io/component: driver
  ports:
  - {name: http, port: 7370, targetPort: http}
