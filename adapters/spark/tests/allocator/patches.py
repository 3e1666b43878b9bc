"""Finds the classes that a driver has used although their `@Patch` annotations name only options."""

import subprocess
from pathlib import Path

from rig.launcher import HOME, JAR, Settings


def record_classes(file: Path) -> Settings:
    """Returns the settings that make a driver list the classes that it initializes."""
    return {"driver.extraJavaOptions": f"-Xlog:class+init=info:file={file}:none:filecount=0"}


def option_patches(file: Path) -> list[str]:
    program = Path(__file__).with_name("OptionPatches.java")
    return subprocess.check_output(["java", "-cp", f"{JAR}:{HOME}/jars/*", program, file], text=True).split()
