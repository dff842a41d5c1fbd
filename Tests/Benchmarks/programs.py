"""Measures the HTTP requests of programs for Tests/Benchmarks/agent, in processor time of an agent and its server."""

import json
import random
import time
from collections.abc import Iterable
from http.client import HTTPConnection

from hosts import Host, address

# The method, the target and the body.
Request = tuple[str, str, object]
COUNT, BATCH = 2000, 400


def cost(host: Host, port: int, requests: Iterable[Request], records: int) -> tuple[float, float]:
    """Returns the microseconds per record: of the processors, and until the answer."""
    connection = HTTPConnection(address(host.node), port)
    token = (host.folder.parent / "key").read_text()
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    work, start = host.agent.seconds() + host.server.seconds(), time.monotonic()
    for method, target, body in requests:
        connection.request(method, target, None if body is None else json.dumps(body).encode(), headers)
        answer = connection.getresponse()
        text = answer.read()
        assert answer.status == 200 and text and b'"error"' not in text, text[:300]
    elapsed = time.monotonic() - start
    # The agent logs the changes a moment later.
    time.sleep(1)
    return (host.agent.seconds() + host.server.seconds() - work) / records * 1e6, elapsed / records * 1e6


def command(name: str, **parameters: object) -> Request:
    body = {"jsonrpc": "2.0", "id": 1, "method": name, "params": {"table_name": "location", **parameters}}
    return "POST", "/mi", body


def show(name: str, own: tuple[float, float], other: tuple[float, float]) -> None:
    ratios = [f"{part:.0f} ÷ {whole:.0f} µs = {part / whole:.2f}" for part, whole in zip(own, other, strict=True)]
    print(f"{name}: processor time {ratios[0]}, waiting {ratios[1]}", flush=True)


def measure_requests(host: Host, phones: int) -> None:
    def contact(user: str) -> dict[str, object]:
        return {"aor": user, "contact": f"sip:{user}@192.0.2.1", "lifetime": 600}

    def addition(user: str) -> Request:
        fields = {"expires": 600, "q": "1", "flags": 0, "cflags": 0, "methods": -1}
        return command("ul_add", aor=user, contact=f"sip:{user}@192.0.2.1", **fields)

    records = host.get("/v1/records?kind=contact").splitlines()
    users = [json.loads(line)["contact"]["aor"] for line in random.sample(records, min(COUNT, phones))]
    shown = cost(host, 8888, (command("ul_show_contact", aor=user) for user in users), len(users))
    found = cost(host, 5580, (("GET", f"/v1/records?kind=contact&aor={user}", None) for user in users), len(users))
    show("one look-up ÷ ul_show_contact", found, shown)
    listed = cost(host, 5580, [("GET", "/v1/records?kind=contact", None)], len(records))
    show("a record of the whole list ÷ ul_show_contact", listed, shown)
    added = cost(host, 8888, (addition(f"a{number}") for number in range(COUNT)), COUNT)
    single = (("PUT", "/v1/published", contact(f"b{number}")) for number in range(COUNT))
    show("publishing one contact ÷ ul_add", cost(host, 5580, single, COUNT), added)
    lists = ([contact(f"c{first}-{number}") for number in range(BATCH)] for first in range(50))
    batches = (("PUT", "/v1/published", contacts) for contacts in lists)
    show(f"a contact in a list of {BATCH} ÷ ul_add", cost(host, 5580, batches, 50 * BATCH), added)
