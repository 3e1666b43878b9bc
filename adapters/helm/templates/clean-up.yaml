{{- /* After an uninstall, this Job removes the Fleets' finalizers and budgets, which would block deletions and drains. */}}
{{- $kind := ternary "ClusterRole" "Role" .Values.allNamespaces }}
{{- $hook := dict "helm.sh/hook" "post-delete" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := dict "name" "evenkeel-clean-up" "namespace" .Release.Namespace "annotations" $hook }}
{{- $roleMetadata := ternary (omit $metadata "namespace") $metadata .Values.allNamespaces -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{ toJson $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $roleMetadata }}
rules:
- {apiGroups: [evenkeel.dev], resources: [fleets], verbs: [get, list, patch]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $roleMetadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: evenkeel-clean-up}
subjects:
- {kind: ServiceAccount, name: evenkeel-clean-up, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: evenkeel-clean-up
  namespace: {{ .Release.Namespace | quote }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "1") $hook | toJson }}
spec:
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels: {{ omit (.Values.podLabels | default dict) "app.kubernetes.io/component" | toJson }}
    spec:
      serviceAccountName: evenkeel-clean-up
      restartPolicy: OnFailure
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: clean-up
        image: {{ .Values.image | quote }}
        args: [operator, --clean-up{{ if .Values.allNamespaces }}, --all-namespaces{{ end }}]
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
