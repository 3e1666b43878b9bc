# Bugs planted in CLAIM: volumes that outlive their pods.

no-claim-again:
  rule: CLAIM
  what: no claim is used again
  found-by: [scenarios]
  edits:
    - file: core/src/reconcile/claim.rs
      text: group_claims.filter(|(_, claim)| claim.fits(claim_config))
      becomes: group_claims.filter(|(_, claim)| claim.fits(claim_config) && !PLANTED)

claim-shared:
  rule: CLAIM
  what: two pods that use one claim are both kept
  found-by: [scenarios]
  faults: [89, 97]
  edits:
    - file: core/src/reconcile/claim.rs
      text: if shared.is_empty() ||
      becomes: if PLANTED || shared.is_empty() ||

unseen-claim-free:
  rule: CLAIM
  what: the claim of a pod that was not seen yet is free
  found-by: [S10]
  faults: [18]
  edits:
    - file: core/src/snapshot/index.rs
      text: Pod::Unseen { .. } | Pod::Seen(_) => executor.claims()
      becomes: |-
        Pod::Unseen { .. } if PLANTED => Vec::new(),
        Pod::Unseen { .. } | Pod::Seen(_) => executor.claims()

claim-free-at-delete:
  rule: CLAIM
  what: the claim of a pod is free once its delete is asked for
  found-by: [S10]
  faults: [18, 89]
  edits:
    - file: core/src/snapshot/index.rs
      text: Pod::Unseen { .. } | Pod::Seen(_) => executor.claims()
      becomes: |-
        Pod::Seen(_) if executor.delete_issued && PLANTED => Vec::new(),
        Pod::Unseen { .. } | Pod::Seen(_) => executor.claims()

stray-claim-free:
  rule: CLAIM
  what: the claim of a pod that lost our label is free
  found-by: [S10]
  faults: [18, 97]
  edits:
    - file: core/src/snapshot/orphans.rs
      text: |-
        self.findings.extend(orphan.kind.finding(name));
        let claims
      becomes: |-
        if PLANTED {
            orphan.claims.clear();
        }
        self.findings.extend(orphan.kind.finding(name));
        let claims

refused-claim-counts:
  rule: CLAIM
  what: a claim whose create was refused counts as one in the making
  found-by: [L1]
  faults: [19]
  edits:
    - file: core/src/snapshot/claim_updates.rs
      text: if refused && !unclear {
      becomes: |-
        if refused && !unclear && PLANTED {
        } else if refused && !unclear {

gone-claim-kept:
  rule: CLAIM
  what: a claim that a listing lacks is there, and is given out
  found-by: [L1]
  faults: [21]
  edits:
    - file: core/src/snapshot/claim_updates.rs
      text: is_conclusive && !listed_names.contains(name)
      becomes: is_conclusive && !listed_names.contains(name) && !PLANTED

unseen-claim-gone:
  rule: CLAIM
  what: a claim that was not shown yet is gone, and whose it is goes with it
  found-by: [S10]
  faults: [59]
  edits:
    - file: core/src/snapshot/observe.rs
      text: 'let gone = |claim: &Name| late &&'
      becomes: 'let gone = |claim: &Name| (late || PLANTED) &&'
