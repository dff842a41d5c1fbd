"""Passes the messages of a cluster to the logger `opensips_bin`."""

from __future__ import annotations

import contextlib
import logging
import threading

from ._library import Task
from .errors import Error

_LEVELS = {"warning": logging.WARNING, "error": logging.ERROR, "critical": logging.CRITICAL}


def forward(task: Task) -> None:
    """Logs the records of a task in a thread, which ends with the cluster."""

    def run() -> None:
        # The call that opens the cluster raises the same error.
        with contextlib.suppress(Error):
            for record in task:
                details = ", ".join(f"{name} {value}" for name, value in record["details"].items())
                level = _LEVELS.get(record["level"], logging.INFO)
                logging.getLogger("opensips_bin").log(level, "%s%s", record["message"], details and f" ({details})")

    threading.Thread(target=run, name="opensips_bin.log", daemon=True).start()
