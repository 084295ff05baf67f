//! A mail server on loopback that follows a script.

use std::num::NonZeroU32;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use super::Account;
use super::account::Encryption;
use crate::egress::Egress;
use crate::failure::Failure;
use crate::secrets::Secrets;
use crate::shared::Settings;

/// The start of an IMAP session on a server without extensions.
pub(crate) const LOGIN: &[&str] = &[
    "S * OK",
    r#"C s1 LOGIN "ada" "secret""#,
    "S s1 OK",
    "C s2 CAPABILITY",
    "S * CAPABILITY IMAP4rev1",
    "S s2 OK",
];

/// In a script: the client disconnects, and connects again.
pub(crate) const RECONNECT: &str = "reconnect";

pub(crate) struct Script {
    pub(crate) account: Account,
    server: JoinHandle<()>,
}

impl Script {
    /// A line that starts with `S ` is sent, and one with `C ` is expected.
    pub(crate) async fn start(lines: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let account = Account {
            host: "127.0.0.1".to_owned(),
            port: listener.local_addr().unwrap().port(),
            encryption: Encryption::None,
            login: Some(("ada".to_owned(), "secret".to_owned())),
        };
        let lines: Vec<String> = lines.iter().map(ToString::to_string).collect();
        let server = tokio::spawn(async move {
            for lines in lines.split(|it| it == RECONNECT) {
                let mut stream = BufReader::new(listener.accept().await.unwrap().0);
                for line in lines {
                    let (text, mut received) = (format!("{}\r\n", &line[2..]), String::new());
                    if line.starts_with('S') {
                        stream.write_all(text.as_bytes()).await.unwrap();
                    } else {
                        stream.read_line(&mut received).await.unwrap();
                        assert_eq!(received, text);
                    }
                }
                let mut rest = String::new();
                let _ = stream.read_to_string(&mut rest).await;
                assert_eq!(rest, "");
            }
        });
        Self { account, server }
    }

    /// Fails unless the client has sent exactly the expected lines, and has disconnected.
    pub(crate) async fn finish(self) {
        self.server.await.unwrap();
    }
}

pub(crate) fn settings() -> Settings {
    Settings {
        allowlist: "127.0.0.1".parse().unwrap(),
        secrets: Secrets::default(),
        ca_file: None,
        proxy: None,
        no_proxy: None,
        concurrency: NonZeroU32::MIN,
        public_url: None,
    }
}

pub(crate) fn egress() -> Egress {
    Egress::new(&settings().allowlist, None, skep_http::Proxies::none())
}

/// The message of a result that has to be a failure.
pub(crate) fn message<T>(result: Result<T, Failure>) -> String {
    result.err().expect("a failure").message
}
