#!/usr/bin/python3
"""The way of docs/guides/migrating.md with Apache Kafka itself: a cluster of it, in use, is stopped, `actorbroker storage import` makes directories of ours from its log directories, our nodes go on, and
`actorbroker storage export` brings all of it back."""
import os, re, shutil, subprocess, tempfile

from confluent_kafka import Producer

from checks import RECORDS, await_condition, check, equal, expect
from genuine import Kafka, tool
from kafka_release import LATEST
from launcher import Launcher
from secured import PROGRAM
from tools import RELEASE

SECURITY = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
SETTINGS = {**SECURITY, "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
            "share.coordinator.state.topic.num.partitions": 3}
IS_LATEST = RELEASE.version == LATEST
STAGES = ["before", "imported", "exported"]
PARTITIONS = 4
OUR_DEFAULT = "flush.mode=group-commit"  # of hocon/cluster.conf; listed with each topic, as all static settings of brokers are


class Ours(Launcher):
    """Nodes of ours at the ports that a cluster of Kafka had."""

    def __init__(self, kafka):
        super().__init__(tempfile.mkdtemp(prefix="interop-migrated."), kafka.port, kafka.nodes, SETTINGS)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def remove(self):
        shutil.rmtree(self.dir, ignore_errors=True)


def move(direction, source, target, *options):
    # Of several nodes of Kafka that stop together the last may be killed while it waits for a majority.
    recover = [] if os.path.exists(os.path.join(source, ".kafka_cleanshutdown")) else ["--recover"]
    done = subprocess.run([PROGRAM, "storage", direction, "--from", source, "--to", target, *recover, *options], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
    expect(done.returncode == 0, "storage %s: exit %d: %s" % (direction, done.returncode, done.stdout[-600:]))


def write(bootstrap, start, count):
    tool(bootstrap, "console-producer", "--topic", "orders", "--reader-property", "parse.key=true", "--reader-property", "key.separator=|", "--command-property", "acks=all",
         text="".join("key-%d|value-%d\n" % (i, i) for i in range(start, start + count)))


def bill(bootstrap, count):
    """Reads as a group, which commits where it is."""
    output = tool(bootstrap, "console-consumer", "--topic", "orders", "--group", "billing", "--command-property", "auto.offset.reset=earliest", "--max-messages", str(count), "--timeout-ms", "60000")
    return {line for line in output.splitlines() if line.startswith("value-")}


def fill(bootstrap, nodes):
    tool(bootstrap, "topics", "--create", "--topic", "orders", "--partitions", str(PARTITIONS), "--replication-factor", str(nodes), "--config", "segment.bytes=1048576", "--config", "retention.ms=864000000")
    tool(bootstrap, "configs", "--alter", "--entity-type", "users", "--entity-name", "alice", "--add-config", "SCRAM-SHA-512=[password=alice-secret]")
    tool(bootstrap, "configs", "--alter", "--entity-type", "users", "--entity-name", "alice", "--add-config", "producer_byte_rate=1000000")
    tool(bootstrap, "configs", "--alter", "--entity-type", "brokers", "--entity-default", "--add-config", "log.cleaner.delete.retention.ms=3600000")
    tool(bootstrap, "acls", "--add", "--allow-principal", "User:alice", "--operation", "Read", "--topic", "orders")
    write(bootstrap, 0, RECORDS)
    create = ["topics", "--create", "--partitions", "1", "--replication-factor", str(nodes), "--topic"]
    configure_queue = ["configs", "--alter", "--entity-type", "groups", "--entity-name", "queue", "--add-config"]
    tool(bootstrap, *create, "payments")
    tool(bootstrap, *create, "jobs")
    tool(bootstrap, *configure_queue, "share.auto.offset.reset=earliest")
    if IS_LATEST:
        tool(bootstrap, *create, "dlq.jobs", "--config", "errors.deadletterqueue.group.enable=true")
        tool(bootstrap, *configure_queue, "errors.deadletterqueue.topic.name=dlq.jobs,errors.deadletterqueue.copy.record.enable=true")
        tool(bootstrap, "acls", "--add", "--allow-principal", "User:bob", "--allow-host", "10.0.0.0/8", "--topic", "jobs")


def read_stages(bootstrap: str, consumer: str, topic: str, count: int, *options: str) -> list[str]:
    output = tool(bootstrap, consumer, "--topic", topic, "--max-messages", str(count), "--timeout-ms", "90000", *options)
    return re.findall(r"^stage-(\w+)$", output, re.M)


def transact(bootstrap: str, stages: list[str]) -> None:
    """Aborts one transaction and commits another, with the same transactional id in every stage."""
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "payer"})
    producer.init_transactions(90)
    for value, finish in (("aborted", producer.abort_transaction), (stages[-1], producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce("payments", f"stage-{value}")
        equal(producer.flush(60), 0, "undelivered records")
        finish(60)
    committed = read_stages(bootstrap, "console-consumer", "payments", len(stages), "--from-beginning", "--isolation-level=read_committed")
    equal(committed, stages, "committed records")


def reject_job(bootstrap: str, stages: list[str]) -> None:
    """The share group must receive only the new job, and turn it into a dead letter."""
    tool(bootstrap, "console-producer", "--topic", "jobs", text=f"stage-{stages[-1]}\n")
    equal(read_stages(bootstrap, "console-share-consumer", "jobs", 1, "--group", "queue", "--reject"), stages[-1:], "delivered jobs")
    if IS_LATEST:
        equal(read_stages(bootstrap, "console-consumer", "dlq.jobs", len(stages), "--from-beginning"), stages, "dead letters")


def use(bootstrap: str, stage: str) -> None:
    stages = STAGES[:STAGES.index(stage) + 1]
    reject_job(bootstrap, stages)
    transact(bootstrap, stages)


def await_brokers(cluster: Launcher) -> None:
    await_condition(lambda: len(Producer({"bootstrap.servers": cluster.bootstrap}).list_topics(timeout=120).brokers) == cluster.nodes,
                    "all brokers", seconds=120)


def described(bootstrap):
    """What is to be the same wherever the cluster runs."""
    def sorted_lines(*arguments):
        return sorted(re.sub(r"(?<=Configs: )\S+", lambda settings: ",".join(sorted(set(settings[0].split(",")) - {OUR_DEFAULT})), line.strip()) for line in tool(bootstrap, *arguments).splitlines() if line.strip())
    return {
        "topics": [re.sub(r"\s*(Leader|Isr|Elr|LastKnownElr): ?\S*", "", line) for line in sorted_lines("topics", "--describe", "--topic", "orders")],
        "ends": sorted_lines("get-offsets", "--topic", "orders"),
        "levels": re.findall(r"((?:metadata|share)\.version).*FinalizedVersionLevel: (\S+)", tool(bootstrap, "features", "describe")),
        "transactions": re.findall(r"^payer\s+\d+\s+(\d+)\s+(\w+)", tool(bootstrap, "transactions", "list"), re.M),
        "ACLs": sorted_lines("acls", "--list"),
        "users": sorted_lines("configs", "--describe", "--entity-type", "users"),
        "settings": sorted_lines("configs", "--describe", "--entity-type", "brokers", "--entity-default"),
        "billing": sorted(re.findall(r"^billing +orders +(\d+ +\d+ +\d+)", tool(bootstrap, "consumer-groups", "--describe", "--group", "billing"), re.M)),
    }


def same(bootstrap, before, when):
    for what, now in described(bootstrap).items():
        expect(now, "no %s after the %s" % (what, when))
        equal(now, before[what], "%s after the %s" % (what, when))


def there_and_back(nodes):
    half = RECORDS // 2
    with Kafka(nodes, SETTINGS) as kafka:
        ours = Ours(kafka)
        try:
            kafka.start()
            await_brokers(kafka)
            fill(kafka.bootstrap, nodes)
            use(kafka.bootstrap, "before")
            read = bill(kafka.bootstrap, half)
            before = described(kafka.bootstrap)
            kafka.stop()

            for node in range(1, nodes + 1):
                move("import", kafka.data(node), ours.data(node))
            with ours:
                await_brokers(ours)
                same(kafka.bootstrap, before, "import")
                use(kafka.bootstrap, "imported")
                read |= bill(kafka.bootstrap, half)
                write(kafka.bootstrap, RECORDS, RECORDS)
                after = described(kafka.bootstrap)

            for node in range(1, nodes + 1):
                shutil.rmtree(kafka.data(node))
                move("export", ours.data(node), kafka.data(node), *(["--kafka-version", LATEST] if IS_LATEST else []))
            kafka.start()
            await_brokers(kafka)
            same(kafka.bootstrap, after, "export")
            use(kafka.bootstrap, "exported")
            read |= bill(kafka.bootstrap, RECORDS)
            equal(len(read), 2 * RECORDS, "records that the group has read, each once")
        finally:
            ours.remove()
    return "%d records" % (2 * RECORDS)


for count in (3, 1) if IS_LATEST else (1,):
    check("from Kafka %s and back, %d node%s" % (RELEASE.version, count, "s"[:count - 1]), there_and_back, count)
