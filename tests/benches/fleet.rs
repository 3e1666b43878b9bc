//! Builds fleets in a given state for benchmarks, using only the public API.

use evenkeel::core::{
    ActionId, Config, Controller, ExecutorId, Group, Output, RequestId, Revision, Time, Uid,
    input::{
        Checkpoint, ClaimView, ContainerView, DesiredChange, DesiredGroup, EngineReport, Labels,
        LeaseResult, MemoryView, Phase,
    },
    observed::{Input, Listing, Outcome, PodView, WatchEvent},
    output::Action,
};
use std::collections::BTreeMap;

const FLEET: &str = "bench";
const GROUP: &str = "workers";
const TEMPLATE: u64 = 7;

/// Simulated cluster changes per millisecond, which is more than any API server delivers.
const CHANGES_PER_MS: u64 = 20;

/// The stage of a pod's lifecycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Scheduled, and pulling its image.
    Pending,
    /// Running and ready.
    Running,
    /// Killed from outside: exit code 137.
    Failed,
}

/// A simulated cluster that produces watch events and keeps the clock.
#[derive(Clone)]
pub struct Cluster {
    revision: u64,
    watch: RequestId,
    waited: u64,
}

impl Cluster {
    /// Returns the time of the next input.
    pub fn now(&self) -> Time {
        Time(self.waited + self.revision / CHANGES_PER_MS)
    }

    /// Advances the clock by `ms` milliseconds.
    pub fn wait(&mut self, ms: u64) {
        self.waited += ms;
    }

    /// Returns a watch event that shows the executor's pod at `stage`.
    pub fn seen_event(&mut self, executor: ExecutorId, stage: Stage) -> Input {
        let event = WatchEvent::Seen(self.pod(executor, stage));
        self.event(event)
    }

    /// Returns a watch event for the deletion of the executor's pod, last seen at `stage`.
    pub fn deleted_event(&mut self, executor: ExecutorId, stage: Stage) -> Input {
        let mut pod = self.pod(executor, stage);
        pod.deleting = Some(30);
        let event = WatchEvent::Left(pod);
        self.event(event)
    }

    /// Returns the executor's pod at `stage`, with a new revision.
    pub fn pod(&mut self, executor: ExecutorId, stage: Stage) -> PodView {
        pod(executor, self.next_revision(), stage)
    }

    fn event(&self, event: WatchEvent) -> Input {
        let request = self.watch;
        Input::Watched { request, event }
    }

    fn next_revision(&mut self) -> Revision {
        self.revision += 1;
        Revision::new(self.revision).expect("above 0")
    }
}

/// A controller that holds the lease, with a simulated cluster and engine that respond to it.
#[derive(Clone)]
pub struct Fleet {
    pub controller: Controller,
    pub cluster: Cluster,
    /// Actions that have no response yet.
    open_actions: Vec<(ActionId, Action)>,
    list_request: RequestId,
}

impl Fleet {
    /// Returns a fleet with the given target that is waiting for its first list.
    pub fn leading(config: Config, incarnation: u32, target: u32) -> Self {
        let mut fleet = Self {
            controller: Controller::new(config, FLEET.into()),
            cluster: Cluster {
                revision: 1,
                watch: RequestId(0),
                waited: 0,
            },
            open_actions: Vec::new(),
            list_request: RequestId(0),
        };
        fleet.handle(Input::Desired(DesiredChange {
            whole: Some(group_specs(target)),
            ..DesiredChange::default()
        }));
        fleet.handle(Input::Lease(LeaseResult::Held {
            incarnation,
            until: Time::NEVER,
            memory: Checkpoint::default(),
        }));
        fleet
    }

    /// Returns a fleet that has listed no pods and has started to create them.
    pub fn new(config: Config, target: u32) -> Self {
        let mut fleet = Self::leading(config, 1, target);
        let nothing = fleet.listed(Vec::new(), Vec::new());
        fleet.handle(nothing);
        fleet
    }

    /// Returns a fleet whose pods have all been created but not yet observed.
    pub fn created(config: Config, target: u32) -> Self {
        let mut fleet = Self::new(config, target);
        fleet.complete_actions();
        fleet
    }

    /// Returns a fleet whose executors are all running and registered.
    pub fn running(config: Config, target: u32) -> Self {
        let mut fleet = Self::new(config, target);
        fleet.settle();
        fleet
    }

    /// Returns the response to the most recent list request.
    pub fn listed(&mut self, pods: Vec<PodView>, claims: Vec<ClaimView>) -> Input {
        let started = self.cluster.now();
        let mut listing = Listing::new(self.cluster.next_revision(), pods);
        listing.claims = claims;
        Input::Listed {
            request: self.list_request,
            started,
            outcome: Ok(listing),
        }
    }

    /// Returns whether the current number of executors equals the target.
    pub fn is_full(&self) -> bool {
        let group = &self.controller.status().groups[GROUP];
        group.counting == group.target
    }

    /// Feeds `input` to the controller, drains its outputs, and returns their number.
    pub fn handle(&mut self, input: Input) -> usize {
        self.controller.observe(self.cluster.now(), input);
        let mut outputs = 0;
        while let Some(output) = self.controller.poll() {
            outputs += 1;
            match output {
                Output::Execute { id, action, .. } => self.open_actions.push((id, action)),
                Output::List { request, .. } => self.list_request = request,
                Output::Watch { request, .. } => self.cluster.watch = request,
                _ => {}
            }
        }
        outputs
    }

    /// Completes all open actions, including those that the responses trigger, and returns the
    /// executors whose pods were created.
    pub fn complete_actions(&mut self) -> Vec<ExecutorId> {
        let mut created = Vec::new();
        while let Some((id, action)) = self.open_actions.pop() {
            let executor = action.executor().expect("no claims are used");
            if matches!(action, Action::Create { .. }) {
                created.push(executor);
            }
            let outcome = Outcome::Done {
                revision: Some(self.cluster.next_revision()),
                uid: Some(uid(executor)),
            };
            self.handle(Input::Answered {
                action: id,
                outcome,
            });
        }
        created
    }

    /// Completes all open actions, lets the new pods start and register, and returns the new
    /// executors.
    pub fn settle(&mut self) -> Vec<ExecutorId> {
        let created = self.complete_actions();
        for executor in &created {
            for stage in [Stage::Pending, Stage::Running] {
                let input = self.cluster.seen_event(*executor, stage);
                self.handle(input);
            }
            self.register(*executor);
        }
        created
    }

    /// Registers the executor with the engine.
    pub fn register(&mut self, executor: ExecutorId) {
        self.handle(Input::from(EngineReport::Registered(executor)));
    }

    /// Completes the replacement of an executor whose failure was just observed, and returns the
    /// replacement.
    pub fn recover(&mut self, failed: ExecutorId) -> ExecutorId {
        let created = self.settle();
        let gone = self.cluster.deleted_event(failed, Stage::Failed);
        self.handle(gone);
        created[0]
    }
}

/// Returns the default config without periodic relists, so that only watch events are measured.
pub fn config() -> Config {
    let mut config = evenkeel::defaults::config();
    config.seeing.relist_every = None;
    config
}

/// Returns the input that sets the target.
pub fn set_target(target: u32) -> Input {
    Input::Desired(DesiredChange {
        groups: group_specs(target),
        ..DesiredChange::default()
    })
}

fn group_specs(target: u32) -> BTreeMap<Group, DesiredGroup> {
    let spec = DesiredGroup {
        target: u64::from(target),
        maximum: None,
        template: TEMPLATE,
    };
    BTreeMap::from([(GROUP.into(), spec)])
}

/// Returns a claim that no executor uses.
pub fn claim(nth: u32, bytes: u64) -> ClaimView {
    ClaimView {
        name: format!("{FLEET}-claim-1-{nth}").into(),
        revision: Revision::new(1).expect("above 0"),
        group: GROUP.into(),
        class: None,
        bytes,
        age_ms: 0,
        deleting: false,
    }
}

/// Returns the view of an executor's pod, with all the fields that a real pod has.
fn pod(executor: ExecutorId, revision: Revision, stage: Stage) -> PodView {
    let n = executor.sequence;
    let labels = Labels {
        executor: Some(executor.to_string().into()),
        group: Some(GROUP.into()),
        finished: false,
        template: Some(TEMPLATE),
    };
    let (phase, main) = match stage {
        Stage::Pending => (
            Phase::Pending,
            ContainerView::Waiting("ContainerCreating".into()),
        ),
        Stage::Running => (Phase::Running, ContainerView::Running),
        Stage::Failed => (
            Phase::Failed,
            ContainerView::Terminated {
                exit_code: 137,
                reason: "Error".into(),
            },
        ),
    };
    let ip = || format!("10.{}.{}.{}", n >> 16 & 255, n >> 8 & 255, n & 255).into();
    let bytes = 4 << 30;
    let mut view = PodView::accepted(executor.pod_name(FLEET), labels, uid(executor), revision);
    view.phase = phase;
    view.node = Some(format!("node-{}.example.internal", n / 30).into());
    view.ip = (stage != Stage::Pending).then(ip);
    view.ready = stage == Stage::Running;
    view.main = Some(main);
    if stage == Stage::Pending {
        view.conditions.waiting = vec!["ContainerCreating".into()];
    }
    view.memory = Some(MemoryView {
        limit: bytes,
        asked: bytes,
        infeasible: false,
    });
    view
}

/// Returns a UID in the compact form of a 36-character UUID.
fn uid(executor: ExecutorId) -> Uid {
    Uid::Uuid(0x6f2c_1b0a_0000_4fff_8123 << 48 | u128::from(u64::from(executor)))
}
