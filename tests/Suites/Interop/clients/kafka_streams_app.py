#!/usr/bin/python3
"""A Kafka Streams application counts words exactly once, and restores its state after a restart on an empty disk."""
import contextlib
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from checks import BOOTSTRAP, REPLICATION, RUN, await_condition, check, equal

from tools import RELEASE, Tools

APPLICATION = os.path.join(os.path.dirname(os.path.realpath(__file__)), "StreamsCount.java")
GROUPS = "org.apache.kafka.tools.streams.StreamsGroupCommand"
WORDS = [f"word-{i}" for i in range(20)]
run = Tools().run


@contextlib.contextmanager
def application(name: str, protocol: str) -> Iterator[None]:
    with tempfile.TemporaryDirectory(prefix="interop-streams.") as state:
        settings = [f"bootstrap.servers={BOOTSTRAP}", f"group.protocol={protocol}", f"state.dir={state}", "group.instance.id=counter",
                    f"replication.factor={REPLICATION}", "processing.guarantee=exactly_once_v2"]
        process = subprocess.Popen([*RELEASE.java(), APPLICATION, name, *settings], stdin=subprocess.PIPE, stdout=sys.stderr)
        try:
            yield
            process.communicate(timeout=120)
            equal(process.returncode, 0, "the application's exit code")
        finally:
            process.kill()


def count_words(protocol: str) -> None:
    name, expected = f"{RUN}-count-{protocol}", []
    for topic in (f"{name}-in", f"{name}-out"):
        run("topics", "--create", "--topic", topic, "--partitions", "2", "--replication-factor", str(REPLICATION))
    for count in (1, 2):
        run("console-producer", "--topic", f"{name}-in", text="\n".join(WORDS) + "\n")
        expected += [f"{word}={count}" for word in WORDS]
        with application(name, protocol):
            output = run("console-consumer", "--topic", f"{name}-out", "--from-beginning", "--isolation-level", "read_committed",
                         "--max-messages", str(len(expected)), "--timeout-ms", "120000")
            equal(sorted(re.findall(r"^word-\S+", output, re.MULTILINE)), sorted(expected), "counts")
            if protocol == "streams":
                await_condition(lambda: "stores: [counts]" in run(GROUPS, "--describe", "--group", name, "--topology", code=None),
                                "a stored topology description")


for group_protocol in ("streams", "classic"):
    check(f"word count, {group_protocol} protocol", count_words, group_protocol)
