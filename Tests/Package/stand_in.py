"""Plays node 1 of a cluster whose other server is down: it answers on a FIFO, as the module mi_fifo does."""

import json
import os
import re
from pathlib import Path

FIFO = "/run/opensips/opensips_fifo"
PEER = {"node_id": 2, "db_id": 2, "url": "bin:10.9.0.2:5555", "link_state": "Down", "next_hop": "none"}
ANSWERS = {
    "version": {"Server": "OpenSIPS (3.6.8 (x86_64/linux))"},
    "which": ["version", "clusterer_list"],
    "clusterer_list": {"Clusters": [{"cluster_id": 1, "Nodes": [PEER]}]},
    "clusterer_list_topology": {"Clusters": [{"cluster_id": 1, "Nodes": [{"node_id": 1, "Neighbours": []}]}]},
    "clusterer_list_cap": {"Clusters": [{"cluster_id": 1, "Capabilities": []}]},
    "clusterer_list_shtags": [],
    "list_tcp_conns": {"Connections": []},
    "get_statistics": {},
}
CONFIG = Path("/etc/opensips/opensips.cfg")
SETTINGS = {"fifo_mode": 0o666, "reply_dir": "/tmp/"}

if CONFIG.exists():
    ANSWERS["which"] += ["arg"]
    ANSWERS["arg"] = ["opensips", "-f", str(CONFIG)]
    for name, value in re.findall(r'"mi_fifo", "(\w+)", (.*)\)', CONFIG.read_text()):
        SETTINGS[name] = json.loads(value)

os.mkfifo(FIFO)
os.chmod(FIFO, SETTINGS["fifo_mode"])
requests, text = os.open(FIFO, os.O_RDWR), ""
while True:
    text += os.read(requests, 65536).decode()
    while match := re.match(r":(\w+):", text):
        request, end = json.JSONDecoder().raw_decode(text, match.end())
        text, method = text[end:], request["method"]
        answer = {"result": ANSWERS[method]} if method in ANSWERS else {"error": {"code": -32601, "message": "unknown"}}
        try:
            reply = os.open(SETTINGS["reply_dir"] + match[1], os.O_WRONLY | os.O_NONBLOCK)
        except OSError:
            continue
        os.write(reply, json.dumps({"jsonrpc": "2.0", "id": request["id"], **answer}).encode())
        os.close(reply)
