{{- $tls := (.Values.tls).secretName -}}
{{- $protection := include "evenkeel.drainProtection" . -}}
{{- $labels := dict "app.kubernetes.io/name" "evenkeel" "app.kubernetes.io/component" "operator" -}}
{{- $labels = omit (merge $labels (.Values.podLabels | default dict) (.Values.commonLabels | default dict)) "evenkeel.dev/leader" -}}
apiVersion: v1
kind: Service
metadata:
  name: evenkeel-operator
  {{- include "evenkeel.labels" $ }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  # The leader sets the last label on its own pod.
  selector: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator, evenkeel.dev/leader: "true"}
  ports:
  - {name: http, port: 7370, targetPort: http}
  {{- if $tls }}
  - {name: https, port: 7372, targetPort: https}
  {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: evenkeel-operator
  labels: {{ toJson $labels }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  replicas: {{ get .Values "replicas" | toString | default "2" }}
  # An old operator ends only after a new one has started, so a bad image does no harm.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  minReadySeconds: 2
  selector:
    matchLabels: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
  template:
    metadata:
      labels: {{ toJson $labels }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: evenkeel-operator
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
      {{- /* The image or the platform chooses the user. OpenShift admits only the ids of the namespace's own range. */}}
      {{- $security := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
      securityContext: {{ mergeOverwrite $security (.Values.podSecurityContext | default dict) | toJson }}
      containers:
      - name: operator
        image: {{ required "image is required: build it as values.yaml describes, push it, and pass --set image=NAME:TAG" .Values.image | quote }}
        {{- with .Values.imagePullPolicy }}
        imagePullPolicy: {{ . }}
        {{- end }}
        args:
        - operator
        - --listen=[::]:7370
        - --leader-pod=$(POD_NAME)
        {{- $url := ternary "http://evenkeel-operator.%s.svc:7370" "https://evenkeel-operator.%s.svc:7372" (empty $tls) }}
        - --advertise={{ .Values.advertise | default (printf $url .Release.Namespace) }}
        {{- if $tls }}
        - --tls-listen=[::]:7372
        - --tls-cert-file=/tls/tls.crt
        - --tls-key-file=/tls/tls.key
        {{- with (.Values.tls).caKey }}
        - --tls-ca-file=/tls/{{ . }}
        {{- end }}
        {{- end }}
        {{- if eq $protection "webhook" }}
        - --webhook-listen=[::]:7373
        {{- else if eq $protection "budget" }}
        - --standing-budgets
        {{- end }}
        {{- with .Values.maxEvictionTimeout }}
        - --max-eviction-timeout={{ . }}
        {{- end }}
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
        {{- if $tls }}
        - {name: https, containerPort: 7372}
        {{- end }}
        {{- if .Values.metrics }}
        - {name: metrics, containerPort: 7371}
        {{- end }}
        {{- if eq $protection "webhook" }}
        - {name: webhook, containerPort: 7373}
        {{- end }}
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          timeoutSeconds: 5
          failureThreshold: 12
        # A standby must become ready too. It listens once it has read the Fleets and the token key.
        readinessProbe:
          httpGet: {path: /healthz, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
        resources: {{ toJson .Values.resources }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
      {{- if $tls }}
        volumeMounts:
        - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
      - name: tls
        secret: {secretName: {{ $tls | quote }}}
      {{- end }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "priorityClassName" "tolerations" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
