"""One node's wall clock is wrong by more than every default retention."""
from collections.abc import Sequence
from functools import partial

import replicas
from cluster import Cluster, led_by, peers_of
from ledger import GroupOffsets, Ledger, append_to_all, create_ledgers, verify_all, wait_for_retention
from trial import Scenario, Trial
from waiting import observe, require, retry

OFFSET_SECONDS = 10 * 24 * 3600
OBSERVATION_SECONDS = 3
"""Covers several runs of retention, compaction and the expiration of group offsets."""
SMALL_SEGMENTS = {"segment.bytes": 1024}


def verify_after_correction(cluster: Cluster, node: int, ledgers: Sequence[Ledger]) -> None:
    """Corrects the clock. Retention must resume, and no record may be missing on that node or its peers."""
    cluster.faults.clear(node)
    cluster.lead_everything(node)
    wait_for_retention(cluster, node)
    verify_all(ledgers)
    cluster.stop(node)
    verify_all(ledgers)


def clock_ahead(trial: Trial, leads: bool, on_controller: bool = False, from_start: bool = False) -> None:
    cluster, node = trial.cluster, trial.choose_node(on_controller)
    leaders = [node] if leads else peers_of(node)
    ledgers = create_ledgers(cluster, "orders", [led_by(leader) for leader in leaders], SMALL_SEGMENTS)
    append_to_all(ledgers, 20)
    trial.note(f"node {node}'s clock is ahead")
    if from_start:
        cluster.stop(node)
    cluster.faults.shift_clock(node, OFFSET_SECONDS)
    if from_start:
        cluster.start(node)
        cluster.lead_everything(node)

    observe(lambda: verify_all(ledgers), OBSERVATION_SECONDS)
    append_to_all(ledgers)
    replicas.wait_until_equal(cluster, ledgers)
    cluster.wait_for_diagnosis(node, "clock")
    verify_after_correction(cluster, node, ledgers)


def clock_behind(trial: Trial) -> None:
    """A leader that stamped records with its own clock would make them expire on every replica."""
    cluster, node = trial.cluster, trial.choose_node(is_controller=False)
    ledgers = create_ledgers(cluster, "stamped", [led_by(node)], {**SMALL_SEGMENTS, "message.timestamp.type": "LogAppendTime"})
    cluster.faults.shift_clock(node, -OFFSET_SECONDS)
    append_to_all(ledgers, 20)
    observe(lambda: verify_all(ledgers), OBSERVATION_SECONDS)
    replicas.wait_until_equal(cluster, ledgers)
    cluster.wait_for_diagnosis(node, "clock")
    append_to_all(ledgers, 20)
    verify_after_correction(cluster, node, ledgers)


def clock_ahead_of_tombstones_and_offsets(trial: Trial) -> None:
    """The node leads a compacted topic and coordinates all groups. Tombstones are retained for a day, and offsets for a week."""
    cluster, node = trial.cluster, trial.choose_node(is_controller=False)
    configs = {**SMALL_SEGMENTS, "cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0}
    (ledger,) = create_ledgers(cluster, "accounts", [led_by(node)], configs)
    offsets = GroupOffsets(cluster, ledger.partition)
    offsets.commit()
    cluster.lead_everything(node)
    ledger.append(keys=[b"closed"])
    ledger.append_tombstone(b"closed")
    ledger.append(20, keys=[b"open"])
    retry(lambda: require(0 not in ledger.consume(), "the deleted value is not compacted"))

    def write_and_verify() -> None:
        ledger.append(5, keys=[b"open"])
        ledger.verify()
        offsets.verify()

    cluster.faults.shift_clock(node, OFFSET_SECONDS)
    observe(write_and_verify, OBSERVATION_SECONDS)
    replicas.wait_until_equal(cluster, [ledger])
    cluster.wait_for_diagnosis(node, "clock")
    verify_after_correction(cluster, node, [ledger])
    offsets.verify()


SCENARIOS = [
    Scenario("clock-follower", partial(clock_ahead, leads=False)),
    Scenario("clock-leader", partial(clock_ahead, leads=True), in_short_run=True),
    Scenario("clock-controller", partial(clock_ahead, on_controller=True, leads=True)),
    Scenario("clock-at-start", partial(clock_ahead, leads=True, from_start=True)),
    Scenario("clock-behind", clock_behind),
    Scenario("clock-tombstones-offsets", clock_ahead_of_tombstones_and_offsets),
]
