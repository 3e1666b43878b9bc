//! Chooses the victims of faults, times their ends, and describes what they did. The simulator's
//! `Injector` applies those of the cluster.

mod crash;
mod machines;
mod silence;

pub(crate) use crash::{Crash, Moment};
pub(crate) use machines::{MachineFault, Service};
pub(crate) use silence::{REQUESTS, RESPONSES, Silence, Silences};

use crate::{
    Fault,
    fault::{Effect, Injection},
    state::State,
    trace::{line, seconds},
};
use evenkeel::{
    Span, Time,
    api::pod::Pod,
    fake::{self, World},
};
use evenkeel_sim::{
    cluster_fault::ClusterFault,
    test_case::{Event, PodFault, RequestFault, Verb},
};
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
    crash: Option<Crash>,
    /// The index in the plan and the duration of a full disk that waits for a write.
    full_disk: Option<(usize, Span)>,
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
            Self::Generated(_, effect) | Self::Scripted(_, effect) => match effect {
                Effect::Plain(event) => event.lasts(),
                Effect::Silence { kind, lasts, .. } => kind.duration(*lasts),
                Effect::Machine { kind, lasts, .. } => kind.duration(*lasts),
                Effect::Crash(crash) => crash.downtime,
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
            Injection::Generated(fault, effect) | Injection::Scripted(fault, effect) => {
                let description = match *effect {
                    Effect::Plain(Event::Call { verb, fate }) => {
                        return self.faults.requests.push((index, *fault, verb, fate));
                    }
                    Effect::Crash(crash) => return self.faults.crash = Some(crash),
                    Effect::Machine {
                        kind: MachineFault::DiskFull,
                        lasts,
                        ..
                    } => match self.faults.full_disk {
                        Some((other, _)) if self.faults.scripted.contains_key(&other) => None,
                        _ => return self.faults.full_disk = Some((index, lasts)),
                    },
                    Effect::Plain(ref event) => self.apply(event),
                    Effect::Silence {
                        kind,
                        victim,
                        lasts,
                    } => self.silence(kind, victim, lasts),
                    Effect::Machine {
                        kind,
                        victim,
                        lasts,
                    } => self.fail_machine(kind, victim, lasts),
                };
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

    /// Discards the random faults that still wait for a request or a write.
    pub fn discard_waiting_faults(&mut self) {
        let faults = &mut self.faults;
        (faults.requests).retain(|(index, ..)| faults.scripted.contains_key(index));
        (faults.full_disk).take_if(|(index, _)| !faults.scripted.contains_key(index));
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

    /// Returns when the lasting fault with this name ends, if it is active.
    pub fn end_of(&self, name: &str) -> Option<Time> {
        self.faults.ends.get(name).copied()
    }

    pub fn is_driver_paused(&self) -> bool {
        self.end_of("pause").is_some()
    }

    fn record_fault(&mut self, fault: Option<Fault>, description: String) {
        self.record(format!("fault: {description}"));
        let line = line(self.now(), &description);
        self.log.faults.push((fault, line));
    }

    /// Returns a description of the event's effect, or `None` if it has none yet.
    fn apply(&mut self, event: &Event) -> Option<String> {
        let duration = seconds(event.lasts().0);
        Some(match *event {
            Event::Pod { pod, fate } => self.apply_to_pod(pod, fate)?,
            Event::Quota { pods, .. } => {
                self.start_event("quota", event)?;
                format!("a quota limits the number of pods to {pods} for {duration}")
            }
            Event::Unschedulable(_) => {
                self.start_event("scheduler", event)?;
                format!("no pod is scheduled for {duration}")
            }
            Event::SlowStart { .. } => {
                self.start_event("slowness", event)?;
                format!("pods start ten times as slowly for {duration}")
            }
            Event::Outage(lasts) => {
                self.start_fault("outage", ClusterFault::Unreachable, lasts);
                format!("the API server is unreachable for {duration}")
            }
            Event::Storm { percent, lasts } => {
                self.start_fault("errors", ClusterFault::ApiErrors(percent), lasts);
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
            Event::Pause(lasts) => {
                // A second pause would outlast the end of the faults.
                (self.driver.is_some() && !self.is_driver_paused()).then_some(())?;
                self.end_after("pause", lasts, None);
                self.each_fleet(|fleet| fleet.checks.duties.extend(lasts));
                format!("the driver is frozen for {duration}")
            }
            Event::LeaseTaken(_) => {
                self.take_lease()?;
                "another client takes the Lease".to_owned()
            }
            _ => unreachable!("no kind of fault generates {event:?}"),
        })
    }

    fn start_event(&mut self, name: &'static str, event: &Event) -> Option<()> {
        let (fault, duration) = ClusterFault::from_event(event)?;
        self.start_fault(name, fault, duration?);
        Some(())
    }

    fn start_fault(&mut self, name: &'static str, fault: ClusterFault, duration: Span) {
        self.injector.start(&mut self.world, &fault);
        self.end_after(name, duration, Some(fault));
    }

    /// Keeps the condition with this name active for at least `duration`. The cluster's `fault` ends
    /// with the last of the overlapping conditions.
    fn end_after(&mut self, name: &'static str, duration: Span, fault: Option<ClusterFault>) {
        let at = self.now().after(duration);
        let end = self.faults.ends.entry(name).or_insert(at);
        *end = at.max(*end);
        self.set_timer(at, move |state| {
            if state.faults.ends.get(name) == Some(&at) {
                state.faults.ends.remove(name);
                state.pods_changed = true;
                if let Some(fault) = fault {
                    state.injector.end(&mut state.world, &fault);
                }
            }
        });
    }

    fn running_pods(&self) -> Vec<Arc<Pod>> {
        let pods = self.world.pods();
        Vec::from_iter(pods.filter(|pod| self.world.is_main_running(pod)).cloned())
    }

    /// Returns the running pod at `index`, modulo their number.
    fn running_pod(&self, index: u32) -> Option<Arc<Pod>> {
        let mut running = self.running_pods();
        let index = (index as usize).checked_rem(running.len())?;
        Some(running.swap_remove(index))
    }

    fn apply_to_pod(&mut self, index: u32, fault: PodFault) -> Option<String> {
        let pod = self.running_pod(index)?;
        let what = match fault {
            PodFault::Fails(code) => &format!("crashes with exit code {code}"),
            PodFault::OutOfMemory => "runs out of memory",
            _ if pod.metadata.deletion_timestamp.is_some() => return None,
            PodFault::Evicted => "is evicted",
            PodFault::Preempted => "is preempted",
            PodFault::StrangerDeletes => "is deleted by another client",
            PodFault::StrangerForces => "is deleted by force",
            _ => unreachable!("no kind of fault generates {fault:?}"),
        };
        let name = pod.metadata.name.as_str();
        let fault = ClusterFault::Pod(name.into(), fault);
        let has_effect = self.injector.start(&mut self.world, &fault);
        has_effect.then(|| format!("pod {name} {what}"))
    }

    fn take_lease(&mut self) -> Option<()> {
        let turn = self.log.faults.len() % self.checks.len();
        let (fleet, checks) = self.checks.iter().nth(turn)?;
        let (name, newest) = (World::lease_name(fleet), checks.holder());
        let mut api = self.world.api("another client");
        let mut lease = api.get_lease(&name).ok()?;
        // A driver that waits for the Lease would take any change for a sign of a live holder, and
        // rightly leave the fleet to it.
        let holder = lease.spec.holder.as_ref()?.split(['/', ':']).next()?;
        (holder == newest).then_some(())?;
        lease.spec.holder = Some("another-host:boot/1/0.0".to_owned());
        lease.spec.transitions += 1;
        let replaced = api.replace_lease(&name, &lease.uid, lease.revision, &lease.spec);
        replaced.ok().map(drop)
    }

    /// Applies the faults that wait for a request with this verb. `describe` names the request.
    pub fn intercept(&mut self, verb: Verb, describe: impl Fn() -> String) -> RequestEffect {
        let is_write = !matches!(verb, Verb::List | Verb::Watch | Verb::Lease);
        if is_write && let Some(crash) = self.crash_if_due(Moment::Write, &describe) {
            let (delay, error) = (Span(0), (!crash.is_after).then_some(fake::Fault::NotSent));
            return RequestEffect { delay, error };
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
