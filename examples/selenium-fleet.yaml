# A Selenium Grid whose sessions survive scale-in, rollouts and node drains. Clients connect to http://selenium-hub:4444.
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata:
  name: chromium
spec:
  replicas: 2
  busyTimeout: 10m
  roll: {maxDraining: none}
  probe:
    port: 5555
    path: /status
    json: value.node.slots[*].session
    # Selenium needs this header even if the grid has no registration secret.
    httpHeaders: [{name: X-REGISTRATION-SECRET, value: ""}]
    drain: {path: /se/grid/node/drain}
  template:
    spec:
      # A Selenium node exits once it has drained, and must not be restarted then.
      restartPolicy: Never
      containers:
      - name: node
        image: selenium/node-chromium:4.35.0
        env:
        - {name: SE_EVENT_BUS_HOST, value: selenium-hub}
        resources:
          requests: {cpu: 200m, memory: 1Gi}
        volumeMounts:
        - {name: shm, mountPath: /dev/shm}
      volumes:
      - name: shm
        emptyDir: {medium: Memory}
---
# Sessions end with the hub, so run it on a node that you drain last, or separately.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: selenium-hub
spec:
  selector:
    matchLabels: {app: selenium-hub}
  template:
    metadata:
      labels: {app: selenium-hub}
    spec:
      containers:
      - name: hub
        image: selenium/hub:4.35.0
        readinessProbe:
          tcpSocket: {port: 4444}
---
apiVersion: v1
kind: Service
metadata:
  name: selenium-hub
spec:
  selector: {app: selenium-hub}
  ports:
  - {name: http, port: 4444}
  - {name: publish, port: 4442}
  - {name: subscribe, port: 4443}
