#!/usr/bin/python3
"""Apache Kafka's tools for share groups (KIP-932): members get each record, say what became of it, and administrators look after the groups."""
import collections, glob, json, os, re, subprocess, tempfile, time

from checks import ACCESS, BOOTSTRAP, DATA_DIRS, NO_DATA, RECORDS, REPLICATION, RUN, Skipped, check, equal, expect
from tools import Tools

TOOL = os.path.join(os.environ["INTEROP_KAFKA"], "tool")
PREFIX = RUN + "-shares-"
MEMBERS = 3
run = Tools().run


def create(name, partitions=1):
    """A topic, and a share group of the same name that reads it from its beginning."""
    topic = PREFIX + name
    run("topics", "--create", "--topic", topic, "--partitions", str(partitions), "--replication-factor", str(REPLICATION))
    run("configs", "--alter", "--entity-type", "groups", "--entity-name", topic, "--add-config", "share.auto.offset.reset=earliest")
    return topic


def write(topic, indexes):
    run("console-producer", "--topic", topic, text="".join("value-%d\n" % i for i in indexes))


def consume(topic, *more, count=None):
    """So many records, or those that come until none does for a while. -> [(delivery count, value)]"""
    output = run("console-share-consumer", "--topic", topic, "--group", topic, "--timeout-ms", "60000" if count else "6000", "--formatter-property", "print.delivery=true",
                 *(["--max-messages", str(count)] if count else []), *more)
    return [(int(delivery), value) for delivery, value in re.findall(r"^Delivery:(\d+)\s+(value-\d+)$", output, re.M)]


def offsets(group):
    """-> {(topic, partition): (start offset, lag)}, -1 for none"""
    rows = re.findall(r"^%s\s+(\S+)\s+(\d+)\s+(\d+|-)\s+(\d+|-)\s*$" % re.escape(group), run("share-groups", "--describe", "--group", group, "--offsets"), re.M)
    return {(topic, int(partition)): tuple(-1 if n == "-" else int(n) for n in (start, lag)) for topic, partition, start, lag in rows}


def accepted():
    topic = create("accepted")
    write(topic, range(RECORDS // 10))
    got = consume(topic, count=RECORDS // 10)
    equal(sorted(got, key=lambda r: int(r[1][6:])), [(1, "value-%d" % i) for i in range(RECORDS // 10)], "records")
    equal(consume(topic), [], "records that were accepted")
    equal(offsets(topic)[topic, 0][1], 0, "lag")


def released():
    topic = create("released")
    write(topic, range(10))
    # Each poll gives everything back; the limit of five deliveries ends it.
    got = consume(topic, "--release", count=50)
    counts = collections.Counter(value for _, value in got)
    equal(counts, {"value-%d" % i: 5 for i in range(10)}, "deliveries")
    for value in counts:
        equal([delivery for delivery, v in got if v == value], [1, 2, 3, 4, 5], "delivery counts of " + value)
    equal(consume(topic), [], "records that were delivered too often")


def rejected():
    topic = create("rejected")
    write(topic, range(10))
    equal(sorted(consume(topic, "--reject", count=10)), [(1, "value-%d" % i) for i in range(10)], "records")
    equal(consume(topic), [], "records that were rejected")


def configure(kind, name, **settings):
    """Names with _ for each dot."""
    run("configs", "--alter", "--entity-type", kind, "--entity-name", name, "--add-config", ",".join("%s=%s" % (key.replace("_", "."), value) for key, value in settings.items()))


def dead_letters():
    """What is rejected reaches the group's dead-letter topic, and tells where it was."""
    topic = create("dead")
    letters = "dlq." + topic
    run("topics", "--create", "--topic", letters, "--partitions", "1", "--replication-factor", str(REPLICATION))
    configure("topics", letters, errors_deadletterqueue_group_enable="true")
    configure("groups", topic, errors_deadletterqueue_topic_name=letters, errors_deadletterqueue_copy_record_enable="true")
    write(topic, range(10))
    consume(topic, "--reject", count=10)
    output = run("console-consumer", "--topic", letters, "--from-beginning", "--max-messages", "10", "--timeout-ms", "60000", "--formatter-property", "print.headers=true")
    found = re.findall(r"__dlq.errors.topic:%s,.*__dlq.errors.offset:(\d+),.*__dlq.errors.message:Offset rejected by client.\s+value-(\d+)$" % re.escape(topic), output, re.M)
    equal(sorted(int(offset) for offset, _ in found), list(range(10)), "offsets of dead letters")
    expect(all(offset == value for offset, value in found), "a dead letter is not the record that it names: %s" % found)


def headers():
    """Priorities, times and ids in headers."""
    topic = create("headers")
    configure("groups", topic, share_priority_header_name="priority", share_delivery_time_header_name="at", share_duplicate_detection_header_name="id")
    due = time.time() + 12
    lines = ["priority:1|value-0", "priority:9|value-1", "id:a|value-2", "id:a|value-3", "at:%d|value-4" % (due * 1000)]
    run("console-producer", "--topic", topic, "--reader-property", "parse.headers=true", "--reader-property", "headers.delimiter=|", text="".join(line + "\n" for line in lines))
    values = [value for _, value in consume(topic, count=4)]
    expect(time.time() >= due, "value-4 came %.1f s before its time" % (due - time.time()))
    equal(values, ["value-1", "value-0", "value-2", "value-4"], "records")
    equal(consume(topic), [], "records that were produced twice")


def members():
    """Several members at a time, and one that is killed: every record is acknowledged, and none by two."""
    topic = create("members", 3)
    member = [TOOL, "verifiable-share-consumer", "--bootstrap-server", BOOTSTRAP, *ACCESS, "--topic", topic, "--group-id", topic, "--offset-reset-strategy", "earliest", "--acknowledgement-mode", "sync", "--verbose"]
    # Files, not pipes: a member whose output nobody reads stands still when the pipe is full.
    outputs = [tempfile.TemporaryFile("w+") for _ in range(MEMBERS)]
    processes = [subprocess.Popen(member, stdout=output, stdin=subprocess.DEVNULL) for output in outputs]
    try:
        run("verifiable-producer", "--topic", topic, "--max-messages", str(RECORDS), "--throughput", str(RECORDS // 10))
        processes[0].kill()
        # The killed one is missed when its session has ended, and that begins anew with each coordinator that is restarted meanwhile.
        end = time.monotonic() + 300
        while (lags := [lag for _, lag in offsets(topic).values()]) != [0, 0, 0] and time.monotonic() < end:
            time.sleep(1)
        equal(lags, [0, 0, 0], "lag")
        run("share-groups", "--describe", "--group", topic, "--members", "--verbose")
    finally:
        for process in processes:
            process.terminate()
    acknowledged = collections.Counter()
    for process, output in zip(processes, outputs):
        process.wait(timeout=60)
        output.seek(0)
        for line in output.read().splitlines():
            event = json.loads(line) if line.startswith("{") and line.endswith("}") else {}
            if event.get("name") == "offsets_acknowledged" and event.get("success"):
                for partition in event["partitions"]:
                    acknowledged.update((partition["partition"], offset) for offset in partition["offsets"])
    twice = [record for record, count in acknowledged.items() if count > 1]
    equal(twice, [], "records that were acknowledged twice")
    # What the killed one did not live to tell is missing in its output.
    expect(len(acknowledged) >= RECORDS * 9 // 10, "%d of %d records were acknowledged" % (len(acknowledged), RECORDS))
    return "%d acknowledgements seen" % len(acknowledged)


def administration():
    topic = create("administration", 2)
    write(topic, range(20))
    equal(len(consume(topic, count=20)), 20, "records")
    has(run("share-groups", "--list"), "^%s$" % topic)
    has(run("share-groups", "--list", "--state"), r"^%s\s+(Empty|Stable)" % topic)
    has(run("groups", "--list"), r"^%s\s+Share\s+share" % topic)
    has(run("share-groups", "--describe", "--group", topic, "--state"), r"^%s\s+.*Empty\s+0" % topic)
    equal({key: lag for key, (_, lag) in offsets(topic).items()}, {(topic, 0): 0, (topic, 1): 0}, "lags")
    run("share-groups", "--reset-offsets", "--group", topic, "--topic", topic, "--to-earliest", "--execute")
    equal({key: start for key, (start, _) in offsets(topic).items()}, {(topic, 0): 0, (topic, 1): 0}, "starts after a reset")
    equal(len(consume(topic, count=20)), 20, "records after a reset")
    run("share-groups", "--delete-offsets", "--group", topic, "--topic", topic)
    equal(offsets(topic), {}, "offsets that were deleted")
    run("share-groups", "--delete", "--group", topic)
    expect(topic not in run("share-groups", "--list"), "a deleted group is listed")


def has(output, *patterns):
    for p in patterns:
        expect(re.search(p, output, re.M), "no /%s/ in: %s" % (p, output[-600:]))


def dump_states():
    if not DATA_DIRS:
        raise Skipped(NO_DATA)
    topic = create("dump")
    write(topic, range(10))
    consume(topic, "--reject", count=10)
    segments = [s for d in DATA_DIRS for s in glob.glob(d + "/__share_group_state-*/*.log") if os.path.getsize(s)]
    output = run("dump-log", "--files", ",".join(segments), "--share-group-state-decoder", bootstrap=False)
    has(output, r'"groupId":"%s".*"snapshotEpoch":0' % topic, r'"groupId":"%s".*"firstOffset":0,"lastOffset":\d+,"deliveryState":4,"deliveryCount":1' % topic)


check("accepted records", accepted)
check("released records", released)
check("rejected records", rejected)
check("dead letters", dead_letters)
check("priorities, times and ids", headers)
check("several members, one of them killed", members)
check("share-groups", administration)
check("dump-log of states", dump_states)
