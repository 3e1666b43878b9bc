# shellcheck shell=bash
# Prints the name that Rust and `uname -m` use for an architecture.
machine_of() {
  case $1 in
    amd64) echo x86_64 ;;
    arm64) echo aarch64 ;;
    *) echo "unknown architecture $1; use amd64 or arm64" >&2 && return 2 ;;
  esac
}

# On amd64, installs what builds and runs arm64 binaries. Needs common.sh.
install_cross_tools() {
  [ "$(uname -m)" = x86_64 ] || return 0
  install_packages aarch64-linux-gnu-gcc=gcc-aarch64-linux-gnu none=libc6-dev-arm64-cross qemu-aarch64=qemu-user
}
