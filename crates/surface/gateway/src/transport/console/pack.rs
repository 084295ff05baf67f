//! The console bundle: a JSON manifest on one line, followed by the gzipped files.
//!
//! Unlike a tar or zip archive, it holds each file as a ready `Content-Encoding: gzip` body.

use std::collections::BTreeMap;
use std::io::Read;

use bytes::Bytes;
use flate2::read::GzDecoder;
use http::HeaderValue;
use serde::Deserialize;

/// The one version of the format.
const VERSION: u32 = 1;

/// The page for every path that has no file.
pub(super) const INDEX: &str = "index.html";

#[derive(Deserialize)]
struct Contents {
    version: u32,
    files: Vec<Listed>,
}

#[derive(Deserialize)]
struct Listed {
    path: String,
    #[serde(rename = "type")]
    kind: String,
    length: usize,
    #[serde(default)]
    immutable: bool,
}

/// The files of a bundle, by path.
#[derive(Clone, Debug, Default)]
pub(super) struct Pack(BTreeMap<String, File>);

/// A file of the bundle.
#[derive(Clone, Debug)]
pub(super) struct File {
    pub(super) kind: HeaderValue,
    /// Its name contains a content hash.
    pub(super) is_immutable: bool,
    pub(super) gzipped: Bytes,
}

impl Pack {
    pub(super) fn read(bytes: Bytes) -> Result<Self, String> {
        let end = bytes.iter().position(|byte| *byte == b'\n').ok_or("the manifest is missing")?;
        let contents: Contents = serde_json::from_slice(&bytes[..end])
            .map_err(|error| format!("the manifest is invalid: {error}"))?;
        if contents.version != VERSION {
            return Err(format!("its version is {}, not {VERSION}", contents.version));
        }
        let mut bodies = bytes.slice(end + 1..);
        let mut files = BTreeMap::new();
        for Listed { path, kind, length, immutable } in contents.files {
            if length > bodies.len() {
                return Err(format!("it is truncated in {path}"));
            }
            let kind =
                kind.try_into().map_err(|_| format!("{path} has an invalid content type"))?;
            let gzipped = bodies.split_to(length);
            files.insert(path, File { kind, is_immutable: immutable, gzipped });
        }
        if !bodies.is_empty() {
            return Err(format!("it has {} trailing bytes", bodies.len()));
        }
        if !files.contains_key(INDEX) {
            return Err(format!("it has no {INDEX}"));
        }
        Ok(Self(files))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The file at a path. Outside asset folders, the index page is the fallback.
    pub(super) fn find(&self, path: &str) -> Option<&File> {
        let is_among_files = || {
            let folder = path.split_inclusive('/').next().filter(|folder| folder.ends_with('/'));
            folder.is_some_and(|folder| self.0.keys().any(|path| path.starts_with(folder)))
        };
        self.0.get(path).or_else(|| self.0.get(INDEX).filter(|_| !is_among_files()))
    }
}

impl File {
    /// The decompressed content, for clients without gzip.
    pub(super) fn unpacked(&self) -> std::io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        GzDecoder::new(&*self.gzipped).read_to_end(&mut bytes)?;
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reason(pack: &'static str) -> String {
        Pack::read(Bytes::from_static(pack.as_bytes())).unwrap_err()
    }

    #[test]
    fn a_broken_pack_says_what_is_broken() {
        const FILE: &str = r#"{"version":1,"files":[{"path":"a","type":"text/plain","length":3}]}"#;
        assert!(reason("").contains("manifest is missing"));
        assert!(reason("PK\n").contains("manifest is invalid"));
        assert!(reason("{\"version\":2,\"files\":[]}\n").contains("version is 2"));
        assert!(reason(&*format!("{FILE}\nab").leak()).contains("truncated in a"));
        assert!(reason(&*format!("{FILE}\nabcd").leak()).contains("1 trailing bytes"));
        assert!(reason(&*format!("{FILE}\nabc").leak()).contains("no index.html"));
    }
}
