"""Measures of a running cluster for benchmarks/report: many partitions and many connections. Each returns figures by their names."""
import contextlib, multiprocessing, os, resource, signal, struct, time

import failovers
import wire

DELETE_TOPICS, CREATE_PARTITIONS, MANY, FEW = 20, 37, 10_000, 100
SETTLING, IDLING = 6, 4


def idle(c):
    """-> CPU ms/s, some seconds after the last work"""
    time.sleep(SETTLING)
    cpu = c.cpu()
    time.sleep(IDLING)
    return (c.cpu() - cpu) / IDLING * 1000


def settled_idle(c, a):
    """Returns CPU ms/s after the collections that follow a burst (80 s), over one period of the checkpoint timers (60 s)."""
    time.sleep(1 if a.quick else 80)
    cpu, seconds = c.cpu(), 1 if a.quick else 60
    time.sleep(seconds)
    return (c.cpu() - cpu) / seconds * 1000


def longest_pause(c, work=lambda: time.sleep(SETTLING)):
    """-> ms of the slowest answer to a question every 10 ms, while another process does the work"""
    other, times = multiprocessing.get_context("fork").Process(target=work), []
    other.start()
    with wire.connect(c.bootstrap, 30) as s:
        while other.is_alive():
            times.append(timed(lambda: wire.call(s, wire.API_VERSIONS, 0, b"")))
            time.sleep(0.01)
    assert other.exitcode == 0, "the work failed"
    return max(times) * 1000


def timed(work):
    began = time.perf_counter()
    work()
    return time.perf_counter() - began


def create_many(c):
    """Kafka makes less than 10,000 at once, and gets them in two halves."""
    wire.create_topic(c.bootstrap, "many", MANY if c.is_ours else MANY // 2, c.replication, timeout=300)
    if not c.is_ours:
        with wire.connect(c.address(1), 120) as s:
            wire.call(s, CREATE_PARTITIONS, 1, struct.pack(">i", 1) + wire._str("many") + struct.pack(">iiib", MANY, -1, 120_000, 0))
        failovers.until("the second half", lambda: len(failovers.states_at(c.address(1), "many")) == MANY and wire._serving(c.bootstrap, "many"))


def exercise(c, topic):
    """Writes 16 KiB batches to all partitions, and reads them back."""
    made = wire.produce(c.bootstrap, topic, MANY * 16384 * 2, 16384, 1024, 1, FEW // 2, 2)
    wire.consume(c.bootstrap, topic, until=made["records"])


def delete(c, topic):
    with wire.connect(c.address(1), 120) as s:
        wire.call(s, DELETE_TOPICS, 3, struct.pack(">i", 1) + wire._str(topic) + struct.pack(">i", 120_000))
    failovers.until("its logs are gone", lambda: not any(name.startswith(topic) and not name.endswith("-delete") for name in os.listdir(c.data(1))))


def partitions(c, a):
    c.topic("few", FEW)
    exercise(c, "few")
    cpu, memory = idle(c), c.resident()
    settled = settled_idle(c, a)
    figures = {"creating 10,000, s": timed(lambda: create_many(c))}
    exercise(c, "many")
    figures["longest pause of a node that comes to rest with 10,000, ms"] = longest_pause(c)
    many_cpu, many_memory = idle(c), c.resident()
    many_settled = settled_idle(c, a)
    figures.update({
        "memory of an idle replica with records, KiB": (many_memory - memory) * 1024 / MANY,
        "idle CPU with 10,000, ms/s": many_cpu, "idle CPU, 10,000 to 100 partitions": many_cpu / cpu,
        "settled idle CPU with 10,000, ms/s": many_settled, "settled idle CPU, 10,000 to 100 partitions": many_settled / settled})
    c.end(1, signal.SIGTERM)
    figures["start after a clean stop, s"] = timed(lambda: (c.restart(1), failovers.until("all are served", lambda: wire._serving(c.bootstrap, "many"))))
    figures["deleting 10,000, s"] = timed(lambda: delete(c, "many"))
    return figures


def lost_leaders(c, a):
    """Three nodes with 10,000 replicas each; one is killed. Ours alone."""
    if not c.is_ours:
        return {}
    create_many(c)
    wire.produce(c.bootstrap, "many", MANY * 1100, 1100, 1024, -1, 100, 1)
    time.sleep(SETTLING)
    victim = failovers.controller(c.address(1)) % 3 + 1
    other = c.address(victim % 3 + 1)
    failovers.until("all replicas are in sync", lambda: failovers.is_whole(other, "many"))
    lost = [partition for partition, (leader, _) in failovers.states_at(other, "many").items() if leader == victim]
    batch, began = wire.batch(1, 100), time.perf_counter()
    os.kill(c.pid(victim), signal.SIGKILL)

    def takes_records():
        found = failovers.states_at(other, "many")
        for node in {found[partition][0] for partition in lost}:
            with wire.connect(c.address(node), 60) as s:
                if wire._produce_errors(wire.call(s, wire.PRODUCE, 7, wire.produce_body("many", [(p, batch) for p in lost if found[p][0] == node], -1)).b):
                    return False
        return True

    failovers.until("new leaders take records", takes_records)
    seconds = time.perf_counter() - began
    return {"fail-over of 3,300 leaders, until each has acknowledged a record, s": seconds, "idle CPU of the two nodes that are left, ms/s": idle(c)}


def connections(c, a):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    c.topic("busy", 8)
    wire.produce(c.bootstrap, "busy", 64 << 20, 16384, 1024, 1)
    wire.produce(c.bootstrap, "busy", 20_000 * 1100, 1100, 1024, 1, 1, 1000, 1)
    cpu = c.cpu()
    made = wire.produce(c.bootstrap, "busy", 50_000 * 1100, 1100, 1024, 1, 1, 1000, 1)
    figures = {"1,000 busy producers, requests/s": made["requests"] / made["seconds"], "1,000 busy producers, CPU microseconds a request": (c.cpu() - cpu) / made["requests"] * 1e6}
    fetch = wire.frame(wire.FETCH, 11, 1, wire._fetch_body("busy", dict.fromkeys(range(8), 0), 1 << 20, 50 << 20, 0))
    with contextlib.ExitStack() as held:
        for name, count, use in (
                ("memory of each of 10,000 idle connections, KiB", MANY, lambda s: wire.call(s, wire.API_VERSIONS, 0, b"")),
                ("memory of each of 100 readers that take nothing of 8 MiB, KiB", FEW, lambda s: s.sendall(fetch))):
            time.sleep(SETTLING)
            before = c.resident()
            for _ in range(count):
                use(held.enter_context(wire.connect(c.bootstrap, 30)))
            time.sleep(SETTLING)
            figures[name] = max(0, c.resident() - before) * 1024 / count
    return figures
