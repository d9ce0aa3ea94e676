"""One node returns without records that it acknowledged, and cannot tell: a restored volume, or a damaged commit log."""
import os
import shutil
import uuid
from collections.abc import Sequence
from functools import partial

import damage
import replicas
from cluster import NODES, Cluster, led_by, peers_of
from ledger import Ledger, append_to_all, create_ledgers, verify_all
from trial import Scenario, Trial
from waiting import expect, observe, require, retry

EACH_NODE_LEADS = [led_by(node) for node in NODES]
FIRST_CANDIDATE = 1
"""When all nodes restart, this one forms the cluster and registers first, so an election without a comparison chooses it."""


def crash_and_restore(trial: Trial, min_isr: int = 2, predates_topic: bool = False) -> tuple[int, list[Ledger]]:
    """Kills all nodes, and gives one of them an older directory. Returns that node and the acknowledged records."""
    cluster, node = trial.cluster, FIRST_CANDIDATE
    snapshot = cluster.snapshot(node) if predates_topic else None
    ledgers = create_ledgers(cluster, "orders", EACH_NODE_LEADS, {"min.insync.replicas": min_isr})
    append_to_all(ledgers, 8)
    snapshot = snapshot or cluster.snapshot(node)
    cluster.wait_in_sync()
    cluster.move_leaders({ledger.partition: leader for ledger, leader in zip(ledgers, NODES)})
    append_to_all(ledgers, 8)
    cluster.kill(*NODES)
    cluster.restore(node, snapshot)
    trial.note(f"node {node} has an older directory")
    return node, ledgers


def verify_recovery(cluster: Cluster, node: int, ledgers: Sequence[Ledger]) -> None:
    """Checks that nothing is lost, that writes continue, and that the damaged node has been repaired."""
    verify_all(ledgers)
    append_to_all(ledgers)
    cluster.lead_everything(node)
    verify_all(ledgers)
    replicas.wait_until_equal(cluster, ledgers)


def older_directory(trial: Trial, min_isr: int = 2, predates_topic: bool = False) -> None:
    node, ledgers = crash_and_restore(trial, min_isr, predates_topic)
    trial.cluster.start(*NODES)
    verify_recovery(trial.cluster, node, ledgers)


def older_directory_with_one_peer(trial: Trial) -> None:
    """The candidate timeout exceeds the test's deadlines, so the partitions must return without waiting for the third node."""
    node, ledgers = crash_and_restore(trial)
    present, absent = trial.random.sample(peers_of(node), 2)
    trial.cluster.accept_loss(node)
    trial.cluster.start(node, present)
    verify_all(ledgers)
    append_to_all(ledgers)
    trial.cluster.start(absent)
    verify_recovery(trial.cluster, node, ledgers)


def older_directory_starts_first(trial: Trial) -> None:
    """The restored node runs without its peers for longer than the default candidate timeout."""
    cluster = trial.cluster
    node, ledgers = crash_and_restore(trial)
    cluster.accept_loss(node)
    cluster.start(node)
    retry(lambda: require(cluster.data(node, ".actorbroker_status").exists(), f"node {node} does not open its directory"))
    observe(cluster.any_broker, 12)  # Fails if the node exits.
    for peer in trial.random.sample(peers_of(node), 2):
        cluster.start(peer)
        verify_all(ledgers)
    verify_recovery(cluster, node, ledgers)


def older_follower_outlives_leader(trial: Trial) -> None:
    """The leader is killed as soon as the restored follower has registered, and that follower is the next preferred replica."""
    cluster = trial.cluster
    controller = cluster.active_controller()
    leader, follower = trial.random.sample(peers_of(controller), 2)
    ledgers = create_ledgers(cluster, "orders", [[leader, follower, controller]] * 3)
    append_to_all(ledgers, 8)
    snapshot = cluster.snapshot(follower)
    cluster.wait_in_sync()
    append_to_all(ledgers, 8)
    cluster.kill(follower)
    cluster.restore(follower, snapshot)

    epoch_file = cluster.data(follower, "broker-epoch")
    old_epoch = epoch_file.read_bytes()
    cluster.start(follower)
    retry(lambda: require(epoch_file.read_bytes() != old_epoch, f"node {follower} does not register"))
    cluster.kill(leader)
    verify_all(ledgers)
    cluster.start(leader)
    verify_recovery(cluster, follower, ledgers)


def damaged_commit_log(trial: Trial, in_last_block: bool) -> None:
    """All nodes lose power. One leader has its latest records only in its commit log, where a bit is wrong."""
    cluster, node = trial.cluster, FIRST_CANDIDATE
    ledgers = create_ledgers(cluster, "orders", EACH_NODE_LEADS)
    append_to_all(ledgers, 3)
    synced = cluster.snapshot(node)
    cluster.wait_in_sync()
    cluster.move_leaders({ledger.partition: leader for ledger, leader in zip(ledgers, NODES)})
    led = ledgers[NODES.index(node)]
    first_unsynced = led.end_offset
    for _ in range(8):
        append_to_all(sorted(ledgers, key=lambda ledger: ledger is led))
    cluster.kill(*NODES)

    for peer in NODES:
        cluster.data(peer, ".actorbroker_boot").write_text(str(uuid.uuid4()))
    for checkpoint in synced.glob("*checkpoint*"):
        shutil.copy(checkpoint, cluster.data(node))
    for checkpoint in cluster.data(node).glob("*checkpoint*"):
        if not (synced / checkpoint.name).exists():
            checkpoint.unlink()
    for ledger in ledgers:
        (segment,) = replicas.segments(cluster, node, ledger.partition)
        os.truncate(segment, (synced / segment.relative_to(cluster.data(node))).stat().st_size)

    value = led.value_at(led.end_offset - 1 if in_last_block else first_unsynced)
    files = [path for path in cluster.data(node).glob(".actorbroker_commit_[01]") if value in path.read_bytes()]
    expect(files, f"failed to prepare the damage: node {node}'s commit log does not contain {value!r}")
    damage.flip_bit(files[0], damage.find(files[0], value))
    trial.note(f"node {node}: flipped a bit of {value!r} in {files[0].name}")
    cluster.start(*NODES)
    verify_recovery(cluster, node, ledgers)


SCENARIOS = [
    Scenario("older-directory", older_directory, in_short_run=True),
    Scenario("older-directory-one-peer", older_directory_with_one_peer, {"cluster.replication.candidate-timeout": "10 minutes"}),
    Scenario("older-directory-first", older_directory_starts_first),
    Scenario("older-directory-no-topic", partial(older_directory, predates_topic=True)),
    Scenario("older-directory-min-isr-1", partial(older_directory, min_isr=1)),
    Scenario("older-directory-follower", older_follower_outlives_leader),
    Scenario("commit-log-middle", partial(damaged_commit_log, in_last_block=False), in_short_run=True),
    Scenario("commit-log-last-block", partial(damaged_commit_log, in_last_block=True)),
]
