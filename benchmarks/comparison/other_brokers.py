"""Queues against RabbitMQ, and MQTT against Mosquitto. Each comparison starts its own brokers, and yields the figures of each turn."""
import contextlib
import importlib
import math
import os
import sys
from argparse import Namespace
from collections.abc import Callable, Iterator
from pathlib import Path

from beside_kafka import root

from .results import OURS, Figures

Turns = Iterator[tuple[str, Figures]]
MESSAGE_BYTES, PAYLOAD_BYTES, CLIENTS = 1024, 100, 1000
MOSQUITTO = "Mosquitto"
MQTT_CASES: dict[str, tuple[str, dict[str, int]]] = {
    "publish, 1 in flight": ("publish", {"window": 1}),
    "publish, 16 in flight": ("publish", {"window": 16}),
    "fan-out at QoS 0, 100 in flight": ("fan-out", {"window": 100, "qos": 0, "persistent": 0}),
    "persistent fan-out at QoS 1, 1 in flight": ("fan-out", {"window": 1, "qos": 1, "persistent": 1}),
}


def queues(options: Namespace) -> Turns:
    """The latency's rate is half of RabbitMQ's maximum in the same round."""
    brokers, seconds = importlib.import_module("queue_brokers"), max(6, round(15 * options.seconds))
    with brokers.running(brokers.THEIRS, 1) as theirs, brokers.running(brokers.OURS, 1) as ours:
        for broker in (theirs, ours):
            broker.measure(MESSAGE_BYTES, max(6, round(options.warm_ours)))
        for _ in range(options.rounds):
            paced = 0
            for broker in (theirs, ours):
                os.sync()
                rate, cpu_us, _ = broker.measure(MESSAGE_BYTES, seconds * 2 // 3)
                paced = paced or int(rate / 2)
                p99 = broker.measure(MESSAGE_BYTES, seconds, "--rate", paced)[2]
                yield broker.name, {"queue, messages/s": rate, "queue, CPU microseconds a message": cpu_us, "queue, half load, p99 ms": p99}


def mqtt(options: Namespace) -> Turns:
    """Nagle's algorithm helps Mosquitto in some cases and slows it in others, so each round takes its better result."""
    sys.path.append(str(Path(root, "tests", "Suites", "Faults")))
    brokers, load = importlib.import_module("mqtt_brokers"), importlib.import_module("mqtt_load")
    load.build()

    def rate(broker: object, case: str, seconds: float) -> float:
        workload, arguments = MQTT_CASES[case]
        measured = load.measure(broker, workload, 1, max(3, math.ceil(seconds)), clients=CLIENTS, size=PAYLOAD_BYTES, **arguments)
        return float(measured.messages / measured.seconds)

    with contextlib.ExitStack() as stack:
        systems = {system: [stack.enter_context(brokers.running(name, [])) for name in names]
                   for system, names in ((MOSQUITTO, brokers.NO_DELAY), (OURS, ["actorbroker"]))}
        for case in MQTT_CASES:
            rate(systems[OURS][0], case, options.warm_ours / 2)
        for _ in range(options.rounds):
            for system, variants in systems.items():
                yield system, {f"MQTT {case}, messages/s": max(rate(broker, case, 2 * options.seconds) for broker in variants)
                               for case in MQTT_CASES}


COMPARISONS: dict[str, Callable[[Namespace], Turns]] = {"queues": queues, "mqtt": mqtt}
