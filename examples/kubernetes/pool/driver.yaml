# The pool's driver and the Service for its control API. The pod starts once create-secrets.sh has run.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: driver
  namespace: pool
  labels: &labels
    app.kubernetes.io/name: evenkeel
    app.kubernetes.io/component: driver
spec:
  replicas: 1
  strategy: {type: Recreate}    # a new driver is ready only after the old one has released the lease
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
        - /etc/evenkeel/fleet/fleet.yaml
        - --listen=[::]:7370
        - --metrics-listen=[::]:7371
        - --advertise=https://driver.pool.svc:7370
        - --token-file=/etc/evenkeel/token/token
        - --users-file=/etc/evenkeel/users/users
        - --tls-cert-file=/etc/evenkeel/tls/tls.crt
        - --tls-key-file=/etc/evenkeel/tls/tls.key
        - --tls-ca-file=/etc/evenkeel/tls/ca.crt
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        ports:
        - {name: https, containerPort: 7370}
        - {name: metrics, containerPort: 7371}
        livenessProbe:
          httpGet: {path: /healthz, port: https, scheme: HTTPS}
          timeoutSeconds: 5
        readinessProbe:
          httpGet: {path: /readyz, port: https, scheme: HTTPS}
          periodSeconds: 2      # users have 20 s to reconnect to a new driver
          timeoutSeconds: 5
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {memory: 384Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: fleet, mountPath: /etc/evenkeel/fleet, readOnly: true}
        - {name: users, mountPath: /etc/evenkeel/users, readOnly: true}
        - {name: token, mountPath: /etc/evenkeel/token, readOnly: true}
        - {name: tls, mountPath: /etc/evenkeel/tls, readOnly: true}
        - {name: tmp, mountPath: /tmp}      # so that `evenkeel status` finds the fleet in this pod
      # If the node is lost, start another driver after 30 seconds instead of the default 5 minutes.
      tolerations:
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      volumes:
      - name: fleet
        configMap: {name: fleet}
      - name: users
        configMap: {name: users}
      - name: token
        secret: {secretName: driver-token}
      - name: tls
        secret: {secretName: driver-tls}
      - name: tmp
        emptyDir: {medium: Memory, sizeLimit: 1Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: driver
  namespace: pool
spec:
  selector:
    app.kubernetes.io/name: evenkeel
    app.kubernetes.io/component: driver
  ports:
  - {name: https, port: 7370, targetPort: https}
