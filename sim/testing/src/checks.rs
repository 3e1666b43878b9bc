//! Checks each fleet of a run against the simulator's invariants, and for pods that the driver leaves behind.

use crate::{
    Simulation,
    drains::Drains,
    duties::Duties,
    state::{Log, State},
    trace::{Entry, seconds},
};
use evenkeel::{
    ExecutorId, Shutdown, Status, Time,
    api::{labels, pod::Pod},
    core::{
        ActionId, Controller, Name, Output,
        input::LeaseResult,
        observed::{Input, Outcome},
        output::{Action, LeaseOperation, Why},
    },
    fake::World,
    port::Step,
};
use evenkeel_sim::invariants::{Checker, Fact, all_invariants};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};
use tokio::task;

/// The invariants against surplus, leaked and duplicated pods. The others test only Evenkeel itself.
const POD_INVARIANTS: [&str; 3] = ["S1", "S2", "S3"];

#[derive(Clone)]
pub(crate) struct Checks {
    pub duties: Duties,
    drains: Drains,
    /// Exists once a fleet has started, because it needs the fleet's config.
    checker: Option<Checker>,
    has_all_invariants: bool,
    /// Set if the next controller may use the same executor ids again.
    has_fleet_ended: bool,
    /// The UIDs of the pods whose timed-out create has arrived after the end of the fleet.
    late_pods: BTreeSet<String>,
    /// The number of controllers so far. A driver may start several, one after the other.
    controllers: u32,
    running: BTreeSet<u32>,
    /// The actions that have no result yet.
    actions: BTreeMap<(u32, ActionId), Sent>,
    /// The action that each task is submitting. A wrapper may delay a request, so several can be
    /// on their way to the cluster.
    sent: HashMap<task::Id, Sent>,
    /// The newest controller's reports, and the requests that it has received.
    status: Option<Arc<Status>>,
    shutdown: Option<Shutdown>,
    /// The shutdown that dropping the fleet has requested, and whether it came before any other.
    dropped: Option<(Shutdown, bool)>,
}

/// An action whose request was sent.
#[derive(Clone)]
pub(crate) struct Sent {
    process: u32,
    action: Action,
    rule: Why,
}

impl Checks {
    pub fn new(simulation: &Simulation) -> Self {
        Self {
            duties: Duties::new(simulation),
            drains: Drains::default(),
            checker: None,
            has_all_invariants: simulation.has_all_invariants,
            has_fleet_ended: true,
            late_pods: BTreeSet::new(),
            controllers: 0,
            running: BTreeSet::new(),
            actions: BTreeMap::new(),
            sent: HashMap::new(),
            status: None,
            shutdown: None,
            dropped: None,
        }
    }

    /// Returns the name under which the newest controller holds the Lease.
    pub fn holder(&self) -> String {
        holder_name(self.controllers)
    }

    pub fn next_controller(&mut self) -> u32 {
        self.controllers += 1;
        self.controllers
    }

    pub fn take_sent(&mut self) -> Option<Sent> {
        self.sent.remove(&task::try_id()?)
    }

    /// Returns the newest of the matching actions that have no result yet.
    #[cfg(any(feature = "link", programs))]
    pub fn find_open(&self, matches: impl Fn(&Action) -> bool) -> Option<Sent> {
        self.actions
            .values()
            .rfind(|it| matches(&it.action))
            .cloned()
    }

    /// Returns whether a dropped fleet is still shutting down, which delays the end of `main`.
    pub fn is_drop_pending(&self) -> bool {
        !self.running.is_empty() && self.dropped.is_some_and(|it| it.0 != Shutdown::Leave)
    }

    /// Describes what the fleet is waiting for, with one line for each fact.
    pub fn describe_fleet(&self) -> String {
        let Some(status) = &self.status else {
            return "\nThe driver has not started a fleet.".to_owned();
        };
        let mut text = String::new();
        for (name, group) in &status.groups {
            let (serving, target) = (group.serving, group.target);
            text +=
                &format!("\nGroup {name} has {serving} ready executors and a target of {target}");
            let reasons = serde_json::to_value(&group.unmet).unwrap_or_default();
            for reason in reasons.as_object().into_iter().flat_map(|it| it.keys()) {
                text += &format!(", {}", reason.replace('_', " "));
            }
            text.push('.');
        }
        text + match (self.running.is_empty(), self.shutdown) {
            (true, _) => "\nThe fleet has ended.",
            (false, Some(_)) => "\nThe fleet is shutting down.",
            (false, None) => "\nThe driver has not requested a shutdown.",
        }
    }
}

/// One fleet's checks, with the parts of the run that they use.
pub(crate) struct FleetState<'a> {
    pub checks: &'a mut Checks,
    fleet: &'a Name,
    /// Whether this is the fleet that the driver is given, which messages need not name.
    is_first: bool,
    world: &'a mut World,
    manifests: &'a BTreeMap<String, Value>,
    log: &'a mut Log,
}

impl State {
    /// Returns the checks of a fleet, which begin with its first use.
    pub fn of<'a>(&'a mut self, fleet: &'a Name) -> FleetState<'a> {
        let checks = self.checks.entry(fleet.clone());
        FleetState {
            checks: checks.or_insert_with(|| self.new_checks.clone()),
            fleet,
            is_first: *fleet == self.fleet,
            world: &mut self.world,
            manifests: &self.manifests,
            log: &mut self.log,
        }
    }

    pub fn each_fleet(&mut self, mut check: impl FnMut(&mut FleetState<'_>)) {
        for (fleet, checks) in &mut self.checks {
            check(&mut FleetState {
                checks,
                fleet,
                is_first: *fleet == self.fleet,
                world: &mut self.world,
                manifests: &self.manifests,
                log: &mut self.log,
            });
        }
    }

    /// Takes the name of the first fleet that a program starts, as if the test had set it.
    #[cfg(programs)]
    pub fn name_first_fleet(&mut self, name: &Name) {
        if self.checks.values().all(|checks| checks.controllers == 0) {
            self.fleet = name.clone();
            self.checks = [(name.clone(), self.new_checks.clone())].into();
        }
    }

    /// Returns the name under which the first fleet's next controller holds the Lease.
    #[cfg(programs)]
    pub fn next_holder(&self) -> String {
        holder_name(self.checks[&self.fleet].controllers + 1)
    }

    /// Fails the run because the driver has not returned `limit` after the end of the faults.
    pub fn fail_with_timeout(&mut self, limit: evenkeel::Span) {
        let limit = seconds(limit.0);
        let mut message = format!("the driver did not finish within {limit} after the faults");
        for (fleet, checks) in &self.checks {
            if self.checks.len() > 1 {
                message += &format!("\nFleet {fleet}:");
            }
            message += &checks.describe_fleet();
        }
        if let Some(omission) = self.log.omission.take() {
            let at = seconds(omission.at.unwrap_or_default().0);
            message += &format!("\nThe first sign came at {at}: {}", omission.message);
        }
        self.fail("timeout", message);
    }
}

impl FleetState<'_> {
    fn now(&self) -> Time {
        self.world.now()
    }

    fn fail(&mut self, key: &str, message: String) {
        let message = match self.is_first {
            true => message,
            false => format!("in fleet {}, {message}", self.fleet),
        };
        self.log.fail(self.now(), key, message);
    }

    /// Fails the run if a controller writes although the simulation cannot observe any.
    pub fn check_observed(&mut self) {
        if self.checks.controllers == 0 {
            let message = "the fleet's cluster hides the controller from the simulation, so nothing \
                           can be checked\nImplement `port::Wrapper` instead of `Cluster`.";
            self.fail("unobserved", message.to_owned());
        }
    }

    fn observe(&mut self, fact: &Fact<'_>) {
        let now = self.now();
        let Some(checker) = &mut self.checks.checker else {
            return;
        };
        checker.observe(now, fact);
        if let Some(violation) = checker.violation().cloned() {
            let (name, what) = (violation.invariant, violation.what);
            self.fail(name, format!("Evenkeel broke its invariant {name}: {what}"));
        }
    }

    /// Checks a step of the controller with the number `process`.
    pub fn check_step(&mut self, process: u32, step: Step<'_>) {
        match step {
            Step::Started(controller) => self.on_controller_started(process, controller),
            Step::Configured(controller) => {
                if let Some(checker) = &mut self.checks.checker {
                    checker.set_config(Arc::new(controller.config().clone()));
                }
            }
            Step::Input(controller, at, input) => self.on_input(process, controller, at, input),
            Step::Outputs(controller, at, outputs) => {
                for output in outputs {
                    self.on_output(process, controller, at, output);
                }
                self.observe(&Fact::InputHandled {
                    process,
                    controller,
                });
                if process == self.checks.controllers {
                    self.checks.status = Some(controller.status().clone());
                    self.checks.shutdown = controller.desired().shutdown;
                }
                if outputs.contains(&Output::Finished) {
                    self.on_controller_ended(process);
                }
            }
            Step::Sending(at, action) => {
                let sent = self.checks.actions.get(&(process, action)).cloned();
                self.checks.sent.extend(task::try_id().zip(sent));
                self.observe(&Fact::RequestSent {
                    process,
                    at,
                    action,
                });
            }
            Step::Dropped(mode) if process == self.checks.controllers => {
                let is_first = self.checks.shutdown.is_none();
                self.checks.dropped.get_or_insert((mode, is_first));
            }
            Step::Dropped(_) => {}
        }
    }

    fn on_controller_started(&mut self, process: u32, controller: &Controller) {
        let config = Arc::new(controller.config().clone());
        let checks = &mut *self.checks;
        checks.running.insert(process);
        checks.dropped = None;
        checks.duties.on_controller_started();
        checks.late_pods.clear();
        if std::mem::take(&mut checks.has_fleet_ended) {
            let mut invariants = all_invariants();
            invariants
                .retain(|it| checks.has_all_invariants || POD_INVARIANTS.contains(&it.name()));
            let checker = Checker::with_invariants(self.fleet.clone(), config, invariants);
            checks.checker = Some(checker);
            let own = self
                .world
                .pods()
                .filter(|pod| fleet_of(pod) == Some(&**self.fleet));
            for pod in Vec::from_iter(own.cloned()) {
                self.check_pod(&pod, false);
            }
        } else if let Some(checker) = &mut checks.checker {
            checker.set_config(config);
        }
        self.observe(&Fact::ProcessStarted { process });
    }

    fn on_controller_ended(&mut self, process: u32) {
        self.checks.running.remove(&process);
        self.checks.duties.on_controller_ended(process);
        self.observe(&Fact::ProcessDied { process });
    }

    pub fn check_driver_ended(&mut self) {
        for process in self.checks.running.clone() {
            self.on_controller_ended(process);
        }
        self.checks.status = None;
        self.checks.shutdown = None;
    }

    fn on_input(&mut self, process: u32, controller: &Controller, at: Time, input: &Input) {
        let entry = Entry::Input(self.now(), Box::new(input.clone()));
        self.log.entries.push(entry);
        if let Some(message) = self
            .checks
            .drains
            .on_input(process, self.world.now(), input)
        {
            self.fail("draining", message);
        }
        let checks = &mut *self.checks;
        checks.duties.on_input(process, self.world.now(), input);
        match input {
            Input::Answered { action, .. } => drop(checks.actions.remove(&(process, *action))),
            // Without a Lease, a controller does not know the ids of its predecessors.
            Input::Lease(LeaseResult::Held { until, .. }) => {
                checks.has_fleet_ended |= *until == Time::NEVER;
            }
            _ => {}
        }
        if let Some(checker) = (checks.checker.as_mut()).filter(|_| checks.has_all_invariants) {
            checker.before_input(process, controller, at, input);
        }
        self.observe(&Fact::Input {
            process,
            at,
            input,
            wake_due: controller.wake_at().is_some_and(|(wake, _)| wake <= at),
        });
    }

    fn on_output(&mut self, process: u32, controller: &Controller, at: Time, output: &Output) {
        match output {
            Output::Execute {
                id, action, why, ..
            } => {
                let (action, rule) = (action.clone(), *why);
                let sent = Sent {
                    process,
                    action,
                    rule,
                };
                self.checks.actions.insert((process, *id), sent);
            }
            Output::Notice(notice) => {
                let now = self.now();
                let event = match self.is_first {
                    true => format!("notice: {notice}"),
                    false => format!("notice of fleet {}: {notice}", self.fleet),
                };
                self.log.record(now, &event);
                self.checks.drains.on_notice(process, now, notice);
                let duties = &mut self.checks.duties;
                duties.on_notice(process, now, notice, controller.config());
            }
            Output::Lease(LeaseOperation::Remove) => self.checks.has_fleet_ended = true,
            _ => {}
        }
        self.observe(&Fact::Output {
            process,
            at,
            output,
        });
    }

    /// Checks a write that has taken effect. `created` is the name of the pod that it has created.
    pub fn check_write(&mut self, sent: &Sent, created: Option<&str>, is_late: bool) {
        if let Some(name) = created
            && let Some(pod) = self.world.pod(name).cloned()
        {
            if is_late && self.checks.has_fleet_ended && self.checks.running.is_empty() {
                self.checks.late_pods.insert(pod.metadata.uid.clone());
            }
            // Only the driver knows which owner it has chosen.
            let owner = pod.metadata.owner_references.first();
            self.observe(&Fact::ObjectCreated {
                action: &sent.action,
                metadata: &pod.metadata,
                owner: owner.map(|owner| &*owner.uid),
            });
        }
        self.observe(&Fact::RequestArrived {
            process: sent.process,
            action: &sent.action,
            rule: sent.rule,
            outcome: &Outcome::Done {
                revision: None,
                uid: None,
            },
            late: is_late,
        });
    }

    pub fn check_pod(&mut self, pod: &Arc<Pod>, gone: bool) {
        let Ok(mut view) = self.world.pod_view(pod, self.fleet) else {
            return;
        };
        let executor = executor_of(pod);
        // The controller knows a pod under its default name, even with `pod_name_prefix`.
        if let Some(executor) = executor {
            view.name = executor.pod_name(self.fleet);
        }
        self.observe(&Fact::PodChanged {
            executor,
            view: &view,
            gone,
        });
    }

    pub fn check_duties(&mut self) {
        if self.log.omission.is_none()
            && self.log.problem.is_none()
            && let Some((key, message)) = self.checks.duties.overdue(self.now())
        {
            self.fail(key, message);
            self.log.omission = self.log.problem.take();
            let event = format!("the report of a {key} is overdue");
            self.log.record(self.now(), &event);
        }
    }

    /// Checks that the driver, which has returned, leaves pods behind only on purpose.
    pub fn check_leftovers(&mut self) {
        let checks = &self.checks;
        // For a dropped fleet, what the driver has asked for counts, and not what the runtime did.
        let requested = match checks.dropped {
            Some((Shutdown::Leave, true)) => None,
            Some((mode, true)) => Some(mode),
            _ => checks.shutdown,
        };
        let is_pending = !checks.running.is_empty();
        let advice = match requested {
            Some(Shutdown::Leave) => return,
            Some(_) if is_pending => "It did not await `Running::finished` after the shutdown.",
            Some(_) => "The shutdown has ended without deleting them.",
            None => "Shut the fleet down first, with `Shutdown::Leave` if they should stay.",
        };
        // No controller can find a pod whose create arrives after the last list (LIVE-4). The
        // checker knows these pods only until the controller has finished.
        let is_late = |pod: &Pod| {
            let checker = checks.checker.as_ref().zip(executor_of(pod));
            checker.is_some_and(|(checker, executor)| {
                let late_pods = &checker.ground_truth().late_pods;
                late_pods.contains(&executor.pod_name(self.fleet))
            }) || checks.late_pods.contains(&pod.metadata.uid)
        };
        let leaked = self.world.pods().filter(|pod| {
            let metadata = &pod.metadata;
            self.manifests.contains_key(&metadata.uid)
                && fleet_of(pod) == Some(&**self.fleet)
                && metadata.deletion_timestamp.is_none()
                && metadata.owner_references.is_empty()
                && !metadata.labels.contains_key(labels::FINISHED)
                && !is_late(pod)
        });
        let names = Vec::from_iter(leaked.map(|pod| pod.metadata.name.as_str())).join(", ");
        if !names.is_empty() {
            let message = format!("the driver returned and leaked these pods: {names}\n{advice}");
            self.fail("leak", message);
        }
    }
}

fn holder_name(controller: u32) -> String {
    format!("driver-{controller}")
}

pub(crate) fn fleet_of(pod: &Pod) -> Option<&str> {
    pod.metadata.labels.get(labels::FLEET).map(String::as_str)
}

fn executor_of(pod: &Pod) -> Option<ExecutorId> {
    pod.metadata.labels.get(labels::EXECUTOR)?.parse().ok()
}
