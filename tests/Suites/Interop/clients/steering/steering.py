"""Pauses, rewinds and skips groups of unchanged consumers while records keep arriving, with each client and assignor."""
import collections
import json
import os
import subprocess
import sys
import threading
import time

from checks import ACCESS, BOOTSTRAP, CONNECT, PARTITIONS, REPLICATION, RUN, Skipped, await_condition, check, equal, expect
from confluent_kafka import Producer
from kafka_release import KafkaRelease
from secured import LIBRDKAFKA, PROGRAM, built

HERE = os.path.dirname(os.path.realpath(__file__))
KAFKA = KafkaRelease.selected()
OLD_RECORDS = 10  # in each partition, before the last hour
CLIENTS = {
    "java": [*KAFKA.java(), f"{HERE}/SteeredConsumer.java"],
    "librdkafka": ["env", f"LD_PRELOAD={LIBRDKAFKA}", sys.executable, f"{HERE}/librdkafka_consumer.py"],
    "kafkajs": ["node", f"{HERE}/kafkajs_consumer.mjs"],
    "actorbroker": ["dotnet", built("ActorBrokerClient"), "steered"],
}


def command(*arguments):
    done = subprocess.run([PROGRAM, *arguments, "-b", BOOTSTRAP, *ACCESS], capture_output=True, text=True, check=False)
    expect(done.returncode == 0, f"{' '.join(arguments)}: {done.stderr}")
    return done.stdout


class Group:
    """Two consumer processes, which are restarted when they exit, and a producer. The group has its topic's name."""

    def __init__(self, name, client, settings):
        self.name = f"{RUN}-steering-{name.replace(' ', '-')}"
        self.processed = [collections.Counter() for _ in range(PARTITIONS)]
        self.processes, self.ends = [], [0] * PARTITIONS
        self.last, self.jumps = {}, []
        # In any incremental rebalance, librdkafka fetches its retained partitions again from the application's position. That races
        # with the poll that advances the position, so the record in flight may come twice in a row.
        self.may_stutter = client == "librdkafka" and any(word in name for word in ("cooperative", "consumer"))
        self.producer, self.lock = Producer({**CONNECT, "enable.idempotence": True}), threading.Lock()
        self.is_open = self.is_producing = True
        command("topics", "create", self.name, f"dlq.{self.name}", "-p", str(PARTITIONS), "--replication-factor", str(REPLICATION))
        for index in range(2):
            arguments = [f"bootstrap.servers={BOOTSTRAP}", f"group.id={self.name}", "auto.offset.reset=earliest",
                         "auto.commit.interval.ms=500", *(setting.format(index=index) for setting in settings)]
            threading.Thread(target=self.consume, args=([*CLIENTS[client], self.name, *arguments],), daemon=True).start()

    def consume(self, arguments):
        while self.is_open:
            process = subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True)
            self.processes.append(process)
            for line in process.stdout:
                partition, offset = map(int, line.split())
                previous, self.last[partition] = self.last.get(partition, -1), offset
                if offset != previous + 1:
                    self.jumps.append(f"{partition}: {previous} to {offset}")
                if offset != previous or not self.may_stutter:
                    self.processed[partition][offset] += 1
            process.wait()

    def produce(self, partition, value="ok", age_seconds=0):
        with self.lock:
            self.producer.produce(self.name, value, partition=partition, timestamp=int((time.time() - age_seconds) * 1000))
            self.ends[partition] += 1
            return self.ends[partition] - 1

    def keep_producing(self):
        while self.is_producing:
            for partition in range(PARTITIONS):
                self.produce(partition)
            time.sleep(0.05)

    def is_stable(self):
        described = subprocess.run([PROGRAM, "groups", "describe", self.name, "--members", "--json", "-b", BOOTSTRAP, *ACCESS],
                                   capture_output=True, text=True, check=False)
        members = json.loads(described.stdout)[0]["members"] if described.returncode == 0 else []
        return len(members) == 2 and all(m["assignment"] for m in members) and sum(len(m["assignment"]) for m in members) == PARTITIONS

    def committed(self):
        rows = json.loads(command("groups", "describe", self.name, "--json"))[0]["offsets"]
        return {row["partition"]: row["currentOffset"] for row in rows}

    def await_end(self):
        """Waits until each partition's next record is processed."""
        ends = list(self.ends)
        await_condition(lambda: all(self.processed[p][end] for p, end in enumerate(ends)), "the group to catch up")

    def close(self):
        self.is_open = self.is_producing = False
        for process in self.processes:
            process.kill()


def steer(name, client, settings):
    if client == "java" and not KAFKA.exists:
        raise Skipped("Kafka was not found")
    group = Group(name, client, settings)
    try:
        await_condition(group.is_stable, "two members", step=lambda: time.sleep(0.3))
        for index in range(OLD_RECORDS * PARTITIONS):
            group.produce(index % PARTITIONS, age_seconds=7200)
        threading.Thread(target=group.keep_producing, daemon=True).start()
        group.await_end()
        pause(group)
        command("groups", "reset-offsets", group.name, "-t", group.name, "--by-duration", "1h", "--live", "--execute")
        group.await_end()
        poison = skip(group)
        audit(group, poison, crashes="on.poison=crash" in settings)
    finally:
        group.close()


def pause(group):
    command("groups", "pause", group.name)
    committed, ends = group.committed(), list(group.ends)
    await_condition(lambda: group.ends[0] > ends[0] + 20, "more records")
    equal({p: max(offsets) + 1 for p, offsets in enumerate(group.processed)}, committed, "the positions during the pause")
    equal(len(group.processes), 2, "consumers that were started")
    command("groups", "resume", group.name)
    group.await_end()


def skip(group):
    poison = group.produce(0, "poison")
    await_condition(lambda: group.committed()[0] == poison, "the group to be stuck", step=lambda: time.sleep(0.3))
    result = json.loads(command("groups", "skip", group.name, "-t", f"{group.name}:0", "--to", f"dlq.{group.name}", "--json"))
    equal([(record["offset"], record["value"]) for record in result["records"]], [(poison, "poison")], "skipped records")
    group.await_end()
    equal(command("consume", f"dlq.{group.name}", "--from-beginning", "--max-messages", "1"), "poison\n", "the dead letter")
    return poison


def audit(group, poison, crashes):
    """Every record is processed once, and those of the last hour before the rewind twice. A crash may repeat some more."""
    for partition, counts in enumerate(group.processed):
        counts = counts.copy()
        equal(sorted(set(range(max(counts))) - set(counts)), [poison] if partition == 0 else [], f"missing in partition {partition}")
        repeated = sorted(offset for offset, count in counts.items() if count > 1)
        equal(repeated[:1], [OLD_RECORDS], f"the first repeat in partition {partition}, after the jumps {group.jumps}")
        if not crashes:
            equal(repeated, list(range(OLD_RECORDS, OLD_RECORDS + len(repeated))), f"repeated in partition {partition}")
            equal(max(counts.values()), 2, f"the most deliveries in partition {partition}")
    expect(crashes or len(group.processes) == 2, "a consumer has exited")


def classic(assignor, *more):
    return [f"partition.assignment.strategy={assignor}", "heartbeat.interval.ms=500", "session.timeout.ms=6000", *more]


JAVA, STATIC = "org.apache.kafka.clients.consumer.", "group.instance.id=instance-{index}"
SERVER_SIDE = {f"consumer {name}": ["group.protocol=consumer", f"group.remote.assignor={name}"] for name in ("uniform", "range")}
CLIENT_SIDE = {name: classic(name) for name in ("range", "roundrobin", "cooperative-sticky")}
VARIANTS = {
    "java": {
        **{name: classic(f"{JAVA}{name}Assignor") for name in ("Range", "RoundRobin", "Sticky", "CooperativeSticky")},
        **SERVER_SIDE,
        "static": classic(f"{JAVA}CooperativeStickyAssignor", STATIC),
        "consumer static": ["group.protocol=consumer", STATIC],
        "crashing": classic(f"{JAVA}RangeAssignor", "on.poison=crash"),
    },
    "librdkafka": {**CLIENT_SIDE, **SERVER_SIDE, "static": classic("range", STATIC)},
    "kafkajs": {"RoundRobinAssigner": []},
    "actorbroker": {**CLIENT_SIDE, **SERVER_SIDE},
}
SHORT = ("java CooperativeSticky", "librdkafka consumer uniform", "kafkajs RoundRobinAssigner", "actorbroker range")

for client, variants in VARIANTS.items():
    for variant, settings in variants.items():
        if "--short" not in sys.argv or f"{client} {variant}" in SHORT:
            check(f"{client} {variant}", steer, f"{client} {variant}", client, settings)
