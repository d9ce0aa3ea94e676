"""The checks of tests/Suites/Metrics/run."""
import argparse
import json
import os
import random
import re
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

HERE = os.path.dirname(os.path.realpath(__file__))
ROOT = os.path.realpath(os.path.join(HERE, "..", "..", ".."))
sys.path.insert(0, os.path.join(ROOT, "tests", "Harness"))
from launcher import Launcher

SETTINGS = ["actorbroker.metrics.listener=127.0.0.1:{port+400}"]
RULES = os.path.join(ROOT, "deploy", "prometheus", "alerts.yml")
DASHBOARDS = os.path.join(ROOT, "deploy", "grafana", "dashboards")
PROGRAM = os.environ.get("ACTORBROKER", os.path.join(ROOT, "artifacts", "actorbroker", "actorbroker"))
DEADLINE_S = 90
# Speak when a node is killed. Here they wait a second and not minutes.
OF_A_LOST_NODE = ("NodeDown", "PartitionsLackReplicas")
# The panels of Grafana's dashboard 721, as it asks for them.
DASHBOARD_721 = {
    "CPU Usage": 'rate(process_cpu_seconds_total{job="kafka"}[1m])',
    "JVM Memory Used": 'sum without(area)(jvm_memory_bytes_used{job="kafka"})',
    "Time spent in GC": 'sum without(gc)(rate(jvm_gc_collection_seconds_sum{job="kafka"}[5m]))',
    "Messages In Per Topic": 'sum without(instance)(rate(kafka_server_brokertopicmetrics_messagesin_total{job="kafka",topic!=""}[5m]))',
    "Bytes In Per Topic": 'sum without(instance)(rate(kafka_server_brokertopicmetrics_bytesin_total{job="kafka",topic!=""}[5m]))',
    "Bytes Out Per Topic": 'sum without(instance)(rate(kafka_server_brokertopicmetrics_bytesout_total{job="kafka",topic!=""}[5m]))',
}


class Suite:
    def __init__(self, work, prometheus):
        self.work, self.prometheus = work, prometheus
        self.passed = self.failed = 0
        self.port = random.randrange(12000, 24000)
        self.api = f"http://127.0.0.1:{self.port + 500}"

    def check(self, name, holds, details=""):
        self.passed, self.failed = self.passed + bool(holds), self.failed + (not holds)
        print(f"{name:60} {'ok' if holds else 'failed  ' + str(details)}", flush=True)

    def eventually(self, name, condition):
        """What others bring about; says nothing about how fast."""
        deadline, last = time.monotonic() + DEADLINE_S, None
        while time.monotonic() < deadline:
            try:
                last = condition()
                if last:
                    break
            except (OSError, ValueError) as error:
                last = error
                if isinstance(error, urllib.error.HTTPError) and error.code == 400:
                    last = error.read()
                    break
            time.sleep(0.2)
        self.check(name, last and not isinstance(last, (Exception, bytes)), last)

    def query(self, expression):
        with urllib.request.urlopen(f"{self.api}/api/v1/query?query={urllib.parse.quote(expression)}", timeout=10) as answer:
            return json.load(answer)["data"]["result"]

    def firing(self):
        return {alert["metric"]["alertname"] for alert in self.query('ALERTS{alertstate="firing"}')}

    def run(self, *arguments, **options):
        return subprocess.run([PROGRAM, *arguments], check=True, stdout=subprocess.DEVNULL, **options)

    def rules(self):
        tool = os.path.join(os.path.dirname(self.prometheus), "promtool")
        cases = os.path.join(self.work, "cases.json")
        made = subprocess.run([sys.executable, os.path.join(HERE, "cases.py"), RULES, cases], capture_output=True, text=True, check=False)
        self.check("each rule has a case", made.returncode == 0, made.stderr)
        if made.returncode == 0:
            tried = subprocess.run([tool, "test", "rules", cases], capture_output=True, text=True, check=False)
            self.check("each rule speaks in its case, and only there", tried.returncode == 0, tried.stdout + tried.stderr)
        known = subprocess.run([tool, "check", "config", os.path.join(ROOT, "deploy", "prometheus", "prometheus.yml")], capture_output=True, text=True, check=False)
        self.check("deploy/prometheus/prometheus.yml is one for Prometheus", known.returncode == 0, known.stdout + known.stderr)

    def start_prometheus(self, nodes):
        with open(RULES, encoding="utf-8") as file:
            text = file.read()
        text = text.replace("lag_seconds) > 60", "lag_seconds) > 3")
        for name in (*OF_A_LOST_NODE, "MirrorLagHigh", "MirrorPartitionsStopped"):
            text = re.sub(rf"(alert: {name}\n.*\n\s+for:) \w+", r"\1 1s", text)
        with open(os.path.join(self.work, "alerts.yml"), "w", encoding="utf-8") as file:
            file.write(text)
        targets = [f"127.0.0.1:{node['port'] + 400}" for node in nodes]
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "kafka", "static_configs": [{"targets": targets}]}],
        }
        with open(os.path.join(self.work, "prometheus.yml"), "w", encoding="utf-8") as file:
            json.dump(config, file)
        with open(os.path.join(self.work, "prometheus.log"), "w", encoding="utf-8") as log:
            return subprocess.Popen(
                [self.prometheus, f"--config.file={self.work}/prometheus.yml", f"--storage.tsdb.path={self.work}/tsdb", f"--web.listen-address={self.api[7:]}"], stdout=log, stderr=log)

    def produce(self, bootstrap, stop):
        """Small batches until the end; a node may be away."""
        lines = "\n".join(f"record {i}" for i in range(1000)) + "\n"
        while not stop.is_set():
            subprocess.run([PROGRAM, "produce", "--bootstrap-server", bootstrap, "--topic", "load"], input=lines, text=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
            stop.wait(0.5)

    def watched(self):
        cluster = Launcher(self.work, self.port, 3, SETTINGS)
        cluster.start()
        prometheus = self.start_prometheus(cluster.processes)
        bootstrap, stop = cluster.bootstrap, threading.Event()
        load = threading.Thread(target=self.produce, args=(bootstrap, stop))
        try:
            self.eventually("Prometheus scrapes three nodes", lambda: len(self.query('up{job="kafka"} == 1')) == 3)
            self.eventually("three brokers are active", lambda: self.query("min(kafka_controller_kafkacontroller_activebrokercount) == 3"))
            self.run("topics", "--bootstrap-server", bootstrap, "--create", "--topic", "load", "--partitions", "3", "--replication-factor", "3")
            load.start()
            self.eventually("records are counted by topic", lambda: self.query('sum(rate(kafka_server_brokertopicmetrics_messagesin_total{topic="load"}[10s])) > 0'))
            self.run("consume", "--bootstrap-server", bootstrap, "--topic", "load", "--from-beginning", "--max-messages", "100")
            self.eventually("requests are counted with their phases", lambda: self.query('kafka_network_requestmetrics_remotetimems{request="Produce",quantile="0.99"} > 0'))
            for panel, expression in DASHBOARD_721.items():
                self.eventually(f"dashboard 721, {panel}", lambda asked=expression: self.query(asked))
            self.dashboards()
            self.eventually("one node is the controller", lambda: self.query("sum(kafka_controller_kafkacontroller_activecontrollercount) == 1"))
            self.eventually("no alert while all is well", lambda: not self.firing())
            cluster.kill(3)
            for name in OF_A_LOST_NODE:
                self.eventually(f"{name} when a node is killed", lambda asked=name: asked in self.firing())
            self.eventually("the others tell how long the failover took", lambda: self.query("sum(actorbroker_failover_commit_count) > 0 and sum(actorbroker_failover_takeover_count) > 0"))
            cluster.restart(3)
            self.eventually("no alert when it is back", lambda: not self.firing() and len(self.query('up{job="kafka"} == 1')) == 3)
            stop.set()
            self.mirroring(bootstrap)
        finally:
            stop.set()
            if load.ident:
                load.join()
            prometheus.terminate()
            prometheus.wait()
            cluster.stop()

    def mirroring(self, bootstrap):
        """A link's source is killed, comes back, and deletes the mirrored topic."""
        source = Launcher(os.path.join(self.work, "source"), self.port + 20, settings=SETTINGS)
        source.start()
        ready = f"http://127.0.0.1:{source.port + 400}/health/ready"
        topic = ("topics", "--bootstrap-server", source.bootstrap, "--topic", "mirrored")
        try:
            self.eventually("a link's source is ready", lambda: urllib.request.urlopen(ready, timeout=10).status == 200)
            self.run(*topic, "--create")
            self.run("links", "--bootstrap-server", bootstrap, "--create", "--link", "east", "--source", source.bootstrap,
                     "--topics", "mirrored")
            self.eventually("the link has a partition", lambda: self.query('actorbroker_mirroring_partitions{link="east"} > 0'))
            source.kill()
            self.eventually("MirrorLagHigh when the source is killed", lambda: "MirrorLagHigh" in self.firing())
            source.restart()
            self.eventually("no link alert when it is back", lambda: not self.firing() & {"MirrorLagHigh", "MirrorPartitionsStopped"})
            self.run(*topic, "--delete")
            self.eventually("MirrorPartitionsStopped when its topic is deleted", lambda: "MirrorPartitionsStopped" in self.firing())
        finally:
            source.stop()

    def dashboards(self):
        """Each question of the dashboards is one that Prometheus understands."""
        wrong = []
        variables = {"$job": "kafka", "$instance": ".*", "$topic": ".+", "$group": ".+", "$__rate_interval": "10s"}
        for name in sorted(os.listdir(DASHBOARDS)):
            with open(os.path.join(DASHBOARDS, name), encoding="utf-8") as file:
                expressions = [target["expr"] for panel in json.load(file)["panels"] for target in panel.get("targets", [])]
            for expression in expressions:
                for variable, value in variables.items():
                    expression = expression.replace(variable, value)
                try:
                    self.query(expression)
                except OSError as error:
                    wrong.append((name, expression, str(error)))
        self.check("Prometheus understands each question of the dashboards", not wrong, wrong)

    def costs(self):
        """Of one node with 1,000 partitions."""
        cluster = Launcher(os.path.join(self.work, "many"), self.port + 50, settings=SETTINGS)
        cluster.start()
        node, address = cluster.processes[0], f"http://127.0.0.1:{cluster.port + 400}"
        try:
            self.eventually("a node alone is ready", lambda: urllib.request.urlopen(f"{address}/health/ready", timeout=10).status == 200)
            self.run("topics", "--bootstrap-server", cluster.bootstrap, "--create", "--topic", "many", "--partitions", "1000", "--replication-factor", "1")
            self.eventually("it has its partitions", lambda: urllib.request.urlopen(f"{address}/metrics", timeout=10).read().count(b"kafka_log_log_size{") >= 1000)
            self.scrape(address, 40)  # the first ones are compiled
            idle = self.processor(node["pid"], lambda: time.sleep(20))
            one = self.processor(node["pid"], lambda: self.scrape(address, 20))
            size = len(urllib.request.urlopen(f"{address}/metrics", timeout=10).read())
            per_scrape = (one[0] - idle[0] / idle[1] * one[1]) / 20
            self.check("a scrape of 1,000 partitions takes less than 20 ms of processor time", per_scrape < 0.02, per_scrape)
            hundred = self.processor(node["pid"], lambda: self.hundred(address))
            print(f"  {per_scrape * 1000:.1f} ms for a scrape of {size:,} bytes; a hundred scrapers at once, each again and again: {hundred[0] / hundred[1] * 1000:.0f} ms in a second")
        finally:
            cluster.stop()

    @staticmethod
    def scrape(address, times):
        for _ in range(times):
            urllib.request.urlopen(f"{address}/metrics", timeout=10).read()
            time.sleep(1.05)  # who asks sooner gets the same answer

    @staticmethod
    def hundred(address):
        end = time.monotonic() + 10

        def again():
            while time.monotonic() < end:
                urllib.request.urlopen(f"{address}/metrics", timeout=30).read()
                time.sleep(1)

        threads = [threading.Thread(target=again) for _ in range(100)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    @staticmethod
    def processor(pid, action):
        """Processor time of the process and the time that has passed, both in seconds."""
        def used():
            with open(f"/proc/{pid}/stat", encoding="ascii") as file:
                fields = file.read().rpartition(") ")[2].split()
            return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

        before, began = used(), time.monotonic()
        action()
        return used() - before, time.monotonic() - began


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--prometheus", required=True)
    parser.add_argument("--work", required=True)
    parser.add_argument("--short", action="store_true")
    arguments = parser.parse_args()
    suite = Suite(arguments.work, arguments.prometheus)
    suite.rules()
    suite.watched()
    if not arguments.short:
        suite.costs()
    print(f"{suite.passed} passed, {suite.failed} failed")
    sys.exit(suite.failed > 0)


if __name__ == "__main__":
    main()
