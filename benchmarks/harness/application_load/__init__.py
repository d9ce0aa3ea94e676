"""The traffic of applications: idempotent producers of small lz4 batches, consumer groups that commit, and transactions.

The records are compressed once, and only the batch headers are written for each request. One thread runs all clients.
"""
from .load import Load, Shape, Slice

__all__ = ["Load", "Shape", "Slice"]
