#!/usr/bin/env python3
"""Fails if a command or an option of commands.txt is gone. Hidden ones count as present."""

import json
import subprocess

from bench import TOOL
from promise import Promise, finish


def spellings(command):
    """Yields the options of a command, its subcommands, and their options."""
    names = (name for argument in command.get("arguments", []) for name in argument.get("names", []))
    for name in names:
        if name["name"] not in ("h", "help", "version"):
            yield {"long": "--"}.get(name["kind"], "-") + name["name"]
    for child in command.get("subcommands", []):
        below = list(spellings(child))
        for word in (child["commandName"], *child.get("aliases", [])):
            yield from (word, *(f"{word} {rest}" for rest in below))
        if command.get("defaultSubcommand") == child["commandName"]:
            yield from below


root = json.loads(subprocess.check_output([TOOL, "--experimental-dump-help"]))["command"]
finish("commands and options", Promise("commands.txt").faults(set(spellings(root))))
