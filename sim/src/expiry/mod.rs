//! Simulates the owner that expires (LIVE-3): the production decisions of `evenkeel_api::expiry`,
//! against a model of the Job controller, the TTL controller and the garbage collector.
//!
//! - **O1**: 10 minutes after the last driver is gone, no executor, anchor or timer remains. A driver
//!   whose renewals have failed three times since its last success is exempt.
//! - **O2**: no executor is deleted while its driver runs, after a driver has left it, or if the next
//!   driver starts within 8 minutes.
//!
//! Drivers run outside the cluster or in pods, with or without an owner. They crash at any request,
//! leave, or end their fleet. Requests fail, lose their response, or take effect up to a minute late.
//! The control plane is down for up to three hours. Jobs are forbidden, limited by a quota,
//! suspended, or blocked by a webhook that is down or hangs, or all requests for them fail or hang.
//! A call that takes too long is canceled, as in the runtime.
//!
//! The model has one driver at a time, because the lease ensures that. It leaves out an outage that
//! begins before the driver has recovered from the previous one, which can cost the executors.

mod server;

use self::server::{Client, Obstacle, Server};
use crate::{invariants::Violation, operator::RunResult};
use evenkeel::core::{Time, input::Failure};
use evenkeel_api::{
    expiry::{self, LifetimeError, RENEW_INTERVAL, RenewalState},
    pod::OwnerReference,
};
use fastrand::Rng;
use std::{
    cell::RefCell,
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
};

/// The documented times, in seconds.
const RETURN_WITHIN: u64 = 8 * 60;
const GONE_AFTER: u64 = 10 * 60;
/// The time that late requests and the controllers may add.
const SLACK: u64 = 90;
/// The runtime's delay after a failure.
const RETRY_DELAY: u64 = 5;
/// The time after which the runtime cancels a call, with the default `lease_duration`.
const CALL_TIMEOUT: u64 = 15;
/// The number of failed renewals after which a driver may go without a timer.
const MAX_FAILURES: u32 = 3;

/// The lifetime that a driver requests for its executors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    Expire,
    Outlive,
    End,
}

/// A call in progress. It returns the anchor and whether all is well, if the goal is `Expire`.
type Call = Pin<Box<dyn Future<Output = Result<Option<(OwnerReference, bool)>, LifetimeError>>>>;

struct Driver {
    goal: Goal,
    pod: Option<OwnerReference>,
    /// Whether a call has succeeded since the goal was set.
    is_done: bool,
    takes_over: bool,
    state: Rc<RefCell<RenewalState>>,
    /// The number of failed calls since the last one without a problem.
    failures: u32,
    /// The call in progress, and when it began.
    call: Option<(Call, u64)>,
    next_call_at: u64,
}

struct Simulation {
    rng: Rng,
    server: Rc<RefCell<Server>>,
    driver: Option<Driver>,
    /// The UID of the anchor that owns the executors, if there are any.
    executors: Option<String>,
    /// Whether O2 applies.
    is_protected: bool,
    /// When the driver last renewed without a problem.
    renewed_at: u64,
    result: RunResult,
    with_timeline: bool,
}

/// Generates a history of drivers and faults from `seed`, and runs it.
#[must_use]
pub fn run(seed: u64, with_timeline: bool) -> RunResult {
    let mut simulation = Simulation {
        rng: Rng::with_seed(seed),
        server: Rc::new(RefCell::new(Server::new(!seed))),
        driver: None,
        executors: None,
        is_protected: true,
        renewed_at: 0,
        result: RunResult::default(),
        with_timeline,
    };
    simulation.start_driver(Goal::Expire);
    for _ in 0..4 {
        simulation.run_episode();
    }
    simulation.result
}

impl Simulation {
    fn now(&self) -> u64 {
        self.server.borrow().now
    }

    fn note(&mut self, what: &'static str) {
        *self.result.counts.entry(what).or_default() += 1;
        if self.with_timeline {
            let line = format!("{} s: {what}", self.now());
            self.result.timeline.push(line);
        }
    }

    fn fail(&mut self, invariant: &'static str, what: String) {
        let at = Time(self.now() * 1000);
        let violation = Violation {
            invariant,
            at,
            what,
        };
        self.result.violation.get_or_insert(violation);
    }

    fn run_episode(&mut self) {
        self.server.borrow_mut().faults_left = self.rng.u8(0..4);
        let calm = self.rng.u64(0..150);
        self.wait(calm);
        match self.rng.u8(0..6) {
            0 => self.outage(),
            1 => self.obstacle(),
            2 => self.crash_and_return(),
            3 => self.crash_for_good(),
            4 => self.leave(),
            _ => self.end(),
        }
    }

    fn outage(&mut self) {
        self.note("outage");
        let longest = [120, 900, 3 * 3600][self.rng.usize(0..3)];
        let seconds = self.rng.u64(1..longest);
        // Nothing happens in the cluster meanwhile.
        self.server.borrow_mut().now += seconds;
        self.wait(GONE_AFTER);
    }

    fn obstacle(&mut self) {
        let (obstacle, what) = Obstacle::ALL[self.rng.usize(0..Obstacle::ALL.len())];
        self.note(what);
        self.server.borrow_mut().obstacle = Some(obstacle);
        self.outage();
        self.wait(SLACK);
        self.server.borrow_mut().obstacle = None;
        let lifted_at = self.now();
        self.wait(150);
        if self.renewed_at < lifted_at {
            self.fail("O1", "the driver has no timer again".to_owned());
        }
    }

    fn crash_and_return(&mut self) {
        self.note("crash");
        let old_pod = self.driver.take().and_then(|driver| driver.pod);
        let absence = [self.rng.u64(0..RETURN_WITHIN), RETURN_WITHIN][self.rng.usize(0..2)];
        self.wait(absence);
        let goal = [Goal::Expire, Goal::Expire, Goal::Outlive][self.rng.usize(0..3)];
        self.start_driver(goal);
        self.wait(SLACK);
        if let Some(pod) = old_pod {
            self.note("old pod deleted");
            self.server.borrow_mut().pods.remove(&pod.uid);
        }
        self.wait(GONE_AFTER);
        if goal == Goal::Outlive {
            self.note("adopted without an owner");
            self.start_driver(Goal::Expire);
        }
    }

    fn crash_for_good(&mut self) {
        // A short outage makes the driver replace its timer, and it may crash at any step of that.
        if self.rng.bool() {
            self.server.borrow_mut().now += 200;
            let seconds = self.rng.u64(0..30);
            self.wait(seconds);
        }
        self.note("crash for good");
        let driver = self.driver.take();
        let is_exempt = driver.is_some_and(|it| it.failures >= MAX_FAILURES);
        self.is_protected = false;
        self.wait(GONE_AFTER + SLACK);
        let remains = self.server.borrow().describe_objects();
        if let Some(remains) = remains.filter(|_| !is_exempt) {
            self.fail("O1", format!("{remains} without a driver"));
        }
        self.is_protected = true;
        self.start_driver(Goal::Expire);
    }

    fn leave(&mut self) {
        self.note("leave");
        self.set_goal(Goal::Outlive);
        self.wait_until_done();
        if let Some(pod) = self.driver.take().and_then(|driver| driver.pod) {
            self.server.borrow_mut().pods.remove(&pod.uid);
        }
        self.wait(GONE_AFTER + SLACK);
        self.start_driver(Goal::Expire);
    }

    /// The driver does not repeat a failed removal, and the next one starts at once.
    fn end(&mut self) {
        self.note("end");
        self.executors = None;
        self.set_goal(Goal::End);
        self.wait_until_done();
        self.start_driver(Goal::Expire);
    }

    fn start_driver(&mut self, goal: Goal) {
        let pod = self.rng.bool().then(|| self.server.borrow_mut().add_pod());
        self.driver = Some(Driver {
            goal,
            pod,
            is_done: false,
            takes_over: true,
            state: Rc::default(),
            failures: 0,
            call: None,
            next_call_at: 0,
        });
        self.wait_until_done();
    }

    fn set_goal(&mut self, goal: Goal) {
        if let Some(driver) = &mut self.driver {
            (driver.goal, driver.is_done) = (goal, false);
            (driver.call, driver.next_call_at) = (None, 0);
        }
    }

    fn wait_until_done(&mut self) {
        for _ in 0..GONE_AFTER {
            if self.driver.as_ref().is_none_or(|driver| driver.is_done) {
                return;
            }
            self.wait(1);
        }
        self.fail("O2", "the driver makes no progress".to_owned());
    }

    fn wait(&mut self, seconds: u64) {
        for _ in 0..seconds {
            self.server.borrow_mut().tick();
            self.run_driver();
            let is_gone = |uid: &mut String| !self.server.borrow().has_anchor(uid);
            if self.executors.take_if(is_gone).is_some() {
                self.note("executors deleted");
                if self.is_protected {
                    self.fail("O2", "the executors were garbage-collected".to_owned());
                }
            }
        }
    }

    /// Lets the driver send one request, on the runtime's schedule.
    #[allow(
        clippy::await_holding_refcell_ref,
        reason = "a driver has one call at a time"
    )]
    fn run_driver(&mut self) {
        let now = self.now();
        let Some(driver) = self.driver.as_mut().filter(|it| it.next_call_at <= now) else {
            return;
        };
        let (call, began_at) = driver.call.get_or_insert_with(|| {
            let (client, pod) = (Client(self.server.clone()), driver.pod.clone());
            let (goal, takes_over, state) = (driver.goal, driver.takes_over, driver.state.clone());
            let call = async move {
                let mut state = state.borrow_mut();
                match goal {
                    Goal::Expire => expiry::renew(&client, &mut state, pod.as_ref(), takes_over)
                        .await
                        .map(|it| Some((it.anchor, it.problem.is_none()))),
                    Goal::Outlive => expiry::hand_over(&client, None).await.map(|_| None),
                    Goal::End => expiry::remove(&client).await.map(|()| None),
                }
            };
            (Box::pin(call), now)
        });
        let result = match call.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(result) => result,
            Poll::Pending if now < *began_at + CALL_TIMEOUT => return,
            Poll::Pending => Err(Failure::TimedOut.into()),
        };
        driver.call = None;
        driver.is_done |= result.is_ok() || driver.goal == Goal::End;
        driver.takes_over &= result.is_err();
        match result {
            Ok(Some((_, true))) => driver.failures = 0,
            Ok(_) => {}
            Err(_) => driver.failures += 1,
        }
        driver.next_call_at = match &result {
            Ok(Some(_)) => now + RENEW_INTERVAL.as_secs(),
            Ok(None) => u64::MAX,
            Err(_) => now + RETRY_DELAY,
        };
        match result {
            Ok(Some((anchor, is_well))) => {
                self.executors.get_or_insert(anchor.uid);
                match is_well {
                    true => self.renewed_at = now,
                    false => self.note("problem reported"),
                }
            }
            Ok(None) => {}
            Err(_) => self.note("call failed"),
        }
    }
}
