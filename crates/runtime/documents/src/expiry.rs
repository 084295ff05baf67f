//! Deletion of expired documents. Each has an empty marker `expiry/TIME-NAME`, so a sweep reads only what is due.

use std::io::{self, ErrorKind};

use crate::documents::{Documents, is_name, key_of};
use crate::format::Header;
use crate::limits::ABANDONED_AFTER_MS;
use crate::objects::Objects;

const EXPIRY: &str = "expiry";

/// A time that sorts as text.
pub(crate) fn sortable(time_ms: i64) -> String {
    format!("{:019}", time_ms.max(0))
}

impl Documents {
    pub(crate) fn schedule_expiry(&self, name: &str, header: &Header) -> io::Result<()> {
        let Some(time_ms) = header.metadata.expires_at_ms else { return Ok(()) };
        self.mark(&format!("{EXPIRY}/{}-{name}", sortable(time_ms)))
    }

    /// Returns whether a document of this name remains.
    pub(crate) fn delete_if_expired(&self, name: &str, now_ms: i64) -> io::Result<bool> {
        let is_expired = || self.read(name).map(|it| it.map(|it| it.header.is_expired(now_ms)));
        match is_expired()? {
            Some(true) => {}
            other => return Ok(other.is_some()),
        }
        let _expiring = self.expiring.lock();
        match is_expired()? {
            Some(true) => self.objects.delete(&key_of(name)).map(|()| false),
            other => Ok(other.is_some()),
        }
    }

    /// Deletes the documents that have expired by now, until `is_cancelled`.
    ///
    /// # Errors
    /// When the store fails. The next sweep continues.
    pub fn sweep(&self, now_ms: i64, is_cancelled: impl Fn() -> bool) -> io::Result<()> {
        let abandoned = sortable(now_ms.saturating_sub(ABANDONED_AFTER_MS));
        self.objects.list(EXPIRY, Some(&sortable(now_ms.saturating_add(1))), &mut |marker| {
            if is_cancelled() {
                return Err(ErrorKind::Interrupted.into());
            }
            let Some((time, name)) = marker.split_once('-').filter(|(_, name)| is_name(name))
            else {
                return Ok(());
            };
            match self.read(name) {
                // It may still be on its way.
                Ok(None) if *time > *abandoned => return Ok(()),
                // A damaged document must not stop the sweep. Backups report it.
                Err(error) if error.kind() == ErrorKind::InvalidData => return Ok(()),
                _ => _ = self.delete_if_expired(name, now_ms)?,
            }
            self.objects.delete(&format!("{EXPIRY}/{marker}"))
        })?;
        self.sweep_holds(now_ms)?;
        self.objects.clean()
    }
}
