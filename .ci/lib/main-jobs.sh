# shellcheck shell=bash
# The main job of each thing that users install, for .ci/check-artifacts and the `installs` part of .ci/before-release.

# Changes to a temporary directory outside the checkout, `$scratch`, in which no other evenkeel can stand in for the installed one.
enter_scratch_dir() {
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  cd "$scratch" || exit
  mkdir decoy
  printf '#!/bin/sh\necho "evenkeel was taken from PATH instead of from the package" >&2\nexit 1\n' >decoy/evenkeel
  chmod +x decoy/evenkeel
  export PATH=$scratch/decoy:$PATH XDG_STATE_HOME=$scratch/state
  unset EVENKEEL_BIN PYTHONPATH
}

# Prints a command to stderr and runs it, with a time limit.
show() {
  echo "+ $*" >&2
  timeout --kill-after=10 "${STEP_TIMEOUT:-900}" "$@"
}

# expect_line LINE FILE
expect_line() {
  grep -Fx -- "$1" "$2" || { cat "$2"; echo "expected the line: $1"; return 1; }
}

# run_fleet EVENKEEL: runs three local workers, each of which reports to the driver before the fleet counts it as ready.
run_fleet() {
  cat >fleet.yaml <<EOF
fleet: installed-$$
cluster: process
groups:
  workers: {target: 3, self_reporting: true, working_dir: ., command: [sh, worker.sh]}
EOF
  cat >worker.sh <<'EOF'
echo "$EVENKEEL_EXECUTOR_ID" >>started
while sleep 1; do
  curl -s --noproxy '*' -X POST -H "Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN" \
    "$EVENKEEL_URL/v1/executors/$EVENKEEL_EXECUTOR_ID/work?state=idle"
done
EOF
  rm -f started
  show "$1" run fleet.yaml --until-converged --listen "127.0.0.1:$(free_port)" </dev/null
  echo "$(sort -u started | wc -l) workers ran" >result
  expect_line "3 workers ran" result
}

# run_dask_job VENV: sums squares on two workers of an EvenkeelCluster.
run_dask_job() {
  cat >dask_job.py <<'EOF'
from dask_evenkeel import EvenkeelCluster

if __name__ == "__main__":
    with EvenkeelCluster(n_workers=2, threads_per_worker=1) as cluster, cluster.get_client() as client:
        client.wait_for_workers(2)
        print("sum of squares:", client.submit(sum, client.map(lambda x: x * x, range(100))).result())
EOF
  show "$1/bin/python" dask_job.py >result
  expect_line "sum of squares: 328350" result
}

# run_celery_worker VENV EVENKEEL: runs a Celery worker. The fleet reaches its target only if celery-evenkeel reports to the driver.
run_celery_worker() {
  cat >tasks.py <<'EOF'
import celery
import celery_evenkeel

app = celery.Celery(broker="memory://")
celery_evenkeel.install(app)
EOF
  cat >celery.yaml <<EOF
fleet: celery-$$
cluster: process
groups:
  workers: {target: 1, self_reporting: true, working_dir: ., command: [$PWD/$1/bin/celery, -A, tasks, worker, --pool, solo]}
EOF
  show "$2" run celery.yaml --until-converged --listen "127.0.0.1:$(free_port)" </dev/null
}

free_port() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
