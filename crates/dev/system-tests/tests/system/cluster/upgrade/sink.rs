//! The receiver of a webhook exporter. It keeps every record, and checks that a redelivered one is the same.

use parking_lot::Mutex;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

/// What identifies a record in every release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Exported {
    /// Value type, element type and intent.
    pub(super) kind: String,
    pub(super) key: i64,
    pub(super) instance: i64,
    timestamp: i64,
}

#[derive(Default)]
pub(super) struct Received {
    /// By partition and position.
    pub(super) records: BTreeMap<(u64, u64), Exported>,
    /// Records that came again; delivery is at least once.
    pub(super) redelivered: u64,
    pub(super) violations: Vec<String>,
}

/// It listens until the test ends.
pub(super) struct Sink {
    pub(super) url: String,
    pub(super) received: Arc<Mutex<Received>>,
}

impl Sink {
    pub(super) fn start(port: u64) -> Result<Self, String> {
        let failed = |error| format!("cannot listen on port {port}: {error}");
        let listener = TcpListener::bind(format!("127.0.0.1:{port}")).map_err(failed)?;
        let url = format!("http://{}/records", listener.local_addr().map_err(failed)?);
        let sink = Self { url, received: Arc::default() };
        let received = sink.received.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let received = received.clone();
                // A broker that stops breaks its connection, and the next leader sends again.
                std::thread::spawn(move || serve(&stream, &received));
            }
        });
        Ok(sink)
    }
}

fn serve(mut stream: &TcpStream, received: &Mutex<Received>) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let (mut line, mut length) = (String::new(), 0);
    while reader.read_line(&mut line)? > 0 {
        if let Some(value) = line.to_ascii_lowercase().strip_prefix("content-length:") {
            length = value.trim().parse().map_err(io::Error::other)?;
        } else if line.trim().is_empty() {
            let mut body = vec![0; length];
            reader.read_exact(&mut body)?;
            for record in serde_json::Deserializer::from_slice(&body).into_iter() {
                received.lock().add(&record?);
            }
            stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n")?;
        }
        line.clear();
    }
    Ok(())
}

impl Received {
    fn add(&mut self, record: &Value) {
        let (value, number) = (&record["value"], |it: &Value| it.as_i64().unwrap_or_default());
        let names = [&record["valueType"], &value["bpmnElementType"], &record["intent"]];
        let exported = Exported {
            kind: names.iter().filter_map(|it| it.as_str()).collect::<Vec<_>>().join(" "),
            key: number(&record["key"]),
            instance: number(&value["processInstanceKey"]),
            timestamp: number(&record["timestamp"]),
        };
        let [partition, position] =
            ["partitionId", "position"].map(|name| record[name].as_u64().unwrap_or_default());
        let is_late =
            self.records.range((partition, position)..(partition + 1, 0)).next().is_some();
        match self.records.insert((partition, position), exported.clone()) {
            Some(before) if before == exported => self.redelivered += 1,
            None if !is_late => {}
            before => self.violations.push(format!(
                "export of partition {partition}, position {position}: {exported:?} is out of order, or replaces \
                 {before:?}"
            )),
        }
    }
}
