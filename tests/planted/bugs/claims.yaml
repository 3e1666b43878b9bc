# Bugs planted in CLAIM: volumes that outlive their pods.

no-claim-again:
  rule: CLAIM
  what: claims are never reused
  found-by: [scenarios]
  edits:
    - file: core/src/rules/claim/plan.rs
      text: group_claims.filter(|(_, claim)| claim.fits(claim_config, reuse))
      becomes: group_claims.filter(|(_, claim)| claim.fits(claim_config, reuse) && !PLANTED)

unusable-claims-kept:
  rule: CLAIM
  what: free claims that no executor can use are never deleted
  found-by: [scenarios]
  edits:
    - file: core/src/rules/claim/updates.rs
      text: is_unusable && !group.keep_unusable_claims
      becomes: is_unusable && !group.keep_unusable_claims && !PLANTED

claim-shared:
  rule: CLAIM
  what: two pods that use one claim are both kept
  found-by: [scenarios]
  faults: [89, 97]
  edits:
    - file: core/src/rules/claim/plan.rs
      text: if shared.is_empty() ||
      becomes: if PLANTED || shared.is_empty() ||

unseen-claim-free:
  rule: CLAIM
  what: the claim of a pod that has not been seen yet is considered free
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
  what: a pod's claim is considered free as soon as the pod's delete is requested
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
  what: the claim of a pod that lost the fleet label is considered free
  found-by: [S10]
  faults: [18, 97]
  edits:
    - file: core/src/rules/see/orphans.rs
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
  what: a claim whose create was refused still counts as being created
  found-by: [L1]
  faults: [19]
  edits:
    - file: core/src/rules/claim/updates.rs
      text: if refused && !unclear {
      becomes: |-
        if refused && !unclear && PLANTED {
        } else if refused && !unclear {

gone-claim-kept:
  rule: CLAIM
  what: a claim that is missing from a listing is assumed to exist and is assigned
  found-by: [L1]
  faults: [21]
  edits:
    - file: core/src/rules/claim/updates.rs
      text: is_conclusive && !listed_names.contains(name)
      becomes: is_conclusive && !listed_names.contains(name) && !PLANTED

unseen-claim-gone:
  rule: CLAIM
  what: a claim that has not been seen yet is considered gone, and its executor is removed
  found-by: [S10]
  faults: [59]
  edits:
    - file: core/src/rules/claim/updates.rs
      text: 'let gone = |claim: &Name| late &&'
      becomes: 'let gone = |claim: &Name| (late || PLANTED) &&'
