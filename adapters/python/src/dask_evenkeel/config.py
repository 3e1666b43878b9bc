"""Passes this program's Dask config to its workers, including values that are not JSON."""

from __future__ import annotations

import base64
import json
import logging
import os
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

import cloudpickle
import dask.config

from dask_evenkeel.worker_program import CONFIG_VARIABLE, PICKLED_KEY

__all__ = ["CONFIG_VARIABLE", "serialize_config"]

logger = logging.getLogger("dask_evenkeel.cluster")

#: Maximum total size of the pickles in bytes. They are base64-encoded twice, and Linux limits a variable to 128 KiB.
MAX_PICKLED_BYTES = 48 * 1024


def serialize_config(overrides: Mapping[str, Any]) -> str:
    """Returns the value of `CONFIG_VARIABLE` for this program's Dask config, updated with `overrides`.

    Values that JSON cannot represent exactly are pickled, as `LocalCluster` does with the whole config. If a value cannot be
    pickled or is too large, a warning names its key and the workers start without it.
    """
    config = dask.config.update(_copy_sections(dask.config.global_config), overrides)
    encoder = _Encoder()
    encoded = encoder.encode(config, [])
    return dask.config.serialize({**encoded, PICKLED_KEY: encoder.pickled})


class _Encoder:
    """Splits a config into its JSON part and a list of pickled values."""

    def __init__(self) -> None:
        #: Pairs of a key path and a base64-encoded pickle.
        self.pickled: list[tuple[list[str], str]] = []
        self._remaining_bytes = MAX_PICKLED_BYTES

    def encode(self, section: Mapping[str, Any], path: list[str]) -> dict[str, Any]:
        """Returns the JSON part of the config section at `path`, and adds its other values to `pickled`."""
        encoded = {}
        for key, value in section.items():
            if _is_section(value):
                encoded[key] = self.encode(value, [*path, key])
            elif _is_json(value):
                encoded[key] = value
            elif self._pickle([*path, key], value):
                # Subprocesses of a worker read only the JSON, so add the closest JSON value if there is one.
                with suppress(TypeError, ValueError):
                    encoded[key] = json.loads(json.dumps(value, default=os.fspath))
        return encoded

    def _pickle(self, path: list[str], value: Any) -> bool:
        """Adds a value to `pickled`, or logs why that is impossible. Returns whether the value was added."""
        try:
            data = cloudpickle.dumps(value)
        except Exception as error:  # a `__reduce__` method may raise anything
            reason = f"it cannot be pickled: {error}"
        else:
            if len(data) <= self._remaining_bytes:
                self._remaining_bytes -= len(data)
                self.pickled.append((path, base64.b64encode(data).decode()))
                return True
            reason = f"its pickle has {len(data)} bytes, and all pickled settings together may have {MAX_PICKLED_BYTES}"
        logger.warning("the Dask setting %r is not passed to workers: %s", ".".join(path), reason)
        return False


def _is_section(value: Any) -> bool:
    """Whether a value is a nested section of the config: a dict with string keys."""
    return isinstance(value, dict) and all(isinstance(key, str) for key in value)


def _is_json(value: Any) -> bool:
    """Whether JSON preserves both a value and its type. That excludes tuples and subclasses such as `numpy.float64`."""
    if type(value) is list:
        return all(map(_is_json, value))
    if type(value) is dict:
        return _is_section(value) and all(map(_is_json, value.values()))
    return value is None or type(value) in (str, int, float, bool)


def _copy_sections(section: Mapping[str, Any]) -> dict[str, Any]:
    """Copies the nested sections of a config, but not its values, which may not be copyable."""
    return {key: _copy_sections(value) if _is_section(value) else value for key, value in section.items()}
