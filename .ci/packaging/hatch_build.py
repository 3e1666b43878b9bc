"""Adds a prebuilt static `evenkeel` to the dask-evenkeel wheel. `.ci/dist` sets WHEEL_BINARY and WHEEL_MACHINE."""

import os
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class AddBinary(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        machine = os.environ["WHEEL_MACHINE"]
        build_data["shared_scripts"] = {os.environ["WHEEL_BINARY"]: "evenkeel"}
        build_data["pure_python"] = False
        # A static binary runs with either C library.
        build_data["tag"] = f"py3-none-manylinux_2_17_{machine}.musllinux_1_1_{machine}"
