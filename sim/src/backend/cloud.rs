//! Generates a run on a cloud. It has every fault that the back end's options declare, and no other.
//!
//! The longest lag is that of EC2. According to its documentation, a change can take five minutes to
//! become visible, and a new id may be unknown to other calls until then.

use super::{
    limits::Operation,
    plan::{CallFault, Event, Plan, choose},
};
use evenkeel::{
    backend::End,
    core::{Span, Time, config::Fallback},
};
use fastrand::Rng;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How a cloud differs from others.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) struct Cloud {
    /// How long consecutive lists may be incomplete.
    pub incomplete_for: Span,
    /// Whether a job that is listed as lost with its node runs again, unless it is stopped.
    pub lost_jobs_return: bool,
    /// Whether only the fallbacks ever have capacity.
    pub has_no_spot: bool,
    /// Whether a start succeeds without capacity, and its job then ends.
    pub refuses_late: bool,
    /// The fleet's `max_executors`.
    pub max_jobs: Option<u64>,
}

pub(super) fn generate(seed: u64) -> Plan {
    let mut plan = Plan::generate(seed);
    let rng = &mut Rng::with_seed(plan.seed.rotate_left(16));
    let options = &mut plan.options;
    options.list_lag = Duration::from_secs(choose(rng, &[0, 20, 120, 300]));
    options.missing_timeout = Duration::from_secs(choose(rng, &[0, 0, 60]));
    options.unknown_timeout = Duration::from_secs(choose(rng, &[30, 300]));
    options.max_concurrent_stops = choose(rng, &[1, 16]);
    let has_fallbacks = rng.bool();
    let has_no_spot = has_fallbacks && rng.u8(..3) == 0;
    for group in plan.config.groups.values_mut().filter(|_| has_fallbacks) {
        let after = Span::seconds(choose(rng, &[20, 120]));
        // The simulation sets the template.
        group.fallbacks = vec![Fallback { template: 0, after }];
        group.replace_fallbacks = !has_no_spot && group.roll.at_once > 0 && rng.u8(..3) == 0;
    }
    if rng.u8(..3) > 0 {
        let total: u64 = plan.targets.values().sum();
        plan.config.growing.max_executors = Some(total.max(2) + rng.u64(..3));
    }
    let incomplete_for = options.missing_timeout.max(options.poll_interval);
    plan.profile.list_lag = Span::seconds(options.list_lag.as_secs());
    plan.profile.retention = Span::seconds(choose(rng, &[0, 300, 3600]));
    plan.profile.cloud = Some(Cloud {
        incomplete_for: Span::seconds(incomplete_for.as_secs()),
        lost_jobs_return: rng.bool(),
        has_no_spot,
        // No driver can learn why a job has ended if it is forgotten before a list shows it.
        refuses_late: rng.bool() && plan.profile.retention == Span::seconds(3600),
        max_jobs: plan.config.growing.max_executors,
    });
    let latest_effect = Span::seconds(options.call_timeout.as_secs() / 2);
    let mut times = Vec::new();
    for (at, event) in &mut plan.events {
        keep_within_contract(event, latest_effect);
        times.push(*at);
    }
    // Most new faults begin shortly before or after another event.
    let shutdown = plan
        .events
        .iter()
        .find(|(_, it)| matches!(it, Event::Shutdown(_)));
    let shutdown_at = shutdown.map_or(Time::NEVER, |(at, _)| *at);
    for _ in 0..rng.u8(2..=10) {
        let near = choose(rng, &times).after(Span(rng.u64(..20_000)));
        let at = near.before(Span::seconds(10)).min(plan.heals_at);
        let event = generate_event(rng);
        if at < shutdown_at || !event.starts_a_driver() {
            plan.events.push((at, event));
        }
    }
    plan.events.sort_by_key(|(at, _)| *at);
    plan
}

/// A start takes effect at most once, and within `call_timeout`.
fn keep_within_contract(event: &mut Event, latest_effect: Span) {
    if let Event::CallFaults(_, faults, _) = event {
        for fault in faults {
            if let CallFault::Late(delay) | CallFault::Twice(delay) = *fault {
                *fault = CallFault::Late(Span(delay.0 % latest_effect.0));
            }
        }
    }
}

fn generate_event(rng: &mut Rng) -> Event {
    let longest = choose(rng, &[30_000, 600_000]);
    let (job, lasts) = (rng.usize(..64), Span(rng.u64(1000..longest)));
    let operation = choose(rng, &[Operation::Start, Operation::Stop, Operation::List]);
    match rng.u8(..14) {
        0..=2 => Event::Throttle(operation, choose(rng, &[0, 0, 100, 500]), lasts),
        3 | 4 => Event::IncompleteLists(lasts),
        5 => Event::SlowLists(Span(rng.u64(3000..60_000)), lasts),
        6 => Event::NoCapacity(rng.bool(), lasts),
        7 => Event::StopsFail(lasts),
        8 | 9 => Event::Silence(job, lasts),
        10 => Event::Requeue(job, lasts),
        11 => Event::End(job, End::NodeLost),
        _ => Event::Crash,
    }
}
