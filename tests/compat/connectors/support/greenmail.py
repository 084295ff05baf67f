"""GreenMail, its accounts as a mail client sees them, and a relay in front of it."""

import imaplib
import os
import select
import socket
import socketserver
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from .expect import DEADLINE, until
from .process import Process, Workspace

PASSWORD = 'pa"ss w0rd'
USERS = 40


class GreenMail:
    def __init__(self, workspace: Workspace) -> None:
        assert "GREENMAIL_BUILD" in os.environ, "run `cargo xtask compat connectors-email`"
        build = Path(os.environ["GREENMAIL_BUILD"])
        self.smtp, self.imap = workspace.port(), workspace.port()
        self.users = iter(range(USERS))
        java = ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{build}/classes:{build}/dependency/*"]
        process = Process(workspace, [*java, "MailServer", self.smtp, self.imap, USERS, PASSWORD])
        process.logged("GreenMail is ready")

    def account(self) -> Account:
        """One that nobody has used."""
        return Account(self.imap, f"user{next(self.users)}@mail.test")


class Account:
    def __init__(self, port: int, address: str) -> None:
        self.port, self.address = port, address

    @contextmanager
    def client(self) -> Iterator[imaplib.IMAP4]:
        with imaplib.IMAP4("127.0.0.1", self.port, timeout=DEADLINE) as client:
            client.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            client.login(self.address, PASSWORD)
            yield client

    def add(self, *sources: bytes) -> None:
        with self.client() as client:
            for source in sources:
                assert client.append("INBOX", "", "", source)[0] == "OK"

    def count(self, criteria: str = "ALL", folder: str = "INBOX") -> int:
        with self.client() as client:
            if client.select(folder, readonly=True)[0] != "OK":
                return 0
            return len(client.search(None, criteria)[1][0].split())

    def sources(self) -> list[bytes]:
        with self.client() as client:
            client.select(readonly=True)
            return [it[1] for it in client.fetch("1:*", "(BODY.PEEK[])")[1] if type(it) is tuple]


class Relay(socketserver.ThreadingTCPServer):
    """Adds `implicit` TLS, or STARTTLS for `smtp` or `imap`, with the suite's certificates.

    With `refuse` it rejects STARTTLS, which GreenMail itself accepts.

    Once a client sends `cut`, it sets `was_cut`, and forwards nothing more on that connection.
    """

    daemon_threads = True

    def __init__(
        self, workspace: Workspace, upstream: int, tls: str = "", keys: Path | None = None
    ) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.upstream, self.tls, self.port = upstream, tls, self.server_address[1]
        self.cut, self.was_cut = b"", threading.Event()
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        if keys:
            self.context.load_cert_chain(keys.with_suffix(".pem"), keys.with_suffix(".key"))
        threading.Thread(target=self.serve_forever, daemon=True).start()
        workspace.callback(self.shutdown)

    def cut_at(self, text: bytes) -> None:
        self.cut, self.was_cut = text, threading.Event()

    def await_cut(self) -> None:
        until(f"the client to send {self.cut!r}", self.was_cut.is_set)

    def finish_request(self, client: socket.socket, _address: object) -> None:
        with suppress(OSError), socket.create_connection(("127.0.0.1", self.upstream)) as server:
            if self.tls == "refuse":
                return self.refuse(client, server.recv(1024))
            if self.tls in ("smtp", "imap"):
                client.sendall(server.recv(1024))
                if self.tls == "smtp":
                    client.recv(1024)
                    client.sendall(b"250-relay\r\n250 STARTTLS\r\n")
                words = client.recv(1024).split()
                assert words[-1] == b"STARTTLS", words
                client.sendall(b"220 go\r\n" if self.tls == "smtp" else words[0] + b" OK go\r\n")
            if self.tls:
                client = self.context.wrap_socket(client, server_side=True)
            with client:
                self.forward(client, server)

    def refuse(self, client: socket.socket, greeting: bytes) -> None:
        client.sendall(greeting)
        is_imap = greeting.startswith(b"*")
        while words := client.recv(1024).split():
            if is_imap:
                client.sendall(words[0] + b" BAD unknown command\r\n")
            else:
                client.sendall(b"250 relay\r\n" if words[0] == b"EHLO" else b"502 unknown\r\n")

    def forward(self, client: socket.socket, server: socket.socket) -> None:
        while ready := select.select([client, server], [], [], DEADLINE)[0]:
            data = ready[0].recv(1 << 16)
            if self.cut and ready[0] is client and self.cut in data:
                self.was_cut.set()
                while data:
                    data = client.recv(1 << 16)
            if not data:
                return
            (server if ready[0] is client else client).sendall(data)
