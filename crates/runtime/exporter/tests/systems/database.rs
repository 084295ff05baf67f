//! A server of PostgreSQL in a folder of its own, as long as a test needs it. It offers TLS; `pg_hba.conf` is the test's.

use std::io::{BufRead, BufReader};
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use tokio_postgres::{Client, NoTls};

use crate::engine::{NOBODY, is_root, prepare};

pub(crate) struct Database {
    server: Child,
    pub(crate) port: u16,
    folder: tempfile::TempDir,
}

/// What vouches for it, and what does not.
pub(crate) const CERTIFICATES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../http/tests/tls");

impl Database {
    /// Starts one that lets everybody in; none where PostgreSQL is not installed.
    pub(crate) fn start() -> Option<Self> {
        Self::with_rules("host all all 127.0.0.1/32 trust")
    }

    /// The same with these lines in `pg_hba.conf`.
    pub(crate) fn with_rules(rules: &str) -> Option<Self> {
        let Some(programs) = programs() else {
            skep_testing::skip_missing("PostgreSQL (Debian package postgresql)");
            return None;
        };
        let folder = tempfile::tempdir().unwrap();
        prepare(folder.path(), is_root());
        let data = folder.path().join("data");
        let program = |name: &str| {
            let mut command = Command::new(programs.join(name));
            command.arg("-D").arg(&data).current_dir(folder.path()).stdout(Stdio::null());
            if is_root() {
                command.uid(NOBODY).gid(NOBODY);
            }
            command
        };
        let made = program("initdb")
            .args(["-U", "skep", "--auth=trust", "-E", "UTF8", "--locale=C", "--no-sync"])
            .status();
        assert!(made.unwrap().success());
        std::fs::write(data.join("pg_hba.conf"), format!("local all all trust\n{rules}\n"))
            .unwrap();
        for file in ["good.pem", "key.pem"] {
            let own = data.join(file);
            std::fs::copy(Path::new(CERTIFICATES).join(file), &own).unwrap();
            // It wants a key that nobody else can read.
            std::fs::set_permissions(&own, PermissionsExt::from_mode(0o600)).unwrap();
            if is_root() {
                chown(&own, Some(NOBODY), Some(NOBODY)).unwrap();
            }
        }
        let port = skep_ports::reserve(1).unwrap();
        let mut server = program("postgres")
            .args(["-h", "127.0.0.1", "-p", &port.to_string(), "-k"])
            .arg(folder.path())
            .args(["-c", "ssl=on", "-c", "ssl_key_file=key.pem", "-c", "ssl_cert_file=good.pem"])
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(server.stderr.take().unwrap()).lines().map_while(Result::ok);
        let mut log = Vec::new();
        let is_up = lines
            .by_ref()
            .inspect(|it| log.push(it.clone()))
            .any(|it| it.contains("ready to accept connections"));
        assert!(is_up, "it did not start:\n{}", log.join("\n"));
        std::thread::spawn(move || lines.for_each(drop));
        Some(Self { server, port, folder })
    }

    pub(crate) fn url(&self, user: &str) -> String {
        format!("postgresql://{user}@127.0.0.1:{}/postgres", self.port)
    }

    /// A session of the superuser.
    pub(crate) async fn session(&self) -> Client {
        let (folder, port) = (self.folder.path().display(), self.port);
        connect(&format!("host={folder} port={port} user=skep dbname=postgres")).await
    }

    pub(crate) async fn execute(&self, statements: &str) {
        self.session().await.batch_execute(statements).await.unwrap();
    }

    /// One number.
    pub(crate) async fn count(&self, query: &str) -> i64 {
        self.session().await.query_one(query, &[]).await.unwrap().get(0)
    }
}

/// A session that ends with its client.
async fn connect(address: &str) -> Client {
    let (client, connection) = tokio_postgres::connect(address, NoTls).await.unwrap();
    drop(tokio::spawn(connection));
    client
}

impl Drop for Database {
    /// Its other processes end with it.
    fn drop(&mut self) {
        let _ = Command::new("kill").args(["-QUIT", &self.server.id().to_string()]).status();
        let _ = self.server.wait();
    }
}

/// Where the programs are: on the path, or where Debian has them.
fn programs() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let folders = std::env::split_paths(&path).chain(versions.map(|it| it.path().join("bin")));
    let has_all =
        |folder: &Path| folder.join("initdb").is_file() && folder.join("postgres").is_file();
    folders.into_iter().find(|folder| has_all(folder))
}
