"""One node that copies databases with the settings of the guides in docs/connectors."""
import json
import subprocess
from pathlib import Path
from typing import Any

from fault_servers import PROGRAM, Process, new_port, request

UNWRAP = "io.debezium.transforms.ExtractNewRecordState"
UNWRAP_DOCUMENT = "io.debezium.connector.mongodb.transforms.ExtractNewDocumentState"


def source_settings(kind: str, port: int) -> dict[str, str]:
    """Captures the schema or database shop. The topics are KIND.shop.TABLE."""
    classes = {"postgres": "postgresql.Postgres", "mysql": "mysql.MySql", "mariadb": "mariadb.MariaDb", "mongodb": "mongodb.MongoDb"}
    common = {"connector.class": f"io.debezium.connector.{classes[kind]}Connector", "topic.prefix": kind}
    if kind == "mongodb":
        return common | {"mongodb.connection.string": f"mongodb://127.0.0.1:{port}/?replicaSet=rs", "database.include.list": "shop"}
    common |= {"database.hostname": "127.0.0.1", "database.port": str(port)}
    if kind == "postgres":
        return common | {"database.user": "postgres", "database.dbname": "postgres", "schema.include.list": "shop"}
    return common | {"database.user": "root", "database.include.list": "shop", "schema.history.internal.kafka.topic": f"{kind}-history"}


def jdbc_settings(source: str, url: str) -> dict[str, str]:
    """Copies each table of a source to the table SOURCE_TABLE."""
    return {
        "connector.class": "JdbcSink", "connection.url": url, "topics.regex": rf"{source}\.shop\..*", "insert.mode": "upsert",
        "pk.mode": "record_key", "delete.enabled": "true", "auto.create": "true", "auto.evolve": "true", "transforms": "row,table",
        "transforms.row.type": UNWRAP_DOCUMENT if source == "mongodb" else UNWRAP,
        "transforms.row.delete.tombstone.handling.mode": "tombstone",
        "transforms.table.type": "org.apache.kafka.connect.transforms.RegexRouter",
        "transforms.table.regex": r"(.*)\.shop\.(.*)", "transforms.table.replacement": "$1_$2",
    }


def iceberg_settings(source: str, warehouse: Path) -> dict[str, str]:
    """Mirrors each table of a source in the table lake.SOURCE_TABLE."""
    switches = ["dynamic-enabled", "auto-create-enabled", "evolve-schema-enabled", "schema-force-optional", "debezium-types-enabled"]
    return {f"iceberg.tables.{name}": "true" for name in switches} | {
        "connector.class": "IcebergSink", "topics.regex": rf"{source}\.shop\..*", "iceberg.catalog.type": "actorbroker",
        "iceberg.catalog.warehouse": warehouse.as_uri(), "iceberg.control.commit.interval-ms": "1000",
        "iceberg.tables.route-field": "_cdc.target", "iceberg.tables.cdc-field": "_cdc.op", "transforms": "cdc",
        "transforms.cdc.type": "org.apache.iceberg.connect.transforms.DebeziumTransform",
        "transforms.cdc.cdc.target.pattern": f"lake.{source}_{{table}}",
    }


class CopyNode(Process):
    def __init__(self, directory: Path) -> None:
        self.http, self.files = new_port(), directory / "files"
        self.files.mkdir()
        settings = [f"listeners=PLAINTEXT://127.0.0.1:{new_port()}", f"console.listener=127.0.0.1:{self.http}",
                    f"log.dirs={directory / 'data'}", f"connect.allowed-paths={self.files}", "connect.offset-flush-interval=1s"]
        super().__init__(directory, "node", [PROGRAM, "start", *(word for setting in settings for word in ("--set", setting))])

    def is_ready(self) -> bool:
        return self.connect("GET", "") is not None

    def connect(self, method: str, path: str, body: Any = None) -> Any:
        return json.loads(request(self.http, method, f"/connect/connectors{path}", body and json.dumps(body)) or "null")

    def verify(self, source: str, *options: str) -> Any:
        """Returns the report of connectors verify, after checking that the exit code agrees with it."""
        done = subprocess.run([PROGRAM, "connectors", "verify", source, "--json", "--connect-url", f"http://127.0.0.1:{self.http}/connect",
                               *options], capture_output=True, text=True, check=False)
        report = json.loads(done.stdout or "{}")
        if report.get("result", "") != {0: "equal", 1: "different", 3: "incomplete"}.get(done.returncode):
            raise RuntimeError(f"connectors verify exited with {done.returncode}: {done.stderr[-500:]}")
        return report
