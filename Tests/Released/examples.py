#!/usr/bin/env python3
"""Fails if an example program of a released commit does not compile with the libraries that 'make test' built."""

import shutil
import subprocess
import tempfile
from pathlib import Path

from promise import HERE, finish
from symbols import module_options

faults = []
compiled = set()
for program in sorted(HERE.glob("examples/*/*")):
    # Many programs are the same in several commits.
    content = frozenset((file.relative_to(program), file.read_bytes()) for file in program.rglob("*.swift.txt"))
    if content in compiled:
        continue
    compiled.add(content)
    with tempfile.TemporaryDirectory() as folder:
        # The ending .txt keeps formatters and renamings away from them.
        files = [shutil.copy(file, Path(folder, file.stem)) for file in program.glob("*.swift.txt")]
        for library in program.glob("libraries/*.swift.txt"):
            source = shutil.copy(library, Path(folder, library.stem))
            subprocess.run(["swiftc", "-emit-module", "-parse-as-library", source], cwd=folder, check=True)
        mode = [] if Path(folder, "main.swift") in files else ["-parse-as-library"]
        command = ["swiftc", "-emit-sil", "-wmo", "-swift-version", "6", "-suppress-warnings", "-o", f"{folder}/sil"]
        command += ["-enable-upcoming-feature", "MemberImportVisibility", "-I", folder]
        if subprocess.run([*command, *mode, *module_options(), *files]).returncode:
            faults.append(f"{program.relative_to(HERE)} does not compile")
finish("example programs", faults)
