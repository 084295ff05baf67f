"""A JSON client with persistent connections, which threads can share."""

import json
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import urlencode

import urllib3

CONNECTIONS = 4
TIMEOUT_SECONDS = 120


class RestError(Exception):
    def __init__(self, request: str, status: int, body: str) -> None:
        super().__init__(f"{request}: {status} {body}")
        self.status = status


class Rest:
    def __init__(self, url: str, login: str | None = None) -> None:
        self.url = url
        self._headers = urllib3.make_headers(basic_auth=login)
        self._pool = urllib3.PoolManager(
            maxsize=CONNECTIONS, timeout=TIMEOUT_SECONDS, retries=False
        )

    def call(self, method: str, path: str, body: object = None, **query: str | int) -> Any:  # noqa: ANN401
        content = None if body is None else json.dumps(body).encode()
        path += f"?{urlencode(query)}" if query else ""
        return self._send(method, path, content, "application/json")

    def upload(self, path: str, fields: Mapping[str, str | tuple[str, str]]) -> Any:  # noqa: ANN401
        """A file is a pair of name and content."""
        return self._send("POST", path, *urllib3.encode_multipart_formdata(fields))

    def _send(self, method: str, path: str, body: bytes | None, media_type: str) -> Any:  # noqa: ANN401
        headers = {**self._headers, "Content-Type": media_type}
        response = self._pool.request(method, f"{self.url}/{path}", body=body, headers=headers)
        if response.status >= 300:
            text = response.data.decode(errors="replace")
            raise RestError(f"{method} {self.url}/{path}", response.status, text)
        return response.json() if response.data else None


def concurrently[T](function: Callable[[T], object], items: Iterable[T]) -> None:
    """Calls `function` for each item, one call per connection at a time."""
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(function, items))
