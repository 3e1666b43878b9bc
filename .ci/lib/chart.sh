# shellcheck shell=bash
# chart_tests PYTEST-ARGUMENT...: runs tests of adapters/helm/tests on a real node.
chart_tests() {
  local PATH=$PWD/target/chart-python/bin:$PATH
  local -x EVENKEEL_BIN=$PWD/target/release/evenkeel
  { command -v helm && command -v redis-server; } || { echo "these tests need helm and redis-server"; return 1; }
  .ci/run assets
  cargo build --locked --release
  python3 -m venv target/chart-python
  pip install -q pytest 'celery[redis]'
  tests/node/up.sh pytest -p no:cacheprovider adapters/helm/tests "$@"
}
