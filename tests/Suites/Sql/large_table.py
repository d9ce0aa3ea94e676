"""A table that is larger than the memory limit, on one node that is killed while it counts and again when it has finished."""
import random
import re
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from sql_nodes import TIMEOUT_SECONDS, SqlNode, wait_for

STATEMENTS = """
    CREATE STREAM scans (tag STRING KEY, n INT) WITH (KAFKA_TOPIC='scans', PARTITIONS=2, VALUE_FORMAT='DELIMITED');
    CREATE TABLE tags AS SELECT tag, SUM(n) AS total FROM scans GROUP BY tag;
"""
SETTINGS = ("node.broker-is-worker=true", "default.replication.factor=1", "min.insync.replicas=1", "offsets.topic.replication.factor=1",
            "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1")
# The default sql.max-query-memory, and an allowance for the broker, the runtime and the clients' buffers.
MAX_MEMORY_MIB = 256 + 512


def tag_of(number: int) -> str:
    """Returns distinct keys in no particular order."""
    return f"{number * 2654435761 % 2**32:08x}"


def produce(node: SqlNode, numbers: range | list[int]) -> None:
    command = ["kcat", "-b", node.address, "-t", "scans", "-PqE", "-K", "|", "-X", "partitioner=murmur2", "-X", "enable.idempotence=true"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, text=True) as producer:
        assert producer.stdin
        producer.stdin.writelines(f"{tag_of(number)}|1\n" for number in numbers)
    if producer.returncode:
        raise RuntimeError("kcat failed")


def process(node: SqlNode, remaining: int) -> Any:
    """Waits for as long as the lag keeps falling, until it is at most `remaining`. Returns the query's status."""
    def status() -> Any:
        return node.execute("SHOW QUERIES;")["queries"][0]

    query, deadline = wait_for("the query", status), time.monotonic() + TIMEOUT_SECONDS
    while query["lag"] is None or query["lag"] > remaining:
        time.sleep(1)
        before, query = query["lag"], wait_for("the query", status)
        deadline = deadline if query["lag"] == before else time.monotonic() + TIMEOUT_SECONDS
        if query["queryErrors"] or time.monotonic() > deadline:
            raise RuntimeError(f"the query stopped at a lag of {query['lag']}: {query['queryErrors']}")
    return query


def watch_memory(node: SqlNode, peaks: list[int], stopped: threading.Event) -> None:
    """Samples the anonymous memory, which leaves out the mapped files that the kernel can drop."""
    while not stopped.wait(0.2):
        try:
            peaks.extend(int(kib) >> 10 for kib in re.findall(r"RssAnon:\s+(\d+)", Path(f"/proc/{node.pid}/status").read_text()))
        except OSError:
            pass  # The node is restarting.


def run(node: SqlNode, keys: int, dice: random.Random, progress: Callable[[str], None]) -> dict[str, bool]:
    peaks: list[int] = []
    stopped = threading.Event()
    node.start()
    wait_for("the node", node.is_ready)
    threading.Thread(target=watch_memory, args=(node, peaks, stopped), daemon=True).start()
    try:
        node.execute(STATEMENTS + "PAUSE ALL;", {"processing.guarantee": "exactly_once_v2", "commit.interval.ms": "1000"})
        produce(node, range(keys))
        node.execute("RESUME ALL;")
        for remaining in (keys // 2, 0):
            query = process(node, remaining)
            progress(f"killing the node at a lag of {query['lag']:,}, with {query['stateBytes'] >> 20} MiB of state")
            node.kill()
            node.start()
            wait_for("the node", node.is_ready)
        sample = dice.sample(range(keys), min(keys, 4000))
        repeated = set(sample[::2])
        produce(node, list(repeated))
        process(node, 0)
        progress("the query has caught up after the second kill")
        lookup = f"SELECT tag, total FROM tags WHERE tag IN ({', '.join(repr(tag_of(number)) for number in sample)});"
        expected = sorted([tag_of(number), 1 + (number in repeated)] for number in sample)
        return {
            f"{len(sample)} of {keys:,} keys have their totals": wait_for("the totals", lambda: sorted(node.query(lookup)) == expected),
            f"the node used at most {MAX_MEMORY_MIB} MiB (peak: {max(peaks)} MiB)": max(peaks) <= MAX_MEMORY_MIB,
        }
    finally:
        stopped.set()
