//! A controller that is told one input after another, and what came out of it.

use evenkeel_core::{
    ActionId, Config, Controller, ExecutorId, Group, Input, Output, RequestId, Revision, Time, Uid,
    config::Claims,
    input::{
        ClaimView, ContainerView, DesiredChange, Failure, GroupWish, Labels, LeaseNews, Listing,
        Memory, Outcome, Phase, PodView, WatchEvent,
    },
    output::{Action, Cause, Notice},
};
use std::collections::BTreeMap;

pub const FLEET: &str = "demo";

/// A controller, and everything that came out of it since it was last looked at.
pub struct Harness {
    pub controller: Controller,
    pub now: Time,
    pub outputs: Vec<Output>,
    pub watch: RequestId,
}

/// Nothing out of the ordinary: a test changes what it is about.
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
    serde_json::from_str(json).expect("all that there have to be")
}

/// CLAIM: each executor has one, and those that are free are used again.
pub fn enable_claims(config: &mut Config) {
    config.other_groups.claims = Some(Claims {
        bytes: 10,
        class: None,
        reuse: true,
        wait: false,
    });
}

/// The lease is ours, as that incarnation.
pub fn lease_held(incarnation: u32) -> Input {
    lease_held_with(incarnation, Memory::default())
}

/// The same, with what the last one wrote down.
pub fn lease_held_with(incarnation: u32, memory: Memory) -> Input {
    Input::Lease(LeaseNews::Held {
        incarnation,
        until: Time::NEVER,
        memory,
    })
}

/// It took effect: the object is at that revision (0: none was said), and has that UID.
pub fn done(revision: u64, uid: Option<&str>) -> Outcome {
    Outcome::Done {
        revision: Revision::new(revision),
        uid: uid.map(Uid::from),
    }
}

impl Harness {
    /// Begins with this first listing, at revision 10, as incarnation 2.
    pub fn start(target: u64, pods: Vec<PodView>) -> Self {
        Self::with_config(|_| (), target, pods)
    }

    /// The same with these knobs changed.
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
        self.controller.handle(self.now, input);
        while let Some(output) = self.controller.poll() {
            if let Output::Watch { request, .. } = output {
                self.watch = request;
            }
            self.outputs.push(output);
        }
        self.controller
            .snapshot()
            .check_indices(self.controller.config())
            .expect("indices hold");
    }

    /// These knobs are others from now on.
    pub fn reconfigure(&mut self, change: impl FnOnce(&mut Config)) {
        let mut config = self.controller.config().clone();
        change(&mut config);
        self.controller.reconfigure(config);
        self.send(Input::Wake);
    }

    /// The engine says that it wants something else.
    pub fn change_desired(&mut self, modify: impl FnOnce(&mut DesiredChange)) {
        let mut change = DesiredChange::default();
        modify(&mut change);
        self.send(Input::Desired(change));
    }

    pub fn advance(&mut self, ms: u64) {
        self.now.0 += ms;
        self.send(Input::Wake);
    }

    /// Answers the newest listing that was asked for.
    pub fn list(&mut self, revision: u64, pods: Vec<PodView>) {
        self.list_with(revision, pods, Vec::new());
    }

    pub fn list_with(&mut self, revision: u64, pods: Vec<PodView>, claims: Vec<ClaimView>) {
        self.respond_to_list(Ok(Listing {
            revision: Revision::new(revision).expect("not 0"),
            pods,
            claims,
            undecodable: Vec::new(),
        }));
    }

    pub fn respond_to_list(&mut self, outcome: Result<Listing, Failure>) {
        let request_id = self.outputs.iter().rev().find_map(|output| match output {
            Output::List { request, .. } => Some(*request),
            _ => None,
        });
        self.send(Input::Listed {
            request: request_id.expect("a listing was asked for"),
            started: self.now,
            outcome,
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
            action: latest.expect("an effect is under way"),
            outcome,
        });
    }

    /// Answers that action.
    pub fn respond_to(&mut self, action: u64, outcome: Outcome) {
        self.send(Input::Answered {
            action: ActionId(action),
            outcome,
        });
    }

    /// Lets time pass until a listing is asked for.
    pub fn advance_until_list(&mut self) {
        let is_list = |output: &Output| matches!(output, Output::List { .. });
        while !self.outputs.iter().any(is_list) {
            self.advance(1000);
        }
    }

    /// Answers the newest create.
    pub fn respond_to_latest_create(&mut self, outcome: Outcome) {
        let latest = self.outputs.iter().rev().find_map(|output| match output {
            Output::Execute {
                id,
                action: Action::Create { .. },
                ..
            } => Some(*id),
            _ => None,
        });
        self.respond_to(latest.expect("a create is under way").0, outcome);
    }

    /// The engine sets the group's target.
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

/// So many are wanted in the one group, of that template.
pub fn desired_groups(target: u64, template: u64) -> BTreeMap<Group, GroupWish> {
    let spec = GroupWish {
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
    let revision = Revision::new(revision).expect("not 0");
    PodView {
        phase,
        node: Some("node-1".into()),
        ready: phase == Phase::Running,
        main,
        ..PodView::accepted(id.pod_name(FLEET), labels, Uid::from("u-1"), revision)
    }
}

/// The executor that a story's first create is for.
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
