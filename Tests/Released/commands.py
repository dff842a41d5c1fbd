#!/usr/bin/env python3
"""Fails if a command or an option of commands.txt is gone from the help."""

import json
import subprocess

from bench import TOOL
from promise import Promise, finish


def shown(command, key):
    return [item for item in command.get(key, []) if item.get("shouldDisplay", True)]


def spellings(command):
    """Yields the options of a command, its subcommands, and their options."""
    names = (name for argument in shown(command, "arguments") for name in argument.get("names", []))
    for name in names:
        if name["name"] not in ("h", "help", "version"):
            yield {"long": "--"}.get(name["kind"], "-") + name["name"]
    for child in shown(command, "subcommands"):
        below = list(spellings(child))
        for word in (child["commandName"], *child.get("aliases", [])):
            yield from (word, *(f"{word} {rest}" for rest in below))
        if command.get("defaultSubcommand") == child["commandName"]:
            yield from below


root = json.loads(subprocess.check_output([TOOL, "--experimental-dump-help"]))["command"]
finish("commands and options", Promise("commands.txt").faults(set(spellings(root))))
