"""A reference to a pool, whose executors have already started Python and imported Dask."""

from __future__ import annotations

import os
import sys
import urllib.parse
from collections.abc import Iterable
from dataclasses import dataclass

from dask_evenkeel.command import find_command


@dataclass(frozen=True)
class Pool:
    """A fleet with `pool: true`."""

    #: The pool's name if it runs on this machine, otherwise the URL of its control API.
    name: str
    #: The group to hire from. The default is the fleet's only pool group.
    group: str | None = None
    #: The file that contains your token for the pool.
    token_file: str | os.PathLike[str] | None = None
    #: The CA certificates to trust for an https URL. The default is `EVENKEEL_CA_FILE`, or else the system's.
    ca_file: str | os.PathLike[str] | None = None
    #: Seconds to wait for the first worker. After that, the constructor and pending tasks raise `WorkersFailed`.
    timeout: float | None = None
    #: Whether the pool must have the same versions of Python and Dask as this program, ignoring patch releases.
    check_versions: bool = True

    def __post_init__(self) -> None:
        if self.timeout is not None and self.timeout < 0:
            raise ValueError(f"timeout must be at least 0, not {self.timeout}")

    @property
    def is_shared(self) -> bool:
        """Whether other users may hire from the pool too. A plain name refers to a pool that this user runs."""
        return ":" in self.name

    @property
    def is_here(self) -> bool:
        """Whether `name` refers to this machine: a plain name or a loopback URL."""
        return ":" not in self.name or _host(self.name) in ("localhost", "127.0.0.1", "::1")

    def hire(self, variables: Iterable[str]) -> list[str]:
        """Returns the `evenkeel hire` command that acts as a local proxy for one of the pool's executors.

        The executor receives the environment variables named in `variables`, and any arguments appended to the command.
        """
        argv = [find_command(), "hire", self.name, "--wait-for-pool", *(f"--env={name}" for name in variables)]
        if self.group is not None:
            argv.append(f"--group={self.group}")
        for flag, path in (("--token-file", self.token_file), ("--ca-file", self.ca_file)):
            if path is not None:
                argv.append(f"{flag}={os.path.abspath(os.path.expanduser(path))}")
        if self.check_versions:
            argv += [f"--require={name}={version}" for name, version in versions().items()]
        return [*(word.replace("$", "$$") for word in argv), "--"]


def versions() -> dict[str, str]:
    """Returns the versions that a program and its workers must share. Tasks that are pickled with others crash the worker."""
    import dask
    import distributed

    packages = {module.__name__: ".".join(module.__version__.split(".")[:2]) for module in (dask, distributed)}
    return {"runtime": "python", "python": f"{sys.version_info.major}.{sys.version_info.minor}", **packages}


def _host(url: str) -> str | None:
    return urllib.parse.urlsplit(url if "://" in url else f"//{url}").hostname
