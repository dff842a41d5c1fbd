"""The two programs that move the address, each set up and operated as its manual says."""

import re
from abc import ABC, abstractmethod

from machines import TrialError, wait
from network import Host, Layout
from phone import options_request


class Product(ABC):
    unit: str
    # The packets between the daemons, as matches of nftables.
    traffic: tuple[str, ...]

    def __init__(self, layout: Layout, hosts: list[Host]) -> None:
        self.layout, self.hosts, self.servers = layout, hosts, hosts[:2]

    @abstractmethod
    def set_up(self) -> None: ...

    @abstractmethod
    def is_ready(self) -> bool:
        """Returns whether the product claims that it can take over."""

    @abstractmethod
    def status(self, host: Host) -> str: ...

    @abstractmethod
    def move(self, tag: str, source: Host, target: Host) -> None: ...

    @abstractmethod
    def drain(self, host: Host) -> None: ...

    @abstractmethod
    def resume(self, host: Host) -> None: ...

    @abstractmethod
    def serve_alone(self, host: Host) -> None:
        """Does what the manual advises when the other hosts are off."""


class Agent(Product):
    unit = "opensips-bin"
    traffic = ("th dport 5581", "th sport 5581")

    def set_up(self) -> None:
        first, *others = self.hosts
        (tag, address), *further = self.layout.floating
        interface = "" if address.startswith(self.layout.prefix) else f"--interface {self.layout.interface}"
        output = first.run(f"opensips-bin agent setup --tag {tag} --address {self.layout.with_length(address)} "
                           f"{interface} --witness-ip {others[-1].addresses['eth0']} --yes")
        printed = re.search(r"sudo (opensips-bin agent setup --key-file .*)", output)
        if not printed:
            raise TrialError(f"the set-up has printed no command for the other hosts: {output}")
        for host in others:
            host.write("/root/gossip.keys", first.run("cat /etc/opensips-bin/gossip.keys").strip())
            host.run(f"cd /root; chmod 600 gossip.keys; {printed[1]} --yes; rm gossip.keys")
        # The set-up writes only one tag.
        for tag, address in further:
            for host in self.hosts:
                place = f", address: {self.layout.with_length(address)}, interface: {self.layout.interface}"
                line = f"  - {{name: {tag}/1, preference: [1, 2]{place if host in self.servers else ''}}}"
                host.run(f"sed -i '/^tags:/a\\{line}' /etc/opensips-bin/config.yaml; systemctl restart opensips-bin")

    def is_ready(self) -> bool:
        return all(self.status(host).startswith("healthy") for host in self.servers)

    def status(self, host: Host) -> str:
        return host.run("timeout 5 opensips-bin status", check=False)

    def move(self, tag: str, source: Host, target: Host) -> None:
        source.run(f"opensips-bin failover move {tag} {target.node}")

    def drain(self, host: Host) -> None:
        host.run("opensips-bin failover drain --reason trial --for 10m")

    def resume(self, host: Host) -> None:
        host.run("opensips-bin failover resume")

    def serve_alone(self, host: Host) -> None:
        wait("the order is taken", lambda: "without a majority" in host.run(
            "opensips-bin failover alone --reason trial --for 10m", check=False), 15)


# All timers have their defaults. vrrp_track_process gets no events in a container, so a script looks for the process.
KEEPALIVED = """global_defs {
    enable_script_security
    script_user root
    dynamic_interfaces
    vrrp_higher_prio_send_advert true
}
vrrp_script process {
    script "/usr/bin/pgrep --exact opensips"
}
vrrp_script sip {
    script "/etc/keepalived/ask-sip"
    fall 2
}
"""
INSTANCE = """track_file drained-%(tag)s {
    file /etc/keepalived/drained-%(tag)s
    init_file 0
}
vrrp_instance %(tag)s {
    interface %(interface)s
    virtual_router_id %(id)d
    state BACKUP
    nopreempt
    priority %(priority)d
    promote_secondaries
    virtual_ipaddress {
        %(address)s
    }
    track_script {
        process
        sip
    }
    track_file {
        drained-%(tag)s weight 0
    }
}
"""
ASK_SIP = """#!/bin/bash
# Asks the socket of the phones if this host has the floating address, and otherwise the host's own socket.
target=%(own)s
[[ $(ip -o address) == *" %(floating)s/"* ]] && target=%(floating)s
exec 3<>/dev/udp/$target/5060 && cat /etc/keepalived/request >&3 && read -r -t 0.8 -N 1 -u 3
"""


class Keepalived(Product):
    unit = "keepalived"
    traffic = ("meta l4proto 112",)

    def set_up(self) -> None:
        for host in self.servers:
            instances = [
                INSTANCE % {"tag": tag, "interface": self.layout.interface, "id": number, "priority": 102 - host.node,
                            "address": self.layout.with_length(address)}
                for number, (tag, address) in enumerate(self.layout.floating, 1)]
            host.write("/etc/keepalived/keepalived.conf", KEEPALIVED + "".join(instances))
            host.write("/etc/keepalived/request", options_request(0))
            host.write("/etc/keepalived/ask-sip",
                       ASK_SIP % {"own": host.addresses["eth0"], "floating": self.layout.addresses[0]})
            host.run("chmod 755 /etc/keepalived/ask-sip; systemctl enable --now keepalived")

    def is_ready(self) -> bool:
        """keepalived has no verdict, but logs each change of its state."""
        for host in self.servers:
            log = host.run("systemctl is-active keepalived && journalctl -b -o cat -u keepalived", check=False)
            states = dict(re.findall(r"\((\w+)\):? Entering (\w+) STATE", log))
            for tag, address in self.layout.floating:
                if states.get(tag) != ("MASTER" if host.has(address) else "BACKUP"):
                    return False
        return True

    def status(self, host: Host) -> str:
        return ""

    def move(self, tag: str, source: Host, target: Host) -> None:
        source.write(f"/etc/keepalived/drained-{tag}", "1")
        wait("the address moves", lambda: target.has(dict(self.layout.floating)[tag]), 10)
        source.write(f"/etc/keepalived/drained-{tag}", "0")

    def drain(self, host: Host) -> None:
        for tag, _ in self.layout.floating:
            host.write(f"/etc/keepalived/drained-{tag}", "1")

    def resume(self, host: Host) -> None:
        for tag, _ in self.layout.floating:
            host.write(f"/etc/keepalived/drained-{tag}", "0")

    def serve_alone(self, host: Host) -> None:
        pass


PRODUCTS: dict[str, type[Product]] = {"keepalived": Keepalived, "agent": Agent}
