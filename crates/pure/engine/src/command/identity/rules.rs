//! Decides which events a change of identity data has, or why it is rejected.

use std::collections::BTreeSet;

use skep_protocol::access::{ADMIN_ROLE, is_built_in, is_revocable};
use skep_protocol::{
    EntityType, IdentityIntent, IdentityKey, IdentityRecord, NO_KEY, PasswordHash, Rejection,
    RejectionType,
};

use crate::command::rejection::invalid_argument;
use crate::limits::{IDENTITY_CASCADE_ROWS_MAX, IDENTITY_ROWS_MAX};
use crate::state::{Rows, State};

type Events = Vec<(IdentityIntent, IdentityRecord)>;

pub(super) fn events(
    state: &State,
    intent: IdentityIntent,
    row: &IdentityRecord,
) -> Result<Events, Rejection> {
    use IdentityIntent::*;
    let verb = match (intent, row.is_membership()) {
        (Create, false) => "create",
        (Update, false) => "update",
        (Delete, false) => "delete",
        (AddEntity, true) => "add",
        (RemoveEntity, true) => "remove",
        _ => {
            return Err(invalid_argument(format!(
                "Expected a command, but {} is none",
                intent.name()
            )));
        }
    };
    let change = Change { state, row, verb };
    match intent {
        Create => change.insert(Created),
        AddEntity => change.insert(EntityAdded),
        Update => change.update(),
        RemoveEntity if is_revocable(row) => change.revoke(),
        _ => change.delete(),
    }
}

/// A command's row, with the state that it is checked against.
struct Change<'a> {
    state: &'a State,
    row: &'a IdentityRecord,
    verb: &'static str,
}

impl Change<'_> {
    fn rejection(&self, kind: RejectionType, but: &str) -> Rejection {
        let Self { row, verb, .. } = self;
        let (noun, id) = (row.entity_type().noun(), &row.id);
        let member = format!("{} '{}'", row.member_type().noun(), row.member_id);
        let subject = match (row.is_membership(), id.is_empty()) {
            (true, _) => format!("{member} as a member of {noun} '{id}'"),
            (false, true) => format!("an {noun} of {member}"),
            (false, false) => format!("{noun} '{id}'"),
        };
        Rejection::new(kind, format!("Expected to {verb} {subject}, but {but}"))
    }

    fn insert(&self, event: IdentityIntent) -> Result<Events, Rejection> {
        let Self { state, row, .. } = *self;
        row.validate().map_err(invalid_argument)?;
        if row.entity_type() == EntityType::User && row.password_hash.phc.is_empty() {
            return Err(self.rejection(RejectionType::InvalidArgument, "it has no password"));
        }
        if row.is_membership() {
            self.require(row.entity_type(), &row.id)?;
        }
        self.check_member()?;
        if row.entity_type() != EntityType::Authorization && state.has_identity(row) {
            return Err(self.rejection(RejectionType::AlreadyExists, "it already exists"));
        }
        // Logins must not use up the rows that administrators need.
        let is_profile = row.entity_type() == EntityType::Profile;
        let rows_max = if is_profile { IDENTITY_ROWS_MAX / 2 } else { IDENTITY_ROWS_MAX };
        if state.identity_summary().rows >= rows_max {
            let but = format!(
                "there are {rows_max} entities, memberships and authorizations, which is the limit"
            );
            return Err(self.rejection(RejectionType::InvalidState, &but));
        }
        Ok(vec![(event, row.clone().without_command_fields())])
    }

    fn update(&self) -> Result<Events, Rejection> {
        let (old, new) = (self.stored()?, self.row.clone());
        new.validate().map_err(invalid_argument)?;
        self.check_member()?;
        // With another claim, a mapping rule matches other people.
        if new.allows_external
            && (old.claim_name != new.claim_name || old.claim_value != new.claim_value)
        {
            let keys = self.state.identity_dependents(&old, IDENTITY_CASCADE_ROWS_MAX);
            self.keep_administrator(&keys.unwrap_or_default())?;
        }
        let keeps_password = new.password_hash.phc.is_empty();
        let updated = IdentityRecord {
            key: old.key,
            is_local: old.is_local || new.is_local,
            name: if new.keeps_name { old.name } else { new.name },
            email: if new.keeps_email { old.email } else { new.email },
            password_hash: if keeps_password { old.password_hash } else { new.password_hash },
            ..new
        };
        Ok(vec![(IdentityIntent::Updated, updated.without_command_fields())])
    }

    /// Removes a built-in membership.
    fn revoke(&self) -> Result<Events, Rejection> {
        if !self.state.has_identity(self.row) {
            return Err(self.rejection(RejectionType::NotFound, "it does not exist"));
        }
        Ok(vec![(IdentityIntent::EntityRemoved, IdentityRecord::of_row_key(self.row.row_key()))])
    }

    /// Removes a membership, or an entity after its members, memberships and authorizations.
    fn delete(&self) -> Result<Events, Rejection> {
        let (state, stored) = (self.state, self.stored()?);
        let mut keys = Vec::new();
        if !stored.is_membership() {
            if stored.entity_type() == EntityType::Tenant {
                self.check_start_timers()?;
            }
            keys = state.identity_dependents(&stored, IDENTITY_CASCADE_ROWS_MAX).ok_or_else(|| {
                let but = format!(
                    "it has more than {IDENTITY_CASCADE_ROWS_MAX} members, memberships and authorizations; \
                     remove some of them first"
                );
                self.rejection(RejectionType::InvalidState, &but)
            })?;
        }
        keys.push(stored.row_key());
        self.keep_administrator(&keys)?;
        let event = |key: &IdentityKey| {
            let row = state.identities.expect(key);
            let intent = if row.is_membership() {
                IdentityIntent::EntityRemoved
            } else {
                IdentityIntent::Deleted
            };
            (intent, IdentityRecord { password_hash: PasswordHash::default(), ..row })
        };
        Ok(keys.iter().map(event).collect())
    }

    /// Rejects the loss of these rows if no administrator would remain, or none who can log in.
    fn keep_administrator(&self, keys: &[IdentityKey]) -> Result<(), Rejection> {
        if self.row.allows_no_administrator {
            return Ok(());
        }
        let (state, has_provider) = (self.state, self.row.allows_external);
        let removed: BTreeSet<&IdentityKey> = keys.iter().collect();
        let has_no_login = |key: &IdentityKey| {
            let row = IdentityRecord::of_row_key(key.clone());
            let member = IdentityRecord::entity(row.member_type(), &row.member_id);
            match (row.member_type(), has_provider) {
                (EntityType::User, true) => {
                    let is_local = state.identities.read(&member.row_key(), |it| it.is_local);
                    is_local.is_some_and(|is_local| is_local || self.row.excludes_stored_users)
                }
                (EntityType::Group, true) if !self.row.excludes_token_groups => false,
                (EntityType::User | EntityType::Group, _) => !state.has_identity(&member),
                (EntityType::Client, _) => self.row.excludes_clients,
                (EntityType::MappingRule, false) => true,
                _ => false,
            }
        };
        let is_last = |is_ignored: &dyn Fn(&IdentityKey) -> bool| {
            !state.has_administrator(&|key| removed.contains(key) || is_ignored(key))
                && state.has_administrator(is_ignored)
        };
        // A stored group without members may have some through tokens.
        let empties_role = || {
            let is_member =
                |key: &IdentityKey| key.0 == EntityType::Role as u8 && key.1 == ADMIN_ROLE;
            let role = IdentityRecord::entity(EntityType::Role, ADMIN_ROLE);
            keys.iter().any(is_member)
                && state.identity_dependents(&role, IDENTITY_CASCADE_ROWS_MAX).is_some_and(|all| {
                    all.iter()
                        .all(|key| !is_member(key) || removed.contains(key) || has_no_login(key))
                })
        };
        if is_last(&|_: &IdentityKey| false)
            || is_last(&has_no_login)
            || (has_provider && empties_role())
        {
            let but = format!(
                "that would remove the last administrator; first assign the role '{ADMIN_ROLE}' to somebody else"
            );
            return Err(self.rejection(RejectionType::InvalidState, &but));
        }
        Ok(())
    }

    /// The row that is updated or deleted.
    fn stored(&self) -> Result<IdentityRecord, Rejection> {
        if is_built_in(self.row) {
            let but = "it is built in and cannot be changed";
            return Err(self.rejection(RejectionType::InvalidArgument, but));
        }
        let stored = self.state.identities.get(&self.row.row_key());
        stored.ok_or_else(|| self.rejection(RejectionType::NotFound, "it does not exist"))
    }

    /// The timer start events of a deleted tenant would miss their times silently.
    fn check_start_timers(&self) -> Result<(), Rejection> {
        let definition = self.state.timers.under(NO_KEY).find_map(|_, timer| {
            (timer.tenant_id == self.row.id).then_some(timer.process_definition_key)
        });
        let Some(key) = definition else { return Ok(()) };
        let but = format!(
            "its process definition '{key}' has an active timer start event; first delete that definition, or \
             deploy a version without the timer"
        );
        Err(self.rejection(RejectionType::InvalidState, &but))
    }

    /// Checks the member of a membership, or the owner of an authorization.
    fn check_member(&self) -> Result<(), Rejection> {
        let (member_type, id) = (self.row.member_type(), &self.row.member_id);
        let is_authorization = self.row.entity_type() == EntityType::Authorization;
        if is_authorization && is_built_in(&IdentityRecord::entity(member_type, id)) {
            let but =
                format!("'{id}' is a default role and cannot be changed; create another role");
            return Err(self.rejection(RejectionType::InvalidArgument, &but));
        }
        match member_type {
            EntityType::Unspecified | EntityType::Client => Ok(()),
            EntityType::User | EntityType::Group if self.row.allows_external => Ok(()),
            _ => self.require(member_type, id),
        }
    }

    fn require(&self, entity_type: EntityType, id: &str) -> Result<(), Rejection> {
        if self.state.has_identity(&IdentityRecord::entity(entity_type, id)) {
            return Ok(());
        }
        let but = format!("{} '{id}' does not exist", entity_type.noun());
        Err(self.rejection(RejectionType::NotFound, &but))
    }
}
