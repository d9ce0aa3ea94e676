"""Damage at positions that are known to be dangerous, in the files of a stopped node that then leads."""
import os
import struct
from collections.abc import Callable
from functools import partial
from pathlib import Path

import damage
import replicas
from cluster import METADATA_JOURNAL, NODES, led_by, peers_of
from ledger import ONE_BATCH, WHOLE_LOG, Ledger, append_to_all, create_ledgers, verify_all, wait_for_retention
from records import HEADER, PREFIX
from trial import Scenario, Trial
from waiting import require, retry

SMALL_SEGMENTS = {"segment.bytes": 4096, "index.interval.bytes": 512}
TIME_INDEX_ENTRY = struct.Struct(">qi")
LOG_START_OFFSET = 14

Injection = Callable[[Path, Ledger], None]
"""Damages a partition, given its first segment."""


def raise_log_start(segment: Path, ledger: Ledger) -> None:
    """Turns the log start offset 14 into 54."""
    checkpoint = segment.parent.parent / "log-start-offset-checkpoint"
    prefix = f"{ledger.partition.topic} {ledger.partition.number} ".encode()
    damage.flip_bit(checkpoint, damage.find(checkpoint, prefix + b"%d\n" % LOG_START_OFFSET) + len(prefix), 2)


def pad_time_index(segment: Path, _ledger: Ledger) -> None:
    index = segment.with_suffix(".timeindex")
    os.truncate(index, index.stat().st_size + 4 * TIME_INDEX_ENTRY.size)


def age_time_index(segment: Path, _ledger: Ledger) -> None:
    """Clears the highest bit of the last timestamp, which makes the segment look decades old."""
    index = segment.with_suffix(".timeindex")
    position = index.stat().st_size - TIME_INDEX_ENTRY.size
    highest_bit = TIME_INDEX_ENTRY.unpack_from(index.read_bytes(), position)[0].bit_length() - 1
    damage.flip_bit(index, position + 7 - highest_bit // 8, highest_bit % 8)


def lower_index_offset(segment: Path, _ledger: Ledger) -> None:
    """Clears the highest bit of the first entry's offset, so that a lookup starts after the requested batch."""
    index = segment.with_suffix(".index")
    damage.flip_bit(index, 3, index.read_bytes()[3].bit_length() - 1)


def raise_base_offset(segment: Path, ledger: Ledger) -> None:
    """Adds 64 to the base offset of the fourth batch. The checksum does not cover it."""
    record_prefix_bytes = 6
    batch = damage.find(segment, ledger.value_at(6)) - record_prefix_bytes - HEADER.size - PREFIX.size
    damage.flip_bit(segment, batch + 7, 6)


def change_value(segment: Path, ledger: Ledger) -> None:
    damage.flip_bit(segment, damage.find(segment, ledger.value_at(9)))


def lead_with_damage(trial: Trial, injections: dict[str, Injection], deletes_records: bool = False) -> None:
    """Each injection gets two partitions, because the first read repairs the damage: one for each fetch size."""
    cluster, node = trial.cluster, trial.random.choice(NODES)
    topics = {name: create_ledgers(cluster, name, [led_by(node)] * 2, SMALL_SEGMENTS) for name in injections}
    ledgers = [ledger for partitions in topics.values() for ledger in partitions]
    append_to_all(ledgers, 60)
    if deletes_records:
        for ledger in ledgers:
            ledger.delete_before(LOG_START_OFFSET)

    cluster.stop(node)
    for ledger in ledgers:
        injections[ledger.partition.topic](replicas.segments(cluster, node, ledger.partition)[0], ledger)
    trial.note(f"damaged node {node}")
    cluster.start(node)
    cluster.lead_everything(node)
    wait_for_retention(cluster, node)
    append_to_all(ledgers)
    for partitions in topics.values():
        for ledger, fetch_bytes in zip(partitions, (ONE_BATCH, WHOLE_LOG)):
            ledger.verify(fetch_bytes)
            ledger.verify_timestamps()

    replicas.wait_until_equal(cluster, ledgers)
    cluster.stop(node)
    verify_all(ledgers)


def compacted_elsewhere(trial: Trial) -> None:
    """The peers have compacted the damaged batch away, so no copy fits in its place, and the replica must copy the log again."""
    cluster, node = trial.cluster, trial.random.choice(NODES)
    compaction = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0}
    [ledger] = create_ledgers(cluster, "compacted", [led_by(node)], SMALL_SEGMENTS | compaction)
    keys = [b"key-%d" % number for number in range(100)]
    for key in keys:
        ledger.append(keys=[key])
    cluster.stop(node)
    replaced = ledger.value_at(9)
    change_value(replicas.segments(cluster, node, ledger.partition)[0], ledger)
    for key in keys[5:] * 2:
        ledger.append(keys=[key])
    for peer in peers_of(node):
        retry(lambda peer=peer: require(replaced not in replicas.read_log(cluster, peer, ledger.partition), "no compaction yet"))

    cluster.start(node)
    cluster.lead_everything(node)
    ledger.verify(ONE_BATCH)
    replicas.wait_until_equal(cluster, [ledger])
    retry(lambda: require("copies it from the leader" in cluster.output(node), "the replica has not copied its log"))


def damaged_journal(trial: Trial) -> None:
    """The node must return, and then form a majority with either peer."""
    cluster, node = trial.cluster, trial.random.choice(NODES)
    ledgers = [ledger for name in ("first", "second", "third") for ledger in create_ledgers(cluster, name, [led_by(node)])]
    append_to_all(ledgers, 3)
    cluster.stop(node)
    journal = min(cluster.data(node, METADATA_JOURNAL).glob("*.log"))
    damage.flip_bit(journal, damage.find(journal, b"second"))
    cluster.start(node)
    cluster.lead_everything(node)

    cluster.stop(trial.random.choice(peers_of(node)))
    ledgers += create_ledgers(cluster, "fourth", [cluster.running])
    append_to_all(ledgers)
    verify_all(ledgers)


SCENARIOS = [
    Scenario("log-start", partial(lead_with_damage, injections={"raised": raise_log_start}, deletes_records=True), in_short_run=True),
    Scenario("time-index", partial(lead_with_damage, injections={"padded": pad_time_index, "aged": age_time_index}), in_short_run=True),
    Scenario("offset-index", partial(lead_with_damage, injections={"lowered": lower_index_offset})),
    Scenario("base-offset", partial(lead_with_damage, injections={"raised": raise_base_offset})),
    Scenario("record-value", partial(lead_with_damage, injections={"changed": change_value})),
    Scenario("compacted-elsewhere", compacted_elsewhere),
    Scenario("journal", damaged_journal),
]
