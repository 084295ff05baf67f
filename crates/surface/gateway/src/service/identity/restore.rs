//! Returns identity data to an earlier state, by ordinary commands.

use std::collections::BTreeMap;

use skep_broker_api::Response;
use skep_protocol::{EntityType, IdentityIntent, IdentityKey, IdentityRecord, Payload};

use super::directory::Directory;
use crate::error::{GatewayError, Result};
use crate::service::Gateway;

/// All entities, memberships and authorizations at one time.
pub(crate) struct IdentitySnapshot(BTreeMap<IdentityKey, IdentityRecord>);

impl IdentitySnapshot {
    fn of(directory: &Directory) -> Self {
        Self(directory.rows().map(|row| (row.row_key(), row)).collect())
    }

    /// The commands that turn `current` into this. A row is created after those that it refers to, and deleted before.
    fn commands(&self, current: &Self) -> Vec<(IdentityIntent, IdentityRecord)> {
        use IdentityIntent::*;
        let mut commands = Vec::new();
        for (key, row) in &self.0 {
            let intent = match current.0.get(key) {
                None if row.is_membership() => AddEntity,
                None => Create,
                Some(now) if (IdentityRecord { key: row.key, ..now.clone() }) != *row => Update,
                Some(_) => continue,
            };
            commands.push((intent, row.clone()));
        }
        for (_, row) in current.0.iter().filter(|(key, _)| !self.0.contains_key(key)) {
            commands.push((if row.is_membership() { RemoveEntity } else { Delete }, row.clone()));
        }
        commands.sort_by_key(|(intent, row)| {
            let is_removal = matches!(intent, Delete | RemoveEntity);
            let has_references = row.member_type() != EntityType::Unspecified;
            (is_removal, has_references != is_removal)
        });
        commands
    }
}

impl Gateway {
    pub(in crate::service) async fn identity_snapshot(&self) -> Result<IdentitySnapshot> {
        self.with_directory(IdentitySnapshot::of).await
    }

    /// Undoes all changes since the snapshot, which then gets the new keys of recreated rows. Returns whether there were any.
    pub(in crate::service) async fn restore_identity(
        &self,
        snapshot: &mut IdentitySnapshot,
    ) -> Result<bool> {
        let commands = snapshot.commands(&self.identity_snapshot().await?);
        if commands.is_empty() {
            return Ok(false);
        }
        for (intent, row) in commands {
            let row =
                IdentityRecord { allows_external: true, allows_no_administrator: true, ..row };
            let command = Payload::of_identity(intent, row);
            match self.node().submit_identity(command).await.map_err(|it| it.error)? {
                Response::Accepted { .. } => {}
                Response::Rejected { intent, rejection } => {
                    return Err(GatewayError::rejected(intent, &rejection));
                }
                Response::Jobs { .. } => {
                    return Err(GatewayError::unexpected_response(intent.name()));
                }
            }
        }
        *snapshot = self.identity_snapshot().await?;
        Ok(true)
    }
}
