//! Starts a fleet on its cluster, and reports its problems as Kubernetes Events. The driver and the
//! operator share this code.

use super::{cluster::Backend, settings::Settings};
use evenkeel_api::owner::Owner;
#[cfg(feature = "kube")]
use evenkeel_kube_events::{EventIntervals, Reporter};
use evenkeel_runtime::{Event, FleetBuilder, Handle, RunError, Running, StartError};

/// A running fleet with its Events reporter.
pub struct ReportedFleet {
    running: Running,
    #[cfg(feature = "kube")]
    reporter: Option<Reporter>,
}

/// The output of a [`ReportedFleet`].
pub enum Report {
    /// An event from the fleet.
    Event(Event),
    /// A warning that Kubernetes Events cannot be written.
    #[cfg_attr(not(feature = "kube"), allow(dead_code))]
    Warning(String),
}

impl ReportedFleet {
    /// Starts the fleet that `settings` describes. `wording` rewrites the explanations in its
    /// Events, and `configure` adds what is not in a fleet file.
    pub fn start(
        settings: &Settings,
        backend: Backend,
        #[cfg_attr(not(feature = "kube"), allow(unused_variables))] wording: fn(&str) -> String,
        configure: impl FnOnce(FleetBuilder) -> FleetBuilder,
    ) -> Result<Self, StartError> {
        let builder = match settings.file.owner {
            Some(Owner::None) => settings.builder().without_owner(),
            _ => settings.builder().owner(backend.owner.clone()),
        };
        let running = configure(builder).start(backend.cluster)?;
        Ok(Self {
            #[cfg(feature = "kube")]
            reporter: backend
                .kube
                .filter(|_| settings.keys.config.events)
                .map(|kube| {
                    let subject = backend.owner.or_else(|| kube.known_driver_pod());
                    Reporter::with_wording(
                        kube,
                        subject,
                        &running.handle,
                        EventIntervals::default(),
                        wording,
                    )
                }),
            running,
        })
    }

    /// Returns the fleet's handle.
    pub fn handle(&self) -> &Handle {
        &self.running.handle
    }

    /// Waits for the next report, or returns `None` once the fleet has stopped. Cancellation-safe.
    pub async fn next(&mut self) -> Option<Report> {
        #[cfg(feature = "kube")]
        if let Some(reporter) = &mut self.reporter {
            let event = tokio::select! {
                biased;
                event = self.running.events.recv() => event?,
                Some(warning) = reporter.next_warning() => return Some(Report::Warning(warning)),
            };
            reporter.observe(&event);
            return Some(Report::Event(event));
        }
        self.running.events.recv().await.map(Report::Event)
    }

    /// Waits until the fleet has stopped.
    pub async fn finished(&mut self) -> Result<(), RunError> {
        self.running.finished().await
    }
}
