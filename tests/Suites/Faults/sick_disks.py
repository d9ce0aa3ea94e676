"""Syncs are slow or hang."""
import contextlib
import threading
from collections.abc import Iterator, Sequence
from functools import partial

import replicas
from cluster import NODES, Cluster, led_by, peers_of
from ledger import GroupOffsets, Ledger, append_to_all, create_ledgers, verify_all
from trial import Scenario, Trial
from waiting import Failure, expect, observe, require, retry

SLOW_SYNC_MS = 400
SETTINGS = {
    # Longer than the test's deadlines, so that only a demotion can remove the node from an ISR.
    "replica.lag.time.max.ms": 600_000,
    "cluster.health.recovery-time": "2s",
    "leader.imbalance.check.interval.seconds": 1,
}


@contextlib.contextmanager
def background_writes(ledgers: Sequence[Ledger]) -> Iterator[None]:
    """Appends to each partition on a separate thread, so that a blocked partition does not delay the others."""
    stopping = threading.Event()
    failures: list[Failure] = []

    def write(ledger: Ledger) -> None:
        try:
            while not stopping.wait(0.05):
                ledger.append()
        except Failure as failure:
            failures.append(failure)

    threads = [threading.Thread(target=write, args=[ledger], daemon=True) for ledger in ledgers]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        stopping.set()
        for thread in threads:
            thread.join()
    if failures:
        raise failures[0]


def wait_for_demotion(cluster: Cluster, node: int, topics: set[str]) -> None:
    def check() -> None:
        for partition, placement in cluster.metadata().partitions.items():
            if partition.topic in topics:
                require(placement.leader in peers_of(node), f"{partition} has the leader {placement.leader}")
                require(node not in placement.isr, f"node {node} is in the ISR of {partition}")
    retry(check)


def demotion_and_return(trial: Trial, hangs: bool, on_controller: bool = False) -> None:
    cluster, node = trial.cluster, trial.choose_node(on_controller)
    load = create_ledgers(cluster, "load", [led_by(leader) for leader in NODES])
    orders = create_ledgers(cluster, "orders", [led_by(leader) for leader in NODES])
    offsets = GroupOffsets(cluster, orders[0].partition)
    offsets.commit()
    trial.note(f"node {node} has a sick disk")

    with background_writes(load):
        cluster.avoided.add(node)
        if hangs:
            cluster.faults.hang_syncs(node)
        else:
            cluster.faults.delay_syncs(node, SLOW_SYNC_MS)
        wait_for_demotion(cluster, node, {"load", "orders", "__consumer_offsets"})
        append_to_all(orders, 3)
        offsets.commit()
        cluster.wait_for_diagnosis(node, "disk|sync")
        observe(lambda: expect(node not in retry(cluster.placement, load[0].partition).isr, f"node {node} returns too early"), 4)

        cluster.faults.clear(node)
        cluster.wait_in_sync()
        preferred = orders[NODES.index(node)].partition
        retry(lambda: require(cluster.placement(preferred).leader == node, f"node {node} does not lead {preferred} again"))

    verify_all(load + orders)
    offsets.verify()
    replicas.wait_until_equal(cluster, load + orders)


def all_disks_slow(trial: Trial) -> None:
    cluster = trial.cluster
    load = create_ledgers(cluster, "load", [led_by(leader) for leader in NODES])
    before = retry(cluster.metadata)

    def check_unchanged() -> None:
        now = retry(cluster.metadata)
        expect(now == before, f"the partitions changed although all disks are equally slow: {now}")

    with background_writes(load):
        for node in NODES:
            cluster.faults.delay_syncs(node, SLOW_SYNC_MS)
        observe(check_unchanged, 12)
        for node in NODES:
            cluster.faults.clear(node)
        observe(check_unchanged, 4)
    verify_all(load)


def slow_disk_is_needed(trial: Trial) -> None:
    """The node is demoted, but stays in the ISRs that would otherwise fall below min.insync.replicas."""
    cluster, node = trial.cluster, trial.choose_node(is_controller=False)
    peer = peers_of(node)[0]
    load = create_ledgers(cluster, "load", [led_by(leader) for leader in NODES])
    needed = create_ledgers(cluster, "all-three", [led_by(node), led_by(peer)], {"min.insync.replicas": 3})
    needed += create_ledgers(cluster, "both", [[node, peer], [peer, node]])

    def check_needed() -> None:
        for ledger in needed:
            placement = retry(cluster.placement, ledger.partition)
            expect(node in placement.isr, f"node {node} left the ISR of {ledger.partition}, which is now below its minimum")

    with background_writes(load + needed):
        cluster.faults.delay_syncs(node, SLOW_SYNC_MS)
        wait_for_demotion(cluster, node, {"load"})
        observe(check_needed, 5)
    append_to_all(needed)
    verify_all(load + needed)


SCENARIOS = [
    Scenario("hung-disk", partial(demotion_and_return, hangs=True), SETTINGS, in_short_run=True),
    Scenario("hung-disk-controller", partial(demotion_and_return, hangs=True, on_controller=True), SETTINGS),
    Scenario("slow-disk", partial(demotion_and_return, hangs=False), SETTINGS),
    Scenario("slow-disk-controller", partial(demotion_and_return, hangs=False, on_controller=True), SETTINGS),
    Scenario("slow-disk-min-isr", slow_disk_is_needed, SETTINGS),
    Scenario("slow-disks-everywhere", all_disks_slow, SETTINGS),
]
