//! Tests the check of permissions, quotas and policies on a locked-down control plane. Run with `cargo
//! test -p evenkeel-tests --test obstacles [-- CASE]`.

mod derived;
mod failed_start;
mod kit;
mod random;

use evenkeel_tests::{
    cases,
    end_to_end::{Case, run_locked_down},
};
use std::time::Duration;

const CASES: &[(&str, Case)] = cases! {
    derived: one_rejected_group_blocks_no_other, first_group_arrives_late;
    failed_start: same_list_everywhere, running_fleet_needs_no_more_quota, missing_namespace;
    random: validate_predicts_run;
};

/// Anything that takes longer than this is hanging, even on a busy two-core machine.
const TIMEOUT: Duration = Duration::from_secs(60);

fn main() {
    run_locked_down("obstacles", 1, CASES, || {});
}
