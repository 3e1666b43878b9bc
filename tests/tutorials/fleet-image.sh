#!/usr/bin/env bash
# Builds the workers' image of docs/workers/tutorial-fleet.md from this machine's programs, because the test node has neither Docker nor a
# registry. Runs inside tests/node/up.sh, in the directory that contains the tutorial's tasks.py.
# `redis-server`, `redis-cli` and a `python3` that has celery[redis] must be on the PATH: see prepare_chart_tests in .ci/lib/chart.sh.
set -euo pipefail

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

# copy_libraries ROOT FILE...: copies the shared libraries of the files to the same paths under ROOT.
copy_libraries() {
  local root=$1 library
  shift
  { ldd "$@" || true; } | grep -oP '/\S+(?= \(0x)' | sort -u | while read -r library; do
    install -D "$library" "$root$(realpath -s "$library")"
  done
}

python_path() { python3 -c "import sysconfig; print(sysconfig.get_path('$1'))"; }

python=$(realpath "$(command -v python3)")
stdlib=$(python_path stdlib)
mkdir -p "$root"/{app,etc,packages,usr/bin} "$root$stdlib"
install -D "$python" "$root$python"
[ -e "$root/usr/bin/python" ] || ln -s "$python" "$root/usr/bin/python"
tar -C "$stdlib" -c --exclude=./{test,site-packages,idlelib,'config-*'} --exclude='*.opt-?.pyc' . | tar -C "$root$stdlib" -x
copy_libraries "$root" "$python" "$stdlib"/lib-dynload/*.so
tar -C "$(python_path purelib)" -c --exclude=./{lupa,pip,setuptools,_pytest,pygments} . | tar -C "$root/packages" -x
cp "$CHECKOUT/adapters/python/celery-evenkeel/celery_evenkeel.py" "$root/packages"
cp tasks.py "$root/app"
install -D /usr/share/zoneinfo/UTC "$root/usr/share/zoneinfo/UTC" # Celery needs this time zone
printf '#!/bin/sh\nexec python -m celery "$@"\n' >"$root/usr/bin/celery"
chmod +x "$root/usr/bin/celery"
echo 'nobody:x:65534:65534::/:/bin/sh' >"$root/etc/passwd"
echo 'nogroup:x:65534:' >"$root/etc/group"

# The programs stay at their paths, because they may find their libraries relative to themselves.
for name in redis-server redis-cli; do
  program=$(realpath "$(command -v $name)")
  install -D "$program" "$root$program"
  [ -e "$root/usr/bin/$name" ] || ln -s "$program" "$root/usr/bin/$name"
  copy_libraries "$root" "$program"
done
image registry.example/tasks:1 "$root" --user 65534:65534 --workdir /app --env PYTHONPATH=/packages
