"""Measures of a running cluster for benchmarks/report: many partitions, many connections, small requests, cold readers, and a follower that has lost its logs. Each returns figures by their names."""
import contextlib, glob, multiprocessing, os, resource, select, shutil, signal, statistics, struct, tempfile, time

import failovers
import wire

DELETE_TOPICS, CREATE_PARTITIONS, MANY, FEW = 20, 37, 10_000, 100
SETTLING, IDLING, LOWEST_PRIORITY = 6, 4, 19
WARMING = 14  # seconds for each node: they compile on the same cores


def idle(c):
    """-> CPU ms/s, some seconds after the last work"""
    time.sleep(SETTLING)
    cpu = c.cpu()
    time.sleep(IDLING)
    return (c.cpu() - cpu) / IDLING * 1000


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


def throughput(c, topic):
    """Batches of 16 KiB to all partitions in turn, fifty to a request, and all of them back. -> MB/s of each, the second time"""
    for _ in range(2):
        made = wire.produce(c.bootstrap, topic, MANY * 16384 * 2, 16384, 1024, 1, FEW // 2, 2)
        read = wire.consume(c.bootstrap, topic, partition_bytes=1 << 20, until=made["records"], idle=1)
    return made["bytes"] / made["seconds"] / 1e6, read["bytes"] / read["seconds"] / 1e6


def delete(c, topic):
    with wire.connect(c.address(1), 120) as s:
        wire.call(s, DELETE_TOPICS, 3, struct.pack(">i", 1) + wire._str(topic) + struct.pack(">i", 120_000))
    failovers.until("its logs are gone", lambda: not any(name.startswith(topic) and not name.endswith("-delete") for name in os.listdir(c.data(1))))


def partitions(c, a):
    c.topic("few", FEW)
    produced, read = throughput(c, "few")
    cpu, memory = idle(c), c.resident()
    figures = {"creating 10,000, s": timed(lambda: create_many(c))}
    many_produced, many_read = throughput(c, "many")
    figures["longest pause of a node that comes to rest with 10,000, ms"] = longest_pause(c)
    many_cpu, many_memory = idle(c), c.resident()
    figures.update({
        "memory of an idle replica with records, KiB": (many_memory - memory) * 1024 / MANY,
        "idle CPU with 10,000, ms/s": many_cpu, "idle CPU, 10,000 to 100 partitions": many_cpu / cpu,
        "producing to 10,000, MB/s": many_produced, "producing, 10,000 to 100 partitions": many_produced / produced,
        "fetching from 10,000, MB/s": many_read, "fetching, 10,000 to 100 partitions": many_read / read})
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


def paced(c, topic, acks, requests, rate=500):
    """Requests of ten 1 KiB records, each when it is due to the microsecond, whether those before are answered or not. -> sorted ms from then to the answer, CPU microseconds of one"""
    batch = wire.batch(10, 1024)
    turns = [(s, wire.frame(wire.PRODUCE, 7, 1, wire.produce_body(topic, [(p, batch)], acks)))
             for address, led in wire.leaders(c.bootstrap, topic).items() for s in [wire.connect(address, 30)] for p in led]
    times, waiting, sent, cpu, began = [], {s: [] for s, _ in turns}, 0, c.cpu(), time.perf_counter()
    while len(times) < requests:
        due = began + (sent + 1) / rate
        answered = select.select(list(waiting), [], [], max(0, due - time.perf_counter()) if sent < requests else 30)[0]
        assert answered or sent < requests, "no answer for 30 s"
        for s in answered:
            assert not wire._produce_errors(wire._exactly(s, struct.unpack(">i", wire._exactly(s, 4))[0]))
            times.append((time.perf_counter() - waiting[s].pop(0)) * 1000)
        if sent < requests and time.perf_counter() >= due:
            s, request = turns[sent % len(turns)]
            s.sendall(request)
            waiting[s].append(due)
            sent += 1
    return sorted(times), (c.cpu() - cpu) / requests * 1e6


def small_requests(c, a):
    """After 16 KiB requests as fast as they go, by which both have compiled their code, and which tell what the maximum is: the median of the later half of their bursts, one of which is too short to say."""
    name, acks = ("one node", 1) if c.nodes == 1 else ("RF3 acks=all", -1)
    c.topic("small", 6)
    end, rates = time.time() + WARMING * c.nodes, []
    while time.time() < end:
        made = wire.produce(c.bootstrap, "small", 16 << 20, 10_400, 1024, acks, 1, 2)
        rates.append(made["requests"] / made["seconds"])
    most = statistics.median(rates[len(rates) // 2:])
    os.sync()
    times, cpu = paced(c, "small", acks, 1500)
    half = wire.latency(c.bootstrap, "small", int(most / 2), 3, acks=acks)
    return {"%s, 500 requests/s, p50 ms" % name: times[len(times) // 2], "%s, 500 requests/s, CPU microseconds a request" % name: cpu,
            "%s, most requests/s" % name: most, "%s, p99 at half of that, ms" % name: half["p99"]}


@contextlib.contextmanager
def beside(work, *arguments):
    """Has the work done in a process of its own meanwhile. -> what waits for its result"""
    with multiprocessing.get_context("fork").Pool(1) as pool:
        yield pool.apply_async(work, arguments).get


def cold_reader(c, a):
    c.topic("cold", 8), c.topic("hot", 4)
    made = wire.produce(c.bootstrap, "cold", 1 << 30, 65536, 1024, 1, 8)
    wire.produce(c.bootstrap, "hot", 128 << 20, 10_400, 1024, 1)
    os.sync()
    alone = wire.latency(c.bootstrap, "hot", 500, 2, acks=1)
    for path in glob.glob(os.path.join(c.data(1), "cold-*", "*.log")):
        with open(path) as segment:
            os.posix_fadvise(segment.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    with beside(wire.consume, c.bootstrap, "cold", None, 1 << 20, 50 << 20, made["records"]) as result:
        during = wire.latency(c.bootstrap, "hot", 500, 1, acks=1)
        read = result()
    return {"a consumer of cold data, MB/s": read["bytes"] / read["seconds"] / 1e6, "p99 of a producer alone, ms": alone["p99"], "p99 of a producer beside that consumer, ms": during["p99"]}


def catch_up(c, a):
    """The producer writes to a topic of its own, which the two other nodes have. The second time the follower takes little from them, as if it had a machine of its own: its logs are in memory, and its threads have the lowest priority."""
    wire.create_topic(c.bootstrap, "lost", 8, 3)
    made = wire.produce(c.bootstrap, "lost", 1 << 29, 65536, 1024, -1, 8, 2)
    victim = failovers.controller(c.address(1)) % 3 + 1
    other = c.address(victim % 3 + 1)
    c.end(victim, signal.SIGTERM)
    wire.create_topic(other, "steady", 4, 2)
    wire.produce(other, "steady", 64 << 20, 10_400, 1024, -1, 1, 2)
    seconds, alone, during = recover(c, victim, other)
    figures = {"a follower without its logs catches up, MB/s": made["bytes"] / seconds / 1e6, "100 GB at that rate, minutes": 100e9 / made["bytes"] * seconds / 60,
               "p99 of a producer meanwhile, ms": during, "p99 of a producer meanwhile, to that before": during / alone}
    with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        os.symlink(shutil.move(c.data(victim), memory), c.data(victim))
        _, alone, during = recover(c, victim, other, give_way)
    return figures | {"follower apart: p99 of a producer meanwhile, ms": during, "follower apart: p99 of a producer meanwhile, to that before": during / alone}


def recover(c, victim, other, on_start=lambda pid: None):
    """Starts a stopped node without its logs, and stops it when it has them again. -> the seconds for that, and a producer's p99 before and meanwhile"""
    for folder in glob.glob(os.path.join(c.data(victim), "lost-*")):
        shutil.rmtree(folder)
    os.sync()
    alone = statistics.mean(wire.latency(other, "steady", 200, 1)["p99"] for _ in range(10))
    with beside(latencies_until_in_sync, other) as result:
        c.restart(victim)
        on_start(c.pid(victim))
        logs = os.path.join(c.data(victim), "lost-*", "*.log")
        failovers.until("the first records arrive", lambda: any(map(os.path.getsize, glob.glob(logs))))
        started = time.monotonic()
        seconds = timed(lambda: failovers.until("all replicas are in sync", lambda: failovers.is_whole(other, "lost")))
        during = statistics.mean(p99 for ended, p99 in result() if ended > started)
    c.end(victim, signal.SIGTERM)
    return seconds, alone, during


def latencies_until_in_sync(address):
    """Returns the end time and the p99 of each second. The producer must not stop early, or the rest would be copied unpaced."""
    seconds = []
    while not seconds or not failovers.is_whole(address, "lost"):
        p99 = wire.latency(address, "steady", 200, 1)["p99"]
        seconds.append((time.monotonic(), p99))
    return seconds


def give_way(pid):
    """Where the system shares processors among sessions first, it is the session's priority that counts."""
    with contextlib.suppress(FileNotFoundError), open("/proc/%d/autogroup" % pid, "w") as group:
        group.write(str(LOWEST_PRIORITY))
    for thread in os.listdir("/proc/%d/task" % pid):
        with contextlib.suppress(ProcessLookupError):
            os.setpriority(os.PRIO_PROCESS, int(thread), LOWEST_PRIORITY)
