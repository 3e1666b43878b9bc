# Bugs planted in POOL: executors that clients hire.

hirer-halts-the-pool:
  rule: POOL
  what: the end of a hired executor counts as a failure like that of any other
  found-by: [scenarios]
  edits:
    - file: core/src/rules/pool/mod.rs
      text: "&& self.config.group(&executor.group).pool"
      becomes: "&& self.config.group(&executor.group).pool && !PLANTED"

pool-reuses-claims:
  rule: POOL
  what: the claim of a hired executor goes to the next executor, and so to another user
  found-by: [S24]
  edits:
    - file: core/src/rules/claim/mod.rs
      text: group.pool && self.separates_pool_claims()
      becomes: group.pool && self.separates_pool_claims() && !PLANTED
