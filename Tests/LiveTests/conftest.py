"""The options of the live tests, and the fixtures that give each test a cluster in a network of its own."""

import collections
import os
import shutil
import signal
import tempfile
import unittest.mock
from pathlib import Path

import pytest

pytest.register_assert_rewrite("harness")

from harness import ROOT  # noqa: E402
from harness.cluster import Cluster  # noqa: E402
from harness.network import own_network  # noqa: E402
from harness.server import release_of  # noqa: E402

HAS_FAILED = pytest.StashKey()


def pytest_addoption(parser):
    parser.addoption("--opensips", default=os.environ.get("OPENSIPS", ""), metavar="'DIRECTORY…'",
                     help="built checkouts of OpenSIPS 3.4 or later; each test runs with each (default: $OPENSIPS)")
    parser.addoption("--tool", default=ROOT / ".build/debug/opensips-bin", help="the command to test")
    parser.addoption("--repeat", type=int, default=1, help="how often to run each test")


def checkouts(config):
    return [Path(word).resolve() for word in config.getoption("opensips").split()]


def pytest_sessionstart(session):
    config = session.config
    if not checkouts(config):
        raise pytest.UsageError("live tests need built checkouts of OpenSIPS: name them with --opensips")
    for file in [*(checkout / "opensips" for checkout in checkouts(config)), Path(config.getoption("tool"))]:
        if not file.is_file() and not config.getoption("collectonly"):
            raise pytest.UsageError(f"live tests need the program {file}: build it first")
    # A background job ignores SIGINT, and the programs that tests interrupt must not inherit that.
    # After SIGTERM, the fixtures must still end their processes.
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)


def pytest_generate_tests(metafunc):
    if "checkout" in metafunc.fixturenames:
        repeated = checkouts(metafunc.config) * metafunc.config.getoption("repeat")
        metafunc.parametrize("checkout", repeated, ids=lambda checkout: checkout.name)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed and report.when != "teardown" and "cluster" in item.funcargs:
        item.stash[HAS_FAILED] = True
        report.sections.append(("cluster", item.funcargs["cluster"].describe()))
    return report


def pytest_terminal_summary(terminalreporter):
    """Counts the words that tests have recorded with `record_property("tally", word)`."""
    reports = terminalreporter.getreports("passed") + terminalreporter.getreports("failed")
    tally = collections.Counter(word for report in reports for key, word in report.user_properties if key == "tally")
    for word, count in sorted(tally.items()):
        terminalreporter.write_line(f"{count} × {word}")


@pytest.fixture
def cluster(request, checkout):
    """A cluster that does not run yet. Its folder, which has all logs, stays if the test fails."""
    marks = reversed(list(request.node.iter_markers("cluster")))
    options = {name: value for mark in marks for name, value in mark.kwargs.items()}
    directory, tool = tempfile.mkdtemp(prefix="live-"), Path(request.config.getoption("tool")).resolve()
    # Most members can ask no agent and no server whether joining is harmless. test_joining.py takes this consent back.
    variables = dict(HOME=directory, XDG_STATE_HOME=directory, OPENSIPS_BIN_ALLOW_DIALOG_SYNC="true")
    with own_network(), unittest.mock.patch.dict(os.environ, variables):
        cluster = Cluster(checkout, Path(directory), tool, **options)
        yield cluster
        cluster.close()
    if HAS_FAILED not in request.node.stash:
        shutil.rmtree(directory)


@pytest.fixture
def older(request, checkout):
    """The checkout of the next older release."""
    found = [other for other in checkouts(request.config) if release_of(other) < release_of(checkout)]
    return max(found, key=release_of) if found else pytest.skip("OPENSIPS names no checkout of an older release")


@pytest.fixture
def oldest(request, older):
    """The checkout of the oldest release, if the test runs with a later one."""
    return min(checkouts(request.config), key=release_of)
