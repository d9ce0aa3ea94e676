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
The p99.9 is that of a few requests, and its rounds lie five times apart or more for both brokers. Both started more slowly than in the run before (3.0 and 0.47 s)."""),
    "cluster": ("Three nodes", """\
The same loads with three replicas and acks=all, and Kafka's own tools for measuring. **ActorBroker has each record on three disks before it acknowledges it; Kafka does not sync.**""", """\
Kafka's producer takes as much processor time as our three nodes together, which are new and still compile their code ([profile](benchmarks.md#kafkas-producer)).
The hypervisor took much, and both brokers were slower than in the run before, where ours had 78 MB/s of 100-byte records and a p50 of 1.5 ms. **Kafka did not keep up with 500 requests a second, so its latencies are those of a queue, and their ratios prove nothing.**
In the run before the ratio of p50 was 0.37."""),
    "reading": ("Reading", """\
Consumers that only receive, from the page cache. *one* reads eight partitions of 64 KiB batches, and *four* are four of these; *small* has batches of 16 KiB; *single* reads one partition in answers of 1 MiB;
*tail* is 100 consumers at the end of one partition; *session* is a fetch session of 1,000 partitions, of which one after the other gets a record.""", """\
The run before was on other processors, and the hypervisor took a third of its time, which hurt Kafka more: its ratios flattered us. *tail* is near its goal, and had 1.31 and 1.45 there.

Both brokers hand the records to sendfile(2), and nearly all of the time is the kernel's ([profile](benchmarks.md#reading)). This machine's congestion control is BBR, which our sockets leave on the loopback and Kafka's
keep; the profile has both under Reno too. In *tail* one thread of Python receives for all 100 consumers."""),
    "cold": ("Reading cold data beside a producer", "A consumer reads 1 GiB that is not in the page cache, while a producer sends 500 requests a second to another topic.", "In the run before, the hypervisor's pauses hurt Kafka more than us."),
    "requests": ("Small requests", """\
Requests of ten 1 KiB records, each sent when it is due to the microsecond, after 14 seconds of full load for each node. The generator of the first two sections waits in whole milliseconds, which adds half of one to both brokers.""", """\
Three nodes of Kafka take fewer than 500 requests a second here, so their p50 is that of a queue, and its ratio proves nothing. Both goals that are missed were met narrowly in the run before, on faster processors (0.56, and 16.7 ms).
The p99 of three nodes is that of the moments in which all of them sync their segments to the one disk; with the logs in memory it is 7 to 19 ms ([profile](benchmarks.md#small-requests-to-three-nodes)).
The p50 of one node has been 0.56 to 0.72 of Kafka's from run to run, and has no profile on these processors. The most requests are now the median of many bursts, and were those of one."""),
    "failover": ("Fail-over", """\
The longest time between two acknowledgements of a producer that asks for metadata every 10 ms while it waits: three nodes, acks=all. ActorBroker has 30 runs of each kind, so that the longest stands for p99; Kafka has three.""", """\
Silence has to last a second. A silent controller costs half a second more: its node has to be removed before a successor starts ([profile](benchmarks.md#a-silent-controller)). The rule that gives no leaders to a broker that is lost again and again is off for this measure.
The one worse ratio is Kafka's better figure."""),
    "partitions": ("Many partitions", "One node with 10,000 partitions, beside the same node with 100: batches of 16 KiB to all partitions in turn, 50 to a request. The last row is of three nodes with 10,000 replicas each, one of which is killed.", """\
With 10,000 partitions each write and read opens its file again (`storage.max-open-files` is 2,000), and an answer has 64 KiB of each partition where it has 1 MiB with 100. The generator, which is Python, then takes more
processor time to read than the node does to answer. See the [profile](benchmarks.md#many-partitions).
The worse ratios are more Kafka's better figures than our lower ones, which were 573 and 920 MB/s in the run before."""),
    "connections": ("Many connections", "One node. The busy producers have one request of one 1 KiB record under way each. Memory is what the resident set grows by; the system's socket buffers are not in it.", "The worse ratio is Kafka's better figure."),
    "catch-up": ("A follower that has lost its logs", "One of three nodes comes back without its 512 MiB in eight partitions, while a producer sends 200 requests a second to the two others. *Apart* stands in for a machine of its own: the follower has its logs in memory, and the lowest priority.", """\
The three nodes share two cores and one disk, and the follower is fed as fast as it goes: that is what the producer feels ([profile](benchmarks.md#catching-up)). `catch-up-bytes-per-second` bounds it.
We caught up at 386 MB/s in the run before. Why it was less now is not known; compiling without profiles makes [no clear difference](benchmarks.md#kafkas-producer)."""),
    "tls": ("TLS", """\
TLS 1.3 and plain text at one node, with batches of 64 KiB. In *produce* and *consume* four clients do their cryptography outside of the measured time, as if they had a machine of their own. In the other rows they do it
meanwhile, on the node's two cores, and take about as much processor time as the node.""", """\
These figures are from an earlier run than the others. Its first two measures were new, and do not compare with the rows of the same names in the run before. The machine was nearly twice as fast in one of our rounds as in the two others, so that ratios near their goals decide nothing.
Consuming over TLS is far from 0.6 of plain text, where sendfile(2) touches no byte: the cipher alone costs as much as all of that ([profile](benchmarks.md#tls))."""),
}
