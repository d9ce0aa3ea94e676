"""Compares N with 10 N objects. Each kind has a node, and all nodes take each step together, so that they share the waits."""
import argparse
import contextlib
import os
import re
import shutil
import signal
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import wire
from kinds import KINDS, TOPIC
from launcher import Launcher, is_running
from stored_ids import BulkClient, live_heap, read_metric

COUNTERS = ("read", "written", "allocated")
ROUNDS, MAX_SAMPLED = 3, 2000
SCRAPE_SECONDS = 1.1  # Scrapes within a second share one response.
FIRST_PORT = int(os.environ.get("PORT", "27500"))

# For each step: the factor by which its cost may grow from N to 10 N, and the bytes of each counter that are noise.
# A start reads up to twice as much for each object, depending on the last checkpoint. A quadratic one would cost 100 times as much.
LIMITS = {
    "change": (2, (2e3, 2e3, 20e3)),
    "idle minute": (2, (500e3, 500e3, 3e6)),
    "start": (30, (2e6, 2e6, 20e6)),
}


class Node(Launcher):
    def __init__(self, name, port, is_short):
        kind = KINDS[name]
        settings = {"console.listener": "127.0.0.1:{port+1}", "metrics.listener": "127.0.0.1:{port+2}", **kind.settings}
        super().__init__(tempfile.mkdtemp(prefix="growth."), port, settings=settings)
        self.name, self.kind, self.client, self.files = name, kind(self), BulkClient(self.address()), Path(self.data())
        self.n = (kind.short_count or kind.count // 4) if is_short else kind.count
        self.count, self.costs, self.heaps, self.error = 0, {}, {}, None

    def metric(self, pattern):
        return read_metric(self.port + 2, pattern)

    def counters(self):
        io = Path(f"/proc/{self.pid()}/io").read_text()
        return [*(int(re.search(name + r": (\d+)", io)[1]) for name in ("rchar", "wchar")), self.metric("dotnet_gc_heap_total_allocated")]

    @staticmethod
    def await_true(condition):
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            with contextlib.suppress(KeyError, OSError):
                if condition():
                    return
            time.sleep(0.05)
        raise TimeoutError("the node is not serving")

    def open(self):
        self.start()
        wire.first_metadata(self.address(), 120)
        wire.create_topic(self.address(), TOPIC, 1)

    def grow(self, target):
        while self.count < target:
            end = min(target, self.count + 2000)
            self.kind.add(range(self.count, end))
            self.count = end

    def cost_of(self, action):
        """Returns the counters' growth during an action, less the cost of reading them."""
        time.sleep(SCRAPE_SECONDS)
        first = self.counters()
        time.sleep(SCRAPE_SECONDS)
        before = self.counters()
        action()
        time.sleep(SCRAPE_SECONDS)
        return [max(0, after - 2 * middle + start) for start, middle, after in zip(first, before, self.counters())]

    def measure_change(self, size):
        """Compares the median round of N with the cheapest of 10 N. An amortized snapshot or a timer may fall into any round."""
        def change():
            for _ in range(self.kind.changes):
                self.grow(self.count + 1)

        rounds = [self.cost_of(change) for _ in range(ROUNDS)]
        self.costs["change", size] = [sorted(values)[ROUNDS // 2 if size == "N" else 0] / self.kind.changes for values in zip(*rounds)]

    def measure_idle(self, size, seconds):
        self.costs["idle minute", size] = [value * 60 / seconds for value in self.cost_of(lambda: time.sleep(seconds))]

    def confirm_idle(self):
        """A short window counts the work of a timer that fires once a minute several times, so a whole minute decides a failure."""
        if not self.verdict("idle minute")[0]:
            self.measure_idle("10 N", 60)

    def measure_start(self, size):
        self.client.close()
        self.crash()
        self.restart()
        wire.first_metadata(self.address(), 120)
        self.await_true(lambda: wire.is_serving(self.address(), TOPIC))
        self.kind.check(self.count)
        time.sleep(SCRAPE_SECONDS)
        self.costs["start", size] = self.counters()

    def measure_heap(self, size):
        self.heaps[size] = (self.count, live_heap(self.pid(), self.port + 2))

    def crash(self):
        if self.processes and is_running(self.pid()):
            os.kill(self.pid(), signal.SIGKILL)
            self.await_true(lambda: not is_running(self.pid()))

    def remove(self):
        self.crash()
        shutil.copy(Path(self.dir, "1.log"), f"artifacts/growth/{self.name}.log")
        shutil.rmtree(self.dir)

    def verdict(self, step):
        """Returns whether a step kept to its limit, and its figures. A start does not count what it costs with one object."""
        factor, noise = LIMITS[step]
        base = self.costs.get((step, "one"), (0, 0, 0))
        small, large = ([max(0, value - fixed) for value, fixed in zip(self.costs[step, size], base)] for size in ("N", "10 N"))
        if step == "idle minute":
            noise = [slack + cost * min(self.count, MAX_SAMPLED) for slack, cost in zip(noise, self.kind.sampled)]
        figures = ", ".join(f"{name} {before:,.0f} -> {after:,.0f}" for name, before, after in zip(COUNTERS, small, large))
        return all(after <= factor * before + slack for before, after, slack in zip(small, large, noise)), f"{step}: {figures}"

    def verdicts(self):
        return [(False, self.error)] if self.error else [self.verdict(step) for step in LIMITS]

    def describe_object(self):
        (few, small), (many, large) = self.heaps["N"], self.heaps["10 N"]
        read = self.costs["start", "10 N"][0] - self.costs["start", "N"][0]
        return f"| {self.name} | {few:,} | {(large - small) / (many - few):,.0f} | {read / (many - few):,.0f} |"


def each(nodes, what, step, threads=None):
    def attempt(node):
        try:
            step(node)
        except Exception:  # noqa: BLE001 - any error fails the check
            node.error = f"{what}: {traceback.format_exc(limit=-3)}"

    started = time.monotonic()
    with ThreadPoolExecutor(threads or len(nodes)) as pool:
        list(pool.map(attempt, [node for node in nodes if not node.error]))
    print(f"{what}: {time.monotonic() - started:.0f} s")


def measure(nodes, size, factor, idle_seconds):
    each(nodes, f"adding {size}", lambda node: node.grow(factor * node.n), threads=4)
    each(nodes, f"starting with {size}", lambda node: node.measure_start(size), threads=4)
    each(nodes, f"changing {size}", lambda node: node.measure_change(size))
    each(nodes, f"idling with {size}", lambda node: (node.measure_idle(size, idle_seconds), node.measure_heap(size)))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--only", type=lambda text: text.split(","), default=list(KINDS))
    options = parser.parse_args()
    if unknown := set(options.only) - set(KINDS):
        parser.error(f"unknown kind {', '.join(unknown)}; use {', '.join(KINDS)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    nodes = [Node(name, FIRST_PORT + 5 * index, options.short) for index, name in enumerate(options.only)]
    with contextlib.ExitStack() as stack:
        for node in nodes:
            stack.callback(node.remove)
        each(nodes, "opening", lambda node: (node.open(), node.grow(1), node.measure_start("one")), threads=4)
        for size, factor in (("N", 1), ("10 N", 10)):
            measure(nodes, size, factor, 10 if options.short else 60)
        if options.short:
            each(nodes, "confirming", Node.confirm_idle)

    results = [(is_ok, node.name, text) for node in nodes for is_ok, text in node.verdicts()]
    for is_ok, name, text in results:
        print(f"{name:21} {'passed' if is_ok else 'failed'}  {text}")
    print("\n| kind | N | bytes of heap for each | bytes that a start reads for each |\n|---|---|---|---|")
    print(*(node.describe_object() for node in nodes if not node.error), sep="\n")
    failed = sum(not is_ok for is_ok, _, _ in results)
    print(f"{len(results) - failed} passed, {failed} failed")
    sys.exit(failed > 0)


main()
