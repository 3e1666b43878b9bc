//! Runs a scenario step by step.

use super::{
    file::{
        ClaimStep, DisruptReason, EngineKeys, ExplicitKeys, LeaseStep, Pod, ScenarioFile,
        StateKeys, Step, WatchStep,
    },
    harness::{Harness, Livelock, TraceEntry, variant_name},
    observed::CompareOptions,
    pods,
    settings::{Settings, TEMPLATE},
    values::{Id, Observations, PodPhase},
};
use evenkeel::{
    core::{
        ExecutorId, Group, Name, Span,
        input::{
            Checkpoint, ClaimView, DesiredChange, DesiredGroup, EngineReport, KillReason,
            MemoryView,
        },
        observed::{Input, Load, PodView, WatchEnd, WatchEvent, WorkReport},
        output::{Action, Cause},
        plan::Class,
    },
    file::{Document, FileError},
    template::FieldPath,
};
use std::collections::{BTreeMap, BTreeSet};

/// The result of running a scenario.
pub struct ScenarioResult {
    /// The scenario's one-sentence description.
    pub name: String,
    /// The first step that failed, or `None` if the scenario passed.
    pub failed: Option<StepFailure>,
    /// The controller's inputs and outputs, in order.
    pub trace: Vec<TraceEntry>,
}

/// A scenario step that failed.
pub struct StepFailure {
    /// The 1-based step number, or 0 for a failure during startup.
    pub step: usize,
    /// The step's YAML key.
    pub key: &'static str,
    /// One message for each difference from the expectation.
    pub mismatches: Vec<String>,
}

/// Runs the scenario in `document`.
pub fn run_scenario(document: &Document) -> Result<ScenarioResult, FileError> {
    let file: ScenarioFile = document.decode()?;
    let explicit_keys: ExplicitKeys = document.decode()?;
    let settings = Settings::new(&file, &explicit_keys);
    let limits = file.groups.iter().map(|(group, keys)| {
        let limit = keys
            .resources
            .memory
            .as_ref()
            .and_then(|memory| memory.bytes().ok());
        let view = limit.map(|limit| MemoryView {
            limit,
            asked: limit,
            infeasible: false,
        });
        (group.clone(), view)
    });
    let templates = file.groups.keys().map(|group| (group.clone(), TEMPLATE));
    let ends_watches = file.steps.iter().any(|step| matches!(step, Step::Watch(_)));
    let counts_lists_and_watches = settings.has_timers() || ends_watches;
    let mut runner = Runner {
        document,
        harness: Harness::new(settings.resolve(), limits.collect(), templates.collect()),
        settings,
        group_specs: BTreeMap::new(),
        groups: file.groups.keys().cloned().collect(),
        counts_lists_and_watches,
        revisions: Vec::new(),
    };
    for (group, keys) in &file.groups {
        runner
            .group_specs
            .insert(group.clone(), keys.desired(TEMPLATE));
    }
    let failed = runner.run(&file)?;
    Ok(ScenarioResult {
        name: file.scenario.clone(),
        failed,
        trace: runner.harness.trace,
    })
}

struct Runner<'a> {
    document: &'a Document,
    harness: Harness,
    settings: Settings<'a>,
    group_specs: BTreeMap<Group, DesiredGroup>,
    groups: Vec<Group>,
    counts_lists_and_watches: bool,
    /// The latest revision at the start of each step.
    revisions: Vec<evenkeel::core::Revision>,
}

/// The reason why a step cannot be run.
enum StepError {
    Livelock,
    File(Box<FileError>),
}

impl From<Livelock> for StepError {
    fn from(_: Livelock) -> Self {
        Self::Livelock
    }
}

type StepResult = Result<Option<Vec<String>>, StepError>;

impl<'a> Runner<'a> {
    fn run(&mut self, file: &'a ScenarioFile) -> Result<Option<StepFailure>, FileError> {
        let fail = |step: usize, key: &'static str, mismatches: Vec<String>| StepFailure {
            step,
            key,
            mismatches,
        };
        let livelock_message = || {
            vec![
                "the controller did not converge without time advancing; note that scenarios \
                 support at most about 20,000 executors"
                    .to_owned(),
            ]
        };
        let started = self.start(file.adopt.as_ref());
        match started {
            Ok(()) => {}
            Err(StepError::Livelock) => return Ok(Some(fail(0, "start", livelock_message()))),
            Err(StepError::File(error)) => return Err(*error),
        }
        for (index, step) in file.steps.iter().enumerate() {
            self.harness.step = index + 1;
            self.revisions.push(self.harness.cluster.revision());
            match self.run_step(index, step) {
                Ok(None) => {}
                Ok(Some(mismatches)) => return Ok(Some(fail(index + 1, step.key(), mismatches))),
                Err(StepError::Livelock) => {
                    return Ok(Some(fail(index + 1, step.key(), livelock_message())));
                }
                Err(StepError::File(error)) => return Err(*error),
            }
        }
        Ok(None)
    }

    fn start(&mut self, adopt: Option<&Observations>) -> Result<(), StepError> {
        self.harness.send(self.full_desired_state());
        let (incarnation, first) = match adopt {
            None => (1, Vec::new()),
            Some(observations) => (
                2,
                self.build_list(observations, 1, &FieldPath::default().then("adopt"))?,
            ),
        };
        self.harness
            .start(incarnation, Checkpoint::default(), first)?;
        Ok(())
    }

    fn full_desired_state(&self) -> Input {
        Input::Desired(DesiredChange {
            whole: Some(self.group_specs.clone()),
            ..DesiredChange::default()
        })
    }

    fn step_error(&self, index: usize, key: &str, message: &str) -> StepError {
        let path = FieldPath::default().then("steps").then(index).then(key);
        StepError::File(Box::new(self.document.error(path, message)))
    }

    fn run_step(&mut self, index: usize, run_step: &'a Step) -> StepResult {
        let harness = &mut self.harness;
        match run_step {
            Step::Target(targets) => {
                let mut change = DesiredChange::default();
                for (group, target) in targets {
                    let spec = self
                        .group_specs
                        .entry(group.clone())
                        .or_insert(DesiredGroup {
                            target: 0,
                            maximum: None,
                            template: TEMPLATE,
                        });
                    spec.target = *target;
                    change.groups.insert(group.clone(), spec.clone());
                }
                harness.send_and_settle(Input::Desired(change))?;
            }
            Step::Template(versions) => self.run_template_step(index, versions)?,
            Step::Config(keys) => {
                self.settings.config = keys;
                harness.reconfigure(self.settings.resolve())?;
            }
            Step::Groups(keys) => {
                self.settings.groups = keys;
                harness.reconfigure(self.settings.resolve())?;
            }
            Step::Pods(observations) => self.run_pods_step(index, observations)?,
            Step::List(observations) => {
                let path = FieldPath::default().then("steps").then(index).then("list");
                let incarnation = self.harness.incarnation();
                let views = self.build_list(observations, incarnation, &path)?;
                let started = observations
                    .started
                    .map(|ago| self.harness.local_time().before(ago.0.0));
                let revision = self.resolve_revision(index, observations, "list")?;
                self.harness.deliver_list(views, started, revision)?;
            }
            Step::Watch(watch_step) => match watch_step {
                WatchStep::Closed => harness.end_watch(WatchEnd::Closed)?,
                WatchStep::Expired => harness.end_watch(WatchEnd::Expired)?,
                WatchStep::Silent => harness.silence_watch(),
            },
            Step::Engine(keys) => self.run_engine_step(keys)?,
            Step::Work(reports) => {
                let mut mismatches = Vec::new();
                for (id, keys) in &reports.0 {
                    let id = id.resolve(harness.incarnation());
                    let load = keys.tasks.map(Load::of_tasks);
                    let report = WorkReport::new(id, keys.state, keys.seq).with_load(load);
                    harness.send_and_settle(Input::from(report))?;
                    let controller = &harness.controller;
                    let got = controller.snapshot().work_reply(controller.config(), id);
                    if let Some(expected) = keys.reply.filter(|expected| *expected != got) {
                        let (expected, got) = (variant_name(&expected), variant_name(&got));
                        mismatches.push(format!("reply to {id}: expected {expected}, got {got}"));
                    }
                }
                return Ok(Some(mismatches).filter(|list| !list.is_empty()));
            }
            Step::Disrupt(reasons) => {
                for (id, reason) in &reasons.0 {
                    let reason = match reason {
                        DisruptReason::Preempted => Cause::Preempted,
                        DisruptReason::Evicted => Cause::Evicted,
                        DisruptReason::NodeLost => Cause::NodeLost,
                    };
                    let executor = id.resolve(harness.incarnation());
                    harness.send_and_settle(Input::from(EngineReport::Disrupted {
                        executor,
                        reason,
                        deadline: None,
                    }))?;
                }
            }
            Step::Advance(span) => harness.advance(span.0)?,
            Step::Replies(keys) => {
                let replies = &mut harness.replies;
                for (reply, new) in [
                    (&mut replies.create, keys.create),
                    (&mut replies.delete, keys.delete),
                    (&mut replies.label, keys.label),
                    (&mut replies.resize, keys.resize),
                    (&mut replies.claim, keys.claim),
                    (&mut replies.list, keys.list),
                ] {
                    *reply = new.unwrap_or(*reply);
                }
            }
            Step::Answer(keys) => {
                let kinds = [
                    ("create", &keys.create),
                    ("delete", &keys.delete),
                    ("label", &keys.label),
                    ("resize", &keys.resize),
                ];
                for (kind, answers) in kinds {
                    for (id, reply) in &answers.0 {
                        self.run_answer_step(index, kind, *id, *reply)?;
                    }
                }
            }
            Step::Claims(claims) => self.run_claims_step(index, claims)?,
            Step::Suspend(on) => {
                harness.send_and_settle(Input::Desired(DesiredChange {
                    suspend: Some(*on),
                    ..DesiredChange::default()
                }))?;
            }
            Step::RemoveGroup(group) => {
                self.group_specs.remove(group);
                harness.send_and_settle(Input::Desired(DesiredChange {
                    remove: BTreeSet::from([group.clone()]),
                    ..DesiredChange::default()
                }))?;
            }
            Step::Shutdown(shutdown) => {
                harness.send_and_settle(Input::Desired(DesiredChange {
                    shutdown: Some(*shutdown),
                    ..DesiredChange::default()
                }))?;
            }
            Step::Crash(keys) | Step::Restart(keys) => {
                let path = FieldPath::default()
                    .then("steps")
                    .then(index)
                    .then(run_step.key())
                    .then("list");
                let crashed_incarnation = self.harness.incarnation();
                let views = self.build_list(&keys.list, crashed_incarnation, &path)?;
                let memory = self.harness.crash();
                let full_desired_state = self.full_desired_state();
                self.harness.send(full_desired_state);
                match run_step {
                    Step::Restart(_) => self.harness.start(1, memory.for_next_run(), views)?,
                    _ => self.harness.start(crashed_incarnation + 1, memory, views)?,
                }
            }
            Step::Lease(LeaseStep::Lost) => harness.lose_lease()?,
            Step::Lease(LeaseStep::Won) => harness.win_lease()?,
            Step::Lease(LeaseStep::Renewed) => harness.deny_lease(true)?,
            Step::Lease(LeaseStep::Unchanged) => harness.deny_lease(false)?,
            Step::Expect(expect) | Step::ExpectWithin(expect) => {
                let options = CompareOptions {
                    incarnation: harness.incarnation(),
                    ignore_unlisted: matches!(run_step, Step::ExpectWithin(_)),
                    counts_lists_and_watches: self.counts_lists_and_watches,
                };
                let done = std::mem::take(&mut harness.observed);
                let mismatches = done.mismatches(expect, options);
                return Ok(Some(mismatches).filter(|list| !list.is_empty()));
            }
            Step::State(groups) => {
                let mut mismatches = Vec::new();
                for (group, keys) in groups {
                    let status = self.harness.controller.status();
                    if !self.groups.contains(group) && !status.groups.contains_key(group) {
                        let message = format!("unknown group {group}; check the group name");
                        return Err(self.step_error(index, "state", &message));
                    }
                    self.compare_state(group, keys, &mut mismatches);
                }
                return Ok(Some(mismatches).filter(|list| !list.is_empty()));
            }
            Step::Finished(expected) => {
                let got = harness.finished;
                let message = format!("finished: expected {expected}, got {got}");
                return Ok((got != *expected).then(|| vec![message]));
            }
            Step::Wake(expected) => {
                let wake = harness.controller.plan_wake();
                let got = wake.map(|(at, _)| at.since(harness.local_time()));
                if expected.0 != got {
                    let format_span = |span: Option<Span>| {
                        span.map_or("never".to_owned(), |span| {
                            evenkeel::file::Duration(span).to_string()
                        })
                    };
                    let reason = wake
                        .map(|(_, reason)| format!(" ({})", variant_name(&reason)))
                        .unwrap_or_default();
                    let message = format!(
                        "wake: expected {}, got {}{reason}",
                        format_span(expected.0),
                        format_span(got)
                    );
                    return Ok(Some(vec![message]));
                }
            }
        }
        Ok(None)
    }

    /// Returns a pod's group: the one given in the step, the one it was created in, or the file's
    /// only group.
    fn resolve_group(
        &self,
        id: ExecutorId,
        pod: Option<&Group>,
        path: &FieldPath,
    ) -> Result<Group, StepError> {
        if let Some(group) = pod {
            return Ok(group.clone());
        }
        if let Some(known) = self.harness.cluster.pods.get(&id) {
            return Ok(known.group.clone());
        }
        // The create request may still be in flight.
        let mut requested = self.harness.controller.snapshot().executors();
        if let Some((_, executor)) = requested.find(|(other, _)| *other == id) {
            return Ok(executor.group().clone());
        }
        match self.groups.as_slice() {
            [only] => Ok(only.clone()),
            _ => Err(StepError::File(Box::new(self.document.error(
                path.clone(),
                "cannot infer this pod's group: the file has several groups and the pod was not \
                 created earlier; specify it, for example {running: {group: a}}",
            )))),
        }
    }

    fn resolve_revision(
        &self,
        index: usize,
        observations: &Observations,
        key: &str,
    ) -> Result<Option<evenkeel::core::Revision>, StepError> {
        let Some(before) = observations.revision else {
            return Ok(None);
        };
        let known = self.revisions.get(before.0 - 1).copied();
        let error = || {
            self.step_error(
                index,
                key,
                &format!(
                    "revision: before {} refers to a later step; use an earlier step",
                    before.0
                ),
            )
        };
        known.map(Some).ok_or_else(error)
    }

    fn run_pods_step(
        &mut self,
        index: usize,
        observations: &Observations,
    ) -> Result<(), StepError> {
        let fixed_revision = self.resolve_revision(index, observations, "pods")?;
        let path = FieldPath::default().then("steps").then(index).then("pods");
        for (id, pod) in &observations.pods {
            let id = id.resolve(self.harness.incarnation());
            let group = self.resolve_group(id, pod.keys.group.as_ref(), &path)?;
            let event = self.observe(id, &group, pod, fixed_revision);
            self.harness.deliver_event(event)?;
        }
        Ok(())
    }

    /// Builds the watch event for a pod. Also updates the cluster state, unless the step specifies
    /// an old revision.
    fn observe(
        &mut self,
        id: ExecutorId,
        group: &Group,
        pod: &Pod,
        fixed_revision: Option<evenkeel::core::Revision>,
    ) -> WatchEvent {
        let known = self.harness.pod_record(id, group);
        let revision = fixed_revision.unwrap_or_else(|| self.harness.cluster.next_revision());
        let view = self
            .harness
            .cluster
            .view(id, &known, pod, self.harness.now, revision);
        let leaves_fleet = pods::leaves_fleet(&pod.keys);
        let gone = pod.phase == PodPhase::Gone;
        if fixed_revision.is_none() {
            self.record_observation(id, group, pod, &view, !gone && !leaves_fleet);
        }
        if gone || leaves_fleet {
            WatchEvent::Left(view)
        } else {
            WatchEvent::Seen(view)
        }
    }

    fn record_observation(
        &mut self,
        id: ExecutorId,
        group: &Group,
        pod: &Pod,
        view: &PodView,
        exists: bool,
    ) {
        // A different pod with the same name does not affect the record of the executor's own pod.
        if pod.keys.uid.is_some() {
            return;
        }
        let mut known = self.harness.pod_record(id, group);
        if let Some(ago) = pod.keys.created {
            known.created_at = self.harness.now.before(ago.0.0);
        }
        known.exists = exists;
        known.last_view = Some(view.clone());
        self.harness.cluster.pods.insert(id, known);
    }

    /// Builds the pod views for a complete list. If the list is current, pods missing from it are
    /// marked as gone.
    fn build_list(
        &mut self,
        observations: &Observations,
        incarnation: u32,
        path: &FieldPath,
    ) -> Result<Vec<PodView>, StepError> {
        let index = self.revisions.len().saturating_sub(1);
        let fixed_revision = self.resolve_revision(index, observations, "list")?;
        let mut views = Vec::new();
        let mut shown = BTreeSet::new();
        for (id, pod) in &observations.pods {
            let id = id.resolve(incarnation);
            shown.insert(id);
            let group = self.resolve_group(id, pod.keys.group.as_ref(), path)?;
            if let WatchEvent::Seen(view) = self.observe(id, &group, pod, fixed_revision) {
                views.push(view);
            }
        }
        if fixed_revision.is_none() && observations.started.is_none() {
            for (id, known) in &mut self.harness.cluster.pods {
                known.exists &= shown.contains(id);
            }
        }
        Ok(views)
    }

    fn run_engine_step(&mut self, keys: &EngineKeys) -> Result<(), StepError> {
        let incarnation = self.harness.incarnation();
        let of = |id: &Id| id.resolve(incarnation);
        let mut inputs: Vec<Input> = Vec::new();
        let report = |report: EngineReport| Input::from(report);
        inputs.extend(
            keys.registered
                .iter()
                .map(|id| report(EngineReport::Registered(of(id)))),
        );
        inputs.extend(keys.idle.iter().map(|id| {
            report(EngineReport::Idle {
                executor: of(id),
                keep: 0,
            })
        }));
        inputs.extend(
            keys.busy
                .iter()
                .map(|id| report(EngineReport::Busy(of(id)))),
        );
        inputs.extend(
            keys.drained
                .iter()
                .map(|id| report(EngineReport::Drained(of(id)))),
        );
        inputs.extend(keys.release.iter().map(|id| {
            Input::Desired(DesiredChange {
                release: BTreeSet::from([of(id)]),
                ..DesiredChange::default()
            })
        }));
        let kill = |id: ExecutorId, reason: KillReason| {
            Input::Desired(DesiredChange {
                kill: BTreeMap::from([(id, reason)]),
                ..DesiredChange::default()
            })
        };
        inputs.extend(keys.kill.iter().map(|id| kill(of(id), KillReason::Asked)));
        inputs.extend(
            keys.failed
                .0
                .iter()
                .map(|(id, reason)| kill(of(id), KillReason::Unhealthy(reason.as_str().into()))),
        );
        if keys.resume {
            inputs.push(Input::Desired(DesiredChange {
                resume_after_halt: true,
                ..DesiredChange::default()
            }));
        }
        for (id, numbers) in &keys.metrics.0 {
            inputs.extend(numbers.0.iter().map(|(name, value)| {
                report(EngineReport::Metric {
                    executor: of(id),
                    name: name.as_str().into(),
                    value: *value,
                })
            }));
        }
        for input in inputs {
            self.harness.send_and_settle(input)?;
        }
        Ok(())
    }

    fn run_answer_step(
        &mut self,
        index: usize,
        kind: &str,
        id: Id,
        reply: super::values::Reply,
    ) -> Result<(), StepError> {
        let id = id.resolve(self.harness.incarnation());
        let is_match = |action: &Action| match (kind, action) {
            ("create", Action::Create { executor, .. })
            | ("delete", Action::Delete { executor, .. })
            | ("label", Action::MarkFinished { executor, .. })
            | ("resize", Action::Resize { executor, .. }) => *executor == id,
            _ => false,
        };
        let held = self
            .harness
            .withheld
            .iter()
            .find(|(_, action)| is_match(action));
        let Some((action, _)) = held else {
            return Err(self.step_error(index, "answer", &format!(
                "no {kind} request for {id} is pending; it must be sent after the step replies: \
                 {{{kind}: silence}}"
            )));
        };
        let action = *action;
        if let Some(pending_action) = self.harness.withheld.remove(&action) {
            self.harness.respond(action, &pending_action, reply);
        }
        self.harness.settle()?;
        Ok(())
    }

    /// Sets the claims and delivers them in a list that leaves the controller's view of pods
    /// unchanged: the list predates every pod that has not been observed yet.
    fn run_claims_step(
        &mut self,
        index: usize,
        run_claims_step: &BTreeMap<String, ClaimStep>,
    ) -> Result<(), StepError> {
        let now = self.harness.now;
        let incarnation = self.harness.incarnation();
        let named: BTreeSet<Name> = run_claims_step
            .keys()
            .map(|name| name.as_str().into())
            .collect();
        self.harness
            .cluster
            .claims
            .retain(|name, _| named.contains(name));
        for (name, claim) in run_claims_step {
            let group = match (&claim.group, self.groups.as_slice()) {
                (Some(group), _) => group.clone(),
                (None, [only]) => only.clone(),
                _ => {
                    return Err(self.step_error(
                        index,
                        "claims",
                        "the file has several groups; specify the claim's group",
                    ));
                }
            };
            let name: Name = name.as_str().into();
            let revision = self.harness.cluster.next_revision();
            let view = ClaimView {
                name: name.clone(),
                revision,
                group,
                class: claim.class.as_deref().map(Into::into),
                bytes: claim.size.0,
                age_ms: 0,
                deleting: false,
            };
            self.harness.cluster.claims.insert(name.clone(), view);
            let created_at = claim.created.map_or(now, |ago| now.before(ago.0.0));
            let creation_times = &mut self.harness.cluster.claim_creation_times;
            if claim.created.is_some() {
                creation_times.insert(name.clone(), created_at);
            } else {
                creation_times.entry(name.clone()).or_insert(created_at);
            }
            if let Some(holder) = claim.held_by
                && let Some(known) = self
                    .harness
                    .cluster
                    .pods
                    .get_mut(&holder.resolve(incarnation))
            {
                if !known.claims.contains(&name) {
                    known.claims.push(name.clone());
                }
                if let Some(shown) = &mut known.last_view {
                    shown.claims.clone_from(&known.claims);
                }
            }
        }
        let unseen = self
            .harness
            .cluster
            .pods
            .values()
            .filter(|known| known.exists && known.last_view.is_none());
        let oldest = unseen.filter_map(|known| known.create_response).min();
        let views: Vec<PodView> = self
            .harness
            .cluster
            .pods
            .values()
            .filter(|known| known.exists)
            .filter_map(|known| known.last_view.clone())
            .collect();
        let revision = oldest.map(|(revision, _)| pods::to_revision(revision.get() - 1));
        let started = oldest.map(|(_, at)| at);
        self.harness.deliver_list(views, started, revision)?;
        Ok(())
    }

    fn run_template_step(
        &mut self,
        index: usize,
        versions: &BTreeMap<Group, u16>,
    ) -> Result<(), StepError> {
        let mut change = DesiredChange::default();
        for (group, version) in versions {
            let Some(spec) = self.group_specs.get_mut(group) else {
                let message = format!("unknown group {group}; check the group name");
                return Err(self.step_error(index, "template", &message));
            };
            // The hashes above `TEMPLATE` belong to the fallbacks.
            spec.template = TEMPLATE - u64::from(*version);
            change.groups.insert(group.clone(), spec.clone());
        }
        Ok(self.harness.send_and_settle(Input::Desired(change))?)
    }

    fn compare_state(&self, group: &Group, keys: &StateKeys, mismatches: &mut Vec<String>) {
        let status = self
            .harness
            .controller
            .status()
            .groups
            .get(group)
            .cloned()
            .unwrap_or_default();
        let class = |class: Class| status.by_class.get(&class).copied().unwrap_or(0);
        let in_flight = self.harness.withheld.values().filter(
            |action| matches!(action, Action::Create { group: other, .. } if other == group),
        );
        let harness = &self.harness;
        let snapshot = harness.controller.snapshot();
        let spent = snapshot.spent(&harness.config, harness.local_time());
        let seconds = spent.get(group).map_or(0, |spent| spent.time.0 / 1000);
        let numbers = [
            ("executor_seconds", keys.executor_seconds, seconds),
            ("target", keys.target, status.target),
            ("counting", keys.counting, status.counting),
            ("ready", keys.ready, status.serving),
            ("running", keys.running, class(Class::Running)),
            ("pending", keys.pending, class(Class::Pending)),
            ("in_flight", keys.in_flight, in_flight.count() as u64),
        ];
        for (key, expected, got) in numbers {
            if let Some(expected) = expected.filter(|expected| *expected != got) {
                mismatches.push(format!("{group}.{key}: expected {expected}, got {got}"));
            }
        }
        let at_target = harness.controller.status().at_target;
        if let Some(expected) = keys.at_target.filter(|expected| *expected != at_target) {
            mismatches.push(format!("at_target: expected {expected}, got {at_target}"));
        }
        if let Some(expected) = &keys.reasons {
            let status = harness.controller.status().groups.get(group);
            let reasons = status.into_iter().flat_map(|group| group.reasons.keys());
            let got: BTreeSet<String> = reasons.map(variant_name).collect();
            if *expected != got {
                mismatches.push(format!(
                    "{group}.reasons: expected {expected:?}, got {got:?}"
                ));
            }
        }
        if let Some(expected) = &keys.unmet {
            let got: BTreeSet<String> = status.unmet.keys().map(variant_name).collect();
            if *expected != got {
                mismatches.push(format!("{group}.unmet: expected {expected:?}, got {got:?}"));
            }
        }
    }
}
