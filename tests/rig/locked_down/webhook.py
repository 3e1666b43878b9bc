"""A slow admission webhook that does what a company's platform does: it locks down new namespaces, and assigns user ids."""

import base64
import json
import random
import ssl
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from api import Api, Object

#: The seconds that each review takes.
DELAY = 0.1
#: A namespace that is created with `exempt` instead of `enforced` is subject to everything but policies.yaml.
NAMESPACE_LABELS = {"pod-security.kubernetes.io/enforce": "restricted", "locked-down.test/policies": "enforced"}
QUOTA = Path(__file__).with_name("quota.yaml").read_text()


def random_user_id() -> int:
    """Returns an id from the range that OpenShift uses. No image has an entry for it in /etc/passwd."""
    return random.randrange(1_000_000_000, 2_000_000_000)


def allow_with(path: str, value: Object) -> Object:
    patch = json.dumps([{"op": "add", "path": path, "value": value}])
    return {"allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(patch.encode()).decode()}


class Webhook(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, api: Api, certificate: Path, key: Path) -> None:
        super().__init__((api.host, 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.api = api
        self.user_id = random_user_id()
        self.lock = threading.Lock()
        self.namespaces_with_quota: set[str] = set()

    def review(self, request: Object) -> Object:
        time.sleep(DELAY)
        kind, subject = request["kind"]["kind"], request["object"]
        if kind == "Namespace":
            self.namespaces_with_quota.discard(request["name"])
            return allow_with("/metadata/labels", NAMESPACE_LABELS | subject["metadata"].get("labels", {}))
        self.ensure_quota(request["namespace"])
        if (kind, request["operation"]) == ("Pod", "CREATE"):
            return self.assign_user(subject["spec"])
        return {"allowed": True}

    def ensure_quota(self, namespace: str) -> None:
        """Creates the quota before the first object that it counts. Also writes its status, because many tests run no quota controller."""
        with self.lock:
            if namespace not in self.namespaces_with_quota:
                quotas = f"/api/v1/namespaces/{namespace}/resourcequotas"
                self.namespaces_with_quota.add(namespace)
                quota = self.api.create(quotas, QUOTA)
                hard = quota["spec"]["hard"]
                self.api.merge(f"{quotas}/{quota['metadata']['name']}/status", {"status": {"hard": hard, "used": dict.fromkeys(hard, 0)}})

    def assign_user(self, pod: Object) -> Object:
        """Like OpenShift's constraint restricted-v2, sets the pod's user, and refuses a pod that asks for another."""
        contexts = [part.get("securityContext", {}) for part in (pod, *pod["containers"], *pod.get("initContainers", []))]
        if any(context.get("runAsUser", self.user_id) != self.user_id for context in contexts):
            return {"allowed": False, "status": {"code": 403, "message": f"runAsUser must be unset or {self.user_id}"}}
        return allow_with("/spec/securityContext", {"runAsUser": self.user_id, "fsGroup": self.user_id} | contexts[0])


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Webhook

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        body = json.dumps(review | {"response": {"uid": request["uid"]} | self.server.review(request)}).encode()
        self.send_response_only(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
