{{- /* `helm upgrade --reuse-values` leaves out the defaults of new values. */}}
{{- define "evenkeel.drainProtection" }}{{ .Values.drainProtection | default "webhook" }}{{ end }}
