"""Documents."""

from datetime import UTC, datetime, timedelta
from typing import Any

from data import Server, equal
from documents import described, path_of

from .support import cases, has, new_id, responds, rule


def upload(server: Server, content: bytes = b"content", query: str = "") -> Any:
    status, reference = server.upload(f"/documents{query}", [("file", "a.txt", content)])
    equal(201, status)
    return reference


@rule
def ids_are_generated(server: Server) -> None:
    equal(2, len({upload(server)["documentId"] for _ in range(2)}))


@rule
def existing_id_is_not_overwritten(server: Server) -> None:
    query = f"?documentId={new_id()}"
    reference = upload(server, b"first", query)
    status, _ = server.upload(f"/documents{query}", [("file", "a.txt", b"second")])
    assert status in (400, 409), f"the second upload answered {status}"
    equal(b"first", server.do_get(path_of(reference)))


@cases({"download": ("GET", ""), "link": ("POST", "/links")})
def content_hash_is_required(server: Server, method: str, suffix: str) -> None:
    reference, other = upload(server), upload(server, b"other")
    for query in ("", f"?contentHash={other['contentHash']}"):
        responds(server, 400, f"/documents/{reference['documentId']}{suffix}{query}", None, method)


@cases({"one hour by default": ({}, 60), "as given": ({"timeToLive": 600_000}, 10)})
def link_expires(server: Server, body: Any, minutes: int) -> None:
    link = server.do(path_of(upload(server), "/links"), body)
    lifetime = datetime.fromisoformat(link["expiresAt"]) - datetime.now(UTC)
    assert abs(lifetime - timedelta(minutes=minutes)) < timedelta(minutes=2), f"it lasts {lifetime}"


@rule
def batch_metadata_is_matched_by_index(server: Server) -> None:
    """Its file name overrides that of the part."""
    metadata = [{"customProperties": {"n": 1}}, {"customProperties": {"n": 2}, "fileName": "renamed.txt"}]
    parts = [("files", "a.txt", b"a"), ("files", "b.txt", b"bb"), described("metadataList", metadata)]
    first, second = (one["metadata"] for one in server.upload("/documents/batch", parts)[1]["createdDocuments"])
    has({"fileName": "a.txt", "size": 1, "customProperties": {"n": 1}}, first)
    has({"fileName": "renamed.txt", "size": 2, "customProperties": {"n": 2}}, second)


@rule
def upload_needs_a_file(server: Server) -> None:
    equal(400, server.upload("/documents", [described("metadata", {})])[0])
    equal(400, server.upload("/documents/batch", [described("metadataList", [])])[0])
    equal(415, server.post("/documents/batch", {})[0])
