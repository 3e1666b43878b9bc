"""Builds the root file system of a Dask image from this Python, Dask, this package and the `evenkeel` command."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import sysconfig
from importlib import metadata
from pathlib import Path

import dask_evenkeel

#: Parts of Python that no worker needs.
EXCLUDED = shutil.ignore_patterns("*-packages", "test", "tests", "idlelib", "tkinter", "ensurepip", "config-*")


def copy(source: str, target: str) -> str:
    """Copies a file. A .pyc file is marked as unchecked, so that it stays valid when the image changes timestamps."""
    shutil.copy2(source, target)
    if source.endswith(".pyc"):
        with open(target, "r+b") as compiled:
            compiled.seek(4)
            compiled.write((1).to_bytes(4, "little"))  # the "unchecked hash" flag of PEP 552
    return target


def collect_files(name: str, found: dict[Path, str]) -> dict[Path, str]:
    """Adds the top-level paths of a distribution and its dependencies to `found`, mapped to their names in `site-packages`."""
    try:
        distribution = metadata.distribution(name)
    except metadata.PackageNotFoundError:  # a dependency for another platform
        return found
    top_level = {file.parts[0] for file in distribution.files or () if file.parts[0] not in ("..", "__pycache__")}
    paths = {Path(str(distribution.locate_file(top))): top for top in top_level}
    if not paths.keys() <= found.keys():
        found |= paths
        for requirement in distribution.requires or ():
            if "extra ==" not in requirement:
                collect_files(re.split(r"[^\w.-]", requirement)[0], found)
    return found


def build(root: Path) -> None:
    """Populates `root`: Python at the same path as on this machine, packages in `/site`, and commands in `/bin`."""
    python, command = Path(sys.executable).resolve(), Path(dask_evenkeel.find_command())
    stdlib = Path(sysconfig.get_path("stdlib"))
    (root / "bin").mkdir(parents=True)
    (root / "bin/python").symlink_to(python)
    copy(str(command), str(root / "bin/evenkeel"))
    shutil.copytree(stdlib, root / stdlib.relative_to("/"), copy_function=copy, ignore=EXCLUDED)
    packages = collect_files("distributed", {Path(dask_evenkeel.__file__).parent: "dask_evenkeel"})
    collect_files("cryptography", packages)
    for path, name in packages.items():
        if path.is_dir():
            shutil.copytree(path, root / "site" / name, copy_function=copy, ignore=EXCLUDED)
        elif path.exists():
            copy(str(path), str(root / "site" / name))
    modules = [*(root / "site").rglob("*.so"), *(root / stdlib.relative_to("/")).rglob("*.so")]
    linked = subprocess.run(["ldd", python, command, *modules], capture_output=True, text=True).stdout
    for library in {str(python), *re.findall(r"(/\S+) \(0x", linked)}:
        target = root / library.lstrip("/")
        if not target.exists():
            target.parent.mkdir(parents=True, exist_ok=True)
            copy(library, str(target))
