"""What a server spends on TLS and its sockets without a broker. The client is another process, and its CPU time does not count."""
import multiprocessing
import os
import socket
import ssl
import tempfile
import time
from collections.abc import Callable

Side = Callable[[ssl.SSLSocket], None]
SMALL_MESSAGE_BYTES = 100
CHUNK_BYTES = 256 << 10
EXCHANGES = 20_000


def _receive(connection: ssl.SSLSocket, buffer: memoryview) -> None:
    while buffer:
        if not (count := connection.recv_into(buffer)):
            raise ConnectionError("The other side has closed the connection.")
        buffer = buffer[count:]


def _server_seconds(key_store: str, connections: int, serve: Side, call: Side) -> float:
    server_context, client_context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    server_context.load_cert_chain(key_store)
    server_context.num_tickets = 0
    client_context.check_hostname = False
    client_context.verify_mode = ssl.CERT_NONE

    def run_client(port: int) -> None:
        for _ in range(connections):
            with client_context.wrap_socket(socket.create_connection(("127.0.0.1", port))) as connection:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                call(connection)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        client = multiprocessing.get_context("fork").Process(target=run_client, args=(listener.getsockname()[1],))
        client.start()
        start = time.thread_time()
        for _ in range(connections):
            with server_context.wrap_socket(listener.accept()[0], server_side=True) as connection:
                serve(connection)
        used = time.thread_time() - start
        client.join()
        return used


def _exchanges(key_store: str, connections: int, count: int, request_bytes: int) -> float:
    request, response = memoryview(bytearray(request_bytes)), memoryview(bytearray(SMALL_MESSAGE_BYTES))

    def serve(connection: ssl.SSLSocket) -> None:
        for _ in range(count):
            _receive(connection, request)
            connection.sendall(response)

    def call(connection: ssl.SSLSocket) -> None:
        for _ in range(count):
            connection.sendall(request)
            _receive(connection, response)

    return _server_seconds(key_store, connections, serve, call)


def exchange_seconds(key_store: str, size: int) -> float:
    """Returns the cost of a message and a small response. They follow without a pause, because cold caches would raise the floor."""
    return _exchanges(key_store, 1, EXCHANGES, size) / EXCHANGES


def connection_seconds(key_store: str, exchanges: int, connections: int) -> float:
    """Returns the cost of a handshake with some small exchanges."""
    return _exchanges(key_store, connections, exchanges, SMALL_MESSAGE_BYTES) / connections


def file_seconds_per_gb(key_store: str, size: int) -> float:
    """Returns the cost of sending a file from the page cache."""
    chunk, offsets = memoryview(bytearray(os.urandom(CHUNK_BYTES))), range(0, size, CHUNK_BYTES)
    with tempfile.TemporaryFile(dir=os.environ.get("BENCHMARK_DIR")) as file:
        for offset in offsets:
            os.pwrite(file.fileno(), chunk, offset)

        def serve(connection: ssl.SSLSocket) -> None:
            for offset in offsets:
                os.preadv(file.fileno(), [chunk], offset)
                connection.sendall(chunk)

        def call(connection: ssl.SSLSocket) -> None:
            for _ in offsets:
                _receive(connection, chunk)

        return _server_seconds(key_store, 1, serve, call) / (len(offsets) * CHUNK_BYTES) * 1e9
