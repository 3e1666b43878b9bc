{{- if .Values.clusterResources }}
{{- /* The definition is a template, because Helm never upgrades the files in crds/. */}}
{{- $crd := .Files.Get "files/crd.yaml" | fromYaml }}
{{- $_ := set $crd.metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}
{{ toYaml $crd }}
---
{{ .Files.Get "files/admission-policy.yaml" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: evenkeel-view
  annotations: {helm.sh/resource-policy: keep}
  labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}
rules:
- apiGroups: [evenkeel.dev]
  resources: [fleets, fleets/scale, fleets/status]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: evenkeel-edit
  annotations: {helm.sh/resource-policy: keep}
  labels: {rbac.authorization.k8s.io/aggregate-to-edit: "true"}
rules:
- apiGroups: [evenkeel.dev]
  resources: [fleets, fleets/scale]
  verbs: [create, update, patch, delete, deletecollection]
{{- end }}
