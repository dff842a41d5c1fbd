"""Runs the command line in a temporary folder with copies of the specimens. All traffic stays on loopback."""

import contextlib
import http.server
import json
import os
import random
import shlex
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TOOL = os.path.abspath(os.environ.get("OPENSIPS_BIN", ROOT / ".build/debug/opensips-bin"))
PATIENCE = 90
# Below the ports that the system gives to outgoing connections.
PORTS = iter(random.sample(range(26_000, 32_000), 6000))


def free_port():
    for port in PORTS:
        with contextlib.suppress(OSError), socket.socket() as probe:
            probe.bind(("0.0.0.0", port))
            return port


def json_lines(text):
    return [json.loads(line) for line in text.split("\n")[:-1]]


class ManagementInterface(http.server.BaseHTTPRequestHandler):
    """Answers as node 1 of OpenSIPS 4.0 with one phone, whose link to node 2 is down."""

    RESULTS = {
        "core:version": {"Server": "OpenSIPS (4.0.1 (x86_64/linux))"},
        "clusterer:list": {"Clusters": [{"cluster_id": 1, "Nodes": [
            {"node_id": 2, "url": "bin:127.0.0.2:1", "link_state": "Down"}]}]},
        "clusterer:list_topology": {"Clusters": [{"cluster_id": 1, "Nodes": [
            {"node_id": node, "Neighbours": []} for node in (1, 2)]}]},
        "clusterer:list_cap": {"Clusters": [{"cluster_id": 1, "Capabilities": [
            {"name": "usrloc-contact-repl", "state": "Ok"}]}]},
        "clusterer:list_shtags": [{"Tag": "vip", "Cluster": 1, "State": "backup"}],
        "statistics:get": {"usrloc:location-contacts": 1},
        "usrloc:dump": {"Domains": [{"name": "location", "AORs": [{"AOR": "alice", "Contacts": [
            {"Contact": "sip:alice@192.0.2.1", "Callid": "c", "Cseq": 1, "Expires": "permanent"}]}]}]},
    }

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        result = self.RESULTS.get("core:version" if request["method"] == "version" else request["method"])
        answer = {"error": {"code": -32601}} if result is None else {"result": result}
        body = json.dumps({**answer, "id": request["id"]}).encode()
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Bench(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        for file in filter(Path.is_file, (HERE / "stored").iterdir()):
            os.chmod(shutil.copy(file, self.folder), 0o600)
        (self.folder / "corpus").symlink_to(ROOT / "Tests/Corpus")
        (self.folder / "Spec").symlink_to(ROOT / "Spec")
        environment = {"PATH": os.environ["PATH"], "TZ": "UTC", "HOME": str(self.folder)}
        self.options = {"cwd": self.folder, "stdin": subprocess.DEVNULL, "env": environment}
        self.services = []

    def run(self, line):
        command = [TOOL, *shlex.split(line)]
        return subprocess.run(command, capture_output=True, encoding="utf8", timeout=2 * PATIENCE, **self.options)

    def records(self, line):
        done = self.run(f"{line} --json")
        if done.returncode:
            raise OSError(f"{line}: {done.stderr}")
        return json_lines(done.stdout)

    def start(self, line, program=TOOL):
        """Starts a process that must run until the end. Returns the file with its standard output."""
        output, errors = (self.folder / f"{len(self.services)}.{kind}" for kind in ("out", "err"))
        with output.open("w") as first, errors.open("w") as second:
            process = subprocess.Popen([program, *shlex.split(line)], stdout=first, stderr=second, **self.options)
        self.callback(process.wait)
        self.callback(process.kill)
        self.services.append((process, errors))
        return output

    def until(self, subject, probe):
        deadline, cause = time.monotonic() + PATIENCE, ""
        while time.monotonic() < deadline:
            for process, errors in self.services:
                assert process.poll() is None, f"{process.args} ended: {errors.read_text()}"
            try:
                if result := probe():
                    return result
            except urllib.error.HTTPError as error:
                with error:
                    cause = error.read()
            except OSError as error:
                cause = error
            time.sleep(0.1)
        raise TimeoutError(f"no {subject}: {cause}")

    def listening(self, port):
        self.until(f"listener at {port}", lambda: socket.create_connection(("127.0.0.1", port))).close()

    def node(self, release="4.0", options=""):
        """Starts node 1 without data. Returns a function that gives another node its options to join."""
        port = free_port()
        self.url = f"bin:127.0.0.1:{port}"
        self.events = self.start(f"join --open --seed --id 1 --listen {self.url} --release {release} --json "
                                 f"--serve usrloc-contact-repl --serve dialog-dlg-repl {options}")
        self.listening(port)
        return lambda id: f"--from 1={self.url} --id {id} --listen bin:127.0.0.{id}:{free_port()} --release {release}"

    def management_interface(self):
        """Starts a stand-in for the management interface of a server, and returns its URL."""
        server = self.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), ManagementInterface))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.callback(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}/mi"

    def redis(self, specimen):
        """Starts Redis with the keys of a specimen. Returns its URL, and a function that sends it a command."""
        port = free_port()
        self.start(f"--bind 127.0.0.1 --port {port} --save ''", program="redis-server")
        self.listening(port)

        def ask(*words):
            return subprocess.check_output(map(str, ["redis-cli", "-p", port, *words]), **self.options)

        for key, value in json.loads((self.folder / specimen).read_bytes()).items():
            for pair in value.get("hash", {}).items():
                ask("hset", key, *pair)
            for pair in value.get("zset", []):
                ask("zadd", key, *reversed(pair))
            if "string" in value:
                ask("set", key, value["string"])
        return f"redis://127.0.0.1:{port}", ask

    @property
    def token(self):
        """The file of the token with which requests write."""
        file = self.folder / "token"
        if not file.exists():
            file.touch(0o600)
            file.write_text(os.urandom(16).hex())
        return file

    def request(self, port, path, method="GET", body=None):
        """Repeats a request until it succeeds, and returns the response."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, method=method)
        if method != "GET":
            request.add_header("Authorization", f"Bearer {self.token.read_text()}")
        return self.enter_context(self.until(f"answer to {method} {path}", lambda: opener.open(request, timeout=30)))
