"""Runs a client's arguments in a hired executor, with the files and standard streams that `evenkeel hire` asks for."""

from __future__ import annotations

import base64
import io
import os
import runpy
import select
import signal
import sys
import tempfile
import types
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, NoReturn

from dask_evenkeel.inheritance import provide_file

#: Bytes of standard error per frame. An encoded frame must fit into PIPE_BUF (4096), so that it is written atomically.
FRAME_BYTES = 2048
#: The largest capacity that an unprivileged process can give a pipe.
MAX_PIPE_BYTES = 1 << 20


def prepare(args: list[str], payload: Mapping[str, Any], in_client_dir: bool = False) -> list[str]:
    """Applies the payload of a hire request, and returns the arguments to run.

    The payload's keys are optional, and file contents are base64: `files` (by relative path), `script` (the client's copy of
    the script in `args`), `stdin`, and `stderr_marker`.
    """
    if marker := payload.get("stderr_marker"):
        _frame_stderr(marker.encode())
    files = payload.get("files") or {}
    if in_client_dir:
        for name, content in files.items():
            provide_file(Path(name), base64.b64decode(content))
    elif files:
        os.chdir(tempfile.mkdtemp(prefix="job-"))
        sys.path.insert(0, os.getcwd())
        for name, content in files.items():
            _write(Path(name), content)
    index = 1 if args[:1] == ["-u"] else 0
    if "script" in payload and not os.path.exists(args[index]):
        script = Path(tempfile.mkdtemp(prefix="job-"), os.path.basename(args[index]))
        _write(script, payload["script"])
        args = [*args[:index], str(script), *args[index + 1 :]]
    if "stdin" in payload:
        with tempfile.TemporaryFile(buffering=0) as file:
            file.write(base64.b64decode(payload["stdin"]))
            file.seek(0)
            os.dup2(file.fileno(), 0)
    return args


def _write(path: Path, content: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(base64.b64decode(content))


def run(args: list[str]) -> None:
    """Runs `args` in this process, as `python ARGS` would on a terminal."""
    sys.orig_argv = [sys.executable, *args]
    has_unbuffered_flag = args[:1] == ["-u"]
    args = args[1:] if has_unbuffered_flag else args
    _set_buffering(unbuffered=has_unbuffered_flag or bool(os.environ.get("PYTHONUNBUFFERED")))
    match args:
        case ["-c", code, *rest]:
            sys.argv = ["-c", *rest]
            module = sys.modules["__main__"] = types.ModuleType("__main__")
            exec(code, vars(module))  # noqa: S102
        case ["-m", name, *rest]:
            sys.argv = [name, *rest]
            runpy.run_module(name, run_name="__main__", alter_sys=True)
        case ["python" | "python3" as name, *_] if not os.path.exists(name):
            raise SystemExit(f"omit `{name}`: the executor already runs Python, and takes only its arguments")
        case [script, *_] if not script.startswith("-"):
            if not os.path.exists(script):
                raise SystemExit(
                    f"cannot find {script}: the executor has no such file, and the client sent none. Check the path; "
                    "a script needs `--file` if it is larger than 90 KiB or its name does not end in .py"
                )
            sys.argv = args
            sys.path.insert(0, os.path.dirname(os.path.abspath(script)))
            runpy.run_path(script, run_name="__main__")
        case _:
            raise SystemExit("this executor runs Python: the arguments must start with -c CODE, -m MODULE or a script path")


def _set_buffering(unbuffered: bool) -> None:
    """Makes output visible line by line, or at once. Python buffers blocks, because the log is not a terminal."""
    for name in ("stdout", "stderr"):
        stream = getattr(sys, name)
        if not isinstance(stream, io.TextIOWrapper):
            continue
        stream.reconfigure(line_buffering=True)
        if unbuffered:
            raw = io.FileIO(stream.fileno(), "w", closefd=False)
            setattr(sys, name, io.TextIOWrapper(raw, stream.encoding, stream.errors, write_through=True))


def _frame_stderr(marker: bytes) -> None:
    """Forks, and returns in the child. The parent writes the child's standard error to the log as lines of `MARKER base64`.

    An executor's log merges both streams, and the client separates them again by the marker. The parent does the framing so
    that it outlives the job, and loses nothing if the job crashes.
    """
    sys.stdout.flush()
    sys.stderr.flush()
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        os.dup2(writer, 2)
        os.close(reader)
        os.close(writer)
        return
    os.close(writer)
    _relay(child, reader, marker)


def _relay(child: int, reader: int, marker: bytes) -> NoReturn:
    """Frames the data from `reader` until `child` exits, then exits with the same status."""

    def forward(number: int, _: object) -> None:
        with suppress(ProcessLookupError):
            os.kill(child, number)

    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, forward)
    is_open, exited, status = True, 0, 0
    while not exited:
        # The job's own children may keep the pipe open, so its end does not show that the job has exited.
        exited, status = os.waitpid(child, os.WNOHANG if is_open else 0)
        if is_open and select.select([reader], [], [], 0 if exited else 0.1)[0]:
            data = os.read(reader, MAX_PIPE_BYTES)
            is_open = bool(data)
            for start in range(0, len(data), FRAME_BYTES):
                os.write(1, marker + base64.b64encode(data[start : start + FRAME_BYTES]) + b"\n")
    code = os.waitstatus_to_exitcode(status)
    os._exit(code if code >= 0 else 128 - code)
