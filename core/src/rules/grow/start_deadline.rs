//! Startup timeouts: how long an executor may take to get a node, run and register.

use crate::{
    config::{Config, EngineMode},
    input::Phase,
    observed::PodView,
    output::Cause,
    plan::{Class, WakeReason},
    snapshot::{ContainerError, Executor, Pod, Seen, StartupPhase},
    types::{Name, Time},
};

/// GROW-6: container waiting reasons that are permanent errors.
const PERMANENT_ERRORS: [&str; 2] = ["InvalidImageName", "ErrImageNeverPull"];

/// GROW-6: container waiting reasons that may resolve by themselves, and are tolerated until a
/// timeout.
const TRANSIENT_ERRORS: [&str; 5] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
];

/// GROW-6: the state of an executor's startup timeout.
pub(crate) enum StartDeadline {
    /// The timeout has expired, and the executor is to be deleted with this cause.
    Expired(Cause),
    /// The next timeout expires at this time, and the controller must wake up for it.
    At(Time, WakeReason),
    /// No timeout applies.
    Unlimited,
}

impl StartDeadline {
    /// Returns the state of a timeout that expires `at` that time.
    fn new(at: Option<Time>, now: Time, reason: WakeReason, cause: Cause) -> Self {
        match at {
            None => Self::Unlimited,
            Some(at) if at <= now => Self::Expired(cause),
            Some(at) => Self::At(at, reason),
        }
    }

    /// Returns the timeout that expires first, or `self` if both have expired or expire together.
    fn or_earlier(self, other: Self) -> Self {
        match (&self, &other) {
            (Self::Expired(_), _) | (_, Self::Unlimited) => self,
            (Self::At(own, _), Self::At(at, _)) if own <= at => self,
            _ => other,
        }
    }
}

impl Executor {
    /// GROW-6, NEXT, MORE: returns the executor's startup timeout. An executor times out if it takes too
    /// long to run on its node, to register once running, or to get a node when another template
    /// or a smaller size might get one.
    #[inline]
    pub fn start_deadline(&self, config: &Config, now: Time) -> StartDeadline {
        match self
            .seen()
            .filter(|_| !self.is_in_use() && !self.is_leaving())
        {
            Some(seen) if seen.class == Class::Pending => self.pending_deadline(seen, config, now),
            Some(seen) if seen.class == Class::Running => self.register_deadline(seen, config, now),
            _ => StartDeadline::Unlimited,
        }
    }

    fn register_deadline(&self, seen: &Seen, config: &Config, now: Time) -> StartDeadline {
        let must_register =
            config.engine == EngineMode::Registering && !self.may_have_reported_elsewhere(config);
        let timeout = self.policy(config).register_timeout(&config.growing);
        let at = timeout
            .filter(|_| must_register)
            .map(|it| seen.since.after(it));
        StartDeadline::new(at, now, WakeReason::RegisterTimeout, Cause::StartTimeout)
    }

    fn pending_deadline(&self, seen: &Seen, config: &Config, now: Time) -> StartDeadline {
        // ROLL: an outdated executor would be replaced as soon as it ran, and the resources that
        // its old template requests may never become available. WORK: unlike a rollout's delete,
        // this one fails if the pod has started and may have a task.
        if self.outdated
            && (!seen.on_node || self.is_self_reporting(config))
            && self.policy(config).deletes_outdated_pending()
            && config.group(&self.group).roll.on_change
        {
            return StartDeadline::Expired(Cause::Rolled);
        }
        let release_at =
            |at| StartDeadline::new(at, now, WakeReason::StartTimeout, Cause::Released);
        // NEXT: a pod of the template in use keeps waiting after its deadline.
        let for_node = self.node_wait_deadline(config);
        let for_node = for_node.filter(|at| *at > now || self.template_status.passed_over);
        self.phase_deadline(seen, config, now)
            .or_earlier(release_at(for_node))
            .or_earlier(release_at(self.memory_wait_deadline(config)))
    }

    /// Returns the timeout of a pending pod's startup phase, or of its container error.
    fn phase_deadline(&self, seen: &Seen, config: &Config, now: Time) -> StartDeadline {
        let (phase, since) = match seen.startup_phase {
            // An unscheduled pod has not failed at anything, and may get a node at any time.
            None if !seen.on_node => return StartDeadline::Unlimited,
            None => (StartupPhase::Starting, seen.since),
            Some(phase) => (phase, seen.startup_phase_since),
        };
        let (growing, start) = (&config.growing, config.growing.start_timeout);
        let (timeout, cause) = match phase {
            StartupPhase::Starting => (start, Cause::StartTimeout),
            StartupPhase::PullingImage => {
                let timeouts = start.zip(growing.image_pull_timeout);
                (timeouts.map(|(a, b)| a.max(b)), Cause::StartTimeout)
            }
            StartupPhase::VolumeNodeConflict => (start, Cause::Released),
            // The node exclusion is lifted or has expired after this time, but the pod's affinity
            // cannot change, so the pod has to be replaced.
            StartupPhase::NodesExcluded => {
                let duration = growing.avoid_nodes.map(|avoid| avoid.lasts).or(start);
                let timeouts = duration.into_iter().chain(growing.avoided_node_timeout);
                (timeouts.min(), Cause::Released)
            }
            StartupPhase::Queued => (None, Cause::StartTimeout),
        };
        let at = timeout.map(|timeout| since.after(timeout));
        StartDeadline::new(at, now, WakeReason::StartTimeout, cause)
            .or_earlier(self.container_error_deadline(config, now))
    }

    fn container_error_deadline(&self, config: &Config, now: Time) -> StartDeadline {
        let details = self.details.as_deref();
        let error = details.and_then(|details| details.container_error.as_ref());
        let Some((error, reason)) = error.and_then(|it| Some((it, it.reason.clone()?))) else {
            return StartDeadline::Unlimited;
        };
        let growing = &config.growing;
        let at = match error.permanent && !self.policy(config).tolerates_invalid_images(growing) {
            true => Some(now),
            false => growing.image_pull_patience.map(|it| error.since.after(it)),
        };
        let cause = Cause::StartFailed { reason };
        StartDeadline::new(at, now, WakeReason::ImagePatience, cause)
    }

    /// GROW-6: records that an image pull has started or finished. The next observation of the pod
    /// overrides this.
    pub fn set_pulling(&mut self, now: Time, set_pulling: bool) {
        if let Pod::Seen(seen) = &mut self.pod
            && seen.class == Class::Pending
            && seen.on_node
            && set_pulling != (seen.startup_phase == Some(StartupPhase::PullingImage))
        {
            let phase = if set_pulling {
                StartupPhase::PullingImage
            } else {
                StartupPhase::Starting
            };
            (seen.startup_phase, seen.startup_phase_since) = (Some(phase), now);
        }
    }
}

/// GROW-6: returns a pending pod's startup phase and when it entered that phase. A phase is timed
/// from its first observation, because any earlier wait is unknown and does not matter.
pub(crate) fn startup_phase(
    now: Time,
    before: Option<&Seen>,
    view: &PodView,
) -> Option<(StartupPhase, Time)> {
    let startup_phase = match view.node {
        _ if view.phase != Phase::Pending => return None,
        Some(_) if view.conditions.pulling => StartupPhase::PullingImage,
        Some(_) => StartupPhase::Starting,
        None if view.conditions.volume_node_conflict && !view.claims.is_empty() => {
            StartupPhase::VolumeNodeConflict
        }
        None if view.conditions.nodes_excluded => StartupPhase::NodesExcluded,
        None if view.conditions.queued => StartupPhase::Queued,
        None => return None,
    };
    let known = before.filter(|seen| seen.startup_phase == Some(startup_phase));
    Some((
        startup_phase,
        known.map_or(now, |seen| seen.startup_phase_since),
    ))
}

pub(crate) fn container_error(
    now: Time,
    known: Option<&ContainerError>,
    reasons: &[Name],
) -> Option<ContainerError> {
    let find_in = |table: &[&str]| {
        reasons
            .iter()
            .find(|reason| table.contains(&&***reason))
            .cloned()
    };
    let permanent = find_in(&PERMANENT_ERRORS);
    let is_permanent = permanent.is_some();
    let reason = permanent.or_else(|| find_in(&TRANSIENT_ERRORS));
    if reason.is_none() && known.is_none() {
        return None;
    }
    Some(ContainerError {
        reason,
        since: known.map_or(now, |known| known.since),
        permanent: is_permanent,
    })
}
