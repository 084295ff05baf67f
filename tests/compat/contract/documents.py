"""The document operations. `traffic.py` validates the responses."""

import json
import urllib.request
import uuid
from typing import Any

from data import PATIENCE_S, Part, Server, equal

CONTENT = bytes(range(256)) + b"\r\n--\r\n"


def described(name: str, metadata: Any) -> Part:
    return name, "blob", json.dumps(metadata).encode()


def path_of(reference: Any, suffix: str = "") -> str:
    return f"/documents/{reference['documentId']}{suffix}?contentHash={reference['contentHash']}"


def single_document(server: Server) -> None:
    own = uuid.uuid4().hex
    metadata = {"fileName": "Grüße.bin", "processInstanceKey": "1", "customProperties": {"pages": [1, 2]}}
    parts = [("file", "a.bin", CONTENT), described("metadata", metadata)]
    status, reference = server.upload(f"/documents?documentId={own}", parts)
    assert status == 201, f"the upload answered {status}: {reference}"
    equal(reference["metadata"] | metadata | {"size": len(CONTENT)}, reference["metadata"])
    equal(CONTENT, server.do_get(path_of(reference)))
    equal(400, server.get(path_of(reference | {"contentHash": "0"}))[0])
    link = server.do(path_of(reference, "/links"), {"timeToLive": 600_000})
    with urllib.request.urlopen(link["url"], timeout=PATIENCE_S) as shared:
        equal(CONTENT, shared.read())
    server.do(f"/documents/{own}", {}, "DELETE")
    equal(404, server.get(path_of(reference))[0])
    equal(415, server.post("/documents", {})[0])


def document_batch(server: Server) -> None:
    files = [("files", "a.bin", CONTENT), ("files", "b.bin", b"")]
    status, batch = server.upload("/documents/batch", files)
    assert status == 201, f"the upload answered {status}: {batch}"
    equal([CONTENT, b""], [server.do_get(path_of(one)) for one in batch["createdDocuments"]])
    expired = described("metadataList", [{}, {"expiresAt": "2000-01-31T12:00:00Z"}])
    status, batch = server.upload("/documents/batch", [*files, expired])
    equal((207, ["b.bin"]), (status, [one["fileName"] for one in batch["failedDocuments"]]))
    equal(400, server.upload("/documents/batch", [*files, described("metadataList", [{}])])[0])


CHECKS = (single_document, document_batch)
