"""Loads Dask's dashboard after the workers have started, because importing it takes longer than starting a worker."""

from __future__ import annotations

import asyncio
from importlib import import_module, util
from typing import Any

from distributed.scheduler import Scheduler
from tornado import web

#: The module that serves the dashboard. It is imported in a separate thread.
PAGES = "distributed.dashboard.scheduler"


class LoadingHandler(web.RequestHandler):
    """Holds requests that arrive while the dashboard is loading."""

    def initialize(self, loaded: asyncio.Event) -> None:
        """Stores the event that is set when loading has finished."""
        self._loaded = loaded

    async def get(self) -> None:
        """Waits until loading has finished or failed, then redirects to the requested page."""
        await self._loaded.wait()
        self.redirect(str(self.request.uri))


class Dashboard:
    """Adds the dashboard to a scheduler that was started without one. The constructor disables it in `options`."""

    def __init__(self, options: dict[str, Any]) -> None:
        #: Whether the dashboard was requested and Bokeh is installed. Without Bokeh, Dask's own page names what is missing.
        self.enabled = bool(options.get("dashboard", True)) and util.find_spec("bokeh") is not None
        if self.enabled:
            options["dashboard"] = False
        self._prefix = options.get("http_prefix", "/")

    async def show(self, scheduler: Scheduler) -> None:
        """Loads the dashboard, holding requests until it is ready."""
        application, loaded = scheduler.http_application, asyncio.Event()
        placeholder = web.Application([(r".*", LoadingHandler, {"loaded": loaded})])
        application.add_application(placeholder)
        try:
            pages = await asyncio.to_thread(import_module, PAGES)
            pages.connect(application, scheduler.http_server, scheduler, prefix=self._prefix)
        finally:
            application.applications.remove(placeholder)
            loaded.set()
