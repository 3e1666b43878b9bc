//! The faults that any host can have: reset connections, a full disk, and the loss of a machine that
//! runs the driver or a service.

use crate::{
    Fault,
    hosts::{
        DRIVER,
        links::{Cut, Shape},
    },
    state::{HostCommand, State},
    trace::seconds,
};
use evenkeel::{Span, Time};
use fastrand::Rng;

/// A kind of fault, with its parameters other than its victim and its duration.
#[derive(Clone, Copy, Debug)]
pub(crate) enum MachineFault {
    Reset { is_of_driver: bool },
    DriverLoss,
    DiskFull,
    Service(Outage),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Outage {
    Crash,
    MachineLoss,
    Hang,
    Partition,
}

/// A supporting service.
pub(crate) struct Service {
    pub name: String,
    pub host: String,
    pub is_running: bool,
    /// Whether an outage or a full disk has hit it, after which it may exit.
    pub is_disturbed: bool,
}

impl MachineFault {
    pub fn reset_of_driver(_: &mut Rng) -> Self {
        Self::Reset { is_of_driver: true }
    }

    pub fn reset_of_pod(_: &mut Rng) -> Self {
        Self::Reset {
            is_of_driver: false,
        }
    }

    pub fn service(rng: &mut Rng) -> Self {
        use Outage::{Crash, Hang, MachineLoss, Partition};
        Self::Service([Crash, MachineLoss, Hang, Partition][rng.usize(..4)])
    }

    /// Returns the time until a fault that `lasts` this long has ended.
    pub fn duration(self, lasts: Span) -> Span {
        match self {
            Self::Reset { .. } => Span(0),
            _ => lasts,
        }
    }
}

impl State {
    /// Returns a description of the fault, or `None` if it has no victim.
    pub(super) fn fail_machine(
        &mut self,
        kind: MachineFault,
        victim: u32,
        lasts: Span,
    ) -> Option<String> {
        let (end, duration) = (self.now().after(lasts), seconds(lasts.0));
        Some(match kind {
            MachineFault::Reset { is_of_driver: true } => {
                self.driver?;
                self.world.close_watches();
                self.commands.push(HostCommand::Reset(DRIVER.to_owned()));
                "the connections of the driver are reset".to_owned()
            }
            MachineFault::Reset { .. } => {
                let (host, name) = pick(self.pod_hosts(), victim)?;
                self.commands.push(HostCommand::Reset(host));
                format!("the connections of {name} are reset")
            }
            MachineFault::DriverLoss => {
                self.end_driver(HostCommand::PowerOff(DRIVER.to_owned()), lasts)?;
                self.freeze(DRIVER.to_owned(), Some(end));
                self.excuse_retransmissions(end);
                format!("the driver's machine goes silent, and restarts after {duration}")
            }
            MachineFault::DiskFull => unreachable!("it waits for a write"),
            MachineFault::Service(outage) => self.disturb_service(outage, victim, lasts)?,
        })
    }

    /// Returns the host and the name of each running worker and service.
    fn pod_hosts(&self) -> Vec<(String, String)> {
        let pods = self.running_pods().into_iter();
        let pods = pods.filter_map(|pod| {
            Some((
                pod.status.pod_ip.clone()?,
                format!("pod {}", pod.metadata.name),
            ))
        });
        let services = self.services.iter().filter(|it| it.is_running);
        (pods.chain(services.map(|it| (it.host.clone(), format!("service {}", it.name))))).collect()
    }

    /// Returns whether a full disk waits for the next process that writes.
    #[cfg_attr(not(programs), allow(dead_code, reason = "only programs have disks"))]
    pub fn awaits_write(&self) -> bool {
        self.faults.full_disk.is_some()
    }

    /// Starts the waiting fault, because the process `name` on `host` has found its disk full.
    #[cfg_attr(not(programs), allow(dead_code, reason = "only programs have disks"))]
    pub fn on_disk_filled(&mut self, host: String, name: &str) {
        let Some((index, lasts)) = self.faults.full_disk.take() else {
            return;
        };
        let (end, duration) = (self.now().after(lasts), seconds(lasts.0));
        self.faults.scripted.remove(&index);
        let description = format!("the disk of {name} is full for {duration}");
        self.record_fault(Some(Fault::DiskFull), description);
        for service in self.services.iter_mut().filter(|it| it.host == host) {
            service.is_disturbed = true;
        }
        self.pods_changed = true;
        self.silences.full_disks.insert(host.clone(), end);
        self.excuse_until(end);
        self.heal_at(end, move |state| {
            _ = state.silences.full_disks.remove(&host)
        });
    }

    fn disturb_service(&mut self, outage: Outage, victim: u32, lasts: Span) -> Option<String> {
        let index = pick(Vec::from_iter(0..self.services.len()), victim)?;
        let Service { name, host, .. } = Some(&self.services[index]).filter(|it| it.is_running)?;
        let (name, host) = (name.clone(), host.clone());
        self.services[index].is_disturbed = true;
        let (end, duration) = (self.now().after(lasts), seconds(lasts.0));
        let description = match outage {
            Outage::Crash => {
                self.stop_service(index, HostCommand::Kill(host), end);
                format!("service {name} crashes, and restarts after {duration}")
            }
            Outage::MachineLoss => {
                self.stop_service(index, HostCommand::PowerOff(host), end);
                format!("the machine of service {name} goes silent, and restarts after {duration}")
            }
            Outage::Hang => {
                self.freeze(host, Some(end))?;
                format!("service {name} hangs for {duration}")
            }
            Outage::Partition => {
                let (number, hosts, shape) = (self.log.faults.len(), [host].into(), Shape::TOTAL);
                self.silences.cuts.insert(number, Cut { hosts, shape });
                self.heal_at(end, move |state| drop(state.silences.cuts.remove(&number)));
                format!("service {name} is cut off for {duration}")
            }
        };
        // The driver and the workers may all wait for it.
        self.excuse_until(end);
        self.excuse_retransmissions(end);
        Some(description)
    }

    /// Ends a service's process with `command`, and starts it again at `restart`.
    pub fn stop_service(&mut self, index: usize, command: HostCommand, restart: Time) {
        self.services[index].is_running = false;
        self.commands.push(command);
        self.set_timer(restart, move |state| {
            state.commands.push(HostCommand::StartService(index))
        });
    }

    /// Lets no time limit for the engine's reports begin before `end`.
    pub fn excuse_until(&mut self, end: Time) {
        for checks in self.checks.values_mut().chain([&mut self.new_checks]) {
            checks.duties.excuse_until(end);
        }
    }

    /// After a silence from now until `end`, TCP may wait as long again before it repeats a segment.
    pub(super) fn excuse_retransmissions(&mut self, end: Time) {
        if let Some(max_backoff) = self.max_backoff {
            self.excuse_until(end.after(end.since(self.now()).min(max_backoff)));
        }
    }
}

/// Returns the item at `index`, modulo their number.
fn pick<T>(mut items: Vec<T>, index: u32) -> Option<T> {
    let index = (index as usize).checked_rem(items.len())?;
    Some(items.swap_remove(index))
}
