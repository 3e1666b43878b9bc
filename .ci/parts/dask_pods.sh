#!/usr/bin/env bash
# Tests Dask workers as pods on a real API server, and on a real, locked-down node.
source .ci/lib/common.sh
source .ci/lib/python.sh

create_python_env "$logs/pods"
"$logs/pods/bin/pytest" -p no:cacheprovider adapters/python/tests/on_api_server.py
if node_available pods; then
  PATH=$logs/pods/bin:$PATH tests/node/up.sh --locked-down pytest -p no:cacheprovider adapters/python/tests/pods.py
fi
