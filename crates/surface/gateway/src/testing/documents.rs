//! A document store in a temporary folder, and the bodies of uploads.

use skep_documents::{Documents, Folder, Metadata};

use crate::DocumentSettings;
use crate::service::Gateway;

pub(crate) const FORM: &str = "multipart/form-data; boundary=b";
pub(crate) const BYTES_MAX: usize = 1 << 20;

pub(crate) struct Store(tempfile::TempDir);

impl Store {
    /// Stores a document as earlier releases do, and returns its path with the hash.
    pub(crate) fn put_without_tenant(&self, process_instance_key: Option<i64>) -> String {
        let store = Documents::new(Folder::local(self.0.path().to_owned()));
        let mut spool = store.spool().unwrap();
        let (content, metadata) =
            (spool.finish(), Metadata { process_instance_key, ..Metadata::default() });
        let header = store.create(None, metadata, (&mut spool, content), 0).unwrap();
        format!("/v2/documents/{}?contentHash={}", header.id, header.content_hash)
    }

    pub(crate) fn count(&self) -> usize {
        std::fs::read_dir(self.0.path().join("content")).map_or(0, Iterator::count)
    }
}

pub(crate) fn serve(gateway: &Gateway) -> Store {
    let folder = tempfile::tempdir().unwrap();
    tokio::spawn(gateway.serve_documents(DocumentSettings {
        store: Documents::new(Folder::local(folder.path().to_owned())),
        bytes_max: BYTES_MAX as u64,
        time_to_live: None,
        public_url: None,
    }));
    Store(folder)
}

/// A body of the type [`FORM`], from the name and the content of each part.
pub(crate) fn form(parts: &[(&str, &str)]) -> String {
    let parts = parts.iter().map(|(name, content)| {
        format!("--b\r\nContent-Disposition: form-data; name=\"{name}\"; filename=\"blob\"\r\n\r\n{content}\r\n")
    });
    parts.chain(["--b--\r\n".to_owned()]).collect()
}
