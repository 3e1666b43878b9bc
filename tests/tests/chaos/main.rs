//! Real faults on a real control plane: after each, soon all is as if it had not been, but for those that it killed.
//! `cargo test -p evenkeel-tests --test chaos [-- CASE]`; `CHAOS_ROUNDS=20` plays each case so many times in a row.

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

/// How many executors there are to be.
const TARGET: usize = 60;

fn main() {
    let rounds = std::env::var("CHAOS_ROUNDS").ok();
    let rounds = rounds.map(|text| text.parse().expect("CHAOS_ROUNDS is a number"));
    run("chaos", rounds.unwrap_or(1), CASES, || {
        // Built before the clock runs.
        let _ = binary();
    });
}

/// A ramp that lasts some seconds, so that a fault can come in the middle, and waits that suit a test.
fn config() -> Value {
    json!({
        "ramp": {"fixed": {"size": 5, "every": "200ms"}},
        "request_timeout": "3s",
        "watch_silence": "10s",
    })
}
