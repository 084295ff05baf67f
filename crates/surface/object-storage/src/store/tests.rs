//! Tests against `object_store`'s in-memory store and a scripted server. `cargo xtask backup-test` uses a real one.

use std::convert::Infallible;

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use object_store::memory::InMemory;
use tokio::runtime::Runtime;

use super::*;

const KEYS: [(&str, &str); 3] = [
    ("AWS_ACCESS_KEY_ID", "hush-id"),
    ("AWS_SECRET_ACCESS_KEY", "hush-key"),
    ("AWS_SESSION_TOKEN", "hush-token"),
];

fn in_memory() -> Bucket {
    let memory = Arc::new(InMemory::new());
    Bucket::with_clients(&StoreConfig::of("s3://b/a b", &[]), memory.clone(), memory).unwrap()
}

/// An S3 server on loopback that reports each request as `METHOD URI`.
struct Scripted {
    bucket: Bucket,
    requests: std::sync::mpsc::Receiver<String>,
    _runtime: Runtime,
}

impl Scripted {
    fn start(respond: impl Fn(&str, &Request) -> Response + Send + Sync + 'static) -> Self {
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let endpoint = Some(format!("http://{}", listener.local_addr().unwrap()));
        let ((sender, requests), respond) = (std::sync::mpsc::sync_channel(100), Arc::new(respond));
        let handler = move |request: Request| {
            let line = format!("{} {}", request.method(), request.uri());
            let response = respond(&line, &request);
            sender.send(line).unwrap();
            async move {
                axum::body::to_bytes(request.into_body(), usize::MAX).await.unwrap();
                response
            }
        };
        runtime.spawn(axum::serve(listener, axum::Router::new().fallback(handler)).into_future());
        let bucket =
            Bucket::new(&StoreConfig { endpoint, ..StoreConfig::of("s3://b", &KEYS) }).unwrap();
        Self { bucket, requests, _runtime: runtime }
    }
}

fn response(status: u16, body: impl Into<Body>) -> Response {
    let builder = Response::builder().status(status).header("etag", "\"1\"");
    builder.header("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT").body(body.into()).unwrap()
}

#[test]
fn a_file_of_any_size_exists_once_it_is_finished() {
    let bucket = in_memory();
    for size in [0, 1, limits::PART_BYTES, 2 * limits::PART_BYTES + 1] {
        let (name, mut bytes) =
            (format!("partition-1/node-{size}.log"), b"1234567".repeat(size / 7 + 1));
        bytes.truncate(size);
        let mut file = bucket.create(7, &name).unwrap();
        bytes.chunks(100_003).for_each(|chunk| file.append(chunk).unwrap());
        assert_eq!(bucket.open(7, &name).err().unwrap().kind(), ErrorKind::NotFound);
        file.finish().unwrap();
        let mut read = Vec::new();
        bucket.open(7, &name).unwrap().read_to_end(&mut read).unwrap();
        assert!(read == bytes, "{size}");
    }
    assert_eq!(bucket.files(7, "partition-1").unwrap().len(), 4);
    assert_eq!(bucket.buffers.available_permits(), limits::PART_BUFFERS_MAX);
}

#[test]
fn more_uploads_than_buffers_all_finish() {
    let (bucket, bytes) =
        (in_memory(), vec![0; limits::PART_BYTES + limits::UNBUFFERED_BYTES_MAX + 1]);
    std::thread::scope(|scope| {
        for id in 0..=limits::PART_BUFFERS_MAX as u64 {
            let (mut file, bytes) = (bucket.create(id, "partition-1/node-0.log").unwrap(), &bytes);
            scope.spawn(move || file.append(bytes).and_then(|()| file.finish()).unwrap());
        }
    });
    assert_eq!(bucket.list().unwrap().len(), limits::PART_BUFFERS_MAX + 1);
}

#[test]
fn foreign_objects_are_neither_listed_nor_deleted() {
    let bucket = in_memory();
    let zeebe = "42/0/manifest.json";
    for (id, name) in [(1, zeebe), (2, zeebe), (2, REQUEST), (2, "manifest.json"), (20, REQUEST)] {
        bucket.put(id, name, b"{}").unwrap();
    }
    assert_eq!(bucket.listing(None).unwrap().ids().unwrap(), [2, 20]);
    assert_eq!(bucket.delete(1, "manifest.json").unwrap_err().kind(), ErrorKind::NotFound);
    bucket.delete(2, "manifest.json").unwrap();
    assert_eq!(bucket.listing(None).unwrap().ids().unwrap(), [20]);
    assert!(bucket.get(2, zeebe).unwrap().is_some());
}

#[test]
fn a_listing_sees_a_changed_file() {
    let bucket = in_memory();
    for text in [b"1", b"2"] {
        bucket.put(1, REQUEST, text).unwrap();
        assert_eq!(bucket.listing(Some(1)).unwrap().get(1, REQUEST).unwrap().unwrap(), text);
    }
}

#[test]
fn a_repeated_listing_costs_one_request() {
    let server = Scripted::start(|line, _| {
        let object = |id| {
            let rest =
                "<LastModified>2026-01-01T00:00:00Z</LastModified><ETag>1</ETag><Size>2</Size>";
            ["manifest", "request"]
                .map(|name| format!("<Contents><Key>{id}/{name}.json</Key>{rest}</Contents>"))
                .concat()
        };
        let list = format!(
            "<ListBucketResult>{}</ListBucketResult>",
            (1..=20).map(object).collect::<String>()
        );
        response(200, if line.contains("list-type") { list } else { "{}".to_owned() })
    });
    for expected in [41, 1] {
        let listing = server.bucket.listing(None).unwrap();
        for id in listing.ids().unwrap() {
            assert_eq!(listing.get(id, "manifest.json").unwrap().unwrap(), b"{}");
            assert_eq!(listing.get(id, "partition-1/node-0.part.json").unwrap(), None);
        }
        assert_eq!(server.requests.try_iter().count(), expected);
    }
}

#[test]
fn a_refusal_has_cause_and_remedy_but_no_credentials() {
    let server = Scripted::start(|line, _| match line {
        "GET /b/1/request.json" => response(404, "<Error><Code>NoSuchKey</Code></Error>"),
        "GET /b/2/request.json" => response(404, "<Error><Code>NoSuchBucket</Code></Error>"),
        _ => response(
            403,
            "<Error><Code>SignatureDoesNotMatch</Code><Message>Bad hush-id.</Message>\
             <CanonicalRequest>x-amz-security-token:hush-rotated</CanonicalRequest></Error>",
        ),
    });
    assert_eq!(server.bucket.get(1, REQUEST).unwrap(), None);
    assert!(server.bucket.get(2, REQUEST).unwrap_err().to_string().contains("create the bucket"));
    let error = server.bucket.list().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::PermissionDenied);
    assert_eq!(
        error.to_string(),
        "s3://b: HTTP 403 Forbidden, SignatureDoesNotMatch: Bad ***; check the credentials (AWS_ACCESS_KEY_ID and \
         AWS_SECRET_ACCESS_KEY) and their permissions"
    );
}

#[test]
fn a_failed_multipart_upload_is_aborted() {
    let server = Scripted::start(|line, _| match line.split(' ').next() {
        Some("POST") => response(200, "<Result><UploadId>up</UploadId></Result>"),
        Some("PUT") => response(400, "<Error><Code>QuotaExceeded</Code></Error>"),
        _ => response(204, ""),
    });
    let mut file = server.bucket.create(1, "log").unwrap();
    file.append(&vec![0; limits::PART_BYTES]).unwrap();
    assert!(file.finish().unwrap_err().to_string().contains("QuotaExceeded"));
    assert_eq!(server.requests.iter().nth(2).unwrap(), "DELETE /b/1/log?uploadId=up");
}

#[test]
fn a_download_resumes_where_it_broke() {
    let server = Scripted::start(|_, request| {
        let (status, body, header) = match request.headers().get("range") {
            None => (200, "abc", ("content-length", "6")),
            Some(_) => (206, "def", ("content-range", "bytes 3-5/6")),
        };
        // The yield makes the server send the chunk before it closes the connection.
        let flush = stream::once(tokio::task::yield_now()).map(|()| "");
        let chunks = stream::iter([body]).chain(flush).map(Ok::<_, Infallible>);
        let mut response = response(status, Body::from_stream(chunks));
        response.headers_mut().insert("content-length", "3".parse().unwrap());
        response.headers_mut().insert(header.0, header.1.parse().unwrap());
        // Without an ETag, `object_store` does not resume by itself.
        response.headers_mut().remove("etag");
        response
    });
    let mut text = String::new();
    server.bucket.open(1, "log").unwrap().read_to_string(&mut text).unwrap();
    assert_eq!(text, "abcdef");
}

#[test]
fn closing_ends_a_request_that_hangs() {
    let server = Scripted::start(|_, _| {
        response(200, Body::from_stream(stream::pending::<io::Result<Bytes>>()))
    });
    std::thread::scope(|scope| {
        let listing = scope.spawn(|| server.bucket.list());
        server.requests.recv().unwrap();
        server.bucket.close();
        assert!(listing.join().unwrap().unwrap_err().to_string().contains("cancelled"));
    });
}

fn large_document(line: &[u8]) -> Vec<u8> {
    [line, vec![7; limits::PART_BYTES].as_slice()].concat()
}

#[test]
fn a_reservation_is_empty_and_admits_only_its_own_document() {
    let bucket = in_memory();
    let create = |line: &[u8]| {
        let bytes = large_document(line);
        skep_documents::Objects::create(&bucket, "1/a", bytes.len() as u64, &mut bytes.as_slice())
            .map(|()| bytes)
    };
    let open = || skep_documents::Objects::open(&bucket, "1/a");
    bucket.put_new_object("1/a", Bytes::new(), &documents::upload_id(b"own")).unwrap();
    assert_eq!(create(b"other\n").unwrap_err().kind(), ErrorKind::AlreadyExists);
    assert_eq!(open().err().unwrap().kind(), ErrorKind::NotFound);
    let (written, mut read) = (create(b"own\n").unwrap(), Vec::new());
    assert_eq!(create(b"other\n").unwrap_err().kind(), ErrorKind::AlreadyExists);
    open().unwrap().read_to_end(&mut read).unwrap();
    assert!(read == written);
}

#[test]
fn the_identity_and_the_probes_of_a_document_store_are_found() {
    let bucket = in_memory();
    let marker = "overflow/identity/0123456789abcdef";
    skep_documents::Objects::create(&bucket, marker, 0, &mut io::empty()).unwrap();
    let documents = skep_documents::Documents::new(bucket);
    assert_eq!(documents.mismatch("0123456789abcdef").unwrap(), None);
    assert!(documents.mismatch("fedcba9876543210").unwrap().is_some());
    let probes = [documents.add_probe().unwrap(), "7-absent".to_owned()];
    assert_eq!(probes.map(|it| documents.has_probe(&it).unwrap()), [true, false]);
}

/// Release 393a4a5c reads any other content as a damaged document, which fails its backups.
#[test]
fn a_large_upload_writes_nothing_to_its_key_before_it_completes() {
    let server = Scripted::start(|line, request| match line {
        "PUT /b/a" => {
            let is_empty = request.headers().get("content-length").is_none_or(|it| it == "0");
            let is_named = request.headers().contains_key("x-amz-meta-upload");
            response(if is_empty && is_named { 200 } else { 400 }, "")
        }
        _ => response(200, "<Result><UploadId>1</UploadId><ETag>1</ETag></Result>"),
    });
    let bytes = large_document(b"header\n");
    skep_documents::Objects::create(&server.bucket, "a", bytes.len() as u64, &mut &*bytes).unwrap();
    assert!(server.requests.try_iter().any(|it| it == "PUT /b/a"));
}

#[test]
fn only_the_upload_that_claims_an_abandoned_reservation_replaces_it() {
    let claim = "/b/takeovers/a-1767225600";
    for has_rival in [false, true] {
        let server = Scripted::start(move |line, request| {
            let is_create = request.headers().contains_key("if-none-match");
            let is_taken = is_create && (has_rival || !line.contains(claim));
            let mut response = response(if is_taken { 412 } else { 200 }, "");
            if line.contains(claim) {
                let fresh = "Fri, 01 Jan 2100 00:00:00 GMT".parse().unwrap();
                response.headers_mut().insert("last-modified", fresh);
            }
            response
        });
        let result = skep_documents::Objects::create(&server.bucket, "a", 1, &mut b"x".as_slice());
        assert_eq!(result.err().map(|it| it.kind()), has_rival.then_some(ErrorKind::AlreadyExists));
        let last = if has_rival { &format!("GET {claim}") } else { "PUT /b/a" };
        assert_eq!(
            server.requests.try_iter().collect::<Vec<_>>(),
            ["PUT /b/a", "GET /b/a", &format!("PUT {claim}"), last]
        );
    }
}
