"""Starts mongod, and runs commands on it over OP_MSG. Documents can hold strings, integers, floats, booleans, lists and documents."""
import os
import socket
import struct
from pathlib import Path
from typing import Any

OP_MSG = 2013
# The BSON types of fixed size that responses contain. Those without a Python type stay bytes or integers.
FIXED = {0x01: "<d", 0x07: "12s", 0x08: "?", 0x09: "<q", 0x10: "<i", 0x11: "<Q", 0x12: "<q"}


class Int64(int):
    """An integer that is encoded in 64 bits, as the ids of cursors must be."""


def mongod_command(data: Path, port: int) -> list[str]:
    """Creates the data directory, and returns the command of a member of the replica set rs on 127.0.0.1."""
    data.mkdir()
    program = Path(os.environ.get("CONNECTOR_SERVERS", "/var/tmp/actorbroker-servers")) / "mongodb" / "bin" / "mongod"
    return [str(program), "--dbpath", str(data), "--bind_ip", "127.0.0.1", "--port", str(port), "--nounixsocket", "--replSet", "rs",
            "--wiredTigerCacheSizeGB", "0.25", "--setParameter", "diagnosticDataCollectionEnabled=false"]


def encode_value(value: Any) -> tuple[int, bytes]:
    if isinstance(value, str):
        return 0x02, struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
    if isinstance(value, dict):
        return 0x03, encode(value)
    if isinstance(value, list):
        return 0x04, encode({str(index): item for index, item in enumerate(value)})
    kind = {float: 0x01, bool: 0x08, int: 0x10, Int64: 0x12}[type(value)]
    return kind, struct.pack(FIXED[kind], value)


def encode(document: dict[str, Any]) -> bytes:
    body = b""
    for name, value in document.items():
        kind, content = encode_value(value)
        body += bytes([kind]) + name.encode() + b"\0" + content
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def decode(data: bytes) -> dict[str, Any]:
    document: dict[str, Any] = {}
    position = 4
    while kind := data[position]:
        start = data.index(0, position + 1) + 1
        name = data[position + 1:start - 1].decode()
        if kind in FIXED:
            document[name], position = struct.unpack_from(FIXED[kind], data, start)[0], start + struct.calcsize(FIXED[kind])
        elif kind == 0x0A:
            document[name], position = None, start
        else:
            position = start + struct.unpack_from("<i", data, start)[0] + {0x02: 4, 0x03: 0, 0x04: 0, 0x05: 5}[kind]
            content = data[start:position]
            document[name] = (content[4:-1].decode() if kind == 0x02 else content[5:] if kind == 0x05
                              else decode(content) if kind == 0x03 else list(decode(content).values()))
    return document


def run(port: int, database: str, command: dict[str, Any]) -> dict[str, Any]:
    """Returns the response. Any failure, also of one write or of the write concern, raises OSError."""
    body = b"\0" * 5 + encode(command | {"$db": database})
    with socket.create_connection(("127.0.0.1", port), timeout=60) as connection, connection.makefile("rb") as responses:
        connection.sendall(struct.pack("<iiii", len(body) + 16, 1, 0, OP_MSG) + body)
        size = int.from_bytes(responses.read(4), "little")
        message = responses.read(max(size - 4, 0))
    if len(message) != size - 4:
        raise ConnectionError("MongoDB closed the connection")
    response = decode(message[17:])
    if not response["ok"] or "writeErrors" in response or "writeConcernError" in response:
        raise OSError(f"MongoDB rejected {next(iter(command))}: {response}")
    return response


def find_all(port: int, database: str, collection: str) -> list[dict[str, Any]]:
    cursor = run(port, database, {"find": collection, "readConcern": {"level": "majority"}})["cursor"]
    documents: list[dict[str, Any]] = cursor["firstBatch"]
    while cursor["id"]:
        cursor = run(port, database, {"getMore": Int64(cursor["id"]), "collection": collection})["cursor"]
        documents += cursor["nextBatch"]
    return documents
