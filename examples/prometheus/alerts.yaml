# Prometheus alerts on the metrics that a driver or the operator serves at /metrics. Each links to a section of docs/operating.md.
#
#   promtool test rules alerts.test.yaml
#
# `max by` and `min by` aggregate over a fleet's drivers, so that a standby driver does not trigger alerts.
# The first alert assumes that the scrape job is named `evenkeel`.
groups:
- name: evenkeel
  rules:
  # A driver does not respond, or has no pod and therefore no scrape target, so lost executors are
  # not replaced. A restart takes less than 2 minutes, including the 15 s lease. If other drivers
  # remain, a namespace without one fires for an hour: silence it when you remove a fleet.
  - alert: EvenkeelDriverGone
    expr: >
      up{job="evenkeel"} == 0
      or (group by (job, namespace) (last_over_time(up{job="evenkeel"}[1h]))
      unless on (job, namespace) up{job="evenkeel"})
      or on (job) absent(up{job="evenkeel"})
    for: 2m
    labels: {severity: page}
    annotations:
      summary: "A driver is not responding"
      runbook: docs/operating.md#the-driver-does-not-answer

  # No executors are created. A halt never clears without an operator, so the alert fires immediately.
  - alert: EvenkeelHalted
    expr: max by (namespace, fleet) (evenkeel_unmet{reason="halted"}) > 0
    labels: {severity: page}
    annotations:
      summary: "Fleet {{ $labels.fleet }} is halted"
      runbook: docs/operating.md#halted

  # No driver holds the lease. Normally a standby takes over within 15 s after the leader exits.
  - alert: EvenkeelNoLeader
    expr: min by (namespace, fleet) (evenkeel_unmet{reason="no_lease"}) > 0
    for: 2m
    labels: {severity: page}
    annotations:
      summary: "No driver leads fleet {{ $labels.fleet }}"
      runbook: docs/operating.md#no_lease

  # Fewer than 90% of the executors are ready. 15 minutes allow for one start that times out (start_timeout, 10 minutes)
  # and a second attempt.
  # A standby's target does not count, because it may differ from the leader's.
  - alert: EvenkeelShort
    expr: >
      max by (namespace, fleet, group) (evenkeel_executors_ready)
      < 0.9 * max by (namespace, fleet, group)
      (evenkeel_executors_desired
      unless ignoring (reason) evenkeel_unmet{reason="no_lease"} > 0)
    for: 15m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.fleet }}/{{ $labels.group }} has only {{ $value }} executors"
      runbook: docs/operating.md#the-first-minute

  # An operator must grant a permission, raise a quota or fix the cluster. The delay tolerates a quota that is briefly
  # full, and RBAC rules that are applied after the driver starts.
  - alert: EvenkeelBlocked
    expr: >
      max by (namespace, fleet, group, reason)
      (evenkeel_unmet{reason=~"quota|not_permitted|namespace_gone|unreachable"}) > 0
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.fleet }}/{{ $labels.group }} cannot scale up: {{ $labels.reason }}"
      runbook: docs/operating.md#why-a-group-is-not-at-its-target

  # New executors fail or exit immediately. Within 5 minutes there are three retries, after 30, 90 and 210 s.
  - alert: EvenkeelBackingOff
    expr: max by (namespace, fleet, group) (evenkeel_unmet{reason="backing_off"}) > 0
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "Executors of {{ $labels.fleet }}/{{ $labels.group }} fail or exit at startup"
      runbook: docs/operating.md#backing_off

  # More failures within failure_window (one hour) than desired executors. That is half of the default max_failures, above
  # which a failing group backs off.
  - alert: EvenkeelFailures
    expr: >
      sum by (namespace, fleet) (max by (namespace, fleet, group) (evenkeel_failures))
      > clamp_min(sum by (namespace, fleet)
      (max by (namespace, fleet, group)
      (evenkeel_executors_desired)), 2)
    labels: {severity: ticket}
    annotations:
      summary: "Fleet {{ $labels.fleet }} has had {{ $value }} failures"
      runbook: docs/operating.md#executors-are-lost

  # The cluster or another client removed a fifth of the fleet within 10 minutes.
  # `increase` misses losses before a series' first scrape, such as right after a driver's restart,
  # so a new series of a known fleet counts with its full value.
  - alert: EvenkeelLosses
    expr: >
      sum by (namespace, fleet) (
      (evenkeel_executors_lost_total{cause=~"evicted|preempted|node_lost|deleted_by_other|missing"}
      unless last_over_time(evenkeel_executors_lost_total[1h] offset 10m)
      and on (namespace, fleet) last_over_time(evenkeel_executors_desired[1h] offset 10m))
      or increase(evenkeel_executors_lost_total{
      cause=~"evicted|preempted|node_lost|deleted_by_other|missing"}[10m]))
      > 0.2 * clamp_min(sum by (namespace, fleet)
      (max by (namespace, fleet, group)
      (evenkeel_executors_desired)), 10)
    labels: {severity: ticket}
    annotations:
      summary: "Fleet {{ $labels.fleet }} is losing executors to external causes"
      runbook: docs/operating.md#executors-are-lost

  # More executors are running than desired. They cost money, and only the engine may release them.
  - alert: EvenkeelExcess
    expr: max by (namespace, fleet, group) (evenkeel_unmet{reason="excess"}) > 0
    for: 30m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.fleet }}/{{ $labels.group }} has {{ $value }} excess executors"
      runbook: docs/operating.md#excess

  # Most findings clear within a minute or two. One that persists needs an operator.
  - alert: EvenkeelFindings
    expr: max by (namespace, fleet) (evenkeel_findings) > 0
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "Fleet {{ $labels.fleet }} has unresolved findings"
      runbook: docs/operating.md#findings

# While a worker delays its eviction, its Fleet's PodDisruptionBudget has too few healthy pods by design. Exclude these budgets from
# kube-prometheus' KubePdbNotEnoughHealthyPods, which fires after 15 minutes, and rely on EvenkeelLongEviction instead.
- name: evenkeel-operator
  rules:
  # A worker that was chosen for removal still has a task, which may hang. Raise the threshold above your longest task, or end such
  # tasks with busyTimeout.
  - alert: EvenkeelLongDrain
    expr: max by (namespace, fleet) (evenkeel_longest_drain_seconds) > 6 * 3600
    labels: {severity: ticket}
    annotations:
      summary: "A worker of Fleet {{ $labels.fleet }} has been draining for {{ $value | humanizeDuration }}"
      runbook: docs/operating.md#a-drain-takes-long

  # A worker's task delays the drain of its node. Keep the threshold below the time after which your node upgrades fail or delete
  # the pod, or set evictionTimeout.
  - alert: EvenkeelLongEviction
    expr: max by (namespace, fleet) (evenkeel_longest_eviction_seconds) > 10 * 60
    labels: {severity: ticket}
    annotations:
      summary: "A worker of Fleet {{ $labels.fleet }} has delayed its eviction for {{ $value | humanizeDuration }}"
      runbook: docs/operating.md#a-drain-takes-long

  # Workers do not report, so scale-in and rollouts may wait for them. The delay tolerates a restart.
  - alert: EvenkeelSilentWorkers
    expr: max by (namespace, fleet) (evenkeel_silent_workers) > 0
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "Fleet {{ $labels.fleet }} has {{ $value }} silent workers"
      runbook: docs/operating.md#workers-are-silent

  # The API server does not reach the eviction webhook. Depending on webhookFailurePolicy, evictions of workers either fail, which
  # blocks node drains, or interrupt tasks.
  - alert: EvenkeelWebhookFailing
    expr: max by (namespace) (evenkeel_webhook_healthy) == 0
    for: 5m
    labels: {severity: page}
    annotations:
      summary: "The eviction webhook in namespace {{ $labels.namespace }} is failing"
      runbook: docs/operating.md#the-webhook-is-unreachable
