import json
import random
import warnings
from pathlib import Path

import opensips_bin
import pytest
from opensips_bin import CaptureWarning, DecodeError, Decoder, decode, encode

ROOT = Path(__file__).parents[2]
CAPTURES = ROOT / "Tests/Corpus/captures"
VECTORS = sorted(path for path in (ROOT / "Spec/vectors").glob("*.json") if "schema" not in path.name)


def check_stream(test, framing):
    data = bytes.fromhex(test["packet"])
    for sizes in (test["stream"]["fragments"], [1] * len(data), []):
        decoder, packets, error, start = Decoder(framing=framing), [], None, 0
        try:
            for size in [*sizes, len(data)]:
                packets += decoder.feed(data[start : start + size])
                start += size
        except DecodeError as failure:
            packets, error = packets + failure.packets, {"reason": failure.reason, "offset": failure.offset}
        assert [{"offset": packet.offset, "length": packet.length} for packet in packets] == test["stream"]["packets"]
        assert error == test.get("error")


def check_packet(test, framing, release):
    data = bytes.fromhex(test["packet"])
    if test["result"] == "invalid":
        with pytest.raises(DecodeError) as failure:
            decode(data, release=release, framing=framing)
        assert {"reason": failure.value.reason, "offset": failure.value.offset} == test["error"]
        return
    packet = decode(data, release=release, framing=framing)
    assert (packet.fields, packet.routing) == (test["fields"], test.get("routing"))
    assert [encode(inner).hex() for inner in packet.packets] == test.get("packets", [])
    if test["result"] == "valid":
        assert encode(packet) == data


@pytest.mark.parametrize("path", VECTORS, ids=lambda path: path.stem)
def test_every_vector(path):
    file, count = json.loads(path.read_text()), 0
    for group in file["testGroups"]:
        releases = {end for ends in group["releases"] for end in ends} or {None}
        for test in group["tests"]:
            count += 1
            if "stream" in test:
                check_stream(test, group["framing"])
                continue
            for release in [test["release"]] if "release" in test else releases:
                check_packet(test, group["framing"], release)
    assert count == file["numberOfTests"]


def contact():
    return next(p for p in opensips_bin.read(CAPTURES / "4.0.1/usrloc.pcap") if p.message == "contact-insert")


def test_an_error_names_field_and_offset():
    data = bytearray(encode(contact()))
    start = data.index(b"alice") - 2
    data[start : start + 2] = b"\xff\x7f"
    with pytest.raises(DecodeError, match="aor") as failure:
        decode(data)
    assert (failure.value.field, failure.value.offset) == ("aor", start)


def test_damaged_packets_raise_and_never_crash():
    dice, data, refused = random.Random(1), encode(contact()), 0
    for _ in range(3000):
        damaged = bytearray(data)
        for _ in range(3):
            damaged[dice.randrange(len(data))] = dice.choice([0, 255, dice.randrange(256)])
        try:
            Decoder().feed(damaged[: dice.randrange(len(data))] + data)
            decode(damaged)
        except DecodeError:
            refused += 1
    assert 0 < refused < 3000


def test_select_gives_the_fields_of_packets_and_of_synced_records():
    for path in sorted(CAPTURES.glob("4.0.1/*.pcap")):
        with warnings.catch_warnings(action="ignore", category=CaptureWarning):
            packets = [packet.fields for packet in opensips_bin.read(path) if not packet.error]
            records = [record for fields in packets for record in [*fields.get("chunks", []), fields]]
            rows = list(opensips_bin.select(path, "aor", "contact"))
        assert rows == [[r["aor"], r["contact"]] for r in records if "aor" in r and "contact" in r], path


def test_select_gives_time_and_message_of_the_packet():
    path = CAPTURES / "4.0.1/usrloc.pcap"
    rows = [[p.time, p.message, p.fields["aor"]] for p in opensips_bin.read(path) if "aor" in p.fields]
    assert [row for row in opensips_bin.select(path, "time", "message", "aor") if row[1] != "SYNC"] == rows != []
    assert list(opensips_bin.select(path, "time")) == [[packet.time] for packet in opensips_bin.read(path)]


def test_select_warns_of_a_name_that_no_packet_has():
    with pytest.warns(CaptureWarning, match="'uri'"):
        assert list(opensips_bin.select(CAPTURES / "4.0.1/usrloc.pcap", "aor", "uri")) == []


def test_a_capture_gives_typed_changes():
    changes = list(opensips_bin.read_changes(CAPTURES / "4.0.1/dialog.pcap", "dialog"))
    assert [change.change for change in changes[:2]] == ["stale", "added"]
    assert (changes[1].record.call_id, changes[1].record.variables["var1"]) == ("call-1", "value one")


def test_a_boolean_variable_is_a_bool():
    changes = opensips_bin.read_changes(CAPTURES / "4.0.4/dialog-booleans.pcap", "dialog", call_ids=["prepaid"])
    variables = [change.record for change in changes if change.record][-1].variables
    assert variables["prepaid"] is True and variables["barred"] is False and variables["credit"] == -25


def test_variables_that_cannot_be_read_are_not_empty(tmp_path):
    recorded = (CAPTURES / "4.0.4/dialog-booleans.pcap").read_bytes()
    (tmp_path / "later.pcap").write_bytes(recorded.replace(b"prepaid#3#", b"prepaid#4#"))
    changes = opensips_bin.read_changes(tmp_path / "later.pcap", "dialog", call_ids=["prepaid"])
    assert "prepaid#4#1|" in next(change.record for change in changes if change.record).variables[""]


def test_the_changes_of_a_capture_have_its_times():
    path = CAPTURES / "4.0.1/dialog.pcap"
    created = next(packet for packet in opensips_bin.read(path) if packet.fields.get("callid") == "call-1")
    _, added, *rest = opensips_bin.read_changes(path, "dialog", call_ids=["call-1"])
    assert added.time == pytest.approx(created.time, abs=0.002) and added.node
    assert {change.record.call_id for change in rest} == {"call-1"}


def test_bad_files_are_named(tmp_path):
    with pytest.raises(opensips_bin.UnavailableError, match="none.pcap"):
        list(opensips_bin.read(tmp_path / "none.pcap"))
    (tmp_path / "cut.pcap").write_bytes((CAPTURES / "4.0.1/usrloc.pcap").read_bytes()[:-5])
    with pytest.warns(CaptureWarning):
        assert list(opensips_bin.read(tmp_path / "cut.pcap"))
    with pytest.raises(opensips_bin.InvalidError, match="release"):
        list(opensips_bin.read(tmp_path / "cut.pcap", release="four"))
