"""Puts libopensips-bin into the wheel. OPENSIPS_BIN_BUILD is the second argument of Packaging/Bindings/build."""

import os
import platform
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class LibraryHook(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if not shutil.which(os.environ.get("SWIFT", "swift")):
            raise RuntimeError("building opensips-bin needs Swift 6.2 or later; a wheel of 'make wheel' does not")
        mode = os.environ.get("OPENSIPS_BIN_BUILD", "native")
        self.folder = tempfile.TemporaryDirectory()
        subprocess.run([Path(self.root, "Packaging/Bindings/build"), self.folder.name, mode], check=True)
        for pattern in ("lib/*.so.1", "share/doc/*/LICENSES"):
            for file in Path(self.folder.name).glob(pattern):
                build_data["force_include"][str(file)] = f"opensips_bin/{file.name}"
        system = "manylinux_2_31" if mode == "portable" else "linux"
        build_data.update(pure_python=False, tag=f"py3-none-{system}_{platform.machine()}")

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.folder.cleanup()
