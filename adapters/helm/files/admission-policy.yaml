# The operator creates a Fleet's pods, so writing a Fleet must require the permission to create them. So must writing the specs
# in its status. The scale subresource is not matched, so that autoscalers work.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleets.evenkeel.dev
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [evenkeel.dev]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [fleets, fleets/status]
  validations:
  # Changes to metadata are exempt, because the garbage collector has to remove its finalizers.
  - expression: >-
      (oldObject != null && object.spec == oldObject.spec &&
      object.?status.?acceptedSpec == oldObject.?status.?acceptedSpec &&
      object.?status.?previousSpec == oldObject.?status.?previousSpec) ||
      authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()
    reason: Forbidden
    message: writing a Fleet requires permission to create pods in its namespace
  - expression: >-
      !object.spec.?workloadRef.hasValue() || (oldObject != null && object.spec.?workloadRef == oldObject.spec.?workloadRef) ||
      authorizer.group('apps').resource('deployments').subresource('scale').namespace(request.namespace).
      name(object.spec.workloadRef.name).check('patch').allowed()
    reason: Forbidden
    message: setting workloadRef requires permission to scale that Deployment
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleets.evenkeel.dev
spec:
  policyName: fleets.evenkeel.dev
  validationActions: [Deny]
---
# Anyone who can create pods can use any service account of the namespace. This policy reserves the operator's account, which may
# write statuses, for those who may do that themselves.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: operator-account.evenkeel.dev
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["", apps, batch, evenkeel.dev]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [pods, pods/ephemeralcontainers, replicationcontrollers, deployments, replicasets, statefulsets, daemonsets, jobs,
        cronjobs, fleets, secrets]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [serviceaccounts/token]
      resourceNames: [evenkeel-operator]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CONNECT]
      resources: [pods/exec, pods/attach]
  variables:
  - name: resource
    expression: request.resource.resource
  # The object before and after the request, each reduced to what decides which code runs under which account.
  - name: templates
    expression: >-
      [object, oldObject].filter(it, it != null).map(it,
      variables.resource == 'secrets' ? dyn({'spec': {'serviceAccountName': it.?type.orValue('') != 'kubernetes.io/service-account-token' ?
        '' : it.metadata.?annotations[?'kubernetes.io/service-account.name'].orValue('')}}) :
      variables.resource == 'pods' ? dyn({'spec': it.spec}) :
      dyn(it.?spec.?jobTemplate.?spec.?template.or(it.?spec.?template).orValue({})))
  - name: usesAccount
    expression: >-
      request.operation == 'CONNECT' ? request.name.matches('^evenkeel-operator-[a-z0-9]+-[a-z0-9]{5}$') :
      variables.resource == 'serviceaccounts' ||
      ([variables.templates[0].?spec.?serviceAccountName, variables.templates[0].?spec.?serviceAccount].
      exists(it, it.orValue('') == 'evenkeel-operator') &&
      (variables.templates.size() == 1 || variables.templates[0] != variables.templates[1]))
  # These carry out requests that this policy has admitted, or add the operator's pod to a node.
  - name: isKubernetes
    expression: >-
      request.userInfo.username in ['system:kube-controller-manager', 'system:serviceaccount:kube-system:deployment-controller',
      'system:serviceaccount:kube-system:replicaset-controller'] || 'system:nodes' in request.userInfo.?groups.orValue([])
  validations:
  - expression: >-
      !variables.usesAccount || variables.isKubernetes ||
      (!request.userInfo.username.endsWith(':evenkeel-operator') &&
      authorizer.group('').resource('pods').subresource('status').namespace(request.namespace).check('patch').allowed())
    reason: Forbidden
    message: using the service account evenkeel-operator or its pods requires permission to patch pods/status
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: operator-account.evenkeel.dev
spec:
  policyName: operator-account.evenkeel.dev
  validationActions: [Deny]
---
# The role `edit` may also impersonate service accounts, but cannot add the details that the API server takes from a token. This
# policy requires them for the statuses, which are all that the operator may write and that role may not.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: operator-token.evenkeel.dev
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["", evenkeel.dev, policy]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [pods/status, fleets/status, poddisruptionbudgets/status]
  matchConditions:
  - name: operator
    expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:evenkeel-operator$')
  validations:
  - expression: has(request.userInfo.extra) && size(request.userInfo.extra) > 0
    reason: Forbidden
    message: writing a status as evenkeel-operator requires that account's own token
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: operator-token.evenkeel.dev
spec:
  policyName: operator-token.evenkeel.dev
  validationActions: [Deny]
---
# RBAC cannot select Secrets by a pattern. This policy limits the operator to its own Secret and to those with the workers' tokens.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: operator-secrets.evenkeel.dev
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE, UPDATE, DELETE]
      resources: [secrets]
  matchConditions:
  - name: operator
    expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:evenkeel-operator$')
  validations:
  - expression: request.operation != 'DELETE'
    reason: Forbidden
    message: evenkeel-operator may not delete Secrets
  - expression: >-
      [object, oldObject].filter(it, it != null).all(it, it.?type.orValue('Opaque') == 'Opaque' && (
      it.metadata.name == 'evenkeel-operator' ? request.userInfo.username.split(':')[2] == request.namespace :
      it.?immutable.orValue(false) && it.metadata.?labels[?'evenkeel.dev/fleet'].hasValue() &&
      it.metadata.name.startsWith(it.metadata.labels['evenkeel.dev/fleet'] + '-exec-')))
    reason: Forbidden
    message: evenkeel-operator may write only its own Secret and those with its workers' tokens
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: operator-secrets.evenkeel.dev
spec:
  policyName: operator-secrets.evenkeel.dev
  validationActions: [Deny]
---
# A webhook can read and refuse any request in the cluster. The operator may therefore only complete the one that the chart installs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: operator-webhook.evenkeel.dev
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [admissionregistration.k8s.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [validatingwebhookconfigurations]
  matchConditions:
  - name: operator
    expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:evenkeel-operator$')
  variables:
  # The webhooks after and before the request, without the fields that the operator sets.
  - name: fixed
    expression: >-
      [object, oldObject].map(it, it.?webhooks.orValue([]).map(hook, [
      dyn(hook.name), dyn(hook.?rules), dyn(hook.?namespaceSelector), dyn(hook.?objectSelector), dyn(hook.?failurePolicy),
      dyn(hook.clientConfig.?url), dyn(hook.clientConfig.?service.?namespace), dyn(hook.clientConfig.?service.?name),
      dyn(hook.?matchConditions.orValue([]).filter(condition, condition.name != 'fleets'))]))
  validations:
  - expression: has(request.userInfo.extra) && size(request.userInfo.extra) > 0 && variables.fixed[0] == variables.fixed[1]
    reason: Forbidden
    message: evenkeel-operator may change only its webhook's certificate, path and list of Fleets, and only with its own token
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: operator-webhook.evenkeel.dev
spec:
  policyName: operator-webhook.evenkeel.dev
  validationActions: [Deny]
