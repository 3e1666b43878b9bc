"""Tests `evenkeel hire` with the package's pool executor."""

from __future__ import annotations

import os
import select
import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import IO

import pytest

from conftest import TIMEOUT, until
from dask_evenkeel import standby
from pool_driver import PoolDriver

MakePool = Callable[..., PoolDriver]


def read(stream: IO[bytes] | None, expected: bytes) -> bytes:
    """Reads from a pipe up to the end of `expected`."""
    assert stream
    data = b""
    while not data.endswith(expected):
        assert select.select([stream], [], [], TIMEOUT)[0], data
        data += (byte := stream.read(1))
        assert byte, data
    return data


def finish(job: subprocess.Popen[bytes], stdin: bytes = b"") -> tuple[int, bytes, bytes]:
    out, err = job.communicate(stdin, TIMEOUT)
    return job.returncode, out, err


@pytest.mark.parametrize(("flags", "end"), [(["--"], "\n"), (["--", "-u"], ""), (["--env=PYTHONUNBUFFERED=1", "--"], "")])
def test_prints_are_shown_while_the_job_runs(make_pool: MakePool, flags: list[str], end: str) -> None:
    job = make_pool(1).hire(*flags, "-c", f"import time; print('step 1', end={end!r}); time.sleep(600)")
    assert read(job.stdout, b"step 1") == b"step 1"
    job.send_signal(signal.SIGINT)
    assert finish(job)[0] == 130


def test_streams_are_separate_and_binary_even_if_the_job_crashes(make_pool: MakePool) -> None:
    code = "import os; os.write(1, os.read(0, 9)); os.write(2, b'\\xfe' * 50000); os.write(1, b'\\xc3'); os.kill(os.getpid(), 9)"
    status, out, err = finish(make_pool(1).hire("--stdin", "--", "-c", code), b"\x80\xffA")
    assert (status, out, err.count(b"\xfe")) == (137, b"\x80\xffA\xc3", 50000)


def test_script_and_files_are_sent(make_pool: MakePool, tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data/input").write_text("content")
    (tmp_path / "helper.py").write_text("NAME = 'helper'")
    (tmp_path / "job.py").write_text("import helper, sys; print(helper.NAME, open(sys.argv[1]).read())")
    job = make_pool(1).hire("--file=data/input", "--file=helper.py", "--", "job.py", "data/input", cwd=tmp_path)
    assert finish(job)[:2] == (0, b"helper content\n")


@pytest.mark.parametrize("seed", ["6640", "1"])
def test_owners_job_runs_as_in_a_shell(make_pool: MakePool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: str) -> None:
    monkeypatch.delenv("PYTHONHASHSEED", raising=False)
    pool = make_pool(1)
    (tmp_path / "library").mkdir()
    (tmp_path / "library/on_path.py").touch()
    (tmp_path / "beside.py").touch()
    monkeypatch.setenv("PYTHONPATH", "library", prepend=os.pathsep)
    for name, value in {"TZ": "JST-9", "TMPDIR": str(tmp_path), "PYTHONHASHSEED": seed}.items():
        monkeypatch.setenv(name, value)
    code = """
import beside, on_path, os, sys, tempfile, time
print(os.getcwd(), tempfile.gettempdir(), time.localtime(0).tm_hour, hash("key"))
print("distributed" in sys.modules, file=sys.stderr)
"""
    expected = subprocess.run([sys.executable, "-c", code], cwd=tmp_path, capture_output=True, check=True).stdout
    status, out, err = finish(pool.hire("--", "-c", code, cwd=tmp_path, user="owner"))
    assert (status, out) == (0, expected)
    assert err.endswith(b"True\n" if seed == "6640" else b"False\n"), "only another seed needs a new process"


def test_owners_file_from_elsewhere_overwrites_and_leaves_nothing(make_pool: MakePool, tmp_path: Path) -> None:
    pool, work = make_pool(1), tmp_path / "work"
    work.mkdir()
    (tmp_path / "input").write_text("sent")
    arguments = ("--file=../input", "--", "-c", "open('output', 'w').write(open('input').read())")
    assert finish(pool.hire(*arguments, cwd=work, user="owner"))[0] == 0
    assert {path.name: path.read_text() for path in work.iterdir()} == {"output": "sent"}
    (work / "input").write_text("mine")
    status, _, err = finish(pool.hire(*arguments, cwd=work, user="owner"))
    assert (status, (work / "input").read_text()) == (1, "mine")
    assert b"differs from the --file of that name" in err


def test_python_as_the_first_argument_is_explained(make_pool: MakePool) -> None:
    status, _, err = finish(make_pool(1).hire("--", "python", "-c", "pass"))
    assert status == 1
    assert b"omit `python`" in err


def test_closed_output_releases_the_executor(make_pool: MakePool) -> None:
    pool = make_pool(1)
    job = pool.hire("--", "-c", "import time\nwhile True: print('line'); time.sleep(0.05)")
    read(job.stdout, b"line\n")
    assert job.stdout
    job.stdout.close()
    assert job.wait(TIMEOUT) == 141
    until(lambda: pool.waiting() == ["1-2"])


def test_restart_loses_neither_output_nor_a_waiting_request(make_pool: MakePool, tmp_path: Path) -> None:
    pool, gate, done = make_pool(1), tmp_path / "gate", tmp_path / "done"
    code = f"""
import os, time
print("before")
while not os.path.exists({str(gate)!r}): time.sleep(0.02)
print("during", flush=True)
open({str(done)!r}, "w").close()
"""
    running = pool.hire("--", "-c", code)
    read(running.stdout, b"before\n")
    waiting = pool.hire("--", "-c", f"open({str(tmp_path / 'runs')!r}, 'a').write('ran')")
    read(waiting.stderr, b"(place 1 in the queue)\n")
    pool.crash()
    gate.touch()
    until(done.exists)
    pool.start()
    assert finish(running)[:2] == (0, b"during\n")
    assert finish(waiting)[0] == 0
    assert (tmp_path / "runs").read_text() == "ran"


def test_frozen_executor_is_skipped_and_never_runs_the_job(make_pool: MakePool, tmp_path: Path) -> None:
    pool = make_pool(1)
    until(pool.waiting)
    [frozen] = pool.executor_pids()
    os.kill(frozen, signal.SIGSTOP)
    code = f"import os; open({str(tmp_path / 'runs')!r}, 'a').write(os.environ['EVENKEEL_EXECUTOR_ID'])"
    job = pool.hire("--", "-c", code)
    until(lambda: "1-2" in [executor["id"] for executor in pool.fleet.executors()])
    with suppress(ProcessLookupError):
        os.kill(frozen, signal.SIGCONT)
    assert finish(job)[0] == 0
    assert (tmp_path / "runs").read_text() == "1-2"


def test_executor_logs_why_it_cannot_reach_its_pool(
    make_pool: MakePool, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    pool = make_pool(0)
    pool.crash()
    monkeypatch.setattr(standby, "WARNING_DELAY", 0)
    monkeypatch.setattr(standby, "RECONNECT_TIMEOUT", 0.9)
    with pytest.raises(SystemExit, match="cannot join the pool"):
        standby.wait_until_hired(pool.url, "1-1", None)
    assert "retrying: [Errno 111] Connection refused" in capsys.readouterr().err
