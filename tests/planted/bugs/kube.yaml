# Bugs planted in the Kubernetes adapter. `kube` is the search in tests/kube-search.

lost-counts-as-not-sent:
  rule: SEE-5
  what: a write whose connection breaks is reported as refused, although it may have taken effect
  found-by: [kube]
  edits:
    - file: adapters/clusters/kube/src/transport.rs
      text: match legacy.any(legacy::Error::is_connect) {
      becomes: match PLANTED || legacy.any(legacy::Error::is_connect) {

list-has-first-page-only:
  rule: SEE-2
  what: a list ignores the continue token, and omits the pods of later pages
  found-by: [kube]
  edits:
    - file: adapters/clusters/kube/src/lib.rs
      text: match page.next {
      becomes: match page.next.filter(|_| !PLANTED) {

expired-watch-is-closed:
  rule: SEE-2
  what: a watch that ends with 410 counts as closed, so it resumes from the expired revision
  found-by: [kube]
  edits:
    - file: adapters/clusters/kube/src/watch.rs
      text: let event = reader.next().await;
      becomes: |
        let event = match reader.next().await {
            WatchEvent::Ended(WatchEnd::Expired) if PLANTED => WatchEvent::Ended(WatchEnd::Closed),
            event => event,
        };

rest-of-chunk-is-dropped:
  rule: SEE-2
  what: a watch takes one event from a chunk, and discards the events after it
  found-by: [kube]
  edits:
    - file: adapters/clusters/kube/src/watch.rs
      text: let now = self.response.clock.now();
      becomes: |
        while PLANTED && self.lines.next_line().is_some() {}
        let now = self.response.clock.now();

lease-is-overwritten:
  rule: LIVE-1
  what: a write of the Lease starts from a fresh read, without comparing its revision
  found-by: [kube]
  edits:
    - file: adapters/clusters/kube/src/lease.rs
      text: match self.cached_at(&uid, revision) {
      becomes: match self.cached_at(&uid, revision).filter(|_| !PLANTED) {
    - file: adapters/clusters/kube/src/lease.rs
      text: if (&last.uid, last.revision) != (&uid, revision) {
      becomes: if !PLANTED && (&last.uid, last.revision) != (&uid, revision) {
