//! Unit tests of the pool: queueing, hiring and sizing, without I/O.

use super::{executors::lost_notice, *};
use evenkeel_core::{config::PoolSize, input::KillReason, output::Cause};
use std::sync::Arc;

fn id(sequence: u32) -> ExecutorId {
    ExecutorId::new(1, sequence)
}

fn python(version: &str) -> Versions {
    Arc::new([("python".to_owned(), version.to_owned())].into())
}

fn ask(user: &str, count: u64) -> Ask {
    Ask {
        user: user.into(),
        limit: None,
        group: "g".into(),
        count,
        keep: BTreeSet::new(),
    }
}

fn keep(user: &str, sequence: u32) -> Ask {
    let keep = [id(sequence)].into();
    Ask {
        keep,
        ..ask(user, 0)
    }
}

fn resumable(key: &str) -> Terms {
    Terms {
        key: Some(key.into()),
        ..Terms::default()
    }
}

/// A pool with the single group `g`, whose executors have Python 3.12.
struct Harness {
    pool: Pool,
    now: Time,
    group: GroupView,
    confirms: bool,
}

impl Harness {
    fn new(waiting: u32) -> Self {
        let mut harness = Self {
            pool: Pool::default(),
            now: Time(0),
            group: GroupView {
                target: waiting.into(),
                ..GroupView::default()
            },
            confirms: false,
        };
        harness.wait(0);
        (1..=waiting).for_each(|sequence| harness.add(sequence));
        harness
    }

    fn started(&mut self, sequence: u32, adopted: bool) {
        let notice = Notice::Started {
            executor: id(sequence),
            group: "g".into(),
            node: None,
            ip: None,
            adopted,
        };
        self.pool.hear(self.now, &notice, |_| true);
    }

    fn stand_by(&mut self, sequence: u32) {
        let (versions, confirms) = (python("3.12"), self.confirms);
        let standby = Standby { versions, confirms };
        self.pool.stand_by(id(sequence), standby);
    }

    fn add(&mut self, sequence: u32) {
        self.started(sequence, false);
        self.stand_by(sequence);
    }

    fn exit(&mut self, sequence: u32) {
        let notice = lost_notice(id(sequence), Cause::Completed);
        self.pool.hear(self.now, &notice, |_| true);
    }

    fn ask(&mut self, ask: Ask, terms: Terms) -> HireId {
        self.pool.ask_with(self.now, ask, terms)
    }

    fn wait(&mut self, seconds: u64) {
        self.now = self.now.after(Span::seconds(seconds));
        let fleet = FleetView {
            may_scale: true,
            groups: [("g".into(), self.group.clone())].into(),
        };
        self.pool.observe(self.now, fleet);
        self.pool.tick(self.now, true);
    }

    /// Asserts the pending steps other than reports. A step is written as its name, its request's
    /// number and its executor's.
    #[track_caller]
    fn expect(&mut self, expected: &str) {
        let steps = self.pool.steps().into_iter().filter_map(|step| {
            let name = format!("{step:?}");
            let name = name.split('(').next().unwrap_or_default().to_owned();
            Some(match step {
                Step::Report(_) => return None,
                Step::Kill(executor, KillReason::Asked | KillReason::Unhealthy(_)) => {
                    format!("Kill {}", executor.sequence)
                }
                Step::Scale(_, target) => {
                    self.group.target = target;
                    format!("Scale {target}")
                }
                Step::Reserved(hire, executor, _)
                | Step::Start(hire, executor)
                | Step::Send(hire, executor)
                | Step::Confirmed(hire, executor)
                | Step::Kept(hire, executor)
                | Step::Requeued(hire, executor) => {
                    format!("{name} #{} {}", hire.0, executor.sequence)
                }
                Step::Tell(hire, Notice::Lost { cause, .. }) => {
                    format!("Lost #{} {cause:?}", hire.0)
                }
                Step::Ended(hire, _, reason) => format!("Ended #{} {reason:?}", hire.0),
                Step::Waiting(hire, wait) => {
                    format!("Waiting #{} {:?} {}", hire.0, wait.reason, wait.place)
                }
                Step::Refused(hire, Refusal::VersionMismatch(_)) => format!("Mismatch #{}", hire.0),
                Step::Refused(hire, refusal) => format!("Refused #{} {refusal:?}", hire.0),
                Step::Tell(hire, _) | Step::Done(hire) | Step::Close(hire) => {
                    format!("{name} #{}", hire.0)
                }
            })
        });
        assert_eq!(steps.collect::<Vec<_>>().join(", "), expected);
    }
}

#[test]
fn user_who_holds_least_is_served_first() {
    let mut h = Harness::new(2);
    h.ask(ask("ada", 20), Terms::default());
    h.expect("Start #1 1, Start #1 2");
    h.ask(ask("bob", 3), Terms::default());
    (3..=6).for_each(|sequence| h.add(sequence));
    h.expect("Start #2 3, Start #2 4, Start #1 5, Start #2 6");
}

#[test]
fn users_take_turns_on_a_single_executor() {
    let mut h = Harness::new(1);
    h.ask(ask("ada", 20), Terms::default());
    h.ask(ask("bob", 1), Terms::default());
    h.expect("Start #1 1");
    h.exit(1);
    h.add(2);
    h.expect("Lost #1 Completed, Start #2 2");
}

#[test]
fn revocation_ends_requests_and_executors() {
    let mut h = Harness::new(2);
    h.ask(ask("bob", 50), Terms::default());
    h.expect("Start #1 1, Start #1 2");
    h.pool.revoke("bob");
    h.pool.revoke("bob");
    h.add(3);
    h.expect("Refused #1 Revoked, Kill 1, Kill 2");
    h.exit(1);
    h.exit(2);
    h.expect("Ended #1 Revoked, Ended #1 Revoked, Done #1");
    assert!(h.pool.users().is_empty());
}

#[test]
fn executor_of_a_user_who_cannot_reconnect_is_killed() {
    let mut h = Harness::new(0);
    h.started(1, true);
    h.wait(19);
    h.expect("");
    h.wait(1);
    h.expect("Kill 1");
    h.ask(keep("ada", 1), resumable("a"));
    h.expect("Kept #1 1, Ended #1 Abandoned, Done #1");
}

#[test]
fn changed_limit_applies_to_open_requests() {
    let mut h = Harness::new(1);
    h.ask(ask("ada", 3), Terms::default());
    h.expect("Start #1 1");
    h.pool.set_limit("ada", Some(1));
    h.add(2);
    h.expect("");
    h.pool.set_limit("ada", Some(2));
    h.expect("Start #1 2");
}

#[test]
fn arguments_are_sent_only_after_the_client_has_the_receipt() {
    let mut h = Harness::new(2);
    h.ask(ask("ada", 1), resumable("a"));
    h.expect("Reserved #1 1");
    // The notice was lost, so the client asks again without the receipt.
    let hire = h.ask(ask("ada", 1), resumable("a"));
    h.expect("Close #1, Kill 1, Reserved #2 2");
    h.pool.start(id(1));
    h.pool.hung_up(h.now, hire);
    h.ask(keep("ada", 2), resumable("a"));
    h.pool.start(id(2));
    h.expect("Kept #3 2, Start #3 2");
}

#[test]
fn new_driver_requeues_only_executors_that_never_started() {
    for is_client_first in [false, true] {
        let mut h = Harness::new(0);
        h.started(1, true);
        if is_client_first {
            h.ask(keep("ada", 1), resumable("a"));
            h.expect("Kept #1 1");
            h.stand_by(1);
            h.expect("Requeued #1 1, Kill 1");
            h.exit(1);
        } else {
            h.stand_by(1);
            h.exit(1);
            h.ask(keep("ada", 1), resumable("a"));
            h.expect("Kill 1, Requeued #1 1");
        }
        h.add(2);
        h.expect("Reserved #1 2");
    }
}

#[test]
fn kill_before_the_adoption_is_repeated() {
    let mut h = Harness::new(0);
    let hire = h.ask(keep("ada", 1), Terms::default());
    h.ask(keep("bob", 2), Terms::default());
    h.expect("Kept #1 1, Kept #2 2");
    h.pool.hung_up(h.now, hire);
    h.stand_by(1);
    h.pool.revoke("bob");
    h.expect("Kill 1, Refused #2 Revoked, Kill 2");
    h.started(1, true);
    h.started(2, true);
    h.expect("Kill 1, Kill 2");
}

#[test]
fn end_during_an_outage_is_reported_to_the_hirer_alone() {
    let mut h = Harness::new(1);
    h.exit(7);
    h.ask(keep("ada", 7), resumable("a"));
    h.expect("Kept #1 7, Lost #1 Completed, Done #1");
    let hire = h.ask(ask("ada", 1), Terms::default());
    h.expect("Start #2 1");
    h.pool.hung_up(h.now, hire);
    h.exit(1);
    h.ask(keep("bob", 1), Terms::default());
    h.ask(keep("ada", 1), Terms::default());
    h.expect("Lost #3 Missing, Done #3, Kept #4 1, Lost #4 Completed, Done #4");
}

#[test]
fn executor_that_does_not_confirm_is_replaced_and_may_not_run() {
    let mut h = Harness::new(0);
    h.confirms = true;
    (1..=3).for_each(|sequence| h.add(sequence));
    h.ask(ask("ada", 1), Terms::default());
    h.expect("Send #1 1");
    h.wait(5);
    h.expect("Kill 1, Send #1 2");
    assert!(!h.pool.confirm(id(1)));
    h.exit(2);
    h.expect("Send #1 3");
    assert!(h.pool.confirm(id(3)));
    h.wait(60);
    h.expect("Confirmed #1 3");
}

#[test]
fn executor_that_is_being_deleted_is_not_hired() {
    let mut h = Harness::new(3);
    h.pool.remove_leaving(|executor| executor == id(1));
    h.ask(ask("ada", 1), resumable("a"));
    h.expect("Reserved #1 2");
    h.pool.remove_leaving(|executor| executor == id(2));
    h.expect("Requeued #1 2, Kill 2, Reserved #1 3");
}

#[test]
fn stalled_clients_stop_getting_executors() {
    let mut h = Harness::new(1);
    h.ask(ask("ada", 9), resumable("a"));
    h.expect("Reserved #1 1");
    h.wait(20);
    h.add(2);
    h.expect("Close #1, Kill 1");

    let hire = h.ask(ask("bob", 99), Terms::default());
    for sequence in 2..18 {
        assert!(h.pool.steps().contains(&Step::Start(hire, id(sequence))));
        h.exit(sequence);
        h.add(sequence + 1);
    }
    h.expect("Lost #2 Completed");
    h.pool.end_was_read(hire);
    h.expect("Start #2 18");
}

#[test]
fn waiting_clients_learn_reason_and_place() {
    let mut h = Harness::new(1);
    let limit = Some(1);
    let ada = || Ask {
        limit,
        ..ask("ada", 1)
    };
    h.ask(ada(), Terms::default());
    h.expect("Start #1 1");
    h.ask(ada(), resumable("a"));
    let timeout = Some(Span::seconds(5));
    let terms = resumable("b");
    h.ask(ask("bob", 1), Terms { timeout, ..terms });
    h.wait(1);
    h.expect("Waiting #3 Busy 1, Waiting #2 Limit(1) 2");
    h.wait(1);
    h.expect("");
    (h.group.target, h.group.obstacle) = (2, Some(WaitReason::Halted));
    h.wait(1);
    h.expect("Waiting #3 Halted 1");
    h.group.target = 0;
    h.wait(1);
    h.expect("Waiting #3 Empty 1");
    h.wait(1);
    h.expect("Refused #3 Timeout, Done #3, Waiting #2 Limit(1) 1");
    h.pool.observe(h.now, FleetView::default());
    h.expect("Refused #2 PoolRemoved, Done #2");
}

#[test]
fn version_mismatch_costs_no_executor() {
    let mut h = Harness::new(0);
    let with = |versions| Terms {
        versions,
        ..Terms::default()
    };
    h.ask(ask("ada", 1), with(python("3.11")));
    h.add(1);
    h.expect("");
    h.wait(0);
    h.expect("Mismatch #1, Done #1");
    let mismatch = h.pool.version_mismatch(&"g".into(), &python("3.11"));
    let expected = "the pool's executors have python 3.12, but the client has 3.11";
    assert_eq!(mismatch.as_deref(), Some(expected));
    // The executor states no version of Dask.
    let dask = [("dask".to_owned(), "1".to_owned())];
    h.ask(ask("ada", 1), with(Arc::new(dask.into())));
    h.expect("Start #2 1");
}

#[test]
fn hire_ends_at_its_time_limit() {
    let mut h = Harness::new(1);
    h.group.max_hire = Some(Span::seconds(60));
    h.wait(100);
    h.ask(ask("ada", 1), Terms::default());
    h.expect("Start #1 1");
    h.wait(59);
    h.expect("");
    h.wait(1);
    h.wait(1);
    h.exit(1);
    let reason = EndReason::TimeLimit(Span::seconds(60));
    h.expect(&format!("Kill 1, Ended #1 {reason:?}, Done #1"));
}

#[test]
fn target_follows_the_demand_that_limits_allow() {
    let mut h = Harness::new(2);
    h.group.size = Some(PoolSize::new(2, 8));
    let limit = Some(3);
    let ada = ask("ada", 100);
    h.ask(Ask { limit, ..ada }, Terms::default());
    h.expect("Start #1 1, Start #1 2");
    h.wait(0);
    h.expect("Scale 5");
    let bob = h.ask(ask("bob", u64::MAX), Terms::default());
    h.wait(0);
    h.expect("Scale 8");
    h.pool.hung_up(h.now, bob);
    h.wait(0);
    h.wait(9);
    h.expect("");
    h.wait(1);
    h.expect("Scale 5");
    h.group.size = Some(PoolSize::new(2, 4));
    h.wait(0);
    h.expect("Scale 4");
}

#[test]
fn statistics_count_waits_and_executor_time() {
    let mut h = Harness::new(1);
    h.ask(ask("ada", 3), Terms::default());
    h.expect("Start #1 1");
    h.wait(4);
    h.exit(1);
    h.add(2);
    h.expect("Lost #1 Completed, Start #1 2");
    h.wait(3);
    let stats = h.pool.stats(h.now);
    let group = PoolGroupStats {
        waiting: 0,
        hired: 1,
        queued: 1,
        queued_requests: 1,
        longest_wait_ms: 7000,
        hires: 2,
        wait_ms: 4000,
    };
    let user = PoolUserStats {
        hired: 1,
        queued: 1,
        hires: 2,
        executor_ms: 7000,
    };
    assert_eq!((&stats.groups["g"], &stats.users["ada"]), (&group, &user));
}

#[test]
fn executor_that_never_contacts_the_pool_is_reported_once() {
    let mut h = Harness::new(0);
    h.group.target = 2;
    h.started(1, false);
    h.started(2, false);
    assert!(h.pool.is_active());
    h.ask(ask("ada", 2), resumable("a"));
    h.wait(59);
    h.expect("Waiting #1 Starting 1");
    assert!(h.pool.take_silent().is_empty());
    h.exit(2);
    h.wait(1);
    assert_eq!(h.pool.take_silent(), [id(1)]);
    h.wait(1);
    assert!(h.pool.take_silent().is_empty());
    h.expect("Waiting #1 Silent 1");
    h.stand_by(1);
    h.expect("Reserved #1 1");
    h.wait(1);
    h.expect("Waiting #1 Starting 1");
}
