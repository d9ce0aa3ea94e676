#!/usr/bin/python3
"""Each of Kafka's command-line tools is given the same commands against three nodes of ours and three of Apache Kafka, and has to print the same and to end with the same code.

Compared are lines in any order, without what differs from one cluster to the next: ids, times, ports and directories. What differs on purpose stands in docs/reference/kafka-tools.md, from where it is read. Both clusters are started here."""
import concurrent.futures, glob, json, os, re, shlex, shutil, subprocess, sys, tempfile, time

from confluent_kafka import Consumer, Producer

from checks import RECORDS, await_condition, check, expect
from free_port import free_port
from launcher import Launcher
from tools import Tools

HERE = os.path.dirname(os.path.realpath(__file__))
ROOT = os.path.realpath(os.path.join(HERE, "..", "..", "..", ".."))
KAFKA = os.environ["INTEROP_KAFKA"]
MEANT = os.path.join(ROOT, "docs", "reference", "kafka-tools.md")
SETTINGS = ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS", "auto.create.topics.enable=false"]
SETTINGS.append("default.replication.factor=1")  # Kafka's default; three new brokers of ours would use 3.
PATIENCE = ["akka.cluster.failure-detector.acceptable-heartbeat-pause=9s"]  # Kafka's: a node that stalls on a busy machine shall not be missing from one of the two answers.
LOCAL = {"dump-log", "storage"}  # Tools that ask no cluster.
READS = re.compile(r"--list|--describe|--status|--replication|--members|--verify|^get-offsets|^log-dirs|^broker-api-versions|^\S+ (list|describe|find)")
MEASURES = {"producer-perf-test", "consumer-perf-test", "e2e-latency", "verifiable-producer", "verifiable-consumer", "verifiable-share-consumer", "transactions", "metadata-quorum"}  # Their numbers are of the moment.
ENDLESS = {"replica-verification": re.compile("max lag is 0 for partition")}  # Tools that go on until they are stopped, with what they have to say before.
SETTLE_SECONDS = 15
TOOL_SECONDS = 60
SLOW = {"verifiable-share-consumer", "replica-verification"}  # Not in the short run.
NORMAL = [
    (re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"), "<uuid>"),
    (re.compile(r"(?<![\w-])(?=[\w-]*[A-Z])(?=[\w-]*[a-z])[\w-]{22}(?![\w-])"), "<id>"),
    (re.compile(r"\b1[0-9]{12}\b"), "<time>"),
    (re.compile(r"\b20\d\d-\d\d-\d\d[T ]\d\d:\d\d:\d\d([.:,]\d+)?Z?"), "<time>"),
    (re.compile(r"<port \d>\s+\(\d\)"), "<a node>"),  # coordinators
    (re.compile(r"(console-consumer-|crc: |producerId: |\"producerId\":|Epoch: )\d+"), r"\1<number>"),
    (re.compile(r"(?<=Isr: )[\d,]+"), lambda ids: ",".join(sorted(ids[0].split(",")))),
    (re.compile(r"\s+"), " "),
]
NUMBER = (re.compile(r"\d[\d.:]*"), "<number>")


class Cluster(Launcher):
    """Three nodes, and a process in which Kafka's tools run against them."""

    def __init__(self, name, launcher, port, settings, env=None):
        super().__init__(tempfile.mkdtemp(prefix="beside-%s." % name), port, 3, settings, script=launcher, env=env)
        self.name, self.clients, self.tools = name, [], Tools()

    def start(self):
        super().start()
        await_condition(lambda: self.run("metadata-quorum describe --replication")[1].count("Follower") == 2, self.name + " has three controllers", seconds=120)
        await_condition(lambda: self.run("broker-api-versions")[1].count("(id: ") == 3, self.name + " has three brokers", seconds=120)

    def run(self, command):
        """-> (exit code, lines); the command's text may go on after <<< with what the tool reads"""
        line, _, text = command.partition(" <<< ")
        tool, *arguments = shlex.split(line)
        if tool in ENDLESS:
            return self.run_until(ENDLESS[tool], tool, arguments)
        servers = [] if tool in LOCAL else ["--bootstrap-server", self.bootstrap]
        arguments = [self.place(argument) for argument in arguments]
        arguments = arguments + servers if tool == "cluster" else servers + arguments
        return self.tools.call(tool, arguments, text, TOOL_SECONDS)

    def run_until(self, said, tool, arguments):
        with subprocess.Popen([KAFKA + "/tool", tool, "--broker-list", self.bootstrap, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            lines = []
            for line in process.stdout:
                lines.append(line)
                if found := said.search(line):
                    process.kill()
                    return 0, found[0]
        return process.returncode, "".join(lines)

    def place(self, argument):
        """{data} is the first node's log directory, and a pattern below it all files that fit. JSON, and what follows file:, is put into a file."""
        argument = argument.replace("{data}", os.path.join(self.dir, "data-1"))
        if argument.startswith(("{", "file:")):
            path = os.path.join(self.dir, "argument")
            with open(path, "w") as file:
                file.write(argument.removeprefix("file:").replace(";", "\n"))
            return path
        return ",".join(sorted(path for path in glob.glob(argument) if os.path.getsize(path))) if argument.startswith(self.dir) and "*" in argument else argument

    def normal(self, command, output):
        """The lines without what is only this cluster's, in order."""
        for i in range(3):
            output = re.sub(r"\b%d\b" % (self.port + i), "<port %d>" % (i + 1), re.sub(r"\b%d\b" % (self.port + 101 + i), "<controller's port %d>" % (i + 1), output))
        output = output.replace(self.dir, "<dir>")
        tool = command.split()[0]
        measures = tool in MEASURES or "/__" in command  # Coordinators write as much as they have to.
        lines = []
        for line in output.splitlines():
            for one in json.dumps(json.loads(line), indent=0).splitlines() if tool == "log-dirs" and line.startswith("{") else [line]:
                for pattern, text in NORMAL + ([NUMBER] if measures else []):
                    one = pattern.sub(text, one)
                lines.append(one.strip(" ,"))
        return sorted(filter(None, set(lines) if measures else lines))

    def stop(self):
        for client in self.clients:
            client.close() if isinstance(client, Consumer) else None
        self.tools.stop()
        super().stop()
        for log in glob.glob(os.path.join(self.dir, "*.log")):
            shutil.copy(log, os.path.join(ROOT, "artifacts", "interop", f"beside-{self.name}-{os.path.basename(log)}"))
        shutil.rmtree(self.dir, ignore_errors=True)


def meant():
    """Rows of the table in the documentation: (which commands, which lines), as regular expressions."""
    with open(MEANT) as file:
        return [tuple(re.compile(cell.replace("\\|", "|")) for cell in row) for row in re.findall(r"^\| `(.+?)` \| `(.+?)` \| ", file.read(), re.M)]


# Placements are given, since both choose the first replica by chance.
COMMANDS = {
    "topics": [
        "topics --create --topic orders --replica-assignment 1:2:3,2:3:1,3:1:2 --config retention.ms=3600000 --config cleanup.policy=delete",
        "topics --create --topic payments --replica-assignment 2:3 --config min.insync.replicas=2",
        "topics --create --topic grown --replica-assignment 2:3",
        "topics --create --topic state --replica-assignment 3:1:2 --config cleanup.policy=compact",
        "topics --create --topic orders --partitions 1",
        "topics --create --topic orders --if-not-exists",
        "topics --create --topic a.b --partitions 1 --replication-factor 9",
        "topics --create --topic no/name --partitions 1",
        "topics --create --topic wrong --partitions 1 --config no.such.config=1",
        "topics --create --topic wrong --partitions 1 --config retention.ms=soon",
        "topics --create --topic wrong --replica-assignment 1:7",
        "topics --list",
        "topics --describe",
        "topics --describe --topic orders --exclude-internal",
        "topics --describe --topics-with-overrides",
        "topics --describe --under-replicated-partitions",
        "topics --describe --unavailable-partitions",
        "topics --describe --at-min-isr-partitions",
        "topics --describe --topic nowhere",
        "topics --alter --topic grown --partitions 2 --replica-assignment 2:3,3:1",
        "topics --alter --topic grown --partitions 1",
        "topics --describe --topic grown",
        "topics --delete --topic nowhere",
        "topics --list --topic o.*",
    ],
    "configs": [
        "configs --alter --entity-type topics --entity-name orders --add-config max.message.bytes=2000000,cleanup.policy=[compact,delete]",
        "configs --alter --entity-type topics --entity-name orders --delete-config retention.ms",
        "configs --alter --entity-type topics --entity-name orders --add-config retention.ms=soon",
        "configs --alter --entity-type topics --entity-name nowhere --add-config retention.ms=1",
        "configs --describe --entity-type topics --entity-name orders",
        "configs --describe --entity-type topics --entity-name orders --all",
        "configs --describe --entity-type topics",
        "configs --alter --entity-type brokers --entity-name 2 --add-config log.cleaner.io.max.bytes.per.second=10485760",
        "configs --alter --entity-type brokers --entity-default --add-config log.retention.ms=86400000",
        "configs --alter --entity-type brokers --entity-name 2 --add-config node.id=7",
        "configs --describe --entity-type brokers --entity-name 2",
        "configs --describe --entity-type brokers --entity-default",
        "configs --describe --entity-type brokers --entity-name 2 --all",
        "configs --alter --entity-type brokers --entity-default --delete-config log.retention.ms",
        "configs --alter --entity-type brokers --entity-name 2 --delete-config log.cleaner.io.max.bytes.per.second",
        "configs --alter --entity-type users --entity-name ann --add-config producer_byte_rate=1048576,consumer_byte_rate=2097152",
        "configs --alter --entity-type users --entity-name ann --add-config SCRAM-SHA-256=[iterations=8192,password=secret]",
        "configs --alter --entity-type users --entity-default --entity-type clients --entity-default --add-config request_percentage=50",
        "configs --alter --entity-type clients --entity-name web --add-config no_such_quota=1",
        "configs --alter --entity-type ips --entity-name 10.0.0.1 --add-config connection_creation_rate=20",
        "configs --describe --entity-type users",
        "configs --describe --entity-type users --entity-name ann",
        "configs --describe --entity-type users --entity-type clients",
        "configs --describe --entity-type ips",
        "configs --alter --entity-type users --entity-name ann --delete-config SCRAM-SHA-256",
        "configs --alter --entity-type groups --entity-name readers --add-config consumer.session.timeout.ms=50000",
        "configs --describe --entity-type groups --entity-name readers",
        "configs --describe --entity-type groups --entity-name readers --all",
    ],
    "client-metrics": [
        "client-metrics --alter --name slow --metrics org.apache.kafka.producer. --interval 30000 --match client_software_name=apache-kafka-java",
        "client-metrics --alter --name slow --interval 5",
        "client-metrics --list",
        "client-metrics --describe --name slow",
        "client-metrics --describe",
        "client-metrics --delete --name slow",
        "client-metrics --describe",
    ],
    "acls": [
        "acls --add --allow-principal User:ann --operation Read --operation Describe --topic orders",
        "acls --add --producer --allow-principal User:bob --topic pay --resource-pattern-type prefixed",
        "acls --add --consumer --allow-principal User:bob --topic orders --group readers",
        "acls --add --deny-principal User:eve --deny-host 10.0.0.1 --operation All --cluster",
        "acls --add --allow-principal ann --operation Read --topic orders",
        "acls --list",
        "acls --list --principal User:bob",
        "acls --list --topic orders --resource-pattern-type match",
        "acls --remove --force --allow-principal User:ann --operation Read --topic orders",
        "acls --remove --force --topic nowhere",
        "acls --list --topic orders",
    ],
    "console-producer": [
        "console-producer --topic orders --reader-property parse.key=true --reader-property key.separator=| --sync --timeout 0 <<< " + "".join("key-%d|value-%d\n" % (i, i) for i in range(30)),
        # Each in a batch of its own: the time between two records would change the size of one.
        "console-producer --topic state --reader-property parse.key=true --reader-property parse.headers=true --compression-codec zstd <<< source:web\tkey\tone\n",
        "console-producer --topic state --reader-property parse.key=true --reader-property parse.headers=true --compression-codec zstd <<< source:web\tkey\ttwo\n",
        "console-producer --topic payments --batch-size 1 --request-required-acks all <<< 1\n2\n3\n",
        "console-producer --topic payments --reader-property parse.key=true <<< without-a-key\n",
    ],
    "console-consumer": [
        "console-consumer --topic orders --from-beginning --max-messages 30 --timeout-ms 30000 --formatter-property print.key=true --formatter-property print.partition=true --formatter-property print.offset=true",
        "console-consumer --topic state --partition 0 --offset 1 --max-messages 1 --timeout-ms 30000 --formatter-property print.headers=true --formatter-property print.key=true --formatter-property print.timestamp=true",
        "console-consumer --topic orders --from-beginning --max-messages 30 --timeout-ms 30000 --group readers",
        "console-consumer --topic payments --from-beginning --max-messages 3 --timeout-ms 30000 --group payers --command-property group.protocol=consumer",
    ],
    "consumer-groups": [
        "consumer-groups --list",
        "consumer-groups --list --state --type",
        "consumer-groups --describe --group readers",
        "consumer-groups --describe --group payers",
        "consumer-groups --describe --group payers --state",
        "consumer-groups --describe --all-groups --members --verbose",
        "consumer-groups --describe --all-groups --state",
        "consumer-groups --reset-offsets --group readers --topic orders:1 --to-offset 3 --dry-run",
        "consumer-groups --reset-offsets --group readers --topic orders --to-earliest --execute",
        "consumer-groups --reset-offsets --group readers --topic orders --shift-by 1000 --execute",
        "consumer-groups --reset-offsets --group readers --all-topics --to-current --export --dry-run",
        "consumer-groups --reset-offsets --group fresh --topic orders:0 --to-latest --execute",
        "consumer-groups --delete-offsets --group readers --topic orders:0",
        "consumer-groups --delete-offsets --group readers --topic nowhere",
        "consumer-groups --describe --group readers --offsets",
        "consumer-groups --delete --group fresh",
        "consumer-groups --delete --group nobody",
        "consumer-groups --describe --group nobody",
    ],
    "groups": ["groups --list", "groups --list --consumer", "groups --list --group-type classic", "groups --list --share"],
    "get-offsets": [
        "get-offsets",
        "get-offsets --topic orders --time earliest",
        "get-offsets --topic orders --time max-timestamp",
        "get-offsets --topic-partitions orders:0-2,payments:0 --time latest",
        "get-offsets --topic orders --time 1000",
        "get-offsets --topic nowhere",
    ],
    "delete-records": [
        """delete-records --offset-json-file '{"version":1,"partitions":[{"topic":"orders","partition":0,"offset":2},{"topic":"orders","partition":1,"offset":-1}]}'""",
        """delete-records --offset-json-file '{"version":1,"partitions":[{"topic":"orders","partition":0,"offset":9999},{"topic":"state","partition":0,"offset":1}]}'""",
        "get-offsets --topic orders --time earliest",
    ],
    "log-dirs": ["log-dirs --describe --topic-list orders,state", "log-dirs --describe --broker-list 2 --topic-list payments", "log-dirs --describe --broker-list 7"],
    "reassign-partitions": [
        """reassign-partitions --generate --broker-list 1,2 --topics-to-move-json-file '{"version":1,"topics":[{"topic":"nowhere"}]}'""",
        """reassign-partitions --execute --throttle 50000000 --reassignment-json-file '{"version":1,"partitions":[{"topic":"payments","partition":0,"replicas":[3,1]}]}'""",
        """reassign-partitions --verify --reassignment-json-file '{"version":1,"partitions":[{"topic":"payments","partition":0,"replicas":[3,1]}]}'""",
        "reassign-partitions --list",
        """reassign-partitions --execute --reassignment-json-file '{"version":1,"partitions":[{"topic":"payments","partition":0,"replicas":[3,9]}]}'""",
        """reassign-partitions --cancel --reassignment-json-file '{"version":1,"partitions":[{"topic":"payments","partition":0,"replicas":[3,1]}]}'""",
        "topics --describe --topic payments",
        "configs --describe --entity-type topics --entity-name payments",
    ],
    "leader-election": [
        "leader-election --election-type preferred --topic payments --partition 0",
        "leader-election --election-type preferred --topic payments --partition 0",
        "leader-election --election-type preferred --topic nowhere --partition 0",
        "leader-election --election-type unclean --topic orders --partition 0",
        "topics --describe --topic payments",
    ],
    "features": [
        "features describe",
        "features version-mapping --release-version 4.2",
        "features feature-dependencies --feature transaction.version=2",
        "features upgrade --feature transaction.version=9",
        "features downgrade --feature share.version=0 --dry-run",
        "features downgrade --metadata 3.0",
    ],
    "cluster": ["cluster cluster-id", "cluster list-endpoints", "cluster unregister --id 9"],
    "metadata-quorum": ["metadata-quorum describe --replication", "metadata-quorum describe --status"],
    "broker-api-versions": ["broker-api-versions"],
    "delegation-tokens": ["delegation-tokens --create --max-life-time-period -1", "delegation-tokens --describe", "delegation-tokens --expire --expiry-time-period -1 --hmac c2VjcmV0"],
    "transactions": [
        "transactions list",
        "transactions describe --transactional-id open",
        "transactions describe --transactional-id nobody",
        "transactions describe-producers --topic orders --partition 2",
        "transactions find-hanging --broker-id 1",
        "transactions find-hanging --topic orders",
        "transactions abort --topic orders --partition 2 --start-offset 9999",
        "transactions forceTerminateTransaction --transactionalId open",
        "transactions list --state CompleteAbort",
    ],
    "console-share-consumer": [
        "configs --alter --entity-type groups --entity-name sharers --add-config share.auto.offset.reset=earliest",
        "console-share-consumer --topic state --group sharers --max-messages 2 --timeout-ms 30000 --formatter-property print.delivery=true --formatter-property print.key=true",
    ],
    "share-groups": [
        "share-groups --list",
        "share-groups --describe --group sharers",
        "share-groups --describe --group sharers --state",
        "share-groups --describe --group sharers --members",
        "share-groups --reset-offsets --group sharers --topic state --to-earliest --execute",
        "share-groups --delete-offsets --group sharers --topic state",
        "share-groups --describe --group sharers",
        "share-groups --delete --group sharers",
        "share-groups --delete --group readers",
    ],
    "producer-perf-test": ["producer-perf-test --topic payments --num-records 100 --record-size 100 --throughput -1 --command-property acks=all"],
    "consumer-perf-test": ["consumer-perf-test --topic payments --num-records 100 --timeout 30000"],
    "e2e-latency": ["e2e-latency --topic payments --num-records 20 --producer-acks all --record-size 20"],
    "verifiable-consumer": ["verifiable-consumer --topic state --group-id verified --max-messages 2 --reset-policy earliest"],
    "verifiable-share-consumer": ["verifiable-share-consumer --topic state --group-id verified-shares --max-messages 2 --offset-reset-strategy earliest"],
    "replica-verification": ["replica-verification --topics-include orders --report-interval-ms 200"],
    "jmx": ["jmx --help"],
    "storage": [
        "storage info --config 'file:process.roles=broker,controller;node.id=1;controller.quorum.voters=1@localhost:1;controller.listener.names=C;listeners=C://:1,PLAINTEXT://:2;listener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT;log.dirs={data}'",
        "storage random-uuid",
        "storage version-mapping --release-version 4.2",
    ],
    "dump-log": [
        "dump-log --files {data}/orders-0/00000000000000000000.log --deep-iteration --print-data-log",
        "dump-log --files {data}/state-0/00000000000000000000.log --print-data-log",
        "dump-log --files {data}/__consumer_offsets-*/*.log --offsets-decoder --skip-record-metadata",
        "dump-log --files {data}/__transaction_state-*/*.log --transaction-log-decoder --skip-record-metadata",
        "dump-log --files {data}/__share_group_state-*/*.log --share-group-state-decoder --skip-record-metadata",
    ],
    "verifiable-producer": ["verifiable-producer --topic payments --max-messages 5 --acks -1 --value-prefix 3"],  # Last: it may still have something to say when it has ended.
}


def open_transaction(cluster):
    """A producer in a transaction with one record, which the tools find and end."""
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "open"})
    producer.init_transactions(45)
    producer.begin_transaction()
    producer.produce("orders", "open", "key", 2)
    expect(producer.flush(45) == 0, "the transaction's record is not delivered")
    cluster.clients.append(producer)


BEFORE = {"transactions": open_transaction}


def difference(ours, theirs, rows):
    """Lines that only one of them has, without those that are meant."""
    left = [("here ", line) for line in minus(ours, theirs)] + [("Kafka", line) for line in minus(theirs, ours)]
    return [side + " " + line for side, line in left if not any(row.search(line) for row in rows)]


def minus(lines, others):
    others = list(others)
    return [line for line in lines if line not in others or others.remove(line)]


def compare(tool, clusters, both, table, used):
    if tool in BEFORE:
        list(both.map(BEFORE[tool], clusters))
    problems = []
    for command in COMMANDS[tool]:
        rows = [row for row in table if row[0].search(command)]
        started = time.monotonic()
        while True:
            answers = [(code, cluster.normal(command, output)) for cluster, (code, output) in zip(clusters, both.map(lambda cluster: cluster.run(command), clusters))]
            (our_code, ours), (their_code, theirs) = answers
            found = difference(["exit code %s" % our_code, *ours], ["exit code %s" % their_code, *theirs], [line for _, line in rows])
            moves = any("still in progress" in line for line in ours + theirs)
            if not (found or moves) or not READS.search(command) or time.monotonic() > started + SETTLE_SECONDS:
                break
            time.sleep(0.2)  # What was changed is known to all nodes a moment later, in both clusters.
        print("%.1f s $ %s" % (time.monotonic() - started, command.partition(" <<< ")[0]), *found, sep="\n  ", file=sys.stderr, flush=True)
        used.update(row for row in rows if any(row[1].search(line) for line in minus(ours, theirs) + minus(theirs, ours) + ["exit code %s" % our_code] * (our_code != their_code)))
        problems += [command.partition(" <<< ")[0] + ": " + found[0]] if found else []
    expect(not problems, "%d of %d commands differ: %s" % (len(problems), len(COMMANDS[tool]), " ; ".join(problems)))
    return "%d commands" % len(COMMANDS[tool])


def main():
    port = free_port(*(first + node for first in (0, 10, 101, 111, 201) for node in range(3)))
    launcher = os.path.join(ROOT, "deploy", "local-cluster")
    clusters = [Cluster("ours", launcher, port, SETTINGS + PATIENCE), Cluster("kafka", os.path.join(KAFKA, "cluster"), port + 10, SETTINGS, dict(os.environ, KAFKA_HEAP="-Xms256m -Xmx512m"))]
    table, used = meant(), set()
    with concurrent.futures.ThreadPoolExecutor(2) as both:
        try:
            if check("two clusters", lambda: list(both.map(Cluster.start, clusters)) and None):
                for tool in [tool for tool in COMMANDS if RECORDS > 200 or tool not in SLOW]:
                    check(tool, compare, tool, clusters, both, table, used)
                check("all tools", lambda: expect(set(COMMANDS) == set(Tools.CLASSES), "not compared: %s" % (set(Tools.CLASSES) - set(COMMANDS))))
                check("all differences are still there", lambda: expect(not set(table) - used, "not needed: %s" % [(a.pattern, b.pattern) for a, b in set(table) - used]))
        finally:
            list(both.map(Cluster.stop, clusters))


main()
