"""Runs the same Dask programs on `LocalCluster` and on `EvenkeelCluster`, with and without a pool.

docs/python/dask.md lists the differences that remain.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from conftest import TIMEOUT
from pool_driver import PoolDriver


def observe(root: Path, *arguments: str) -> dict[str, Any]:
    """Runs the programs in a new project below `root`, and returns their outcomes and the files in their directory."""
    source, work, temporary = (root / name for name in ("source", "work", "tmp"))
    for directory in (source, work, temporary):
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
    script = shutil.copy(Path(__file__).with_name("dask_programs.py"), source)
    for directory in (source, work):  # only the module beside the script is on the module path
        (directory / "beside.py").write_text(f"def origin(): return {directory.name!r}")
    (work / "input.txt").write_text("one two")
    env = {**os.environ, "BROKER_URL": "redis://broker/$(HOME)", "TZ": "JST-9", "TMPDIR": str(temporary)}
    done = subprocess.run([sys.executable, script, *arguments], cwd=work, env=env, capture_output=True, timeout=5 * TIMEOUT)
    assert done.returncode == 0, done.stderr.decode()
    files = {str(path.relative_to(work)): path.read_text() for path in work.rglob("*") if path.is_file()}
    return {**json.loads(files.pop("outcomes.json")), "files": files}


def test_programs_behave_as_on_local_cluster(make_pool: Callable[..., PoolDriver], tmp_path_factory: Any) -> None:
    root = tmp_path_factory.mktemp("d")  # the path of a Unix socket in TMPDIR has a length limit
    expected = observe(root, "LocalCluster")
    errors = {name: outcome["error"] for name, outcome in expected.items() if "error" in outcome}
    assert errors == {"raises": "FileNotFoundError", "exceeds_the_memory_limit": "KilledWorker"}, expected
    assert expected["files"].keys() == {"beside.py", "input.txt", "one.out", "two.out", "spins", "flushed"}

    assert observe(root, "EvenkeelCluster") == expected

    pool = make_pool(3, inherit_env=["PYTHONPATH", "PYTHONPYCACHEPREFIX"], grace_period="5s")
    reference = {"name": pool.url, "token_file": str(pool.directory / "owner")}
    assert observe(root, "EvenkeelCluster", json.dumps(reference)) == expected
