//! Chooses the owner that ties the executors to their driver, and moves the fleet's objects from
//! one such owner to the next (LIVE-3).

use super::{KubeCluster, OwnerError, expiry::ExpiringOwner, owner};
use evenkeel_api::{
    expiry::{self, Objects, RENEW_INTERVAL, RenewalState},
    pod::OwnerReference,
};
use evenkeel_core::input::Failure;
use evenkeel_port::{Binding, Lifetime, LifetimeError, util::lock};
use std::{
    sync::{
        Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::{Mutex as AsyncMutex, OnceCell},
    time::timeout,
};

/// How long the check before a start waits for its first response.
const ANCHOR_READ_TIMEOUT: Duration = Duration::from_millis(1500);

/// What a driver remembers between the calls of `set_lifetime`.
#[derive(Default)]
pub(super) struct LifetimeState {
    driver_pod: OnceCell<Option<DriverPod>>,
    /// The owner that this driver has chosen. The fleet's Lease records it for the next driver.
    chosen: Mutex<Option<OwnerReference>>,
    /// Whether the fleet may have an anchor.
    has_anchor: AtomicBool,
    renewal: AsyncMutex<RenewalState>,
}

struct DriverPod {
    reference: OwnerReference,
    /// Whether the pod can finish. It then remains without a driver, and so would its dependents.
    can_finish: bool,
}

/// Explains why executors would outlive a crashed driver, and what to do about it.
fn explain(reason: impl std::fmt::Display) -> String {
    format!(
        "cannot keep the Job that deletes the executors if this driver is killed: {reason}. Allow \
         the driver to get, create, patch and delete jobs.batch, and to get, create, update and \
         delete leases; or name an owner with `config.owner` (FleetBuilder::owner); or let the \
         executors outlive the driver with `owner: none` (FleetBuilder::without_owner)"
    )
}

/// Explains why the executors of a running fleet have no timer.
fn explain_detachment(problem: LifetimeError) -> String {
    match problem {
        LifetimeError::Refused(reason) => explain(reason),
        LifetimeError::Failed(_) => "cannot keep the Job that deletes the executors if this driver \
             is killed: requests for Jobs fail or time out. The executors are detached from the Job \
             and keep running, but can outlive this driver until a retry succeeds. Check the \
             admission webhooks for Jobs"
            .to_owned(),
    }
}

impl KubeCluster {
    /// Returns the driver's pod if it can own objects in the fleet's namespace.
    async fn driver_pod(&self) -> Result<Option<&DriverPod>, Failure> {
        let read = async || match owner::read_own_pod(&self.transport, &self.namespace).await {
            Ok((reference, pod)) => Ok(Some(DriverPod {
                reference,
                can_finish: pod["spec"]["restartPolicy"] != "Always",
            })),
            Err(OwnerError::Failed { why, .. }) => Err(why),
            Err(_) => Ok(None),
        };
        let pod = self.lifetime.driver_pod.get_or_try_init(read).await?;
        Ok(pod.as_ref())
    }

    /// Returns the driver's pod if [`check_default_owner`](Self::check_default_owner) has found it.
    #[doc(hidden)]
    pub fn known_driver_pod(&self) -> Option<OwnerReference> {
        Some(self.lifetime.driver_pod.get()?.as_ref()?.reference.clone())
    }

    /// Fails, naming the remedies, if the cluster allows no owner that ends with this driver. It
    /// changes nothing, and ignores the errors that a retry can overcome.
    #[doc(hidden)]
    pub async fn check_default_owner(&self) -> Result<(), String> {
        let objects = ExpiringOwner(self);
        if !matches!(self.driver_pod().await, Ok(None)) {
            return Ok(());
        }
        // The fleet itself reports a server that is silent or forbids Leases, and retries.
        match timeout(ANCHOR_READ_TIMEOUT, objects.anchor()).await {
            Ok(Ok(anchor)) if !anchor.as_ref().is_some_and(|it| it.has_timer) => {}
            _ => return Ok(()),
        }
        let timer = objects.dry_run_timer(None).await;
        match timer.and_then(|timer| expiry::check_new_timer(&timer)) {
            Err(LifetimeError::Refused(reason)) => Err(explain(reason)),
            _ => Ok(()),
        }
    }

    pub(super) async fn apply_lifetime(
        &self,
        lifetime: &Lifetime,
        takes_over: bool,
    ) -> Result<Binding, LifetimeError> {
        let (mut binding, owner) = match lifetime {
            Lifetime::Ended => return self.remove_owner().await.map(|()| Binding::default()),
            Lifetime::Driver => {
                let binding = self.bind_to_driver(takes_over).await?;
                let owner = binding.owner.clone();
                (binding, owner)
            }
            Lifetime::Owner(owner) => (self.stop_expiry(Some(owner)).await?, Some(owner.clone())),
            Lifetime::Unlimited => (self.stop_expiry(None).await?, None),
        };
        // A pod owns the executors directly, so each of them has to be moved.
        let previous = (self.lease.owner()).or_else(|| lock(&self.lifetime.chosen).clone());
        if let Some(pod) = previous.filter(|it| it.kind == "Pod" && Some(it) != owner.as_ref()) {
            match self.move_dependents(&pod, owner.as_ref()).await {
                Err(Failure::Forbidden) => {
                    binding.warning = Some(format!(
                        "some of the fleet's objects will be deleted with the pod {:?}, because \
                         the driver may not patch their owner",
                        pod.name
                    ));
                }
                moved => moved?,
            }
        }
        lock(&self.lifetime.chosen).clone_from(&binding.owner);
        let owner = binding.owner.as_ref();
        self.lease.set_owner(&self.transport, owner).await?;
        Ok(binding)
    }

    async fn bind_to_driver(&self, takes_over: bool) -> Result<Binding, LifetimeError> {
        let pod = self.driver_pod().await?;
        let reference = pod.map(|pod| &pod.reference);
        let mut warning = None;
        if pod.is_none_or(|pod| pod.can_finish) {
            self.lifetime.has_anchor.store(true, Ordering::Relaxed);
            let mut state = self.lifetime.renewal.lock().await;
            match expiry::renew(&ExpiringOwner(self), &mut state, reference, takes_over).await {
                Ok(renewed) => {
                    return Ok(Binding {
                        owner: Some(renewed.anchor),
                        renew_after: Some(RENEW_INTERVAL),
                        warning: renewed.problem.map(explain_detachment),
                    });
                }
                Err(LifetimeError::Refused(reason)) if pod.is_some() => {
                    warning = Some(format!(
                        "if this driver is killed, its executors remain until its pod is deleted: \
                         {reason}"
                    ));
                }
                Err(LifetimeError::Refused(reason)) => {
                    return Err(LifetimeError::Refused(explain(reason)));
                }
                Err(error) => return Err(error),
            }
        }
        self.stop_expiry(reference).await?;
        Ok(Binding {
            owner: reference.cloned(),
            renew_after: None,
            warning,
        })
    }

    /// Gives `owner` the executors that would otherwise expire, including an earlier driver's.
    async fn stop_expiry(&self, owner: Option<&OwnerReference>) -> Result<Binding, LifetimeError> {
        let has_anchor = &self.lifetime.has_anchor;
        // A driver with a lease file promises to send no request for Leases that it can avoid.
        if self.lease_file.is_none() || has_anchor.load(Ordering::Relaxed) {
            let exists = match expiry::hand_over(&ExpiringOwner(self), owner).await {
                // A Role may be limited to the name of the fleet's Lease, and then allows no anchor.
                Err(LifetimeError::Refused(_)) if !self.is_owned_by_anchor() => false,
                handed_over => handed_over?,
            };
            has_anchor.store(exists, Ordering::Relaxed);
        }
        Ok(Binding::default())
    }

    fn is_owned_by_anchor(&self) -> bool {
        self.lease.owner().is_some_and(|it| it.kind == "Lease")
    }

    async fn remove_owner(&self) -> Result<(), LifetimeError> {
        // The fleet decides itself whether its Lease remains (LIVE-4).
        self.lease.set_owner(&self.transport, None).await?;
        if self.lifetime.has_anchor.load(Ordering::Relaxed) {
            expiry::remove(&ExpiringOwner(self)).await?;
        }
        Ok(())
    }
}
