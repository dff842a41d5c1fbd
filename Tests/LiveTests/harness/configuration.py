"""The configuration file of a server, and edits of it.

An edit is a function that gets the text and the server, and returns the new text. A string is an edit, too: its lines
are added before the main route.
"""

import json
import re

from .network import MEMBER, ROW, address, url
from .server import release_of

MODULES = "proto_udp proto_bin httpd mi_http signaling sl tm rr sipmsgops clusterer usrloc registrar".split()
REGISTRAR = """route { if (is_method("REGISTER")) { setbflag("NAT"); save("location"); } }
event_route[E_CLUSTERER_REQ_RECEIVED] {
  cluster_send_rpl($param(cluster_id), $param(src_id), "reply to $param(msg)", $param(tag));
}
"""
PROXY = """route {
  if (has_totag()) { if (loose_route()) t_relay(); exit; }
  if (is_method("OPTIONS")) { sl_send_reply(200, "OK"); exit; }
  rl_check("requests/b", 9000);
  if (is_method("REGISTER")) { if ($tU =~ "^nat") setbflag("NAT"); save("location"); exit; }
  record_route(); create_dialog(); set_dlg_sharing_tag("host%d");
  set_dlg_profile("calls/b"); set_dlg_profile("tenant/b", "acme"); t_relay();
}
"""


def modules(*names):
    return "".join(f'loadmodule "{name}.so"\n' for name in names)


def parameters(module, **values):
    """Returns one line per parameter, or one line per element if the value is a list."""
    return "".join(f'modparam("{module}", "{name}", {json.dumps(one)})\n' for name, value in values.items()
                   for one in (value if isinstance(value, list) else [value]))


def neighbor(node, place):
    return parameters("clusterer", neighbor_node_info=f"cluster_id=1, node_id={node}, url={place}")


def preamble(server, sockets, log_level=2):
    is_recent = release_of(server.checkout) >= (3, 4)
    logging = ["stderror_enabled=yes", "syslog_enabled=no"] if is_recent else ["log_stderror=yes"]
    lines = [f"log_level={log_level}", *logging, "udp_workers=1", "tcp_workers=2"]
    return "\n".join([*lines, *(f"socket={one}" for one in sockets), f'mpath="{server.checkout}/modules/"', ""])


def usual(server, nodes, calls, auto_sync, row):
    """Returns the file of a server that shares its registrations with `nodes`. `Cluster` explains the options."""
    node, sip = server.node, f"udp:{server.ip}:5060" + " tag sip" * calls
    text = preamble(server, [sip, url(node)], log_level=3 if calls else 2)
    text += modules(*MODULES)
    # Up to 3.4, event routes need a module.
    text += modules("event_route") * (server.checkout / "modules/event_route").exists()
    text += parameters("httpd", ip=server.ip, port=8888, buf_size=16_000_000)
    own = f"cluster_id=1, url={url(node)}" + ", flags=seed" * server.is_seed
    text += parameters("clusterer", my_node_id=node, db_mode=0, my_node_info=own)
    text += "".join(neighbor(other, url(other)) for other in (*nodes, MEMBER) if other != node)
    # All servers are on one machine, so each lists the row at a port of its own.
    text += neighbor(ROW, f"bin:127.0.0.1:{5566 if node == 1 else 5610 + node}") * row
    text += parameters("clusterer", sharing_tag=f"vip/1={'active' if node == 1 else 'backup'}")
    text += parameters(
        "usrloc", working_mode_preset="full-sharing-cluster", location_cluster=1, use_domain=0, nat_bflag="NAT")
    if not calls:
        return text + REGISTRAR
    return "".join([
        text, modules("mi_fifo", "mi_datagram", "dialog", "ratelimit", "nathelper"),
        parameters("mi_fifo", fifo_name=f"{server.directory}/fifo"),
        parameters("mi_datagram", socket_name=f"udp:{address(1)}:8080" if node == 1 else f"{server.directory}/socket"),
        parameters("clusterer", sharing_tag=[f"host{n}/1={'active' if n == node else 'backup'}" for n in (1, 2)]),
        parameters("dialog", dialog_replication_cluster=1, profile_replication_cluster=1, profiles_no_value="calls/b",
                   profiles_with_value="tenant/b; idle/b", cluster_auto_sync=int(auto_sync)),
        parameters("ratelimit", pipe_replication_cluster=1),
        parameters("nathelper", natping_interval=2, ping_threshold=1, ping_nated_only=1, sipping_bflag="NAT",
                   sipping_from="sip:ping@test"),
        PROXY % (node if len(nodes) == 2 else 1)])


def edited(text, server, *edits):
    for edit in edits:
        text = edit(text, server) if callable(edit) else text.replace("route {", f"{edit}\nroute {{", 1)
    return text


def combined(*edits):
    return lambda text, server: edited(text, server, *edits)


def replacing(old, new):
    return lambda text, _: text.replace(old, new)


def without(pattern):
    """Removes the lines in which the regular expression occurs."""
    return lambda text, _: re.sub(rf".*(?:{pattern}).*\n", "", text)


def routing(script):
    """Replaces all routes."""
    return lambda text, _: text.split("route {")[0] + script


# Servers log errors about a listed node that does not run.
WITHOUT_MEMBER = without(f"node_id={MEMBER},")
ONE_TAG = combined(without(r'"sharing_tag", "host'), *(replacing(f'tag("host{n}")', 'tag("vip")') for n in (1, 2)))
WITHOUT_COUNTS = combined(without("(profile|pipe)_replication_cluster"), replacing('/b"', '"'), replacing("/b;", ";"))
FEDERATION = combined(
    replacing("full-sharing-cluster", "federation-cachedb-cluster"), replacing('"use_domain", 0', '"use_domain", 1'),
    replacing(modules("usrloc"), modules("cachedb_redis", "usrloc")),
    parameters("usrloc", cachedb_url="redis://127.0.0.1:7001/"))


def mid_registrar(mode):
    """Lets the servers pass registrations on to the socket of the phones, which confirms them."""
    relay = f'mid_registrar_save("location"); if ($retcode == 1) {{ $du = "sip:{address(100)}:5060"; t_relay(); }}'
    return combined(replacing('save("location");', relay), replacing('"registrar.so"', '"mid_registrar.so"'),
                    parameters("mid_registrar", mode=mode))


def tls(certificate, key):
    """Replaces the protocol bin with bins."""
    values = {"match_ip_address": "*", "certificate": certificate, "private_key": key, "ca_list": certificate,
              "verify_cert": 1, "require_cert": 1}
    lines = modules("tls_openssl", "tls_mgm", "proto_bins")
    for side in ("server", "client"):
        lines += parameters("tls_mgm", **{f"{side}_domain": side}, **{n: f"[{side}]{v}" for n, v in values.items()})
    return combined(replacing("=bin:", "=bins:"), replacing(modules("proto_bin"), lines))
