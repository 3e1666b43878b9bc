// For each termination cause: its meaning, and what to do, if anything. A test compares this table with
// docs/reference/rules.md. The tables of findings and rules are generated from adapters/runtime/src/explanations.rs.
const CAUSES = {
  completed: ["after starting successfully, it exited with 0 or reached its template's activeDeadlineSeconds", "nothing, if your executors are meant to exit"],
  app_failed: ["its main container exited with a non-zero code, or exceeded its own disk limit", "read its last log lines, in the evidence"],
  oom_killed: ["its main container exceeded its memory limit", "raise the limit, or set more_memory"],
  evicted: ["its node, its queue or the eviction API evicted it, or its node rejected it", "check the node for pressure; raise requests that are too low"],
  preempted: ["the scheduler preempted it for another pod, or a spot instance was reclaimed", "nothing, or use a higher priority class"],
  node_lost: ["its node is gone, was restarted or shut down, or is unreachable", "nothing: it is replaced"],
  deleted_by_other: ["another client deleted it, or removed Evenkeel's label", "find out which client deletes pods of this fleet"],
  vanished: ["it was created, but disappeared before the controller observed it", "find what deletes new pods: a webhook, a quota controller, a person"],
  missing: ["it registered, but its pod is not in the pod list", "look for its pod in another namespace or cluster"],
  start_timeout: ["it didn't run on its node within start_timeout, or register within register_timeout", "check for volumes that can't be attached, slow images, and a blocked connection to the engine"],
  start_failed: ["its containers couldn't start, or it exited with 0 before it became healthy; the reason is given", "fix its image, command or settings"],
  create_rejected: ["the server rejected it as forbidden, invalid or name_taken; its message is given", "fix the template, or what the message names"],
  released: ["the engine released it or its group, the fleet ended with a drain, or it made way for another node, claim or template"],
  killed: ["the engine, its pool or a shutdown killed it"],
  shrunk: ["its group was above its target"],
  rolled: ["a rollout replaced it"],
  unhealthy: ["the engine or its pool reported it as failed, for the reason given", "check its logs"],
};
