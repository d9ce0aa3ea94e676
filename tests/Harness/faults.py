"""Gives single nodes of a local cluster slow or hung syncs, a shifted wall clock or no network, with faults.c. Needs a C compiler.

    faults = Faults(directory, program)
    launcher = Launcher(directory, port, 3, env=faults.env)
    launcher.start()
    faults.hang_syncs(2)
    faults.clear(2)

A fault takes effect immediately, and also applies to a node that starts later. For another launcher, add
`faults.process_env(node)` to the environment of the node's process.
"""
import os
import shlex
import struct
import subprocess
from pathlib import Path

SOURCE = Path(__file__).resolve().with_name("faults.c")

# The layout of `struct faults`.
FIELD = struct.Struct("=q")
SYNC_DELAY_POSITION, CLOCK_OFFSET_POSITION, LAST_CUT_PORT_POSITION, FIRST_CUT_PORT_POSITION, CONTROL_FILE_SIZE = 0, 8, 16, 24, 32

WRAPPER = """#!/bin/sh
for argument; do
  case $argument in node.id=*) export FAULTS_FILE={directory}/"${{argument#node.id=}}.faults" LD_PRELOAD={library} ;; esac
done
[ -z "$FAULTS_FILE" ] || [ -e "$FAULTS_FILE" ] || head -c {size} /dev/zero >"$FAULTS_FILE"
exec {program} "$@"
"""


class Faults:
    """The faults of the nodes that run `program`. The library and the control files are in `directory`/faults."""

    def __init__(self, directory: str | Path, program: str | Path) -> None:
        self._directory = Path(directory).resolve() / "faults"
        self._directory.mkdir(parents=True, exist_ok=True)
        self._library = self._directory / "faults.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-O2", "-Wall", "-Werror", "-o", self._library, SOURCE, "-ldl"], check=True)

        wrapper = self._directory / "actorbroker"
        wrapper.write_text(WRAPPER.format(directory=shlex.quote(str(self._directory)), library=shlex.quote(str(self._library)),
                                          program=shlex.quote(os.path.abspath(program)), size=CONTROL_FILE_SIZE))
        wrapper.chmod(0o755)
        self.env: dict[str, str] = {**os.environ, "ACTORBROKER": str(wrapper)}
        """The environment in which deploy/local-cluster starts each node with its own control file."""

    def process_env(self, node: int) -> dict[str, str]:
        """Returns the variables that subject a process to the node's faults."""
        return {"FAULTS_FILE": str(self._control_file(node)), "LD_PRELOAD": str(self._library)}

    def delay_syncs(self, node: int, delay_ms: int) -> None:
        self._write(node, SYNC_DELAY_POSITION, delay_ms)

    def hang_syncs(self, node: int) -> None:
        self._write(node, SYNC_DELAY_POSITION, -1)

    def shift_clock(self, node: int, offset_seconds: float) -> None:
        """Sets the node's wall clock ahead of the machine's, or behind it if the offset is negative."""
        self._write(node, CLOCK_OFFSET_POSITION, round(offset_seconds * 1000))

    def isolate(self, node: int, ports: range) -> None:
        """Drops the data of the node's connections from and to these ports. Clearing the fault closes those connections."""
        self._write(node, LAST_CUT_PORT_POSITION, ports[-1])
        self._write(node, FIRST_CUT_PORT_POSITION, ports[0])

    def clear(self, node: int) -> None:
        """Removes all of the node's faults, and releases its hung syncs."""
        self.delay_syncs(node, 0)
        self.shift_clock(node, 0)
        self._write(node, FIRST_CUT_PORT_POSITION, 0)

    def _control_file(self, node: int) -> Path:
        path = self._directory / f"{node}.faults"
        if not path.exists():
            path.write_bytes(bytes(CONTROL_FILE_SIZE))
        return path

    def _write(self, node: int, position: int, value: int) -> None:
        with self._control_file(node).open("r+b") as file:
            os.pwrite(file.fileno(), FIELD.pack(value), position)
