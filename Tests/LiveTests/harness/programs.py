"""The example programs, the Python package, and generated contacts for it. SEED chooses other contacts."""

import contextlib
import os
import random
import subprocess
import sys
from pathlib import Path

import pytest

from . import ROOT
from .network import MEMBER, url

try:
    import opensips_bin
except ModuleNotFoundError:
    opensips_bin = None

needs_package = pytest.mark.skipif(not opensips_bin, reason="the Python package opensips_bin is not installed")
EXAMPLES = Path(os.environ.get("EXAMPLES", ROOT / "Examples/.build/debug")).resolve()
SEED = int(os.environ.get("SEED", 1))
SIGNS = [*"@:;?=&[]<>,\"\\%+. /#", "\r\n", "é", "a", "0"]
KEYS = ["_st", "_urec_kvs", "F", "T", "ru", "CID", "Con", "hop", "exp", "a", "", "é"]
VALUES = [0, 3, -1, 2**31 - 1, "", "vip", "{}", '{"a":1}', '{"_st":1}', "[1]", "x" * 3000, "[" * 900, "[" * 60_000]
USERS = ["a", "a:b", "a:1", "+49;x=y", "%41", "%c3%a4", "a" * 900, "a" * 1100, "a?b", "a;pn-prid=x"]
PARAMETERS = "lr transport transport=tcp maddr=h ma pn-prid pn-prid=x pn-param=y pn-purr=z pn-provider r2=on gr ttl= x"


def example(cluster, name, *arguments):
    """Starts a Python example of Packaging/Bindings/, or a built Swift example."""
    if name.endswith(".py"):
        return cluster.spawn(sys.executable, ROOT / "Examples/Bindings" / name, *arguments, name=name)
    assert (EXAMPLES / name).exists(), f"{EXAMPLES / name} is missing: run 'make examples', or set EXAMPLES"
    return cluster.spawn(EXAMPLES / name, *arguments, stdin=subprocess.PIPE)


def member_example(cluster, name, node, *arguments):
    """Starts an example that joins the cluster as `node`."""
    return example(cluster, name, f"1={url(1)}", node, url(node), *arguments)


def join():
    return opensips_bin.join(f"1={url(1)}, 2={url(2)}", id=MEMBER, listen=url(MEMBER))


def damaged(dice, text):
    for _ in range(dice.choice([0, 0, 0, 1, 1, 2])):
        place = dice.randrange(len(text) + 1)
        text = text[:place] + dice.choice([*SIGNS, ""]) + text[place + dice.randrange(2) :]
    return text


def random_uri(dice):
    user = dice.choice(["", *(name + "@" for name in USERS)])
    host = dice.choice(["192.0.2.1", "[2001:db8::1]", "host.example"]) + dice.choice(["", ":5060", ":65535"])
    parameters = "".join(";" + word for word in dice.sample(PARAMETERS.split(), dice.choice([0, 0, 1, 2])))
    start = dice.choice([f"sip:{user}{host}"] * 4 + [f"SIPS:{user}{host}", "tel:+4930123"])
    return damaged(dice, start + parameters + dice.choice(["", "", "", "?a=b&c=d"]))


def random_path(dice):
    def hop():
        name, tail = dice.choice(["", "", "edge ", '"a, <b>" ']), dice.choice(["", "", ";a", ";a=b", ' ; a="b,c"'])
        return f"{name}<{random_uri(dice) if dice.random() < 0.3 else 'sip:192.0.2.9;lr'}>{tail}"

    return damaged(dice, dice.choice([",", ", "]).join(hop() for _ in range(dice.choice([1, 2]))))


def random_contact(dice, user):
    def text():
        return damaged(dice, dice.choice(["text", "x" * 2000]))

    fields = {
        "path": lambda: random_path(dice),
        "received": lambda: random_uri(dice),
        "call_id": text,
        "user_agent": text,
        "attributes": text,
        "instance": text,
        "socket": lambda: damaged(dice, dice.choice(["udp:sip", "udp:127.0.34.1:5060", "tls:[::1]:1"])),
        "cseq": lambda: dice.choice([0, -1, 7, 2**31 - 2, 2**31 - 1]),
        "q": lambda: dice.choice([0, 500, 1000, 1001]),
        "id": lambda: dice.choice([0, 1, 2**63, 2**64 - 1]),
        "last_modified": lambda: dice.choice([0, 2**31, 2**63]),
        "key_values": lambda: {key: dice.choice(VALUES) for key in dice.sample(KEYS, dice.choice([1, 2, 9]))},
    }
    chosen = {name: fields[name]() for name in dice.sample(sorted(fields), dice.randrange(4))}
    uri = random_uri(dice) if dice.random() < 0.6 else "sip:a@192.0.2.1"
    return opensips_bin.Contact(user, uri, 600, **chosen)


def accepted_contacts(program, count):
    """Generates contacts, and returns those that the program accepts."""
    dice, accepted = random.Random(SEED), []
    for number in range(count):
        with contextlib.suppress(opensips_bin.RefusedError):
            program.check(one := random_contact(dice, f"generated{number}"))
            accepted.append(one)
    return accepted


def wrongly_stored(server, contacts):
    """Returns URI, path and received address of those contacts that the server does not list with these values."""
    stored = {aor: [tuple(one.get(name, "") for name in ("Contact", "Path", "Received")) for one in listed]
              for aor, listed in server.dump().items()}
    return [values for one in contacts if stored.get(one.aor) != [values := (one.uri, one.path, one.received)]]
