//! Tests with real files and real connections on loopback.

mod cluster;
mod files;
mod issue;
mod server;

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::KeyPairFiles;
use crate::issue::{Request, Subject};

/// A temporary folder of certificates.
struct Folder(tempfile::TempDir);

impl Folder {
    fn empty() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// Two nodes, a server and a client, with CAs of their own.
    fn generated() -> Self {
        let folder = Self::empty();
        let subjects = vec![
            Subject::Node("a".into()),
            Subject::Node("b".into()),
            Subject::Server(vec!["localhost".into(), "127.0.0.1".into()]),
            Subject::Client("worker".into()),
        ];
        folder.request(subjects).issue().unwrap();
        folder
    }

    fn request(&self, subjects: Vec<Subject>) -> Request {
        Request { folder: self.0.path().into(), subjects, days: 365, renews: false }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).unwrap();
    }

    fn pair(&self, stem: &str) -> KeyPairFiles {
        let path = |extension: &str| self.path(&format!("{stem}.{extension}"));
        KeyPairFiles { certificate: path("crt"), key: path("key") }
    }

    fn openssl(&self, arguments: &str) {
        let mut command = Command::new("openssl");
        let output =
            command.args(arguments.split(' ')).current_dir(self.0.path()).output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
    }
}

fn has_openssl() -> bool {
    let found = Command::new("openssl").arg("version").output().is_ok();
    if !found {
        skep_testing::skip_missing("openssl");
    }
    found
}

#[track_caller]
fn assert_error<T>(result: Result<T, String>, expected: &str) {
    let Err(error) = result else { panic!("succeeded, but expected: {expected}") };
    assert!(error.contains(expected), "{error}");
}
