"""What the clients really sent and received during a slice."""
from collections import Counter
from dataclasses import dataclass, field

from wire.latencies import Sample


@dataclass
class Tally:
    records: int = 0  # These are counted once, when they enter the first topic.
    batch_sizes: Counter[int] = field(default_factory=Counter)
    produce_requests: int = 0
    fetch_requests: int = 0
    offset_commits: int = 0
    retries: int = 0
    deliveries: list[Sample] = field(default_factory=list)  # One for each batch and final group.
    transactions: list[Sample] = field(default_factory=list)
