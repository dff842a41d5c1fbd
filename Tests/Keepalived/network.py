"""The hosts of the manual's pair, their switches, and the router of the phones."""

from dataclasses import dataclass
from pathlib import Path

from machines import Machine, shell

ROUTER = 200


@dataclass(frozen=True)
class Layout:
    """The network of the phones. The servers and the agents always talk over eth0, in 10.0.0.0/24."""

    interface: str
    prefix: str
    # The floating address of each sharing tag.
    floating: tuple[tuple[str, str], ...]
    has_networkd: bool = False

    @property
    def addresses(self) -> list[str]:
        return [address for _, address in self.floating]

    def with_length(self, address: str) -> str:
        return address + ("/64" if ":" in address else "/24")

    def adding(self, address: str, interface: str) -> str:
        return f"ip address replace {self.with_length(address)} dev {interface}" + " nodad" * (":" in address)


SHARED = Layout("eth0", "10.0.0.", (("vip", "10.0.0.100"),))
SEPARATE = Layout("eth1", "10.0.1.", (("vip", "10.0.1.100"),))
IPV6 = Layout("eth1", "fd00:1::", (("vip", "fd00:1::100"),))
NETWORKD = Layout("eth1", "10.0.1.", (("vip", "10.0.1.100"),), has_networkd=True)
# The hosts have no fixed address in this subnet, so Linux makes one floating address the primary of the other.
TWO_ADDRESSES = Layout("eth1", "10.0.1.", (("vip", "10.0.2.100"), ("second", "10.0.2.101")))


def build_switches(layout: Layout) -> None:
    """Makes a bridge for each interface, one for partitions, and a router that keeps its neighbours for four hours."""
    for bridge in ("switch-eth0", "switch-eth1", "island"):
        shell(f"ip link add {bridge} arp off up type bridge mcast_snooping 0")
    shell(f"""ip link set lo up; ip link add uplink master switch-{layout.interface} up type veth peer name router
        ip link set router up; {layout.adding(f"{layout.prefix}{ROUTER}", "router")}
        ip route add default dev router
        for family in ipv4 ipv6; do
            cd /proc/sys/net/$family/neigh/router; echo 14400000 >base_reachable_time_ms
            echo 14400 >delay_first_probe_time; echo 14400 >gc_stale_time
        done""")


class Host(Machine):
    def __init__(self, node: int, layout: Layout, folder: Path, image: Path, tree: Path) -> None:
        super().__init__(f"sip{node}", folder, image, tree)
        self.node, self.layout = node, layout
        self.addresses = {"eth0": f"10.0.0.{node}", layout.interface: f"{layout.prefix}{node}"}
        # The port of the switch that leads to the phones.
        self.port = f"{self.name}-{layout.interface}"
        if layout.has_networkd:
            address = layout.with_length(self.addresses[layout.interface])
            self.write("/etc/systemd/network/phones.network",
                       f"[Match]\nName={layout.interface}\n[Network]\nAddress={address}")
            self.enable("systemd-networkd.service")

    def network(self, script: str) -> str:
        """Runs commands in the network namespace, also while the machine is off."""
        return shell(script, "nsenter", f"--net=/run/netns/{self.name}")

    def has(self, address: str) -> bool:
        return f" {address}/" in self.network("ip -o address")

    def mac(self, interface: str) -> str:
        return f"02:00:00:00:0{interface[-1]}:0{self.node}"

    def create(self, interface: str) -> None:
        shell(f"ip link add {self.name}-{interface} master switch-{interface} up type veth "
              f"peer name {interface} address {self.mac(interface)} netns {self.name}")
        if not (self.layout.has_networkd and interface == self.layout.interface):
            self.configure(interface)

    def configure(self, interface: str) -> None:
        """Does what ifup does."""
        self.network(f"ip link set {interface} up; {self.layout.adding(self.addresses[interface], interface)}")

    def set_carrier(self, present: bool) -> None:
        shell(f"ip link set {self.port} {'up' if present else 'down'}")

    def connect(self, connected: bool) -> None:
        """Lets the switches pass or drop all frames of this host. The carrier stays."""
        for interface in self.addresses:
            shell(f"ip link set {self.name}-{interface} {f'master switch-{interface}' if connected else 'nomaster'}")

    def power_on(self) -> None:
        shell(f"ip netns add {self.name}")
        self.network("ip link set lo up; sysctl net.ipv4.ip_nonlocal_bind=1 net.ipv6.ip_nonlocal_bind=1")
        for interface in self.addresses:
            self.create(interface)
        self.start()

    def power_off(self) -> None:
        # The kernel would otherwise tell the peers that the connections have ended.
        self.connect(False)
        self.end("KILL")
        self._remove_network()

    def shut_down(self) -> None:
        self.end("RTMIN+4")
        self._remove_network()

    def _remove_network(self) -> None:
        for interface in self.addresses:
            shell(f"ip link delete {self.name}-{interface}")
        shell(f"ip netns delete {self.name}")
