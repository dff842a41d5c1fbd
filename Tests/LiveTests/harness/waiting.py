"""Waits for a condition, or checks that one lasts."""

import contextlib
import time


def wait(description, condition, seconds=20, explain=None):
    """Returns the first true result of `condition`. Fails after `seconds`, and adds the result of `explain`."""
    end = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() >= end:
            raise AssertionError(f"not within {seconds} s: {description}" + (f": {explain()}" if explain else ""))
        time.sleep(0.1)
    return result


def happens(condition, seconds=3):
    """Returns whether `condition` becomes true within `seconds`."""
    with contextlib.suppress(AssertionError):
        return bool(wait("", condition, seconds))
    return False


def holds(seconds, description, condition, interval=0.1, explain=None):
    """Fails if `condition` is false at any time in the next `seconds`."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if not condition():
            raise AssertionError(f"no longer true: {description}" + (f": {explain()}" if explain else ""))
        time.sleep(interval)
