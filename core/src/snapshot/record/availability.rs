//! ROLL: how a rollout takes the readiness of an executor's pod into account.

use super::Executor;
use crate::{
    config::{Config, EngineMode},
    types::Time,
};

impl Executor {
    /// Returns `Ok` if a rollout may rely on the executor: it has started successfully and its pod
    /// is Ready. With `engine: none`, the pod must have been Ready for `healthy_after`. Otherwise
    /// the error holds the time at which it will be available, if that only requires waiting.
    pub fn availability(&self, config: &Config, now: Time) -> Result<(), Option<Time>> {
        if !config.group(&self.group).roll.wait_for_ready {
            return self.started_successfully(config, now);
        }
        let ready_since = self.ready_since().ok_or(None)?;
        if let Some(service) = config.service(&self.group) {
            self.started_successfully(config, now)?;
            let available_at = ready_since.after(service.min_ready);
            return (available_at <= now)
                .then_some(())
                .ok_or(Some(available_at));
        }
        let available_at = ready_since.after(config.failing.healthy_after);
        match config.engine {
            EngineMode::Registering => self.started_successfully(config, now),
            EngineMode::None if available_at <= now => Ok(()),
            EngineMode::None => Err(Some(available_at)),
        }
    }

    /// Returns whether the group waits for Ready pods and this one is not known to be Ready.
    pub fn awaits_readiness(&self, config: &Config) -> bool {
        self.ready_since().is_none() && config.group(&self.group).roll.wait_for_ready
    }

    /// Returns whether the executor is known not to serve, so that releasing it costs the group no
    /// capacity. An adopted executor with a Ready pod may only be about to register again.
    pub fn is_out_of_service(&self, config: &Config) -> bool {
        // WORK: a worker that has not reported might never confirm a drain, so GROW-6 handles it.
        if !self.is_registered() && self.is_self_reporting(config) {
            return false;
        }
        let unregistered = !self.is_ready(config) && !self.adopted;
        config.group(&self.group).roll.wait_for_ready
            && (self.ready_since().is_none() || unregistered)
    }

    pub fn is_pod_ready(&self) -> bool {
        self.ready_since().is_some()
    }

    fn ready_since(&self) -> Option<Time> {
        self.seen()?.ready_since.map(Time::from)
    }
}
