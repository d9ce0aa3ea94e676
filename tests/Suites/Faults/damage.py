"""Ways to damage a file of a stopped node."""
import os
import shutil
from collections.abc import Callable
from pathlib import Path
from random import Random

from waiting import expect

Damage = Callable[[Path, Random], str]
"""Damages a file at a random position, and returns a description."""


def flip_bit(path: Path, position: int, bit: int = 0) -> None:
    with path.open("r+b") as file:
        (byte,) = os.pread(file.fileno(), 1, position)
        os.pwrite(file.fileno(), bytes([byte ^ (1 << bit)]), position)


def find(path: Path, content: bytes) -> int:
    position = path.read_bytes().find(content)
    expect(position >= 0, f"failed to prepare the damage: {path} does not contain {content!r}")
    return position


def _used_size(path: Path) -> int:
    """Returns the size without the preallocated zeros at the end, where damage would have no effect."""
    content = path.read_bytes()
    used = len(content.rstrip(b"\0"))
    return used if used and len(content) - used > 512 else len(content)


def flipped_bit(path: Path, random: Random) -> str:
    position, bit = random.randrange(_used_size(path)), random.randrange(8)
    flip_bit(path, position, bit)
    return f"bit {bit} of byte {position} flipped"


def zeroed_range(path: Path, random: Random) -> str:
    size = _used_size(path)
    start = random.randrange(size)
    end = min(size, start + random.choice((8, 64, 512, 4096)))
    with path.open("r+b") as file:
        os.pwrite(file.fileno(), bytes(end - start), start)
    return f"bytes {start} to {end - 1} zeroed"


def truncation(path: Path, random: Random) -> str:
    before, size = path.stat().st_size, random.randrange(_used_size(path))
    os.truncate(path, size)
    return f"truncated from {before} to {size} bytes"


def deletion(path: Path, _random: Random) -> str:
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()
    return "deleted"


DAMAGES: tuple[Damage, ...] = (flipped_bit, zeroed_range, truncation, deletion)


def is_applicable(damage: Damage, path: Path) -> bool:
    return damage is deletion or (path.is_file() and path.stat().st_size > 0)
