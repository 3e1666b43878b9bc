//! Fleets with many groups. A controller visits only the groups that an input concerns, and must
//! decide as if it had visited all of them.

use crate::harness::{FLEET, done, edited, lease_held, pod};
use evenkeel_core::{
    ActionId, Config, Controller, ExecutorId, Group, Input, Output, RequestId, Revision, Span,
    Time,
    config::{
        DeleteBudget, EngineMode, Fallback, GangSize, GroupConfig, Ramp, SelfReporting, Shrink,
    },
    defaults,
    input::{DesiredChange, DesiredGroup, EngineReport, Failure, Phase},
    observed::{Listing, Outcome, PodView, Refusal, Report, WatchEvent, WorkReport},
    output::Action,
    service::{Amount, Service},
    work::WorkState,
};
use proptest::{
    prelude::{Rng, any},
    proptest,
    test_runner::{RngAlgorithm, TestRng},
};
use std::collections::{BTreeMap, VecDeque};

/// A controller on a minimal cluster.
struct World {
    controller: Controller,
    /// A controller that gets the same inputs, and visits all groups.
    reference: Option<Controller>,
    now: Time,
    watch: RequestId,
    revision: u64,
    actions: VecDeque<(ActionId, Action)>,
    pods: BTreeMap<ExecutorId, PodView>,
}

fn group(number: usize) -> Group {
    format!("g{number:04}").into()
}

fn spec(target: u64, template: u64) -> DesiredGroup {
    DesiredGroup {
        target,
        maximum: None,
        template,
    }
}

fn service(mut group: GroupConfig, max_draining: u32) -> GroupConfig {
    let mut service = Service::default();
    service.max_draining = Amount::Count(max_draining);
    let reporting = SelfReporting::new(Span::seconds(60), None);
    group.self_reporting.insert(reporting).service = Some(service);
    group
}

impl World {
    fn start(config: Config, targets: impl Iterator<Item = u64>, is_checked: bool) -> Self {
        let controller = Controller::new(config, FLEET.into());
        let mut reference = controller.clone();
        reference.visit_all_groups();
        let mut world = Self {
            controller,
            reference: is_checked.then_some(reference),
            now: Time(0),
            watch: RequestId(0),
            revision: 1,
            actions: VecDeque::new(),
            pods: BTreeMap::new(),
        };
        let groups = (0..).map(group).zip(targets.map(|it| spec(it, 7)));
        world.change(|change| change.whole = Some(groups.collect()));
        world.send(lease_held(1));
        world
    }

    fn send(&mut self, input: Input) {
        let (now, controller) = (self.now, &mut self.controller);
        controller.observe(now, input.clone());
        let outputs = Vec::from_iter(std::iter::from_fn(|| controller.poll()));
        if let Some(reference) = &mut self.reference {
            reference.observe(now, input.clone());
            let expected = Vec::from_iter(std::iter::from_fn(|| reference.poll()));
            assert_eq!(outputs, expected, "{input:?}");
            assert_eq!(controller.status(), reference.status(), "{input:?}");
            let wake = |it: &Controller| it.plan_wake().map_or(Time::NEVER, |(at, _)| at);
            assert!(wake(controller) <= wake(reference), "{input:?}");
        }
        for output in outputs {
            match output {
                Output::Execute { id, action, .. } => self.actions.push_back((id, action)),
                Output::Watch { request, .. } => self.watch = request,
                Output::List { request, .. } => {
                    let pods = self.pods.values().cloned().collect();
                    let outcome = Ok(Listing::new(self.next_revision(), pods));
                    self.send(Input::Listed {
                        request,
                        started: now,
                        outcome,
                    });
                }
                _ => {}
            }
        }
    }

    fn change(&mut self, modify: impl FnOnce(&mut DesiredChange)) {
        let mut change = DesiredChange::default();
        modify(&mut change);
        self.send(Input::Desired(change));
    }

    /// Sets one group's config. The reference gets it as part of the whole config.
    fn configure(&mut self, group: Group, config: GroupConfig) {
        if let Some(reference) = &mut self.reference {
            let mut whole = reference.config().clone();
            whole.groups.insert(group.clone(), config.clone());
            reference.reconfigure(whole);
        }
        self.controller.configure(&[(group, config)].into());
        self.send(Input::Wake);
    }

    fn report(&mut self, id: ExecutorId, state: WorkState) {
        self.send(EngineReport::Registered(id).into());
        let report = WorkReport::new(id, state, None);
        self.send(Input::Report(Report::Work(report)));
    }

    fn next_revision(&mut self) -> Revision {
        self.revision += 1;
        Revision::new(self.revision).expect("the revision should be non-zero")
    }

    fn notify(&mut self, event: WatchEvent) {
        let request = self.watch;
        self.send(Input::Watched { request, event });
    }

    fn set_phase(&mut self, id: ExecutorId, phase: Phase) {
        let Some(old) = self.pods.get(&id).filter(|it| it.phase != Phase::Failed) else {
            return;
        };
        let labels = old.labels.clone();
        let view = edited(pod(id, self.next_revision().get(), phase), |view| {
            view.labels = labels;
            // The nodes get unequal numbers of pods.
            view.node = Some(format!("node-{}", id.sequence.pow(2) % 11).into());
            view.node.take_if(|_| phase == Phase::Pending);
        });
        self.pods.insert(id, view.clone());
        self.notify(WatchEvent::Seen(view));
    }

    /// Executes the oldest action, or responds with `refusal`. Returns the executor that it creates.
    fn execute(&mut self, refusal: Option<Refusal>) -> Option<ExecutorId> {
        let (action, what) = self.actions.pop_front()?;
        let revision = self.next_revision();
        let is_refused = refusal.is_some();
        let outcome = refusal.map_or(done(revision.get(), Some("u-1")), Outcome::Refused);
        self.send(Input::Answered { action, outcome });
        match what {
            _ if is_refused => {}
            Action::Create {
                executor,
                group,
                template,
                ..
            } => {
                let view = edited(pod(executor, revision.get(), Phase::Pending), |view| {
                    (view.labels.group, view.labels.template) = (Some(group), Some(template));
                });
                self.pods.insert(executor, view);
                self.set_phase(executor, Phase::Pending);
                return Some(executor);
            }
            Action::Delete { executor, .. } => {
                let view = self.pods.remove(&executor)?;
                let revision = self.next_revision();
                self.notify(WatchEvent::Left(edited(view, |it| it.revision = revision)));
            }
            _ => {}
        }
        None
    }

    /// Executes all actions, and starts and registers each new executor.
    fn settle(&mut self) {
        while !self.actions.is_empty() {
            if let Some(id) = self.execute(None) {
                self.now.0 += 1;
                self.set_phase(id, Phase::Running);
                self.send(EngineReport::Registered(id).into());
            }
        }
    }
}

struct Random(TestRng);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0.next_u32() as usize % limit
    }

    fn up_to(&mut self, max: usize) -> u64 {
        self.below(max + 1) as u64
    }

    fn one_in(&mut self, chances: usize) -> bool {
        self.below(chances) == 0
    }

    fn config(&mut self, groups: usize) -> Config {
        let mut config = defaults::config();
        config.engine = [EngineMode::None, EngineMode::Registering][self.below(2)];
        let growing = &mut config.growing;
        growing.max_in_flight = 1 + self.below(6) as u32;
        growing.max_pending = self.one_in(3).then(|| 1 + self.up_to(8));
        growing.max_executors = self.one_in(4).then(|| 1 + self.up_to(30));
        let (size, every) = (2, Span::seconds(3));
        if self.one_in(10) {
            growing.ramp = Ramp::Fixed { size, every };
        }
        config.shrinking.max_deletes = self.one_in(5).then_some(DeleteBudget { size, every });
        config.costs.max_idle = self.one_in(8).then_some(every);
        config.costs.max_cost = self.one_in(4).then(|| self.up_to(500_000));
        config.failing.healthy_after = Span::seconds(1);
        for name in (0..groups).map(group) {
            config.groups.insert(name, self.group_config());
        }
        config
    }

    fn group_config(&mut self) -> GroupConfig {
        let mut group = defaults::group();
        group.roll.at_once = 1 + self.below(3) as u32;
        group.roll.max_unavailable = self.below(3) as u32 / 2;
        group.price = self.one_in(3).then(|| self.up_to(5_000_000));
        let later = Span::seconds(2 + self.up_to(20));
        match self.below(16) {
            0 => group.max_pending = Some(1),
            1 => group.roll.every = Some(later),
            2 | 3 => group.shrink = Shrink::Idle { timeout: later },
            4 => {
                let (executors, within) = (2, later);
                group.minimum = Some(GangSize { executors, within });
            }
            5 => {
                let (template, after) = (99, later);
                group.fallbacks = vec![Fallback { template, after }];
            }
            6 | 7 => group = service(group, 1),
            8 => group.consolidate = self.one_in(4),
            _ => {}
        }
        group
    }

    fn step(&mut self, world: &mut World, groups: usize, has_refusals: bool) {
        let nth = self.below(world.pods.len().max(1));
        let id = world.pods.keys().nth(nth).copied();
        let (id, name) = (
            id.unwrap_or(ExecutorId::new(1, 1)),
            group(self.below(groups)),
        );
        match self.below(100) {
            0..25 => drop(world.execute(None)),
            25..28 if has_refusals => {
                let refusals = [
                    Refusal::Quota("exceeded quota".into()),
                    Refusal::Invalid("invalid".into()),
                    Refusal::NotSent(Failure::Unreachable.into()),
                ];
                world.execute(refusals.into_iter().nth(self.below(3)));
            }
            25..45 => world.set_phase(id, Phase::Running),
            45..55 if world.pods.get(&id).is_some_and(|it| it.ready) => {
                world.report(id, WorkState::ALL[self.below(2)]);
            }
            55..61 => world.send(
                EngineReport::Idle {
                    executor: id,
                    keep: 0,
                }
                .into(),
            ),
            61..64 => world.send(EngineReport::Busy(id).into()),
            64..72 => world.send(EngineReport::Drained(id).into()),
            72..74 => world.set_phase(id, Phase::Failed),
            74..82 => {
                let spec = spec(self.up_to(5), 7 + self.up_to(3) / 3);
                world.change(|change| change.groups = BTreeMap::from([(name, spec)]));
            }
            82 => world.change(|change| change.remove.extend([name])),
            83 => world.change(|change| change.suspend = Some(self.one_in(5))),
            85 | 86 => world.configure(name, self.group_config()),
            84 => world.change(|change| change.resume_after_halt = true),
            _ => {
                world.now.0 += self.up_to(1500);
                world.send(Input::Wake);
            }
        }
    }
}

proptest! {
    #![proptest_config(proptest::test_runner::Config {
        cases: std::env::var("PROPTEST_CASES").map_or(24, |cases| cases.parse().expect("a number")),
        max_shrink_iters: 0,
        ..Default::default()
    })]

    #[test]
    fn skipping_groups_changes_no_decision(seed in any::<[u8; 32]>()) {
        let mut random = Random(TestRng::from_seed(RngAlgorithm::ChaCha, &seed));
        let (groups, has_refusals) = (2 + random.below(24), random.one_in(3));
        let config = random.config(groups);
        let mut world = World::start(config, (0..groups).map(|_| random.up_to(3)), true);
        for _ in 0..600 {
            random.step(&mut world, groups, has_refusals);
        }
        let controller = &world.controller;
        assert_eq!(controller.snapshot().check_indices(controller.config()), Ok(()));
    }

    #[test]
    fn shortlist_of_outdated_workers_changes_no_decision(seed in any::<[u8; 32]>()) {
        let mut random = Random(TestRng::from_seed(RngAlgorithm::ChaCha, &seed));
        let (mut config, target) = (defaults::config(), 10 + random.up_to(50));
        let workers = service(defaults::group(), 1 + random.below(4) as u32);
        config.groups.insert(group(0), workers);
        let mut world = World::start(config, [target].into_iter(), true);
        world.settle();
        for id in Vec::from_iter(world.pods.keys().copied()) {
            world.report(id, WorkState::ALL[random.below(2)]);
        }
        world.change(|change| change.groups = [(group(0), spec(target, 8))].into());
        for _ in 0..400 {
            let nth = random.below(world.pods.len());
            let id = *world.pods.keys().nth(nth).expect("the group has pods");
            world.report(id, WorkState::ALL[random.below(3)]);
            if random.one_in(4) {
                world.settle();
            }
        }
        let controller = &world.controller;
        assert!(controller.status().groups[&group(0)].outdated < target);
        assert_eq!(controller.snapshot().check_indices(controller.config()), Ok(()));
    }
}

/// Returns how many groups are visited to start `groups` groups of two, and then to replace a failed
/// executor, add a group and change a group's config while another group waits for a drain.
fn count_visits(groups: usize) -> [u64; 2] {
    let mut config = defaults::config();
    config.growing.max_in_flight = 8;
    let mut world = World::start(config, std::iter::repeat_n(2, groups), false);
    world.settle();
    assert!(world.controller.status().at_target);
    let to_start = world.controller.visited_groups();
    world.change(|change| change.groups = BTreeMap::from([(group(5), spec(2, 8))]));
    world.settle();
    let before = world.controller.visited_groups();
    world.set_phase(ExecutorId::new(1, 1), Phase::Failed);
    world.settle();
    assert_eq!(world.controller.status().groups[&group(0)].serving, 2);
    let added = group(groups);
    let mut config = defaults::group();
    config.price = Some(1);
    world.configure(added.clone(), config.clone());
    world.configure(group(1), config);
    world.change(|change| change.groups = BTreeMap::from([(added, spec(1, 7))]));
    world.settle();
    [to_start, world.controller.visited_groups() - before]
}

#[test]
fn work_is_independent_of_the_other_groups() {
    let ([start_few, replace_few], [start_many, replace_many]) =
        (count_visits(50), count_visits(500));
    assert!(start_many <= 13 * start_few, "{start_few}, {start_many}");
    assert_eq!(replace_many, replace_few);
}
