{{- $kind := ternary "ClusterRole" "Role" .Values.allNamespaces -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: evenkeel-operator
  {{- include "evenkeel.labels" $ }}
  namespace: {{ .Release.Namespace | quote }}
{{- $protection := include "evenkeel.drainProtection" . }}
{{- /* A role is its kind, its name, its rules or their file, and its namespace if that is not the release's. */}}
{{- $roles := list (list $kind "evenkeel-operator" "fleet-rules") (list "Role" "evenkeel-operator-secret" "secret-rules") }}
{{- if or (ne $protection "none") .Values.surviveDrains }}
{{- $roles = append $roles (list $kind "evenkeel-operator-budgets" "budget-rules") }}
{{- $roles = append $roles (list "ClusterRole" (printf "evenkeel-operator-nodes-%s" .Release.Namespace) "node-rules") }}
{{- $roles = append $roles (list "Role" (printf "evenkeel-operator-node-events-%s" .Release.Namespace) "node-event-rules" "default") }}
{{- /* A release without protection omits this role, so that its installer needs no permission outside the namespace. */}}
{{- if not .Values.allNamespaces }}
{{- $roles = append $roles (list "ClusterRole" (printf "evenkeel-operator-leaders-%s" .Release.Namespace) "leader-rules") }}
{{- end }}
{{- end }}
{{- if eq $protection "webhook" }}
{{- $roles = append $roles (list $kind "evenkeel-operator-evictions" "eviction-rules") }}
{{- $own := dict "apiGroups" (list "admissionregistration.k8s.io") "resources" (list "validatingwebhookconfigurations") "verbs" (list "get" "patch") }}
{{- $_ := set $own "resourceNames" (list (printf "evenkeel-operator-%s" .Release.Namespace)) }}
{{- $roles = append $roles (list "ClusterRole" (printf "evenkeel-operator-webhook-%s" .Release.Namespace) $own) }}
{{- end }}
{{- if .Values.workloadRef }}
{{- $roles = append $roles (list $kind "evenkeel-operator-deployments" "deployment-rules") }}
{{- end }}
{{- if .Values.probeSecrets }}
{{- $secrets := dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" .Values.probeSecrets "verbs" (list "get") }}
{{- $roles = append $roles (list $kind "evenkeel-operator-probes" $secrets) }}
{{- end }}
{{- range $role := $roles }}
{{- $namespace := index (append $role $.Release.Namespace) 3 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ index $role 0 }}
metadata:
  name: {{ index $role 1 }}
  {{- include "evenkeel.labels" $ }}
  {{- if eq (index $role 0) "Role" }}
  namespace: {{ $namespace | quote }}
  {{- end }}
rules:
{{- if kindIs "string" (index $role 2) }}
{{ $.Files.Get (printf "files/%s.yaml" (index $role 2)) }}
{{- else }}
- {{ toJson (index $role 2) }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ index $role 0 }}Binding
metadata:
  name: {{ index $role 1 }}
  {{- include "evenkeel.labels" $ }}
  {{- if eq (index $role 0) "Role" }}
  namespace: {{ $namespace | quote }}
  {{- end }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ index $role 0 }}, name: {{ index $role 1 }}}
subjects:
- {kind: ServiceAccount, name: evenkeel-operator, namespace: {{ $.Release.Namespace | quote }}}
{{- end }}
