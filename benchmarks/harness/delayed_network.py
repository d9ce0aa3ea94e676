"""A network path with a fixed round-trip time, for kernels without netem.

A TUN device holds each IP packet and sends it back with its addresses swapped, so a connection to FAR reaches a server
that listens on NEAR. Unlike with a TCP proxy, socket buffers and slow start limit a connection as they do between data
centres. The device exists only in a private network namespace.
"""
import contextlib
import ctypes
import fcntl
import multiprocessing
import os
import select
import struct
import subprocess
import sys
import time
from collections import deque
from collections.abc import Iterator

NEAR, FAR = "198.18.0.1", "198.18.0.2"  # The range that is reserved for benchmarks.
MTU = 9000  # Smaller packets would make the relay the bottleneck.
CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


def relay(device: int, one_way_seconds: float) -> None:
    in_flight: deque[tuple[float, bytes]] = deque()
    while True:
        select.select([device], [], [], max(0, in_flight[0][0] - time.monotonic()) if in_flight else None)
        with contextlib.suppress(BlockingIOError):
            while True:
                packet = os.read(device, MTU)
                if packet[0] >> 4 == 4:  # Swapping IPv4 addresses changes no checksum.
                    in_flight.append((time.monotonic() + one_way_seconds, packet[:12] + packet[16:20] + packet[12:16] + packet[20:]))
        now = time.monotonic()
        while in_flight and in_flight[0][0] <= now:
            os.write(device, in_flight.popleft()[1])


@contextlib.contextmanager
def delayed_network(round_trip_ms: float) -> Iterator[None]:
    """Moves this process and its future children into a new network namespace with the delayed path. Needs root."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        sys.exit(f"Failed to create a network namespace: {os.strerror(ctypes.get_errno())}. A delay needs root.")
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wan", IFF_TUN | IFF_NO_PI))
    for command in ("link set lo up", f"address add {NEAR} peer {FAR} dev wan", f"link set wan mtu {MTU} txqueuelen 20000 up"):
        subprocess.run(["ip", *command.split()], check=True)
    process = multiprocessing.get_context("fork").Process(target=relay, args=(device, round_trip_ms / 2000), daemon=True)
    process.start()
    try:
        yield
    finally:
        process.kill()
        process.join()
        os.close(device)
