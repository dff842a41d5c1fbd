#!/usr/bin/env python3
"""Fails if a documented example does not compile with the libraries that 'make test' built.

It compiles the examples of today's documents, and the copies of those of the last release.
With --save, it makes these copies.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from promise import HERE, finish

ROOT = HERE.parents[1]
SAVED = HERE / "examples/released"
# The other programs of the guide import this module.
SHARED = "Tariffs"


def blocks(page):
    return re.findall(r"^```swift\n(.*?)^```", page.read_text(), re.M | re.S)


def documented(root):
    """Returns the files of each example, by the names of example and file."""
    programs = {"readme": {"main.swift": blocks(root / "README.md")[0]}}
    for page in sorted((root / "Guides").glob("*.md")):
        for block in blocks(page):
            if match := re.match(r"// Sources/(\S+)/(\S+)", block):
                programs.setdefault(match[1], {})[match[2]] = block
    for article in sorted(root.glob("Sources/*/*/*.docc/*.md")):
        for block in blocks(article):
            if block.startswith("import "):
                programs[article.stem] = {"Example.swift": block}
    for file in sorted(root.glob("Examples/Sources/*/*.swift")):
        programs.setdefault(file.parent.name, {})[file.name] = file.read_text()
    return programs


def saved():
    # The ending .txt keeps formatters and renamings away from them.
    return {folder.name: {file.stem: file.read_text() for file in folder.iterdir()} for folder in SAVED.iterdir()}


def save(programs):
    shutil.rmtree(SAVED, ignore_errors=True)
    for name, files in programs.items():
        (SAVED / name).mkdir(parents=True)
        for file, text in files.items():
            (SAVED / name / f"{file}.txt").write_text(text)


def module_options():
    """Returns the options with which the compiler finds the built modules, including those in C."""
    options = ["-I", str(ROOT / ".build/debug/Modules")]
    for pattern in ("Sources/Support/*", ".build/checkouts/*/Sources/*/include", ".build/debug/*.build"):
        for file in ROOT.glob(f"{pattern}/module.modulemap"):
            options += ["-Xcc", f"-fmodule-map-file={file}"]
    return options


def compiles(name, files, folder, action="-emit-sil"):
    sources = Path(tempfile.mkdtemp(dir=folder))
    for file, text in files.items():
        (sources / file).write_text(text)
    output = f"{folder}/{name}.swiftmodule" if action == "-emit-module" else sources / "output"
    command = ["swiftc", action, "-wmo", "-swift-version", "6", "-suppress-warnings", "-o", output, "-I", folder]
    command += ["-module-name", name if action == "-emit-module" else "Example"]
    command += ["-enable-upcoming-feature", "MemberImportVisibility"]
    command += [] if "main.swift" in files else ["-parse-as-library"]
    return subprocess.run([*command, *module_options(), *(sources / file for file in files)]).returncode == 0


def faults(programs, origin):
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(os.cpu_count()) as pool:
        # These stand in for the packages of others, which take minutes to build.
        modules = {file.name.split(".")[0]: {file.stem: file.read_text()} for file in HERE.glob("examples/libraries/*")}
        modules[SHARED] = programs.pop(SHARED)
        results = {name: compiles(name, files, folder, "-emit-module") for name, files in modules.items()}
        compiled = pool.map(lambda name: compiles(name, programs[name], folder), programs)
        results.update(zip(programs, compiled, strict=True))
    return [f"the example {name} of {origin} does not compile" for name, result in results.items() if not result]


if __name__ == "__main__":
    present = documented(ROOT)
    if "--save" in sys.argv:
        save(present)
    changed = {name: files for name, files in saved().items() if name == SHARED or files != present.get(name)}
    finish("documented examples", faults(present, "the documents") + faults(changed, "the last release"))
