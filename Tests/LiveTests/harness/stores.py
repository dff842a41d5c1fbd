"""The health of mirrors and relays, and the contents of SQLite files and Redis."""

import contextlib
import os
import sqlite3
import subprocess
import urllib.error

from .network import MEMBER, fetch
from .waiting import wait


def complaint(node=MEMBER):
    """Returns None if the command at port 8000 + `node` is healthy, otherwise its reason."""
    try:
        fetch(f"http://127.0.0.1:{8000 + node}/healthz")
    except urllib.error.HTTPError as error:
        return error.read().decode()
    except OSError as error:
        return str(error)


def wait_for_mirror(node=MEMBER):
    wait("the mirror is healthy", lambda: not complaint(node), 40, explain=lambda: complaint(node))


def start_synced_mirror(cluster, file, *options):
    """Starts a mirror that knows the release, and waits until the servers have synced it."""
    tool = cluster.member("mirror", "--json", "--to", f"sqlite:{file}", *options)
    wait("the mirror is synced", lambda: tool.events("synced") and tool.events("mirror"), 40)
    return tool


def rows(file, query):
    with contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as store:
        return store.execute(query).fetchall()


def execute(file, script):
    with contextlib.closing(sqlite3.connect(file)) as database:
        database.executescript(script)


def stored_contacts(file):
    """Returns the contacts of a file, all of which must have branch flags."""
    if not os.path.exists(file):
        return None
    assert not rows(file, "SELECT 1 FROM location WHERE cflags = ''"), "the branch flags are lost"
    return sorted(rows(file, "SELECT username, contact, callid, cseq FROM location"))


def stored_users(file):
    return {user for user, in rows(file, "SELECT username FROM location")}


def ask_redis(port, *words):
    return subprocess.run(["redis-cli", "-p", str(port), *words], capture_output=True, text=True).stdout


def start_redis(cluster, port, *options):
    """Starts an empty Redis server."""
    file = os.path.basename(cluster.file(".rdb"))
    storage = ["--save", "", "--dir", cluster.directory, "--dbfilename", file]
    redis = cluster.spawn("redis-server", "--port", port, "--bind", "127.0.0.1", *storage, *options)
    wait("Redis answers", lambda: "PONG" in ask_redis(port, "ping"))
    return redis
