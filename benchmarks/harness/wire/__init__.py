"""A load generator that speaks the Kafka protocol with the standard library only.

It builds its requests once and sends them repeatedly, which leaves most of the CPU time to the broker under test.
Times are in seconds and sizes in bytes, unless a name specifies another unit.
"""
from .admin import create_topic, delete_topics, end_offsets, first_metadata, is_serving, leaders, metadata
from .batches import CRC_TABLE, batch, crc32c, varint
from .latencies import end_to_end, latency, percentile_ms, produce_on_schedule
from .messages import (
    API_VERSIONS,
    CREATE_TOPICS,
    FETCH,
    METADATA,
    PRODUCE,
    Reader,
    fetch_body,
    frame,
    produce_body,
    produce_error,
    string,
)
from .network import call, connect, connect_tcp, receive_exactly, tls_listeners
from .throughput import consume, produce

__all__ = [
    "API_VERSIONS", "CREATE_TOPICS", "FETCH", "METADATA", "PRODUCE", "Reader", "batch", "call", "connect", "connect_tcp", "consume",
    "crc32c", "create_topic", "delete_topics", "end_offsets", "end_to_end", "fetch_body", "first_metadata", "frame", "is_serving",
    "latency", "leaders", "metadata", "percentile_ms", "produce", "produce_body", "produce_error", "produce_on_schedule",
    "receive_exactly", "string", "tls_listeners",
]

# Aliases for the scripts that encode their own requests.
_T, _varint, _str, _exactly = CRC_TABLE, varint, string, receive_exactly
_fetch_body, _produce_errors, _serving = fetch_body, produce_error, is_serving
