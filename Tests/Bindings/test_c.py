import os
import re
import subprocess
from pathlib import Path

import pytest
from opensips_bin import Contact, TestServers

ROOT = Path(__file__).parents[2]


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


@pytest.fixture(scope="module")
def folder():
    return output("pkg-config", "--variable=prefix", "opensips-bin").strip() + "/lib"


@pytest.fixture
def run(folder, tmp_path):
    """Compiles a program with AddressSanitizer, runs it, and returns its output and the bytes that it leaked."""

    def run(source, *arguments):
        flags = output("pkg-config", "--cflags", "--libs", "opensips-bin").split()
        program = tmp_path / "program"
        output("gcc", "-Wall", "-Wextra", "-Werror", "-fsanitize=address", ROOT / source, *flags, "-o", program)
        settings = {**os.environ, "LD_LIBRARY_PATH": folder, "LSAN_OPTIONS": "exitcode=0", "LD_PRELOAD": ""}
        done = subprocess.run([program, *map(str, arguments)], env=settings, capture_output=True, text=True)
        assert done.returncode == 0 and "ERROR: AddressSanitizer" not in done.stderr, done.stderr
        return done.stdout, sum(map(int, re.findall(r"SUMMARY: AddressSanitizer: (\d+) byte", done.stderr)))

    return run


def test_the_library_exports_its_header_and_needs_no_swift(folder):
    header = (ROOT / "Packaging/Bindings/opensips-bin.h").read_text()
    declared = set(re.findall(r"(?m)^[a-z].*?\b(osbin_\w+)\(", header))
    library = f"{folder}/libopensips-bin.so"
    assert set(output("nm", "-D", "--defined-only", "--just-symbols", library).split()) == declared
    dynamic = output("readelf", "-d", library)
    assert "soname: [libopensips-bin.so.1]" in dynamic
    assert not re.search("swift|dispatch|Foundation|PATH", dynamic)


def test_the_examples_have_no_leak_that_grows(run):
    with TestServers() as servers:
        node = (servers.servers, 9, servers.address)
        # This phone shows that the servers use no domains, and is gone before the consumer starts.
        servers.publish(known := Contact("bob", "sip:192.0.2.2", expires_in=3600, call_id="1"))
        leaks = [run("Examples/Bindings/producer.c", *node, times)[1] for times in (1, 300)]
        assert leaks[1] < leaks[0] + 300
        servers.remove(known)
        text, little = run("Examples/Bindings/consumer.c", *node, 2)
        assert text == "added alice sip:alice@192.0.2.1\ncurrent\n"
        servers.publish(Contact(f"user{n}", "sip:192.0.2.1", expires_in=3600) for n in range(300))
        assert run("Examples/Bindings/consumer.c", *node, 302)[1] < little + 300


def test_the_host_keeps_its_signals_and_survives_misuse(run):
    assert run("Tests/Bindings/host.c", ROOT / "Tests/Corpus/captures/4.0.1/usrloc.pcap")[0] == "ok\n"
