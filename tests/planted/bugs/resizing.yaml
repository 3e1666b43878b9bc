# Bugs planted in SIZE: more memory where an executor runs.

nobody-given-more:
  rule: SIZE
  what: nobody is given more
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/record/resize.rs
      text: |-
        if !self.is_running() || self.is_leaving() {
            return None;
        }
        if used
      becomes: |-
        if !self.is_running() || self.is_leaving() || PLANTED {
            return None;
        }
        if used

resize-repeated:
  rule: SIZE
  what: a pod is resized until its node has done it
  found-by: [S6]
  faults: [14, 96]
  edits:
    - file: core/src/snapshot/record/resize.rs
      text: (new_limit > memory.asked.max(memory.limit))
      becomes: (new_limit > if PLANTED { memory.limit } else { memory.asked.max(memory.limit) })
