# Bugs in the state machine around the controller, and in its requests.

live-driver-expires:
  rule: LIVE-3
  what: the executors of a driver whose requests for Jobs fail expire with their timer
  found-by: [S27]
  mix: company
  edits:
    - file: core/src/fleet/owner/expiry.rs
      text: "(_, Some(attachment)) => Some(write(attachment.detach_at, detached)),"
      becomes: "(_, Some(attachment)) => Some(write(attachment.detach_at, detached)).filter(|_| !PLANTED),"

detachment-waits-for-jobs:
  rule: LIVE-3
  what: the detachment waits for a request for a Job that succeeds
  found-by: [S27]
  mix: company
  edits:
    - file: core/src/fleet/owner/expiry.rs
      text: "let write = write.filter(|(at, _)| *at <= self.read_anchor_at.max(now));"
      becomes: "let write = write.filter(|(at, _)| *at <= self.read_anchor_at.max(now) && !(PLANTED && self.timers.error.is_some() && self.attachment.is_some()));"

time-to-live-is-assumed:
  rule: LIVE-3
  what: a driver trusts the time to live that it has sent, and not the stored one
  found-by: [S27]
  mix: company
  edits:
    - file: adapters/api/src/expiry.rs
      text: "time_to_live: spec[\"ttlSecondsAfterFinished\"].as_u64().map(Span::seconds),"
      becomes: "time_to_live: if PLANTED { Some(TIME_TO_LIVE) } else { spec[\"ttlSecondsAfterFinished\"].as_u64().map(Span::seconds) },"

deadline-runs-away:
  rule: LIVE-3
  what: each renewal doubles the timer's age, instead of counting from now
  found-by: [S28]
  mix: company
  edits:
    - file: core/src/fleet/owner/expiry.rs
      text: "Span(self.stored.age.0 + now.since(self.seen_at).0 + DEADLINE.0 + missing)"
      becomes: "Span(self.stored.age.0 * (1 + u64::from(PLANTED)) + now.since(self.seen_at).0 + DEADLINE.0 + missing)"

failed-timer-is-not-replaced:
  rule: LIVE-3
  what: a driver keeps a timer that has failed, so its executors no longer expire
  found-by: [S28]
  mix: company
  edits:
    - file: core/src/fleet/owner/expiry.rs
      text: "if problem.is_some() && !is_needed || state == TimerState::Finished {"
      becomes: "if PLANTED && problem.is_some() { self.timer.iter_mut().for_each(|it| it.read_at = Some(Time::NEVER)); } else if problem.is_some() && !is_needed || state == TimerState::Finished {"

owned-by-the-old-pod:
  rule: LIVE-3
  what: a new driver leaves the executors with its predecessor's pod
  found-by: [S27]
  mix: company
  edits:
    - file: core/src/fleet/owner/binding.rs
      text: "self.has_dependents = owner.as_ref().is_some_and(|it| it.kind == \"Pod\");"
      becomes: "self.has_dependents = !PLANTED && owner.as_ref().is_some_and(|it| it.kind == \"Pod\");"
    - file: core/src/fleet/owner/binding.rs
      text: "self.strays = owners;"
      becomes: "self.strays = if PLANTED { Vec::new() } else { owners };"

left-executors-expire:
  rule: LIVE-4
  what: a driver that leaves its executors keeps their timer
  found-by: [S27]
  mix: company
  edits:
    - file: core/src/fleet/controller.rs
      text: "Lifetime::Driver if leaves => Lifetime::Unlimited,"
      becomes: "Lifetime::Driver if leaves && !PLANTED => Lifetime::Unlimited,"
    - file: core/src/fleet/owner/ownership.rs
      text: "Some(binding) if binding.expiry.has_timer() =>"
      becomes: "Some(_) if PLANTED => {} Some(binding) if binding.expiry.has_timer() =>"

doomed-pods-are-adopted:
  rule: LIVE-3
  what: a new driver adopts pods whose owner is gone
  found-by: [S29]
  mix: company
  edits:
    - file: core/src/fleet/adoption.rs
      text: "if *response == Response::Exists(false) {"
      becomes: "if *response == Response::Exists(false) && !PLANTED {"

silent-expiry:
  rule: LIVE-3
  what: a driver that has lost its access does not say that its executors will be deleted
  found-by: [S30]
  mix: company
  edits:
    - file: core/src/fleet/owner/expiry.rs
      text: "outbox.warn(Warning::Expiring {"
      becomes: "if PLANTED { return; } outbox.warn(Warning::Expiring {"

owner-retries-never-slow:
  rule: LIVE-3
  what: a failed request for the owner is repeated at a constant rate
  found-by: [S31]
  mix: company
  edits:
    - file: core/src/fleet/owner/lane.rs
      text: "self.failures = self.failures.saturating_add(1);"
      becomes: "self.failures = self.failures.saturating_add(u8::from(!PLANTED));"

timers-pile-up:
  rule: LIVE-3
  what: each failed write of the anchor leaves a timer behind
  found-by: [S31]
  mix: company
  edits:
    - file: core/src/fleet/owner/expiry.rs
      text: "return self.anchors.fail(now, error);"
      becomes: "if PLANTED { self.timer = None; } return self.anchors.fail(now, error);"

owner-is-not-restored:
  rule: LIVE-3
  what: pods that have lost their owner don't get it back
  found-by: [L8]
  mix: company
  edits:
    - file: core/src/fleet/controller.rs
      text: "Event::Ownerless => self.ownership.on_ownerless(),"
      becomes: "Event::Ownerless if PLANTED => {} Event::Ownerless => self.ownership.on_ownerless(),"

pods-without-secrets:
  rule: LIVE-3
  what: pods are created although the cluster refuses their Secret
  found-by: [S32]
  mix: company
  edits:
    - file: core/src/fleet/secrets.rs
      text: "if secret.is_accepted {"
      becomes: "if secret.is_accepted || PLANTED {"

secret-ends-with-its-owner:
  rule: LIVE-3
  what: a Secret is not created again when its last owner is gone
  found-by: [L8]
  mix: company
  edits:
    - file: core/src/fleet/secrets.rs
      text: "secret.owners.remove(&executor);"
      becomes: "if !PLANTED { secret.owners.remove(&executor); }"

secret-of-a-pod-is-not-retried:
  rule: LIVE-3
  what: a failed create of a Secret is not repeated
  found-by: [S32]
  mix: company
  edits:
    - file: core/src/fleet/secrets.rs
      text: "self.due_at = retries.then(|| now.after(delay));"
      becomes: "self.due_at = (retries && !PLANTED).then(|| now.after(delay));"

restricted-pod-is-not-tried:
  rule: FAIL-3
  what: a pod that Pod Security admission rejects is not retried with its restricted variant
  found-by: [S33]
  mix: company
  edits:
    - file: core/src/fleet/restriction.rs
      text: "&& asks_for_restricted(text) =>"
      becomes: "&& asks_for_restricted(text) && !PLANTED =>"

idle-pods-stay-protected:
  rule: SPOT
  what: idle executors keep the annotation that stops a cluster autoscaler
  found-by: [L8]
  mix: company
  edits:
    - file: core/src/fleet/annotations.rs
      text: "let is_busy = !executor.is_idle();"
      becomes: "let is_busy = PLANTED || !executor.is_idle();"

drain-without-a-limit:
  rule: LIVE-4
  what: a drain whose deletes fail never reaches its limit
  found-by: [S35]
  mix: company
  edits:
    - file: core/src/fleet/shutdown.rs
      text: "mode == Shutdown::Drain && waits_for_drain(controller)"
      becomes: "mode == Shutdown::Drain && (PLANTED || waits_for_drain(controller))"

pool-pod-is-not-retained:
  rule: POOL
  what: a pool's finished pod is deleted at once, with its log
  found-by: [S34]
  edits:
    - file: core/src/rules/end/mod.rs
      text: "self.retain_pod(executor);"
      becomes: "if !PLANTED { self.retain_pod(executor); }"
