//! S14: after an executor is OOM-killed, new executors in its group get more memory than it had, up
//! to the configured maximum (MORE). A group gives a size up only after the cluster has refused a
//! create, or has left a pod without a node for long enough.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    Config, Controller, ExecutorId, Group, Output, Span, Time,
    input::DesiredChange,
    observed::{Input, Outcome, Refusal},
    output::{Action, Cause, Notice},
    plan::{MemoryRefusal, RefusedMemory},
};
use std::collections::{BTreeMap, BTreeSet};

/// Checks invariant S14.
#[derive(Clone, Debug, Default)]
pub struct MemoryAfterOom {
    /// The memory limit that each pod was created with.
    initial_memory: BTreeMap<ExecutorId, u64>,
    /// For each process and group: the template hash, and the memory that new executors with that
    /// template need after the OOM kills that the process reported.
    required: BTreeMap<(u32, Group), (u64, u64)>,
    /// The requirement that applied when each executor was first requested. A retried create
    /// produces the same pod.
    required_at_create: BTreeMap<ExecutorId, Option<(u64, u64)>>,
    /// The size that each group of each process has given up.
    refused: BTreeMap<(u32, Group), RefusedMemory>,
    /// The server's refusal in the current input, if it is one.
    refusal: Option<MemoryRefusal>,
    /// The placement that each process knew after its previous input.
    placements: BTreeMap<u32, Placement>,
}

/// Which of a controller's executors have a node. Empty unless a group can grow.
#[derive(Clone, Debug, Default)]
struct Placement {
    /// The groups that have an executor on a node.
    scheduled: BTreeSet<Group>,
    /// For each group and enlarged size, the age of its oldest pod without a node. A pod may be older
    /// than the process's clock.
    waited: BTreeMap<(Group, u64), Span>,
    /// The time of those ages.
    at: Time,
}

impl Placement {
    fn of(controller: &Controller) -> Self {
        let (snapshot, mut placement) = (controller.snapshot(), Self::default());
        let mut groups = controller.config().every_group();
        if groups.all(|group| group.more_memory.is_none()) {
            return placement;
        }
        placement.at = snapshot.now();
        for (_, executor) in snapshot.executors() {
            let group = executor.group();
            if executor.node().is_some() {
                (placement.scheduled).extend(executor.counts().then(|| group.clone()));
            } else if let Some(memory) = executor.grant().memory
                && let Some(age) = executor.age(snapshot.now())
            {
                let oldest = placement.waited.entry((group.clone(), memory));
                let oldest = oldest.or_insert(age);
                *oldest = age.max(*oldest);
            }
        }
        placement
    }
}

impl MemoryAfterOom {
    /// Drops the requirement of groups that are removed or scaled to zero, since their workload is
    /// finished. With `more_memory_for_all`, the requirement outlasts a target of 0.
    fn on_desired_change(&mut self, process: u32, change: &DesiredChange, config: &Config) {
        let specs = change.whole.iter().flatten().chain(&change.groups);
        let scaled_to_zero = specs
            .filter(|(group, spec)| spec.target == 0 && !config.group(group).more_memory_for_all);
        let reset_groups = change
            .remove
            .iter()
            .chain(scaled_to_zero.map(|(group, _)| group));
        for group in reset_groups {
            self.required.remove(&(process, group.clone()));
        }
        if let Some(whole) = &change.whole {
            self.required
                .retain(|(owner, group), _| *owner != process || whole.contains_key(group));
        }
    }

    /// Checks each size that the controller has just given up, and drops the requirements that it
    /// replaces.
    fn on_input_handled(&mut self, process: u32, controller: &Controller) -> Result {
        let snapshot = controller.snapshot();
        let after = Placement::of(controller);
        let before = self.placements.insert(process, after.clone());
        // The input that reveals an expired wait may also remove the pod, or show it for the first
        // time.
        let placements = [before.unwrap_or_default(), after];
        for (group, refused) in snapshot.refused_memory() {
            let key = (process, group.clone());
            self.required.remove(&key);
            if self.refused.get(&key) == Some(refused) {
                continue;
            }
            self.refused.insert(key, refused.clone());
            let config = controller.config().group(group);
            let timeouts = config.fallbacks.iter().map(|fallback| fallback.after);
            let of_gang = config.minimum.map(|minimum| Span(minimum.within.0 / 2));
            let kept_running = placements.iter().all(|it| it.scheduled.contains(group));
            let divisor = if kept_running { 1 } else { 2 };
            let timeout = timeouts
                .chain(config.more_memory_timeout.map(|it| Span(it.0 / divisor)))
                .chain(of_gang)
                .min();
            for (id, executor) in snapshot.executors() {
                if executor.group() == group {
                    // The entry stays, so that a retry is not taken for the first request.
                    (self.required_at_create.entry(id)).and_modify(|required| *required = None);
                }
            }
            let is_justified = match refused.why {
                MemoryRefusal::NoNode => placements.iter().any(|placement| {
                    let age = placement.waited.get(&(group.clone(), refused.memory));
                    let elapsed = snapshot.now().since(placement.at);
                    age.zip(timeout)
                        .is_some_and(|(age, wait)| age.0.saturating_add(elapsed.0) >= wait.0)
                }),
                MemoryRefusal::OtherGroup => self.refusal == Some(MemoryRefusal::Quota),
                why => self.refusal == Some(why),
            };
            if !is_justified {
                return violated(format!(
                    "group {group} gave up a size without cause: {refused:?}"
                ));
            }
        }
        Ok(())
    }

    fn on_oom_kill(
        &mut self,
        process: u32,
        at: Time,
        executor: ExecutorId,
        ground_truth: &GroundTruth,
    ) {
        let pod = ground_truth
            .pods
            .get(&executor.pod_name(&ground_truth.fleet));
        let labels = pod.map(|pod| &pod.view.labels);
        let Some((group, template)) =
            labels.and_then(|labels| labels.group.clone().zip(labels.template))
        else {
            return;
        };
        let refused = self.refused.get(&(process, group.clone()));
        if refused.is_some_and(|refused| at < refused.retry_at) {
            return;
        }
        let specs = ground_truth
            .processes
            .get(&process)
            .map(|model| &model.groups);
        let newest = specs.and_then(|groups| groups.get(&group));
        let more_memory = ground_truth.config.group(&group).more_memory;
        let Some((increase, previous)) = more_memory.zip(self.initial_memory.get(&executor)) else {
            return;
        };
        let next = (previous * u64::from(increase.percent) / 100).min(increase.max);
        if next <= *previous || newest.is_none_or(|spec| spec.template != template) {
            return;
        }
        let required = self.required.entry((process, group)).or_default();
        *required = match required.0 == template {
            true => (template, next.max(required.1)),
            false => (template, next),
        };
    }
}

/// Returns how the server has refused a request, if that is what the input says.
fn refusal_in(input: &Input) -> Option<MemoryRefusal> {
    let Input::Answered {
        outcome: Outcome::Refused(refusal),
        ..
    } = input
    else {
        return None;
    };
    match refusal {
        Refusal::Forbidden(_) | Refusal::Invalid(_) => Some(MemoryRefusal::Rejected),
        Refusal::Quota(_) => Some(MemoryRefusal::Quota),
        _ => None,
    }
}

impl Invariant for MemoryAfterOom {
    fn name(&self) -> &'static str {
        "S14"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[
            FactKind::Input,
            FactKind::InputHandled,
            FactKind::Output,
            FactKind::PodChanged,
            FactKind::ProcessDied,
        ]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        if let Fact::Input { input, .. } = fact {
            self.refusal = refusal_in(input);
        }
        match fact {
            Fact::InputHandled {
                process,
                controller,
            } => return self.on_input_handled(*process, controller),
            Fact::ProcessDied { process } => self.required.retain(|(owner, _), _| owner != process),
            Fact::Input {
                process,
                input: Input::Desired(change),
                ..
            } => self.on_desired_change(*process, change, &ground_truth.config),
            Fact::Output {
                process,
                output:
                    Output::Notice(Notice::Lost {
                        executor,
                        cause: Cause::OomKilled,
                        ..
                    }),
                at,
            } => self.on_oom_kill(*process, *at, *executor, ground_truth),
            Fact::Output {
                process,
                output:
                    Output::Execute {
                        action:
                            Action::Create {
                                executor,
                                group,
                                template,
                                ..
                            },
                        ..
                    },
                ..
            } => {
                let required = self.required.get(&(*process, group.clone()));
                let required =
                    required.filter(|(required_template, _)| required_template == template);
                self.required_at_create
                    .entry(*executor)
                    .or_insert(required.copied());
            }
            Fact::PodChanged {
                executor: Some(executor),
                view,
                gone: false,
            } if !self.initial_memory.contains_key(executor) => {
                let Some(memory) = view.memory else {
                    return Ok(());
                };
                self.initial_memory.insert(*executor, memory.limit);
                if let Some(Some((template, minimum))) = self.required_at_create.remove(executor)
                    && view.labels.template == Some(template)
                    && memory.limit < minimum
                {
                    return violated(format!(
                        "executor {executor} was created with {} bytes of memory after an OOM \
                         kill, but should have at least {minimum}",
                        memory.limit
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }
}
