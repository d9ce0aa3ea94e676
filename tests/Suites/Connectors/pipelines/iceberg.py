"""Two Iceberg sinks on one topic: one with SeaweedFS's REST catalog, which PyIceberg also changes, and one with the cluster's."""
import json
import os
import subprocess
import threading
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from fault_pipeline import Cluster, Pipeline, Report, restart
from fault_servers import S3, Process, new_port, request, wait_for

PYTHON = Path(os.environ.get("CONNECTOR_SERVERS", "/var/tmp/actorbroker-servers")) / "pyiceberg" / "bin" / "python"
PEER = [str(PYTHON), str(Path(__file__).resolve().parents[3] / "Harness" / "iceberg_peer.py")]
TOPIC, TABLE = "visits", "web.visits"


class IcebergPipeline(Pipeline):
    tasks = 4

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        (cluster.directory / "lake").mkdir()
        self.lake, self.catalog_port = S3(cluster.directory / "lake"), new_port()
        self.lake.name, self.lake.command[-1] = "lake", f"-s3.port.iceberg={self.catalog_port}"
        self.store = {"s3.endpoint": f"http://127.0.0.1:{self.lake.port}", "s3.access-key-id": S3.KEY, "s3.secret-access-key": S3.SECRET,
                      "client.region": S3.REGION}
        self.rest = self.store | {"uri": f"http://127.0.0.1:{self.catalog_port}", "warehouse": "lake", "prefix": "lake"}
        self.meddler = Process(cluster.directory, "pyiceberg", [*PEER, "meddle", json.dumps(self.rest), TABLE])
        self.servers = [self.lake, self.meddler]
        self.stopped = threading.Event()
        self.load = threading.Thread(target=self.produce, daemon=True)

    def prepare(self) -> None:
        self.lake.call("PUT", "/warehouse")
        wait_for("the table bucket", lambda: subprocess.run([
            "curl", "-sf", "--noproxy", "*", "--aws-sigv4", f"aws:amz:{S3.REGION}:s3", "-u", f"{S3.KEY}:{S3.SECRET}",
            "-d", '{"name":"lake"}',
            "-H", "X-Amz-Target: S3Tables.CreateTableBucket", "-H", "Content-Type: application/x-amz-json-1.1", self.store["s3.endpoint"],
        ], capture_output=True, check=False).returncode == 0)
        self.load.start()

    def produce(self) -> None:
        number = 0
        while not self.stopped.wait(0.5):
            lines = "".join(f'{{"number":{number + i},"page":"/{i % 7}"}}\n' for i in range(50))
            number += 50
            subprocess.run(["kcat", "-Pq", "-b", self.cluster.bootstrap, "-t", TOPIC, "-X", "message.timeout.ms=5000", "-X",
                            "sticky.partitioning.linger.ms=0"], input=lines.encode(), capture_output=True, check=False)

    def connectors(self) -> dict[str, dict[str, str]]:
        common = {
            "connector.class": "IcebergSinkConnector", "tasks.max": "2", "topics": TOPIC, "iceberg.tables": TABLE,
            "iceberg.tables.auto-create-enabled": "true", "iceberg.control.commit.interval-ms": "1000" if self.cluster.is_short else "3000",
            "iceberg.maintenance.min-commits": "5", "key.converter": "StringConverter", "value.converter": "JsonConverter",
            "value.converter.schemas.enable": "false", "transforms": "place", "transforms.place.partition.field": "partition",
            "transforms.place.type": "org.apache.kafka.connect.transforms.InsertField$Value", "transforms.place.offset.field": "offset",
        }
        own = self.store | {"type": "actorbroker", "warehouse": "s3://warehouse"}
        return {
            "iceberg-rest": common | {f"iceberg.catalog.{name}": value for name, value in (self.rest | {"type": "rest"}).items()},
            "iceberg-own": common | {f"iceberg.catalog.{name}": value for name, value in own.items()} | {
                "iceberg.tables.default-partition-by": "bucket(page,2)",
                "iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms": "60000",
            },
        }

    def own_port(self) -> int:
        return next(broker.http for broker in self.cluster.brokers if broker.is_running)

    def stored(self, name: str) -> dict[str, int]:
        """Returns the next offset of each partition, as a connector's table has it."""
        port, root = (self.catalog_port, "/v1/lake") if name == "iceberg-rest" else (self.own_port(), "/iceberg/v1")
        properties = json.loads(request(port, "GET", f"{root}/namespaces/web/tables/visits", None))["metadata"]["properties"]
        return {key: value for topic in json.loads(properties.get(f"actorbroker.offsets.{name}", "[]"))
            for key, value in topic["next"].items()}

    def read_topic(self, *start: str) -> list[tuple[int, int]]:
        result = subprocess.run(["kcat", "-Ceq", "-b", self.cluster.bootstrap, "-t", TOPIC, "-f", "%p %o\n", *start],
                                capture_output=True, text=True, timeout=120, check=False)
        return [(int(line.split()[0]), int(line.split()[1])) for line in result.stdout.splitlines()]

    def wait_for_flow(self) -> None:
        last = dict(wait_for("records in the topic", lambda: self.read_topic("-o", "-1")))
        wait_for("new records to reach the Iceberg tables", lambda: all(
            stored.get(str(partition), 0) > offset
            for stored in map(self.stored, self.connectors()) for partition, offset in last.items()))

    def faults(self) -> dict[str, Callable[[], None]]:
        return {"Iceberg catalog and store": self.restart_lake}

    def restart_lake(self) -> None:
        self.lake.kill()
        restart(self.lake)

    def stop_load(self) -> None:
        self.stopped.set()
        if self.load.is_alive():
            self.load.join()

    def check(self, report: Report) -> None:
        expected = Counter(self.read_topic())
        own = self.store | {"uri": f"http://127.0.0.1:{self.own_port()}/iceberg"}
        for name, catalog in (("a REST catalog", self.rest), ("the cluster's catalog", own)):
            rows = map(json.loads, subprocess.check_output([*PEER, "read", json.dumps(catalog), TABLE], text=True).splitlines())
            found = Counter((row["partition"], row["offset"]) for row in rows if row["offset"] >= 0)
            problems: list[Any] = [*(("missing", key) for key in expected - found), *(("surplus", key) for key in found - expected)]
            report(f"PyIceberg sees each of {len(expected)} offsets once through {name}", problems if expected else ["no records"])
        log = (self.cluster.directory / "pyiceberg.log").read_text()
        report("PyIceberg appended and expired snapshots meanwhile", [] if "appended a row" in log else [log[-500:]])
