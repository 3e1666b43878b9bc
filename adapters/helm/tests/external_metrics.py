"""Serves the external metrics API, from which the real HPA reads."""

import json
import ssl
import threading
from contextlib import contextmanager
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cluster import HOST, apply, manifest, sh

GROUP, VERSION = "external.metrics.k8s.io", "v1beta1"
API = f"{GROUP}/{VERSION}"
PORT = 6443


def create_certificate(directory):
    """Writes `tls.key` and a self-signed `tls.crt` for this machine, which is also `ca.crt`."""
    subject = f"-subj /CN=metrics -addext subjectAltName=IP:{HOST}"
    sh(f"cd {directory}; openssl req -x509 -newkey rsa:2048 -nodes {subject} -keyout tls.key -out tls.crt; cp tls.crt ca.crt")


@contextmanager
def registered():
    """Routes the external metrics API to the server that listens on `PORT` of this machine."""
    ports = [{"name": "https", "port": PORT}]
    endpoints = manifest("discovery.k8s.io/v1", "EndpointSlice", "metrics", addressType="IPv4", ports=ports)
    endpoints["metadata"]["labels"] = {"kubernetes.io/service-name": "metrics"}
    endpoints["endpoints"] = [{"addresses": [HOST], "conditions": {"ready": True}}]
    route = {
        "group": GROUP,
        "version": VERSION,
        "service": {"namespace": "default", "name": "metrics", "port": PORT},
        "insecureSkipTLSVerify": True,
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
    }
    service = manifest("v1", "Service", "metrics", spec={"ports": ports})
    apply(service, endpoints, manifest("apiregistration.k8s.io/v1", "APIService", f"{VERSION}.{GROUP}", spec=route))
    try:
        sh(f"kubectl wait apiservice {VERSION}.{GROUP} --for=condition=Available --timeout=5m")
        yield
    finally:
        sh(f"kubectl delete apiservice {VERSION}.{GROUP}")


@contextmanager
def serving(read_value, directory):
    """Serves the metric `tasks`. `read_value(namespace)` is called for each request of an HPA."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path.startswith(f"/apis/{API}/namespaces/"):
                now, value = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ"), read_value(self.path.split("/")[5])
                item = {"metricName": "tasks", "metricLabels": {}, "timestamp": now, "value": str(value)}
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

    create_certificate(directory)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(directory / "tls.crt", directory / "tls.key")
    with ThreadingHTTPServer((HOST, PORT), Handler) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            with registered():
                yield
        finally:
            server.shutdown()


def autoscaler(workload, max_replicas, stabilization_seconds):
    """Returns an HPA that asks for one replica of `workload` per task."""
    name = workload["metadata"]["name"]
    metric = {"metric": {"name": "tasks"}, "target": {"type": "AverageValue", "averageValue": "1"}}
    spec = {
        "scaleTargetRef": {"apiVersion": workload["apiVersion"], "kind": workload["kind"], "name": name},
        "maxReplicas": max_replicas,
        "metrics": [{"type": "External", "external": metric}],
        "behavior": {"scaleDown": {"stabilizationWindowSeconds": stabilization_seconds}},
    }
    return manifest("autoscaling/v2", "HorizontalPodAutoscaler", name, spec=spec)
