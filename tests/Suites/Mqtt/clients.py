"""Runs the scenarios of MQTT.js and of Mosquitto's tools against a new cluster."""
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from free_port import free_port
from launcher import Launcher
from protocol import Broker
from waiting import require, retry

HERE = Path(__file__).resolve().parent

# By URL scheme: the setting, and its distance from a node's Kafka port.
LISTENERS = {"mqtt": ("listener", 310), "mqtts": ("tls-listener", 320), "ws": ("websocket-listener", 330),
             "wss": ("websocket-tls-listener", 340)}


def create_certificate(directory):
    certificate, key = f"{directory}/certificate.pem", f"{directory}/key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj",
                    "/CN=actorbroker", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    return certificate, key


def run(nodes, pattern, evidence):
    """Returns the numbers of passed and failed scenarios. After a failure, `evidence` has the nodes' logs."""
    with tempfile.TemporaryDirectory(prefix="mqtt.") as directory:
        distances = (0, 101, 201, *(distance for _, distance in LISTENERS.values()))
        port = free_port(*(distance + index for distance in distances for index in range(nodes)))
        certificate, key = create_certificate(directory)
        settings = {f"mqtt.{name}": f"127.0.0.1:{{port+{distance}}}" for name, distance in LISTENERS.values()}
        settings |= {"tls.keystore.certificate-chain": certificate, "tls.keystore.key": key, "console.enabled": "false"}
        launcher, counts = Launcher(directory, port, nodes, settings), {}
        ports = {scheme: [port + distance + index for index in range(nodes)] for scheme, (_, distance) in LISTENERS.items()}
        environment = {"CHROMIUM": shutil.which("chromium"), **os.environ, "MQTT_PORTS": json.dumps(ports), "MQTT_CA": certificate}
        selection = [f"--test-name-pattern={pattern}"] if pattern else []
        command = ["node", "--test-force-exit", "--test-reporter=spec", *selection, "scenarios/all.mjs"]
        try:
            launcher.start()
            brokers = [Broker(node, launcher.address(node)) for node in range(1, nodes + 1)]
            retry(lambda: require(all(len(broker.metadata().brokers) == nodes for broker in brokers), "the nodes do not form a cluster"))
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
