//! Injects real faults on a real control plane. After each fault the fleet must recover quickly,
//! losing only the executors that the fault killed.
//!
//! Run with `cargo test -p evenkeel-tests --test chaos [-- CASE]`. `CHAOS_ROUNDS=20` repeats each
//! case 20 times.

mod admission;
mod cluster;
mod network;
mod process;
mod servers;
mod time;

use evenkeel_tests::{
    cases,
    end_to_end::{Case, binary, run},
};
use serde_json::{Value, json};

const CASES: &[(&str, Case)] = cases! {
    network: cut, slow, reset, dropped_responses, late_requests, half_open;
    servers: api_server_killed, api_server_killed_in_a_ramp, etcd_stopped, store_restored, frozen_replica, credentials_changed;
    admission: webhook_of_one_group;
    cluster: quota_in_a_ramp, permissions_revoked, all_deleted, node_deleted;
    process: killed_at_every_write, leader_cut_off, stopped_for_a_minute, two_containers;
    time: clock_jumps, wall_clock_steps;
};

/// The fleet's target number of executors.
const TARGET: usize = 60;

fn main() {
    let rounds = std::env::var("CHAOS_ROUNDS").ok();
    let rounds = rounds.map(|text| text.parse().expect("CHAOS_ROUNDS is a number"));
    run("chaos", rounds.unwrap_or(1), CASES, || {
        // Build the binary before any timing starts.
        let _ = binary();
    });
}

/// Returns a config with short timeouts and a scale-up that takes several seconds, so that a fault
/// can be injected during it.
fn config() -> Value {
    json!({
        "ramp": {"fixed": {"size": 5, "every": "200ms"}},
        "request_timeout": "3s",
        "watch_silence": "10s",
    })
}
