{{- if eq (include "evenkeel.drainProtection" .) "webhook" }}
apiVersion: v1
kind: Service
metadata:
  name: evenkeel-webhook
  namespace: {{ .Release.Namespace | quote }}
spec:
  # The standby answers too.
  selector: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
  ports:
  - {name: webhook, port: 443, targetPort: webhook}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: evenkeel.operator
  namespace: {{ .Release.Namespace | quote }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: operator}
---
# The operator adds its certificate, a secret path, and a condition that lists its Fleets.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: evenkeel-operator-{{ .Release.Namespace }}
webhooks:
{{- range .Files.Get "files/webhooks.yaml" | fromYamlArray }}
{{- $_ := set . "clientConfig" (dict "service" (dict "namespace" $.Release.Namespace "name" "evenkeel-webhook")) }}
{{- $_ := set . "failurePolicy" ($.Values.webhookFailurePolicy | default "Fail") }}
{{- if not $.Values.allNamespaces }}
{{- $_ := set . "namespaceSelector" (dict "matchLabels" (dict "kubernetes.io/metadata.name" $.Release.Namespace)) }}
{{- end }}
- {{ toJson . }}
{{- end }}
{{- end }}
