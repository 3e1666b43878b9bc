# shellcheck shell=sh
# The script of watchdog.rs. Arguments: the state directory, the fleet, the token, and the timeout in seconds.
state=$1 fleet=$2 token=$3 timeout=$4
trap '' HUP INT TERM

# Prints the PID, the grace period and the directory of each of the fleet's supervisors.
supervisors() {
  command -p grep -lsaF /ended /proc/[0-9]*/cmdline | while read -r file; do
    process=${file%/*}
    pid=${process##*/}
    read -r _ _ _ _ group _ <"$process/stat" || continue
    [ "$group" = "$pid" ] || continue
    command -p grep -qsF "\"evenkeel.dev/fleet\":\"$fleet\"" "$process/fd/3" || continue
    command -p tr '\n\0' ' \n' <"$file" | {
      read -r _ && read -r _ && read -r _ && read -r name && IFS= read -r ended && read -r _ && read -r grace || exit
      case $grace in '' | *[!0-9]*) grace=30 ;; esac
      # shellcheck disable=SC3013 # every shell has -ef
      [ "${ended%/pods/*}" = "$state" ] || [ "${ended%/pods/*}" -ef "$state" ] || exit
      [ "$name" = evenkeel ] && echo "$pid $grace ${ended%/ended}"
    }
  done
}

# A supervisor keeps this file open. A zombie has none.
is_running() { [ -e "/proc/$1/fd/3" ]; }

is_any_running() {
  for pid; do is_running "$pid" && return; done
  false
}

children() {
  if [ -r "/proc/$1/task/$1/children" ]; then
    command -p cat "/proc/$1"/task/*/children
  else
    command -p grep -lsx "PPid:[[:space:]]*$1" /proc/[0-9]*/status | command -p cut -d/ -f3
  fi
}

# SIGTERM is bit 14 of the masks.
handles_sigterm() { command -p grep -qsE '^Sig(Cgt|Ign):.*[4-7c-f]...$' "/proc/$1/status"; }

# Signals a process and, if it has no handler, its children.
terminate() (
  next=
  handles_sigterm "$1" || next=$(children "$1")
  kill -s TERM "$1"
  for child in $next; do terminate "$child"; done
)

stop() {
  pid=$1 grace=$2 rounds=200
  programs=$(children "$pid")
  # This keeps the supervisor from killing the other processes as soon as the main one exits.
  kill -s TERM "$pid"
  for child in $programs; do terminate "$child"; done
  while [ $((grace -= 1)) -ge 0 ] && is_running "$pid"; do command -p sleep 1; done
  # The supervisor adopts the children of each killed process, and exits when it has none.
  while [ $((rounds -= 1)) -ge 0 ] && is_running "$pid"; do
    for child in $(children "$pid"); do kill -s KILL "$child"; done
    command -p sleep 0.05
  done
  is_running "$pid" && kill -s KILL -- "-$pid"
  is_superseded || command -p rm -rf -- "$3"
}

is_superseded() { read -r current <"$state/watchdog-$fleet" && [ "$current" != "$token" ]; }

read_lease() {
  lease=
  read -r lease <"$state/lease-$fleet.json"
}

# The driver never writes to the pipe, so this returns when the driver is gone.
read -r _
read_lease
pids=$(supervisors | command -p cut -d' ' -f1) left=$timeout seen=$lease
while [ $((left -= 1)) -ge 0 ]; do
  command -p sleep 1
  is_superseded && exit
  # shellcheck disable=SC2086
  is_any_running $pids || exit
  # After a downgrade, the next driver shows only in the lease.
  read_lease
  if [ -n "$lease" ] && [ "$lease" != "$seen" ]; then
    case $lease in '{"holder":null'*) exit ;; esac
    left=$timeout seen=$lease
  fi
done
# The next driver may kill this process at any point, so only this process starts a termination. Each one inherits a
# working directory that shows its supervisor to that driver.
all=$(supervisors) IFS='
'
set -f
# shellcheck disable=SC2086
set -- $all
set +f
unset IFS
for line; do
  pid=${line%% *} line=${line#* }
  cd "/proc/$pid" || continue
  stop "$pid" "${line%% *}" "${line#* }" &
done
