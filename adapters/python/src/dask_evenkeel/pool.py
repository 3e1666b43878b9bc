"""A reference to a pool, whose executors have already started Python and imported Dask."""

from __future__ import annotations

import os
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

    @property
    def is_here(self) -> bool:
        """Whether `name` refers to this machine: a plain name or a loopback URL."""
        return ":" not in self.name or _host(self.name) in ("localhost", "127.0.0.1", "::1")

    def hire(self, variables: Iterable[str]) -> list[str]:
        """Returns the `evenkeel hire` command that acts as a local proxy for one of the pool's executors.

        The executor receives the environment variables named in `variables`, and any arguments appended to the command.
        """
        argv = [find_command(), "hire", self.name, *(f"--env={name}" for name in variables)]
        if self.group is not None:
            argv.append(f"--group={self.group}")
        if self.token_file is not None:
            argv.append(f"--token-file={os.path.abspath(os.path.expanduser(self.token_file))}")
        return [*(word.replace("$", "$$") for word in argv), "--"]


def _host(url: str) -> str | None:
    return urllib.parse.urlsplit(url if "://" in url else f"//{url}").hostname
