//! The harness that runs a scenario's controller. It stands in for the runtime and handles every
//! output.

mod describe;
mod server;

pub use self::{describe::variant_name, server::Replies};

use self::describe::describe_input;
use super::{
    observed::{Observed, format_cause, format_id},
    pods::{Cluster, PodRecord},
};
use crate::invariants::properties;
use evenkeel::core::{
    ActionId, Config, Controller, ExecutorId, Group, Name, Output, RequestId, Revision, Span, Time,
    input::{Checkpoint, LeaseResult, MemoryView},
    observed::{Input, Listing, PodView, WatchEvent},
    output::{Action, LeaseOperation, Notice},
};
use serde::Serialize;
use std::collections::{BTreeMap, VecDeque};

/// Maximum number of iterations without time advancing. A controller that exceeds it is considered
/// livelocked.
const MAX_ITERATIONS: u32 = 3_000;
/// Maximum number of executors that a scenario supports.
const MAX_EXECUTORS: u32 = 20_000;
/// Start time on the cluster's clock. It is far from zero so that pods can predate the scenario.
const START_TIME: Time = Time(1 << 48);
/// Start time on the controller's own clock.
const LOCAL_START_TIME: Time = Time(1 << 40);

/// One input or output in the trace of a scenario run.
#[derive(Clone, Debug, Serialize)]
pub struct TraceEntry {
    /// Milliseconds since the start of the scenario.
    pub at_ms: u64,
    /// The 1-based step number, or 0 before the first step.
    pub step: usize,
    /// `in` for an input to the controller, `out` for an output.
    pub direction: &'static str,
    /// A description of the input or output.
    pub what: String,
    /// The rule that caused the output, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<String>,
}

/// The state of a running scenario.
pub struct Harness {
    pub config: Config,
    pub controller: Controller,
    pub cluster: Cluster,
    pub replies: Replies,
    pub observed: Observed,
    pub trace: Vec<TraceEntry>,
    /// The current time on the cluster's clock.
    pub now: Time,
    pub step: usize,
    /// Start time of the current controller, on the cluster's clock.
    started: Time,
    /// Responses queued for delivery to the controller.
    responses: VecDeque<Input>,
    /// Actions whose response is withheld until an `answer` step.
    pub withheld: BTreeMap<ActionId, Action>,
    pending_list: Option<PendingList>,
    watch: Option<RequestId>,
    /// Whether the watch is open but delivers no more events.
    silent: bool,
    /// Events that occurred while no watch was open.
    missed: Vec<WatchEvent>,
    /// Whether the next list request was triggered by a `list` step, and so is not counted.
    list_is_forced: bool,
    lease_lost: bool,
    pub finished: bool,
    limits: BTreeMap<Group, Option<MemoryView>>,
    templates: BTreeMap<Group, u64>,
}

#[derive(Clone, Copy, Debug)]
struct PendingList {
    request: RequestId,
    at: Time,
    claims: bool,
}

/// Error for a controller that keeps producing work without time advancing.
#[derive(Debug)]
pub struct Livelock;

impl Harness {
    pub fn new(
        config: Config,
        limits: BTreeMap<Group, Option<MemoryView>>,
        templates: BTreeMap<Group, u64>,
    ) -> Self {
        let fleet: Name = "story".into();
        Self {
            controller: Controller::new(config.clone(), fleet.clone()),
            config,
            cluster: Cluster::new(fleet),
            replies: Replies::default(),
            observed: Observed::default(),
            trace: Vec::new(),
            now: START_TIME,
            step: 0,
            started: START_TIME,
            responses: VecDeque::new(),
            withheld: BTreeMap::new(),
            pending_list: None,
            watch: None,
            silent: false,
            missed: Vec::new(),
            list_is_forced: false,
            lease_lost: false,
            finished: false,
            limits,
            templates,
        }
    }

    /// Returns the current incarnation.
    pub fn incarnation(&self) -> u32 {
        self.controller.snapshot().incarnation()
    }

    /// Returns the time on the controller's own clock. It does not start at 0, so that a scenario
    /// can refer to lists that were requested before the start.
    pub fn local_time(&self) -> Time {
        LOCAL_START_TIME.after(self.now.since(self.started))
    }

    /// Returns the record of a pod, or a default record if the pod has been neither created nor
    /// observed yet.
    pub fn pod_record(&self, id: ExecutorId, group: &Group) -> PodRecord {
        self.cluster
            .pods
            .get(&id)
            .cloned()
            .unwrap_or_else(|| PodRecord {
                group: group.clone(),
                template: self.templates.get(group).copied().unwrap_or(0),
                created_at: self.now,
                last_view: None,
                create_response: None,
                exists: true,
                memory: self.limits.get(group).copied().flatten(),
                claims: Vec::new(),
            })
    }

    /// Performs the controller's startup: acquires the lease and delivers the first list.
    pub fn start(
        &mut self,
        incarnation: u32,
        memory: Checkpoint,
        first: Vec<PodView>,
    ) -> Result<(), Livelock> {
        let (lists, watches) = (self.observed.list, self.observed.watch);
        let until = Time::NEVER;
        self.send(Input::Lease(LeaseResult::Held {
            incarnation,
            until,
            memory,
        }));
        self.settle()?;
        self.deliver_list(first, None, None)?;
        // The initial list and watch do not count toward expectations.
        (self.observed.list, self.observed.watch) = (lists, watches);
        Ok(())
    }

    /// Replaces the controller with a new one, discarding all in-memory state. Returns the state
    /// stored in the lease, which the caller may pass to `start`.
    pub fn crash(&mut self) -> Checkpoint {
        // Advance the controller's clock so that the ages in the stored state are current.
        self.send(Input::Wake);
        let memory = self.controller.checkpoint();
        self.responses.clear();
        self.withheld.clear();
        self.pending_list = None;
        self.watch = None;
        self.silent = false;
        self.missed.clear();
        self.list_is_forced = false;
        self.lease_lost = false;
        self.finished = false;
        self.started = self.now;
        self.controller = Controller::new(self.config.clone(), self.cluster.fleet.clone());
        memory
    }

    /// Sends an input to the controller and records it in the trace.
    pub fn send(&mut self, input: Input) {
        let at = self.local_time();
        let description = describe_input(&input);
        self.add_trace_entry("in", description, None);
        self.handle(at, input);
    }

    fn handle(&mut self, at: Time, input: Input) {
        let last = cfg!(debug_assertions).then(|| input.clone());
        self.controller.observe(at, input);
        if let Some(last) = last {
            assert_eq!(
                properties::check_all(&self.controller, &last),
                Ok(()),
                "{last:?}"
            );
        }
    }

    /// Replaces the config of the current controller and of any later ones.
    pub fn reconfigure(&mut self, config: Config) -> Result<(), Livelock> {
        // Process the time elapsed so far under the old config.
        self.send_and_settle(Input::Wake)?;
        self.controller.reconfigure(config);
        self.config = self.controller.config().clone();
        self.send_and_settle(Input::Wake)
    }

    /// Sends an input and runs the controller until it is idle.
    pub fn send_and_settle(&mut self, input: Input) -> Result<(), Livelock> {
        self.send(input);
        self.settle()
    }

    /// Handles outputs and delivers queued responses until none remain.
    pub fn settle(&mut self) -> Result<(), Livelock> {
        let specs = self.controller.desired().groups.values();
        let total_target = specs.map(|spec| spec.target).fold(0, u64::saturating_add);
        // Allow extra iterations for the responses that each desired executor causes.
        let max_iterations = MAX_ITERATIONS
            + u32::try_from(total_target)
                .unwrap_or(u32::MAX)
                .min(MAX_EXECUTORS)
                * 4;
        for _ in 0..max_iterations {
            while let Some(output) = self.controller.poll() {
                self.handle_output(output);
            }
            let Some(input) = self.responses.pop_front() else {
                return Ok(());
            };
            self.send(input);
        }
        Err(Livelock)
    }

    /// Advances virtual time, delivering each wake-up at its scheduled time.
    pub fn advance(&mut self, span: Span) -> Result<(), Livelock> {
        let end = self.now.after(span);
        let mut iterations = 0;
        while iterations < MAX_ITERATIONS {
            let wake = self
                .controller
                .wake_at()
                .map(|(at, _)| self.started.after(at.since(LOCAL_START_TIME)));
            let Some(at) = wake.filter(|at| *at <= end) else {
                self.now = end;
                return Ok(());
            };
            iterations = if at > self.now { 0 } else { iterations + 1 };
            self.now = at.max(self.now);
            let at = self.local_time();
            self.handle(at, Input::Wake);
            self.settle()?;
        }
        Err(Livelock)
    }

    /// Delivers a watch event. If no watch is open, the event is delivered when the next one opens,
    /// as a real server would do.
    pub fn deliver_event(&mut self, deliver_event: WatchEvent) -> Result<(), Livelock> {
        match self.watch {
            Some(request) => self.send_and_settle(Input::Watched {
                request,
                event: deliver_event,
            }),
            None if self.silent => {
                let description = "event dropped: the watch is silent";
                self.add_trace_entry("in", description.to_owned(), None);
                Ok(())
            }
            None => {
                self.missed.push(deliver_event);
                Ok(())
            }
        }
    }

    /// Ends the watch, if one is open.
    pub fn end_watch(&mut self, end: evenkeel::core::observed::WatchEnd) -> Result<(), Livelock> {
        match self.watch.take() {
            Some(request) => {
                let event = WatchEvent::Ended(end);
                self.send_and_settle(Input::Watched { request, event })
            }
            None => Ok(()),
        }
    }

    /// Stops delivering events without closing the watch.
    pub fn silence_watch(&mut self) {
        self.watch = None;
        self.silent = true;
    }

    /// Delivers a complete list. Triggers a relist first if no list request is pending.
    pub fn deliver_list(
        &mut self,
        pods: Vec<PodView>,
        started: Option<Time>,
        revision: Option<Revision>,
    ) -> Result<(), Livelock> {
        if self.pending_list.is_none() {
            self.list_is_forced = true;
            self.send_and_settle(Input::Relist)?;
            self.list_is_forced = false;
        }
        let Some(pending) = self.pending_list.take() else {
            self.add_trace_entry(
                "in",
                "list dropped: the controller did not request one".to_owned(),
                None,
            );
            return Ok(());
        };
        let revision = revision.unwrap_or_else(|| self.cluster.next_revision());
        let claims = if pending.claims {
            self.cluster.claim_views(self.now)
        } else {
            Vec::new()
        };
        let mut listing = Listing::new(revision, pods);
        listing.claims = claims;
        self.send_and_settle(Input::Listed {
            request: pending.request,
            started: started.unwrap_or_else(|| pending.at.max(self.local_time())),
            outcome: Ok(listing),
        })
    }

    /// Simulates another controller taking over the lease.
    pub fn lose_lease(&mut self) -> Result<(), Livelock> {
        self.lease_lost = true;
        self.send_and_settle(Input::Lease(LeaseResult::Lost))
    }

    /// Responds to an attempt to acquire the lease that another controller holds.
    pub fn deny_lease(&mut self, was_renewed: bool) -> Result<(), Livelock> {
        self.send_and_settle(match was_renewed {
            true => Input::Lease(LeaseResult::HeldByOther),
            false => Input::LeaseUnchanged,
        })
    }

    /// Gives the lease back to the controller as a new incarnation.
    pub fn win_lease(&mut self) -> Result<(), Livelock> {
        self.lease_lost = false;
        let event = LeaseResult::Held {
            incarnation: self.incarnation() + 1,
            until: Time::NEVER,
            memory: Checkpoint::default(),
        };
        self.send_and_settle(Input::Lease(event))
    }

    fn add_trace_entry(&mut self, direction: &'static str, what: String, rule: Option<String>) {
        self.trace.push(TraceEntry {
            at_ms: self.now.since(START_TIME).0,
            step: self.step,
            direction,
            what,
            rule,
        });
    }

    fn handle_output(&mut self, output: Output) {
        match output {
            Output::Execute {
                id,
                action,
                why: reason,
                ..
            } => {
                let text = self.describe_action(&action);
                self.add_trace_entry("out", text, Some(reason.rule().to_owned()));
                self.record_action(&action);
                self.execute(id, action);
            }
            Output::List {
                request, claims, ..
            } => {
                if !self.list_is_forced {
                    self.observed.list += 1;
                }
                self.add_trace_entry("out", "list".to_owned(), None);
                let at = self.local_time();
                self.pending_list = Some(PendingList {
                    request,
                    at,
                    claims,
                });
                if let Some(failure) = self.take_list_failure() {
                    self.pending_list = None;
                    self.responses.push_back(Input::Listed {
                        request,
                        started: at,
                        outcome: Err(failure.into()),
                    });
                }
            }
            Output::Watch { request, .. } => {
                self.observed.watch += 1;
                self.add_trace_entry("out", "watch".to_owned(), None);
                self.watch = Some(request);
                self.silent = false;
                let missed = std::mem::take(&mut self.missed).into_iter();
                let inputs = missed.map(|event| Input::Watched { request, event });
                self.responses.extend(inputs);
            }
            Output::Close { request } => {
                self.watch = self.watch.filter(|watch| *watch != request);
                self.pending_list = self
                    .pending_list
                    .filter(|pending| pending.request != request);
            }
            Output::Lease(request) => self.simulate_lease_response(request),
            Output::Notice(notice) => self.handle_notice(&notice),
            Output::Status(_) => {}
            Output::Finished => {
                self.add_trace_entry("out", "finished".to_owned(), None);
                self.finished = true;
            }
        }
    }

    /// Queues the simulated response. Ignores `Take`, and every request while the lease is lost.
    fn simulate_lease_response(&mut self, request: LeaseOperation) {
        if self.lease_lost {
            return;
        }
        match request {
            LeaseOperation::Take => {}
            LeaseOperation::Renew { .. } => {
                let until = Time::NEVER;
                self.responses
                    .push_back(Input::Lease(LeaseResult::Renewed { until }));
            }
            LeaseOperation::GiveUp | LeaseOperation::Remove => {
                self.responses.push_back(Input::Lease(LeaseResult::Gone));
            }
        }
    }

    /// Records the notice for the next expectation, and adds it to the trace.
    fn handle_notice(&mut self, notice: &Notice) {
        let incarnation = self.incarnation();
        let name = |id: &ExecutorId| format_id(*id, incarnation);
        let (description, rule) = match notice {
            Notice::Started { executor, .. } => (format!("started {}", name(executor)), None),
            Notice::Drain {
                executor,
                why: reason,
                deadline,
            } => {
                self.observed.drain.insert(*executor);
                let remaining = deadline.since(self.local_time());
                self.observed.deadline.insert(*executor, remaining);
                (
                    format!("drain {}, within {} ms", name(executor), remaining.0),
                    Some(reason.rule().to_owned()),
                )
            }
            Notice::Refuse { executor } => {
                self.observed.refuse.insert(*executor);
                (
                    format!("refuse {}", name(executor)),
                    Some("SHRINK-3".to_owned()),
                )
            }
            Notice::Lost {
                executor, cause, ..
            } => {
                self.observed.lose.insert(*executor, cause.clone());
                (
                    format!("lost {}: {}", name(executor), format_cause(cause)),
                    Some("END-1".to_owned()),
                )
            }
            Notice::Raised(finding) => {
                let finding_name = variant_name(finding);
                let description = format!("finding {finding_name}");
                self.observed.finding.insert(finding_name);
                (description, None)
            }
            Notice::Cleared(finding) => {
                (format!("cleared finding {}", variant_name(finding)), None)
            }
            Notice::Halted => {
                self.observed.halt = true;
                ("halted".to_owned(), Some("FAIL-1".to_owned()))
            }
            Notice::Backoff { group, until } => {
                let description = match until {
                    Some(at) => {
                        let remaining = at.since(self.local_time());
                        format!("group {group} backs off, next probe in {} ms", remaining.0)
                    }
                    None => format!("group {group} is no longer in backoff"),
                };
                (description, Some("FAIL-2".to_owned()))
            }
            other => unreachable!("the simulator does not know {other:?}"),
        };
        self.add_trace_entry("out", description, rule);
    }

    fn describe_action(&self, action: &Action) -> String {
        let name = |id: &ExecutorId| format_id(*id, self.incarnation());
        match action {
            Action::Create {
                executor,
                group,
                claims,
                ..
            } => match claims.first() {
                Some(claim) => format!("create {} ({group}) with claim {claim}", name(executor)),
                None => format!("create {} ({group})", name(executor)),
            },
            Action::Delete { executor, .. } => format!("delete {}", name(executor)),
            Action::MarkFinished { executor, .. } => format!("label {}", name(executor)),
            Action::Resize {
                executor, memory, ..
            } => format!("resize {} to {memory} bytes", name(executor)),
            Action::CreateClaim { name, group } => format!("create claim {name} ({group})"),
            Action::DeleteClaim { name } => format!("delete claim {name}"),
        }
    }

    /// Records an action for comparison with the next expectation.
    fn record_action(&mut self, action: &Action) {
        let observed = &mut self.observed;
        match action {
            Action::Create {
                executor,
                group,
                template,
                claims,
            } => {
                let avoided_nodes = self.controller.snapshot().excluded_nodes();
                observed
                    .avoid
                    .extend(avoided_nodes.map(|(node, _)| node.to_string()));
                observed.create.insert(*executor, group.clone());
                let fallbacks = &self.config.group(group).fallbacks;
                let nth = fallbacks
                    .iter()
                    .position(|fallback| fallback.template == *template);
                let nth = nth.map(|nth| (*executor, nth as u64 + 1));
                observed.fallback.extend(nth);
                let service = self.config.service(group);
                if service.is_some_and(|service| service.previous_template == Some(*template)) {
                    observed.restore.insert(*executor);
                }
                let state = self.controller.snapshot().executor(*executor);
                let grant = state.map(|state| state.grant()).unwrap_or_default();
                observed
                    .more_memory
                    .extend(grant.memory.map(|memory| (*executor, memory)));
                observed
                    .more_disk
                    .extend(grant.disk.map(|disk| (*executor, disk)));
                let reused = claims
                    .iter()
                    .find(|claim| !observed.create_claim.contains(*claim));
                if let Some(claim) = reused {
                    observed.reuse_claim.insert(*executor, claim.clone());
                }
            }
            Action::Delete { executor, .. } => {
                observed.delete.insert(*executor);
            }
            Action::MarkFinished { executor, .. } => {
                observed.label.insert(*executor);
            }
            Action::Resize {
                executor, memory, ..
            } => {
                observed.resize.insert(*executor, *memory);
            }
            Action::CreateClaim { name, .. } => {
                observed.create_claim.insert(name.clone());
            }
            Action::DeleteClaim { name } => {
                observed.delete_claim.insert(name.clone());
            }
        }
    }
}
