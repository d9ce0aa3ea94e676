"""Pipelined requests on asyncio, and the encodings that several clients share."""
import asyncio
import importlib
import struct
from collections import deque
from collections.abc import Mapping
from contextlib import ExitStack

import wire
from wire.network import Channel

transactional_load = importlib.import_module("transactional_load")  # The module is untyped.
consumer_members = importlib.import_module("consumer_members")

NO_TAGS = b"\0"
FLEXIBLE_HEADER_BYTES = 5
RETRIABLE_ERRORS = (14, 51)  # COORDINATOR_LOAD_IN_PROGRESS, CONCURRENT_TRANSACTIONS
RETRY_BACKOFF = 0.005


class Connection:
    def __init__(self, address: str, resources: ExitStack) -> None:
        self._loop, self._channel = asyncio.get_running_loop(), Channel(address)
        self._waiting: deque[asyncio.Future[bytes]] = deque()
        self._loop.add_reader(self._channel, self._receive)
        resources.callback(self._close)

    def request(self, api: int, version: int, body: bytes) -> asyncio.Future[bytes]:
        """Sends the request immediately. The body of a flexible version starts with the header's tags."""
        self._channel.send(wire.frame(api, version, 0, body))
        if self._channel.unsent:
            self._loop.add_writer(self._channel, self._flush)
        self._waiting.append(self._loop.create_future())
        return self._waiting[-1]

    def _flush(self) -> None:
        try:
            self._channel.flush()
        except OSError as error:
            self._fail(error)
        else:
            if not self._channel.unsent:
                self._loop.remove_writer(self._channel)

    def _receive(self) -> None:
        try:
            for response in self._channel.responses():
                if not (waiter := self._waiting.popleft()).cancelled():
                    waiter.set_result(bytes(response))
        except OSError as error:
            self._fail(error)

    def _fail(self, error: OSError) -> None:
        self._close()
        while self._waiting:
            if not (waiter := self._waiting.popleft()).cancelled():
                waiter.set_exception(error)

    def _close(self) -> None:
        if self._channel.fileno() >= 0:
            self._loop.remove_reader(self._channel)
            self._loop.remove_writer(self._channel)
            self._channel.close()


def compact(text: str | None) -> bytes:
    return bytes(transactional_load.compact(text))


def compact_count(count: int) -> bytes:
    return bytes(transactional_load.unsigned_varint(count + 1))


def encode_offsets(topic: str, offsets: Mapping[int, int]) -> bytes:
    """Encodes the end of an OffsetCommit 9 or TxnOffsetCommit 5 request."""
    partitions = b"".join([struct.pack(">iqiBB", partition, offset, -1, 1, 0) for partition, offset in offsets.items()])
    return compact_count(1) + compact(topic) + compact_count(len(offsets)) + partitions + NO_TAGS + NO_TAGS


def first_error(response: bytes, topics_position: int, entry: struct.Struct) -> int:
    """Returns the first error of the response's only topic, or 0. `entry` reads a successful partition's error and tag count."""
    reader = wire.Reader(response)
    reader.i = topics_position + 1
    reader.slice(consumer_members.read_count(reader))
    for _ in range(consumer_members.read_count(reader)):
        error, tags = entry.unpack_from(response, reader.i)
        if error:
            return int(error)
        reader.i += entry.size
        if tags:
            reader.i -= 1
            transactional_load.skip_tags(reader)
    return 0


_COMMITTED_PARTITION = struct.Struct(">4xhB")


def commit_error(response: bytes) -> int:
    return first_error(response, FLEXIBLE_HEADER_BYTES + 4, _COMMITTED_PARTITION)


async def back_off(request: str, error: int) -> None:
    """Waits before a retry. Any other error, such as a change of leader, invalidates the measurement."""
    if error not in RETRIABLE_ERRORS:
        raise RuntimeError(f"{request} failed with error {error}")
    await asyncio.sleep(RETRY_BACKOFF)
