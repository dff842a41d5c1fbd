#!/usr/bin/env python3
"""Fails if a key of --json or an HTTP route of outputs.txt is gone. Runs the commands, and asks their ports."""

import contextlib
import http.client
import json
import re
import shutil
import time

from bench import Bench, free_port, json_lines
from promise import ADDS, Promise, finish

CAPTURES = "corpus/captures/4.0.1"
FAULT = "corpus/faults/one-way-link/cluster.pcap"
promise, seen = Promise("outputs.txt"), set()


def keys(value, path=""):
    """Yields paths such as '.nodes[].id'. A key that is the id of a node becomes N."""
    if isinstance(value, list):
        for element in value:
            yield from keys(element, path + "[]")
    elif isinstance(value, dict):
        for key, member in value.items():
            below = f"{path}.{'N' if key.isdigit() else key}"
            yield from (below, *keys(member, below))


def observe(name, read):
    """Calls `read` until its values have had all listed keys, since a service shows some only after a while."""
    listed = {line for line in promise.lines if line.startswith(f"{name}: ")}

    def is_complete():
        values = read()
        seen.update(f"{name}: {key}" for value in values for key in keys(value))
        return values and listed <= seen

    with contextlib.suppress(TimeoutError):
        bench.until(name, is_complete)


def command(name, arguments=""):
    done = bench.run(f"{name} --json {arguments}")
    assert done.stdout, f"{name} {arguments}: {done.stderr}"
    seen.update(f"{name}: {key}" for value in json_lines(done.stdout) for key in keys(value))


def events(name, file):
    observe(name, lambda: json_lines(file.read_text()))


def routes(service, port, paths, method="GET", body=None):
    for path in paths.split():
        name = f"{service} {method} {path}"
        kind = bench.request(port, path, method, body).headers.get_content_type()
        seen.add(f"{name} gives {kind}")
        if kind == "application/json" and path != "/openapi.json":
            observe(name, lambda path=path: [json.load(bench.request(port, path, method, body))])


def health(service, port):
    """Without real servers, these services may call themselves unhealthy."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("GET", "/healthz")
        if connection.getresponse().status in (200, 503):
            seen.add(f"{service} GET /healthz")


def events_with_stranger(name, file, address):
    """A member refuses these packets, and reports some of them only by their number."""
    def read():
        bench.run(f"send contact --to tcp:{address} -r 4.0 --id 77 --to-node 1 --count 50 "
                  "--aor {n} --contact sip:{n}@127.0.0.1")
        return json_lines(file.read_text())

    observe(name, read)


def settle():
    """New keys cannot be waited for, so services get some time before keys are listed."""
    time.sleep(6 if ADDS else 0)


def files():
    for name in ("contacts", "dialogs", "profiles", "pipes"):
        command(name, "--store mirror-4.0.db")
    for capture in ("usrloc", "dialog", "ratelimit"):
        command("inspect", f"{CAPTURES}/{capture}.pcap")
        command("watch", f"{CAPTURES}/{capture}.pcap")
    command("contacts", f"--node 1 {CAPTURES}/usrloc.pcap")
    command("inspect --stats", FAULT)
    command("doctor", FAULT)
    command("doctor --ledger", FAULT)
    command("topology", FAULT)
    command("timeline", f"--aor alice {CAPTURES}/usrloc.pcap")
    command("compat", "3.4 4.0")
    command("relay plan", "3.4 4.0")
    command("describe")
    command("describe", "usrloc-contact-repl")
    command("vectors check", "Spec/vectors")
    command("vectors run", "--only ratelimit.json --timeout 60 -- python3 Spec/vectors/decode.py")


def console():
    port = free_port()
    bench.start(f"console {FAULT} --http {port}")
    routes("console", port, "/ /console.css /console.js /openapi.json /healthz /v1/nodes /v1/findings /v1/counts "
                            "/v1/contacts /v1/rates")
    port = free_port()
    bench.start(f"console {CAPTURES}/usrloc.pcap --http {port}")
    routes("console", port, "/v1/contacts/alice /v1/story?aor=alice")
    port = free_port()
    bench.start(f"console --store mirror-4.0.db --http {port}")
    profile, pipe = (bench.records(f"{kind}s --store mirror-4.0.db")[0][kind] for kind in ("profile", "pipe"))
    routes("console", port, f"/v1/dialogs /v1/profiles /v1/profiles/{profile} /v1/pipes /v1/pipes/{pipe}")


def cluster():
    ports = {name: free_port() for name in ("join", "mirror", "relay", "doctor", "console")}
    joining = bench.node(options=f"--tag vip=active --http {ports['join']}")
    routes("join", ports["join"], "/healthz /metrics")
    shutil.copy(bench.folder / "mirror-4.0.db", bench.folder / "unrestored.db")
    unrestored = bench.start(f"mirror {joining(8)} --to sqlite:unrestored.db --json")
    counters = bench.folder / "counters.yaml"
    announced = [{"name": name, "announce": True} for name in ("dialog-prof-repl", "ratelimit-pipe-repl")]
    counters.write_text(json.dumps({"capabilities": announced}))
    bench.start(f"join {joining(9)} --config {counters}")
    bench.until("kept calls", lambda: re.search(r'"kept":\{[^}]*"dialogs".*\n', unrestored.read_text()))
    seen.update(f"mirror: {key}" for line in json_lines(unrestored.read_text()) for key in keys(line))
    for id, name, options in ((2, "mirror", "--to sqlite:mirror-4.0.db --restore"), (3, "relay", "")):
        member = joining(id)
        output = bench.start(f"{name} {member} {options} --json --http {ports[name]}")
        routes(name, ports[name], "/healthz /nodes /metrics")
        settle()
        events_with_stranger(name, output, re.search(r"--listen bin:(\S+)", member)[1])
    events("join", bench.events)
    routes("join", ports["join"], "/nodes")
    routes("relay", ports["relay"], "/relay")
    bench.start(f"doctor {joining(4)} --watch --http {ports['doctor']}")
    bench.start(f"console {joining(5)} --http {ports['console']}")
    routes("doctor", ports["doctor"], "/findings /metrics")
    health("doctor", ports["doctor"])
    routes("console", ports["console"], "/v1/events")
    first, second = bench.url, bench.node()
    ping = f"ping {second(6)} --count 1"
    observe("ping", lambda: bench.records(ping))
    events("tag activate", bench.start(f"tag activate vip {second(7)} --json"))
    command("conformance", f"--target {first} --release 4.0 --cluster 1 --id 20 --only framing/1")


def visitors():
    joining, port = bench.node(options="--tag vip=active"), free_port()
    bench.start(f"mirror {joining(9)} --to sqlite:mirror-4.0.db --restore")
    other = f"bin:127.0.0.1:{port}"
    bench.start(f"join --open --seed --id 2 --listen {other} --release 4.0 --serve usrloc-contact-repl")
    bench.listening(port)
    for name, arguments in (("tag", joining(3)), ("diff", f"{joining(4)} --from 2={other}")):
        observe(name, lambda line=f"{name} {arguments} --json": json_lines(bench.run(line).stdout))
    port = free_port()
    listener = bench.start(f"listen --tcp 127.0.0.1:{port} --json")
    bench.listening(port)
    events_with_stranger("listen", listener, f"127.0.0.1:{port}")


def gossip():
    port = free_port()
    output = bench.start(f"gossip --id 1 --listen bin:127.0.0.1:{free_port()} --flag duty=1 --json --http {port} "
                         f"--token-file {bench.token}")
    routes("gossip", port, "/state/key", "PUT", b"value")
    settle()
    routes("gossip", port, "/ /members /owners /state /state/key /events /metrics /healthz")
    for name in ("members", "owners", "state set key 1", "state get key", "state delete key"):
        command(f"gossip {name}", f"--http {port}")
    routes("gossip", port, "/state/key", "DELETE")
    events("gossip", output)


def failover():
    port, plan = free_port(), bench.folder / "failover.yaml"
    plan.write_text(re.sub("25560|5555|8888", lambda _: str(free_port()), plan.read_text()))
    witness = f"failover --plan {plan} --id 3 --witness --memory . --json"
    output = bench.start(f"{witness} --http {port} --token-file {bench.token}")
    routes("failover", port, "/failover /metrics /members /owners /state")
    health("failover", port)
    command("failover status", f"--http {port}")
    routes("failover", port, "/tags/vip /drained/1", "PUT", b"2")
    routes("failover", port, "/drained/1", "DELETE")
    server = bench.start(f"failover --plan {plan} --id 1 --memory . --json")
    settle()
    observe("failover", lambda: json_lines(output.read_text()) + json_lines(server.read_text()))


def agent():
    """An agent beside a stand-in for the management interface of its server."""
    port, server = free_port(), bench.management_interface()
    settings = bench.folder / "agent.yaml"
    settings.write_text(json.dumps({"agent": {"listen": f"bin:127.0.0.1:{free_port()}", "token-file": str(bench.token),
                                              "token-for": "writes"}}))
    bench.start(f"agent --config {settings} --mi {server} --heal --key-file example.keys --state state --http {port}")
    bench.until("server", lambda: json.load(bench.request(port, "/v1/nodes"))["view"]["node"])
    routes("agent", port, "/v1/planned/drain/1?force=true /v1/planned/silence/silent-server?seconds=600", "PUT")
    settle()
    routes("agent", port, "/ /openapi.json /metrics /findings /v1/nodes /v1/findings /v1/counts /v1/contacts "
                          "/v1/cluster /v1/leases /v1/history /v1/report /v1/planned /v1/repairs /v1/keys "
                          "/members /owners /state")
    health("agent", port)
    for name in ("status", "history", "agent check"):
        observe(name, lambda line=f"{name} --http {port} --json": json_lines(bench.run(line).stdout))
    routes("agent", port, "/v1/planned/drain/1?force=true", "DELETE")
    for path, operations in json.load(bench.request(port, "/openapi.json"))["paths"].items():
        seen.update(f"agent has {method.upper()} {path}" for method in operations)


for scenario in (files, console, cluster, visitors, gossip, failover, agent):
    with Bench() as bench:
        scenario()
finish("JSON keys and routes", promise.faults(seen, lists_all=False))
