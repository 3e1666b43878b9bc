"""A minimal server of the external metrics API, from which the real HPA reads one number."""

import json
import ssl
import threading
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from conftest import apply, sh

API = "external.metrics.k8s.io/v1beta1"
ADDRESS, PORT = "10.0.0.50", 6443


def serve(read_value, directory):
    """Serves the metric `tasks`, registers the server with the cluster, and returns it."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path.startswith(f"/apis/{API}/namespaces/"):
                now = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
                item = {"metricName": "tasks", "metricLabels": {}, "timestamp": now, "value": str(read_value())}
                body = {"kind": "ExternalMetricValueList", "apiVersion": API, "metadata": {}, "items": [item]}
            elif self.path.startswith(f"/apis/{API}"):
                resource = {"name": "tasks", "namespaced": True, "kind": "ExternalMetricValueList", "verbs": ["get"]}
                body = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": API, "resources": [resource]}
            else:
                self.send_error(404)
                return
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_):
            pass

    pem = directory / "metrics.pem"
    sh(f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=metrics -keyout {pem} -out {pem}")
    # There is no kube-proxy, so the server listens on its Service's address.
    sh(f"ip address replace {ADDRESS}/32 dev lo")
    server, tls = ThreadingHTTPServer((ADDRESS, PORT), Handler), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pem)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    ports = [{"name": "https", "port": PORT}]
    group, version = API.split("/")
    apply(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": "metrics"},
            "spec": {"clusterIP": ADDRESS, "ports": ports},
        },
        {
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {"name": "metrics", "labels": {"kubernetes.io/service-name": "metrics"}},
            "addressType": "IPv4",
            "endpoints": [{"addresses": [ADDRESS], "conditions": {"ready": True}}],
            "ports": ports,
        },
        {
            "apiVersion": "apiregistration.k8s.io/v1",
            "kind": "APIService",
            "metadata": {"name": f"{version}.{group}"},
            "spec": {
                "group": group,
                "version": version,
                "service": {"namespace": "default", "name": "metrics", "port": PORT},
                "insecureSkipTLSVerify": True,
                "groupPriorityMinimum": 100,
                "versionPriority": 100,
            },
        },
    )
    return server
