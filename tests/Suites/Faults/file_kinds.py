"""Classifies the files of a log directory (docs/formats/log-directory.md). Add a new kind of file here, and the sweep damages it."""
import re
from dataclasses import dataclass
from pathlib import Path

from cluster import METADATA_JOURNAL
from waiting import Failure

# Each pattern is also the name of its kind.
GUARD = ".actorbroker_guard-0.*-delete"
DIRECTORY_FILES = (
    "meta.properties", ".lock", ".kafka_cleanshutdown", "broker-epoch", "cluster-image",
    "recovery-point-offset-checkpoint", "replication-offset-checkpoint", "log-start-offset-checkpoint", "cleaner-offset-checkpoint",
    ".actorbroker_durability", ".actorbroker_boot", ".actorbroker_lost", ".actorbroker_journal", ".actorbroker_origin",
    ".actorbroker_commit_0", ".actorbroker_commit_1", GUARD,
    ".actorbroker_reserve", ".actorbroker_probe", ".actorbroker_status", ".actorbroker_cluster_defaults", ".actorbroker_voters",
    ".actorbroker_history", ".actorbroker_history_10s", ".actorbroker_history_5m",
)
GUARD_FILES = ("keep", "[01].[0-9]*")
PARTITION_FILES = (
    "*.log", "*.index", "*.timeindex", "*.txnindex", "*.snapshot",
    "leader-epoch-checkpoint", "partition.metadata", ".actorbroker_tombstones", ".actorbroker_manifest",
)
JOURNAL_FILES = (*PARTITION_FILES, "*.checkpoint", "quorum-state")

SUFFIXES = ("", ".tmp", ".part", ".deleted", ".cleaned", ".swap")
"""A known name with one of these suffixes is a separate kind: a checksummed copy, or a file that is being replaced."""

PARTITION_DIRECTORY = re.compile(r".+-\d+")
ABANDONED_DIRECTORY = re.compile(r".+-\d+\.[0-9a-f]{32}-(delete|stray)")


@dataclass(frozen=True)
class StoredFile:
    path: Path
    kind: str
    partition: str | None = None
    """The name of its partition's directory, or None for a file of the node or its metadata journal."""


def list_files(directory: Path) -> list[StoredFile]:
    """Returns every file that a node may read again. Raises Failure for a file of an unknown kind."""
    files = []
    for entry in sorted(directory.iterdir()):
        if entry.name == METADATA_JOURNAL:
            files += [StoredFile(path, "journal " + _kind_in_log(path, JOURNAL_FILES)) for path in sorted(entry.iterdir())]
        elif entry.is_dir() and PARTITION_DIRECTORY.fullmatch(entry.name):
            files += [StoredFile(path, _kind_in_log(path, PARTITION_FILES), entry.name) for path in sorted(entry.iterdir())]
        elif entry.match(GUARD):
            files += [StoredFile(path, "guard " + _kind(path, GUARD_FILES)) for path in sorted(entry.iterdir())]
            files.append(StoredFile(entry, GUARD))
        elif not ABANDONED_DIRECTORY.fullmatch(entry.name):
            files.append(StoredFile(entry, _kind(entry, DIRECTORY_FILES)))
    return files


def _kind_in_log(path: Path, patterns: tuple[str, ...]) -> str:
    """Recovery treats the active segment differently, so it is a separate kind."""
    kind = _kind(path, patterns)
    return "active *.log" if kind == "*.log" and path == max(path.parent.glob(kind)) else kind


def _kind(path: Path, patterns: tuple[str, ...]) -> str:
    for kind in (pattern + suffix for suffix in SUFFIXES for pattern in patterns):
        if path.match(kind):
            return kind
    raise Failure(f"the sweep does not know the file {path.parent.name}/{path.name}. Add its kind to tests/Suites/Faults/file_kinds.py")
