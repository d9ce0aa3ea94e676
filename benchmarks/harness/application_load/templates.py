"""Batches of keyed records that are compressed once, and get a new header and checksum each time they are sent."""
import ctypes
import functools
import importlib
import itertools
import random
import struct

import wire
from wire.batches import HEADER_BYTES, varint

transactional_load = importlib.import_module("transactional_load")  # The module is untyped.

MIN_BATCH_BYTES, MAX_BATCH_BYTES, MAX_TEMPLATES = 1024, 4096, 8
KEY_BYTES = 16
LZ4, TRANSACTIONAL, CONTROL = 3, 16, 32
MAGIC_POSITION = 16  # A broker rewrites only the bytes before it.
STAMP = struct.Struct(">qqqh")  # first and last timestamp, producer id, producer epoch


@functools.cache
def _liblz4() -> ctypes.CDLL:
    try:
        library = ctypes.CDLL("liblz4.so.1")
    except OSError as error:
        raise RuntimeError(f"Failed to load liblz4: {error}. Install it, for example from Debian's liblz4-1.") from error
    library.LZ4F_compressFrame.restype = library.LZ4F_compressFrameBound.restype = ctypes.c_size_t
    return library


def _compress(data: bytes) -> bytes:
    library, size = _liblz4(), ctypes.c_size_t
    frame = ctypes.create_string_buffer(library.LZ4F_compressFrameBound(size(len(data)), None))
    length = library.LZ4F_compressFrame(frame, size(len(frame)), data, size(len(data)), None)
    if library.LZ4F_isError(size(length)):
        raise RuntimeError(f"liblz4 failed to compress {len(data)} bytes")
    return frame.raw[:length]


def _record(index: int, value_bytes: int, generator: random.Random) -> bytes:
    key, value = generator.randbytes(KEY_BYTES // 2).hex().encode(), generator.randbytes(value_bytes // 2).ljust(value_bytes, b"a")
    record = b"\0\0" + varint(index) + varint(len(key)) + key + varint(len(value)) + value + b"\0"
    return varint(len(record)) + record


class Stamp:
    """The header fields that all batches of a request share."""

    _CRC_OF_ZEROS = wire.crc32c(bytes(STAMP.size))

    def __init__(self, timestamp_ms: int, producer_id: int, epoch: int, is_transactional: bool) -> None:
        self.is_transactional = is_transactional
        self.fields = STAMP.pack(timestamp_ms, timestamp_ms, producer_id, epoch)
        self.crc = wire.crc32c(self.fields) ^ self._CRC_OF_ZEROS


class Template:
    """A CRC is linear, so the effect of a stamp and a sequence on the checksum of an all-zero header can be looked up."""

    def __init__(self, records: int, compressed: bytes) -> None:
        self.records, self.size = records, HEADER_BYTES + len(compressed)
        self.prefix = transactional_load.unsigned_varint(self.size + 1) + struct.pack(">qii", 0, self.size - 12, -1)
        """The batch's length in a Produce request, and its bytes before MAGIC_POSITION."""
        self._suffix = struct.pack(">i", records) + compressed
        heads = [struct.pack(">hi", attributes, records - 1) for attributes in (LZ4, LZ4 | TRANSACTIONAL)]
        self._heads = [(head, wire.crc32c(head + bytes(STAMP.size + 4) + self._suffix)) for head in heads]
        self._tables = [[0], [0], [0], [0]]
        for bit in range(32):
            effect = transactional_load.shifted(1 << bit, 4 + len(self._suffix))
            self._tables[bit // 8] += [entry ^ effect for entry in self._tables[bit // 8]]

    def encode(self, stamp: Stamp, sequence: int) -> bytes:
        """Returns the batch from MAGIC_POSITION on."""
        head, crc = self._heads[stamp.is_transactional]
        encoded = sequence.to_bytes(4)
        state, (first, second, third, fourth) = stamp.crc ^ int.from_bytes(encoded, "little"), self._tables
        crc ^= first[state & 255] ^ second[state >> 8 & 255] ^ third[state >> 16 & 255] ^ fourth[state >> 24]
        return b"".join((b"\2", crc.to_bytes(4), head, stamp.fields, encoded, self._suffix))


@functools.cache
def templates(value_bytes: int) -> list[Template]:
    """Returns batches whose compressed sizes are spread from 1 to 4 KiB. Half of each value is random."""
    generator, records, fitting = random.Random(0), b"", []
    for index in itertools.count():
        records += _record(index, value_bytes, generator)
        size = HEADER_BYTES + len(compressed := _compress(records))
        if size > MAX_BATCH_BYTES:
            break
        if size >= MIN_BATCH_BYTES:
            fitting.append((index + 1, compressed))
    if not fitting:
        raise ValueError(f"A value of {value_bytes} bytes does not fit into a compressed batch of {MAX_BATCH_BYTES} bytes")
    return list(itertools.starmap(Template, fitting[::-(-len(fitting) // MAX_TEMPLATES)]))
