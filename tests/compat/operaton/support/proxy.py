"""A proxy on loopback that records the requests to a server, and can reject them."""

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import urllib3

from .rest import TIMEOUT_SECONDS

CONNECTIONS = 16
FORWARDED = ("Accept", "Content-Type")


class Server(ThreadingHTTPServer):
    request_queue_size = CONNECTIONS


@contextmanager
def run_proxy(url: str, admits: Callable[[str, str], bool]) -> Iterator[str]:
    """Yields its URL. `admits` gets each method and path; otherwise the status is 403."""
    pool = urllib3.PoolManager(maxsize=CONNECTIONS, timeout=TIMEOUT_SECONDS, retries=False)

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
            status, content = 403, b""
            if admits(self.command, self.path):
                headers = {it: self.headers[it] for it in FORWARDED if it in self.headers}
                reply = pool.request(
                    self.command, url + self.path, body=body or None, headers=headers
                )
                status, content = reply.status, reply.data
            self.send_response(status)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_POST = do_PUT = do_DELETE = forward

        def log_message(self, format: str, *args: object) -> None:
            pass

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
