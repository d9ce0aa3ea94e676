"""Nodes that serve SQL, for this suite and benchmarks/services/sql."""
import json
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Harness"))
from fault_servers import PROGRAM, TIMEOUT_SECONDS, Node, new_port, request, wait_for

__all__ = ["PROGRAM", "TIMEOUT_SECONDS", "SqlNode", "new_port", "request", "wait_for"]


class SqlNode(Node):
    def __init__(self, directory: Path, node_id: int, voters: Mapping[int, int], *settings: str, is_measured: bool = False) -> None:
        super().__init__(directory, node_id, voters, "group.streams.initial.rebalance.delay.ms=0", *settings, is_measured=is_measured)
        self.address = f"127.0.0.1:{self.port}"

    def execute(self, statements: str, properties: Mapping[str, str] | None = None) -> Any:
        """Returns the result of the last statement."""
        body = {"ksql": statements, "streamsProperties": {"auto.offset.reset": "earliest", **(properties or {})}}
        return json.loads(request(self.http, "POST", "/sql/ksql", json.dumps(body)))[-1]

    def query(self, statement: str) -> list[list[Any]]:
        elements = json.loads(request(self.http, "POST", "/sql/query", json.dumps({"ksql": statement})))
        if "errorMessage" in elements[-1]:
            raise OSError(f"{statement} {elements[-1]}")
        return [element["row"]["columns"] for element in elements if "row" in element]

    def consume(self, topic: str) -> list[Any]:
        """Returns the committed JSON values of a topic, as an independent client sees them."""
        command = ["kcat", "-b", self.address, "-t", topic, "-Ceq", "-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=50"]
        lines = subprocess.run(command, capture_output=True, check=True, timeout=TIMEOUT_SECONDS).stdout.splitlines()
        return [json.loads(line) for line in lines]
