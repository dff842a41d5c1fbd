#!/usr/bin/env python3
"""Builds and runs the programs of Guides/packets.md and README.md, and compiles the examples in doc comments.

    Examples/guide.py OPENSIPS-BIN [OPTION OF SWIFT BUILD...]

With OPENSIPS='DIRECTORY…', it also runs the guide's server with each of these built checkouts, on loopback.
"""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PACKAGE = ROOT / ".build-guide"
MODULES = ["Toolkit/BINWire", "Toolkit/BINMessages", "Toolkit/BINTransport"]
ARTICLE = ROOT / "Sources/Toolkit/BINToolkit/BINToolkit.docc/Messages.md"
CLUSTER_PRODUCT = '.product(name: "OpenSIPSBIN", package: "opensips-bin")'
# The values that an example in a comment may use without declaring them.
GIVEN = (
    "packet: [UInt8], packets: [[UInt8]], bytes: RawSpan, chunk: RawSpan, header: PacketHeader, contact: Contact, "
    "contacts: [Contact], client: TCPClient, connection: PacketConnection, channel: any Channel"
)
CALLS = [f"49{number} {number}.0 seconds" for number in range(1, 101)]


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
    files["Sources/Tariffs/Percent.swift"] = blocks(ARTICLE.read_text())[0]
    files["Sources/comments/main.swift"] = comments()
    files["Sources/readme/main.swift"] = blocks((ROOT / "README.md").read_text())[0]
    files["Sources/stand-in/StandIn.swift"] = (ROOT / "Examples/Sources/stand-in/StandIn.swift").read_text()
    # These names would be ambiguous, or mean something else, if the toolkit exported its own.
    files["Sources/Tariffs/Names.swift"] = (
        "import BINToolkit\nimport Foundation\n"
        "struct Names: Decodable { init(from decoder: any Decoder) { _ = Pipe().fileHandleForReading } }\n"
    )
    programs = [Path(path).parent.name for path in files if path.endswith("main.swift")]
    manifest = re.sub(r"\.package\(.*?\)", '.package(name: "opensips-bin", path: "..")', manifest)
    programs.remove("member")
    manifest = re.sub(r'\["table".*?\]', json.dumps(programs), manifest)
    files["Package.swift"] = manifest + "".join(
        f'package.targets.append(.executableTarget(name: "{name}", dependencies: [{CLUSTER_PRODUCT}]))\n'
        for name in ("member", "stand-in"))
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


def check_commands(tool: str, schema: Path) -> None:
    """Converts the guide's JSON with the generated schema, and filters it with the one written by hand."""
    guide = (ROOT / "Guides/packets.md").read_text()
    line, written = re.findall(r"echo '(.*?)'", guide, re.DOTALL)[0], PACKAGE / "written.json"
    written.write_text(re.findall(r"^```json\n(.*?)^```", ARTICLE.read_text(), re.MULTILINE | re.DOTALL)[0])
    convert = [tool, "convert", "--schema", str(schema), "-", "--pcap", "-"]
    capture = subprocess.check_output(convert, input=line.encode())
    for condition, count in ((re.findall(r"--filter '(.*?)'", guide)[0], 1), ("price>1.5", 0)):
        inspect = [tool, "inspect", "--schema", str(written), "--filter", condition, "-"]
        shown = subprocess.check_output(inspect, input=capture)
        expect(f"packets with {condition}", len(shown.splitlines()), count)


def check_table(tool: str, schema: Path) -> None:
    """Follows the guide's table with its follower, and with the command line."""
    sources = [(PACKAGE / f"Sources/{name}/main.swift").read_text() for name in ("table", "follower")]
    expect("both programs have at most 25 lines", len("".join(sources).splitlines()) <= 25, True)
    with subprocess.Popen(["./table", "tcp:127.0.0.1:5600"]) as table:
        try:
            followers = {
                'updated Tariff(id: "49"': ["stdbuf", "-oL", "./follower"],
                'updated {"id":"49","price":"0.': [tool, "watch", "--schema", str(schema), "--table"],
            }
            for wanted, command in followers.items():
                with subprocess.Popen([*command, "tcp:127.0.0.1:5600"], stdout=subprocess.PIPE, text=True) as follower:
                    assert follower.stdout
                    is_printed = any(wanted in line for line in follower.stdout)
                    follower.kill()
                expect(f"{command} prints a change", is_printed, True)
        finally:
            table.kill()


def check_member() -> None:
    """Lets the member of the guide join a stand-in."""
    with subprocess.Popen(["./stand-in"], stdout=subprocess.PIPE, text=True) as servers:
        try:
            assert servers.stdout
            command = ["stdbuf", "-oL", "./member", servers.stdout.readline().strip(), "bin:127.0.2.10:5591"]
            with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as member:
                try:
                    assert member.stdout
                    expect("the member prints carol", any("carol" in line for line in member.stdout), True)
                    expect("the servers get alice", any("alice" in line for line in servers.stdout), True)
                finally:
                    member.kill()
        finally:
            servers.kill()


def ask(request: str, *parameters: str) -> str:
    """Returns the answer of the guide's server, through the FIFO at its default place."""
    reply = Path(f"/tmp/guide-reply-{os.getpid()}")
    os.mkfifo(reply)
    try:
        call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": request, "params": parameters})
        Path("/tmp/opensips_fifo").write_text(f":{reply.name}:{call}\n")
        return "".join(reply.read_text().split())
    finally:
        reply.unlink()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def check_server(tree: Path) -> None:
    """Runs the last section of the guide as it is printed, with a built checkout of OpenSIPS."""
    section = (ROOT / "Guides/packets.md").read_text().split("## Talk to a real server")[1]
    modules, script = PACKAGE / "modules", PACKAGE / "opensips.cfg"
    shutil.rmtree(modules, ignore_errors=True)
    modules.mkdir()
    for module in tree.resolve().glob("modules/*/*.so"):
        (modules / module.name).symlink_to(module)
    script.write_text(re.sub('mpath = ".*"', f'mpath = "{modules}"', section.split("```")[3]))
    is_old = b"opensips 3." in subprocess.check_output([tree / "opensips", "-V"])
    questions = re.findall(r"-x mi (\S+)(.*?) +# from 4.0 on: (\S+)", section)
    arguments = re.findall(r"\.build/debug/member (.*)", section)[0].split()
    with subprocess.Popen([tree / "opensips", "-F", "-f", script], stderr=subprocess.DEVNULL) as server:
        while not is_listening(5555):
            expect("the server's exit status", server.poll(), None)
            time.sleep(0.2)
        with subprocess.Popen(["stdbuf", "-oL", "./member", *arguments], stdout=subprocess.PIPE, text=True) as member:
            try:
                assert member.stdout
                expect("the member prints its contact", any("alice" in line for line in member.stdout), True)
                answers = ("alice@192.0.2.1", '"count":12', '"gw1"')
                for (old, words, new), wanted in zip(questions, answers, strict=True):
                    while wanted not in ask(old if is_old else new, *words.split()):
                        time.sleep(0.2)
            finally:
                member.kill()
                server.terminate()


def main() -> None:
    tool = str(Path(sys.argv[1]).resolve())
    os.chdir(build(sys.argv[2:]))
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("a consumer has not received all packets"))
    signal.alarm(300)
    contact = "alice is at sip:alice@192.0.2.1"
    printed = {"": CALLS, "replication-": [contact, "tenant acme 12", "gw1 7 of 30"]}
    for transport in ("udp", "tcp"):
        for kind, lines in printed.items():
            found = exchange([f"./{kind}consumer"], f"./{kind}producer", transport, len(lines))
            expect(f"{kind}consumer over {transport}", found, lines)
    expect("careful-producer", exchange(["./consumer"], "./careful-producer", "tcp", len(CALLS)), CALLS)
    expect("README.md", subprocess.check_output("./readme", text=True).splitlines(), [contact])
    schema = PACKAGE / "tariffs.json"
    schema.write_bytes(subprocess.check_output("./schema"))
    listen = [tool, "listen", "--schema", str(schema), "--json", "--filter", "length=50", "--udp"]
    shown = json.loads(exchange(listen, "./producer", "udp", 1)[0])
    expect("listen --schema", [packet["fields"]["number"] for packet in shown.get("packets", [shown])], ["4950"])
    check_commands(tool, schema)
    check_table(tool, schema)
    check_member()
    for tree in os.environ.get("OPENSIPS", "").split():
        check_server(Path(tree))
    print("the programs of the guide work")


main()
