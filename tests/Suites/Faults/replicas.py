"""Compares the replicas' segment files, while the nodes run."""
from collections.abc import Iterable
from pathlib import Path

import records
from cluster import NODES, Cluster
from ledger import Ledger
from protocol import Partition
from waiting import Failure, NotYet, require, retry


def segments(cluster: Cluster, node: int, partition: Partition) -> list[Path]:
    return sorted(cluster.data(node, partition).glob("*.log"))


def wait_until_equal(cluster: Cluster, ledgers: Iterable[Ledger]) -> None:
    """Waits until all replicas of every partition have the same bytes. Compacted replicas must each match the ledger instead."""
    by_partition = {ledger.partition: ledger for ledger in ledgers}
    for partition in retry(cluster.metadata).partitions:
        ledger = by_partition.get(partition)
        if ledger and ledger.is_compacted:
            retry(_compare_records, cluster, ledger)
        else:
            retry(_compare_bytes, cluster, partition, ledger)


def _compare_bytes(cluster: Cluster, partition: Partition, ledger: Ledger | None) -> None:
    logs = [read_log(cluster, node, partition) for node in NODES]
    if ledger and ledger.start_offset > 0:
        # Replicas may retain different amounts of deleted records, and need not repair them.
        first_value = ledger.value_at(ledger.start_offset)
        logs = [log.partition(first_value)[2] for log in logs]
    if len(set(logs)) > 1:
        position = next((index for index, column in enumerate(zip(*logs)) if len(set(column)) > 1), min(map(len, logs)))
        raise NotYet(f"the replicas of {partition} differ at byte {position} of their logs, which have {[len(log) for log in logs]} bytes")


def _compare_records(cluster: Cluster, ledger: Ledger) -> None:
    for node in NODES:
        try:
            batches = list(records.decode(read_log(cluster, node, ledger.partition)))
            ledger.compare({offset: record for batch in batches for offset, record in batch.records.items()}, f"node {node}'s log")
        except records.CorruptBatch as error:
            raise NotYet(f"{ledger.partition} on node {node}: {error}") from None
        except Failure as failure:
            raise NotYet(str(failure)) from None  # The cleaner may be swapping segments.


def read_log(cluster: Cluster, node: int, partition: Partition) -> bytes:
    require(cluster.data(node, partition).is_dir(), f"node {node} has no directory for {partition}")
    try:
        return b"".join(segment.read_bytes() for segment in segments(cluster, node, partition))
    except FileNotFoundError as error:
        raise NotYet(f"{error.filename} was removed during the comparison") from None
