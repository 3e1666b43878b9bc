//! The machine on which a driver runs: it connects the production runtime to the production
//! wrapper, delays or cuts its access to the Lease, and shows its steps to the monitor.

use super::monitor::SharedMonitor;
use evenkeel::{
    backend::BackendCluster,
    core::{Time, input::Failure},
    fake::World,
    port::{
        Cluster, Lease, LeaseError, LeaseRequest, Observer, Simulated, Step, Wrapper, async_trait,
    },
};
use jiff::Timestamp;
use std::{
    io::Write,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::time::sleep;

const LEASE_LATENCY: Duration = Duration::from_millis(1);

pub(super) struct Host {
    cluster: BackendCluster,
    monitor: SharedMonitor,
    /// The serial number of the driver.
    driver: u32,
    lease_outage_until: AtomicU64,
}

impl Host {
    pub fn new(cluster: BackendCluster, monitor: SharedMonitor, driver: u32) -> Self {
        Self {
            cluster,
            monitor,
            driver,
            lease_outage_until: AtomicU64::new(0),
        }
    }

    pub fn cut_off_lease(&self, until: Time) {
        self.lease_outage_until.store(until.0, Ordering::Relaxed);
    }

    fn now(&self) -> Time {
        self.monitor.lock().now()
    }
}

#[async_trait]
impl Wrapper for Host {
    fn inner(&self) -> &dyn Cluster {
        &self.cluster
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        let is_reachable = self.now().0 >= self.lease_outage_until.load(Ordering::Relaxed);
        sleep(LEASE_LATENCY).await;
        match is_reachable {
            true => self.cluster.lease(request).await,
            false => Err(LeaseError::Failed(Failure::Unreachable)),
        }
    }

    fn simulated(&self) -> Option<&dyn Simulated> {
        Some(self)
    }
}

impl Simulated for Host {
    fn wall_clock(&self) -> Timestamp {
        World::wall(self.now())
    }

    fn driver_name(&self) -> String {
        format!("driver-{}", self.driver)
    }

    fn observer(&self) -> Arc<dyn Observer> {
        Arc::new(DriverObserver(self.monitor.clone(), self.driver))
    }
}

/// Passes the steps of the driver with this serial number to the monitor.
struct DriverObserver(SharedMonitor, u32);

impl Observer for DriverObserver {
    fn observe(&self, step: Step<'_>) {
        self.0.lock().on_step(self.1, step);
    }

    fn flight_sink(&self) -> Option<Box<dyn Write + Send>> {
        None
    }
}
