# Tests when the alerts fire and when they do not:
#
#   promtool test rules alerts.test.yaml
#
# Fleet a has a standby driver (instance 2) and a group with 8 of 10 executors ready. Fleet b has no leader. Fleet c has
# 7 of 10 executors ready.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
- interval: 1m
  input_series:
  - {series: 'evenkeel_unmet{fleet="a",group="g",reason="no_lease",instance="1"}', values: '0x40'}
  - {series: 'evenkeel_unmet{fleet="a",group="g",reason="no_lease",instance="2"}', values: '10x40'}
  - {series: 'evenkeel_unmet{fleet="b",group="g",reason="no_lease",instance="1"}', values: '10x40'}
  - {series: 'evenkeel_executors_desired{fleet="a",group="g",instance="1"}', values: '10x40'}
  - {series: 'evenkeel_executors_desired{fleet="a",group="g",instance="2"}', values: '10x40'}
  - {series: 'evenkeel_executors_desired{fleet="b",group="g",instance="1"}', values: '10x40'}
  - {series: 'evenkeel_executors_ready{fleet="a",group="g",instance="1"}', values: '8x40'}
  - {series: 'evenkeel_executors_ready{fleet="a",group="g",instance="2"}', values: '0x40'}
  - {series: 'evenkeel_executors_ready{fleet="b",group="g",instance="1"}', values: '9x40'}
  - {series: 'evenkeel_executors_desired{fleet="c",group="g",instance="1"}', values: '10x40'}
  - {series: 'evenkeel_executors_ready{fleet="c",group="g",instance="1"}', values: '7x40'}
  - {series: 'evenkeel_failures{fleet="c",group="g",instance="1"}', values: '12x40'}
  - {series: 'evenkeel_failures{fleet="a",group="g",instance="1"}', values: '10x40'}
  - {series: 'evenkeel_failures{fleet="b",group="g",instance="1"}', values: '11x40'}
  - {series: 'evenkeel_executors_lost_total{fleet="a",cause="node_lost",instance="1"}', values: '0x10 5x30'}
  - {series: 'evenkeel_executors_lost_total{fleet="b",cause="killed",instance="1"}', values: '0x10 9x30'}
  alert_rule_test:
  - eval_time: 1m
    alertname: EvenkeelNoLeader
  - eval_time: 2m
    alertname: EvenkeelNoLeader
    exp_alerts:
    - exp_labels: {severity: page, fleet: b}
      exp_annotations: {summary: No driver leads fleet b, runbook: docs/operating.md#no_lease}
  - eval_time: 14m
    alertname: EvenkeelShort
  - eval_time: 15m
    alertname: EvenkeelShort
    exp_alerts:
    - exp_labels: {severity: page, fleet: a, group: g}
      exp_annotations: {summary: a/g has only 8 executors, runbook: docs/operating.md#the-first-minute}
    - exp_labels: {severity: page, fleet: c, group: g}
      exp_annotations: {summary: c/g has only 7 executors, runbook: docs/operating.md#the-first-minute}
  - eval_time: 5m
    alertname: EvenkeelFailures
    exp_alerts:
    - exp_labels: {severity: ticket, fleet: b}
      exp_annotations: {summary: Fleet b has had 11 failures, runbook: docs/operating.md#executors-are-lost}
    - exp_labels: {severity: ticket, fleet: c}
      exp_annotations: {summary: Fleet c has had 12 failures, runbook: docs/operating.md#executors-are-lost}
  - eval_time: 13m
    alertname: EvenkeelLosses
    exp_alerts:
    - exp_labels: {severity: ticket, fleet: a}
      exp_annotations:
        summary: Fleet a is losing executors to external causes
        runbook: docs/operating.md#executors-are-lost
- name: an older driver serves a cause only after its first loss
  interval: 1m
  input_series:
  - {series: 'evenkeel_executors_desired{fleet="a",group="g"}', values: '100x40'}
  - {series: 'evenkeel_executors_lost_total{fleet="a",cause="node_lost"}', values: '_x10 100x30'}
  alert_rule_test:
  - eval_time: 13m
    alertname: EvenkeelLosses
    exp_alerts:
    - exp_labels: {severity: ticket, fleet: a}
      exp_annotations:
        summary: Fleet a is losing executors to external causes
        runbook: docs/operating.md#executors-are-lost
  - eval_time: 21m
    alertname: EvenkeelLosses
- name: namespace a loses its driver, then b replaces its driver, and later loses it too
  interval: 1m
  input_series:
  - {series: 'up{job="evenkeel",namespace="a",instance="1"}', values: '1x10 stale'}
  - {series: 'up{job="evenkeel",namespace="b",instance="2"}', values: '1x20 stale'}
  - {series: 'up{job="evenkeel",namespace="b",instance="3"}', values: '_x22 1x60 stale'}
  alert_rule_test:
  - eval_time: 12m
    alertname: EvenkeelDriverGone
  - eval_time: 24m
    alertname: EvenkeelDriverGone
    exp_alerts:
    - exp_labels: {severity: page, job: evenkeel, namespace: a}
      exp_annotations: &gone {summary: A driver is not responding, runbook: docs/operating.md#the-driver-does-not-answer}
  - eval_time: 90m
    alertname: EvenkeelDriverGone
    exp_alerts:
    - {exp_labels: {severity: page, job: evenkeel, namespace: b}, exp_annotations: *gone}
  - eval_time: 5h
    alertname: EvenkeelDriverGone
    exp_alerts:
    - {exp_labels: {severity: page, job: evenkeel}, exp_annotations: *gone}
- name: a worker of Fleet a never finishes its task, and one of Fleet b finishes in time
  interval: 1m
  input_series:
  - {series: 'evenkeel_longest_drain_seconds{namespace="shop",fleet="a"}', values: '0+60x400'}
  - {series: 'evenkeel_longest_eviction_seconds{namespace="shop",fleet="a"}', values: '0+60x400'}
  - {series: 'evenkeel_longest_drain_seconds{namespace="shop",fleet="b"}', values: '0+60x360 0x40'}
  - {series: 'evenkeel_longest_eviction_seconds{namespace="shop",fleet="b"}', values: '0+60x10 0x390'}
  alert_rule_test:
  - eval_time: 10m
    alertname: EvenkeelLongEviction
  - eval_time: 11m
    alertname: EvenkeelLongEviction
    exp_alerts:
    - exp_labels: {severity: ticket, namespace: shop, fleet: a}
      exp_annotations:
        summary: A worker of Fleet a has delayed its eviction for 11m 0s
        runbook: docs/operating.md#a-drain-takes-long
  - eval_time: 6h
    alertname: EvenkeelLongDrain
  - eval_time: 6h1m
    alertname: EvenkeelLongDrain
    exp_alerts:
    - exp_labels: {severity: ticket, namespace: shop, fleet: a}
      exp_annotations:
        summary: A worker of Fleet a has been draining for 6h 1m 0s
        runbook: docs/operating.md#a-drain-takes-long
- name: the workers of Fleet a stay silent through a failover, and those of Fleet b recover
  interval: 1m
  input_series:
  - {series: 'evenkeel_silent_workers{namespace="shop",fleet="a",instance="1"}', values: '2x4 stale'}
  - {series: 'evenkeel_silent_workers{namespace="shop",fleet="a",instance="2"}', values: '_x5 2x20'}
  - {series: 'evenkeel_silent_workers{namespace="shop",fleet="b",instance="2"}', values: '3x8 0x20'}
  alert_rule_test:
  - eval_time: 9m
    alertname: EvenkeelSilentWorkers
  - eval_time: 10m
    alertname: EvenkeelSilentWorkers
    exp_alerts:
    - exp_labels: {severity: ticket, namespace: shop, fleet: a}
      exp_annotations: {summary: Fleet a has 2 silent workers, runbook: docs/operating.md#workers-are-silent}
- name: the webhook in namespace a fails, and that in b recovers
  interval: 1m
  input_series:
  - {series: 'evenkeel_webhook_healthy{namespace="a"}', values: '1x4 0x20'}
  - {series: 'evenkeel_webhook_healthy{namespace="b"}', values: '1x4 0x3 1x20'}
  alert_rule_test:
  - eval_time: 9m
    alertname: EvenkeelWebhookFailing
  - eval_time: 10m
    alertname: EvenkeelWebhookFailing
    exp_alerts:
    - exp_labels: {severity: page, namespace: a}
      exp_annotations:
        summary: The eviction webhook in namespace a is failing
        runbook: docs/operating.md#the-webhook-is-unreachable
