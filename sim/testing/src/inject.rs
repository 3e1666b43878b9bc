//! Applies faults to the cluster and the driver, ends them, and describes what they did.

use crate::{
    Fault,
    fault::Injection,
    state::{DriverCommand, State},
    trace::{self, Entry, seconds},
};
use evenkeel::{
    Span, Time,
    api::pod::Pod,
    fake::{self, Disruption, Exit, FaultProfile, Percent, Quota, World},
};
use evenkeel_sim::test_case::{Event, PodFault, RequestFault, Verb};
use std::{collections::BTreeMap, sync::Arc};

/// The faults that have not ended, or that wait for a request.
#[derive(Default)]
pub(crate) struct ActiveFaults {
    /// The end of each lasting condition of the cluster, by its name.
    ends: BTreeMap<&'static str, Time>,
    /// The faults that wait for a request, each with its index in the plan.
    requests: Vec<(usize, Fault, Verb, RequestFault)>,
    /// The descriptions of the scripted faults that have had no effect yet, by their index in the plan.
    pub scripted: BTreeMap<usize, String>,
    /// Whether a scripted fault waits for its victim, which a random fault may have taken.
    pub is_patient: bool,
    crash: Option<CrashAtWrite>,
    spare_nodes: u32,
}

#[derive(Clone, Copy)]
struct CrashAtWrite {
    writes_remaining: u32,
    is_applied: bool,
    downtime: Span,
}

/// How a fault changes one request.
#[derive(Default)]
pub(crate) struct RequestEffect {
    pub delay: Span,
    pub error: Option<fake::Fault>,
}

impl Injection {
    /// Returns how long the fault lasts at most.
    pub fn duration(&self) -> Span {
        match self {
            Self::Generated(_, event) | Self::Scripted(_, event) => match event {
                Event::NodeLost { back, .. } => *back,
                _ => event.lasts(),
            },
            Self::Custom(..) => Span(0),
        }
    }

    /// Returns the name of a fault that the test has scripted.
    pub fn scripted_name(&self) -> Option<String> {
        match self {
            Self::Generated(..) => None,
            Self::Scripted(fault, _) => Some(format!("{fault:?}")),
            Self::Custom(description, _) => Some(format!("{description:?}")),
        }
    }
}

impl State {
    /// Applies the fault with this `index` in the plan.
    pub fn inject(&mut self, index: usize, injection: Injection) {
        self.pods_changed = true;
        let has_effect = match &injection {
            Injection::Generated(fault, event) | Injection::Scripted(fault, event) => {
                if let Event::Call { verb, fate } = *event {
                    return self.faults.requests.push((index, *fault, verb, fate));
                }
                let description = self.apply(event);
                let recorded = description.map(|it| self.record_fault(Some(*fault), it));
                recorded.is_some()
            }
            Injection::Custom(description, change) => {
                self.record_fault(None, description.clone());
                let before = format!("{:?}", self.world);
                change(&mut self.world);
                before != format!("{:?}", self.world)
            }
        };
        if has_effect {
            self.faults.scripted.remove(&index);
        } else if self.faults.is_patient && matches!(injection, Injection::Scripted(..)) {
            let retry_at = self.now().after(Span::seconds(1));
            self.set_timer(retry_at, move |state| state.inject(index, injection));
        }
    }

    /// Discards the random faults that still wait for a request.
    pub fn discard_waiting_faults(&mut self) {
        let faults = &mut self.faults;
        (faults.requests).retain(|(index, ..)| faults.scripted.contains_key(index));
        faults.crash = None;
    }

    /// Fails the run, which is over, if a scripted fault has had no effect.
    pub fn check_script(&mut self) {
        if let Some((_, fault)) = self.faults.scripted.pop_first() {
            let message = format!(
                "the scripted fault {fault} had no effect\nIt found no victim, or came after the \
                 driver had returned. Choose another time."
            );
            self.fail(fault, message);
        }
    }

    pub fn is_api_reachable(&self) -> bool {
        !self.faults.ends.contains_key("outage")
    }

    fn record_fault(&mut self, fault: Option<Fault>, description: String) {
        self.record(format!("fault: {description}"));
        let entry = Entry(self.now(), trace::Event::Text(description));
        self.log.faults.push((fault, entry));
    }

    /// Returns a description of the event's effect, or `None` if it has none yet.
    fn apply(&mut self, event: &Event) -> Option<String> {
        let duration = seconds(event.lasts().0);
        Some(match *event {
            Event::Pod { pod, fate } => self.apply_to_pod(pod, fate)?,
            Event::NodeLost { node, back } => self.lose_node(node, back)?,
            Event::Quota { pods, lasts } => {
                self.world.set_quota(Some(Quota {
                    name: "pods".to_owned(),
                    pods: Some(pods),
                    ..Quota::default()
                }));
                self.end_after("quota", lasts, |world| world.set_quota(None));
                format!("a quota limits the number of pods to {pods} for {duration}")
            }
            Event::Unschedulable(lasts) => {
                self.world.set_scheduler(false);
                self.end_after("scheduler", lasts, |world| world.set_scheduler(true));
                format!("no pod is scheduled for {duration}")
            }
            Event::SlowStart { lasts, .. } => {
                self.world.set_slowness(10);
                self.end_after("slowness", lasts, |world| world.set_slowness(1));
                format!("pods start ten times as slowly for {duration}")
            }
            Event::Outage(lasts) => {
                self.world.set_reachable(false);
                self.end_after("outage", lasts, |world| world.set_reachable(true));
                format!("the API server is unreachable for {duration}")
            }
            Event::Storm { percent, lasts } => {
                set_api_errors(&mut self.world, percent);
                self.end_after("errors", lasts, |world| set_api_errors(world, 0));
                format!("{percent}% of the API requests fail for {duration}")
            }
            Event::WatchClose => {
                self.world.close_watches();
                "the API server closes the pod watch".to_owned()
            }
            Event::WatchExpire => {
                self.world.restart_api_server();
                "the API server restarts, which expires the pod watch".to_owned()
            }
            Event::WatchStall => {
                self.world.stall_watches();
                "the pod watch silently stops delivering events".to_owned()
            }
            Event::Crash { back, .. } => {
                self.crash_driver(back)?;
                format!("the driver crashes, and restarts after {duration}")
            }
            Event::CrashAtEffect { nth, after, back } => {
                self.faults.crash = Some(CrashAtWrite {
                    writes_remaining: nth,
                    is_applied: after,
                    downtime: back,
                });
                return None;
            }
            Event::Pause(lasts) => {
                // A second pause would outlast the end of the faults.
                let until = self.faults.ends.get("pause");
                (self.driver.is_some() && until.is_none()).then_some(())?;
                self.end_after("pause", lasts, |_| {});
                self.each_fleet(|fleet| fleet.checks.duties.extend(lasts));
                self.commands.push(DriverCommand::Pause(lasts));
                format!("the driver is frozen for {duration}")
            }
            Event::LeaseTaken(_) => {
                self.take_lease()?;
                "another client takes the Lease".to_owned()
            }
            _ => unreachable!("no kind of fault generates {event:?}"),
        })
    }

    /// Calls `undo` when the last of the overlapping faults with this name ends.
    fn end_after(&mut self, name: &'static str, duration: Span, undo: fn(&mut World)) {
        let at = self.now().after(duration);
        let end = self.faults.ends.entry(name).or_insert(at);
        *end = at.max(*end);
        self.set_timer(at, move |state| {
            if state.faults.ends.get(name) == Some(&at) {
                state.faults.ends.remove(name);
                undo(&mut state.world);
            }
        });
    }

    /// Returns the running pod at `index`, modulo their number.
    fn running_pod(&self, index: u32) -> Option<Arc<Pod>> {
        let pods = self.world.pods();
        let running = Vec::from_iter(pods.filter(|pod| self.world.is_main_running(pod)));
        let index = (index as usize).checked_rem(running.len())?;
        Some(running[index].clone())
    }

    fn apply_to_pod(&mut self, index: u32, fault: PodFault) -> Option<String> {
        let pod = self.running_pod(index)?;
        let (name, world) = (&pod.metadata.name, &mut self.world);
        let (result, what) = match fault {
            PodFault::Fails(code) => (
                world.kill_container(name, code, None),
                format!("crashes with exit code {code}"),
            ),
            PodFault::OutOfMemory => (
                world.end_container(name, &Exit::out_of_memory()),
                "runs out of memory".to_owned(),
            ),
            _ if pod.metadata.deletion_timestamp.is_some() => return None,
            PodFault::Evicted => (
                world.disrupt(name, Disruption::Eviction),
                "is evicted".to_owned(),
            ),
            PodFault::Preempted => (
                world.disrupt(name, Disruption::Preemption),
                "is preempted".to_owned(),
            ),
            PodFault::StrangerDeletes => (
                world.delete_as_other_client(name).map(drop),
                "is deleted by another client".to_owned(),
            ),
            _ => unreachable!("no kind of fault generates {fault:?}"),
        };
        result.ok().map(|()| format!("pod {name} {what}"))
    }

    fn lose_node(&mut self, index: u32, replaced_after: Span) -> Option<String> {
        let node = self.running_pod(index)?.spec.node_name.clone()?;
        let pods = self.world.pods();
        let pods = pods.filter(|pod| pod.spec.node_name.as_ref() == Some(&node));
        let pods = Vec::from_iter(pods.map(|pod| pod.metadata.name.as_str())).join(", ");
        self.world.lose_node(&node);
        self.set_timer(self.now().after(replaced_after), |state| {
            state.faults.spare_nodes += 1;
            let name = format!("spare-{}", state.faults.spare_nodes);
            state.world.add_node(&name);
        });
        Some(format!("node {node} is lost with {pods}"))
    }

    fn take_lease(&mut self) -> Option<()> {
        let turn = self.log.faults.len() % self.checks.len();
        let (fleet, checks) = self.checks.iter().nth(turn)?;
        let (name, newest) = (World::lease_name(fleet), checks.holder());
        let mut api = self.world.api("another client");
        let mut lease = api.get_lease(&name).ok()?;
        // A driver that waits for the Lease would take any change for a sign of a live holder, and
        // rightly leave the fleet to it.
        let holder = lease.spec.holder.as_ref()?.split('/').next()?;
        (holder == newest).then_some(())?;
        lease.spec.holder = Some("another-host:boot/1/0.0".to_owned());
        lease.spec.transitions += 1;
        let replaced = api.replace_lease(&name, &lease.uid, lease.revision, &lease.spec);
        replaced.ok().map(drop)
    }

    /// Returns `None` if no driver is running.
    fn crash_driver(&mut self, downtime: Span) -> Option<()> {
        self.driver.take()?;
        self.faults.ends.remove("pause");
        self.each_fleet(|fleet| fleet.check_driver_ended());
        self.commands.push(DriverCommand::Kill);
        self.set_timer(self.now().after(downtime), |state| {
            state.commands.push(DriverCommand::Start);
        });
        Some(())
    }

    /// Applies the faults that wait for a request with this verb. `describe` names the request.
    pub fn intercept(&mut self, verb: Verb, describe: impl Fn() -> String) -> RequestEffect {
        let is_write = !matches!(verb, Verb::List | Verb::Watch | Verb::Lease);
        if let Some(crash) = self.faults.crash.as_mut().filter(|_| is_write) {
            if crash.writes_remaining == 0 {
                let crash = *crash;
                return self.crash_at_write(crash, &describe());
            }
            crash.writes_remaining -= 1;
        }
        let mut waiting = self.faults.requests.iter();
        let Some(index) = waiting.position(|(_, _, waits_for, _)| *waits_for == verb) else {
            return RequestEffect::default();
        };
        let (index, fault, _, request_fault) = self.faults.requests.remove(index);
        self.faults.scripted.remove(&index);
        let (effect, what) = effect_of(request_fault);
        self.record_fault(Some(fault), format!("{} {what}", describe()));
        effect
    }

    fn crash_at_write(&mut self, crash: CrashAtWrite, request: &str) -> RequestEffect {
        self.faults.crash = None;
        self.crash_driver(crash.downtime);
        let when = if crash.is_applied { "after" } else { "before" };
        let downtime = seconds(crash.downtime.0);
        let description =
            format!("the driver crashes just {when} {request}, and restarts after {downtime}");
        self.record_fault(Some(Fault::DriverCrash), description);
        RequestEffect {
            delay: Span(0),
            error: (!crash.is_applied).then_some(fake::Fault::NotSent),
        }
    }
}

/// Returns the effect of a fault on a request, and its description.
fn effect_of(fault: RequestFault) -> (RequestEffect, String) {
    let server_error = |code| match code {
        503 => fake::Fault::unavailable(),
        504 => fake::Fault::timeout(),
        _ => fake::Fault::internal_error(),
    };
    let (error, what) = match fault {
        RequestFault::Slow(delay) | RequestFault::LandsLate(delay) => {
            let what = format!("reaches the API server {} late", seconds(delay.0));
            return (RequestEffect { delay, error: None }, what);
        }
        RequestFault::ReplyLost => (
            fake::Fault::LostReply,
            "succeeds, but its response is lost".to_owned(),
        ),
        RequestFault::ServerError(code) => (server_error(code), format!("fails with {code}")),
        RequestFault::ServerErrorAfter(code) => (
            server_error(code).after_effect(),
            format!("succeeds, but returns {code}"),
        ),
        RequestFault::Throttled(millis) => {
            let seconds = u32::try_from(millis.unwrap_or(1000) / 1000).unwrap_or(u32::MAX);
            (
                fake::Fault::throttled_for(seconds),
                "is throttled".to_owned(),
            )
        }
        _ => unreachable!("no kind of fault generates {fault:?}"),
    };
    let (delay, error) = (Span(0), Some(error));
    (RequestEffect { delay, error }, what)
}

fn set_api_errors(world: &mut World, percent: u8) {
    world.set_fault_profile(FaultProfile {
        api_errors: Percent::new(percent),
        ..world.fault_profile().clone()
    });
}
