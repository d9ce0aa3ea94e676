"""Single requests to one node. A client library would choose the node and retry, and so hide what these tests look for."""
import struct
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import NamedTuple

import wire
from records import Producer
from waiting import NotYet, require
from wire import Reader, string
from wire.messages import array

REQUEST_TIMEOUT_MS = 4000
EARLIEST = -2
READ_COMMITTED = 1
TOPIC_ALREADY_EXISTS = 36
NO_TAGS = b"\0"


class Api(IntEnum):
    Produce = 0
    Fetch = 1
    ListOffsets = 2
    Metadata = 3
    OffsetCommit = 8
    OffsetFetch = 9
    FindCoordinator = 10
    CreateTopics = 19
    DeleteRecords = 21
    InitProducerId = 22
    AddPartitionsToTxn = 24
    EndTxn = 26
    ElectLeaders = 43
    AlterPartitionReassignments = 45


class Coordinator(IntEnum):
    Group = 0
    Transaction = 1


class Partition(NamedTuple):
    topic: str
    number: int

    def __str__(self) -> str:
        return f"{self.topic}-{self.number}"


@dataclass(frozen=True)
class Placement:
    leader: int
    replicas: list[int]
    isr: frozenset[int]


@dataclass(frozen=True)
class Metadata:
    brokers: set[int]
    partitions: dict[Partition, Placement]


@dataclass(frozen=True)
class Fetched:
    batches: bytes
    aborted: list[tuple[int, int]]
    """The producer id and the first offset of each aborted transaction."""


def int32(value: int) -> bytes:
    return struct.pack(">i", value)


def partition_entries(partitions: Iterable[Partition], fields: bytes = b"") -> bytes:
    """Encodes partitions by topic, each followed by the same fields."""
    topics: dict[str, list[bytes]] = {}
    for partition in partitions:
        topics.setdefault(partition.topic, []).append(int32(partition.number) + fields)
    return array(string(topic) + array(entries) for topic, entries in topics.items())


def compact(items: Sequence[bytes]) -> bytes:
    """Encodes an array of a flexible version."""
    assert len(items) < 127, "The length must fit in one byte"
    return bytes([len(items) + 1]) + b"".join(items)


class Broker:
    """Every method raises NotYet if the node is unreachable or returns an error."""

    def __init__(self, node: int, address: str) -> None:
        self.node, self._address = node, address

    def metadata(self, topic: str | None = None) -> Metadata:
        response = self._call(Api.Metadata, 5, (int32(-1) if topic is None else array([string(topic)])) + b"\0")
        response.take("i")
        brokers = {broker[0] for broker in response.array(lambda: (response.take("i"), response.str(), response.take("i"), response.str()))}
        response.str()
        partitions = {}
        for _ in range(response.take("4xi")):
            _error, name = response.take("h"), response.str()
            for _ in range(response.take("xi")):
                number, leader = response.take("2xii")
                replicas, isr, _offline = (response.array(lambda: response.take("i")) for _ in range(3))
                partitions[Partition(name or "", number)] = Placement(leader, replicas, frozenset(isr))
        return Metadata(brokers, partitions)

    def create_topic(self, topic: str, replicas: Sequence[Sequence[int]], configs: Mapping[str, object]) -> None:
        assignments = array(int32(number) + array(map(int32, nodes)) for number, nodes in enumerate(replicas))
        settings = array(string(key) + string(str(value)) for key, value in configs.items())
        request = array([string(topic) + struct.pack(">ih", -1, -1) + assignments + settings]) + int32(REQUEST_TIMEOUT_MS) + b"\0"
        response = self._call(Api.CreateTopics, 4, request)
        response.take("ii")
        response.str()
        if (error := response.take("h")) != TOPIC_ALREADY_EXISTS:
            self._check(Api.CreateTopics, topic, error)

    def reorder_replicas(self, replicas: Mapping[Partition, Sequence[int]]) -> None:
        """The caller checks the result in the metadata."""
        topics: dict[str, list[bytes]] = {}
        for partition, nodes in replicas.items():
            topics.setdefault(partition.topic, []).append(int32(partition.number) + compact([int32(node) for node in nodes]) + NO_TAGS)
        entries = [bytes([len(topic) + 1]) + topic.encode() + compact(entries) + NO_TAGS for topic, entries in topics.items()]
        self._call(Api.AlterPartitionReassignments, 0, NO_TAGS + int32(REQUEST_TIMEOUT_MS) + compact(entries) + NO_TAGS)

    def elect_preferred_leaders(self, partitions: Iterable[Partition]) -> None:
        """The caller checks the result in the metadata."""
        self._call(Api.ElectLeaders, 0, partition_entries(partitions) + int32(REQUEST_TIMEOUT_MS))

    def produce(self, partition: Partition, batch: bytes, transactional_id: str | None = None) -> int:
        """Appends with acks=all, and returns the base offset."""
        request = struct.pack(">h", -1) if transactional_id is None else string(transactional_id)
        request += struct.pack(">hi", -1, REQUEST_TIMEOUT_MS) + partition_entries([partition], int32(len(batch)) + batch)
        error, offset = self._only_partition(self._call(Api.Produce, 7, request), throttled=False).take("hq")
        self._check(Api.Produce, partition, error)
        return int(offset)

    def fetch(self, partition: Partition, offset: int, max_bytes: int) -> Fetched:
        request = struct.pack(">iiiib", -1, 100, 1, max_bytes, READ_COMMITTED)
        request += partition_entries([partition], struct.pack(">qi", offset, max_bytes))
        response = self._only_partition(self._call(Api.Fetch, 4, request))
        self._check(Api.Fetch, f"{partition} at offset {offset}", response.take("h16x"))
        aborted = response.array(lambda: response.take("qq"))
        return Fetched(bytes(response.slice(response.take("i"))), aborted)

    def list_offset(self, partition: Partition, timestamp_ms: int) -> int:
        request = struct.pack(">ib", -1, 0) + partition_entries([partition], struct.pack(">q", timestamp_ms))
        error, offset = self._only_partition(self._call(Api.ListOffsets, 2, request)).take("h8xq")
        self._check(Api.ListOffsets, partition, error)
        return int(offset)

    def delete_records(self, partition: Partition, offset: int) -> None:
        request = partition_entries([partition], struct.pack(">q", offset)) + int32(REQUEST_TIMEOUT_MS)
        self._check(Api.DeleteRecords, partition, self._only_partition(self._call(Api.DeleteRecords, 1, request)).take("8xh"))

    def find_coordinator(self, kind: Coordinator, key: str) -> int:
        response = self._call(Api.FindCoordinator, 2, string(key) + bytes([kind]))
        self._check(Api.FindCoordinator, key, response.take("4xh"))
        response.str()
        return int(response.take("i"))

    def commit_offset(self, group: str, partition: Partition, offset: int) -> None:
        request = string(group) + int32(-1) + string("") + partition_entries([partition], struct.pack(">q", offset) + string(""))
        self._check(Api.OffsetCommit, group, self._only_partition(self._call(Api.OffsetCommit, 5, request)).take("h"))

    def committed_offset(self, group: str, partition: Partition) -> int:
        response = self._call(Api.OffsetFetch, 3, string(group) + partition_entries([partition]))
        self._check(Api.OffsetFetch, group, struct.unpack(">h", response.b[-2:])[0])
        offset, _metadata, error = self._only_partition(response).take("q"), response.str(), response.take("h")
        self._check(Api.OffsetFetch, group, error)
        return int(offset)

    def init_producer(self, transactional_id: str) -> Producer:
        error, producer_id, epoch = self._call(Api.InitProducerId, 1, string(transactional_id) + int32(600_000)).take("4xhqh")
        self._check(Api.InitProducerId, transactional_id, error)
        return Producer(producer_id, epoch, 0)

    def add_to_transaction(self, transactional_id: str, producer: Producer, partitions: Iterable[Partition]) -> None:
        request = string(transactional_id) + struct.pack(">qh", producer.id, producer.epoch) + partition_entries(partitions)
        response = self._call(Api.AddPartitionsToTxn, 1, request)
        for _ in range(response.take("4xi")):
            response.str()
            for error in response.array(lambda: response.take("4xh")):
                self._check(Api.AddPartitionsToTxn, transactional_id, error)

    def end_transaction(self, transactional_id: str, producer: Producer, commit: bool) -> None:
        request = string(transactional_id) + struct.pack(">qh?", producer.id, producer.epoch, commit)
        self._check(Api.EndTxn, transactional_id, self._call(Api.EndTxn, 1, request).take("4xh"))

    def _call(self, api: Api, version: int, body: bytes) -> Reader:
        try:
            with wire.connect(self._address, REQUEST_TIMEOUT_MS / 1000 + 1) as connection:
                return wire.call(connection, api, version, body)
        except OSError as error:
            raise NotYet(f"{api.name} to node {self.node} failed: {error}") from None

    def _check(self, api: Api, subject: object, error: int) -> None:
        require(error == 0, f"node {self.node} returned error {error} to {api.name} for {subject}")

    @staticmethod
    def _only_partition(response: Reader, throttled: bool = True) -> Reader:
        """Skips to the fields after the partition's number, in a response for one partition."""
        response.take("4xi" if throttled else "i")
        response.str()
        response.take("ii")
        return response
