"""Lists the public declarations of built modules, one line each."""

import json
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


def module_options() -> list[str]:
    """Returns the options with which the compiler finds the built modules, including those in C."""
    options = ["-I", str(ROOT / ".build/debug/Modules")]
    for pattern in ("Sources/Support/*", ".build/checkouts/*/Sources/*/include", ".build/debug/*.build"):
        for file in ROOT.glob(f"{pattern}/module.modulemap"):
            options += ["-Xcc", f"-fmodule-map-file={file}"]
    return options


def graphs(module: str) -> list[Any]:
    """Returns the symbol graphs of a module. 'swift package dump-symbol-graph' would compile the package again."""
    target = json.loads(subprocess.check_output(["swift", "-print-target-info"]))["target"]["unversionedTriple"]
    command = ["swift", "symbolgraph-extract", "-module-name", module, "-target", target, "-skip-synthesized-members"]
    with tempfile.TemporaryDirectory() as output:
        subprocess.run([*command, *module_options(), "-output-dir", output], check=True)
        return [json.loads(file.read_bytes()) for file in Path(output).iterdir()]


def spelling(symbol: Any) -> str:
    """Returns a declaration without the parts that callers cannot depend on."""
    text = "".join(part["spelling"] for part in symbol["declarationFragments"] if part["kind"] != "internalParam")
    text = re.sub(r"@(frozen|discardableResult|inlinable|safe) | \{ get set \}|\b(final|convenience) ", "", text)
    text = re.sub(r"\blet (.*)", r"var \1 { get }", text)
    return " ".join(text.split()).replace(" : ", ": ")


def declarations(module: str) -> Iterator[str]:
    """Yields lines such as 'Contact: var uri: String' and 'Contact: is Hashable'."""
    for graph in graphs(module):
        symbols = {symbol["identifier"]["precise"]: symbol for symbol in graph["symbols"]}
        links = graph["relationships"]
        required = {link["source"] for link in links if link["kind"] == "requirementOf"}
        required -= {link["target"] for link in links if link["kind"] == "defaultImplementationOf"}
        for name, symbol in symbols.items():
            owner = ".".join(symbol["pathComponents"][:-1])
            if "::SYNTHESIZED::" not in name:
                yield f"{owner or '-'}: {spelling(symbol)}"
            if name in required:
                yield f"{owner}: requires {symbol['pathComponents'][-1]}"
        for link in links:
            if link["kind"] == "conformsTo" and link["source"] in symbols:
                protocol = link.get("targetFallback") or symbols[link["target"]]["pathComponents"][-1]
                if not protocol.endswith(("SendableMetatype", ".Copyable", ".Escapable")):
                    yield f"{'.'.join(symbols[link['source']]['pathComponents'])}: is {protocol.split('.')[-1]}"
