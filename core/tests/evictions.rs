//! The webhook's decision on an eviction.

use evenkeel_core::{
    ExecutorId, Time,
    input::Phase,
    observed::{PodView, RecordedState},
    operator::evictions::{Budget, Decision, Removal, Request, decide},
};

fn pod(recorded: RecordedState, change: fn(&mut PodView)) -> PodView {
    let mut pod = PodView::running("tasks", ExecutorId::new(1, 1), "workers");
    pod.worker.recorded = recorded;
    change(&mut pod);
    pod
}

fn budget(change: fn(&mut Budget)) -> Budget {
    let mut budget = Budget {
        is_current: true,
        ..Budget::default()
    };
    change(&mut budget);
    budget
}

fn remove(reserves: bool, removal: Removal) -> Decision {
    Decision::Remove { reserves, removal }
}

fn with_budgets(budgets: &[Budget]) -> Request<'_> {
    Request {
        budgets,
        ..Request::default()
    }
}

#[test]
fn only_a_pod_without_a_task_is_removed_without_a_drain() {
    use RecordedState::{Busy, Draining, Idle, Silent, Unknown};
    let (drain, delete) = (
        remove(false, Removal::Drain),
        remove(false, Removal::Delete),
    );
    let (forbid, admit) = (Decision::Forbid, Decision::Admit);
    for (pod, without_budget, with_spent_budget) in [
        (pod(Busy, |_| ()), drain, forbid),
        (pod(Idle, |_| ()), drain, forbid),
        (pod(Unknown, |_| ()), drain, forbid),
        (pod(Draining, |_| ()), drain, drain),
        (pod(Silent, |_| ()), delete, forbid),
        (pod(Unknown, |it| it.phase = Phase::Pending), delete, delete),
        (pod(Busy, |it| it.phase = Phase::Failed), admit, admit),
        (pod(Busy, |it| it.deleting = Some(30)), admit, admit),
        (
            pod(Busy, |it| it.worker.evicted = true),
            Decision::Wait,
            Decision::Wait,
        ),
    ] {
        assert_eq!(decide(&pod, &Request::default()), without_budget, "{pod:?}");
        assert_eq!(
            decide(&pod, &with_budgets(&[budget(|_| ())])),
            with_spent_budget,
            "{pod:?}"
        );
        let dry_run = Request {
            is_dry_run: true,
            ..Request::default()
        };
        assert!(
            !matches!(decide(&pod, &dry_run), Decision::Remove { .. }),
            "{pod:?}"
        );
    }
}

#[test]
fn budgets_apply_as_in_the_api_server() {
    let ready = pod(RecordedState::Busy, |_| ());
    let unready = pod(RecordedState::Busy, |it| it.ready = false);
    let open = budget(|it| it.disruptions_allowed = 1);
    let outdated = Budget {
        is_current: false,
        ..open
    };
    let lenient = budget(|it| it.allows_unready = true);
    for (pod, budgets, expected) in [
        (&ready, vec![open], remove(true, Removal::Drain)),
        (&ready, vec![outdated], Decision::Forbid),
        (&ready, vec![open, open], Decision::Forbid),
        (
            &ready,
            vec![budget(|it| it.is_reserved = true)],
            remove(false, Removal::Drain),
        ),
        (&ready, vec![lenient], Decision::Forbid),
        (&unready, vec![lenient], remove(false, Removal::Drain)),
        (&unready, vec![budget(|_| ())], Decision::Forbid),
    ] {
        assert_eq!(
            decide(pod, &with_budgets(&budgets)),
            expected,
            "{budgets:?}"
        );
    }
}

#[test]
fn only_evictions_from_nodes_that_stay_are_paced() {
    let (busy, drain) = (
        pod(RecordedState::Busy, |_| ()),
        remove(false, Removal::Drain),
    );
    let evictions = [Time(0), Time(1000)];
    for (now, replicas, node_stays, expected) in [
        (59_000, 8, true, Decision::Postpone),
        (59_000, 8, false, drain),
        (59_000, 12, true, drain),
        (60_000, 8, true, drain),
        (60_000, 2, true, Decision::Postpone),
    ] {
        let request = Request {
            now: Time(now),
            replicas,
            node_stays,
            evictions: &evictions,
            ..Request::default()
        };
        assert_eq!(decide(&busy, &request), expected, "{request:?}");
    }
}

#[test]
fn a_silent_worker_is_drained_if_it_may_have_taken_a_task_unasked() {
    let request = Request {
        expects_reports: true,
        ..Request::default()
    };
    let decision = decide(&pod(RecordedState::Silent, |_| ()), &request);
    assert_eq!(decision, remove(false, Removal::Drain));
}
