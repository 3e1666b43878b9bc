"""Tests that workers exit with their program, however it terminates."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from conftest import TIMEOUT, until
from dask_evenkeel.directory import remove_stale_directories

PROGRAM = """
import os, sys, time
from dask_evenkeel import EvenkeelCluster
def work(busy):
    while busy: pass
if __name__ == "__main__":
    cluster = EvenkeelCluster(2, threads_per_worker=1, scheduler_options={"dashboard_address": ":0"})
    client = cluster.get_client()
    pids = list(client.run(os.getpid).values())
    busy = sys.argv[1] == "busy"
    work = [client.submit(work, busy, workers=[address], pure=False) for address in list(cluster.scheduler.workers)]
    while not all(w.executing for w in cluster.scheduler.workers.values()) if busy else not all(f.done() for f in work):
        time.sleep(0.02)
    if os.fork() == 0:  # the child inherits this program's file descriptors
        time.sleep(60)
        os._exit(0)
    print(*pids, cluster._run.process.pid, cluster._directory.path, flush=True)
    if sys.argv[2] == "stays":
        time.sleep(600)
"""


def proc_stat(pid: str) -> list[str]:
    """Returns the fields of /proc/PID/stat after the command name: state, parent PID, and so on."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def is_running(pid: str) -> bool:
    try:
        return proc_stat(pid)[0] != "Z"
    except OSError:
        return False


@pytest.mark.parametrize(("work", "evenkeel"), [("idle", "survives"), ("busy", "survives"), ("busy", "is killed too")])
def test_killed_program_leaves_no_processes(
    work: str, evenkeel: str, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Use a private TMPDIR, so that clusters of concurrent tests don't clean up the directory. The name is short because the path
    # of a Unix socket in it has a length limit.
    tmp_path = tmp_path_factory.mktemp("t")
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    program = tmp_path / "program.py"
    # Without Evenkeel, workers exit only when their scheduler connection closes, and a forked child would keep it open.
    program.write_text(PROGRAM if evenkeel == "survives" else PROGRAM.replace("os.fork() == 0", "False"))
    notebook = subprocess.Popen(
        [sys.executable, str(program), work, "stays"], stdout=subprocess.PIPE, text=True, start_new_session=True
    )
    try:
        assert notebook.stdout
        *pids, directory = notebook.stdout.readline().split()
        assert len(pids) == 3
        assert all(is_running(pid) for pid in pids)
        parents = [proc_stat(pid)[1] for pid in pids[:2]]  # the supervisors, which record exit statuses in the directory
        if evenkeel == "is killed too":
            os.kill(int(pids[-1]), signal.SIGKILL)
        notebook.kill()
        until(lambda: not any(is_running(pid) for pid in pids + parents), timeout=5)
        assert Path(directory).exists()
    finally:
        os.killpg(notebook.pid, signal.SIGKILL)

    def is_cleaned_up() -> bool:
        remove_stale_directories()
        return not Path(directory).exists()

    until(is_cleaned_up)


def test_normal_exit_removes_processes_and_directory(tmp_path: Path) -> None:
    program = tmp_path / "program.py"
    program.write_text(PROGRAM.replace("os.fork() == 0", "False"))
    done = subprocess.run([sys.executable, str(program), "idle", "ends"], capture_output=True, text=True, timeout=2 * TIMEOUT)
    *pids, directory = done.stdout.split()
    assert done.returncode == 0, done.stderr
    assert not any(is_running(pid) for pid in pids)
    assert not Path(directory).exists()
    assert directory.startswith(tempfile.gettempdir())
