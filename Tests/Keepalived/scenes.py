"""The scenes. Each does its harm, and yields. After the measurement, it undoes the harm that is left."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from time import sleep

from machines import TrialError, shell
from network import IPV6, NETWORKD, SEPARATE, SHARED, TWO_ADDRESSES, Host, Layout
from pair import Pair, ask

Steps = Iterator[None]
Script = Callable[[Pair], Steps]


@dataclass(frozen=True)
class Scene:
    title: str
    layout: Layout
    play: Callable[[Pair], AbstractContextManager[None]]
    # The length of the measurement in seconds, from the first step on.
    window: int
    loses_majority: bool


SCENES: dict[str, Scene] = {}
VARIANTS = {SEPARATE: ("-eth1", ", second interface"), IPV6: ("-ipv6", ", IPv6"), NETWORKD: ("-networkd", ", networkd")}


def scene(title: str, *layouts: Layout, window: int = 15, loses_majority: bool = False) -> Callable[[Script], Script]:
    """Adds a scene for each layout. Those after the first one get a suffix."""
    def add(script: Script) -> Script:
        for number, layout in enumerate(layouts or [SHARED]):
            suffix, remark = VARIANTS[layout] if number else ("", "")
            name = script.__name__.replace("_", "-") + suffix
            SCENES[name] = Scene(title + remark, layout, contextmanager(script), window, loses_majority)
        return script
    return add


# MARK: The server


@scene("server crashes")
def server_killed(pair: Pair) -> Steps:
    pair.owner.run("systemctl kill --signal KILL opensips")
    yield


@scene("server stopped", SHARED, IPV6)
def server_stopped(pair: Pair) -> Steps:
    pair.owner.run("systemctl stop --no-block opensips")
    yield
    pair.owner.run("systemctl start opensips")


@scene("server hangs")
def server_hung(pair: Pair) -> Steps:
    pair.owner.run("systemctl kill --signal STOP opensips")
    yield
    pair.owner.run("systemctl kill --signal CONT opensips")


@scene("both servers hang, 15 s", window=25)
def both_hung(pair: Pair) -> Steps:
    for signal, seconds in (("STOP", 15), ("CONT", 0)):
        for host in pair.servers:
            host.run(f"systemctl kill --signal {signal} opensips")
        sleep(seconds)
    yield


@scene("phones' workers hang", SEPARATE, IPV6)
def workers_stopped(pair: Pair) -> Steps:
    # The server writes an IPv6 address in full, and in capitals.
    socket = pair.address.replace("::", ":0" * (8 - pair.address.count(":")) + ":").upper()
    processes = ask(pair.owner, "ps")["Processes"]
    workers = " ".join(str(process["PID"]) for process in processes if socket in process["Type"])
    pair.owner.run(f"kill -STOP {workers}")
    yield
    pair.owner.run(f"kill -CONT {workers}")


@scene("last undrained server restarts", window=20)
def last_server_restarted(pair: Pair) -> Steps:
    pair.product.drain(pair.backup)
    sleep(2)
    # With the pause, each check of either product meets the stopped server.
    pair.owner.run("systemctl stop opensips; sleep 2; systemctl start opensips")
    yield
    pair.product.resume(pair.backup)


@scene("server restarts, backup lacks the socket", window=25)
def backup_without_socket(pair: Pair) -> Steps:
    def restart_backup(former: str, new: str) -> None:
        pair.backup.run(f"sed -i s/udp:{former}:/udp:{new}:/ /etc/opensips/opensips.cfg; systemctl restart opensips")

    restart_backup(pair.address, mistyped := pair.address[:-1])
    sleep(8)
    pair.owner.run("systemctl stop opensips; sleep 5; systemctl start opensips")
    yield
    restart_backup(mistyped, pair.address)


# MARK: The daemon, which is keepalived or the agent


@scene("daemon crashes")
def daemon_killed(pair: Pair) -> Steps:
    pair.owner.run(f"systemctl kill --signal KILL {pair.product.unit}")
    yield
    pair.owner.run(f"systemctl start {pair.product.unit}")


@scene("daemon hangs")
def daemon_hung(pair: Pair) -> Steps:
    pair.owner.run(f"systemctl kill --signal STOP {pair.product.unit}")
    yield
    pair.owner.run(f"systemctl kill --signal CONT {pair.product.unit}", check=False)


@scene("daemons stand still in turn", window=25)
def daemons_stall(pair: Pair) -> Steps:
    for host in pair.servers * 3:
        host.run(f"systemctl kill --signal STOP {pair.product.unit}; sleep 2.5")
        host.run(f"systemctl kill --signal CONT {pair.product.unit}; sleep 0.5", check=False)
    yield


@scene("daemon stopped")
def daemon_stopped(pair: Pair) -> Steps:
    pair.owner.run(f"systemctl stop {pair.product.unit}")
    yield
    pair.owner.run(f"systemctl start {pair.product.unit}")


@scene("daemon restarts")
def daemon_restarted(pair: Pair) -> Steps:
    pair.owner.run(f"systemctl restart {pair.product.unit}")
    yield


@scene("daemon reloads")
def daemon_reloaded(pair: Pair) -> Steps:
    pair.owner.run(f"systemctl reload {pair.product.unit}")
    yield


@scene("planned move", SHARED, IPV6)
def planned_move(pair: Pair) -> Steps:
    pair.product.move("vip", pair.owner, pair.backup)
    yield


@scene("one of two addresses moves", TWO_ADDRESSES)
def one_of_two_moved(pair: Pair) -> Steps:
    primary = next(address for address in pair.layout.addresses
                   if f" {address}/" in pair.owner.network("ip -o address show primary"))
    tag = next(tag for tag, address in pair.layout.floating if address == primary)
    pair.product.move(tag, pair.owner, pair.backup)
    yield


# MARK: The hosts


@scene("power fails", SHARED, IPV6)
def power_off(pair: Pair) -> Steps:
    pair.owner.power_off()
    yield
    pair.owner.power_on()


@scene("reboot", window=20)
def reboot(pair: Pair) -> Steps:
    pair.owner.shut_down()
    sleep(3)
    pair.owner.power_on()
    yield


@scene("host freezes, 8 s", window=20)
def frozen(pair: Pair) -> Steps:
    pair.owner.connect(False)
    pair.owner.freeze(True)
    sleep(8)
    pair.owner.connect(True)
    pair.owner.freeze(False)
    yield


@scene("disk full")
def disk_full(pair: Pair) -> Steps:
    disk = pair.owner.disk
    used = int(shell(f"df --output=used -k {disk}").split()[-1])
    shell(f"mount -o remount,size={used + 1024}k {disk}")
    if "No space left" not in pair.owner.run("cat /dev/zero >/filler", check=False):
        raise TrialError("the disk is not full")
    yield
    shell(f"rm {pair.owner.root}/filler; mount -o remount,size=50% {disk}")


@scene("backup reboots")
def backup_rebooted(pair: Pair) -> Steps:
    pair.backup.shut_down()
    pair.backup.power_on()
    yield


@scene("witness lost")
def witness_lost(pair: Pair) -> Steps:
    pair.witness.power_off()
    yield
    pair.witness.power_on()


@scene("backup and witness lost, 15 s", window=35, loses_majority=True)
def majority_lost(pair: Pair) -> Steps:
    yield from power_cut([pair.backup, pair.witness], 15)


@scene("backup drained and off, witness flaps", window=40)
def witness_during_repair(pair: Pair) -> Steps:
    pair.product.drain(pair.backup)
    pair.backup.power_off()
    for connected in (False, True) * 4:
        pair.witness.connect(connected)
        sleep(4)
    yield
    pair.backup.power_on()
    pair.backup.await_boot()
    pair.product.resume(pair.backup)


@scene("owner serves alone, others boot apart", window=50, loses_majority=True)
def lone_server(pair: Pair) -> Steps:
    others = [pair.backup, pair.witness]
    for host in others:
        host.power_off()
    pair.product.serve_alone(pair.owner)
    for bridge, seconds in (("island", 25), (f"switch-{pair.interface}", 0)):
        for host in others:
            if not host.is_running:
                host.power_on()
            shell(f"ip link set {host.port} master {bridge}")
        sleep(seconds)
    yield


@scene("all hosts boot", window=30)
def all_boot(pair: Pair) -> Steps:
    yield from power_cut(pair.hosts, 0)


def power_cut(hosts: list[Host], seconds: float) -> Steps:
    for host in hosts:
        host.connect(False)
    for host in hosts:
        host.power_off()
    sleep(seconds)
    for host in hosts:
        host.power_on()
    yield


# MARK: The interface


@scene("carrier lost", SHARED, SEPARATE, IPV6, NETWORKD)
def carrier_lost(pair: Pair) -> Steps:
    pair.owner.set_carrier(False)
    yield
    pair.owner.set_carrier(True)


@scene("backup's carrier lost", SEPARATE)
def backup_carrier_lost(pair: Pair) -> Steps:
    pair.backup.set_carrier(False)
    sleep(7)
    pair.backup.set_carrier(True)
    yield


@scene("both carriers lost, 15 s", SEPARATE, window=25)
def both_carriers_lost(pair: Pair) -> Steps:
    for present, seconds in ((False, 15), (True, 0)):
        for host in pair.servers:
            host.set_carrier(present)
        sleep(seconds)
    yield


@scene("carrier flaps", SEPARATE, window=20)
def carrier_flaps(pair: Pair) -> Steps:
    for present in (False, True) * 5:
        pair.owner.set_carrier(present)
        sleep(1)
    yield


@scene("interface down and up", SEPARATE, IPV6)
def interface_down(pair: Pair) -> Steps:
    pair.owner.network(f"ip link set {pair.interface} down; sleep 1")
    pair.owner.configure(pair.interface)
    yield


@scene("interface created anew", SEPARATE)
def interface_recreated(pair: Pair) -> Steps:
    pair.owner.network(f"ip link delete {pair.interface}; sleep 1")
    pair.owner.create(pair.interface)
    yield


@scene("MAC address changes", SEPARATE, IPV6)
def mac_changed(pair: Pair) -> Steps:
    pair.owner.network(f"ip link set {pair.interface} address 02:00:00:00:ff:01")
    yield
    pair.owner.network(f"ip link set {pair.interface} address {pair.owner.mac(pair.interface)}")


# MARK: The address


def removing(pair: Pair) -> str:
    return f"ip address delete {pair.layout.with_length(pair.address)} dev {pair.interface}"


@scene("address deleted", SHARED, IPV6)
def address_deleted(pair: Pair) -> Steps:
    pair.owner.network(removing(pair))
    yield


@scene("addresses flushed", SEPARATE)
def addresses_flushed(pair: Pair) -> Steps:
    pair.owner.network(f"ip address flush dev {pair.interface} scope global")
    yield
    pair.owner.configure(pair.interface)


@scene("networkd reconfigures", NETWORKD)
def networkd_reconfigured(pair: Pair) -> Steps:
    pair.owner.run(f"networkctl reconfigure {pair.interface}")
    yield


@scene("networkd restarts", NETWORKD)
def networkd_restarted(pair: Pair) -> Steps:
    pair.owner.run("systemctl restart systemd-networkd")
    yield


def announce(pair: Pair, host: Host, address: str) -> None:
    host.network(f"""python3 -c 'if True:
        import socket
        link = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        mac, ip = bytes.fromhex("{host.mac(pair.interface).replace(":", "")}"), socket.inet_aton("{address}")
        request = bytes.fromhex("0001 0800 06 04 0001") + mac + ip + bytes(6) + ip
        link.sendto(request, ("{pair.interface}", 0x806, 0, 0, bytes([255] * 6)))'""")


@scene("address added on backup", SEPARATE)
def added_on_backup(pair: Pair) -> Steps:
    pair.backup.network(pair.layout.adding(pair.address, pair.interface))
    announce(pair, pair.backup, pair.address)
    yield
    pair.backup.network(removing(pair) + " || true")


@scene("stranger announces address", SEPARATE, window=20)
def announced_elsewhere(pair: Pair) -> Steps:
    announce(pair, pair.witness, pair.address)
    yield


# MARK: The network


@scene("owner and router cut off, 8 s", window=20, loses_majority=True)
def partition(pair: Pair) -> Steps:
    for bridge, seconds in (("island", 8), (f"switch-{pair.interface}", 0)):
        shell(f"ip link set {pair.owner.port} master {bridge}; ip link set uplink master {bridge}")
        sleep(seconds)
    yield


@scene("owner cut off, 8 s", window=20)
def owner_cut_off(pair: Pair) -> Steps:
    pair.owner.connect(False)
    sleep(8)
    pair.owner.connect(True)
    yield


def stray(pair: Pair, host: Host) -> Steps:
    """Puts a host into a VLAN in which the witness sends two broadcasts per second."""
    for port in (host.port, pair.witness.port):
        shell(f"ip link set {port} master island")
    for _ in range(30):
        announce(pair, pair.witness, f"{pair.layout.prefix}3")
        sleep(0.5)
    yield
    for port in (host.port, pair.witness.port):
        shell(f"ip link set {port} master switch-{pair.interface}")


@scene("owner in the wrong VLAN", SEPARATE, window=20)
def wrong_vlan(pair: Pair) -> Steps:
    # A former backup still lists the floating address as a neighbour.
    mac = pair.backup.mac(pair.interface)
    pair.owner.network(f"ip neighbour replace {pair.address} lladdr {mac} dev {pair.interface} nud reachable")
    sleep(2)
    yield from stray(pair, pair.owner)


@scene("backup in the wrong VLAN", SEPARATE, window=20)
def backup_in_wrong_vlan(pair: Pair) -> Steps:
    yield from stray(pair, pair.backup)


@scene("firewall between daemons", window=20)
def firewall(pair: Pair) -> Steps:
    rules = "".join(f"{match} drop; " for match in pair.product.traffic)
    chains = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; {rules}}}; " for hook in ("input", "output"))
    pair.owner.network(f"nft 'table inet trial {{ {chains}}}'; sleep 10; nft delete table inet trial")
    yield
