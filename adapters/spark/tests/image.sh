#!/bin/bash
# image.sh NAME: builds an image with SPARK_HOME, Java and Python in the cluster of tests/node/up.sh. The image starts
# executors as Spark's own images do.
set -euo pipefail
name=$1 here=$(cd "$(dirname "$0")" && pwd)
java=$(dirname "$(dirname "$(readlink -f "$(command -v java)")")")
root=$(mktemp -d "$SPARK_HOME/../image.XXXXXX") # on the same file system, so that files can be hard-linked
trap 'rm -rf "$root"' EXIT
copy_in() { cp -rlL --parents "$@" "$root" 2>/dev/null || cp -rL --parents "$@" "$root"; }

mkdir -p "$root"/opt/spark "$root"/usr/{,local/}bin "$root"/var/data
cp -rlL "$SPARK_HOME"/{bin,jars,python,examples,data} "$root/opt/spark"
cp "$here/../target/evenkeel-spark.jar" "$root/opt/spark"
cp "$EVENKEEL_BIN" "$root/usr/local/bin/evenkeel"
cp "$here/entrypoint.sh" "$root/opt"
mkdir -p "$root"/{opt/java,root,etc}
echo root:x:0:0:root:/root:/bin/bash > "$root/etc/passwd" # Java looks up the home directory here
cp -rL "$java"/{bin,conf,lib} "$root/opt/java" 2>/dev/null || true # Debian has dangling links to files that are not needed
cp /usr/bin/python3 "$root/usr/bin"
ln -s /bin/env "$root/usr/bin/env" # busybox provides the tools that Spark's scripts call
python=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
copy_in "$python"
# ldd fails for files that are not dynamically linked.
{ find "$root/opt/java" "$root"/usr/{,local/}bin "$root$python" /bin/bash -type f \( -name '*.so*' -o -perm -1 \) -exec ldd {} + 2>/dev/null || true; } |
  grep -oE '/\S+ \(0x' | cut -d' ' -f1 | grep -vF "$root" | sort -u | while read -r library; do copy_in "$library"; done
copy_in /bin/bash /lib/*-linux-gnu/lib{pthread,dl,rt}.so.* # needed by Spark's compression libraries
"$here/../../../tests/node/image" "$name" "$root" --env JAVA_HOME=/opt/java --env SPARK_HOME=/opt/spark \
  --env PATH=/usr/local/bin:/opt/java/bin:/bin:/usr/bin --env PYSPARK_PYTHON=python3 -- /opt/entrypoint.sh
