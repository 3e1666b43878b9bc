"""Locks down every namespace that is created in a test cluster from now on, and serves the webhook until it is killed.

README.md describes the profile. The webhook listens at the API server's address, with its certificate.
"""

import argparse
import base64
import re
import threading
import time
from pathlib import Path
from string import Template

from api import Api, RefusedError
from webhook import Webhook

HERE = Path(__file__).parent
COLLECTIONS = {
    "MutatingWebhookConfiguration": "mutatingwebhookconfigurations",
    "ValidatingAdmissionPolicy": "validatingadmissionpolicies",
    "ValidatingAdmissionPolicyBinding": "validatingadmissionpolicybindings",
}


def install(api: Api, manifests: str) -> None:
    for manifest in manifests.split("\n---\n"):
        (kind,) = re.findall(r"^kind: (\w+)$", manifest, re.MULTILINE)
        api.create(f"/apis/admissionregistration.k8s.io/v1/{COLLECTIONS[kind]}", manifest)


def wait_until_enforced(api: Api) -> None:
    """Waits for the API server's caches. It loads the policies in the order of their creation, so this tries the last one."""
    namespace = {"metadata": {"name": "locked-down"}}
    while "locked-down.test/policies" not in api.create("/api/v1/namespaces?dryRun=All", namespace)["metadata"]["labels"]:
        time.sleep(0.1)
    api.create("/api/v1/namespaces", namespace)
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "none", "uid": "none"}
    try:
        while True:
            api.create("/api/v1/namespaces/locked-down/secrets?dryRun=All", {"metadata": {"name": "unlabeled", "ownerReferences": [owner]}})
    except RefusedError as error:
        if "need the label" not in str(error):
            raise


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--host", required=True, help="the API server's address")
    parser.add_argument("--port", required=True, type=int, help="the API server's port")
    parser.add_argument("--certificate", required=True, type=Path, help="the API server's certificate")
    parser.add_argument("--key", required=True, type=Path, help="the key of that certificate")
    parser.add_argument("--ready-file", required=True, type=Path, help="a file to create once the profile is enforced")
    arguments = parser.parse_args()

    api = Api(arguments.host, arguments.port, arguments.certificate)
    webhook = Webhook(api, arguments.certificate, arguments.key)
    server = threading.Thread(target=webhook.serve_forever, daemon=True)
    server.start()
    url, ca_bundle = f"https://{api.host}:{webhook.server_port}", base64.b64encode(arguments.certificate.read_bytes()).decode()
    install(api, (HERE / "policies.yaml").read_text())
    install(api, Template((HERE / "webhook.yaml").read_text()).substitute(url=url, ca_bundle=ca_bundle))
    wait_until_enforced(api)
    arguments.ready_file.touch()
    server.join()


if __name__ == "__main__":
    main()
