//! Creation, reading and deletion of documents.

use std::io::{self, BufReader, ErrorKind, Read};
use std::sync::Arc;

use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use ring::digest::{SHA256, digest};
use ring::rand::{SecureRandom, SystemRandom};

use crate::format::{Header, Metadata, Stored, link_key, split_signature};
use crate::identity::Identified;
use crate::limits::{HEADER_BYTES_MAX, ID_BYTES_MAX, METADATA_BYTES_MAX};
use crate::objects::{Objects, if_found};
use crate::spool::{Content, Spool};
use crate::tenants::Owner;

/// The folder of the documents themselves.
pub(crate) const CONTENT: &str = "content";

/// Why an operation on a document failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The request is wrong.
    #[error("{0}")]
    Invalid(String),
    /// No document has this id.
    #[error("Expected a document '{0}', but there is none: it may have expired or been deleted")]
    NotFound(String),
    /// A document has this id.
    #[error("Expected a new document id, but '{0}' exists: choose another, or omit it")]
    AlreadyExists(String),
    /// The store failed.
    #[error("The document store failed: {0}")]
    Store(#[from] io::Error),
}

/// A document store; cheap to clone.
#[derive(Clone, Debug)]
pub struct Documents {
    pub(crate) objects: Arc<Identified>,
    /// Held between reading an expired header and deleting its document, whose id may be reused.
    pub(crate) expiring: Arc<Mutex<()>>,
}

/// Checks an id that a client has chosen.
///
/// # Errors
/// When it cannot be a segment of a URL's path.
pub fn check_id(id: &str) -> Result<(), Error> {
    // `batch` is a route, and clients remove dots from a path.
    if id.len() <= ID_BYTES_MAX
        && !["", ".", "..", "batch"].contains(&id)
        && !id.contains(|it: char| it.is_control() || it == '/' || it == '\\')
    {
        return Ok(());
    }
    Err(Error::Invalid(format!(
        "Expected a document id of 1 to {ID_BYTES_MAX} bytes without slashes and control characters, other than \
         '.', '..' and 'batch'"
    )))
}

/// The object name of an id. A hash suits every file system and bucket.
pub(crate) fn name_of(id: &str) -> String {
    HEXLOWER.encode(digest(&SHA256, id.as_bytes()).as_ref())
}

/// Whether a listed name is one of [`name_of`], and not that of a stray file.
pub(crate) fn is_name(name: &str) -> bool {
    HEXLOWER.decode(name.as_bytes()).is_ok_and(|it| it.len() == SHA256.output_len())
}

pub(crate) fn key_of(name: &str) -> String {
    format!("{CONTENT}/{name}")
}

pub(crate) fn random<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    SystemRandom::new()
        .fill(&mut bytes)
        .map_err(|_| io::Error::other("the system has no randomness"))?;
    Ok(bytes)
}

impl Documents {
    /// The documents in this storage.
    pub fn new(objects: impl Objects + 'static) -> Self {
        Self { objects: Arc::new(Identified::new(objects)), expiring: Arc::default() }
    }

    /// Begins an upload.
    ///
    /// # Errors
    /// When no temporary file can be created.
    pub fn spool(&self) -> Result<Spool, Error> {
        let deadline = self.objects.mount().map(|it| it.1.clone()).unwrap_or_default();
        Ok(Spool::new(self.objects.spool_folder()?, &deadline)?)
    }

    /// Stores a document without a tenant.
    ///
    /// # Errors
    /// As [`Documents::create_for`].
    pub fn create(
        &self,
        id: Option<String>,
        metadata: Metadata,
        content: (&mut Spool, Content),
        now_ms: i64,
    ) -> Result<Header, Error> {
        self.create_for(Owner::default(), id, metadata, content, now_ms)
    }

    /// Stores a document durably, under a random id unless one is given.
    ///
    /// # Errors
    /// When the id is taken, the metadata is invalid, or the store fails.
    pub fn create_for(
        &self,
        owner: Owner,
        id: Option<String>,
        mut metadata: Metadata,
        (spool, content): (&mut Spool, Content),
        now_ms: i64,
    ) -> Result<Header, Error> {
        let (id, is_overflow) = match id {
            Some(id) => {
                check_id(&id)?;
                let is_overflow = self.check_unused(&id, &owner, now_ms)?;
                (id, is_overflow)
            }
            None => (uuid::Builder::from_random_bytes(random()?).into_uuid().to_string(), false),
        };
        if metadata.file_name.is_empty() {
            metadata.file_name.clone_from(&id);
        }
        if serde_json::to_vec(&metadata).map_err(io::Error::from)?.len() > METADATA_BYTES_MAX {
            return Err(Error::Invalid(format!(
                "Expected metadata of at most {METADATA_BYTES_MAX} bytes: shorten it"
            )));
        }
        let (size, content_hash) = (content.size, content.hash.clone());
        let link_key = link_key(&random::<32>()?, &owner.tenants)?;
        let tenants = owner.tenants;
        // The size check covers the longer form.
        let mut header =
            Header { id, size, content_hash, metadata, link_key, tenants, is_overflow: true };
        if header.line()?.len() as u64 > HEADER_BYTES_MAX {
            return Err(Error::Invalid(format!(
                "Expected fewer tenants for the document than {}: name one with tenantId or processInstanceKey",
                header.tenants.len()
            )));
        }
        header.is_overflow = is_overflow;
        if header.is_expired(now_ms) {
            let now = skep_env::rfc3339(now_ms);
            return Err(Error::Invalid(format!(
                "Expected expiresAt to be in the future, but it is not after {now}"
            )));
        }
        while !self.write(&header, spool.read(&content)?)? {
            match self.read(&header.name())?.map(|it| it.header) {
                // The retry of a request whose response was lost finds its own object.
                Some(found) if found.link_key == header.link_key => break,
                Some(found)
                    if owner.may_overflow
                        && !header.is_overflow
                        && !found.is_in(Some(&header.tenants)) =>
                {
                    header.is_overflow = true;
                }
                _ => return Err(Error::AlreadyExists(header.id)),
            }
        }
        Ok(header)
    }

    /// Fails if the owner cannot use this id. Returns whether another tenant has it.
    fn check_unused(&self, id: &str, owner: &Owner, now_ms: i64) -> Result<bool, Error> {
        let (name, tenants) = (name_of(id), Some(&owner.tenants).filter(|it| !it.is_empty()));
        let is_used = self.delete_if_expired(&name, now_ms)?;
        let mut is_taken = is_used
            && (!owner.may_overflow
                || self.read(&name)?.is_some_and(|it| it.header.is_in(tenants)));
        for name in self.overflow_names(id, tenants)? {
            is_taken |= self.delete_if_expired(&name, now_ms)?;
        }
        if is_taken { Err(Error::AlreadyExists(id.to_owned())) } else { Ok(is_used) }
    }

    /// False if its name is taken.
    pub(crate) fn write(&self, header: &Header, content: impl Read) -> io::Result<bool> {
        let (name, line) = (header.name(), header.line()?);
        // First, so that no crash leaves a document that never expires, or cannot be found.
        self.schedule_expiry(&name, header)?;
        self.index_overflow(header)?;
        let size = line.len() as u64 + header.size;
        match self.objects.create(&key_of(&name), size, &mut line.as_slice().chain(content)) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
            other => other.map(|()| true),
        }
    }

    /// Creates an empty object, unless it exists.
    pub(crate) fn mark(&self, key: &str) -> io::Result<()> {
        match self.objects.create(key, 0, &mut io::empty()) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
            other => other,
        }
    }

    pub(crate) fn read(&self, name: &str) -> io::Result<Option<Stored>> {
        if_found(self.objects.open(&key_of(name)))?.map(BufReader::new).map(Stored::new).transpose()
    }

    /// Opens a document of any tenant that has not expired.
    ///
    /// # Errors
    /// When there is none, or the store fails.
    pub fn open(&self, id: &str, now_ms: i64) -> Result<Stored, Error> {
        self.find(id, None, now_ms, |_| true)
    }

    /// Opens the unexpired document that has signed a link.
    ///
    /// # Errors
    /// When there is none, or the store fails.
    pub fn open_linked(
        &self,
        id: &str,
        (expires_ms, signature): (i64, &str),
        now_ms: i64,
    ) -> Result<Stored, Error> {
        let name = split_signature(signature).0.filter(|it| is_name(it));
        let stored = self.read(&name.map_or_else(|| name_of(id), str::to_owned))?;
        let stored = stored.filter(|Stored { header, .. }| {
            header.id == id
                && !header.is_expired(now_ms)
                && header.has_signed(expires_ms, signature)
        });
        stored.filter(|_| now_ms < expires_ms).ok_or_else(|| Error::NotFound(id.to_owned()))
    }

    /// Deletes a document of any tenant, also a damaged one.
    ///
    /// # Errors
    /// When there is none, or the store fails.
    pub fn delete(&self, id: &str, now_ms: i64) -> Result<(), Error> {
        match self.open(id, now_ms).map(|it| it.header) {
            Err(Error::Store(error)) if error.kind() == ErrorKind::InvalidData => {
                self.delete_damaged(id)
            }
            found => self.delete_found(&found?),
        }
    }

    /// Deletes the documents of all tenants.
    ///
    /// # Errors
    /// When the store fails.
    pub fn delete_all(&self) -> Result<(), Error> {
        Ok(self.objects.list(CONTENT, None, &mut |name| self.objects.delete(&key_of(name)))?)
    }

    /// Cancels pending and later requests to object storage.
    pub fn close(&self) {
        self.objects.close();
    }
}
