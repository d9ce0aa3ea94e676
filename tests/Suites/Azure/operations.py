"""Runs the JavaScript scenarios against a new cluster."""
import os
import re
import secrets
import shutil
import subprocess
import tempfile
from pathlib import Path

from free_port import free_port
from launcher import Launcher
from protocol import Broker
from waiting import require, retry

HERE = Path(__file__).resolve().parent
HUBS, PARTITIONS = 12, 4
KEY = secrets.token_hex(24)  # It is valid Base64, as the key of an Event Grid token must be.
AMQP_DISTANCE, GRID_DISTANCE, MANAGEMENT_DISTANCE = 350, 360, 370  # From a node's Kafka port.
SETTINGS = {"amqp.listener": f"127.0.0.1:{{port+{AMQP_DISTANCE}}}", "azure.keys.suite": KEY, "console.enabled": "false",
            "event-grid.listener": f"127.0.0.1:{{port+{GRID_DISTANCE}}}",
            "amqp.management-listener": f"127.0.0.1:{{port+{MANAGEMENT_DISTANCE}}}",
            "share.coordinator.state.topic.num.partitions": 3}


def create_hubs(launcher):
    nodes = list(range(1, launcher.nodes + 1))
    brokers = [Broker(node, launcher.address(node)) for node in nodes]
    retry(lambda: require(all(broker.metadata().brokers == set(nodes) for broker in brokers), "the nodes do not form a cluster"))
    replicas = [nodes[index % len(nodes):] + nodes[:index % len(nodes)] for index in range(PARTITIONS)]
    for hub in range(HUBS):
        retry(brokers[0].create_topic, f"hub-{hub}", replicas, {})
    retry(lambda: require(all(broker.metadata(f"hub-{HUBS - 1}").partitions for broker in brokers), "a node does not know the hubs"))


def run(nodes, pattern, evidence):
    """Returns the numbers of passed and failed scenarios. After a failure, `evidence` has the nodes' logs."""
    with tempfile.TemporaryDirectory(prefix="azure.") as directory:
        distances = (0, 101, 201, AMQP_DISTANCE, GRID_DISTANCE, MANAGEMENT_DISTANCE)
        port = free_port(*(distance + index for distance in distances for index in range(nodes)))
        launcher, counts = Launcher(directory, port, nodes, SETTINGS), {}
        ports = ",".join(str(port + AMQP_DISTANCE + index) for index in range(nodes))
        selection = [f"--test-name-pattern={pattern}"] if pattern else []
        command = ["node", "--test-force-exit", "--test-reporter=spec", *selection, "scenarios/all.mjs"]
        try:
            launcher.start()
            create_hubs(launcher)
            environment = {**os.environ, "AZURE_PORTS": ports, "AZURE_KEY": KEY, "NO_PROXY": "127.0.0.1",
                           "GRID_PORTS": ",".join(str(port + GRID_DISTANCE + index) for index in range(nodes)),
                           "MANAGEMENT_PORT": str(port + MANAGEMENT_DISTANCE)}
            with subprocess.Popen(command, cwd=HERE, env=environment, stdout=subprocess.PIPE, encoding="utf-8") as scenarios:
                for line in scenarios.stdout:
                    print(line, end="", flush=True)
                    counts.update((name, int(count)) for name, count in re.findall(r"^\S (pass|fail|cancelled) (\d+)$", line))
        finally:
            launcher.stop()
        failed = max(counts.get("fail", 0) + counts.get("cancelled", 0), int(scenarios.returncode != 0 or not counts.get("pass")))
        if failed:
            shutil.copytree(directory, evidence, ignore=shutil.ignore_patterns("data-*"), dirs_exist_ok=True)
        return counts.get("pass", 0), failed
