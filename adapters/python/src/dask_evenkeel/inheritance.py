"""Makes a running executor look as if its client had started it: in the client's directory, with its variables and modules."""

from __future__ import annotations

import atexit
import fcntl
import importlib
import os
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from dask_evenkeel.worker_program import CLIENT_DIR_VARIABLE, working_directory

#: Matches the variables that the loader, Python, Dask or a native library reads only once, and that `enter` cannot apply.
STARTUP_VARIABLE = re.compile(
    r"LD_LIBRARY_PATH|LD_PRELOAD|MALLOC_\w+|\w+_NUM_THREADS|HOME|LANG|LC_ALL|LC_CTYPE|DASK_(ROOT_)?CONFIG"
    r"|PYTHON(DEVMODE|FAULTHANDLER|HASHSEED|IOENCODING|MALLOC|NOUSERSITE|OPTIMIZE|SAFEPATH|TRACEMALLOC|USERBASE|UTF8|WARNINGS)"
)
#: Prefix of the temporary directories that hold the files which `provide_file` links to.
COPY_PREFIX = "evenkeel-file-"


def changes_startup(variables: Mapping[str, str]) -> bool:
    """Whether only a new process can apply the client's `variables`."""
    return any(STARTUP_VARIABLE.fullmatch(name) and os.environ.get(name) != value for name, value in variables.items())


def enter(directory: str, args: Sequence[str]) -> None:
    """Changes to the client's directory, and applies the variables in `os.environ` that this process has already read."""
    private = working_directory()
    try:
        os.chdir(directory)
    except OSError as error:
        raise SystemExit(f"cannot enter the client's directory: {error}") from None
    os.environ[CLIENT_DIR_VARIABLE] = "1"
    # Python puts the directory of a script first, which `job.run` adds.
    first = {"-c": [""], "-m": [directory]}.get(next((arg for arg in args if arg != "-u"), ""), [])
    module_path = os.environ.get("PYTHONPATH")
    entries = [os.path.abspath(entry) for entry in module_path.split(os.pathsep)] if module_path else []
    sys.path[:] = dict.fromkeys([*first, *entries, *(entry for entry in sys.path if entry not in ("", private))])
    importlib.invalidate_caches()
    sys.dont_write_bytecode = bool(os.environ.get("PYTHONDONTWRITEBYTECODE"))
    tempfile.tempdir = None
    time.tzset()


def provide_file(path: Path, content: bytes) -> None:
    """Makes a file that the client has sent readable at `path`, without overwriting anything.

    A file from outside the client's directory becomes a link to a temporary copy. Each job that uses the link locks the copy,
    and the last one removes both.
    """
    _remove_if_unused(path)
    try:
        if not os.path.lexists(path):
            copy = Path(tempfile.mkdtemp(prefix=COPY_PREFIX), path.name)
            copy.write_bytes(content)
            _hold(copy, path)
            with suppress(FileExistsError):
                path.symlink_to(copy)
        if _is_link_to_copy(path):
            _hold(path, path)
        is_same = path.read_bytes() == content
    except OSError as error:
        raise SystemExit(f"cannot provide --file {path} in {working_directory()}: {error}") from None
    if not is_same:
        raise SystemExit(f"{path.absolute()} differs from the --file of that name; omit --file, and open the file by its path")


def _is_link_to_copy(path: Path) -> bool:
    return path.is_symlink() and path.readlink().parent.name.startswith(COPY_PREFIX)


def _hold(copy: Path, link: Path) -> None:
    """Locks a copy until this process exits, and then removes its link unless another job uses it."""
    lock = os.open(copy, os.O_RDONLY)
    os.set_inheritable(lock, True)
    fcntl.flock(lock, fcntl.LOCK_SH)
    atexit.register(_remove_if_unused, link.absolute())
    atexit.register(os.close, lock)  # runs first


def _remove_if_unused(path: Path) -> None:
    if not _is_link_to_copy(path):
        return
    copy = path.readlink()
    with suppress(BlockingIOError):
        with suppress(FileNotFoundError), copy.open() as file:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        path.unlink(missing_ok=True)
        shutil.rmtree(copy.parent, ignore_errors=True)
