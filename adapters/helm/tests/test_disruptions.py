"""Keeps real Celery workers under load while their operator, their Fleet and their broker are disrupted.

The workers' grace period is 1 s, so deleting a busy pod would kill its task.
"""

from celery_workers import Queue, redis_server
from cluster import RELEASE, apply, fleet, get, leader, manifest, pods, sh, until, wait_for

BROKER_PORT = 6380


def keep_busy_until(queues, what, check):
    def submit_and_check():
        for queue in queues:
            for _ in range(3 - queue.broker.llen("celery")):
                queue.submit(f"task-{len(queue.submitted)}", seconds=2)
        return check()

    until(what, submit_and_check)


def roll_out(queue, version):
    """Replaces all workers under load, which works only if their reports are accepted."""
    old = set(pods("tasks"))
    apply(fleet("tasks", queue.worker_pod(grace_seconds=1, version=version), replicas=2, roll={"maxSurge": 2}))
    keep_busy_until([queue], f"version {version} has replaced the workers", lambda: not old & set(pods("tasks")))


def test_no_task_is_lost_or_repeated_through_failover_forced_upgrade_and_restore(tmp_path):
    sh(f"helm upgrade evenkeel {RELEASE} --set replicas=2")
    with redis_server(tmp_path):
        queue = Queue()
        roll_out(queue, "1")
        queue.start("long")
        long_lived = queue.pod_of("long")

        def disrupt(what, script, replicas):
            """Scales the Fleet after the disruption. An operator that took a busy worker for idle would delete it."""
            finished = len(queue.counts("finished"))
            keep_busy_until([queue], f"tasks run before {what}", lambda: len(queue.counts("finished")) > finished)
            sh(script)
            apply(fleet("tasks", queue.worker_pod(grace_seconds=1), replicas=replicas))
            keep_busy_until(
                [queue], f"the Fleet scales after {what}", lambda: get("fleet tasks")["status"].get("readyReplicas") == replicas
            )
            wait_for("Reporting", "tasks")
            assert long_lived in pods("tasks")

        disrupt("the failover", f"kill -9 $(processes {leader()['metadata']['name']} operator)", 3)
        disrupt(
            "the forced upgrade",
            f"helm upgrade evenkeel {RELEASE} --set replicas=1,metrics=false --force-replace --server-side=false",
            2,
        )
        disrupt("the restore", "kubectl delete fleet tasks --cascade=orphan", 3)
        sh("kubectl scale fleet/tasks --replicas=0")
        keep_busy_until([queue], "only the long task's worker is left", lambda: pods("tasks") == [long_lived])
        queue.finish("long")
        until("that worker is gone", lambda: not pods("tasks"))
        sh("kubectl scale fleet/tasks --replicas=2")
        queue.finish(*queue.submitted)
        queue.assert_each_task_ran_once()
    print(f"{len(queue.submitted)} tasks ran exactly once")
    sh(f"helm upgrade evenkeel {RELEASE} --set metrics=true --force-conflicts --server-side=true")


def test_broker_restart_repeats_no_more_tasks_than_in_a_deployment(tmp_path):
    with redis_server(tmp_path):
        queues = ours, theirs = Queue(0, BROKER_PORT), Queue(1, BROKER_PORT)
        labels = {"app": "plain"}
        template = {"metadata": {"labels": labels}, "spec": theirs.worker_pod(grace_seconds=1)}
        with redis_server(tmp_path, BROKER_PORT):
            apply(
                manifest(
                    "apps/v1",
                    "Deployment",
                    "plain",
                    spec={"replicas": 2, "selector": {"matchLabels": labels}, "template": template},
                )
            )
            roll_out(ours, "1")
            for queue in queues:
                queue.start("long")
            keep_busy_until(queues, "short tasks run too", lambda: all(queue.counts("finished") for queue in queues))
            ours.broker.shutdown(save=True)
        with redis_server(tmp_path, BROKER_PORT):
            # Celery 5.7 reconnects only after its running tasks have finished, with or without Evenkeel.
            for queue in queues:
                queue.finish("long")
            submitted = len(ours.submitted)
            keep_busy_until(queues, "the workers have reconnected", lambda: len(ours.submitted) > submitted + 5)
            for queue in queues:
                queue.finish(*queue.submitted)
            roll_out(ours, "2")
            ours.finish(*ours.submitted)
            sh("kubectl scale fleet/tasks --replicas=0; kubectl delete deployment plain --cascade=foreground")
            until("no worker stays busy", lambda: not pods("tasks"), timeout=60)
        repeats = [queue.counts("started").total() - len(queue.submitted) for queue in queues]
        for name, queue, count in zip(["Fleet", "Deployment"], queues, repeats, strict=True):
            print(f"the {name} repeated {count} of {len(queue.submitted)} tasks")
        assert ours.counts("started") == ours.counts("finished")
        # Only chance decides whether a short task is unacknowledged at the restart.
        assert repeats[0] <= repeats[1] + 1
