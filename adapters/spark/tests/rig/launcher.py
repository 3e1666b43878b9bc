"""Starts spark-submit, and compiles Java against Spark.

SPARK_HOME selects the Spark. EVENKEEL_JAR overrides the plugin's jar, and EVENKEEL_BIN the evenkeel binary inside it.
"""

import os
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from rig import ROOT, TESTS

HOME = Path(os.environ["SPARK_HOME"])
JAR = Path(os.environ.get("EVENKEEL_JAR", ROOT / "adapters/spark/target/evenkeel-spark.jar")).resolve()
PYTHON_PATH = [str(path) for path in (HOME / "python", *(HOME / "python/lib").glob("py4j*.zip"))]
QUICK_JVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"  # makes short runs a third faster

Settings = dict[str, object]  # the keys omit the prefix `spark.`, and None leaves a key unset


def spark_version() -> tuple[int, int]:
    """Returns the major and the minor version."""
    (jar,) = HOME.glob("jars/spark-core_*.jar")
    major, minor, *_ = jar.name.split("-")[2].split(".")
    return int(major), int(minor)


def compile_java(classes: Path | str, *sources: Path) -> None:
    options = ["-J-XX:TieredStopAtLevel=1", "--release", "11", "-proc:none", "-cp", f"{JAR}:{HOME}/jars/*", "-d", classes]
    result = subprocess.run(["javac", *options, *sources], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr


def command(arguments: Sequence[object], settings: Settings | None = None, home: Path = HOME) -> list[str]:
    """Returns the command line. The arguments are spark-submit's options, the application, and the application's arguments."""
    options = [word for key, value in (settings or {}).items() if value is not None for word in ("--conf", f"spark.{key}={value}")]
    return [str(word) for word in (home / "bin/spark-submit", *options, *arguments)]


def environment(variables: Mapping[str, object]) -> dict[str, str]:
    """Returns a driver's environment. Unless the variables include KUBECONFIG, the driver finds no cluster besides that of its settings."""
    kept = {key: value for key, value in os.environ.items() if not key.startswith("KUBERNETES_") and not key.upper().endswith("_PROXY")}
    defaults = {"KUBECONFIG": "/no/kubeconfig", "PYTHONPATH": os.pathsep.join([str(TESTS), *PYTHON_PATH])}
    return kept | defaults | {key: str(value) for key, value in variables.items()}


def spark_submit(
    arguments: Sequence[object], settings: Settings, variables: Mapping[str, object], wrapper: Sequence[str] = (), **options: Any
) -> subprocess.Popen[str]:
    """Starts spark-submit, through the wrapper command if there is one. The options are those of `Popen`."""
    return subprocess.Popen([*wrapper, *command(arguments, settings)], env=environment(variables), text=True, **options)
