"""Fails one of three nodes at a time, while devices publish, subscribe and move between the nodes."""
import contextlib
import itertools
import time

from cluster import NODES, peers_of
from fleet import MESSAGES, SESSIONS, WILL_DELAY_SECONDS, Fleet
from packets import Kind
from trial import Scenario
from waiting import require, retry

MQTT_DISTANCE_FROM_HTTP = 50
FAULTS = ["pause", "isolate", "kill"]


@contextlib.contextmanager
def outage(trial, fleet, fault, node, leaders):
    """The caller begins the fault. Some wills are then within their delay, and others become due or are cancelled during it."""
    cluster, survivor = trial.cluster, trial.random.choice(peers_of(node))
    fleet.retained.change(node)
    cancel = fleet.wills.connect_to_cancel(node)
    testators = [fleet.wills.connect(home, qos, delay) for home in (node, survivor) for qos in (1, 2) for delay in (0, WILL_DELAY_SECONDS)]
    for home in (node, survivor):
        fleet.wills.connect(home, 2, WILL_DELAY_SECONDS).close()
    description = f"{fault:<8} node {node}, the leader of {' and '.join(p.topic for p in leaders if leaders[p] == node) or 'neither topic'}"
    trial.note(f"{time.strftime('%H:%M:%S')} {description}")
    yield
    for connection in testators:
        connection.close()
    retry(lambda: require(node not in cluster.metadata().brokers, f"node {node} is not fenced"))
    cancel(survivor)
    fleet.retained.change(survivor)
    fleet.wait_for_progress()
    {"kill": cluster.start, "pause": cluster.resume, "isolate": cluster.reconnect}[fault](node)
    cluster.avoided.discard(node)
    cluster.wait_in_sync()
    fleet.retained.verify(node)
    print(f"{description}: {sum(device.acknowledged for device in fleet.publishers)} messages acknowledged so far", flush=True)


def inject(trial, fleet, fault, is_coordinator):
    node = trial.random.choice(NODES)
    leaders = {SESSIONS: node if is_coordinator else trial.random.choice(peers_of(node)), MESSAGES: trial.random.choice(NODES)}
    trial.cluster.move_leaders(leaders)
    fleet.wait_for_progress()
    with outage(trial, fleet, fault, node, leaders):
        getattr(trial.cluster, fault)(node)


def kill_between_steps(trial, fleet, is_coordinator):
    """Kills a node while a device on it is stuck at each step of QoS 1 and 2, and while others take over their sessions."""
    cluster, node = trial.cluster, trial.random.choice(NODES)
    survivor = trial.random.choice(peers_of(node))
    leaders = dict.fromkeys([SESSIONS, MESSAGES], node if is_coordinator else survivor)
    cluster.move_leaders(leaders)
    at_least_once, _, before_pubrec, before_pubrel, before_pubcomp, leaving, arriving = fleet.publishers
    stuck = {at_least_once: Kind.PUBACK, before_pubrec: Kind.PUBREC, before_pubrel: Kind.PUBREL, before_pubcomp: Kind.PUBCOMP,
             fleet.members[0]: Kind.PUBREC, **dict(zip(fleet.subscribers, [Kind.PUBACK, Kind.PUBREC, Kind.PUBCOMP], strict=False))}
    homes = {**dict.fromkeys([*stuck, leaving, fleet.subscribers[-1]], node), arriving: survivor}
    for device, home in homes.items():
        device.pinned_node = home
    fleet.wait_for("do not move to their node", lambda device: device.node == device.pinned_node, homes)

    def is_stuck(device):
        device.dropped_kind = stuck[device]
        return device.has_dropped

    fleet.wait_for("do not reach their step", is_stuck, stuck)
    with outage(trial, fleet, "kill", node, leaders):
        arriving.pinned_node = node
        cluster.pause(node)
        leaving.pinned_node = fleet.subscribers[-1].pinned_node = survivor
        fleet.wait_for("do not start a takeover", lambda device: device.node != node, [leaving, fleet.subscribers[-1]])
        cluster.kill(node)
        for device in homes:
            device.pinned_node = None


def run(trial, minutes):
    cluster = trial.cluster
    with (cluster.directory / "devices.log").open("w", buffering=1) as log:
        ports = {node: cluster.http_address(node)[1] + MQTT_DISTANCE_FROM_HTTP for node in NODES}
        fleet = Fleet(ports, trial.random, lambda line: log.write(f"{time.strftime('%H:%M:%S')} {line}\n"))
        try:
            fleet.start()
            cluster.wait_in_sync()
            deadline = time.monotonic() + 60 * minutes
            for is_coordinator in (False, True):
                kill_between_steps(trial, fleet, is_coordinator)
            for index, fault in enumerate(itertools.cycle(FAULTS)):
                if index >= 2 and time.monotonic() > deadline:
                    break
                inject(trial, fleet, fault, is_coordinator=index < 2 or trial.random.random() < 0.5)
            print(f"{index + 2} faults; {fleet.verify(cluster)}", flush=True)
        finally:
            fleet.stop()


def scenario(minutes):
    return Scenario("mqtt", lambda trial: run(trial, minutes), {"mqtt.listener": f"127.0.0.1:{{port+{300 + MQTT_DISTANCE_FROM_HTTP}}}"})
