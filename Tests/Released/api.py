#!/usr/bin/env python3
"""Fails if the libraries that 'make test' built break a program that uses the declarations in api/."""

import functools
import re

import symbols
from promise import HERE, Promise, finish


@functools.cache
def visible(module):
    """Returns what an import of the module gives, including what it exports from others."""
    lines = set(symbols.declarations(module))
    for file in symbols.ROOT.glob(f"Sources/*/{module}/**/*.swift"):
        for other, name in re.findall(r"^@_exported public import (?:\w+ )?(\w+)\.?(\w*)", file.read_text(), re.M):
            lines |= {line for line in visible(other) if not name or re.match(rf"(-: \w+ )?{name}\b", line)}
    return lines


def obligations(released, present):
    """Returns additions that programs must follow: a case breaks a switch, a requirement breaks a conforming type."""
    types = {line.split(": ")[0] for line in released}
    added = (re.match(r"(\S+): (indirect case|case|requires) .*", line) for line in sorted(present - released))
    return [f"added to a released type: {match[0]}" for match in added if match and match[1] in types]


products = set(re.findall(r'\.library\(name: "([A-Z]\w+)"', (symbols.ROOT / "Package.swift").read_text()))
faults = [f"the product {file.stem} is gone" for file in (HERE / "api").iterdir() if file.stem not in products]
for product in sorted(products):
    promise = Promise(f"api/{product}.txt")
    faults += obligations(promise.lines, visible(product)) or promise.faults(visible(product))
finish("API", faults)
