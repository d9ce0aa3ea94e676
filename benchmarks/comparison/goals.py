"""The performance goals, each with the section that explains a miss."""
import re
from typing import NamedTuple

from .results import FLOOR, OURS, Rounds, median, ratio

AT_LIMIT = 1.3  # A result within this multiple of its floor leaves little to gain.


class Goal(NamedTuple):
    pattern: str  # Matches the names of the measures.
    bound: float
    profile: str  # An anchor in docs/internals/profiles.md.
    is_relative: bool = True  # The bound applies to the ratio to the other system.

    @property
    def link(self) -> str:
        """Relative to the benchmarks folder."""
        return f"../docs/internals/profiles.md#{self.profile}"

    def is_met(self, key: str, rounds: Rounds) -> bool | None:
        """Returns None if a required figure is missing."""
        value = ratio(rounds) if self.is_relative else median(rounds, OURS)
        if value is None:
            return None
        return value >= self.bound if is_higher_better(key) else value <= self.bound


def multiple_of_floor(rounds: Rounds) -> float | None:
    ours, floor = median(rounds, OURS), median(rounds, FLOOR)
    return ours / floor if ours is not None and floor else None


def absolute(pattern: str, bound: float, profile: str) -> Goal:
    return Goal(pattern, bound, profile, is_relative=False)


EQUAL, TRAFFIC, IDLE = "equal-durability", "application-traffic", "start-and-idle"
EVERYDAY, MESSAGING, SECURED = "everyday-load", "queues-and-mqtt", "secured-load"

# The first match in a section applies.
GOALS = {
    "equal": [
        Goal("^both.*64K.*CPU", 0.18, EQUAL), Goal("^both.*CPU", 0.1, EQUAL),
        Goal("^neither.*64K.*MB/s", 2.5, EQUAL), Goal("^neither.*MB/s", 4, EQUAL),
        Goal("^neither.*64K.*CPU", 0.25, EQUAL), Goal("^neither.*CPU", 0.18, EQUAL)],
    "everyday": [Goal("^idle.*CPU", 0.4, EVERYDAY), Goal("^neither.*CPU", 0.25, EVERYDAY), Goal("^default.*CPU", 0.4, EVERYDAY)],
    "secured": [
        Goal("^default.*CPU", 0.4, SECURED), Goal("^neither.*CPU", 0.3, SECURED), Goal("^replay", 0.45, SECURED),
        Goal("^short-lived", 0.3, SECURED)],
    "traffic": [Goal("% load, CPU", 0.25, TRAFFIC), Goal("end-to-end p", 1, TRAFFIC)],
    "node": [Goal("^produce.*64K.*CPU", 0.33, EQUAL), Goal("^produce.*CPU", 0.28, EQUAL)],
    "idle": [Goal("^start", 0.22, IDLE), Goal("RSS", 0.27, IDLE)],
    "cluster": [Goal("64K.*MB/s", 2.5, "replicated-writes"), Goal("MB/s", 3, "replicated-writes"), Goal("CPU", 0.25, "replicated-writes")],
    "requests": [Goal("^one node.*p50", 0.7, "small-requests-to-one-node"), Goal("^RF3.*p50", 0.7, "small-requests-to-three-nodes")],
    "end-to-end": [Goal("p99", 0.3, "end-to-end-latency")],
    "tls": [Goal("MB/s", 1.5, "tls")],
    "cold": [Goal("MB/s", 1.1, "reading")],
    "reading": [Goal("^small, GB/s", 1.1, "reading"), Goal("GB/s", 1.5, "reading"), Goal("CPU", 0.6, "reading")],
    "partitions": [
        Goal("^fetching from 100,", 1.1, "many-partitions"),
        Goal("10,000, MB/s", 2, "many-partitions"),
        absolute("^producing, 10,000 to", 0.8, "many-partitions"),
        absolute("^fetching, 10,000 to", 0.6, "many-partitions")],
    "partition-costs": [
        absolute("^settled idle CPU, 10,000 to", 2, "many-partitions"),
        absolute("^memory of an idle replica", 64, "many-partitions"),
        absolute("^start after", 3, "many-partitions"),
        absolute("^(creating|deleting)", 10, "many-partitions")],
    "failover": [
        absolute("^kill -9 of a leader, median", 0.3, "failover"),
        absolute("^kill -9 of a leader, longest|^kill -9.*controller.*median", 0.6, "failover"),
        absolute("^kill -9.*controller.*longest", 1, "failover"),
        absolute("controller.*silent.*median", 1.5, "a-silent-controller"),
        absolute("silent.*median", 1.2, "failover"),
        absolute("silent.*longest", 2, "a-silent-controller"),
        absolute("^orderly stop.*median", 0.05, "failover")],
    "connections": [absolute("10,000 idle connections", 8, IDLE)],
    "catch-up": [absolute("ratio of catch-up to quiet", 3, "catching-up")],
    "classic-queues": [Goal("without syncs, CPU", 0.25, MESSAGING)],
    "mqtt": [Goal("persistent fan-out", 1.1, MESSAGING)],
    "release": [Goal("MB/s", 0.95, EQUAL), Goal("CPU s/GB", 1.05, EQUAL), Goal("^start|RSS", 1.05, IDLE)],
}


def is_higher_better(key: str) -> bool:
    return bool(re.search(r"([MG]B|requests|records|messages)/s$|^(producing|fetching), ", key))


def find(section: str, key: str) -> Goal | None:
    return next((goal for goal in GOALS.get(section, []) if re.search(goal.pattern, key)), None)
