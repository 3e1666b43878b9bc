{{- if .Values.clusterResources }}
{{- /* The definition is a template, because Helm never upgrades the files in crds/. */}}
{{- range $file := list "crd" "admission-policy" "user-roles" }}
{{- range $.Files.Get (printf "files/%s.yaml" $file) | splitList "\n---" }}
{{- $object := fromYaml . }}
{{- $_ := set $object.metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}
{{- with $.Values.commonLabels }}
{{- $_ := merge $object.metadata (dict "labels" .) }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
