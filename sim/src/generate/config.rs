//! Generates a fleet's config. Values are mostly realistic, often with short timeouts, and extreme
//! if `absurd-config` is among the faults.

use super::{Generator, NO_BACKOFF, PROCESS_KINDS, Size, generate_claims};
use crate::test_case::{Kind, TestCase};
use evenkeel::{
    core::{
        Config, Group, Span,
        config::{
            AvoidNodes, DeleteBudget, EngineMode, FailurePolicy, Fallback, GangSize, GroupConfig,
            IdlePolicy, MemoryStep, Ramp, Replace, Resize, ResourceIncrease, RollPolicy, Shrink,
        },
        input::Shutdown,
    },
    defaults,
};

pub(super) fn generate(
    rng: &mut Generator,
    size: Size,
    groups: &[Group],
    kinds: &[Kind],
) -> Config {
    let has = |kind: Kind| kinds.contains(&kind);
    let mut config = defaults::config();
    config.seed = rng.below(1 << 32);
    config.jitter = rng.percent(70);
    if rng.percent(25) {
        config.engine = EngineMode::None;
    }
    generate_watch_config(rng, &mut config);
    generate_scale_up_config(rng, size, &mut config);
    generate_scale_down_config(rng, &mut config);
    generate_termination_config(rng, &mut config);
    generate_failure_config(rng, size, &mut config);
    config.living.lease_duration =
        rng.choose(&[Span::seconds(15), Span::seconds(60), Span::seconds(60)]);
    if size == Size::Large {
        // Over three days, renewing and relisting every minute would dominate the run time.
        config.living.lease_duration = Span::seconds(300);
        config.seeing.relist_every = Some(Span::seconds(300));
    }
    for name in groups {
        let group = generate_group_config(rng, size);
        config.groups.insert(name.clone(), group);
    }
    config.other_groups = generate_group_config(rng, size);
    let rolls_often = |group: &GroupConfig| group.roll.every.is_some_and(|every| every.0 < 600_000);
    if config.groups.values().any(rolls_often) {
        // With frequent rollouts and a longer drain timeout, some executor would always be
        // draining.
        config.shrinking.drain_timeout = config.shrinking.drain_timeout.min(Span::seconds(60));
    }
    if has(Kind::AbsurdConfig) {
        set_extreme_values(rng, &mut config);
    }
    if has(Kind::Rejecting) || has(Kind::BrokenGroup) {
        // Enforce a backoff. Otherwise, creates would fail as fast as they can be sent, for minutes
        // or days of virtual time, and would dominate the run time of the search.
        config.failing.backoff_after = config.failing.backoff_after.min(100);
        config.failing.backoff_first = config.failing.backoff_first.max(Span::seconds(1));
        config.failing.backoff_window = config.failing.backoff_window.max(Span::seconds(60));
    }
    if has(Kind::BrokenGroup) {
        // Under FAIL-1, a group that can never start halts the whole fleet. Usually disable that,
        // to test that the other groups are unaffected.
        if rng.percent(80) {
            config.failing.max_failures = Some(1 << 40);
        }
        config.failing.healthy_after = Span::seconds(10);
        config.growing.max_pending = None;
        config.growing.max_executors = None;
        config.failing.backoff_after = config.failing.backoff_after.min(4);
        config
            .growing
            .start_timeout
            .get_or_insert(Span::seconds(120));
        config
            .growing
            .image_pull_patience
            .get_or_insert(Span::seconds(60));
    }
    config
}

/// Generates the values that limit each group's rollouts.
pub(super) fn generate_rollout_limits(rng: &mut Generator, config: &mut Config) {
    for group in config.groups.values_mut() {
        let roll = &mut group.roll;
        roll.wait_for_ready = rng.percent(90);
        roll.progress_timeout =
            rng.choose(&[Some(Span::seconds(60)), Some(Span::seconds(600)), None]);
        if rng.percent(35) {
            // Each period replaces up to `max_unavailable` executors. If the ramp could not create
            // them within the period, the config would ask for a rollout that never ends.
            let largest = if roll.every.is_some() { 8 } else { 1000 };
            roll.max_unavailable = rng.choose(&[1, 1, 2, largest]);
            // Executors on a fallback, and those of a gang at its minimum, are only replaced by a
            // surge.
            if rng.percent(40) && !group.replace_fallbacks && group.minimum.is_none() {
                roll.at_once = 0;
            }
        }
    }
}

/// Gives some groups a fallback to other nodes, and some a minimum gang size.
pub(super) fn generate_fallbacks_and_gangs(rng: &mut Generator, case: &mut TestCase) {
    // One node is on-demand, so a second one is needed to have a spot node.
    case.cluster.nodes = case.cluster.nodes.max(2);
    for (name, spec) in &mut case.groups {
        let Some(group) = case.config.groups.get_mut(name) else {
            continue;
        };
        if rng.percent(75) {
            spec.spot = true;
            group.fallbacks = vec![Fallback {
                template: 0,
                after: rng.choose(&[Span::seconds(20), Span::seconds(120)]),
            }];
            group.replace_fallbacks = rng.percent(50);
        }
        if rng.percent(40) {
            group.minimum = Some(GangSize {
                executors: 1 + rng.below(3),
                within: rng.choose(&[Span::seconds(300), Span::seconds(900)]),
            });
            // With a fleet limit, the group might never reach its minimum.
            case.config.growing.max_executors = None;
        }
    }
}

/// Generates the sizes that an engine asks for, and the timeouts after which a group gives up a size
/// or a template early.
pub(super) fn generate_sizes_and_urgency(rng: &mut Generator, config: &mut Config, kinds: &[Kind]) {
    for group in config.groups.values_mut() {
        // A group keeps its size and stays on the fallback while its probes get no node, and this
        // fault is never healed.
        group.replace_fallbacks &= !kinds.contains(&Kind::MemoryCeiling);
        group.fallbacks_when_queued = kinds.contains(&Kind::Queue) && rng.percent(30);
        if group.more_memory.is_some() {
            group.more_memory_for_all = rng.percent(40);
            group.more_memory_timeout = Some(rng.choose(&[60, 300].map(Span::seconds)));
            if rng.percent(25) {
                let env = [("HEAP".to_owned(), "1g".to_owned())];
                group.more_memory_steps = vec![MemoryStep::new(3 << 29, env.into())];
            }
        }
        if !group.fallbacks.is_empty() && rng.percent(40) {
            group.fallbacks_urgent_after = Some(Span::seconds(15));
        }
    }
    config.other_groups.more_memory_timeout = Some(rng.choose(&[60, 300].map(Span::seconds)));
}

/// Lets the controller remove idle executors in all groups, unless the test case has no engine.
pub(super) fn enable_scale_in(rng: &mut Generator, case: &mut TestCase) {
    if case.config.engine == EngineMode::None {
        return;
    }
    case.engine.idle = true;
    for group in case.config.groups.values_mut() {
        let timeout = rng.choose(&[5, 60].map(Span::seconds));
        group.shrink = Shrink::Idle { timeout };
        group.auto_idle_timeout = rng.percent(80);
        group.consolidate = rng.percent(80);
    }
}

/// Gives some test cases the default `drain_timeout`, and most of those an engine with long tasks.
/// Under periodic rollouts, some executor would always be draining.
pub(super) fn generate_long_tasks(rng: &mut Generator, case: &mut TestCase) {
    let is_periodic = case.config.every_group().any(|it| it.roll.every.is_some());
    if case.config.engine == EngineMode::None || is_periodic || !rng.percent(40) {
        return;
    }
    case.config.shrinking.drain_timeout = Span::AUTO;
    case.engine.long_tasks = rng.percent(80);
    case.engine.idle |= case.engine.long_tasks;
}

/// Generates the config values that the `outgrown` and `resting` faults need, if the test case has
/// those faults.
pub(super) fn generate_for_rare_faults(rng: &mut Generator, config: &mut Config, kinds: &[Kind]) {
    if kinds.contains(&Kind::Outgrown) {
        for group in config.groups.values_mut() {
            let mut increase = || ResourceIncrease {
                percent: rng.choose(&[110, 150, 200]),
                max: rng.choose(&[2 << 30, 4 << 30]),
            };
            let (memory, disk) = (increase(), increase());
            group.more_memory = Some(memory);
            group.more_disk = Some(disk);
        }
    }
    if kinds.contains(&Kind::Resting) {
        let spans = [60, 300, 1800].map(Span::seconds);
        config.costs.max_idle = Some(rng.choose(&spans));
        // A price makes the controller persist its cost accounting repeatedly.
        for group in config.groups.values_mut() {
            group.price = rng.percent(50).then_some(250_000);
        }
        // An idle shutdown removes the lease, so only use it if no other process can start
        // afterward.
        let single_process = !kinds.iter().any(|kind| PROCESS_KINDS.contains(kind));
        match rng.below(4) {
            0 if single_process => {
                let policy = rng.choose(&[Shutdown::Drain, Shutdown::Delete]);
                config.costs.on_max_idle = IdlePolicy::End(policy);
            }
            1 => {
                // Otherwise, the fleet would be suspended before it uses much of its budget.
                config.costs.max_idle = None;
                let limit = rng.span(60_000, 360_000_000);
                config.costs.max_time = rng.percent(60).then_some(limit);
                config.costs.max_cost = rng.percent(60).then_some(limit.0 / 15);
            }
            _ => {}
        }
    }
}

fn generate_watch_config(rng: &mut Generator, config: &mut Config) {
    let seeing = &mut config.seeing;
    seeing.watch_silence = rng.choose(&[Span::seconds(90), Span::seconds(75)]);
    seeing.relist_every =
        Some(rng.choose(&[Span::seconds(60), Span::seconds(300), Span::seconds(300)]));
    seeing.check_all_containers = rng.percent(30);
}

fn generate_scale_up_config(rng: &mut Generator, size: Size, config: &mut Config) {
    let growing = &mut config.growing;
    if rng.percent(25) {
        growing.ramp = Ramp::Fixed {
            size: 1 + rng.below(4) as u32,
            every: rng.choose(&[Span::seconds(1), Span::seconds(5)]),
        };
    }
    growing.max_in_flight = rng.choose(&[1, 2, 8, 128]);
    growing.request_timeout = rng.choose(&[Span::seconds(5), Span::seconds(30)]);
    if rng.percent(25) {
        growing.max_pending = Some(1 + rng.below(size.executors()));
    }
    if rng.percent(20) {
        growing.max_executors = Some(size.executors() + rng.below(size.executors() + 1));
    }
    growing.start_timeout = rng.choose(&[Some(Span::seconds(60)), Some(Span::seconds(600)), None]);
    growing.register_timeout = Some(rng.choose(&[Span::seconds(60), Span::seconds(600)]));
    growing.image_pull_patience = Some(rng.choose(&[Span::seconds(20), Span::seconds(120)]));
    let timeouts = [Some(Span::seconds(600)), Some(Span::seconds(3600)), None];
    growing.image_pull_timeout = rng.choose(&timeouts);
    growing.avoid_nodes = rng.percent(50).then(|| AvoidNodes {
        after: 1 + rng.below(4) as u32,
        within: rng.choose(&[Span::seconds(60), Span::seconds(600)]),
        lasts: rng.choose(&[Span::seconds(60), Span::seconds(1800)]),
        most: 1 + rng.below(3) as u32,
    });
    growing.avoided_node_timeout = rng.choose(&[Some(Span::seconds(5)), Some(Span(0)), None]);
    growing.api_retry_max = rng.choose(&[2, 60, 60, 60].map(Span::seconds));
    growing.max_pending_counts_queued = rng.percent(30);
    if rng.percent(20) {
        growing.application_exit_codes = vec![1];
    }
}

fn generate_scale_down_config(rng: &mut Generator, config: &mut Config) {
    let shrinking = &mut config.shrinking;
    shrinking.pending_protection = rng.choose(&[Span(0), Span::seconds(10), Span::seconds(60)]);
    shrinking.drain_timeout =
        rng.choose(&[Span::seconds(10), Span::seconds(60), Span::seconds(300)]);
    if rng.percent(25) {
        shrinking.max_deletes = Some(DeleteBudget {
            size: 1 + rng.below(3) as u32,
            every: rng.choose(&[Span::seconds(5), Span::seconds(60)]),
        });
    }
    shrinking.suspicious_loss = rng.choose(&[None, Some(50), Some(50)]);
}

fn generate_termination_config(rng: &mut Generator, config: &mut Config) {
    let ending = &mut config.ending;
    ending.keep_finished = rng.percent(25);
    ending.stuck_after = rng.choose(&[Span::seconds(60), Span::seconds(300)]);
    ending.overdue_after = rng.choose(&[Span::seconds(5), Span::seconds(60)]);
    ending.missing_tolerance = rng.choose(&[Span::seconds(5), Span::seconds(30)]);
}

fn generate_failure_config(rng: &mut Generator, size: Size, config: &mut Config) {
    let failing = &mut config.failing;
    failing.max_failures = rng.choose(&[None, Some(3), Some(20), Some(100_000), Some(100_000)]);
    if size == Size::Large && failing.max_failures.is_some_and(|limit| limit < 100) {
        failing.max_failures = Some(100);
    }
    failing.failure_window =
        rng.choose(&[Some(Span::seconds(3600)), Some(Span::seconds(300)), None]);
    failing.healthy_after = rng.choose(&[Span(0), Span::seconds(10)]);
    failing.backoff_after = rng.choose(&[1, 2, 5, NO_BACKOFF]);
    failing.backoff_window = rng.choose(&[Span::seconds(60), Span::seconds(600)]);
    failing.backoff_first = rng.choose(&[Span::seconds(5), Span::seconds(30)]);
    failing.backoff_max = rng.choose(&[Span::seconds(60), Span::seconds(300)]);
    failing.quota_retry = rng.choose(&[Span::seconds(2), Span::seconds(10)]);
    failing.quota_retry_max = rng.choose(&[Span::seconds(30), Span::seconds(120)]);
    failing.short_life = rng.choose(&[Some(Span::seconds(60)), None]);
    failing.rejection_retries = rng.choose(&[Some(0), Some(0), Some(3), Some(10), None]);
    if rng.percent(20) {
        failing.on_max_failures = FailurePolicy::BackOff;
    } else if failing.failure_window.is_none() {
        failing.on_max_failures = FailurePolicy::Halt;
    }
}

fn generate_group_config(rng: &mut Generator, size: Size) -> GroupConfig {
    let mut group = defaults::group();
    if rng.percent(20) {
        group.max_pending = Some(1 + rng.below(size.executors()));
    }
    if rng.percent(30) {
        group.replace = Replace::AfterTermination;
    }
    group.shrink = Shrink::Asked;
    if rng.percent(30) {
        group.shrink = Shrink::Idle {
            timeout: rng.choose(&[Span::seconds(5), Span::seconds(60)]),
        };
    }
    group.before_loss = rng.percent(60);
    group.roll.policy = match rng.below(4) {
        0 => RollPolicy::LowestId,
        1 => RollPolicy::Oldest,
        2 => RollPolicy::Highest("gc".into()),
        _ => RollPolicy::Outlier("gc".into()),
    };
    group.roll.at_once = 1 + rng.below(2) as u32;
    group.roll.on_change = rng.percent(80);
    if rng.percent(10) {
        group.roll.every = Some(rng.choose(&[Span::seconds(200), Span::seconds(1800)]));
        group.roll.min_tasks = rng.below(3) as i64;
    }
    if rng.percent(20) {
        group.claims = Some(generate_claims(rng));
    }
    if rng.percent(25) {
        group.resize = Some(Resize {
            threshold: 90,
            percent: 10,
            max: rng.choose(&[None, Some(3 << 30)]),
        });
    }
    group
}

/// Sets a few config values to zero, one or an extremely large value, within the range that a fleet
/// file accepts.
fn set_extreme_values(rng: &mut Generator, config: &mut Config) {
    const VERY_LONG: Span = Span(1 << 50);
    for _ in 0..1 + rng.below(4) {
        match rng.below(14) {
            0 => config.growing.max_in_flight = rng.choose(&[1, u32::MAX]),
            1 => config.growing.start_timeout = Some(rng.choose(&[Span(60_000), VERY_LONG])),
            2 => config.growing.image_pull_patience = Some(Span(0)),
            3 => config.shrinking.pending_protection = Span(0),
            4 => config.shrinking.drain_timeout = Span(0),
            5 => config.ending.overdue_after = Span(0),
            6 => config.ending.missing_tolerance = Span(0),
            7 => config.failing.failure_window = Some(rng.choose(&[Span(0), VERY_LONG])),
            8 => config.failing.healthy_after = Span(0),
            9 => config.failing.backoff_first = Span(0),
            10 => config.failing.backoff_window = rng.choose(&[Span(0), VERY_LONG]),
            11 => config.failing.quota_retry = Span(1000),
            12 => config.shrinking.suspicious_loss = Some(rng.choose(&[1, 100])),
            _ => {
                for group in config.groups.values_mut() {
                    group.roll.at_once = rng.choose(&[1, 1000]);
                    if let Shrink::Idle { timeout } = &mut group.shrink {
                        *timeout = Span(0);
                    }
                }
            }
        }
    }
}
