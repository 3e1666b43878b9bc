# Bugs planted in the owner that expires. `expiry-O1` and `expiry-O2` are the invariants of its simulation.

failed-timer-is-kept:
  rule: LIVE-3
  what: a timer that has failed during an outage is not replaced
  found-by: [expiry-O2]
  edits:
    - file: adapters/api/src/expiry.rs
      text: "TimerState::Finished { left } => impossible(left),"
      becomes: "TimerState::Finished { .. } if PLANTED => Ok(Extension::Done), TimerState::Finished { left } => impossible(left),"

deadline-runs-away:
  rule: LIVE-3
  what: each renewal adds to the deadline, instead of counting from now
  found-by: [expiry-O1]
  edits:
    - file: adapters/api/src/expiry.rs
      text: objects.extend_timer(&timer, age + DEADLINE)
      becomes: objects.extend_timer(&timer, if PLANTED { age * 2 } else { age } + DEADLINE)

timer-of-the-old-pod:
  rule: LIVE-3
  what: a driver keeps the timer that its predecessor's pod owns
  found-by: [expiry-O2]
  edits:
    - file: adapters/api/src/expiry.rs
      text: if timer.pod.as_ref() != pod =>
      becomes: if timer.pod.as_ref() != pod && !PLANTED =>

takeover-is-not-fenced:
  rule: LIVE-3
  what: a late delete of the previous driver removes the anchor that the next one uses
  found-by: [expiry-O2]
  edits:
    - file: adapters/api/src/expiry.rs
      text: if takes_over {
      becomes: if takes_over && !PLANTED {

live-driver-expires:
  rule: LIVE-3
  what: the executors of a driver that can get no new timer expire with the old one
  found-by: [expiry-O2]
  edits:
    - file: adapters/api/src/expiry.rs
      text: if state.failures >= MAX_FAILURES {
      becomes: if PLANTED { state.failures = 0; } if state.failures >= MAX_FAILURES {

canceled-renewal-is-not-counted:
  rule: LIVE-3
  what: the executors of a driver whose requests for Jobs hang expire
  found-by: [expiry-O2]
  edits:
    - file: adapters/api/src/expiry.rs
      text: state.failures += 1;
      becomes: state.failures += u8::from(!PLANTED);
    - file: adapters/api/src/expiry.rs
      text: if !matches!(result, Err(LifetimeError::Failed(_))) {
      becomes: state.failures += u8::from(PLANTED); if !matches!(result, Err(LifetimeError::Failed(_))) {

timer-abandoned-early:
  rule: LIVE-3
  what: one failed request leaves the executors without a timer
  found-by: [expiry-O1]
  edits:
    - file: adapters/api/src/expiry.rs
      text: "Extension::Impossible { time_left } => time_left,"
      becomes: "Extension::Impossible { time_left } => if PLANTED { Duration::ZERO } else { time_left },"

unclear-timer-is-deleted:
  rule: LIVE-3
  what: a new timer is deleted although the write that gave it the anchor may have succeeded
  found-by: [expiry-O2]
  edits:
    - file: adapters/api/src/expiry.rs
      text: if let Err(LifetimeError::Refused(_)) = attached {
      becomes: if matches!(attached, Err(LifetimeError::Refused(_))) || PLANTED && attached.is_err() {
