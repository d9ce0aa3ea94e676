#!/usr/bin/python3
"""Apache Kafka's tool for streams groups (KIP-1071). The member that it looks at is made here: its heartbeats are written by hand."""
import re, struct

from checks import BOOTSTRAP, REPLICATION, RUN, ask, await_condition, check, dial, equal, expect
from tools import Tools

GROUPS = "org.apache.kafka.tools.streams.StreamsGroupCommand"
HEARTBEAT, NOT_NOW = 88, (14, 15, 16)  # a coordinator that loads, is not there yet, or is another broker
run = Tools().run


def has(output, *patterns):
    for pattern in patterns:
        expect(re.search(pattern, output, re.M), "no /%s/ in: %s" % (pattern, output[-600:]))


def text(s):
    return bytes([len(s) + 1]) + s.encode()


def topology(source, changelog):
    """One part that reads a topic and keeps state."""
    state = b"\2" + text(changelog) + struct.pack(">ih", 0, 0) + b"\1\0"
    return b"\1" + struct.pack(">i", 1) + b"\2" + text("0") + b"\2" + text(source) + b"\1" + state + b"\1\1\1\0\0"


class Member:
    def __init__(self, group, source):
        self.group, self.topology, self.epoch = group, topology(source, group + "-changelog"), 0

    def heartbeat(self, epoch=None):
        """-> the error code. Each broker is asked, since one of them coordinates."""
        asked = self.epoch if epoch is None else epoch
        joins = asked == 0
        body = text(self.group) + text("member") + struct.pack(">ii", asked, -1) + b"\0\0" + struct.pack(">i", 30000 if joins else -1)
        body += (self.topology if joins else b"\xff") + (b"\1\1\1" if joins else b"\0\0\0") + (text("process") if joins else b"\0") + b"\xff\0\0\0\0\0"
        for broker in BOOTSTRAP.split(","):
            try:
                answer = call(broker, body)
            except (OSError, struct.error):
                error = NOT_NOW[0]  # a node that is away
                continue
            error = struct.unpack_from(">h", answer, 9)[0]
            if error not in NOT_NOW:
                break
        if error == 0:
            at = 11 + max(1, answer[11])  # behind the error message
            self.epoch = struct.unpack_from(">i", answer, at + answer[at])[0]
        return error


def call(broker, body):
    request = struct.pack(">hhih", HEARTBEAT, 0, 1, 7) + b"interop\0" + body
    with dial(broker) as connection:
        return ask(connection, request)


def groups():
    topic, group = RUN + "-streams-in", RUN + "-streams"
    run("topics", "--create", "--topic", topic, "--partitions", "2", "--replication-factor", str(REPLICATION))
    member = Member(group, topic)
    run(GROUPS, "--describe", "--group", group, code=1)  # who asks for a coordinator has the topic of groups made
    await_condition(lambda: member.heartbeat() == 0, "a member that joins")

    def meanwhile(name, *arguments, code=0):
        """Runs a tool while the member is alive."""
        await_condition(lambda: member.heartbeat() == 0, "a member that is still in the group")
        return run(name, *arguments, code=code)

    await_condition(lambda: re.search(r"\sStable\s", meanwhile(GROUPS, "--describe", "--group", group, "--state")), "a group whose topics are made and whose tasks are given out", step=lambda: None)
    has(meanwhile(GROUPS, "--list"), "^%s$" % group)
    has(meanwhile(GROUPS, "--list", "--state"), r"^%s\s+Stable" % group)
    has(meanwhile("groups", "--list"), r"^%s\s+Streams\s+streams" % group)
    has(meanwhile("topics", "--describe", "--topic", group + "-changelog"), "PartitionCount: 2")
    has(meanwhile(GROUPS, "--describe", "--group", group, "--members"), r"^%s\s+member\s+process\s+interop\s+ACTIVE:\s+0:\[0,\s*1\]" % group)
    has(meanwhile(GROUPS, "--delete", "--group", group), "could not be deleted due to: .*GroupNotEmptyException")
    equal(member.heartbeat(-1), 0, "error of a member that leaves")
    run(GROUPS, "--delete", "--group", group)
    expect(group not in run(GROUPS, "--list").split(), "a deleted group is listed")


check("streams-groups", groups)
