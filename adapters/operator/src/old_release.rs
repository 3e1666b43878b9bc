//! The outdated workers that were chosen for removal but still take tasks, which keep a Fleet from
//! being `Ready`. Only probed workers can do that, because the others get the reply `stop`.

use evenkeel_core::operator::probes::Intake;

pub(super) const TAKES_TASKS: &str = "OldReleaseTakesTasks";

#[derive(Clone, Debug, Default)]
pub(super) struct OldRelease {
    /// The name of each outdated pod that has a probe, and whether it takes tasks.
    pub pods: Vec<(String, Intake)>,
    /// Whether the spec has `drainBy: SIGTERM`.
    pub has_sigterm: bool,
}

impl OldRelease {
    /// Returns the reason and the message why the rollout is not complete, if it is not. If it
    /// `was_complete`, a restarted operator does not doubt that before it has probed the workers.
    pub fn describe(&self, was_complete: bool) -> Option<(&'static str, String)> {
        let with = |intake| self.pods.iter().filter(move |(_, it)| *it == intake);
        let Some((pod, _)) = with(Intake::Continues).next() else {
            let (pod, _) = with(Intake::Unknown).next().filter(|_| !was_complete)?;
            let message = format!("waiting for the outdated pod {pod} to stop taking tasks");
            return Some(("RollingOut", message));
        };
        let subject = match with(Intake::Continues).count() {
            1 => format!("the outdated pod {pod} still takes tasks"),
            count => format!("{count} outdated pods, such as {pod}, still take tasks"),
        };
        let remedy = match self.has_sigterm {
            true => {
                "drainBy: SIGTERM does not apply to releases from before the one that set it, so \
                 wait until a poll finds such a pod idle, or delete it"
            }
            false => {
                "set drainBy: SIGTERM if the workers finish their tasks on that signal, or give them \
                 a probe.drain that succeeds"
            }
        };
        Some((TAKES_TASKS, format!("{subject}; {remedy}")))
    }
}
