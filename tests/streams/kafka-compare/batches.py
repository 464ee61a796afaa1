"""Batches of records: made from what the script says of them, and told in one line each."""
import gzip
import struct

from kafka.record.util import calc_crc32c

TIME = 1_700_000_000_000  # Of a batch's first record, in milliseconds; each further one is a second later.
MARKERS = {0: "ABORT", 1: "COMMIT"}
HEADER = ">hiqqqhii"  # As far as it is in the checksum: from the attributes to the count of records.
CODEC, GZIP, TRANSACTIONAL, CONTROL = 7, 1, 16, 32  # Attributes.


def unsigned(value):
    out = b""
    while value > 127:
        out += bytes([value & 127 | 128])
        value >>= 7
    return out + bytes([value])


def signed(value):
    return unsigned((value << 1) ^ (value >> 63))


def text_of(data):
    return signed(-1) if data is None else signed(len(data)) + data


def record(number, key, value):
    body = b"\0" + signed(number * 1000) + signed(number) + text_of(key) + text_of(value) + signed(0)
    return signed(len(body)) + body


def encode(told):
    """`told`: how it differs from a plain batch of the records `values`, which may be the length of one. Of a list, one batch after
    the other. `values` may also map keys to values, with None for a tombstone."""
    if isinstance(told, list):
        return b"".join(map(encode, told))
    told = dict(told)
    values, key, time = told.pop("values"), told.pop("key", None), told.pop("time", TIME)
    if isinstance(values, int):
        values = ["x" * values]
    pairs = values.items() if isinstance(values, dict) else [(key, value) for value in values]
    records = b"".join(record(number, *(None if text is None else text.encode() for text in pair)) for number, pair in enumerate(pairs))
    attributes = told.pop("attributes", 0) | (TRANSACTIONAL if told.pop("transactional", False) else 0)
    if attributes & CODEC == GZIP:
        records = gzip.compress(records, mtime=0)
    if "instead" in told:
        records = told.pop("instead").encode()
    last = told.pop("last", len(values) - 1)
    checked = struct.pack(HEADER, attributes, last, time, told.pop("newest", time + max(last, 0) * 1000), told.pop("producer", -1),
                          told.pop("epoch", -1), told.pop("sequence", -1), told.pop("count", len(values))) + records
    checksum = calc_crc32c(checked) ^ told.pop("damage", 0)
    magic = told.pop("magic", 2)
    length = 9 + len(checked) + told.pop("longer", 0)
    assert not told, f"a batch has no {told}"
    return struct.pack(">qiibI", 0, length, -1, magic, checksum) + checked


def read_signed(data, at):
    value = shift = 0
    while True:
        byte = data[at]
        at += 1
        value |= (byte & 127) << shift
        shift += 7
        if byte < 128:
            return (value >> 1) ^ -(value & 1), at


def record_of(data, at):
    """(key, value, where the next one begins)"""
    length, at = read_signed(data, at)
    end = at + length
    _, at = read_signed(data, at + 1)
    _, at = read_signed(data, at)
    parts = []
    for _ in range(2):
        length, at = read_signed(data, at)
        parts.append(None if length < 0 else data[at:at + length])
        at += max(length, 0)
    return *parts, end


def decode(data):
    """A dictionary for each batch; what is cut off at the end is left out, as clients do."""
    found = []
    while len(data) >= 61:
        base, length, epoch, magic, checksum = struct.unpack_from(">qiibI", data)
        if len(data) < 12 + length:
            break
        checked = data[21:12 + length]
        attributes, last, time, newest, producer, producer_epoch, sequence, count = struct.unpack_from(HEADER, checked)
        records = checked[struct.calcsize(HEADER):]
        try:
            records = gzip.decompress(records) if attributes & CODEC == GZIP else records
            values = values_of(records, count, attributes & CONTROL)
        except (OSError, EOFError, IndexError):
            values = ["NONSENSE"]
        found.append({
            "BaseOffset": base, "LastOffset": base + last, "PartitionLeaderEpoch": epoch, "Magic": magic, "Attributes": attributes,
            "Times": "of the server" if attributes & CONTROL else f"{time}-{newest}", "ProducerId": producer,
            "ProducerEpoch": producer_epoch, "BaseSequence": sequence, "Values": " ".join(values),
            "ChecksumIsRight": checksum == calc_crc32c(checked)})
        data = data[12 + length:]
    return found


def values_of(records, count, is_marker):
    values, at = [], 0
    for _ in range(count):
        key, value, at = record_of(records, at)
        values.append(MARKERS[key[3]] if is_marker else short(value))
    return values


def short(value):
    text = "TOMBSTONE" if value is None else value.decode("latin-1")
    return text if len(text) < 30 else f"{len(text)} bytes"
