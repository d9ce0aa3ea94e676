"""A TCP proxy between the brokers and the S3 server, which can slow all traffic and hold an upload."""
import contextlib
import re
import socket
import socketserver
import threading
import time


class StoreProxy(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, store_port):
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.store_port, self.port = store_port, self.server_address[1]
        self.delay_seconds = 0
        self._pattern, self._held, self._released = None, [], threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @contextlib.contextmanager
    def holding(self, pattern):
        """Holds the requests that match, and yields the growing list of matches. They reach the store afterwards, as late writes."""
        self._held, self._released = [], threading.Event()
        self._pattern = re.compile(pattern.encode())
        try:
            yield self._held
        finally:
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
                    self._held.append(match)
                    self._released.wait()
                time.sleep(self.delay_seconds)
                target.sendall(data)
        if was_held:
            time.sleep(1)  # The store would cancel the late write on seeing that its client is gone.
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
