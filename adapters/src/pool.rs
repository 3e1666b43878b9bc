//! Assigns waiting executors to clients (POOL). This module has no I/O and no clock, so the control
//! API and the simulator drive the same [`Pool`].
//!
//! A pool acts as its fleet's engine: it receives the fleet's notices, and reports executors as
//! registered, idle or busy. Its state is not persisted. Instead, a driver hands out only executors
//! that it created itself, each once, so a crash can never cause an executor to be hired twice.

use evenkeel_core::{
    ExecutorId, Group, Name, Span, Time,
    input::{EngineReport, KillReason},
    output::{Cause, Notice},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// How long hired executors are kept after their client's connection closes.
pub const RETURN: Span = Span::seconds(5);
/// How long adopted executors are kept for their clients after a restarted driver becomes leader.
/// Longer than [`RETURN`], because clients must find the new driver first.
pub const ADOPTED: Span = Span::seconds(20);
/// How long a waiting executor may stay disconnected, or a reclaimed executor may stay unobserved
/// by the fleet.
const ABSENT_TIMEOUT: Span = Span::seconds(60);

/// The id of a request for executors, in order of arrival. A request lasts as long as its
/// connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HireId(pub u64);

/// A client's request for executors.
#[derive(Clone, Debug)]
pub struct Ask {
    /// The user that the client belongs to.
    pub user: Name,
    /// Maximum number of executors that this user may hold across all requests.
    pub limit: Option<u64>,
    /// The group of the new executors.
    pub group: Group,
    /// The number of new executors requested.
    pub count: u64,
    /// Executors that the client hired over an earlier connection and wants to reclaim.
    pub keep: BTreeSet<ExecutorId>,
}

/// An operation that the caller must perform for the pool. Steps must be performed in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Send this report to the fleet.
    Report(EngineReport),
    /// Have the fleet delete this executor.
    Kill(ExecutorId, KillReason),
    /// Send the request's arguments to this executor, and notify the client.
    Start(HireId, ExecutorId),
    /// Notify the client that it has reclaimed this executor.
    Kept(HireId, ExecutorId),
    /// Forward this notice to the client: one of its executors should drain, or was lost.
    Tell(HireId, Notice),
    /// The request has received all its executors, and all of them have terminated.
    Done(HireId),
}

#[derive(Debug)]
struct Member {
    /// `None` if a client has reclaimed the executor, but the fleet has not observed it yet.
    group: Option<Group>,
    state: State,
}

#[derive(Debug, PartialEq, Eq)]
enum State {
    /// Created by this driver, and not hired yet.
    Fresh,
    /// Created by an earlier driver, so it may already have been hired.
    Adopted,
    /// Hired by `user`. `hire` is `None` while the client is disconnected.
    Hired { user: Name, hire: Option<HireId> },
    /// Being deleted, with no client waiting for the result.
    Deleting,
}

#[derive(Debug)]
struct Hire {
    request: Ask,
    executors: BTreeSet<ExecutorId>,
}

/// A fleet's waiting and hired executors, and the clients' requests for them.
#[derive(Debug, Default)]
pub struct Pool {
    members: BTreeMap<ExecutorId, Member>,
    /// Executors that are connected and waiting. They may connect before the fleet has observed
    /// them.
    connected: BTreeSet<ExecutorId>,
    /// Executors that are fresh and connected, by group.
    ready: BTreeMap<Group, BTreeSet<ExecutorId>>,
    /// The drain notice of each draining executor.
    drains: BTreeMap<ExecutorId, Notice>,
    /// Timeouts after which an executor is removed, as (start time, duration).
    timers: BTreeMap<ExecutorId, (Time, Span)>,
    hires: BTreeMap<HireId, Hire>,
    /// Requests that still need executors.
    queue: BTreeSet<HireId>,
    /// The number of executors that each user holds.
    held: BTreeMap<Name, u64>,
    last_hire_id: u64,
    steps: Vec<Step>,
}

impl Pool {
    /// Assigns ready executors to queued requests, and returns all pending steps. Call this after
    /// every other mutating method.
    pub fn steps(&mut self) -> Vec<Step> {
        let mut last = None;
        while self.ready.values().any(|ready| !ready.is_empty()) {
            let after = last.map_or(HireId(0), |last: HireId| HireId(last.0 + 1));
            let Some(&hire) = self.queue.range(after..).next() else {
                break;
            };
            self.serve(hire);
            last = Some(hire);
        }
        std::mem::take(&mut self.steps)
    }

    /// Adds a client's request for executors, and returns its id.
    pub fn ask(&mut self, now: Time, mut ask: Ask) -> HireId {
        self.last_hire_id += 1;
        let id = HireId(self.last_hire_id);
        let (user, keep) = (ask.user.clone(), std::mem::take(&mut ask.keep));
        if ask.count > 0 {
            self.queue.insert(id);
        }
        let executors = BTreeSet::new();
        self.hires.insert(
            id,
            Hire {
                request: ask,
                executors,
            },
        );
        for executor in keep {
            self.reclaim(now, id, &user, executor);
        }
        self.finish_if_done(id);
        id
    }

    /// Handles the closing of a request's connection.
    pub fn hung_up(&mut self, now: Time, id: HireId) {
        self.queue.remove(&id);
        let executors = self
            .hires
            .remove(&id)
            .into_iter()
            .flat_map(|hire| hire.executors);
        for executor in executors {
            if let Some(State::Hired { hire, .. }) = self.state_mut(executor) {
                *hire = None;
                self.timers.insert(executor, (now, RETURN));
            }
        }
    }

    /// Handles an executor that has connected and is waiting to be hired.
    pub fn connected(&mut self, executor: ExecutorId) {
        self.connected.insert(executor);
        match self.state_mut(executor) {
            Some(State::Fresh) => self.offer(executor),
            Some(State::Adopted) => self.kill(executor, KillReason::Asked),
            // Don't resend the arguments: the executor may already run client code, so it can't be
            // trusted with them.
            Some(State::Hired { .. }) => {
                let reason = KillReason::Unhealthy("it did not receive its arguments".into());
                self.steps.push(Step::Kill(executor, reason));
            }
            Some(State::Deleting) | None => {}
        }
    }

    /// Handles the closing of a waiting executor's connection.
    pub fn disconnected(&mut self, now: Time, executor: ExecutorId) {
        self.connected.remove(&executor);
        if self.withdraw(executor) {
            self.timers.insert(executor, (now, ABSENT_TIMEOUT));
        }
    }

    /// Handles a notice from the fleet. `is_pool` returns whether a group is a pool.
    pub fn hear(&mut self, now: Time, notice: &Notice, is_pool: impl FnOnce(&Group) -> bool) {
        match notice {
            Notice::Started {
                executor,
                group,
                adopted,
                ..
            } if is_pool(group) => self.on_started(now, *executor, group, *adopted),
            Notice::Drain { executor, .. } => {
                self.drains.insert(*executor, notice.clone());
                self.process_drain(*executor);
            }
            Notice::Refuse { executor } if self.state_mut(*executor) == Some(&mut State::Fresh) => {
                self.mark_leaving(*executor);
            }
            Notice::Lost { executor, .. } => self.on_lost(*executor, notice.clone()),
            _ => {}
        }
    }

    /// Removes the executors whose timeout has expired. Timeouts restart while this driver is not
    /// the leader, because clients may be connected to another driver.
    pub fn tick(&mut self, now: Time, is_leader: bool) {
        let mut due = Vec::new();
        for (executor, (since, span)) in &mut self.timers {
            if !is_leader {
                *since = now;
            } else if since.after(*span) <= now {
                due.push(*executor);
            }
        }
        for executor in due {
            match self.members.get(&executor) {
                Some(Member { group: None, .. }) | None => {
                    self.on_lost(executor, missing_notice(executor))
                }
                Some(member) if member.state == State::Fresh => {
                    let reason =
                        KillReason::Unhealthy("its connection to the pool is closed".into());
                    self.kill(executor, reason);
                }
                Some(_) => self.kill(executor, KillReason::Asked),
            }
        }
    }

    /// Returns `true` if any timeout is pending, so that [`tick`](Self::tick) needs to be called.
    #[must_use]
    pub fn has_timers(&self) -> bool {
        !self.timers.is_empty()
    }

    /// Returns the user that has hired `executor`.
    #[must_use]
    pub fn hirer(&self, executor: ExecutorId) -> Option<&Name> {
        match &self.members.get(&executor)?.state {
            State::Hired { user, .. } => Some(user),
            _ => None,
        }
    }

    /// Returns the number of executors that can be hired now.
    #[must_use]
    pub fn ready(&self) -> usize {
        self.ready.values().map(BTreeSet::len).sum()
    }

    /// Returns the number of requests of `user` that still need executors.
    #[must_use]
    pub fn waiting(&self, user: &str) -> usize {
        let waiting = self.queue.iter().filter_map(|id| self.hires.get(id));
        waiting.filter(|hire| *hire.request.user == *user).count()
    }

    fn state_mut(&mut self, executor: ExecutorId) -> Option<&mut State> {
        self.members
            .get_mut(&executor)
            .map(|member| &mut member.state)
    }

    fn on_started(&mut self, now: Time, executor: ExecutorId, group: &Group, adopted: bool) {
        let group = Some(group.clone());
        match self.members.get_mut(&executor) {
            Some(member) if member.group.is_some() => return,
            Some(claimed) if adopted => {
                claimed.group = group;
                if matches!(claimed.state, State::Hired { hire: Some(_), .. }) {
                    self.timers.remove(&executor);
                }
            }
            known => {
                if known.is_some() {
                    // The client reclaimed an executor with the same id from an earlier fleet that
                    // no longer exists.
                    self.remove_member(executor, missing_notice(executor));
                }
                let state = match adopted {
                    true => State::Adopted,
                    false => State::Fresh,
                };
                self.members.insert(executor, Member { group, state });
                if adopted {
                    self.timers.insert(executor, (now, ADOPTED));
                }
            }
        }
        if adopted {
            self.report(EngineReport::Registered(executor));
        }
        self.process_drain(executor);
        if self.connected.contains(&executor) {
            self.connected(executor);
        }
    }

    /// Makes a fresh executor available for hire.
    fn offer(&mut self, executor: ExecutorId) {
        self.timers.remove(&executor);
        let group = self
            .members
            .get(&executor)
            .and_then(|member| member.group.clone());
        if group.is_some_and(|group| self.ready.entry(group).or_default().insert(executor)) {
            self.report(EngineReport::Registered(executor));
            self.report(EngineReport::Idle { executor, keep: 0 });
        }
    }

    /// Makes an executor unavailable for hire. Returns whether it was available.
    fn withdraw(&mut self, executor: ExecutorId) -> bool {
        let group = self
            .members
            .get(&executor)
            .and_then(|member| member.group.as_ref());
        let ready = group.and_then(|group| self.ready.get_mut(group));
        ready.is_some_and(|ready| ready.remove(&executor))
    }

    /// Assigns ready executors to a request until it is satisfied, none is left, or the user's
    /// limit is reached.
    fn serve(&mut self, id: HireId) {
        while let Some(Hire { request: ask, .. }) = self.hires.get_mut(&id) {
            let held = self.held.get(&ask.user).copied().unwrap_or(0);
            let can_hire = ask.count > 0 && ask.limit.is_none_or(|limit| held < limit);
            let ready = self.ready.get_mut(&ask.group).filter(|_| can_hire);
            let Some(executor) = ready.and_then(BTreeSet::pop_first) else {
                break;
            };
            ask.count -= 1;
            if ask.count == 0 {
                self.queue.remove(&id);
            }
            self.connected.remove(&executor);
            self.assign(executor, id);
            self.report(EngineReport::Busy(executor));
            self.steps.push(Step::Start(id, executor));
        }
    }

    /// Handles a reconnected client's attempt to reclaim an executor.
    fn reclaim(&mut self, now: Time, id: HireId, user: &Name, executor: ExecutorId) {
        let member = self.members.entry(executor).or_insert(Member {
            group: None,
            state: State::Adopted,
        });
        let is_seen = member.group.is_some();
        match &member.state {
            State::Adopted => {}
            State::Hired { user: holder, .. } if holder == user => self.unassign(executor),
            _ => return self.steps.push(Step::Tell(id, missing_notice(executor))),
        }
        self.assign(executor, id);
        match is_seen {
            true => self.timers.remove(&executor),
            false => self.timers.insert(executor, (now, ABSENT_TIMEOUT)),
        };
        self.steps.push(Step::Kept(id, executor));
        self.process_drain(executor);
    }

    fn assign(&mut self, executor: ExecutorId, id: HireId) {
        if let Some((hire, member)) = self.hires.get_mut(&id).zip(self.members.get_mut(&executor)) {
            hire.executors.insert(executor);
            let user = hire.request.user.clone();
            *self.held.entry(user.clone()).or_default() += 1;
            let hire = Some(id);
            member.state = State::Hired { user, hire };
        }
    }

    /// Marks an executor as being deleted, and removes it from the user and request that held it.
    fn unassign(&mut self, executor: ExecutorId) {
        let state = self.state_mut(executor);
        let before = state.map(|state| std::mem::replace(state, State::Deleting));
        let Some(State::Hired { user, hire }) = before else {
            return;
        };
        self.held.entry(user).and_modify(|held| *held -= 1);
        if let Some(id) = hire {
            if let Some(hire) = self.hires.get_mut(&id) {
                hire.executors.remove(&executor);
            }
            self.finish_if_done(id);
        }
    }

    /// Completes a request if it needs no more executors and holds none.
    fn finish_if_done(&mut self, id: HireId) {
        let is_done = |hire: &Hire| hire.request.count == 0 && hire.executors.is_empty();
        if self.hires.get(&id).is_some_and(is_done) {
            self.hires.remove(&id);
            self.steps.push(Step::Done(id));
        }
    }

    /// Acts on a pending drain notice, if any: a waiting executor is drained immediately, and a
    /// hired one's client is notified.
    fn process_drain(&mut self, executor: ExecutorId) {
        let Some(notice) = self.drains.get(&executor) else {
            return;
        };
        match self.members.get(&executor).map(|member| &member.state) {
            Some(State::Fresh) => {
                self.mark_leaving(executor);
                self.report(EngineReport::Drained(executor));
            }
            Some(State::Hired { hire: Some(id), .. }) => {
                self.steps.push(Step::Tell(*id, notice.clone()));
            }
            _ => {}
        }
    }

    fn mark_leaving(&mut self, executor: ExecutorId) {
        self.withdraw(executor);
        self.timers.remove(&executor);
        self.unassign(executor);
    }

    fn kill(&mut self, executor: ExecutorId, reason: KillReason) {
        self.mark_leaving(executor);
        self.steps.push(Step::Kill(executor, reason));
    }

    fn on_lost(&mut self, executor: ExecutorId, notice: Notice) {
        self.drains.remove(&executor);
        self.remove_member(executor, notice);
    }

    /// Removes an executor from the pool, and forwards `notice` to the client that holds it.
    fn remove_member(&mut self, executor: ExecutorId, notice: Notice) {
        if let Some(&mut State::Hired { hire: Some(id), .. }) = self.state_mut(executor) {
            self.steps.push(Step::Tell(id, notice));
        }
        self.mark_leaving(executor);
        self.members.remove(&executor);
    }

    fn report(&mut self, report: EngineReport) {
        self.steps.push(Step::Report(report));
    }
}

/// Builds the `Lost` notice for an executor that a client tries to reclaim but the pool does not
/// have.
fn missing_notice(executor: ExecutorId) -> Notice {
    Notice::Lost {
        executor,
        cause: Cause::Missing,
        evidence: Arc::default(),
    }
}
