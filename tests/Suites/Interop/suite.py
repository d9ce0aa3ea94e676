#!/usr/bin/python3
"""Runs the client programs of this directory against a broker or a cluster and prints a line for each check they report (checks.py tells how).
Started by `run`, which has installed the clients."""
import argparse, concurrent.futures, json, os, subprocess, sys, threading, time

from kafka_release import LATEST, PREVIOUS, SCRIPTS, VARIABLES, KafkaRelease
from secured import LIBRDKAFKA, built

here = os.path.dirname(os.path.realpath(__file__))
HARNESS = os.path.join(here, "..", "..", "Harness")
COLUMNS = "%-20s %-42s %-8s %7.2f s  %s"
PYTHON = "/usr/bin/python3"  # Debian's own: its modules are not seen by other Pythons
ALONE = "kafka-features"  # Before the others: a Java producer reads the level of transactions anew while it commits, and sends what is left in the other protocol; its transaction is lost.
REPEATED = ("kafka-tools", "java", "kafka-migration")  # The whole run repeats these with the previous Kafka.
REPLACED = ("kafka-directory", "kafka-telemetry")  # The short run has these only with the previous Kafka.


def default_names(a: argparse.Namespace, names: list[str]) -> list[str]:
    if a.kafka_version == PREVIOUS:
        return names
    if a.short:
        return [f"{name}-{PREVIOUS}" if name in REPLACED else name for name in names]
    return names + [f"{name}-{PREVIOUS}" for name in REPEATED]


def clients(a, kafka):
    """-> {name: (command, reason why it is skipped or None)}"""
    def program(name):
        return os.path.join(here, "clients", name)
    whole = "only in the whole run" if a.short else None
    absent = None if kafka.exists else f"Kafka {kafka.version} was not found; set {VARIABLES[kafka.version]}"
    too_old = None if kafka.version == LATEST else f"only with Kafka {LATEST}"
    return {
        "kafka-features": ([PYTHON, program("kafka_tools.py"), "features"], absent or too_old),
        "kafka-tools": ([PYTHON, program("kafka_tools.py")], absent),
        "kafka-beside": ([PYTHON, program("kafka_beside.py")], absent or too_old),
        "kafka-shares": ([PYTHON, program("kafka_shares.py")], absent),
        "kafka-streams-groups": ([PYTHON, program("kafka_streams.py")], absent),
        "kafka-streams": ([PYTHON, program("kafka_streams_app.py")], absent or too_old or whole),
        "kafka-telemetry": ([PYTHON, program("kafka_telemetry.py")], absent),
        "kafka-directory": ([PYTHON, program("kafka_directory.py")], absent),
        "kafka-migration": ([PYTHON, program("kafka_migration.py")], absent or whole),
        "kafka-connect": ([PYTHON, program("kafka_connect.py")], absent),
        "java": ([*kafka.java(), program("JavaClient.java")], absent),
        "kafka-python": ([PYTHON, program("kafka_python.py")], None),
        "confluent-python": ([PYTHON, program("confluent_python.py")], None),
        "confluent-dotnet": (["dotnet", built("ConfluentDotnet")], None),
        "streams": (["dotnet", built("WordCount")], None),
        "frameworks": (["dotnet", built("Frameworks")], None),  # with nodes of its own
        "actorbroker": (["dotnet", built("ActorBrokerClient")], None),
        "kafkajs": (["node", program("kafkajs.js")], None),
        "steering": ([PYTHON, program("steering/steering.py"), *(["--short"] if a.short else [])], None),
        "kcat": ([PYTHON, program("kcat.py")], None),
        "logins": ([PYTHON, program("logins.py")], None),
        "kafka-security": ([PYTHON, program("kafka_security.py")], absent or whole),
        "migration": ([PYTHON, program("migration.py")], whole),
        "rollover": ([PYTHON, program("rollover.py")], whole),
        "kerberos": ([PYTHON, program("kerberos.py")], whole),
    }


class Report:
    """Collects results and prints them as they come, whole lines only."""

    def __init__(self, as_json):
        self.results, self.as_json, self.lock = [], as_json, threading.Lock()

    def add(self, client, check, result, seconds=0.0, detail=""):
        with self.lock:
            self.results.append(dict(client=client, check=check, result=result, seconds=seconds, detail=detail))
            if not self.as_json:
                print((COLUMNS % (client, check, result, seconds, detail)).rstrip(), flush=True)

    def count(self, result):
        return sum(r["result"] == result for r in self.results)

    def close(self):
        if self.as_json:
            print(json.dumps(self.results, indent=1))
        else:
            skipped = self.count("skipped")
            print("%d passed, %d failed" % (self.count("passed"), self.count("failed")) + (", %d skipped" % skipped if skipped else ""))
        return 1 if self.count("failed") or not self.count("passed") else 0


def run_client(name, command, kafka, a, report):
    run = a.run if kafka.version == LATEST else "p" + a.run[1:]  # A repeated client needs new topics and groups.
    env = dict(os.environ, INTEROP_BOOTSTRAP=a.bootstrap, INTEROP_RUN=run, INTEROP_REPLICATION=str(a.replication), INTEROP_RECORDS=str(200 if a.short else 2000), INTEROP_DATA_DIR=a.data_dir,
               INTEROP_KAFKA=SCRIPTS, KAFKA_HOME=kafka.home, INTEROP_KAFKA_VERSION=kafka.version,
               PYTHONPATH=os.pathsep.join((here, HARNESS)), PYTHONDONTWRITEBYTECODE="1", NODE_PATH=os.path.join(a.out, "node_modules"), KAFKA_TIER="1")
    if "INTEROP_SECURITY" in os.environ:
        env["LD_PRELOAD"] = LIBRDKAFKA
    log = os.path.join(a.out, name + ".log")
    started, lines = time.monotonic(), 0
    with open(log, "w") as err:
        process = subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=err, text=True)
        timer = threading.Timer(a.timeout, process.kill)
        timer.start()
        for line in process.stdout:
            try:
                r = json.loads(line)
                report.add(name, r["check"], r["result"], r["seconds"], r["detail"])
                lines += 1
            except (ValueError, KeyError, TypeError):
                err.write(line)
        code = process.wait()
        timer.cancel()
    if code or not lines:
        seconds = time.monotonic() - started
        why = "stopped after %d s" % a.timeout if seconds >= a.timeout else "exit code %d" % code
        report.add(name, "runs to its end", "failed", seconds, why + "; see " + log)


def main():
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--bootstrap", required=True)
    p.add_argument("--data-dir", default="")
    p.add_argument("--out", required=True)
    p.add_argument("--replication", type=int, default=1)
    p.add_argument("--peers", required=True)
    p.add_argument("--kafka-version", choices=VARIABLES, default=LATEST)
    p.add_argument("--only", default="")
    p.add_argument("--jobs", type=int, default=2)
    p.add_argument("--timeout", type=int, default=1800)
    p.add_argument("--short", action="store_true")
    p.add_argument("--json", action="store_true")
    a = p.parse_args()
    a.run = "i%x" % int(time.time())
    selected, previous = KafkaRelease.find(a.kafka_version, a.peers), KafkaRelease.find(PREVIOUS, a.peers)
    known, report = clients(a, selected), Report(a.json)
    chosen = a.only.split(",") if a.only else default_names(a, list(known))
    if unknown := [n for n in chosen if n.removesuffix(f"-{PREVIOUS}") not in known]:
        p.error("unknown client %s; there are %s" % (", ".join(unknown), ", ".join(known)))
    with concurrent.futures.ThreadPoolExecutor(a.jobs) as pool:
        pending = []
        for name in chosen:
            kafka = selected if name in known else previous
            command, reason = clients(a, kafka)[name.removesuffix(f"-{PREVIOUS}")]
            if reason:
                report.add(name, "all checks", "skipped", detail=reason)
            elif name == ALONE:
                run_client(name, command, kafka, a, report)
            else:
                pending.append(pool.submit(run_client, name, command, kafka, a, report))
        for p in pending:
            p.result()
    sys.exit(report.close())


main()
