# shellcheck shell=sh
# The Go settings of build.sh and ../node/build.sh, which can share compiled packages only if these are the same.
# Inlining takes over a third of the build's time, and debug information and the compiler's garbage collection also slow it down.
# runc needs cgo.
export GOFLAGS="${GOFLAGS-} -trimpath -buildvcs=false '-gcflags=all=-l -dwarf=false'" GOGC=400 CGO_ENABLED=1
