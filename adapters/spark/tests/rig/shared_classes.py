"""Makes Spark's JVMs start from a class data sharing archive, for suites and benchmarks that start many of them.

The archive is created once, in SPARK_HOME. A JVM accepts it only if its class path begins with the archived jars, so a wrapper for `java`
moves Spark's jars to the front. Tests of the class path's order must not use it.
"""

import os
import shutil
import subprocess
from pathlib import Path

from rig import JOBS
from rig.launcher import HOME, QUICK_JVM, Settings, spark_submit

# The JAVA_HOME for this machine, and the files to add to an image.
JAVA_HOME = HOME / "shared-classes"
IMAGE_FILES = JAVA_HOME / "image"

WRAPPER = """#!/bin/bash
arguments=("$@")
for index in "${{!arguments[@]}}"; do
  [[ ${{arguments[index]}} != -cp ]] || {{ arguments[index + 1]="{jars}:${{arguments[index + 1]//"{wildcard}"/{first}}}"; break; }}
done
# At a random address, each JVM would need its own copy of the archive.
exec "{java}" -Xshare:on -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 "-XX:SharedArchiveFile={archive}" "${{arguments[@]}}"
"""
COMPILE = """import compileall, py_compile, sys, zipfile
compileall.compile_dir(sys.argv[2], quiet=1, force=True, invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH)
with zipfile.PyZipFile(sys.argv[1], "a") as archive:
    archive.writepy(sys.argv[2])
"""


def create(master: str, settings: Settings) -> None:
    """Creates the archive unless it exists. The settings let a local driver create pods, which need not start."""
    if (JAVA_HOME / "bin/java").exists():
        return
    shutil.rmtree(JAVA_HOME, ignore_errors=True)
    java = Path(shutil.which("java", path=os.environ.get("JAVA_HOME") and f"{os.environ['JAVA_HOME']}/bin")).resolve()
    (IMAGE_FILES / "opt/java/libexec").mkdir(parents=True)
    shutil.copy(java, IMAGE_FILES / "opt/java/libexec")
    # The archive records the path and the time of each jar, so both must be the same here and in an image.
    jars = sorted(HOME.glob("jars/*.jar"))
    for jar in jars:
        os.utime(jar, (0, 0))
    link = IMAGE_FILES / HOME.relative_to("/") / "jars"
    link.parent.mkdir(parents=True)
    link.symlink_to("/opt/spark/jars")
    # If SPARK_HOME is below /tmp, the link's parent replaces the image's /tmp, which must stay writable.
    (IMAGE_FILES / "tmp").mkdir(exist_ok=True)
    (IMAGE_FILES / "tmp").chmod(0o1777)

    classes, archive, class_path = JAVA_HOME / "classes.txt", IMAGE_FILES / "opt/classes.jsa", ":".join(map(str, jars))
    arguments = ["--master", master, "--driver-java-options", f"{QUICK_JVM} -XX:DumpLoadedClassList={classes}", JOBS / "load_classes.py"]
    variables = {"KUBECONFIG": os.environ["KUBECONFIG"], "SPARK_LOCAL_IP": "127.0.0.1"}
    driver = spark_submit(arguments, settings, variables, cwd=JAVA_HOME, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    output, _ = driver.communicate()
    assert driver.returncode == 0, output
    dump = [java, "-Xshare:dump", f"-XX:SharedClassListFile={classes}", f"-XX:SharedArchiveFile={archive}", "-cp", class_path]
    subprocess.run(dump, stdout=subprocess.DEVNULL, check=True)

    # Python can't cache the bytecode of a zip file, so each worker would compile PySpark again.
    library = IMAGE_FILES / "opt/spark/python/lib"
    library.mkdir(parents=True)
    copy = shutil.copy(HOME / "python/lib/pyspark.zip", library)
    subprocess.run(["/usr/bin/python3", "-c", COMPILE, copy, HOME / "python/pyspark"], check=True)

    for home, fields in (
        (IMAGE_FILES / "opt/java", {"java": "/opt/java/libexec/java", "archive": "/opt/classes.jsa", "wildcard": "/opt/spark/jars/*"}),
        (JAVA_HOME, {"java": java, "archive": archive, "wildcard": f"{HOME}/jars/*"}),
    ):
        (home / "bin").mkdir()
        (home / "bin/java").write_text(WRAPPER.format(jars=class_path, first=jars[0], **fields))
        (home / "bin/java").chmod(0o755)
