//! Tests fleets and pods on a real node with kubelet and containerd: `cargo test -p evenkeel-tests
//! --test node [-- CASE]`.
//!
//! Requires the binaries that `tests/node/README.md` describes, and either root or `NODE_GUEST=1`.

mod fleets;
mod lifetime;
mod shuffle;
mod traces;
mod wordcount;

use evenkeel_tests::{
    end_to_end::binary,
    node::{Case, run},
};

const CASES: &[(&str, Case)] = &[
    ("three_run", |cluster| Box::pin(fleets::three_run(cluster))),
    ("adopted", |cluster| Box::pin(fleets::adopted(cluster))),
    ("logs_are_read", |cluster| {
        Box::pin(fleets::logs_are_read(cluster))
    }),
    ("killed_program", |cluster| {
        Box::pin(lifetime::killed_program(cluster))
    }),
    ("driver_in_a_pod", |cluster| {
        Box::pin(lifetime::driver_in_a_pod(cluster))
    }),
    ("wordcount", |cluster| Box::pin(wordcount::counts(cluster))),
    ("shuffle", |cluster| {
        Box::pin(shuffle::survives_losses(cluster))
    }),
    ("lives_are_as_recorded", |cluster| {
        Box::pin(traces::match_recordings(cluster))
    }),
];

const ON_DEMAND: &[(&str, Case)] = &[("record", |cluster| Box::pin(traces::record(cluster)))];

fn main() {
    // Build outside the cluster, because cargo may need network access.
    run("node", CASES, ON_DEMAND, || {
        vec![
            ("EVENKEEL_BIN", binary().into()),
            (shuffle::PROGRAM, shuffle::build().into()),
            (wordcount::PROGRAM, wordcount::build().into()),
        ]
    });
}
