"""Generates a check for each akka key. The keys and their kinds come from a running actor system, not from the node's table."""
import functools
import json
import re

from nodes import EARLIER, Cluster

DURATION = re.compile(r"([\d.]+) ?(ms|s|m|minutes|h|d)")
SIZE = re.compile(r"(\d+) ?(b|k|MiB)")
OPPOSITE = {"on": "off", "true": "off", "off": "on", "false": "on"}

# Other valid values of the keys whose default does not show their kind, by the key's last element.
OTHER = {
    "executor": "fork-join-executor", "type": "TaskDispatcher", "loglevel": "WARNING", "byte-order": "big-endian",
    "use-dispatcher": "akka.actor.default-fork-join-dispatcher", "guardian-supervisor-strategy": "Akka.Actor.StoppingSupervisorStrategy",
    "logger-formatter": "Akka.Event.DefaultLogMessageFormatter, Akka",
    "transport-class": "Akka.Remote.Transport.DotNetty.TcpTransport,Akka.Remote",
    "transport-protocol": "udp", "tcp-reuse-addr": "off", "ask-timeout": "30s", "unstarted-push-timeout": "10s", "log-dead-letters": "10",
    "publish-stats-interval": "1s", "log-frame-size-exceeding": "1000b", "auto-down-unreachable-after": "5s",
    "shutdown-after-unsuccessful-join-seed-nodes": "5s", "seed-nodes": ["akka.tcp://actorbroker@127.0.0.1:2552"],
}


@functools.cache
def defaults():
    with Cluster(voters=1) as cluster:
        cluster.start()[0].ready()
        found = [setting for name, setting in cluster.settings(1).items() if name.startswith("akka.")]
    assert len(found) > 400, f"the node reports only {len(found)} akka keys"
    return found


def tunable():
    return [setting for setting in defaults() if setting["source"] != "fixed"]


def other_value(setting):
    value = setting["value"]
    if (last := setting["name"].rsplit(".", 1)[1]) in OTHER:
        return OTHER[last]
    if found := DURATION.fullmatch(value) or SIZE.fullmatch(value) or re.fullmatch(r"(\d+)()", value):
        return f"{int(float(found[1]) * 2) or 1}{found[2]}"
    if re.fullmatch(r"\d+\.\d+", value):
        return str(float(value) / 2)
    return ["other"] if value.startswith("[") else OPPOSITE.get(value, "other")


def invalid_value(setting):
    value = setting["value"]
    return "1 sec" if DURATION.fullmatch(value) else "10 megs" if SIZE.fullmatch(value) else "No.Such, Thing"


def extreme_values(setting):
    value = setting["value"]
    if DURATION.fullmatch(value) or value == "infinite":
        return ["0s", "infinite", "400d"]
    if re.fullmatch(r"[\d.]+b?", value):
        return ["-1", "2147483647"]
    return {"executor": ["channel-executor", "current-context-executor", "task-executor"],
            "type": ["PinnedDispatcher", "ForkJoinDispatcher", "SynchronizedDispatcher"]}.get(setting["name"].rsplit(".", 1)[1], [])


def serves_with_earlier(text, voters):
    with Cluster(voters) as cluster:
        nodes = cluster.start(cluster.write("node.conf", text), program=EARLIER)
        return all(node.outcome(15) == "serves" for node in nodes) and cluster.accepts_record()


def try_text(text, names, voters=1, must_warn=False):
    """The nodes serve and stop, or exit with a message that contains one of the names."""
    with Cluster(voters) as cluster:
        nodes = cluster.start(cluster.write("node.conf", text))
        outcomes = {node.outcome() for node in nodes}
        if outcomes == {"serves"}:
            assert cluster.accepts_record(), f"the node accepts no record: {nodes[0].complaints[:600]}"
            for node in nodes:
                node.stop()
                assert "stopped cleanly" in node.log, f"the node does not stop cleanly: {node.log[-600:]}"
        complaints = "\n".join(node.complaints for node in nodes)
    assert outcomes in ({"serves"}, {"exits"}), f"the node {' or '.join(outcomes)}: {complaints[:600]}"
    trace = re.search(r"Unhandled exception|^\s+at \S+\(", complaints, re.MULTILINE)
    assert not trace, f"a stack trace: {complaints[max(0, trace.start() - 800):trace.end() + 400]}"
    if outcomes == {"exits"}:
        assert any(name in complaints for name in names), f"the message does not name the key: {complaints[:600]}"
        assert not serves_with_earlier(text, voters), f"1.0.0 serves with it: {complaints[:600]}"
        return "exits: " + " ".join(complaints.split("\n")[:2])[-260:]
    unnamed = [name for name in names if name not in complaints]
    assert not must_warn or not unnamed, f"no warning names {unnamed[:5]}"
    return "serves"


def change(settings, value_of, **options):
    names = [setting["name"] for setting in settings]
    text = "".join(f"{setting['name']} = {json.dumps(value_of(setting))}\n" for setting in settings)
    return (text.strip() if len(names) == 1 else f"{names[0]} and {len(names) - 1} more"), lambda: try_text(text, names, **options)


def changes(is_short):
    # A report shows at most 100 warnings.
    ignored = [setting for setting in defaults() if setting["source"] == "fixed"]
    size = 80 if is_short else 1
    for start in range(0, len(ignored), size):
        yield change(ignored[start:start + size], other_value)
        yield change(ignored[start:start + size], invalid_value, must_warn=True)
    for setting in tunable()[::8 if is_short else 1]:
        yield change([setting], other_value)
        yield change([setting], invalid_value, must_warn=True)


def extremes():
    return [change([setting], lambda _, value=value: value) for setting in tunable() for value in extreme_values(setting)]


def standalone():
    return [change([setting], invalid_value, voters=0, must_warn=True) for setting in tunable()]


def configurations(directory):
    files = sorted(path for path in directory.iterdir() if path.suffix in (".conf", ".hocon"))
    return [(path.name, lambda path=path: try_text(path.read_text(encoding="utf-8-sig"), ["node.conf:"], voters=3)) for path in files]
