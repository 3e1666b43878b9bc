# The operator generates the key for the workers' tokens. It is kept on uninstall, because workers outlive the operator.
apiVersion: v1
kind: Secret
metadata:
  name: evenkeel-operator
  namespace: {{ .Release.Namespace | quote }}
  annotations: {helm.sh/resource-policy: keep}
---
apiVersion: v1
kind: Service
metadata:
  name: evenkeel-operator
  namespace: {{ .Release.Namespace | quote }}
spec:
  selector: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
  ports:
  - {name: http, port: 7370, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: evenkeel-operator
  namespace: {{ .Release.Namespace | quote }}
spec:
  replicas: 1
  # Only the leader is ready, so a rolling update would never finish.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
    spec:
      serviceAccountName: evenkeel-operator
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: operator
        image: {{ required "image is required: build it as values.yaml describes, push it, and pass --set image=NAME:TAG" .Values.image | quote }}
        args:
        - operator
        - --listen=[::]:7370
        - --advertise={{ .Values.advertise | default (printf "http://evenkeel-operator.%s.svc:7370" .Release.Namespace) }}
        {{- if .Values.allNamespaces }}
        - --all-namespaces
        {{- end }}
        {{- if .Values.metrics }}
        - --metrics-listen=[::]:7371
        {{- end }}
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        ports:
        - {name: http, containerPort: 7370}
        {{- if .Values.metrics }}
        - {name: metrics, containerPort: 7371}
        {{- end }}
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          timeoutSeconds: 5
          failureThreshold: 12
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
        resources: {{ toJson .Values.resources }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "priorityClassName" "tolerations" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
