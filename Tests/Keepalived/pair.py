"""Two real servers, a witness, a phone, and one of the products."""

import json
import time
from pathlib import Path
from typing import Any

from machines import shell, wait
from network import Host, Layout, build_switches
from phone import PATIENCE, Phone
from products import Product

MODULES = "proto_udp proto_bin signaling sl tm rr sipmsgops mi_fifo clusterer usrloc registrar dialog".split()
ROUTE = """route {
    if (is_method("OPTIONS")) { send_reply(200, "OK"); exit; }
    if (is_method("REGISTER")) { save("location"); exit; }
    if (has_totag()) { if (loose_route()) t_relay(); exit; }
    record_route();
    create_dialog();
    set_dlg_sharing_tag("vip");
    t_relay();
}"""
# keepalived repeats its announcement five seconds after a takeover, which must not reach into the next scene.
CALM = 6


def server_script(node: int, layout: Layout) -> str:
    parameters = [
        ("mi_fifo", "fifo_name", "/run/opensips/opensips_fifo"), ("mi_fifo", "fifo_mode", 0o666),
        ("clusterer", "db_mode", 0), ("clusterer", "my_node_id", node),
        ("clusterer", "my_node_info", f"cluster_id=1, url=bin:10.0.0.{node}:5555, flags=seed"),
        ("clusterer", "neighbor_node_info", f"cluster_id=1, node_id={3 - node}, url=bin:10.0.0.{3 - node}:5555"),
        *[("clusterer", "sharing_tag", f"{tag}/1=backup") for tag, _ in layout.floating],
        ("usrloc", "working_mode_preset", "full-sharing-cluster"), ("usrloc", "location_cluster", 1),
        ("dialog", "dialog_replication_cluster", 1)]
    return "\n".join([
        "udp_workers=2", "tcp_workers=2", f"socket=udp:10.0.0.{node}:5060 tag own", f"socket=bin:10.0.0.{node}:5555",
        *[f"socket=udp:{f'[{address}]' if ':' in address else address}:5060" for address in layout.addresses],
        'mpath="/checkout/modules/"', *[f'loadmodule "{module}.so"' for module in MODULES],
        *[f"modparam({json.dumps(parameter)[1:-1]})" for parameter in parameters], ROUTE])


def ask(server: Host, method: str) -> Any:
    """Returns the answer of a server's management interface."""
    request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method})
    return json.loads(server.run(f"""mkfifo -m 666 /tmp/trial; trap 'rm /tmp/trial' EXIT
        echo ':trial:{request}' >/run/opensips/opensips_fifo; cat /tmp/trial"""))["result"]


class Pair:
    """Must be made in namespaces of its own. `owner` is the server that has the addresses when a scene begins."""

    def __init__(self, product: type[Product], layout: Layout, folder: Path, image: Path, tree: Path) -> None:
        shell("mount -t tmpfs tmpfs /run")
        build_switches(layout)
        self.layout, self.interface, self.address = layout, layout.interface, layout.addresses[0]
        self.hosts = [Host(node, layout, folder, image, tree) for node in (1, 2, 3)]
        self.owner, self.backup, self.witness = self.hosts
        self.servers = self.hosts[:2]
        self.product = product(layout, self.hosts)
        self.phone = Phone(layout.addresses)

    def start(self) -> None:
        for host in self.servers:
            host.write("/etc/opensips/opensips.cfg", server_script(host.node, self.layout))
            host.enable("opensips")
        for host in self.hosts:
            host.power_on()
        for host in self.hosts:
            host.await_boot()
        wait("the servers have their links", self._has_links, 20, pause=1)
        self.product.set_up()

    def settle(self, seconds: float) -> None:
        """Waits until the product is ready, the first server alone has the addresses, and these answer."""
        for host in self.hosts:
            host.await_boot()
            host.run("systemctl reset-failed")
        wait("the product is ready", self.product.is_ready, seconds, pause=2)
        for tag, address in self.layout.floating:
            if self.backup.has(address):
                self.product.move(tag, self.backup, self.owner)
        wait("the first server alone has the addresses",
             lambda: all(self.owner.has(one) and not self.backup.has(one) for one in self.layout.addresses), 15)
        shell("ip neighbour flush dev router")
        time.sleep(CALM)
        wait("the product is ready", self.product.is_ready, seconds, pause=2)
        wait("the phone is served", self._is_served, 10)

    def _has_links(self) -> bool:
        listing = "clusterer_list" if "clusterer_list" in ask(self.owner, "which") else "clusterer:list"
        return all(ask(host, listing)["Clusters"][0]["Nodes"][0]["link_state"].strip() == "Up"
                   for host in self.servers)

    def _is_served(self) -> bool:
        end = time.monotonic() - PATIENCE
        return not self.phone.outages(end - 3, end)
