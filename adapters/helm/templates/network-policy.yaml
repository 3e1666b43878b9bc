{{- if (.Values.networkPolicy).enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: evenkeel-operator
  {{- include "evenkeel.labels" $ }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
  policyTypes: [Ingress]
  ingress:
  - ports:
    - port: http
    {{- if (.Values.tls).secretName }}
    - port: https
    {{- end }}
    from:
    # Not the Fleet's label, which people remove to inspect a pod.
    - podSelector:
        matchExpressions: [{key: evenkeel.dev/executor, operator: Exists}]
      {{- if .Values.allNamespaces }}
      namespaceSelector: {}
      {{- end }}
  {{- if eq (include "evenkeel.drainProtection" .) "webhook" }}
  # No selector matches the API server.
  - ports:
    - port: webhook
  {{- end }}
  {{- with (.Values.networkPolicy).metricsFrom }}
  - ports:
    - port: metrics
    from: {{ toJson . }}
  {{- end }}
{{- end }}
