"""Builds of ours, and Apache Kafka, at the same work in one run: all of them run, and take turns after each piece of it; medians with their ranges as rows of a table.

A script gives its measures: functions of a running node and the options, which prepare the work and return a function that does it once and returns figures by their names.
"""
import argparse, json, os, statistics, time

import beside_kafka


class Node:
    """A running node, and what it takes."""

    def __init__(self, program, *settings, port):
        launcher = beside_kafka.KAFKA_CLUSTER if program == "kafka" else os.path.join(beside_kafka.root, "deploy", "local-cluster")
        beside_kafka.check_launchers(launcher)
        if program not in ("kafka", "published"):
            os.environ["ACTORBROKER"] = os.path.abspath(program)
        self.cluster = beside_kafka.Cluster(launcher, 1, port, lambda *_: settings)
        self.cluster.__enter__()
        os.environ.pop("ACTORBROKER", None)
        self.bootstrap, self.clock = self.cluster.bootstrap, ~self.cluster.pid() << 3 | 2  # Linux: the CPU clock of a process

    def cpu(self):
        return time.clock_gettime(self.clock)


def compare(measure, work, rounds, kept):
    """Prints the rows, and puts the figures of each round into `kept`."""
    results = {name: [] for name in work}
    for round_ in range(rounds + 1):
        for name in list(work) if round_ % 2 else reversed(list(work)):
            figures = work[name]()
            if round_:  # the first one warms up
                results[name].append(figures)
    for key in results[name][0]:
        kept["%s, %s" % (measure, key)] = {build: [figures[key] for figures in found] for build, found in results.items()}
        values = [sorted(figures[key] for figures in found) for found in results.values()]
        print("| %s, %s | %s |" % (measure, key, " | ".join("%.3g (%.3g to %.3g)" % (statistics.median(v), v[0], v[-1]) for v in values)), flush=True)


def main(description, measures, port, add_options=lambda parser: None, our_settings=(), their_settings=()):
    p = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("builds", nargs="*", default=["Kafka=kafka", "ActorBroker=published"])
    p.add_argument("--only", default=",".join(measures))
    p.add_argument("--rounds", type=int, default=9)
    p.add_argument("--port", type=int, default=port)
    p.add_argument("--json")
    add_options(p)
    a = p.parse_args()
    nodes, kept = {}, {}
    try:
        for i, build in enumerate(a.builds):
            name, program = build.split("=", 1)
            nodes[name] = Node(*program.split(","), *(their_settings if program.split(",")[0] == "kafka" else our_settings), port=a.port + 400 * i)
        print("| %s |\n|%s" % (" | ".join(["median of %d" % a.rounds, *nodes]), "---|" * (1 + len(nodes))), flush=True)
        for measure in a.only.split(","):
            compare(measure, {name: measures[measure](node, a) for name, node in nodes.items()}, a.rounds, kept)
        if a.json:
            with open(a.json, "w") as file:
                json.dump(kept, file, indent=1)
    finally:
        for node in nodes.values():
            node.cluster.__exit__()
