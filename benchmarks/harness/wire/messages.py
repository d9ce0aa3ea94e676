"""Framing, primitive types, and the layouts of Produce 7 and Fetch 11."""
import struct
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, TypeVar

PRODUCE, FETCH, LIST_OFFSETS, METADATA, API_VERSIONS, CREATE_TOPICS, DELETE_TOPICS = 0, 1, 2, 3, 18, 19, 20
Buffer = bytes | bytearray | memoryview
T = TypeVar("T")


def string(text: str) -> bytes:
    encoded = text.encode()
    return struct.pack(">h", len(encoded)) + encoded


def array(items: Iterable[bytes]) -> bytes:
    encoded = list(items)
    return struct.pack(">i", len(encoded)) + b"".join(encoded)


def frame(api: int, version: int, correlation: int, body: bytes) -> bytes:
    header = struct.pack(">hhi", api, version, correlation) + string("wire")
    return struct.pack(">i", len(header) + len(body)) + header + body


class Reader:
    """Reads the buffer `b` from the position `i`."""

    def __init__(self, buffer: Buffer) -> None:
        self.b, self.i = buffer, 0

    def take(self, layout: str) -> Any:
        """Returns the value of a big-endian `struct` layout, or a tuple if it has several."""
        layout = ">" + layout
        values = struct.unpack_from(layout, self.b, self.i)
        self.i += struct.calcsize(layout)
        return values[0] if len(values) == 1 else values

    def array(self, read_item: Callable[[], T]) -> list[T]:
        return [read_item() for _ in range(self.take("i"))]

    def slice(self, size: int) -> memoryview:
        """Returns the next bytes without copying them. A negative size stands for null, and returns no bytes."""
        start, self.i = self.i, self.i + max(size, 0)
        return memoryview(self.b)[start:self.i]

    def str(self) -> str | None:
        size = self.take("h")
        return None if size < 0 else bytes(self.slice(size)).decode()


def produce_body(topic: str, batches: Iterable[tuple[int, bytes]], acks: int, timeout_ms: int = 30000) -> bytes:
    partitions = array(struct.pack(">ii", partition, len(batch)) + batch for partition, batch in batches)
    return struct.pack(">hhii", -1, acks, timeout_ms, 1) + string(topic) + partitions


def produce_error(response: Buffer) -> int:
    """Returns the first error code in a Produce response, or 0."""
    reader = Reader(response)
    for _ in range(reader.take("4xi")):
        reader.slice(reader.take("h"))
        for _ in range(reader.take("i")):
            if error := reader.take("4xh24x"):
                return int(error)
    return 0


def check_produced(response: Buffer) -> None:
    if error := produce_error(response):
        raise RuntimeError(f"Produce failed with error {error}")


def fetch_body(topic: str, offsets: Mapping[int, int], partition_bytes: int, max_bytes: int, wait_ms: int, min_bytes: int = 1) -> bytes:
    """Creates a fetch without a session."""
    partitions = array(struct.pack(">iiqqi", partition, -1, offset, -1, partition_bytes) for partition, offset in offsets.items())
    return struct.pack(">iiiibiii", -1, wait_ms, min_bytes, max_bytes, 0, 0, -1, 1) + string(topic) + partitions + array([]) + string("")


def fetched_partitions(response: Buffer) -> Iterator[tuple[int, memoryview]]:
    """Yields each partition of a Fetch response with its batches. Raises RuntimeError for an error code."""
    reader = Reader(response)
    error, topics = reader.take("8xh4xi")
    if error:
        raise RuntimeError(f"Fetch failed with error {error}")
    for _ in range(topics):
        topic = reader.str()
        for _ in range(reader.take("i")):
            partition, error, aborted_transactions = reader.take("ih24xi")
            if error:
                raise RuntimeError(f"Fetch from {topic}-{partition} failed with error {error}")
            reader.i += 16 * max(aborted_transactions, 0)
            yield partition, reader.slice(reader.take("4xi"))
