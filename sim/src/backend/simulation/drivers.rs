//! Starts and kills the drivers, each of which is a production fleet with its own wrapper.

use super::Simulation;
use crate::{
    backend::{client::Client, host::Host},
    invariants::Fact,
    search::FLEET,
};
use evenkeel::{
    Fleet, GroupSpec, PodTemplate, Running,
    backend::{BackendCluster, JobTemplate},
    core::{Group, Status, input::DesiredGroup},
    runtime::Identity,
};
use futures::FutureExt as _;
use std::sync::Arc;
use tokio::sync::watch;

pub(super) struct Driver {
    pub serial: u32,
    pub host: Arc<Host>,
    pub fleet: Running,
    pub status: watch::Receiver<Arc<Status>>,
}

impl Driver {
    /// Propagates a panic of the fleet's task.
    pub fn assert_no_failure(&mut self) {
        if let Some(Err(error)) = self.fleet.finished().now_or_never() {
            panic!("driver {} failed: {error}", self.serial);
        }
    }
}

/// Returns a template whose jobs show their version to the scheduler.
pub(super) fn template(version: usize, is_fallback: bool) -> PodTemplate {
    let mut template = JobTemplate::new(["worker"]).env("VERSION", &version.to_string());
    if is_fallback {
        template = template.env("FALLBACK", "true");
    }
    template.build().expect("the template is valid")
}

impl Simulation {
    /// Returns the driver that the engine is connected to.
    pub(super) fn driver(&self) -> &Driver {
        self.drivers.last().expect("a driver is always running")
    }

    /// Starts a driver. It takes the lease at once from a dead driver on the same host.
    pub(super) fn start_driver(&mut self) {
        self.driver_count += 1;
        let (serial, options) = (self.driver_count, self.plan.options.clone());
        let client = Client {
            scheduler: self.scheduler.clone(),
            driver: serial,
            features: self.plan.profile.features.clone(),
            options: options.clone(),
        };
        let cluster = BackendCluster::in_memory(client, FLEET, self.storage.clone(), options);
        let host = Arc::new(Host::new(cluster, self.monitor.clone(), serial));
        let identity = Identity::synthetic(&format!("host-{}", self.host_count), serial);
        let mut builder = Fleet::builder(FLEET)
            .config(self.plan.config.clone())
            .identity(identity);
        for group in self.groups.keys() {
            builder = builder.group_spec(group.clone(), self.group_spec(group));
        }
        let fleet = builder.start(host.clone());
        let fleet = fleet.expect("a back end supports the test case's fleet");
        self.drivers.push(Driver {
            serial,
            host,
            status: fleet.handle.status(),
            fleet,
        });
        self.call_engine(|engine, ctx| engine.restarted(ctx));
    }

    /// Ends a driver without a shutdown, as a crash does.
    pub(super) async fn kill_driver(&mut self, index: usize) {
        let mut driver = self.drivers.remove(index);
        driver.assert_no_failure();
        driver.fleet.abort();
        // The result only reports the abort.
        let _ = driver.fleet.finished().await;
        let process = driver.serial;
        self.monitor.lock().observe(&Fact::ProcessDied { process });
    }

    /// Gives a group a new version of its template.
    pub(super) fn add_template(&mut self, group: &Group, target: u64) {
        let template = template(self.templates.len(), false);
        let spec = DesiredGroup {
            target,
            maximum: None,
            template: template.hash(),
        };
        self.monitor.lock().template_hashes.push(spec.template);
        self.templates.insert(spec.template, template);
        self.groups.insert(group.clone(), spec);
    }

    pub(super) fn group_spec(&self, group: &Group) -> GroupSpec {
        let template = |hash| self.templates[&hash].clone();
        let desired = &self.groups[group];
        let spec = GroupSpec::new(template(desired.template)).target(desired.target);
        let fallbacks = self.plan.config.group(group).fallbacks.iter();
        fallbacks.fold(spec, |spec, it| {
            spec.fallback(it.after, template(it.template))
        })
    }
}
