"""Queues against RabbitMQ, and MQTT against Mosquitto. Each comparison starts its own brokers, and yields its steps."""
import contextlib
import importlib
import math
import shutil
import sys
from argparse import Namespace
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from beside_kafka import root

from .repeats import Turns
from .results import OURS, Figures

Steps = Iterator[tuple[Turns, int]]  # The turns of each step, and its number of rounds.
MESSAGE_BYTES, PAYLOAD_BYTES, CLIENTS = 1024, 100, 1000
MOSQUITTO = "Mosquitto"
MQTT_CASES: dict[str, tuple[str, dict[str, int]]] = {
    "publish, 1 in flight": ("publish", {"window": 1}),
    "publish, 16 in flight": ("publish", {"window": 16}),
    "fan-out at QoS 0, 100 in flight": ("fan-out", {"window": 100, "qos": 0, "persistent": 0}),
    "persistent fan-out at QoS 1, 1 in flight": ("fan-out", {"window": 1, "qos": 1, "persistent": 1}),
}
PERSISTENT, PIPELINED = "--auto-delete false --flag persistent", "--qos 1000 --multi-ack-every 100 --confirm 1000"
SINGLE = "one at a time"
CLASSIC_CASES = {
    "durable": f"--queue load {PERSISTENT} {PIPELINED}",
    "transient": PIPELINED,
    SINGLE: f"--queue load {PERSISTENT} --producers 4 --rate 100 --confirm 1 --consumers 8 --qos 1",
    "100 queues": f"--queue-pattern load-%d --queue-pattern-from 1 --queue-pattern-to 100 {PERSISTENT} "
                  "--producers 100 --rate 8 --confirm 10 --consumers 100 --qos 10",
}


def find_missing(sections: list[str]) -> str | None:
    """Returns what these sections need but the machine does not have. They run last, so the report checks this before it starts."""
    if {"queues", "classic-queues"} & set(sections):
        try:
            launcher = importlib.import_module("queue_brokers").RABBITMQ
        except ImportError as error:
            return f"The sections for queues need python3-pika: {error}"
        if not shutil.which(launcher):
            return f"The sections for queues need RabbitMQ's launcher, {launcher}. Set PEERS to the folder that has rabbitmq/run."
    if "mqtt" in sections and not (shutil.which("mosquitto") or shutil.which("/usr/sbin/mosquitto")):
        return "The section `mqtt` needs the packages mosquitto and mosquitto-clients."
    return None


def _sample(broker: Any, command: list[str], options: Namespace) -> Any:
    """One long run replaces the rounds, because PerfTest's own JVM needs the warm-up at each start."""
    return broker.sample([*command, "--size", str(MESSAGE_BYTES)], math.ceil(options.warm_ours), max(4, round(7.5 * options.seconds)))


def queues(options: Namespace) -> Steps:
    brokers = importlib.import_module("queue_brokers")
    maxima: dict[str, float] = {}

    def maximum(broker: Any) -> Figures:
        measured = _sample(broker, broker.perf_test("--queue", "load"), options)
        maxima[broker.name] = measured.rate
        return {"queue, messages/s": measured.rate, "queue, CPU microseconds a message": measured.cpu_us}

    def latency(broker: Any) -> Figures:
        command = broker.perf_test("--queue", "load", "--rate", int(maxima[brokers.THEIRS] / 2))
        return {"queue, half load, p99 ms": _sample(broker, command, options).p99_ms}

    with brokers.running(brokers.THEIRS, 1) as theirs, brokers.running(OURS, 1) as ours:
        for measure in (maximum, latency):
            yield {broker.name: partial(measure, broker) for broker in (theirs, ours)}, 1


def classic_queues(options: Namespace) -> Steps:
    brokers = importlib.import_module("queue_brokers")

    def measure(broker: Any, case: str) -> Figures:
        command = [brokers.RABBITMQ, "perf-test", "--uri", f"amqp://127.0.0.1:{broker.ports[0]}", *CLASSIC_CASES[case].split()]
        measured = _sample(broker, command, options)
        speed = {"p99 ms": measured.p99_ms} if "--rate" in command else {"messages/s": measured.rate}
        return speed | {"CPU microseconds a message": measured.cpu_us}

    def turn(broker: Any, case: str) -> Figures:
        rows = {case: measure(broker, case)}
        if case == SINGLE and broker.name == OURS:
            with brokers.running(OURS, 1, "os") as unsynced:
                measure(unsynced, "durable")  # The other nodes are warm from the earlier cases.
                rows[f"{case} without syncs"] = measure(unsynced, case)
        elif case == SINGLE:
            rows[f"{case} without syncs"] = rows[case]
        return {f"{row}, {key}": value for row, figures in rows.items() for key, value in figures.items()}

    with brokers.running(brokers.THEIRS, 1) as theirs, brokers.running(OURS, 1, None) as ours:
        for case in CLASSIC_CASES:
            yield {broker.name: partial(turn, broker, case) for broker in (theirs, ours)}, 1


def mqtt(options: Namespace) -> Steps:
    """Nagle's algorithm helps Mosquitto in some cases and slows it in others, so each round takes its better result."""
    sys.path.append(str(Path(root, "tests", "Suites", "Faults")))
    brokers, load = importlib.import_module("mqtt_brokers"), importlib.import_module("mqtt_load")
    load.build()

    def rate(broker: object, case: str, seconds: float) -> float:
        workload, arguments = MQTT_CASES[case]
        measured = load.measure(broker, workload, 1, max(3, math.ceil(seconds)), clients=CLIENTS, size=PAYLOAD_BYTES, **arguments)
        return float(measured.messages / measured.seconds)

    def turn(variants: list[object]) -> Figures:
        return {f"MQTT {case}, messages/s": max(rate(broker, case, 2 * options.seconds) for broker in variants) for case in MQTT_CASES}

    with contextlib.ExitStack() as stack:
        systems = {system: [stack.enter_context(brokers.running(name, [])) for name in names]
                   for system, names in ((MOSQUITTO, brokers.NO_DELAY), (OURS, ["actorbroker"]))}
        for case in MQTT_CASES:
            rate(systems[OURS][0], case, options.warm_ours / 2)
        yield {system: partial(turn, variants) for system, variants in systems.items()}, options.rounds


COMPARISONS: dict[str, Callable[[Namespace], Steps]] = {"queues": queues, "classic-queues": classic_queues, "mqtt": mqtt}
