"""What docs/performance.md says beside its figures: the goals, what each section measures, and why a goal is missed."""

HEAD = """# Performance

<!-- Written by tests/Benchmarks/report; its words are in tests/Benchmarks/report_text.py. -->

ActorBroker beside Apache Kafka 4.3.0: the same work on the same machine, taking turns, each with its defaults. Only the ratios mean something on another machine or day.

    tests/Benchmarks/report [--only SECTION,…] [--rounds 3]

%s. Clients and nodes share a machine, over loopback. CPU and memory are the nodes' alone. A figure is the median of the rounds, with the lowest and the highest beside it; where there is
no range, there was one round. All of them are in [results.json](performance/results.json). Transactions, groups, clients, commands and single parts have benchmarks of their own: [benchmarks.md](benchmarks.md)."""

# the measures, whether the bound is for the ratio to Kafka or for the figure itself, and the bound
GOALS = [
    (r"^produce RF3.*MB/s|^Java producer RF3 rec/s", "ratio", 3),
    (r"^produce RF3.*CPU|^Java producer RF3 broker CPU", "ratio", 0.3),
    (r"^(one|four|small|single|tail), GB/s", "ratio", 1.5),
    (r"^(one|four|small|single|tail|session), CPU", "ratio", 0.6),
    (r"^one node, 500 requests/s, p50", "ratio", 0.6),
    (r"^produce RF3 acks=all 500 req/s p50", "ratio", 0.5),
    (r"^RF3 acks=all, p99 at half", "value", 20),
    (r"^kill -9 of a leader, median", "value", 0.3),
    (r"^kill -9 of a leader, longest|^kill -9 of leader and.*median", "value", 0.6),
    (r"^kill -9 of leader and.*longest", "value", 1),
    (r"silent.*median", "value", 1.2),
    (r"silent.*longest|^fail-over of 3,300|^idle CPU, 10,000 to|meanwhile, to that before", "value", 2),
    (r"^orderly stop.*median", "value", 0.05),
    (r"^memory of an idle replica", "value", 64),
    (r"^(producing|fetching), 10,000 to", "value", 0.9),
    (r"^start after a clean stop", "value", 3),
    (r"^(creating|deleting) 10,000", "value", 10),
    (r"10,000 idle connections", "value", 8),
    (r", TLS MB/s", "ratio", 1.5),
    (r", TLS CPU s/GB$", "ratio", 0.6),
    (r"TLS of plain text", "value", 0.6),
]

# section: its title, what is measured, and remarks on the figures
SECTIONS = {
    "node": ("One node", """\
A restart of an empty node until it answers Metadata, and memory and CPU ten seconds later. Producing with acks=1 over prepared batches: 64 KiB eight to a request, 16 KiB one to a request, 100-byte records four batches to a request;
then 500 requests of ten 1 KiB records a second, and reading everything back. Recovery is the time until 100 partitions answer again after `kill -9`. Neither broker syncs before it acknowledges.""", """\
Our rounds of consuming lie further apart (0.38 to 0.61 CPU s/GB) than this run and the one before (0.41). [Reading](#reading) measures it in more ways.
The p99.9 is that of a few requests, and its rounds lie far apart for both brokers."""),
    "cluster": ("Three nodes", """\
The same loads with three replicas and acks=all, and Kafka's own tools for measuring. **ActorBroker has each record on three disks before it acknowledges it; Kafka does not sync.**""", """\
Kafka's producer takes more processor time than our three nodes together, which are new and still compile their code ([profile](benchmarks.md#kafkas-producer)).
Where a ratio is worse, Kafka was faster than in the run before, and we were about as fast or faster. **Kafka did not keep up with 500 requests a second, so its latencies are those of a queue, and their ratios prove nothing.**
In the last run in which it did, the ratio of p50 was 0.37."""),
    "reading": ("Reading", """\
Consumers that only receive, from the page cache. *one* reads eight partitions of 64 KiB batches, and *four* are four of these; *small* has batches of 16 KiB; *single* reads one partition in answers of 1 MiB;
*tail* is 100 consumers at the end of one partition; *session* is a fetch session of 1,000 partitions, of which one after the other gets a record.""", """\
In the run before the hypervisor took a fifth of the time, which hurt Kafka more and flattered us: our own throughput is higher now in all five measures.
*one* misses its goal in these three reads of a third of a second each. Fifteen reads of the same build after this run gave a ratio of 1.86. *tail* has been between 1.31 and 1.75.

Both brokers hand the records to sendfile(2), and nearly all of the time is the kernel's ([profile](benchmarks.md#reading)). This machine's congestion control is BBR, which our sockets leave on the loopback and Kafka's
keep; the profile has both under Reno too. In *tail* one thread of Python receives for all 100 consumers."""),
    "cold": ("Reading cold data beside a producer", "A consumer reads 1 GiB that is not in the page cache, while a producer sends 500 requests a second to another topic.", ""),
    "requests": ("Small requests", """\
Requests of ten 1 KiB records, each sent when it is due to the microsecond, after 14 seconds of full load for each node. The generator of the first two sections waits in whole milliseconds, which adds half of one to both brokers.""", """\
Three nodes of Kafka take fewer than 500 requests a second here, so their p50 is that of a queue, and its ratio proves nothing.
Their other ratios are worse because Kafka was faster than in the run before; ours changed by less than 4 %.
The nodes share one disk and two processors, which are busy most of the time at that rate; with the logs in memory p99 is 7 to 19 ms ([profile](benchmarks.md#small-requests-to-three-nodes)).
The p50 of one node has been 0.53 to 0.72 of Kafka's from run to run. Four fifths of it are what a server takes that only answers ([profile](benchmarks.md#small-requests-to-one-node))."""),
    "failover": ("Fail-over", """\
The longest time between two acknowledgements of a producer that asks for metadata every 10 ms while it waits: three nodes, acks=all. ActorBroker has 30 runs of each kind, so that the longest stands for p99; Kafka has three.""", """\
Silence has to last a second. A silent controller costs half a second more: its node has to be removed before a successor starts ([profile](benchmarks.md#a-silent-controller)). The rule that gives no leaders to a broker that is lost again and again is off for this measure.
The orderly stop has a worse ratio because Kafka took 1.3 s in the run before; ours took 0.04."""),
    "partitions": ("Many partitions", "One node with 10,000 partitions, beside the same node with 100: batches of 16 KiB to all partitions in turn, 50 to a request. The last two rows are of three nodes with 10,000 replicas each, one of which is killed.", """\
With 10,000 partitions each write and read opens its file again (`storage.max-open-files` is 2,000), and an answer has 64 KiB of each partition where it has 1 MiB with 100. The generator, which is Python, then takes more
processor time to read than the node does to answer. See the [profile](benchmarks.md#many-partitions).
Our rounds of producing and fetching differ by a factor of two, and the figures of the run before lie within them.
The pause at rest is, where we traced it, a collection of the young objects that the load has left ([profile](benchmarks.md#pauses-of-the-garbage-collector)). That page also has a change to the collector which came after this run.
The start and the fail-over keep both processors busy; the profile says with what. On processors about twice as fast (AMD EPYC) they met their goals, with 2.2 s and 1.1 s."""),
    "connections": ("Many connections", "One node. The busy producers have one request of one 1 KiB record under way each. Memory is what the resident set grows by; the system's socket buffers are not in it.", "The memory of slow readers was 36 KiB for Kafka in the run before, and 27 for us."),
    "catch-up": ("A follower that has lost its logs", "One of three nodes comes back without its 512 MiB in eight partitions, while a producer sends 200 requests a second to the two others. *Apart* stands in for a machine of its own: the follower has its logs in memory, and the lowest priority.", """\
The three nodes share two cores and one disk, and the follower is fed as fast as it goes: that is what the producer feels ([profile](benchmarks.md#catching-up)). `catch-up-bytes-per-second` bounds it.
*Apart*, the rounds lie so far from each other that the goal is not met safely."""),
    "tls": ("TLS", """\
TLS 1.3 and plain text at one node, with batches of 64 KiB. In *produce* and *consume* four clients do their cryptography outside of the measured time, as if they had a machine of their own. In the other rows they do it
meanwhile, on the node's two cores, and take about as much processor time as the node.""", """\
Ratios within a tenth of their goals decide nothing: the rounds differ by more. The run before was at an older commit.
Consuming over TLS is far from 0.6 of plain text, where sendfile(2) touches no byte: the cipher alone costs as much as all of that ([profile](benchmarks.md#tls))."""),
}
