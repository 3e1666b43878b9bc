//! Searches for bugs in the Kubernetes adapter. `KUBE_SEEDS=0..5000` selects the seeds.

use evenkeel_kube_search::{connect, engine};

#[test]
fn kube_cluster_breaks_no_invariant() {
    engine::search("KUBE_SEEDS", connect);
}
