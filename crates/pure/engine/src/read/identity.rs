//! Replication of identity data to gateways: pages of the change log, or of all rows.
//!
//! A gateway follows the change log. If the log does not reach back to its version, it reads all rows, and then the
//! changes since the first page. Every page names a version, so a replica that is behind that version serves none.

use std::ops::ControlFlow;

use prost::Message;
use skep_protocol::IdentityRecord;

use crate::limits::{FOUND_BYTES_MAX, IDENTITY_PAGE_ROWS};
use crate::state::{IdentityVersion, State};

skep_protocol::messages! {
    /// A request for one page.
    pub struct IdentityQuery {
        /// The version that the reader has; `None` for the first page of all rows.
        pub version: Option<IdentityVersion> = 1,
        /// Read the rows after this primary key, instead of the changes since `version`.
        pub after: Option<IdentityRecord> = 2,
    }

    /// Rows as they are now.
    pub struct IdentityPage {
        /// The query's version is too old, too new or of another history. The page is empty.
        pub is_version_unknown: bool = 1,
        /// The version of the last change in the page; for a page of all rows, the current one.
        pub version: IdentityVersion = 2,
        /// Entities and memberships that exist.
        pub rows: Vec<IdentityRecord> = 3,
        /// The primary keys of changed rows that do not exist.
        pub removed: Vec<IdentityRecord> = 4,
        /// Another page follows.
        pub more: bool = 5,
        /// The log position of the state that was read.
        pub position: u64 = 6,
        /// The role `admin` has had a member.
        pub is_set_up: bool = 7,
        /// Microseconds since a quorum last acknowledged the leader that was read. The broker sets it.
        pub quorum_age_us: u64 = 8,
    }
}

pub(super) fn page(state: &State, query: &IdentityQuery) -> IdentityPage {
    let summary = state.identity_summary();
    let mut page = IdentityPage {
        is_version_unknown: query.version.is_some_and(|it| !is_known(state, it, summary.version)),
        version: summary.version,
        position: state.meta.last_position,
        is_set_up: summary.is_set_up,
        ..IdentityPage::default()
    };
    let mut bytes = 0;
    let is_full = |page: &mut IdentityPage, bytes: usize| {
        let rows = page.rows.len() + page.removed.len();
        page.more = rows >= IDENTITY_PAGE_ROWS || bytes >= FOUND_BYTES_MAX;
        page.more
    };
    match (query.version, &query.after) {
        _ if page.is_version_unknown => {}
        (Some(version), None) => {
            state.identity_changes.scan(&(version.number + 1), None, &mut |number, change| {
                if is_full(&mut page, bytes) {
                    return ControlFlow::Break(());
                }
                page.version = IdentityVersion { number: *number, checksum: change.checksum };
                let row = state.identities.get(&change.row.row_key());
                bytes += row.as_ref().unwrap_or(&change.row).encoded_len();
                match row {
                    Some(row) => page.rows.push(row),
                    None => page.removed.push(change.row.clone()),
                }
                ControlFlow::Continue(())
            });
        }
        (_, after) => {
            let after = after.as_ref().map(IdentityRecord::row_key).unwrap_or_default();
            state.identities.scan(&after, None, &mut |key, row| {
                if is_full(&mut page, bytes) {
                    return ControlFlow::Break(());
                }
                if *key != after {
                    bytes += row.encoded_len();
                    page.rows.push(row.clone());
                }
                ControlFlow::Continue(())
            });
        }
    }
    page
}

/// Whether this history has passed through `version`, and the log has every change since.
fn is_known(state: &State, version: IdentityVersion, current: IdentityVersion) -> bool {
    let changes = &state.identity_changes;
    match version.number {
        _ if version == current => true,
        0 => changes.contains(&1),
        number => changes.read(&number, |it| it.checksum) == Some(version.checksum),
    }
}
