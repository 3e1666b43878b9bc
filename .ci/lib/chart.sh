# shellcheck shell=bash
# install_chart_tools: puts Helm and Redis on the PATH. Needs micromamba.
install_chart_tools() {
  local tools=$PWD/target/chart-tools
  # Helm 4 is the first version whose --wait reads the conditions of custom resources.
  [ -x "$tools/bin/helm" ] || micromamba create -q -y -p "$tools" -c conda-forge 'kubernetes-helm>=4' redis-server
  export PATH=$tools/bin:$PATH
}

# prepare_chart_tests: builds the node, and puts Helm, Redis and a Python with Celery on the PATH. Needs micromamba. Builds the
# command too, unless EVENKEEL_BIN is set.
prepare_chart_tests() {
  local python=$PWD/target/chart-python
  install_chart_tools
  python3 -m venv "$python"
  export PATH=$python/bin:$PATH
  pip install -q pytest 'celery[redis]' lupa pyyaml
  install_packages pkg-config busybox=busybox-static ip=iproute2 openssl
  pkg-config --exists libseccomp || install_packages none=libseccomp-dev
  sh tests/control-plane/build.sh "$PWD/target/control-plane" kubelet
  sh tests/node/build.sh "$PWD/target/node"
  [ -n "${EVENKEEL_BIN-}" ] || use_release_binary
}

# install_temporal: adds Temporal's SDK to the Python of prepare_chart_tests, and puts its development server on the PATH.
install_temporal() {
  pip install -q temporalio
  [ -x target/temporal/bin/temporal ] || micromamba create -q -y -p "$PWD/target/temporal" -c conda-forge temporalio-cli
  export PATH=$PWD/target/temporal/bin:$PATH
}

# chart_tests PYTEST-ARGUMENT...: runs tests of adapters/helm/tests on $NODES real nodes, by default one.
chart_tests() { tests/node/up.sh -n "${NODES:-1}" pytest -v -p no:cacheprovider adapters/helm/tests "$@"; }
