"""Runs an object store for TieredCluster, behind a TCP proxy that can slow all traffic and hold uploads:  KIND DIRECTORY PROXY_ADDRESS

Each line of input is a JSON array with a command and its arguments, and gets one line of JSON as its result."""
import contextlib
import json
import re
import socket
import socketserver
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Harness"))
from fault_servers import wait_for
from object_stores import STORES


class StoreProxy(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, address, store_port):
        super().__init__((address, 0), socketserver.BaseRequestHandler)
        self.store_port, self.port = store_port, self.server_address[1]
        self.delay_seconds = 0
        self._pattern, self.held, self._released = None, [], threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def hold(self, pattern):
        """Holds the requests that match. They reach the store after the release, as late writes."""
        self.held, self._released = [], threading.Event()
        self._pattern = re.compile(pattern.encode())

    def release(self):
        self._pattern = None
        self._released.set()

    def finish_request(self, request, client_address):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.store_port)) as store:
            responses = threading.Thread(target=self._forward, args=(store, request), daemon=True)
            responses.start()
            self._forward(request, store)
            responses.join()

    def _forward(self, source, target):
        was_held = False
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(256 * 1024):
                if (pattern := self._pattern) and (match := pattern.match(data)):
                    was_held = True
                    self.held.append(match)
                    self._released.wait()
                time.sleep(self.delay_seconds)
                target.sendall(data)
        if was_held:
            time.sleep(1)  # The store would cancel the late write on seeing that its client is gone.
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


def serve(kind, directory, address):
    with contextlib.closing(STORES[kind](Path(directory))) as store:
        store.start()
        wait_for("the store", store.is_ready)
        wait_for("the bucket", lambda: [store.create_bucket()])
        proxy = StoreProxy(address, store.port)
        settings = store.node_settings("tiering", "topics", proxy.port)
        commands = {
            "settings": lambda: [f"{key}={value.replace('127.0.0.1', address)}" for key, value in settings.items()],
            "start": store.start, "stop": store.stop, "list": lambda: wait_for("a listing", lambda: [list(store.list_objects())])[0],
            "has-uploads": store.has_uploads, "delay": lambda seconds: setattr(proxy, "delay_seconds", seconds),
            "hold": proxy.hold, "held": lambda: proxy.held[0][1].decode() if proxy.held else None, "release": proxy.release,
        }
        for line in sys.stdin:
            name, *arguments = json.loads(line)
            print(json.dumps(commands[name](*arguments)), flush=True)


if __name__ == "__main__":
    serve(*sys.argv[1:])
