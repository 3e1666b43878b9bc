"""The administrator's client of the API server."""

import http.client
import json
import ssl
from contextlib import closing
from pathlib import Path
from typing import Any

Object = dict[str, Any]


class RefusedError(Exception):
    """The API server has rejected a request."""


class Api:
    def __init__(self, host: str, port: int, certificate: Path) -> None:
        self.host, self.port = host, port
        # Trust the server's own certificate, regardless of its issuer.
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        self.tls.load_verify_locations(certificate)

    def create(self, path: str, manifest: Object | str) -> Object:
        """Creates an object, which may be given as YAML text."""
        return self._send("POST", path, "application/yaml", manifest if isinstance(manifest, str) else json.dumps(manifest))

    def merge(self, path: str, patch: Object) -> Object:
        return self._send("PATCH", path, "application/merge-patch+json", json.dumps(patch))

    def _send(self, method: str, path: str, content_type: str, body: str) -> Object:
        with closing(http.client.HTTPSConnection(self.host, self.port, context=self.tls, timeout=60)) as connection:
            connection.request(method, path, body, {"Authorization": "Bearer admin", "Content-Type": content_type})
            response = connection.getresponse()
            result: Object = json.load(response)
        if response.status >= http.client.BAD_REQUEST:
            raise RefusedError(result["message"])
        return result
