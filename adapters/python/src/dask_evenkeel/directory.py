"""A temporary directory per cluster. Directories left by killed programs are removed when the next cluster starts."""

from __future__ import annotations

import fcntl
import os
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

PREFIX = "dask-evenkeel-"


class ClusterDirectory:
    """A temporary directory with a lock file that marks it as in use while this process runs."""

    def __init__(self) -> None:
        remove_stale_directories()
        self.path = Path(tempfile.mkdtemp(prefix=PREFIX))
        new_lock = self.path / "lock.new"
        self._lock = os.open(new_lock, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        fcntl.flock(self._lock, fcntl.LOCK_EX)
        new_lock.rename(self.path / "lock")

    def remove(self) -> None:
        """Removes the directory and releases its lock."""
        if self._lock >= 0:
            _remove(self.path)
            os.close(self._lock)
            self._lock = -1


def _remove(path: Path) -> None:
    """Removes a cluster's directory, the lock file last.

    An exiting worker may still write to the state directory, and a later cleanup skips directories without a lock file.
    """
    shutil.rmtree(path / "state", ignore_errors=True)
    if not (path / "state").exists():
        shutil.rmtree(path, ignore_errors=True)


def is_unlocked(lock: Path) -> bool:
    """Whether the lock file exists and no running process holds it."""
    try:
        file = os.open(lock, os.O_RDWR | os.O_CLOEXEC)
    except OSError:
        return False
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        return False
    else:
        return True
    finally:
        os.close(file)


def _own_directories() -> Iterator[Path]:
    """Yields this user's cluster directories."""
    for path in Path(tempfile.gettempdir()).glob(f"{PREFIX}*"):
        try:
            is_owned = path.lstat().st_uid == os.getuid() and path.is_dir() and not path.is_symlink()
        except OSError:
            continue
        if is_owned:
            yield path


def running_directories() -> list[Path]:
    """Returns this user's cluster directories whose program is running."""
    return [path for path in _own_directories() if not is_unlocked(path / "lock")]


def remove_stale_directories() -> None:
    """Removes this user's cluster directories whose program and fleet have both exited."""
    for path in _own_directories():
        fleet_lock = path / "state" / "lock"
        if is_unlocked(path / "lock") and (not fleet_lock.exists() or is_unlocked(fleet_lock)):
            _remove(path)
