//! End-to-end tests of the built `evenkeel` binary on a real, locked-down control plane. Run with
//! `cargo test -p evenkeel-tests --test end_to_end [-- CASE]`.
//!
//! `EVENKEEL_E2E_EXECUTORS=500` scales up to 500 executors (default 200), `EVENKEEL_E2E_FULL=1`
//! kills the command at ten points (default four), and `EVENKEEL_E2E_QUIET=600` observes an idle
//! fleet for ten minutes (default 20 seconds).

mod bad_config;
mod concurrent;
mod ending;
mod growing;
mod killed;
mod least_rights;
mod library;
mod lifetime;
mod profile;
mod quiet;
mod records;
mod secured;
mod tokens;

use evenkeel_tests::{
    cases,
    end_to_end::{Case, binary, run_locked_down},
};
use std::time::Duration;

const CASES: &[(&str, Case)] = cases! {
    profile: profile_enforces_its_policies, profile_restricts_pods, profile_has_a_quota_on_every_kind, profile_grants_only_the_documented_role;
    growing: ramp, deleted_by_kubectl;
    quiet: quiet;
    killed: killed_at_every_create;
    ending: nothing_left_at_target_0, nothing_left_after_sigterm, nothing_left_after_a_drain, a_second_ctrl_c;
    records: flight;
    secured: restricted_and_logged;
    tokens: tokens_are_in_secrets, next_driver_creates_missing_secrets;
    least_rights: without_leases_and_events;
    library: run_file_example;
    lifetime: expiry_after_kill, outliving_on_request, no_owner_is_possible, upgrade_of_ownerless_pods;
    bad_config: bad_kubeconfigs, proxy_starts_late;
    concurrent: two_drivers;
};

/// Anything that takes longer than this is hanging, even on a busy two-core machine.
const TIMEOUT: Duration = Duration::from_secs(120);

fn main() {
    run_locked_down("end_to_end", 1, CASES, || {
        // Build the binary before any timing starts.
        let _ = binary();
    });
}

/// Returns whether an environment variable is set to a value other than empty or `0`.
fn is_env_set(name: &str) -> bool {
    std::env::var(name).is_ok_and(|value| !["", "0"].contains(&value.as_str()))
}
