{{- if eq (include "evenkeel.drainProtection" .) "webhook" }}
apiVersion: v1
kind: Service
metadata:
  name: evenkeel-webhook
  {{- include "evenkeel.labels" $ }}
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
  {{- include "evenkeel.labels" $ }}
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
  {{- include "evenkeel.labels" $ }}
  # Otherwise AKS exempts some namespaces from the webhook, and their Fleets would be unprotected.
  annotations: {admissions.enforcer/disabled: "true"}
webhooks:
{{- range .Files.Get "files/webhooks.yaml" | fromYamlArray }}
{{- $_ := set . "clientConfig" (dict "service" (dict "namespace" $.Release.Namespace "name" "evenkeel-webhook")) }}
{{- $_ := set . "failurePolicy" ($.Values.webhookFailurePolicy | default "Fail") }}
{{- if not $.Values.allNamespaces }}
{{- /* Not a namespaceSelector: a platform that edits that field owns all of it, and a server-side apply then conflicts. */}}
{{- $condition := dict "name" "namespace" "expression" (printf "request.namespace == '%s'" $.Release.Namespace) }}
{{- $_ := set . "matchConditions" (append .matchConditions $condition) }}
{{- end }}
- {{ toJson . }}
{{- end }}
{{- end }}
