#!/usr/bin/env bash
# A Fleet under a real Karpenter with its KWOK provider, which is built once and kept in target/karpenter.
source .ci/lib/common.sh

module=sigs.k8s.io/karpenter version=v1.14.1
export KARPENTER=$PWD/target/karpenter
if [ "$(cat "$KARPENTER/built" 2>/dev/null)" != "$version" ]; then
  rm -rf "$KARPENTER"
  # The control plane's settings let both builds share their compiled packages.
  (source tests/control-plane/go-env.sh && GOBIN=$KARPENTER go install -ldflags='-s -w' "$module/kwok@$version")
  mv "$KARPENTER/kwok" "$KARPENTER/karpenter"
  install -D -m 644 -t "$KARPENTER/crds" "$(go env GOMODCACHE)/$module@$version"/{pkg,kwok}/apis/crds/*.yaml
  echo "$version" >"$KARPENTER/built"
fi
sh tests/control-plane/build.sh "$PWD/target/control-plane"
build_evenkeel
cargo test --locked --workspace --test operator -- --ignored karpenter::
