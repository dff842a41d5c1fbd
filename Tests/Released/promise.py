"""A list of documented things that were released."""

import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ADDS = "--add" in sys.argv


class Promise:
    def __init__(self, name):
        self.name, self.file = name, HERE / name
        self.lines = set(self.file.read_text().splitlines()) if self.file.exists() else set()

    def faults(self, present, lists_all=True):
        """Returns what is gone, and what is not listed yet. With --add, it lists the latter."""
        faults = [f"{self.name}: gone: {line}" for line in sorted(self.lines - present)]
        if ADDS:
            self.file.write_text("".join(f"{line}\n" for line in sorted(self.lines | present)))
        elif lists_all:
            faults += [f"{self.name}: new, so run this with --add: {line}" for line in sorted(present - self.lines)]
        return faults


def finish(subject, faults):
    if faults:
        sys.exit("\n".join(faults))
    print(f"{subject}: as released")
