//! The decisions that maintain an owner which expires (LIVE-3).
//!
//! Kubernetes has no time to live for pods, so a Job that never starts a pod serves as a *timer*.
//! The timer owns an empty Lease, the *anchor*, which owns the executors. The driver keeps extending
//! the Job's deadline. When it stops, the Job fails and is deleted after its time to live, and the
//! garbage collector deletes the rest. A failed Job cannot be revived, but one write moves the
//! anchor to a new one.
//!
//! These functions read no clock. Each starts from what [`Objects`] returns, so it can be canceled at
//! any request and repeated. Every write of an existing object is conditional on its revision, which
//! also stops the delayed requests of an earlier driver.

use crate::pod::OwnerReference;
use evenkeel_core::input::Failure;
use std::time::Duration;

/// How often a driver calls [`renew`].
pub const RENEW_INTERVAL: Duration = Duration::from_secs(15);
/// How far ahead a renewal sets the timer's deadline.
pub const DEADLINE: Duration = Duration::from_secs(120);
/// The time between a timer's failure and its deletion. After an outage of the API server, the Job
/// controller fails the timer at once, and the driver has this long to replace it.
pub const TIME_TO_LIVE: Duration = Duration::from_secs(480);
/// The deadline is extended once it is this close.
const EXTEND_WITHIN: Duration = Duration::from_secs(90);
/// A timer is abandoned after this many consecutive renewals have failed or were canceled.
const MAX_FAILURES: u8 = 3;
/// A timer whose deletion is this close is abandoned at once, because it might not outlast
/// [`MAX_FAILURES`] renewals.
const ABANDON_WITHIN: Duration = Duration::from_secs(180);

/// Why the executors' lifetime could not be set.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LifetimeError {
    /// The cluster does not allow it, for the given reason.
    #[error("{0}")]
    Refused(String),
    /// A request failed, and may or may not have taken effect.
    #[error(transparent)]
    Failed(#[from] Failure),
}

/// The Lease that owns the executors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Anchor {
    /// The reference that the executors have.
    pub reference: OwnerReference,
    /// The `resourceVersion`.
    pub revision: String,
    /// The anchor's own owner.
    pub owner: Option<OwnerReference>,
    /// Whether that owner is a timer. A user may also choose a Job as the owner.
    pub has_timer: bool,
}

impl Anchor {
    fn timer(&self) -> Option<&OwnerReference> {
        self.owner.as_ref().filter(|_| self.has_timer)
    }
}

/// The Job that owns the anchor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timer {
    /// The reference that the anchor has.
    pub reference: OwnerReference,
    /// The `resourceVersion`.
    pub revision: String,
    /// The driver's pod, if its deletion deletes the timer.
    pub pod: Option<OwnerReference>,
    /// The Job's progress.
    pub state: TimerState,
}

/// The progress of a [`Timer`], by the server's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimerState {
    /// The Job fails when its age reaches its deadline.
    Running {
        /// The time since `status.startTime`, or zero before that is set.
        age: Duration,
        /// `spec.activeDeadlineSeconds`.
        deadline: Duration,
    },
    /// The Job never expires. Queueing systems suspend Jobs.
    Suspended,
    /// The Job has finished.
    Finished {
        /// The time until it is deleted.
        left: Duration,
    },
}

/// The owner to give the anchor.
#[derive(Clone, Copy, Debug)]
pub enum Parent<'a> {
    /// A timer.
    Timer(&'a OwnerReference),
    /// Any other object, or none.
    Fixed(Option<&'a OwnerReference>),
}

impl<'a> Parent<'a> {
    /// Returns the owner.
    #[must_use]
    pub fn reference(self) -> Option<&'a OwnerReference> {
        match self {
            Self::Timer(timer) => Some(timer),
            Self::Fixed(owner) => owner,
        }
    }
}

type Result<T> = std::result::Result<T, LifetimeError>;

/// The requests for a fleet's anchor and timers.
#[allow(async_fn_in_trait, reason = "every caller knows the implementation")]
pub trait Objects {
    /// Reads the anchor.
    async fn anchor(&self) -> Result<Option<Anchor>>;
    /// Creates the anchor, or replaces `current` if that is unchanged. The revision always changes.
    async fn write_anchor(&self, current: Option<&Anchor>, parent: Parent<'_>) -> Result<Anchor>;
    /// Deletes the anchor if it is unchanged, and thereby its dependents.
    async fn delete_anchor(&self, anchor: &Anchor) -> Result<()>;
    /// Reads a timer. Returns `None` if it is gone or being deleted.
    async fn timer(&self, timer: &OwnerReference) -> Result<Option<Timer>>;
    /// Creates a timer with a new name, which `pod` owns.
    async fn create_timer(&self, pod: Option<&OwnerReference>) -> Result<Timer>;
    /// Sets the timer's deadline, if the timer is unchanged.
    async fn extend_timer(&self, timer: &Timer, deadline: Duration) -> Result<()>;
    /// Deletes a timer, and thereby its dependents.
    async fn delete_timer(&self, timer: &OwnerReference) -> Result<()>;
}

/// The result of [`renew`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Renewed {
    /// The owner of the executors.
    pub anchor: OwnerReference,
    /// Why the anchor has no working timer, if it has none.
    pub problem: Option<LifetimeError>,
}

/// What a driver remembers between the calls of [`renew`].
#[derive(Debug, Default)]
pub struct RenewalState {
    /// The number of consecutive calls that have read the anchor, and then failed or were canceled.
    failures: u8,
    /// A timer that no longer owns the anchor. Deleting it may make room in a quota.
    abandoned: Option<OwnerReference>,
}

/// Gives the anchor a timer that runs for a while longer, creating both if necessary. `pod` is the
/// driver's pod. `takes_over` is set for the first call after the driver has acquired the lease.
///
/// If that keeps failing, the anchor is detached from its timer, because a live driver's executors
/// must not expire. The call that does so sends no request for a Job, since any of them may hang.
///
/// # Errors
/// Fails with `Refused` only if the anchor cannot be written, or had no timer and cannot get one.
pub async fn renew(
    objects: &impl Objects,
    state: &mut RenewalState,
    pod: Option<&OwnerReference>,
    takes_over: bool,
) -> Result<Renewed> {
    let anchor = objects.anchor().await?;
    if state.failures >= MAX_FAILURES {
        // The next call tries a timer again, even if this write fails.
        state.failures = MAX_FAILURES - 1;
        let anchor = detach(objects, state, anchor.as_ref(), pod).await?;
        return Ok(renewed(&anchor, Some(Failure::TimedOut.into())));
    }
    // The failure is counted in advance, because a call that is canceled never returns.
    state.failures += 1;
    let result = keep_timer(objects, state, anchor.as_ref(), pod, takes_over).await;
    if !matches!(result, Err(LifetimeError::Failed(_))) {
        state.failures = 0;
    }
    result
}

/// Extends or replaces the anchor's timer.
async fn keep_timer(
    objects: &impl Objects,
    state: &mut RenewalState,
    anchor: Option<&Anchor>,
    pod: Option<&OwnerReference>,
    takes_over: bool,
) -> Result<Renewed> {
    let Some((anchor, old)) = anchor.and_then(|it| Some((it, it.timer()?))) else {
        return attach_new_timer(objects, state, anchor, pod).await;
    };
    let time_left = match extend(objects, old, pod).await? {
        Extension::Done => {
            // The new revision invalidates the requests of the previous driver.
            if takes_over {
                objects
                    .write_anchor(Some(anchor), Parent::Timer(old))
                    .await?;
            }
            return Ok(renewed(anchor, None));
        }
        Extension::Impossible { time_left } => time_left,
    };
    if time_left > ABANDON_WITHIN {
        match attach_new_timer(objects, state, Some(anchor), pod).await {
            Ok(renewed) => {
                discard(objects, old).await;
                return Ok(renewed);
            }
            // The old timer may fill a quota.
            Err(LifetimeError::Refused(_)) => {}
            Err(error) => return Err(error),
        }
    }
    let anchor = detach(objects, state, Some(anchor), pod).await?;
    let attached = attach_new_timer(objects, state, Some(&anchor), pod).await;
    Ok(attached.unwrap_or_else(|problem| renewed(&anchor, Some(problem))))
}

/// Writes the anchor without a timer.
async fn detach(
    objects: &impl Objects,
    state: &mut RenewalState,
    anchor: Option<&Anchor>,
    pod: Option<&OwnerReference>,
) -> Result<Anchor> {
    let detached = objects.write_anchor(anchor, Parent::Fixed(pod)).await?;
    state.abandoned = anchor.and_then(Anchor::timer).cloned();
    Ok(detached)
}

/// Gives the anchor, if there is one, an owner that does not expire, or no owner. Returns whether
/// there is an anchor.
///
/// # Errors
/// The anchor may still have its timer.
pub async fn hand_over(objects: &impl Objects, owner: Option<&OwnerReference>) -> Result<bool> {
    let Some(anchor) = objects.anchor().await? else {
        return Ok(false);
    };
    objects
        .write_anchor(Some(&anchor), Parent::Fixed(owner))
        .await?;
    if let Some(timer) = anchor.timer() {
        discard(objects, timer).await;
    }
    Ok(true)
}

/// Deletes the anchor with everything that it still owns, and its timer.
///
/// # Errors
/// The anchor may still exist.
pub async fn remove(objects: &impl Objects) -> Result<()> {
    if let Some(anchor) = objects.anchor().await? {
        objects.delete_anchor(&anchor).await?;
        if let Some(timer) = anchor.timer() {
            discard(objects, timer).await;
        }
    }
    Ok(())
}

/// Fails if a new timer would never expire.
///
/// # Errors
/// The timer is suspended.
pub fn check_new_timer(timer: &Timer) -> Result<()> {
    match timer.state {
        TimerState::Suspended => Err(LifetimeError::Refused(
            "new Jobs are suspended, as by a queueing system, so they would never expire".into(),
        )),
        _ => Ok(()),
    }
}

enum Extension {
    Done,
    /// The timer has to be replaced. It is not deleted within `time_left`.
    Impossible {
        time_left: Duration,
    },
}

async fn extend(
    objects: &impl Objects,
    timer: &OwnerReference,
    pod: Option<&OwnerReference>,
) -> Result<Extension> {
    let impossible = |time_left| Ok(Extension::Impossible { time_left });
    let timer = match objects.timer(timer).await {
        Ok(Some(timer)) => timer,
        Ok(None) | Err(LifetimeError::Refused(_)) => return impossible(Duration::ZERO),
        Err(error) => return Err(error),
    };
    match timer.state {
        TimerState::Finished { left } => impossible(left),
        TimerState::Suspended => impossible(TIME_TO_LIVE),
        // The timer would be deleted with the pod of an earlier driver.
        TimerState::Running { .. } if timer.pod.as_ref() != pod => impossible(TIME_TO_LIVE),
        TimerState::Running { age, deadline } if deadline > age + EXTEND_WITHIN => {
            Ok(Extension::Done)
        }
        TimerState::Running { age, .. } => {
            match objects.extend_timer(&timer, age + DEADLINE).await {
                Err(LifetimeError::Refused(_)) => impossible(TIME_TO_LIVE),
                extended => extended.map(|()| Extension::Done),
            }
        }
    }
}

async fn attach_new_timer(
    objects: &impl Objects,
    state: &mut RenewalState,
    anchor: Option<&Anchor>,
    pod: Option<&OwnerReference>,
) -> Result<Renewed> {
    if let Some(abandoned) = state.abandoned.take() {
        discard(objects, &abandoned).await;
    }
    // An attempt that fails to write the anchor leaves its timer behind, so a retry first checks
    // that it can write it.
    let mut anchor = anchor.cloned();
    if state.failures > 1 {
        let timer = anchor.as_ref().and_then(Anchor::timer);
        let parent = timer.map_or(Parent::Fixed(pod), Parent::Timer);
        anchor = Some(objects.write_anchor(anchor.as_ref(), parent).await?);
    }
    let timer = objects.create_timer(pod).await?;
    let attached = match check_new_timer(&timer) {
        Ok(()) => {
            objects
                .write_anchor(anchor.as_ref(), Parent::Timer(&timer.reference))
                .await
        }
        Err(error) => Err(error),
    };
    // After any other error, the timer may own the anchor. If it doesn't, it expires.
    if let Err(LifetimeError::Refused(_)) = attached {
        discard(objects, &timer.reference).await;
    }
    Ok(renewed(&attached?, None))
}

/// Deletes a timer that owns nothing. A failure is ignored, because the timer also deletes itself.
async fn discard(objects: &impl Objects, timer: &OwnerReference) {
    let _ = objects.delete_timer(timer).await;
}

fn renewed(anchor: &Anchor, problem: Option<LifetimeError>) -> Renewed {
    let anchor = anchor.reference.clone();
    Renewed { anchor, problem }
}
