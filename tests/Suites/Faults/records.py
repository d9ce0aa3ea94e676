"""Encodes and decodes uncompressed record batches (docs/formats/record-batch.md)."""
import struct
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from wire.batches import crc32c, varint
from wire.messages import Reader

PREFIX = struct.Struct(">qiibI")  # base offset, length, leader epoch, magic, checksum
HEADER = struct.Struct(">hiqqqhii")  # attributes, last offset delta, first and max timestamp, producer id, epoch, sequence, count
LENGTH_END, MAGIC = 12, 2
TRANSACTIONAL, CONTROL = 0x10, 0x20


class Record(NamedTuple):
    key: bytes | None
    value: bytes | None


class Producer(NamedTuple):
    id: int
    epoch: int
    sequence: int


NO_PRODUCER = Producer(-1, -1, -1)


@dataclass(frozen=True)
class Batch:
    last_offset: int
    producer_id: int
    is_transactional: bool
    is_control: bool
    records: dict[int, Record]


class CorruptBatch(Exception):
    pass


def encode(records: Sequence[Record], timestamp_ms: int, producer: Producer = NO_PRODUCER) -> bytes:
    """Creates a batch, which is transactional if it has a producer."""
    attributes = TRANSACTIONAL if producer.id >= 0 else 0
    content = HEADER.pack(attributes, len(records) - 1, timestamp_ms, timestamp_ms, *producer, len(records))
    for delta, record in enumerate(records):
        fields = b"".join(varint(-1) if field is None else varint(len(field)) + field for field in record)
        body = b"\0" + varint(0) + varint(delta) + fields + varint(0)
        content += varint(len(body)) + body
    return PREFIX.pack(0, PREFIX.size - LENGTH_END + len(content), -1, MAGIC, crc32c(content)) + content


def decode(data: bytes) -> Iterator[Batch]:
    """Yields the complete batches, and raises CorruptBatch at the first one that a client would reject."""
    position = 0
    while position + PREFIX.size <= len(data):
        base_offset, length, _, magic, checksum = PREFIX.unpack_from(data, position)
        end = position + LENGTH_END + length
        if end > len(data):
            return
        content = data[position + PREFIX.size:max(end, 0)]
        if magic != MAGIC or len(content) < HEADER.size or crc32c(content) != checksum:
            raise CorruptBatch(f"the batch at byte {position}, with base offset {base_offset}, is corrupt")
        yield _decode_content(base_offset, content)
        position = end


def _decode_content(base_offset: int, content: bytes) -> Batch:
    reader = Reader(content)
    attributes, last_delta, _, _, producer_id, _, _, count = reader.take(HEADER.format[1:])
    records = {}
    for _ in range(count):
        record = Reader(reader.slice(_read_varint(reader)))
        _attributes, _timestamp_delta, delta = record.take("b"), _read_varint(record), _read_varint(record)
        records[base_offset + delta] = Record(_read_field(record), _read_field(record))
    return Batch(base_offset + last_delta, producer_id, bool(attributes & TRANSACTIONAL), bool(attributes & CONTROL), records)


def _read_field(reader: Reader) -> bytes | None:
    size = _read_varint(reader)
    return None if size < 0 else bytes(reader.slice(size))


def _read_varint(reader: Reader) -> int:
    zigzag = shift = 0
    while True:
        byte: int = reader.take("B")
        zigzag |= (byte & 0x7F) << shift
        if byte < 0x80:
            return (zigzag >> 1) ^ -(zigzag & 1)
        shift += 7
