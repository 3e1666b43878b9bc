//! The sans-I/O controller. It owns the snapshot, the desired state and the config, assigns action
//! IDs, and decides when to list and watch.

use crate::{
    config::{Config, GroupConfig},
    input::{Checkpoint, DesiredChange, LeaseResult},
    observed::Input,
    output::Output,
    plan::{GroupStatus, Plan, Status, WakeReason},
    reconcile::{Desired, PartialPlan, agenda::Agenda, plan},
    rules::{
        live::{renewal::LeaseScheduler, shutdown::ShutdownState},
        see::list_watch::ListWatch,
    },
    snapshot::{Change, GroupState, Snapshot, set_membership},
    types::{ActionId, Group, Name, RequestId, Time},
};
use im::OrdSet;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

/// The state machine that manages one fleet. It consumes [`Input`]s and produces [`Output`]s.
///
/// Pass every input to [`Controller::observe`] with its arrival time, then take all outputs with
/// [`Controller::poll`]. If no other input arrives before [`Controller::wake_at`], call `observe`
/// with [`Input::Wake`]. `examples/controller.rs` is a complete loop.
///
/// The controller acts once it has the [complete desired state](crate::Desired::to_change), the
/// lease and a list. It requests the last two itself. Its first creates come before its
/// [`Output::Watch`], so a watch must deliver all changes after the requested revision, including
/// past ones. A list result or watch event is ignored unless it has the id of an open request.
///
/// The controller is deterministic: the same inputs produce the same outputs. After `observe`,
/// [`reconcile`](crate::reconcile()) on its snapshot yields no further actions or notices. It never
/// fails, and never panics on invalid input.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Controller {
    pub(crate) config: Config,
    pub(crate) snapshot: Snapshot,
    pub(crate) desired: Desired,
    next_action: ActionId,
    pub(crate) next_request: RequestId,
    #[serde(rename = "viewing")]
    pub(crate) list_watch: ListWatch,
    pub(crate) lease: LeaseScheduler,
    #[serde(rename = "ending")]
    pub(crate) shutdown: ShutdownState,
    status: Arc<Status>,
    /// Number of queued executors per group when the status was last emitted.
    #[serde(default)]
    queued: BTreeMap<Group, u64>,
    wake: Option<(Time, WakeReason)>,
    pub(crate) outputs: VecDeque<Output>,
    #[serde(skip)]
    cache: Cache,
}

/// What the controller remembers of its plans, to save work. The first plan without it visits all
/// groups and restores it.
#[derive(Clone, Debug, Default)]
struct Cache {
    agenda: Agenda,
    /// The groups that keep the fleet from being at its target.
    unconverged: OrdSet<Group>,
    /// Number of groups that the plans have visited so far.
    visits: u64,
}

impl PartialEq for Cache {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// Upper bound on the reconcile passes per input. Planning converges sooner, because each pass
/// issues a notice or an action and none is issued twice.
const MAX_PASSES: u32 = 8;

impl Controller {
    /// Creates a controller for the fleet with the given name. Its first request will be to acquire
    /// the lease.
    #[must_use]
    pub fn new(config: Config, fleet: Name) -> Self {
        let snapshot = Snapshot::new(&config, fleet);
        Self {
            config,
            snapshot,
            desired: Desired::default(),
            next_action: ActionId(1),
            next_request: RequestId(1),
            list_watch: ListWatch::default(),
            lease: LeaseScheduler::default(),
            shutdown: ShutdownState::default(),
            status: Arc::default(),
            queued: BTreeMap::new(),
            wake: None,
            outputs: VecDeque::new(),
            cache: Cache::default(),
        }
    }

    /// Handles an input that arrived at `at`: applies it, reconciles, records the resulting plan,
    /// and queues the outputs for [`Self::poll`].
    pub fn observe(&mut self, at: Time, mut input: Input) {
        let at = at.max(self.snapshot.now());
        if self.shutdown.is_finished() || !self.list_watch.accepts(at, &input) {
            return;
        }
        let inherited = self.merge_orders(at, &input);
        if let Input::Desired(change) = &mut input {
            self.resume_if_needed(change);
            self.desired.apply(change);
        }
        let had_lease_failed = self.snapshot.leadership.has_failed;
        self.snapshot.observe(&self.config, at, &input);
        if let Some(change) = inherited {
            self.apply_own_change(at, change);
        }
        self.update_schedulers(at, &input, had_lease_failed);
        self.run_idle_check(at);
        let mut passes = 0;
        let PartialPlan { plan, visited } = loop {
            passes += 1;
            let (last, agenda) = (passes > MAX_PASSES, &mut self.cache.agenda);
            self.snapshot.refresh_lookup(&self.config);
            let next = plan(&self.snapshot, &self.desired, &self.config, agenda, last);
            let visits = (next.visited.as_ref()).map_or(self.snapshot.groups.len(), BTreeSet::len);
            self.cache.visits += visits as u64;
            if last || next.plan.is_settled() {
                break next;
            }
            self.issue(at, next.plan);
        };
        self.snapshot.lookup.unplanned = (!self.snapshot.lookup.is_bypassed).then(BTreeSet::new);
        self.run_lease(at);
        self.run_shutdown(at);
        self.run_list_watch(at);
        self.wake = plan.wake;
        self.emit_status(plan, visited);
    }

    /// Takes the next queued output. This has no other effect, so the timing of the call does not
    /// affect decisions.
    pub fn poll(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Returns when to call [`Self::observe`] with [`Input::Wake`] if no other input arrives first,
    /// and the reason.
    #[must_use]
    pub fn wake_at(&self) -> Option<(Time, WakeReason)> {
        if self.shutdown.is_finished() {
            return None;
        }
        let list_watch = self.list_watch.wake_at(&self.config, &self.snapshot);
        let releasing_lease = self.shutdown.is_releasing_lease();
        let lease = self
            .lease
            .wake_at(&self.snapshot)
            .filter(|_| !releasing_lease);
        let shutdown = self.shutdown.wake_at();
        let shutdown = shutdown.filter(|_| !releasing_lease || !self.lease.in_flight);
        let idle = self.idle_wake();
        let all = [self.wake, list_watch, lease, shutdown, idle];
        all.into_iter().flatten().min()
    }

    /// Returns the earliest time at which the plan could change without further input. Unlike
    /// [`Self::wake_at`], this ignores the timers for lists, watches and the lease.
    #[must_use]
    pub fn plan_wake(&self) -> Option<(Time, WakeReason)> {
        self.wake
    }

    /// Returns the checkpoint for the next incarnation, as the next lease renewal would save it
    /// (LIVE-2).
    #[must_use]
    pub fn checkpoint(&self) -> Checkpoint {
        self.snapshot.checkpoint(&self.config)
    }

    /// Returns the current snapshot of the fleet.
    #[must_use]
    pub fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    /// Returns the desired state.
    #[must_use]
    pub fn desired(&self) -> &Desired {
        &self.desired
    }

    /// Returns the current config.
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the fleet's latest status. A change of its precise reasons alone emits no
    /// [`Output::Status`].
    #[must_use]
    pub fn status(&self) -> &Arc<Status> {
        &self.status
    }

    /// Makes every plan visit all groups and workers. Tests compare such a controller with a normal one.
    #[doc(hidden)]
    pub fn visit_all_groups(&mut self) {
        let lookup = &mut self.snapshot.lookup;
        (lookup.is_bypassed, lookup.unplanned) = (true, None);
    }

    /// Returns how many groups the plans have visited so far. Tests count the work by it.
    #[doc(hidden)]
    #[must_use]
    pub fn visited_groups(&self) -> u64 {
        self.cache.visits
    }

    /// Applies a change of the desired state as if the engine had requested it.
    pub(crate) fn apply_own_change(&mut self, at: Time, change: DesiredChange) {
        self.desired.apply(&change);
        let input = Input::Desired(change);
        self.snapshot.observe(&self.config, at, &input);
    }

    /// Updates the list, watch and lease scheduling from an input.
    fn update_schedulers(&mut self, at: Time, input: &Input, had_lease_failed: bool) {
        match input {
            Input::Listed { outcome, .. } => {
                self.list_watch
                    .on_list_result(&self.config, at, outcome, &self.snapshot);
            }
            Input::Watched { event, .. } => self.list_watch.on_watch_event(&self.config, at, event),
            Input::Lease(event) => {
                self.handle_lease_event(at, event);
                self.shutdown.on_lease_event(&self.config, at, event);
                let list_watch = &mut self.list_watch;
                match event {
                    LeaseResult::Held { .. } => list_watch.on_reachable(&self.config, at),
                    LeaseResult::Renewed { .. } => {
                        list_watch.on_lease_renewed(&self.config, at, had_lease_failed);
                    }
                    _ => {}
                }
            }
            Input::LeaseUnchanged => {
                self.handle_lease_event(at, &LeaseResult::HeldByOther);
                self.lease.other_seen_at = None;
            }
            Input::RenewLease if self.snapshot.leadership.is_held() => self.lease.renew_at(at),
            Input::RenewLease => {}
            Input::Relist => self.list_watch.relist(at),
            Input::Wake | Input::Desired(_) | Input::Report(_) | Input::Answered { .. } => {}
        }
    }

    /// Records a plan in the snapshot and queues its notices and actions as outputs.
    fn issue(&mut self, at: Time, plan: Plan) {
        let first = self.next_action;
        self.snapshot
            .apply(&self.config, at, Change::Issued { plan: &plan, first });
        let not_after = self.snapshot.leadership.not_after();
        self.outputs
            .extend(plan.notices.into_iter().map(Output::Notice));
        for decision in plan.decisions {
            let id = self.next_action;
            self.next_action = ActionId(id.0 + 1);
            self.outputs.push_back(Output::Execute {
                id,
                not_after,
                action: decision.action,
                why: decision.why,
            });
        }
    }

    /// Updates the status from a plan that has visited these groups, or all of them.
    fn emit_status(&mut self, mut plan: Plan, visited: Option<BTreeSet<Group>>) {
        let visited = visited.unwrap_or_else(|| {
            let groups = self.status.groups.keys().chain(plan.groups.keys());
            groups.chain(self.queued.keys()).cloned().collect()
        });
        let (mut groups, mut has_changed, mut must_emit) =
            (self.status.groups.clone(), false, false);
        for group in visited {
            let (before, now) = (groups.get(&group), plan.groups.remove(&group));
            let is_unconverged = now
                .as_ref()
                .is_some_and(|it| !self.has_converged(&group, it));
            set_membership(&mut self.cache.unconverged, group.clone(), is_unconverged);
            // Consumers read [`Snapshot::queued`] on each status, so its changes emit one too.
            let queued = self.snapshot.groups.get(&group).map(|it| it.tally.queued);
            let queued = queued.filter(|count| *count > 0).map(u64::from);
            must_emit |= queued
                != match queued {
                    Some(count) => self.queued.insert(group.clone(), count),
                    None => self.queued.remove(&group),
                };
            if before != now.as_ref() {
                let both = before.zip(now.as_ref());
                must_emit |= !both.is_some_and(|(before, now)| before.eq_ignoring_reasons(now));
                has_changed = true;
                match now {
                    Some(now) => groups.insert(group, now),
                    None => groups.remove(&group),
                };
            }
        }
        let status = Status {
            groups,
            findings: plan.findings,
            at_target: self.snapshot.is_acting() && self.cache.unconverged.is_empty(),
            ..Status::default()
        };
        must_emit |=
            status.at_target != self.status.at_target || status.findings != self.status.findings;
        if must_emit {
            self.status = Arc::new(status);
            self.outputs.push_back(Output::Status(self.status.clone()));
        } else if has_changed {
            self.status = Arc::new(status);
        }
    }

    fn has_converged(&self, group: &Group, status: &GroupStatus) -> bool {
        let state = self.snapshot.groups.get(group);
        let tally = state.map(|state| state.tally).unwrap_or_default();
        let roll = &self.config.group(group).roll;
        let is_rolling_out = |state: &GroupState| state.is_rolling_out(roll, status.rolling);
        status.counting == status.target
            && (status.rolling == 0 || !self.config.counts_rollouts_as_unconverged())
            && (tally.unavailable == 0 || !state.is_some_and(is_rolling_out))
            && tally.healthy == tally.counting
            && self.config.policy(group).has_converged(status)
            && tally.leaving == 0
            && tally.open_writes == 0
    }

    /// Sets the config of the given groups. This makes no decisions by itself, so call
    /// [`Self::observe`] immediately afterward. A flight record stores the new config together with
    /// that input.
    pub fn configure(&mut self, groups: &BTreeMap<Group, GroupConfig>) {
        if groups.is_empty() {
            return;
        }
        let mut changed = (groups.iter()).filter(|(group, it)| self.config.group(group) != *it);
        let is_local = match (changed.next(), changed.next()) {
            (Some((group, config)), None) => !self.config.affects_other_groups(group, config),
            (first, _) => first.is_none(),
        };
        // Any change of the config may lift a halt.
        if !is_local || self.snapshot.is_halted() {
            let mut config = self.config.clone();
            config.groups.extend(groups.clone());
            return self.reconfigure(config);
        }
        self.snapshot.forget_gone_groups(&self.config);
        self.snapshot.refresh_lookup(&self.config);
        for (group, config) in groups {
            let before = self.config.group(group).clone();
            // An engine may add a group for each job, and their default configs must not pile up.
            if before == *config && config.self_reporting.is_none() {
                continue;
            }
            self.config.groups.insert(group.clone(), config.clone());
            if before != *config {
                let before = self.config.with_groups([(group.clone(), before)].into());
                self.snapshot.reconfigure_only(&before, &self.config);
            }
        }
    }

    /// Replaces the whole config, except for the settings that are fixed for a controller's
    /// lifetime ([`Config::for_running`]). Like [`Self::configure`], this makes no decisions until
    /// the next input.
    pub fn reconfigure(&mut self, config: Config) {
        let config = config.for_running(&self.config);
        // CLAIM: lists have not included claims so far, so relist to find those left by earlier
        // incarnations.
        if config.uses_claims() && !self.config.uses_claims() {
            self.restart_list();
        }
        self.snapshot.reconfigure(&self.config, &config);
        self.config = config;
        self.snapshot.lookup.unplanned = None;
    }
}
