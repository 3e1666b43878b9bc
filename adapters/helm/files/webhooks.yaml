# The webhooks of the ValidatingWebhookConfiguration evenkeel-operator-NAMESPACE, without their clientConfig and their namespaces.
- name: evictions.evenkeel.dev
  admissionReviewVersions: [v1]
  sideEffects: NoneOnDryRun
  rules:
  - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction]}
  # An eviction does not have the labels of its pod.
  matchConditions:
  - name: worker
    expression: request.name.matches('-exec-[0-9]+-[0-9]+$')
# With --cascade=foreground, the garbage collector would delete the workers of a Fleet that still drains.
- name: garbage-collection.evenkeel.dev
  admissionReviewVersions: [v1]
  sideEffects: None
  rules:
  - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  objectSelector:
    matchExpressions:
    - {key: evenkeel.dev/fleet, operator: Exists}
    - {key: evenkeel.dev/state, operator: In, values: [idle, busy, draining, unknown]}
  matchConditions:
  # Its identity depends on the cluster, but it always sends both options, unlike kubectl and the namespace controller.
  - name: garbage-collector
    expression: >-
      has(request.options.preconditions) && has(request.options.propagationPolicy) && !has(oldObject.metadata.deletionTimestamp)
  # So does an operator of version 0.2.2, which keeps leading until its successor has started.
  - name: other-client
    expression: "!request.userInfo.username.endsWith(':evenkeel-operator')"
