"""Runs the .NET clients in Load/ on every node, while one node at a time fails."""
import itertools
import subprocess
import time

from cluster import NODES, peers_of
from nodes import AMQP_DISTANCE_FROM_HTTP, SETTINGS, connection_string
from protocol import Partition
from trial import Scenario
from waiting import expect, require, retry

FAULTS = ["kill", "pause", "isolate"]
BUSY_TOPICS = ["queue.work", "queue.ordered", "queue.input", "queue.output", "queue.events", "telemetry"]


def ask(load, *command):
    print(*command, file=load.stdin, flush=True)
    status, _, result = load.stdout.readline().strip().partition(" ")
    expect(status == "ok", result or "the clients have exited: see clients.log")
    return result


def inject(trial, load, fault, node):
    cluster = trial.cluster
    begin, end = {
        "kill": (cluster.kill, cluster.start),
        "pause": (cluster.pause, cluster.resume),
        "isolate": (cluster.isolate, cluster.reconnect),
    }[fault]
    trial.note(f"{time.strftime('%H:%M:%S')} {fault} {node}")
    started = time.monotonic()
    begin(node)
    retry(lambda: require(node not in cluster.metadata().brokers, f"node {node} is not fenced"))
    ask(load, "progress", *peers_of(node))
    print(f"{fault:<8} node {node}: all clients of the other nodes have resumed after {time.monotonic() - started:.1f} s", flush=True)
    time.sleep(trial.random.uniform(0, 2))
    end(node)
    cluster.avoided.discard(node)
    cluster.wait_in_sync()
    ask(load, "progress", *NODES)


def run(trial, clients, minutes):
    cluster = trial.cluster
    cluster.create_topic("telemetry", [NODES])
    addresses = [connection_string(cluster.http_address(node)[1] + AMQP_DISTANCE_FROM_HTTP) for node in NODES]
    with ((cluster.directory / "clients.log").open("w") as log,
          subprocess.Popen(["dotnet", clients, *addresses], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True) as load):
        try:
            ask(load, "progress", *NODES)
            deadline = time.monotonic() + 60 * minutes
            for index, fault in enumerate(itertools.cycle(FAULTS)):
                if index >= len(FAULTS) and time.monotonic() > deadline:
                    break
                node = trial.random.choice(NODES)
                topics = BUSY_TOPICS if index < len(FAULTS) else trial.random.sample(BUSY_TOPICS, 3)
                cluster.move_leaders({Partition(topic, 0): node for topic in topics})
                ask(load, "progress", *NODES)
                inject(trial, load, fault, node)
            print(f"{index} faults; {ask(load, 'verify')}", flush=True)
        finally:
            load.kill()


def scenario(clients, minutes):
    return Scenario("azure", lambda trial: run(trial, clients, minutes), SETTINGS)
