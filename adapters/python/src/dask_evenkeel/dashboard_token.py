"""Requires a token for the scheduler's HTTP server, whose pages show the cluster's tasks, logs and call stacks."""

from __future__ import annotations

import secrets
from typing import Any

from tornado import web
from tornado.httpserver import HTTPServer
from tornado.httputil import HTTPHeaders, HTTPMessageDelegate, HTTPServerRequest
from tornado.routing import Router

#: The paths that probes and Prometheus may request without the token.
PUBLIC_PATHS = ("health", "metrics")


class Forbidden(web.RequestHandler):
    """Refuses a request, and explains how to get access."""

    def prepare(self) -> None:
        """Responds to every method."""
        self.set_status(403)
        self.finish("This dashboard requires a token. Open the URL in cluster.dashboard_link, which contains it.\n")


class TokenGuard(Router):
    """Passes on the requests that have the token in their query, or in the cookie that such a request sets."""

    def __init__(self, server: HTTPServer, application: web.Application, prefix: str) -> None:
        self.token = secrets.token_urlsafe(24)
        self._application = application
        self._public = {f"/{prefix.strip('/')}/{path}".replace("//", "/") for path in PUBLIC_PATHS}
        # A browser sends a host's cookies to all its ports.
        self._cookie = f"dask-evenkeel-{vars(server)['port']}"
        server.request_callback = self

    def find_handler(self, request: HTTPServerRequest, **options: Any) -> HTTPMessageDelegate:
        """Returns Dask's handler for the request, or one that refuses it."""
        cookie = request.cookies.get(self._cookie)
        if any(map(self._is_valid, request.query_arguments.get("token", []))):
            self._set_cookie(request.connection)
        elif request.path not in self._public and not (cookie and self._is_valid(cookie.value.encode())):
            return self._application.get_handler_delegate(request, Forbidden)
        return self._application.find_handler(request, **options)

    def _is_valid(self, token: bytes) -> bool:
        return secrets.compare_digest(token, self.token.encode())

    def _set_cookie(self, connection: Any) -> None:
        """Adds the cookie to the response. Bokeh's handlers belong to another application, so only the connection sees all."""
        write_headers = connection.write_headers

        def with_cookie(start_line: Any, headers: HTTPHeaders, chunk: bytes | None = None) -> Any:
            headers.add("Set-Cookie", f"{self._cookie}={self.token}; HttpOnly; Path=/; SameSite=Lax")
            return write_headers(start_line, headers, chunk)

        connection.write_headers = with_cookie
