"""Runs the JavaScript scenarios against a new cluster."""
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from free_port import free_port
from launcher import Launcher
from nodes import AMQP_DISTANCE, KEY, SETTINGS
from protocol import Broker
from waiting import require, retry

HERE = Path(__file__).resolve().parent
HUBS, PARTITIONS = 12, 4
TIMEOUT_SECONDS = 600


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
        port = free_port(*(distance + index for distance in (0, 101, 201, AMQP_DISTANCE) for index in range(nodes)))
        launcher, report = Launcher(directory, port, nodes, {**SETTINGS, "console.enabled": "false"}), Path(directory, "report.tap")
        ports = ",".join(str(port + AMQP_DISTANCE + index) for index in range(nodes))
        command = ["node", "--test-force-exit", "--test-reporter=spec", "--test-reporter-destination=stdout", "--test-reporter=tap",
                   f"--test-reporter-destination={report}", *([f"--test-name-pattern={pattern}"] if pattern else []), "scenarios/all.mjs"]
        try:
            launcher.start()
            create_hubs(launcher)
            environment = {**os.environ, "AZURE_PORTS": ports, "AZURE_KEY": KEY, "NO_PROXY": "127.0.0.1"}
            code = subprocess.run(command, cwd=HERE, env=environment, timeout=TIMEOUT_SECONDS, check=False).returncode
        finally:
            launcher.stop()
        counts = {name: int(count) for name, count in re.findall(r"^# (pass|fail|cancelled) (\d+)$", report.read_text(), re.MULTILINE)}
        failed = max(counts.get("fail", 0) + counts.get("cancelled", 0), int(code != 0 or not counts.get("pass")))
        if failed:
            shutil.copytree(directory, evidence, ignore=shutil.ignore_patterns("data-*"), dirs_exist_ok=True)
        return counts.get("pass", 0), failed
