#!/usr/bin/python3
"""The way of docs/guides/migrating.md with Apache Kafka itself: a cluster of it, in use, is stopped, `actorbroker storage import` makes directories of ours from its log directories, our nodes go on, and
`actorbroker storage export` brings all of it back."""
import os, re, shutil, subprocess, tempfile

from checks import RECORDS, check, equal, expect
from genuine import Kafka, tool
from secured import PROGRAM, ROOT

SECURITY = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
PARTITIONS = 4
OUR_DEFAULT = "flush.mode=group-commit"  # of hocon/cluster.conf; listed with each topic, as all static settings of brokers are


class Ours:
    """Nodes of ours at the ports that a cluster of Kafka had."""

    def __init__(self, kafka):
        self.kafka, self.dir = kafka, tempfile.mkdtemp(prefix="interop-migrated.")

    def data(self, node):
        return os.path.join(self.dir, "data-%d" % node)

    def launch(self, verb, *arguments):
        subprocess.run([os.path.join(ROOT, "deploy", "local-cluster"), verb, "--dir", self.dir, *arguments], check=True, stdout=subprocess.DEVNULL)

    def __enter__(self):
        sets = [word for name, value in SECURITY.items() for word in ("--set", "%s=%s" % (name, value))]
        self.launch("start", "--nodes", str(self.kafka.nodes), "--port", str(self.kafka.port), *sets)
        return self

    def __exit__(self, *_):
        self.launch("stop")

    def remove(self):
        shutil.rmtree(self.dir, ignore_errors=True)


def move(direction, source, target):
    # Of several nodes of Kafka that stop together the last may be killed while it waits for a majority.
    recover = [] if os.path.exists(os.path.join(source, ".kafka_cleanshutdown")) else ["--recover"]
    done = subprocess.run([PROGRAM, "storage", direction, "--from", source, "--to", target, *recover], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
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


def described(bootstrap):
    """What is to be the same wherever the cluster runs."""
    def sorted_lines(*arguments):
        return sorted(re.sub(r"(?<=Configs: )\S+", lambda settings: ",".join(sorted(set(settings[0].split(",")) - {OUR_DEFAULT})), line.strip()) for line in tool(bootstrap, *arguments).splitlines() if line.strip())
    return {
        "topics": [re.sub(r"\s*(Leader|Isr|Elr|LastKnownElr): ?\S*", "", line) for line in sorted_lines("topics", "--describe", "--topic", "orders")],
        "ends": sorted_lines("get-offsets", "--topic", "orders"),
        "ACLs": sorted_lines("acls", "--list"),
        "users": sorted_lines("configs", "--describe", "--entity-type", "users"),
        "settings": sorted_lines("configs", "--describe", "--entity-type", "brokers", "--entity-default"),
        "billing": sorted(re.findall(r"^billing +orders +(\d+ +\d+ +\d+)", tool(bootstrap, "consumer-groups", "--describe", "--group", "billing"), re.M)),
    }


def same(bootstrap, before, when):
    for what, now in described(bootstrap).items():
        equal(now, before[what], "%s after the %s" % (what, when))


def there_and_back(nodes):
    half = RECORDS // 2
    with Kafka(nodes, SECURITY) as kafka:
        ours = Ours(kafka)
        try:
            kafka.start()
            fill(kafka.bootstrap, nodes)
            read = bill(kafka.bootstrap, half)
            before = described(kafka.bootstrap)
            kafka.stop()

            for node in range(1, nodes + 1):
                move("import", kafka.data(node), ours.data(node))
            with ours:
                same(kafka.bootstrap, before, "import")
                read |= bill(kafka.bootstrap, half)
                write(kafka.bootstrap, RECORDS, RECORDS)
                after = described(kafka.bootstrap)

            for node in range(1, nodes + 1):
                shutil.rmtree(kafka.data(node))
                move("export", ours.data(node), kafka.data(node))
            kafka.start()
            same(kafka.bootstrap, after, "export")
            read |= bill(kafka.bootstrap, RECORDS)
            equal(len(read), 2 * RECORDS, "records that the group has read, each once")
        finally:
            ours.remove()
    return "%d records" % (2 * RECORDS)


for count in (1, 3):
    check("from Apache Kafka and back, %d node%s" % (count, "s"[:count - 1]), there_and_back, count)
