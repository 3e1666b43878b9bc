# shellcheck shell=bash
# Prints the name that Rust and `uname -m` use for an architecture.
machine_of() {
  case $1 in
    amd64) echo x86_64 ;;
    arm64) echo aarch64 ;;
    *) echo "unknown architecture $1; use amd64 or arm64" >&2 && return 2 ;;
  esac
}
