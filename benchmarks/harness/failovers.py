"""How long a partition takes no records when its leader is lost: the longest time between two acknowledgements.

The producer is an eager one, so that the time is the cluster's and not a client's back-off: it sends a record every 5 ms with acks=all, and while it has no acknowledgement it asks another node every 10 ms who leads.
"""
import os, select, signal, struct, time

import transactional_load as flexible
import wire

DESCRIBE_QUORUM = 55
PACE, LOOK, PATIENCE = 0.005, 0.01, 300  # seconds; on a slow machine Kafka takes more than 90 to start with 10,000 partitions

# name: the signal, and whether the leader is the controller too
KINDS = {
    "kill -9 of a leader": (signal.SIGKILL, False),
    "kill -9 of leader and controller in one": (signal.SIGKILL, True),
    "a leader falls silent (SIGSTOP)": (signal.SIGSTOP, False),
    "leader and controller in one fall silent": (signal.SIGSTOP, True),
    "orderly stop of a leader": (signal.SIGTERM, False),
}


def settings(is_ours, _):
    """A broker that is lost again and again would get no leaders for a while. The removal timeout would hide the failover's own time."""
    return ["cluster.flapping.limit=0", "cluster.membership.removal-timeout=0"] if is_ours else []


def until(what, look):
    """The first true value that the function gives; refused connections and errors of nodes that are not ready count as none."""
    end, last = time.time() + PATIENCE, None
    while time.time() < end:
        try:
            if found := look():
                return found
        except (OSError, RuntimeError, KeyError, struct.error) as error:
            last = error
        time.sleep(0.02)
    raise TimeoutError("not within %d s: %s (%s)" % (PATIENCE, what, last))


def controller(address):
    with wire.connect(address) as s:
        r = flexible.call(s, DESCRIBE_QUORUM, 0, b"\2" + flexible.compact("__cluster_metadata") + b"\2" + struct.pack(">i", 0) + b"\0\0\0")
    if r.take("h") or r.take("b") < 2:
        return None
    flexible.skip(r, r.take("b") - 1)
    _, _, error, leader = r.take("bihi")
    return leader if not error and leader > 0 else None


def states(s, topic):
    """-> {partition: (leader, in-sync replicas)}"""
    r = wire.call(s, wire.METADATA, 5, struct.pack(">i", 1) + wire._str(topic) + b"\0")
    r.take("i"); r.array(lambda: (r.take("i"), r.str(), r.take("i"), r.str())); r.str(); r.take("iih"); r.str(); r.take("b")
    found = {}
    for _ in range(r.take("i")):
        _, partition, leader = r.take("hii")
        found[partition] = leader, [r.array(lambda: r.take("i")) for _ in range(3)][1]
    return found


def states_at(address, topic):
    with wire.connect(address, 30) as s:
        return states(s, topic)


def is_whole(address, topic):
    found = states_at(address, topic)
    return found and all(len(in_sync) == 3 for _, in_sync in found.values())


def create_led_by(address, topic, replicas):
    """One partition with these replicas. -> whether it is there"""
    body = struct.pack(">i", 1) + wire._str(topic) + struct.pack(">ihiii3i", -1, -1, 1, 0, 3, *replicas)
    body += struct.pack(">i", 1) + wire._str("min.insync.replicas") + wire._str("2") + struct.pack(">ib", 30000, 0)
    with wire.connect(address, 30) as s:
        r = wire.call(s, wire.CREATE_TOPICS, 4, body)
    r.take("ii"); r.str()
    return r.take("h") in (0, 36)


class Producer:
    def __init__(self, cluster, topic, leader, informant):
        self.cluster, self.topic, self.leader, self.informant, self.connection = cluster, topic, leader, wire.connect(cluster.address(informant), 30), None
        self.request = wire.frame(wire.PRODUCE, 7, 1, wire.produce_body(topic, [(0, wire.batch(1, 100))], -1))

    def has_moved(self):
        leader = states(self.informant, self.topic)[0][0]
        moved = leader > 0 and leader != self.leader
        self.leader = leader if moved else self.leader
        return moved

    def try_send(self):
        try:
            s = self.connection = self.connection or wire.connect(self.cluster.address(self.leader))
            s.sendall(self.request)
            while not select.select([s], [], [], LOOK)[0]:
                if self.has_moved():
                    break
            else:
                if not wire._produce_errors(wire._exactly(s, struct.unpack(">i", wire._exactly(s, 4))[0])):
                    return True
        except OSError:
            pass
        if self.connection:
            self.connection.close()
        self.connection = None
        if not self.has_moved():
            time.sleep(LOOK)
        return False

    def send(self):
        """-> when it was acknowledged"""
        time.sleep(PACE)
        end = time.time() + PATIENCE
        while not self.try_send():
            if time.time() > end:
                raise TimeoutError("no acknowledgement for %d s" % PATIENCE)
        return time.perf_counter()


def gap(cluster, kind, run):
    """Loses a leader once, and brings the node back. -> seconds"""
    how, is_controller = KINDS[kind]
    chief = until("a controller", lambda: controller(cluster.address(1)))
    victim = chief if is_controller else [node for node in (1, 2, 3) if node != chief][run % 2]
    others, topic = [node for node in (1, 2, 3) if node != victim], "lost-%d" % time.time_ns()
    informant = cluster.address(others[0])
    until("the topic", lambda: create_led_by(informant, topic, [victim, *others]))
    until("its replicas", lambda: is_whole(informant, topic) and states_at(informant, topic)[0][0] == victim)
    producer = Producer(cluster, topic, victim, others[0])
    times = [producer.send() for _ in range(40 + run * 7 % 40)][-1:]  # not always at the same moment between two heartbeats
    os.kill(cluster.pid(victim), how)
    after = 0
    while after < 20:
        times.append(producer.send())
        after += producer.leader != victim
    if how == signal.SIGSTOP:
        os.kill(cluster.pid(victim), signal.SIGKILL)
    cluster.restart(victim)
    until("the node in sync again", lambda: is_whole(cluster.address(victim), topic))
    return max(b - a for a, b in zip(times, times[1:]))


def measure(cluster, a):
    """Kafka takes ten seconds for each, and gets fewer runs."""
    figures = {}
    for kind in KINDS if cluster.is_ours or a.failovers >= 10 else ("kill -9 of a leader", "orderly stop of a leader"):
        gaps = sorted(gap(cluster, kind, run) for run in range(a.failovers if cluster.is_ours else max(1, a.failovers // 10)))
        figures["%s, median s" % kind], figures["%s, longest s" % kind] = gaps[len(gaps) // 2], gaps[-1]
    return figures
