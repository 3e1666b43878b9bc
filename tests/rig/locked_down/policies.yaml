# The rules of Kyverno's stock policies restrict-image-registries, require-labels, require-probes and require-pod-requests-limits.
# As there, they also apply to the templates of Jobs and Deployments.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pods.locked-down.test
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: ["", apps, batch]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [pods, deployments, jobs]
  variables:
  - name: pod
    expression: "object.kind == 'Pod' ? dyn(object) : dyn(object.spec.template)"
  - name: containers
    expression: variables.pod.spec.containers + variables.pod.spec.?initContainers.orValue([])
  validations:
  - expression: variables.containers.all(it, it.image.startsWith('registry.example/'))
    message: images must come from registry.example
  - expression: variables.pod.?metadata.?labels[?'app.kubernetes.io/name'].orValue('') != ''
    message: pods need the label app.kubernetes.io/name
  - expression: variables.pod.spec.containers.all(it, has(it.livenessProbe) || has(it.readinessProbe) || has(it.startupProbe))
    message: containers need a liveness, readiness or startup probe
  - expression: >-
      variables.containers.all(it, it.?resources.?requests.?cpu.hasValue() && it.?resources.?requests.?memory.hasValue() &&
      it.?resources.?limits.?memory.hasValue())
    message: containers need requests for CPU and memory, and a memory limit
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: pods.locked-down.test
spec:
  policyName: pods.locked-down.test
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {locked-down.test/policies: enforced}
---
# Jobs, and the Secrets that pods own, need the pods' label too. Other Secrets are exempt, because Helm keeps its releases in them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: labels.locked-down.test
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: ["", batch]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [jobs, secrets]
  matchConditions:
  - name: belongs-to-a-workload
    expression: object.kind == 'Job' || object.metadata.?ownerReferences.orValue([]).exists(it, it.kind == 'Pod')
  validations:
  - expression: object.metadata.?labels[?'app.kubernetes.io/name'].orValue('') != ''
    message: Jobs and the Secrets of pods need the label app.kubernetes.io/name
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: labels.locked-down.test
spec:
  policyName: labels.locked-down.test
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {locked-down.test/policies: enforced}
