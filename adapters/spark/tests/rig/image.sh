#!/bin/bash
# image.sh NAME [DIR...]: builds an image with SPARK_HOME, Java, Python and the contents of each DIR in the cluster of
# tests/node/up.sh. Like Spark's own images, it runs as user 185 in /opt/spark/work-dir.
#
#   JAVA_HOME      the image's Java; default: the one on PATH
#   EVENKEEL_JAR   copied to /opt/spark/evenkeel-spark.jar; default: the jar that Maven built
#   EVENKEEL_BIN   if set, copied to the image's PATH; otherwise the jar must carry the binary
set -euo pipefail
name=$1 here=$(cd "$(dirname "$0")" && pwd)
java=${JAVA_HOME:-$(dirname "$(dirname "$(readlink -f "$(command -v java)")")")}
root=$(mktemp -d "$SPARK_HOME/../image.XXXXXX") # on the same file system, so that files can be hard-linked
trap 'rm -rf "$root"' EXIT
copy_in() { cp -rlL --parents "$@" "$root" 2>/dev/null || cp -rL --parents "$@" "$root"; }

mkdir -p "$root"/opt/{java,spark/work-dir} "$root"/usr/{,local/}bin "$root"/{etc,var/data}
chmod 777 "$root"/opt/spark/work-dir
cp -rlL "$SPARK_HOME"/{bin,jars,python,examples,data} "$root/opt/spark"
install -m 644 "${EVENKEEL_JAR:-$here/../../target/evenkeel-spark.jar}" "$root/opt/spark/evenkeel-spark.jar"
[[ -z ${EVENKEEL_BIN-} ]] || install "$EVENKEEL_BIN" "$root/usr/local/bin/evenkeel"
install "$here/entrypoint.sh" "$root/opt"
echo spark:x:185:185:spark:/nonexistent:/bin/bash > "$root/etc/passwd" # Java looks up the user's name here
chmod g+w "$root/etc/passwd" # see entrypoint.sh
cp -rL "$java"/{bin,conf,lib} "$root/opt/java" 2>/dev/null || true # Debian has dangling links to files that are not needed
rm -f "$root"/opt/java/lib/src.zip
cp /usr/bin/python3 "$root/usr/bin"
ln -s /bin/env "$root/usr/bin/env" # busybox provides the tools that Spark's scripts call
python=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
copy_in "$python"
# ldd fails for files that are not dynamically linked.
{ find "$root/opt/java" "$root"/usr/{,local/}bin "$root$python" /bin/bash -type f \( -name '*.so*' -o -perm -1 \) -exec ldd {} + 2>/dev/null || true; } |
  grep -oE '/\S+ \(0x' | cut -d' ' -f1 | grep -vF "$root" | sort -u | while read -r library; do copy_in "$library"; done
copy_in /bin/bash /lib/*-linux-gnu/lib{pthread,dl,rt}.so.* # needed by Spark's compression libraries
# The jobs are short, so the JVMs use the compiler and the garbage collector that start fastest.
"$here/../../../../tests/node/image" "$name" "$root" "${@:2}" --user 185 --workdir /opt/spark/work-dir \
  --env JAVA_HOME=/opt/java --env SPARK_HOME=/opt/spark --env PATH=/usr/local/bin:/opt/java/bin:/bin:/usr/bin \
  --env PYSPARK_PYTHON=python3 --env 'JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' -- /opt/entrypoint.sh
