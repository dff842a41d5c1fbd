"""Compares the table of the modules' parameters with what a server accepts. This also works with 3.2 and 3.3."""

import re
import subprocess

from harness import ROOT
from harness.configuration import modules, parameters
from harness.server import release_of

TABLE = ROOT / "Sources/Cluster/ServerFacts/parameters.txt"
VALUES = {"int": [1], "str": ["x"], "any": [1, "x"]}


def rows(checkout):
    """Yields the module, the name and the type of each parameter, and whether the release has it."""
    def numbers(text):
        return tuple(map(int, (text or "99").split(".")))

    release = release_of(checkout)
    for line in TABLE.read_text().splitlines():
        if not line.startswith("#"):
            module, name, kind, ranges = line.split()[:4]
            ends = [one.split("-") for one in ranges.split(",")]
            yield module, name, kind, any(numbers(first) <= release <= numbers(last) for first, last in ends)


def write(folder, checkout, module, name, value):
    file = folder / "opensips.cfg"
    file.write_text(f'mpath="{checkout}/modules/"\nsocket=udp:127.0.0.1:5060\nsocket=bin:127.0.0.1:5555\n'
                    + modules(*dict.fromkeys(["proto_udp", "proto_bin", module])) + parameters(module, **{name: value})
                    + "route { exit; }\n")
    return file


def server_refuses(checkout, file):
    """Only the name and the type count. The server may also refuse the value, or miss other modules."""
    log = subprocess.run([checkout / "opensips", "-C", "-f", file], capture_output=True, text=True, timeout=30).stderr
    assert "failed to load module" not in log, log
    return bool(re.search(r"set_mod_param_regex: (parameter <\S+> not found|type mismatch)", log))


def test_the_server_has_each_parameter_of_its_release_and_no_other(checkout, tmp_path):
    table = list(rows(checkout))
    accepted = {(module, name, value) for module, name, kind, has in table if has for value in VALUES[kind]}
    tried = {(module, name, value) for module, name, _, _ in table for value in VALUES["any"]}
    wrong = [use for use in sorted(tried, key=str)
             if server_refuses(checkout, write(tmp_path, checkout, *use)) == (use in accepted)]
    assert len(accepted) > 300 and wrong == []


def test_the_doctor_and_the_server_refuse_the_same_parameters(checkout, tmp_path, request):
    table = list(rows(checkout))
    present = {(module, name) for module, name, _, has in table if has}
    absent = [(module, name, VALUES[kind][0]) for module, name, kind, _ in table if (module, name) not in present]
    typed = [(module, name, kind) for module, name, kind, has in table if has and kind != "any"]
    misspelt = [(module, name + "x", VALUES[kind][0]) for module, name, kind in typed]
    mistyped = [(module, name, "1" if kind == "int" else 1) for module, name, kind in typed]
    for module, name, value in absent[::8] + misspelt[::25] + mistyped[::25]:
        file = write(tmp_path, checkout, module, name, value)
        command = [request.config.getoption("tool"), "doctor", file, "--release", "%d.%d.%d" % release_of(checkout)]
        doctor = subprocess.run(command, capture_output=True, text=True, timeout=60)
        assert server_refuses(checkout, file) and doctor.returncode == 3, (module, name, value)
        assert f"{module} has no parameter {name}" in doctor.stdout or f"{name} of {module} has a" in doctor.stdout
