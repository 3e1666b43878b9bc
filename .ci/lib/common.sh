# shellcheck shell=bash
# Sourced by every part. A part runs in its own process, in the repository root, and stops at the first command that fails.
set -euo pipefail
logs=$PWD/target/ci
mkdir -p "$logs"

# Installs missing Debian packages if run as root. Each argument is COMMAND=PACKAGE, or a name that is both. A failure is only
# reported here: the command that needs the package fails later.
install_packages() {
  local missing=() spec
  for spec in "$@"; do command -v "${spec%%=*}" >/dev/null || missing+=("${spec#*=}"); done
  if [ ${#missing[@]} -gt 0 ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    # Parts can run concurrently, and apt fails instead of waiting for another apt.
    local apt=(flock --close "$logs/packages.lock" apt-get)
    if ! { "${apt[@]}" update -qq &&
      DEBIAN_FRONTEND=noninteractive "${apt[@]}" install -qq -y --no-install-recommends "${missing[@]}" >>"$logs/packages.log"; }; then
      echo "could not install ${missing[*]}" >&2
    fi
  fi
}

# Like install_packages, with a policy that keeps the packages from starting system services.
install_packages_without_services() (
  policy=/usr/sbin/policy-rc.d
  if [ "$(id -u)" = 0 ] && [ ! -e $policy ]; then
    trap 'rm -f $policy' EXIT
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod +x $policy
  fi
  install_packages "$@"
)

# step NAME COMMAND...: runs the command, unless it has passed in an earlier attempt of this part of .ci/before-release.
# `set -e` does not apply inside the command, so a function must chain its commands with `&&`.
step() {
  if [ -z "${RELEASE_STEPS-}" ]; then
    "${@:2}"
  elif [ -e "$RELEASE_STEPS/$1" ]; then
    echo "step $1 has already passed"
  else
    "${@:2}" && touch "$RELEASE_STEPS/$1"
  fi
}

# Tests wait for conditions and are not retried. The exceptions are three tests of a documented time limit, which a stalled
# machine can miss: how soon the executors of a killed program are gone. They run alone and are retried once.
retry_once() { "$@" || "$@"; }

build_evenkeel() { cargo build --locked --bin evenkeel; }

# run_suites JOBS SUITE...: runs prebuilt cluster suites, JOBS at a time. Each has its own control plane and mostly waits.
run_suites() { printf '%s\n' "${@:2}" | xargs -P "$1" -I{} bash .ci/lib/run-suite.sh {}; }

# skip NAME REASON: reports a check that cannot run on this machine. See .ci/expected-skips.
skip() {
  echo "SKIPPED $1: $2" >&2
  echo "$1: $2" >>"${EVENKEEL_SKIP_LOG:-/dev/null}"
}

# node_available NAME: succeeds if this machine can run a real node, and otherwise reports NAME as skipped. Exits if only
# something that can be built or installed is missing.
node_available() {
  local reason status=0
  reason=$(tests/node/up.sh --check 2>&1) || status=$?
  case $status in
    0) return 0 ;;
    3) skip "$1" "$reason" && return 1 ;;
    *) echo "$reason" >&2 && exit 1 ;;
  esac
}
