//! The `skep serve` of a page, on ports that the operating system assigns.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpStream;
use tokio::process::{Child, ChildStdout, Command};

/// Labels of the addresses in the startup banner.
const LABELS: [&str; 3] = ["grpc", "rest", "management"];

pub(crate) struct Server {
    child: Child,
    /// Keeps the pipe open for the rest of the banner.
    _stdout: Lines<BufReader<ChildStdout>>,
    log: PathBuf,
    /// `host:port` for each of [`LABELS`].
    pub(crate) addresses: [String; 3],
}

impl Server {
    /// Returns when the banner has named every address, which it does once the server is ready.
    pub(crate) async fn start(mut command: Command, directory: &Path) -> Self {
        let log = directory.join("serve.log");
        let mut child = command
            .envs(["SKEP_GRPC_PORT", "SKEP_REST_PORT", "SKEP_MANAGEMENT_PORT"].map(|it| (it, "0")))
            .stdout(Stdio::piped())
            .stderr(File::create(&log).expect("the log is writable"))
            .spawn()
            .expect("sh starts");
        let mut stdout = BufReader::new(child.stdout.take().expect("stdout is piped")).lines();
        let mut addresses: [String; 3] = Default::default();
        while addresses.iter().any(String::is_empty) {
            let Some(line) = stdout.next_line().await.expect("the banner is text") else {
                panic!("the server exited: {}", read(&log));
            };
            println!("{line}");
            let line = line.trim_start().to_lowercase();
            let label = LABELS.iter().position(|label| line.starts_with(label));
            if let (Some(label), Some((_, rest))) = (label, line.split_once("127.0.0.1:")) {
                let port: String = rest.chars().take_while(char::is_ascii_digit).collect();
                addresses[label] = format!("127.0.0.1:{port}");
            }
        }
        Self { child, _stdout: stdout, log, addresses }
    }

    /// A binary without the console also responds to `/console`, but with a page that loads no script.
    pub(crate) async fn assert_serves_console(&self) {
        let page = self.get("/console").await;
        let mut sources = page.split("src=\"").skip(1).filter_map(|it| it.split('"').next());
        let script = sources.find(|source| source.ends_with(".js"));
        let script = script.unwrap_or_else(|| panic!("the binary has no console:\n{page}"));
        let response = self.get(script).await;
        let headers = response.split("\r\n\r\n").next().unwrap_or_default();
        assert!(headers.contains("javascript"), "{script} is no script:\n{headers}");
    }

    async fn get(&self, path: &str) -> String {
        let [_, rest, _] = &self.addresses;
        let mut stream = TcpStream::connect(rest).await.expect("the REST port is open");
        let request = format!("GET {path} HTTP/1.1\r\nHost: {rest}\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.expect("the request is sent");
        let mut response = Vec::new();
        stream.read_to_end(&mut response).await.expect("the response is complete");
        let response = String::from_utf8_lossy(&response).into_owned();
        assert!(response.starts_with("HTTP/1.1 200"), "GET {path}:\n{response}");
        response
    }

    /// Presses Ctrl-C. Warnings are allowed in the log, because an incident is one.
    pub(crate) async fn stop(mut self) {
        let pid = self.child.id().expect("the server is still running").to_string();
        let sent = Command::new("kill").args(["-INT", &pid]).status().await.expect("kill starts");
        assert!(sent.success(), "cannot interrupt the server");
        let status = self.child.wait().await.expect("the server is a child");
        let log = read(&self.log);
        assert!(status.success() && !log.contains(" ERROR "), "{status}:\n{log}");
    }
}

fn read(log: &Path) -> String {
    std::fs::read_to_string(log).unwrap_or_default()
}
