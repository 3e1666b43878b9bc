"""Lets clients find a cluster's credentials and dashboard link, in the cluster's own program and in others."""

from __future__ import annotations

import functools
import json
import os
import weakref
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from distributed import Client
from distributed.security import Security

from dask_evenkeel.directory import running_directories

#: The name of the connection file in a cluster's directory.
FILE_NAME = "connection.json"


@dataclass(frozen=True, repr=False)
class Connection:
    """The content of a connection file. Dask accepts it as a scheduler file, too."""

    name: str
    address: str
    dashboard_link: str
    #: The arguments of `Security` for a client. Each certificate is a file path or PEM text.
    security: Mapping[str, Any]


#: This program's own clusters with their credentials, by the scheduler's address.
_own: dict[str, tuple[Connection, Security]] = {}
#: The dashboard link of each client that `connect` has returned.
_links: weakref.WeakKeyDictionary[Client, str] = weakref.WeakKeyDictionary()


def publish(connection: Connection, security: Security, path: Path) -> None:
    """Makes a cluster known to this program, and to others in a file that only this user can read."""
    _own[connection.address] = connection, security
    new = path.with_suffix(".new")
    with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
        json.dump(asdict(connection), file)
    new.rename(path)


def withdraw(address: str, path: Path) -> None:
    """Reverses `publish`."""
    _own.pop(address, None)
    path.unlink(missing_ok=True)


def connect(cluster: str | os.PathLike[str], **options: Any) -> Client:
    """Returns a client for the `EvenkeelCluster` of another program. The keyword arguments are those of `Client`.

    `cluster` is the name, the scheduler's address or the scheduler file of a cluster that you run on this machine. On another
    machine or as another user, it is the path of a copy of `cluster.connection_file`.

    >>> client = connect("analysis")
    """
    wanted = os.fspath(cluster)
    running = _running()
    found = [item for item in running if wanted in (item.name, item.address)]
    if not found and os.path.isfile(wanted):
        found = _from_file(wanted)
    if len(found) > 1:
        raise ValueError(f"several clusters are named {wanted!r}; pass an address: {', '.join(item.address for item in found)}")
    if not found:
        names = ", ".join(f"{item.name} at {item.address}" for item in running) or "none"
        raise ValueError(
            f"cannot find the cluster {wanted!r}; the connection files of your clusters on this machine name: {names}. "
            "For another cluster, pass the path of a copy of its cluster.connection_file"
        )
    client = Client(found[0].address, **{"security": _use(found[0]), **options})
    _links[client] = found[0].dashboard_link
    return client


def credentials_for(address: str) -> Security | None:
    """Returns the credentials for a scheduler's address, if it is that of a cluster of this user on this machine."""
    return next((_use(item) for item in _running() if item.address == address), None)


def _running() -> list[Connection]:
    connections = {address: connection for address, (connection, _) in _own.copy().items()}
    for directory in running_directories():
        with suppress(OSError, ValueError, TypeError):  # the cluster is starting or closing, or is of another release
            connection = Connection(**json.loads((directory / FILE_NAME).read_text()))
            connections.setdefault(connection.address, connection)
    return list(connections.values())


def _from_file(path: str | os.PathLike[str]) -> list[Connection]:
    """Returns the connection in a connection file, or that of the local cluster which a scheduler file names."""
    content = json.loads(Path(path).read_text())
    if "security" in content:
        return [Connection(**content)]
    return [item for item in _running() if item.address == content["address"]]


def _use(connection: Connection) -> Security:
    extend_client()
    own = _own.get(connection.address)
    return own[1] if own else Security(**connection.security)


@functools.cache
def extend_client() -> None:
    """Makes Dask's `Client` find the credentials for a scheduler file, and the link with the dashboard's token.

    Dask has a hook for neither. Clients of other clusters are not affected.
    """
    client_class: Any = Client
    dask_init, dask_link = client_class.__init__, client_class.dashboard_link

    @functools.wraps(dask_init)
    def init(client: Client, *args: Any, **options: Any) -> None:
        if options.get("scheduler_file") and options.get("security") is None:
            with suppress(OSError, ValueError, KeyError, TypeError):  # Dask waits for the file, or reports what is wrong
                options["security"] = next(map(_use, _from_file(options["scheduler_file"])), None)
        dask_init(client, *args, **options)

    def dashboard_link(client: Client) -> Any:
        connections = _running() if client.scheduler and not client.cluster else []
        links = (item.dashboard_link for item in connections if item.address == getattr(client.scheduler, "address", None))
        return _links.get(client) or next(links, None) or dask_link.fget(client)

    client_class.__init__, client_class.dashboard_link = init, property(dashboard_link, doc=dask_link.__doc__)
