//! PgBouncer in transaction mode, as long as a test needs it. It resets a server connection after every transaction, so
//! that any reliance on session state fails.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

use crate::database::Database;
use crate::engine::{NOBODY, is_root, prepare};

pub(crate) struct Pooler {
    process: Child,
    pub(crate) url: String,
    _folder: tempfile::TempDir,
}

impl Pooler {
    /// Starts one; none where PgBouncer is not installed.
    pub(crate) fn start(database: &Database) -> Option<Self> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let folders = std::env::split_paths(&path).chain(["/usr/sbin".into()]);
        let Some(program) = folders.map(|it| it.join("pgbouncer")).find(|it| it.is_file()) else {
            skep_testing::skip_missing("PgBouncer (Debian package pgbouncer)");
            return None;
        };
        let folder = tempfile::tempdir().unwrap();
        let port = skep_ports::reserve(1).unwrap();
        let settings = format!(
            "[databases]\npostgres = host=127.0.0.1 port={} user=skep\n[pgbouncer]\nlisten_addr = 127.0.0.1\n\
             listen_port = {port}\nunix_socket_dir =\nauth_type = any\npool_mode = transaction\n\
             server_reset_query = DISCARD ALL\nserver_reset_query_always = 1\n",
            database.port
        );
        let file = folder.path().join("pgbouncer.ini");
        std::fs::write(&file, settings).unwrap();
        prepare(folder.path(), is_root());
        let mut command = Command::new(program);
        if is_root() {
            command.uid(NOBODY).gid(NOBODY);
        }
        let mut process = command.arg(file).stderr(Stdio::piped()).spawn().unwrap();
        let mut lines =
            BufReader::new(process.stderr.take().unwrap()).lines().map_while(Result::ok);
        let mut log = Vec::new();
        let is_up =
            lines.by_ref().inspect(|it| log.push(it.clone())).any(|it| it.contains("process up"));
        assert!(is_up, "it did not start:\n{}", log.join("\n"));
        std::thread::spawn(move || lines.for_each(drop));
        let url = format!("postgresql://skep@127.0.0.1:{port}/postgres");
        Some(Self { process, url, _folder: folder })
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
