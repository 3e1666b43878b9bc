{{- /* `helm upgrade --reuse-values` leaves out the defaults of new values. */}}
{{- define "evenkeel.drainProtection" }}{{ .Values.drainProtection | default "webhook" }}{{ end }}

{{- /* The labels in an object's top-level metadata. */}}
{{- define "evenkeel.labels" }}
{{- with .Values.commonLabels }}
  labels: {{ toJson . }}
{{- end }}
{{- end }}
