//! Drives a `Controller` from a synchronous loop, on a toy cluster where every pod runs at once.
//!
//! The fleet grows to three executors, replaces one that fails, and shuts down. Run it with
//! `cargo run -p evenkeel-core --example controller`.

use evenkeel_core::{
    Config, Controller, Desired, ExecutorId, Output, RequestId, Revision, Span, Time,
    config::EngineMode,
    input::{Checkpoint, ContainerView, DesiredChange, LeaseResult, Phase, Shutdown},
    observed::{Input, Listing, Outcome, PodView, WatchEvent},
    output::{Action, LeaseOperation, Notice},
};
use std::collections::{BTreeMap, VecDeque};

const FLEET: &str = "demo";

/// The pods, and the log of their changes. A change's revision is its position in the log.
#[derive(Default)]
struct Cluster {
    pods: BTreeMap<ExecutorId, PodView>,
    log: Vec<WatchEvent>,
}

impl Cluster {
    fn revision(&self) -> Revision {
        Revision::new(self.log.len() as u64 + 1).expect("revisions start at 1")
    }

    /// Writes the pod at the next revision, or removes it if it is being deleted.
    fn write(&mut self, id: ExecutorId, mut pod: PodView) -> Outcome {
        pod.revision = Revision(self.revision().0.saturating_add(1));
        let (revision, uid) = (Some(pod.revision), Some(pod.uid.clone()));
        if pod.deleting.is_some() {
            self.pods.remove(&id);
            self.log.push(WatchEvent::Left(pod));
        } else {
            self.pods.insert(id, pod.clone());
            self.log.push(WatchEvent::Seen(pod));
        }
        Outcome::Done { revision, uid }
    }

    fn execute(&mut self, action: Action) -> Outcome {
        match action {
            Action::Create {
                executor, group, ..
            } => self.write(executor, PodView::running(FLEET, executor, group)),
            Action::Delete { executor, .. } => match self.pods.get(&executor).cloned() {
                Some(mut pod) => {
                    pod.deleting = Some(0);
                    self.write(executor, pod)
                }
                None => Outcome::Absent,
            },
            other => unreachable!("the default config never causes {other:?}"),
        }
    }

    fn fail(&mut self, id: ExecutorId, exit_code: i32) {
        let (mut pod, reason) = (self.pods[&id].clone(), "Error".into());
        pod.phase = Phase::Failed;
        pod.main = Some(ContainerView::Terminated { exit_code, reason });
        self.write(id, pod);
    }
}

/// Connects the controller to the cluster and to a virtual clock.
struct Shell {
    controller: Controller,
    cluster: Cluster,
    now: Time,
    inputs: VecDeque<Input>,
    /// The open watch, and the revision up to which it has delivered the changes.
    watch: Option<(RequestId, Revision)>,
    lost: Vec<ExecutorId>,
}

impl Shell {
    /// Handles inputs and timers until `span` has passed.
    fn run_for(&mut self, span: Span) {
        let end = self.now.after(span);
        while let Some(input) = self.next_input(end) {
            self.controller.observe(self.now, input);
            while let Some(output) = self.controller.poll() {
                let response = self.execute(output);
                self.inputs.extend(response);
            }
        }
        self.now = end;
    }

    /// Returns a response, else a watch event, else the next wake-up before `end`.
    fn next_input(&mut self, end: Time) -> Option<Input> {
        if let Some(input) = self.inputs.pop_front() {
            return Some(input);
        }
        if let Some((request, delivered)) = &mut self.watch
            && let Some(event) = self.cluster.log.get(delivered.get() as usize - 1)
        {
            *delivered = event.revision()?;
            let (request, event) = (*request, event.clone());
            return Some(Input::Watched { request, event });
        }
        let (at, _) = self.controller.wake_at().filter(|(at, _)| *at <= end)?;
        self.now = self.now.max(at);
        Some(Input::Wake)
    }

    /// Executes an output, and returns the response if it needs one.
    fn execute(&mut self, output: Output) -> Option<Input> {
        match output {
            // No other controller exists, so this one always gets the lease.
            Output::Lease(operation) => {
                let until = self
                    .now
                    .after(self.controller.config().living.lease_duration);
                return Some(Input::Lease(match operation {
                    LeaseOperation::Take => LeaseResult::Held {
                        incarnation: 1,
                        until,
                        memory: Checkpoint::default(),
                    },
                    LeaseOperation::Renew { .. } => LeaseResult::Renewed { until },
                    LeaseOperation::GiveUp | LeaseOperation::Remove => LeaseResult::Gone,
                }));
            }
            Output::List { request, .. } => {
                let pods = self.cluster.pods.values().cloned().collect();
                return Some(Input::Listed {
                    request,
                    started: self.now,
                    outcome: Ok(Listing::new(self.cluster.revision(), pods)),
                });
            }
            Output::Execute { id, action, .. } => {
                return Some(Input::Answered {
                    action: id,
                    outcome: self.cluster.execute(action),
                });
            }
            // The first creates precede the watch, so it must replay the changes after `from`.
            Output::Watch { request, from } => self.watch = Some((request, from)),
            Output::Close { request } => drop(self.watch.take_if(|(open, _)| *open == request)),
            Output::Notice(Notice::Started { executor, .. }) => println!("{executor} started"),
            Output::Notice(Notice::Lost {
                executor, cause, ..
            }) => {
                println!("{executor} lost: {cause:?}");
                self.lost.push(executor);
            }
            Output::Notice(_) | Output::Status(_) | Output::Finished => {}
        }
        None
    }
}

fn main() {
    let config = Config {
        engine: EngineMode::None,
        ..Config::default()
    };
    let mut shell = Shell {
        controller: Controller::new(config, FLEET.into()),
        cluster: Cluster::default(),
        now: Time(0),
        inputs: VecDeque::new(),
        watch: None,
        lost: Vec::new(),
    };

    let desired = Desired::from_targets([("workers", 3)]);
    shell.inputs.push_back(Input::Desired(desired.to_change()));
    shell.run_for(Span::seconds(30));
    assert!(shell.controller.status().at_target);

    shell.cluster.fail(ExecutorId::new(1, 2), 3);
    shell.run_for(Span::seconds(30));
    assert_eq!(shell.lost, [ExecutorId::new(1, 2)]);
    assert_eq!(shell.cluster.pods.len(), 3);

    shell.inputs.push_back(Input::Desired(DesiredChange {
        shutdown: Some(Shutdown::Delete),
        ..DesiredChange::default()
    }));
    shell.run_for(Span::seconds(30));
    assert!(shell.cluster.pods.is_empty());
}
