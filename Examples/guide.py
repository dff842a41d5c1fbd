#!/usr/bin/env python3
"""Builds and runs the programs of Guides/packets.md and README.md, and compiles the examples in doc comments.

    Examples/guide.py OPENSIPS-BIN [OPTION OF SWIFT BUILD...]
"""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PACKAGE = ROOT / ".build-guide"
MODULES = ["Core/BINWire", "Core/BINMessages", "Access/BINTransport"]
# The values that an example in a comment may use without declaring them.
GIVEN = (
    "packet: [UInt8], packets: [[UInt8]], bytes: RawSpan, chunk: RawSpan, header: PacketHeader, contact: Contact, "
    "contacts: [Contact], client: TCPClient, connection: PacketConnection, channel: any Channel"
)
TARIFFS = [f"49{number} {number} EUR" for number in range(1, 101)]


def blocks(text: str) -> list[str]:
    return re.findall(r"^```swift\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def comments() -> str:
    """Returns a program with one function for each example in a doc comment."""
    code = "".join(f"import {Path(module).name}\n" for module in [*MODULES, "NIOCore"])
    for file in sorted(file for module in MODULES for file in (ROOT / "Sources" / module).rglob("*.swift")):
        comment = "".join(re.findall(r"^ */// ?(.*\n)", file.read_text(), re.MULTILINE))
        for number, block in enumerate(blocks(comment)):
            code += f"func in{file.stem.replace('+', '')}{number}({GIVEN}) async throws {{\n{block}}}\n"
    return code


def build(options: list[str]) -> Path:
    manifest, *examples = blocks((ROOT / "Guides/packets.md").read_text())
    files = {example.split()[1]: example for example in examples}
    for path, code in files.items():
        expect(f"{path} has at most 20 lines", len(code.splitlines()) <= 20, True)
    files["Sources/comments/main.swift"] = comments()
    files["Sources/readme/main.swift"] = blocks((ROOT / "README.md").read_text())[0]
    programs = [Path(path).parent.name for path in files if path.endswith("main.swift")]
    manifest = re.sub(r"\.package\(.*?\)", '.package(name: "opensips-bin", path: "..")', manifest)
    files["Package.swift"] = re.sub(r'\["producer".*?\]', json.dumps(programs), manifest)
    shutil.rmtree(PACKAGE / "Sources", ignore_errors=True)
    for path, code in files.items():
        (PACKAGE / path).parent.mkdir(parents=True, exist_ok=True)
        (PACKAGE / path).write_text(code)
    command = ["swift", "build", "--package-path", str(PACKAGE), *options]
    subprocess.run(command, check=True)
    return Path(subprocess.check_output([*command, "--show-bin-path"], text=True).strip())


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        sys.exit(f"{what}: expected {wanted}, but found {found}")


def exchange(consumer: list[str], producer: str, transport: str, lines: int) -> list[str]:
    """Returns the first lines that a consumer prints for the packets of a producer."""
    command = ["stdbuf", "-oL", *consumer, f"{transport}:127.0.0.1:0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout and process.stderr
            address = re.findall(r"127\.0\.0\.1:\d+", process.stderr.readline())[0]
            subprocess.run([producer, f"{transport}:{address}"], check=True)
            return [process.stdout.readline().strip() for _ in range(lines)]
        finally:
            process.kill()


def main() -> None:
    tool = str(Path(sys.argv[1]).resolve())
    os.chdir(build(sys.argv[2:]))
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("a consumer has not received all packets"))
    signal.alarm(300)
    printed = {
        "": TARIFFS,
        "profile-": ["tenant acme 12"],
        "pipe-": ["gw1 7 of 30"],
        "contact-": ["alice is at sip:alice@192.0.2.1"],
    }
    for transport in ("udp", "tcp"):
        for kind, lines in printed.items():
            found = exchange([f"./{kind}consumer"], f"./{kind}producer", transport, len(lines))
            expect(f"{kind}consumer over {transport}", found, lines)
    expect("raw-producer", exchange(["./consumer"], "./raw-producer", "udp", 1), ["44 5 EUR"])
    expect("README.md", subprocess.check_output("./readme", text=True).splitlines(), printed["contact-"])
    schema = PACKAGE / "tariffs.json"
    schema.write_bytes(subprocess.check_output("./schema"))
    listen = [tool, "listen", "--schema", str(schema), "--json", "--filter", "cents=50", "--udp"]
    shown = json.loads(exchange(listen, "./producer", "udp", 1)[0])
    expect("listen --schema", [packet["fields"]["prefix"] for packet in shown.get("packets", [shown])], ["4950"])
    print("the programs of the guide work")


main()
