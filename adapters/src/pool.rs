//! POOL: which waiting executor goes to which program. No I/O and no clock: the control API and the simulator drive the same [`Pool`].
//!
//! A pool is its fleet's engine. It hears the fleet's notices, and says who is registered, idle and busy. Nothing of it is stored: a
//! driver hires only executors that it has created itself, each once, so that no crash can have one hired twice.

use evenkeel_core::{
    ExecutorId, Group, Name, Span, Time,
    input::{EngineReport, KillReason},
    output::{Cause, Notice},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// How long executors are kept for a program whose connection has closed.
pub const RETURN: Span = Span::seconds(5);
/// The same after a restart of the driver, from when it leads: programs have to find it first.
pub const ADOPTED: Span = Span::seconds(20);
/// How long a waiting executor may be without a connection, and a claimed one without being seen.
const ABSENT_TIMEOUT: Span = Span::seconds(60);

/// One request for executors. It lasts as long as its connection; earlier ones have lower numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HireId(pub u64);

/// What a program asks for.
#[derive(Clone, Debug)]
pub struct Ask {
    /// Whose program it is.
    pub user: Name,
    /// The most executors that this user may hold, over all requests.
    pub limit: Option<u64>,
    /// The group of the new executors.
    pub group: Group,
    /// How many new executors it wants.
    pub count: u64,
    /// Executors that it had hired over a connection that broke.
    pub keep: BTreeSet<ExecutorId>,
}

/// What the pool wants done, in this order.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Tell the fleet.
    Report(EngineReport),
    /// Have the fleet delete this executor.
    Kill(ExecutorId, KillReason),
    /// Send the request's arguments to this executor, and tell the program.
    Start(HireId, ExecutorId),
    /// Tell the program that this executor is still its own.
    Kept(HireId, ExecutorId),
    /// Pass this notice on to the program: one of its executors is to drain, or is lost.
    Tell(HireId, Notice),
    /// The request has had all its executors, and all have ended.
    Done(HireId),
}

#[derive(Debug)]
struct Member {
    /// None: a program claims it, and the fleet has not seen it yet.
    group: Option<Group>,
    state: State,
}

#[derive(Debug, PartialEq, Eq)]
enum State {
    /// This driver has created it, and nobody has hired it.
    Fresh,
    /// An earlier driver has created it: it may have been hired.
    Adopted,
    /// None: its program has no connection.
    Hired { user: Name, hire: Option<HireId> },
    /// It is being deleted, and nobody waits for that.
    Deleting,
}

#[derive(Debug)]
struct Hire {
    request: Ask,
    executors: BTreeSet<ExecutorId>,
}

/// The waiting and the hired executors of a fleet, and the programs that ask for them.
#[derive(Debug, Default)]
pub struct Pool {
    members: BTreeMap<ExecutorId, Member>,
    /// Executors that wait on a connection. They may call in before the fleet has seen them.
    connected: BTreeSet<ExecutorId>,
    /// Those that are fresh and connected, by group.
    ready: BTreeMap<Group, BTreeSet<ExecutorId>>,
    /// The notice of each executor that is to drain.
    drains: BTreeMap<ExecutorId, Notice>,
    /// Executors that are given up if nothing happens: since when, and after how long.
    timers: BTreeMap<ExecutorId, (Time, Span)>,
    hires: BTreeMap<HireId, Hire>,
    /// Those that still lack executors.
    queue: BTreeSet<HireId>,
    /// How many executors each user holds.
    held: BTreeMap<Name, u64>,
    last_hire_id: u64,
    steps: Vec<Step>,
}

impl Pool {
    /// Hires what can be hired, and hands out all that is to be done. Call it after each of the other functions.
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

    /// A program asks for executors.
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

    /// The connection of that request has closed.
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

    /// An executor has opened a connection, and waits on it.
    pub fn connected(&mut self, executor: ExecutorId) {
        self.connected.insert(executor);
        match self.state_mut(executor) {
            Some(State::Fresh) => self.offer(executor),
            Some(State::Adopted) => self.kill(executor, KillReason::Asked),
            // It is not asked again: what it runs by now is not to be trusted with another's arguments.
            Some(State::Hired { .. }) => {
                let reason = KillReason::Unhealthy("it did not get its arguments".into());
                self.steps.push(Step::Kill(executor, reason));
            }
            Some(State::Deleting) | None => {}
        }
    }

    /// The connection on which an executor waited has closed.
    pub fn disconnected(&mut self, now: Time, executor: ExecutorId) {
        self.connected.remove(&executor);
        if self.withdraw(executor) {
            self.timers.insert(executor, (now, ABSENT_TIMEOUT));
        }
    }

    /// Takes in a notice of the fleet; `is_pool` says which groups are pools.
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

    /// Gives up the executors whose time is over. None runs out while this driver does not lead: programs may be talking to another.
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

    /// Whether [`tick`](Self::tick) has anything to look at.
    #[must_use]
    pub fn has_timers(&self) -> bool {
        !self.timers.is_empty()
    }

    /// The user who has hired that executor.
    #[must_use]
    pub fn hirer(&self, executor: ExecutorId) -> Option<&Name> {
        match &self.members.get(&executor)?.state {
            State::Hired { user, .. } => Some(user),
            _ => None,
        }
    }

    /// How many executors can be hired now.
    #[must_use]
    pub fn ready(&self) -> usize {
        self.ready.values().map(BTreeSet::len).sum()
    }

    /// How many requests of that user still lack executors.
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
                    // The claim was to one of that id in a fleet that is no more.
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

    /// A fresh executor can be hired.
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

    /// It can't be hired any more; whether it could before.
    fn withdraw(&mut self, executor: ExecutorId) -> bool {
        let group = self
            .members
            .get(&executor)
            .and_then(|member| member.group.as_ref());
        let ready = group.and_then(|group| self.ready.get_mut(group));
        ready.is_some_and(|ready| ready.remove(&executor))
    }

    /// Gives that request what it lacks, as far as executors wait and its user's limit allows.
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

    /// A program that has come back claims an executor.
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

    /// Whoever had that executor has it no longer.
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

    /// Ends a request that has nothing more to wait for.
    fn finish_if_done(&mut self, id: HireId) {
        let is_done = |hire: &Hire| hire.request.count == 0 && hire.executors.is_empty();
        if self.hires.get(&id).is_some_and(is_done) {
            self.hires.remove(&id);
            self.steps.push(Step::Done(id));
        }
    }

    /// If that executor is to drain: one that waits has nothing to finish, and of a hired one its program is told.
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

    /// Tells the program that holds that executor of its end.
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

/// The end of an executor that a program claims, and the pool does not have.
fn missing_notice(executor: ExecutorId) -> Notice {
    Notice::Lost {
        executor,
        cause: Cause::Missing,
        evidence: Arc::default(),
    }
}
