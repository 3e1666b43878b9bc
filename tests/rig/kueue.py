"""Installs Kueue in a test cluster from its own manifests. A local process stands in for the pod of its Deployment.

As a script, this only prepares the cluster and writes DIRECTORY/kueue.json. The caller then starts `kueue --config=DIRECTORY/kueue.json`,
which is ready once the API server accepts a ResourceFlavor. `tests/control-plane/build.sh ASSETS kueue` builds Kueue.
"""

import argparse
import base64
import json
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

API_VERSION = "kueue.x-k8s.io/v1beta2"
WEBHOOK_KINDS = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")
KINDS = ("Namespace", "Secret", "CustomResourceDefinition", *WEBHOOK_KINDS)
START_TIMEOUT = 300

Object = dict[str, Any]


class Kueue:
    """Kueue with its integration for plain pods. The API server must be able to reach this machine's loopback address."""

    def __init__(self, assets: Path, kubeconfig: Path, directory: Path) -> None:
        self._assets, self._kubeconfig, self._directory = assets, kubeconfig, directory
        self._config = directory / "kueue.json"

    def kubectl(self, *args: object, stdin: str | None = None) -> str:
        """Returns the output. Raises OSError if kubectl fails."""
        command = [self._assets / "kubectl", f"--kubeconfig={self._kubeconfig}", f"--cache-dir={self._directory / 'kubectl'}", *args]
        result = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, text=True, check=False)
        if result.returncode:
            raise OSError(f"kubectl {args[0]} failed: {result.stderr}")
        return result.stdout

    def install(self) -> None:
        """Creates Kueue's objects and its configuration. The API server rejects new pods from now on, until Kueue runs."""
        certificates, port = self._directory / "kueue-certificates", free_port()
        ca_bundle = create_certificate(certificates)
        objects = [manifest for manifest in self._read(self._assets / "kueue.yaml") if manifest["kind"] in KINDS]
        for manifest in objects:
            if manifest["kind"] in WEBHOOK_KINDS:
                # Kueue would replace the CA in a configuration with the original name.
                manifest["metadata"]["name"] += "-local"
                for webhook in manifest["webhooks"]:
                    url = f"https://127.0.0.1:{port}{webhook['clientConfig']['service']['path']}"
                    webhook["clientConfig"] = {"url": url, "caBundle": ca_bundle}
            elif manifest["kind"] == "CustomResourceDefinition":
                # With a single version, the API server never calls the conversion webhook.
                manifest["spec"]["versions"] = [version for version in manifest["spec"]["versions"] if version["storage"]]
        self.kubectl("create", "--validate=false", "-f-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        self.kubectl("wait", "--for=condition=Established", "customresourcedefinitions", "--all", f"--timeout={START_TIMEOUT}s")
        config = {
            "apiVersion": f"config.{API_VERSION}",
            "kind": "Configuration",
            "health": {"healthProbeBindAddress": "0"},
            "metrics": {"bindAddress": "0"},
            "webhook": {"host": "127.0.0.1", "port": port, "certDir": str(certificates)},
            "leaderElection": {"leaderElect": False},
            "controller": {"groupKindConcurrency": {"Pod": 5, "Workload.kueue.x-k8s.io": 5}},  # as in Kueue's manifests
            "clientConnection": {"qps": 500, "burst": 1000},
            "integrations": {"frameworks": ["pod"]},
            "featureGates": {"VisibilityOnDemand": False},
        }
        self._config.write_text(json.dumps(config))

    @contextmanager
    def running(self) -> Iterator["Kueue"]:
        """Installs and runs Kueue. Its log is kueue.log in the directory."""
        self.install()
        log = self._directory / "kueue.log"
        command = [self._assets / "kueue", f"--config={self._config}", f"--kubeconfig={self._kubeconfig}"]
        with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
            try:
                deadline = time.monotonic() + START_TIMEOUT
                while not self._is_ready():
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise OSError(f"Kueue has not started:\n{log.read_text()[-4000:]}")
                    time.sleep(0.5)
                yield self
            finally:
                process.kill()

    def _is_ready(self) -> bool:
        flavor = {"apiVersion": API_VERSION, "kind": "ResourceFlavor", "metadata": {"name": "probe"}}
        try:
            self.kubectl("create", "--raw", f"/apis/{API_VERSION}/resourceflavors?dryRun=All", "-f-", stdin=json.dumps(flavor))
        except OSError:
            return False
        return True

    def _read(self, manifests: Path) -> Iterator[Object]:
        """Parses YAML with kubectl, because Python's standard library cannot."""
        text = self.kubectl("patch", "--local", "-f", manifests, "--type=merge", "-p{}", "-ojson")
        while text := text.lstrip():
            manifest, end = json.JSONDecoder().raw_decode(text)
            text = text[end:]
            yield manifest


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def create_certificate(directory: Path) -> str:
    """Writes a self-signed certificate for 127.0.0.1 and its key. Returns the certificate in Base64."""
    directory.mkdir()
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "tls.key"]
    subject = ["-subj", "/CN=kueue", "-addext", "subjectAltName=IP:127.0.0.1"]
    subprocess.run(["openssl", "req", "-x509", *key, *subject, "-out", "tls.crt"], cwd=directory, check=True, capture_output=True)
    return base64.b64encode((directory / "tls.crt").read_bytes()).decode()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("assets", type=Path, help="the directory with kubectl and kueue.yaml")
    parser.add_argument("kubeconfig", type=Path, help="an administrator's kubeconfig")
    parser.add_argument("directory", type=Path, help="an existing directory for Kueue's configuration and certificate")
    arguments = parser.parse_args()
    Kueue(arguments.assets.resolve(), arguments.kubeconfig.resolve(), arguments.directory.resolve()).install()


if __name__ == "__main__":
    main()
