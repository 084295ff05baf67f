//! SeaweedFS on loopback, behind a relay that can interrupt uploads.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::backup::cluster::Process;
use crate::backup::{port, until};

pub(crate) const ACCESS_KEY: &str = "test-access-key";
pub(crate) const SECRET_KEY: &str = "test-secret-key";

/// While uploads are interrupted, a connection breaks after this many bytes: metadata passes, and a history does not.
const INTERRUPT_AFTER_BYTES: usize = 50_000;

/// Bytes that clients have sent to the server, with all request headers.
pub(crate) static SENT_BYTES: AtomicU64 = AtomicU64::new(0);

/// While this is set, every request fails.
pub(crate) static IS_DOWN: AtomicBool = AtomicBool::new(false);

/// An S3 server with the bucket `backups`.
pub(crate) struct S3 {
    pub(crate) endpoint: String,
    pub(crate) interrupts_uploads: Arc<AtomicBool>,
    /// The bucket in the filer's API, which needs no signatures.
    files: String,
    _server: Process,
}

impl S3 {
    pub(crate) fn start(folder: &Path) -> Self {
        let identities = serde_json::json!({ "identities": [{
            "name": "skep",
            "credentials": [{ "accessKey": ACCESS_KEY, "secretKey": SECRET_KEY }],
            "actions": ["Read", "Write", "List"],
        }] });
        std::fs::create_dir(folder.join("s3")).unwrap();
        std::fs::write(folder.join("s3.json"), identities.to_string()).unwrap();
        let mut weed = Command::new("weed");
        weed.current_dir(folder)
            .args([
                "server",
                "-dir=s3",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
            ])
            .args([
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=32",
                "-volume.minFreeSpace=100MiB",
            ])
            .args(["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0"])
            .args(["-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock"]);
        for (offset, service) in (20..).step_by(2).zip(["master", "volume", "filer", "s3"]) {
            weed.arg(format!("-{service}.port={}", port(offset)));
            weed.arg(format!("-{service}.port.grpc={}", port(offset + 1)));
        }
        let _server = Process::start(&mut weed, &folder.join("s3.log"));
        let files = format!("http://127.0.0.1:{}/buckets/backups", port(24));
        until("SeaweedFS has the bucket", || agent().post(format!("{files}/")).send_empty().ok());
        until("SeaweedFS stores files", || agent().put(format!("{files}/probe")).send("x").ok());
        // A new master holds volume growth back for some seconds, and uploads wait for it.
        let grow = format!("http://127.0.0.1:{}/vol/grow?collection=backups&count=1", port(20));
        until("SeaweedFS creates volumes", || agent().get(&grow).call().ok());
        until("SeaweedFS serves S3", || TcpStream::connect(("127.0.0.1", port(26))).ok());
        let interrupts_uploads = Arc::new(AtomicBool::new(false));
        relay(TcpListener::bind(("127.0.0.1", port(28))).unwrap(), interrupts_uploads.clone());
        Self {
            endpoint: format!("http://127.0.0.1:{}", port(28)),
            interrupts_uploads,
            files,
            _server,
        }
    }

    pub(crate) fn read(&self, key: &str) -> Vec<u8> {
        let (mut bytes, response) =
            (Vec::new(), agent().get(format!("{}/{key}", self.files)).call());
        response.unwrap().into_body().into_reader().read_to_end(&mut bytes).unwrap();
        bytes
    }

    /// The number of objects in a folder.
    pub(crate) fn count(&self, folder: &str) -> usize {
        let request = agent().get(format!("{}/{folder}/", self.files));
        match request.header("accept", "application/json").call() {
            Err(ureq::Error::StatusCode(404)) => 0,
            response => {
                let body = response.unwrap().into_body().into_reader();
                let listing: serde_json::Value = serde_json::from_reader(body).unwrap();
                listing["Entries"].as_array().map_or(0, Vec::len)
            }
        }
    }

    pub(crate) fn write(&self, key: &str, bytes: &[u8]) {
        agent().put(format!("{}/{key}", self.files)).send(bytes).unwrap();
    }
}

/// An HTTP client that ignores the proxies of the environment.
pub(crate) fn agent() -> ureq::Agent {
    ureq::Agent::config_builder()
        .proxy(None)
        .timeout_global(Some(crate::backup::TIMEOUT))
        .build()
        .into()
}

fn relay(listener: TcpListener, interrupts: Arc<AtomicBool>) {
    std::thread::spawn(move || {
        for client in listener.incoming().map_while(Result::ok) {
            let Ok(server) = TcpStream::connect(("127.0.0.1", port(26))) else { continue };
            let (to_client, from_server) =
                (client.try_clone().unwrap(), server.try_clone().unwrap());
            let interrupts = interrupts.clone();
            std::thread::spawn(move || copy(from_server, to_client, None));
            std::thread::spawn(move || copy(client, server, Some(&interrupts)));
        }
    });
}

/// `interrupts` is given for the direction towards the server.
fn copy(mut from: TcpStream, mut to: TcpStream, interrupts: Option<&AtomicBool>) {
    let (mut buffer, mut counted) = (vec![0; 64 * 1024], 0);
    while let Ok(length @ 1..) = from.read(&mut buffer) {
        counted = if interrupts.is_some_and(|it| it.load(Ordering::Relaxed)) {
            counted + length
        } else {
            0
        };
        SENT_BYTES.fetch_add(interrupts.map_or(0, |_| length as u64), Ordering::Relaxed);
        if IS_DOWN.load(Ordering::Relaxed)
            || counted > INTERRUPT_AFTER_BYTES
            || to.write_all(&buffer[..length]).is_err()
        {
            break;
        }
    }
    for stream in [from, to] {
        let _ = stream.shutdown(Shutdown::Both);
    }
}
