//! A test harness that feeds inputs to a controller one at a time and collects its outputs.

use evenkeel_core::{
    ActionId, Config, Controller, ExecutorId, Group, Input, Output, RequestId, Revision, Time, Uid,
    config::Claims,
    input::{
        Checkpoint, ClaimView, ContainerView, DesiredChange, DesiredGroup, Failure, Labels,
        LeaseResult, Phase,
    },
    observed::{Listing, Outcome, PodView, WatchEvent},
    output::{Action, Cause, Notice},
};
use std::collections::BTreeMap;

pub const FLEET: &str = "demo";

/// A controller, and the outputs that it has produced since they were last taken.
pub struct Harness {
    pub controller: Controller,
    pub now: Time,
    pub outputs: Vec<Output>,
    pub watch: RequestId,
}

/// Returns the baseline config. Each test changes only the settings that it is about.
fn config() -> Config {
    let json = r#"{
        "seed": 7, "jitter": false, "engine": "registering",
        "seeing": {"watch_silence": 90000, "relist_every": 300000, "check_all_containers": false},
        "growing": {"ramp": "governed", "max_in_flight": 8, "request_timeout": 30000},
        "shrinking": {"pending_protection": 0, "drain_timeout": 300000},
        "ending": {"keep_finished": false, "stuck_after": 300000, "overdue_after": 60000, "missing_tolerance": 30000},
        "failing": {"failure_window": 3600000, "healthy_after": 10000, "backoff_after": 1000000, "backoff_window": 600000,
            "backoff_first": 30000, "backoff_max": 300000, "quota_retry": 10000, "quota_retry_max": 120000},
        "living": {"lease_duration": 15000},
        "groups": {},
        "other_groups": {"replace": "at_once", "shrink": "asked", "before_loss": true,
            "roll": {"at_once": 1, "policy": "oldest", "min_tasks": 0, "on_change": true}}
    }"#;
    Config {
        rules_version: Config::RULES_VERSION,
        ..serde_json::from_str(json).expect("the config should have all required fields")
    }
}

/// Gives each executor a claim, and enables the reuse of free claims (CLAIM).
pub fn enable_claims(config: &mut Config) {
    config.other_groups.claims = Some(Claims {
        bytes: 10,
        class: None,
        reuse: true,
        wait: false,
    });
}

/// Returns the input that reports acquiring the lease as `incarnation`.
pub fn lease_held(incarnation: u32) -> Input {
    lease_held_with(incarnation, Checkpoint::default())
}

/// Like `lease_held`, with the checkpoint that the previous holder saved.
pub fn lease_held_with(incarnation: u32, memory: Checkpoint) -> Input {
    Input::Lease(LeaseResult::Held {
        incarnation,
        until: Time::NEVER,
        memory,
    })
}

/// Returns a successful outcome with the given revision (0 for none) and UID.
pub fn done(revision: u64, uid: Option<&str>) -> Outcome {
    Outcome::Done {
        revision: Revision::new(revision),
        uid: uid.map(Uid::from),
    }
}

impl Harness {
    /// Starts a controller as incarnation 2, with `pods` as its first list result at revision 10.
    pub fn start(target: u64, pods: Vec<PodView>) -> Self {
        Self::with_config(|_| (), target, pods)
    }

    /// Like `start`, with `change` applied to the config.
    pub fn with_config(change: impl FnOnce(&mut Config), target: u64, pods: Vec<PodView>) -> Self {
        let mut harness = Self::before_lease(change, target);
        harness.send(lease_held(2));
        harness.list(10, pods);
        harness
    }

    pub fn before_lease(change: impl FnOnce(&mut Config), target: u64) -> Self {
        let mut config = config();
        change(&mut config);
        let mut harness = Self {
            controller: Controller::new(config, FLEET.into()),
            now: Time(0),
            outputs: Vec::new(),
            watch: RequestId(0),
        };
        harness.change_desired(|change| change.whole = Some(desired_groups(target, 7)));
        harness
    }

    pub fn send(&mut self, input: Input) {
        self.controller.observe(self.now, input);
        while let Some(output) = self.controller.poll() {
            if let Output::Watch { request, .. } = output {
                self.watch = request;
            }
            self.outputs.push(output);
        }
        self.controller
            .snapshot()
            .check_indices(self.controller.config())
            .expect("the snapshot's indices should be consistent");
    }

    /// Applies `change` to the running controller's config.
    pub fn reconfigure(&mut self, change: impl FnOnce(&mut Config)) {
        let mut config = self.controller.config().clone();
        change(&mut config);
        self.controller.reconfigure(config);
        self.send(Input::Wake);
    }

    /// Sends a change of the desired state, as the engine would.
    pub fn change_desired(&mut self, modify: impl FnOnce(&mut DesiredChange)) {
        let mut change = DesiredChange::default();
        modify(&mut change);
        self.send(Input::Desired(change));
    }

    pub fn advance(&mut self, ms: u64) {
        self.now.0 += ms;
        self.send(Input::Wake);
    }

    /// Responds to the most recent list request.
    pub fn list(&mut self, revision: u64, pods: Vec<PodView>) {
        self.list_with(revision, pods, Vec::new());
    }

    pub fn list_with(&mut self, revision: u64, pods: Vec<PodView>, claims: Vec<ClaimView>) {
        let revision = Revision::new(revision).expect("the revision should be non-zero");
        let mut listing = Listing::new(revision, pods);
        listing.claims = claims;
        self.respond_to_list(Ok(listing));
    }

    pub fn respond_to_list(&mut self, outcome: Result<Listing, Failure>) {
        let request_id = self.outputs.iter().rev().find_map(|output| match output {
            Output::List { request, .. } => Some(*request),
            _ => None,
        });
        self.send(Input::Listed {
            request: request_id.expect("a list should have been requested"),
            started: self.now,
            outcome: outcome.map_err(Into::into),
        });
    }

    pub fn observe(&mut self, view: PodView) {
        self.send(Input::Watched {
            request: self.watch,
            event: WatchEvent::Seen(view),
        });
    }

    pub fn respond(&mut self, outcome: Outcome) {
        let latest = self.outputs.iter().rev().find_map(|output| match output {
            Output::Execute { id, .. } => Some(*id),
            _ => None,
        });
        self.send(Input::Answered {
            action: latest.expect("an action should be in flight"),
            outcome,
        });
    }

    /// Reports the outcome of the action with the given id.
    pub fn respond_to(&mut self, action: u64, outcome: Outcome) {
        self.send(Input::Answered {
            action: ActionId(action),
            outcome,
        });
    }

    /// Advances time until the controller requests a list.
    pub fn advance_until_list(&mut self) {
        let is_list = |output: &Output| matches!(output, Output::List { .. });
        while !self.outputs.iter().any(is_list) {
            self.advance(1000);
        }
    }

    /// Reports the outcome of the most recent create.
    pub fn respond_to_latest_create(&mut self, outcome: Outcome) {
        let latest = self.outputs.iter().rev().find_map(|output| match output {
            Output::Execute {
                id,
                action: Action::Create { .. },
                ..
            } => Some(*id),
            _ => None,
        });
        self.respond_to(latest.expect("a create should be in flight").0, outcome);
    }

    /// Sets the group's target, as the engine would.
    pub fn set_target(&mut self, target: u64) {
        self.change_desired(|change| change.groups = desired_groups(target, 7));
    }

    pub fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }

    pub fn lost(&self) -> Vec<(ExecutorId, Cause)> {
        let lost = self.outputs.iter().filter_map(|output| match output {
            Output::Notice(Notice::Lost {
                executor, cause, ..
            }) => Some((*executor, cause.clone())),
            _ => None,
        });
        lost.collect()
    }

    pub fn deletes(&self) -> Vec<Action> {
        let deletes = self.outputs.iter().filter_map(|output| match output {
            Output::Execute {
                action: action @ Action::Delete { .. },
                ..
            } => Some(action.clone()),
            _ => None,
        });
        deletes.collect()
    }
}

/// Returns a desired state with the single group `a`, which has the given target and template hash.
pub fn desired_groups(target: u64, template: u64) -> BTreeMap<Group, DesiredGroup> {
    let spec = DesiredGroup {
        target,
        maximum: None,
        template,
    };
    BTreeMap::from([("a".into(), spec)])
}

pub fn pod(id: ExecutorId, revision: u64, phase: Phase) -> PodView {
    let main = match phase {
        Phase::Failed => Some(ContainerView::Terminated {
            exit_code: 1,
            reason: "Error".into(),
        }),
        Phase::Running => Some(ContainerView::Running),
        _ => None,
    };
    let labels = Labels {
        executor: Some(id.to_string().into()),
        group: Some("a".into()),
        finished: false,
        template: Some(7),
    };
    let revision = Revision::new(revision).expect("the revision should be non-zero");
    edited(
        PodView::accepted(id.pod_name(FLEET), labels, Uid::from("u-1"), revision),
        |view| {
            view.phase = phase;
            view.node = Some("node-1".into());
            view.ready = phase == Phase::Running;
            view.main = main;
        },
    )
}

/// The id of the first executor that a harness creates.
pub const FIRST_EXECUTOR: ExecutorId = ExecutorId::new(2, 1);

pub fn count_creates(outputs: &[Output]) -> usize {
    let create = |output: &&Output| {
        matches!(
            output,
            Output::Execute {
                action: Action::Create { .. },
                ..
            }
        )
    };
    outputs.iter().filter(create).count()
}

/// Returns `view` after `edit` has changed it.
pub fn edited(mut view: PodView, edit: impl FnOnce(&mut PodView)) -> PodView {
    edit(&mut view);
    view
}
