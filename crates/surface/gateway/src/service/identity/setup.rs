//! Identity data from the configuration, and the first administrator.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::atomic::Ordering;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::rand::{SecureRandom, SystemRandom};
use skep_broker_api::Response;
use skep_protocol::access::{ADMIN_ROLE, ADMIN_USERNAME};
use skep_protocol::{
    EntityType, Feature, IdentityRecord, IdentitySetupIntent, IdentitySetupRecord, PasswordHash,
    Payload,
};

use super::directory::Directory;
use super::manage::normalize;
use super::resolve::Memberships;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{
    EXPLAINED_ITEMS_MAX, GENERATED_PASSWORD_BYTES, IDENTITY_POLL_INTERVAL, INITIALIZATION_ROWS_MAX,
    STORED_PASSWORD_BYTES_MAX,
};
use crate::service::Gateway;
use crate::service::access::{Principal, password};

/// A password in plain text. `Debug` does not show it.
#[derive(Clone, PartialEq, Eq)]
pub struct Password(String);

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password")
    }
}

impl Password {
    /// Checks a password.
    ///
    /// # Errors
    /// If it is blank or too long.
    pub fn new(text: String) -> Result<Self> {
        if text.trim().is_empty() || text.len() > STORED_PASSWORD_BYTES_MAX {
            return Err(GatewayError::invalid(format!(
                "Expected a password that is not blank and has at most {STORED_PASSWORD_BYTES_MAX} bytes"
            )));
        }
        Ok(Self(text))
    }

    /// A random password.
    ///
    /// # Errors
    /// If the system has no source of randomness.
    pub fn generate() -> Result<Self> {
        let mut bytes = [0; GENERATED_PASSWORD_BYTES];
        SystemRandom::new()
            .fill(&mut bytes)
            .map_err(|_| GatewayError::internal("The system has no source of randomness"))?;
        // A leading hyphen would read as an option on a command line.
        Ok(Self(URL_SAFE_NO_PAD.encode(bytes).replace('-', "_")))
    }

    /// The plain text.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }

    pub(super) async fn hash(self) -> Result<PasswordHash> {
        Ok(PasswordHash { phc: password::hash(self.0).await? })
    }
}

/// The identity data of a node's configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Initialization {
    rows: Vec<(IdentityRecord, Option<Password>)>,
}

impl Initialization {
    /// Adds an entity, a membership or an authorization. Only a user has a password.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn add(&mut self, mut row: IdentityRecord, password: Option<String>) -> Result<(), String> {
        normalize(&mut row)?;
        let is_user = row.entity_type() == EntityType::User;
        let password = is_user.then(|| Password::new(password.unwrap_or_default()));
        self.rows.push((row, password.transpose().map_err(|error| error.message)?));
        Ok(())
    }

    /// The rows, without passwords.
    pub fn rows(&self) -> impl Iterator<Item = &IdentityRecord> {
        self.rows.iter().map(|(row, _)| row)
    }
}

impl Gateway {
    /// Repeats an idempotent request until the cluster answers it.
    async fn retry<T, F: Future<Output = Result<T>>>(&self, request: impl Fn() -> F) -> Result<T> {
        let (replica, mut attempts) = (self.identity_replica(), 0_u32);
        loop {
            let result = request().await;
            let level = self.node().feature_level();
            *replica.level_too_low.lock() =
                level.and_then(|level| Feature::ACCESS_CONTROL.unavailable_at(level));
            let error = match result {
                Ok(result) => return Ok(result),
                Err(error) => error,
            };
            match error.kind {
                ErrorKind::Unavailable | ErrorKind::DeadlineExceeded => {}
                // A full disk must not shut out the administrators who exist, nor recovery mode those who can end it.
                ErrorKind::ResourceExhausted
                    if self.is_recovering() || replica.directory().is_set_up =>
                {
                    replica.is_initializing.store(false, Ordering::Release);
                }
                ErrorKind::ResourceExhausted => {}
                _ => return Err(error),
            }
            attempts = attempts.saturating_add(1);
            if attempts.is_power_of_two() {
                tracing::info!(attempts, %error, "waiting for partition 1 to initialize identity data");
            }
            tokio::time::sleep(IDENTITY_POLL_INTERVAL).await;
        }
    }

    async fn submit_setup(
        &self,
        intent: IdentitySetupIntent,
        rows: &[IdentityRecord],
    ) -> Result<Payload> {
        let record = IdentitySetupRecord { rows: rows.to_vec(), ..IdentitySetupRecord::default() };
        let command = Payload::IdentitySetup(intent, record);
        match self.node().submit_identity(command).await.map_err(|it| it.error)? {
            Response::Accepted { position, payload, .. } => {
                self.await_identity(position).await.map(|()| *payload)
            }
            Response::Rejected { intent, rejection } => {
                Err(GatewayError::rejected(intent, &rejection))
            }
            Response::Jobs { .. } => Err(GatewayError::unexpected_response(intent.name())),
        }
    }

    /// Leaves out, and logs, the rows whose user or group is neither configured nor stored. With an identity provider
    /// they need not exist.
    ///
    /// # Errors
    /// If the identity data cannot be read.
    pub async fn without_unknown_members(&self, data: &Initialization) -> Result<Initialization> {
        let entities = data.rows().filter(|row| !row.is_membership());
        let configured: BTreeSet<(EntityType, String)> =
            entities.map(|row| (row.entity_type(), row.id.clone())).collect();
        let needs_lookup = |row: &IdentityRecord| {
            // A broker creates this user afterwards, unless the role has a member.
            let is_created = row.member_type() == EntityType::User
                && row.member_id == ADMIN_USERNAME
                && (row.entity_type(), row.id.as_str()) != (EntityType::Role, ADMIN_ROLE);
            matches!(row.member_type(), EntityType::User | EntityType::Group)
                && !is_created
                && !configured.contains(&(row.member_type(), row.member_id.clone()))
        };
        let mut known = data.clone();
        if self.has_identity_provider() || !data.rows().any(needs_lookup) {
            return Ok(known);
        }
        let refresh = |_: &Directory| ();
        self.retry(|| self.with_directory(refresh)).await?;
        let directory = self.identity_replica().directory();
        known.rows.retain(|(row, _)| {
            let is_known =
                !needs_lookup(row) || directory.get(row.member_type(), &row.member_id).is_some();
            if !is_known {
                let (noun, id) = (row.member_type().noun(), &row.member_id);
                let reason = format!("{noun} '{id}' does not exist; create it, or correct the id");
                tracing::error!(%reason, "skipped an entry of camunda.security.initialization");
            }
            is_known
        });
        Ok(known)
    }

    /// Applies the configured rows that were not applied before, and returns whether there is an administrator. It waits
    /// for as long as partition 1 is unavailable.
    ///
    /// # Errors
    /// If the cluster rejects the command.
    pub async fn initialize_identity(&self, data: &Initialization) -> Result<bool> {
        let mut rows = Vec::new();
        for (row, password) in &data.rows {
            if row.entity_type() == EntityType::User && self.excludes_stored_users() {
                tracing::warn!(
                    username = row.id,
                    "skipped a user of camunda.security.initialization: with OIDC it would lock out the person of \
                     that name, who gets its roles instead; remove it, or set --oidc-link-stored-users"
                );
                continue;
            }
            let mut row = row.clone();
            if let Some(password) = password {
                row.password_hash = password.clone().hash().await?;
            }
            rows.push(row);
        }
        // Entities first: the other rows refer to them.
        rows.sort_by_key(|row| row.member_type() != EntityType::Unspecified);
        let mut rest = rows.as_slice();
        loop {
            let chunk;
            (chunk, rest) = rest.split_at(rest.len().min(INITIALIZATION_ROWS_MAX));
            let intent = IdentitySetupIntent::Initialize;
            let Payload::IdentitySetup(_, result) =
                self.retry(|| self.submit_setup(intent, chunk)).await?
            else {
                return Err(GatewayError::unexpected_response(intent.name()));
            };
            for reason in &result.skipped {
                tracing::error!(%reason, "skipped an entry of camunda.security.initialization");
            }
            if rest.is_empty() {
                return Ok(result.has_administrator);
            }
        }
    }

    /// Gives the user [`ADMIN_USERNAME`] this password and the role `admin`: if there is no administrator, or in any case
    /// with `is_reset`. It waits for as long as partition 1 is unavailable.
    ///
    /// # Errors
    /// If the cluster rejects the command.
    pub async fn create_administrator(&self, password: &Password, is_reset: bool) -> Result<()> {
        let user = [IdentityRecord {
            name: "Administrator".to_owned(),
            password_hash: password.clone().hash().await?,
            is_local: true,
            keeps_email: true,
            ..IdentityRecord::entity(EntityType::User, ADMIN_USERNAME)
        }];
        let intent =
            if is_reset { IdentitySetupIntent::Reset } else { IdentitySetupIntent::Bootstrap };
        self.retry(|| self.submit_setup(intent, &user)).await.map(drop)
    }

    /// Whether this is the current password of the user [`ADMIN_USERNAME`].
    ///
    /// # Errors
    /// If the password cannot be hashed.
    pub async fn is_administrator_password(&self, text: &Password) -> Result<bool> {
        let stored = |directory: &Directory| {
            directory.get(EntityType::User, ADMIN_USERNAME).map(|it| it.password_hash.phc.clone())
        };
        match self.retry(|| self.with_directory(stored)).await? {
            Some(hash) => password::verify(text.0.clone(), hash.into()).await,
            None => Ok(false),
        }
    }

    /// Begins to serve requests with the identity data. Warns of users and clients that multi-tenancy shuts out.
    pub fn finish_initialization(&self) {
        let replica = self.identity_replica();
        replica.is_initializing.store(false, Ordering::Release);
        replica.was_usable.store(replica.check().is_ok(), Ordering::Release);
        self.warn_of_locked_out_administrators();
        if !self.policy().has_tenants {
            return;
        }
        let directory = replica.directory();
        let mut without_tenant = directory.principals();
        without_tenant.retain(|(kind, id)| {
            let is_client = *kind == EntityType::Client;
            let principal = Principal { id: id.clone(), is_client, ..Principal::default() };
            Memberships::of(&principal, &directory).ids(EntityType::Tenant).next().is_none()
        });
        if !without_tenant.is_empty() {
            let first = without_tenant.iter().take(EXPLAINED_ITEMS_MAX).map(|(_, id)| id.as_str());
            tracing::warn!(
                count = without_tenant.len(),
                first = ?first.collect::<Vec<_>>(),
                "these users and clients belong to no tenant, so they reach no process data unless their tokens add one"
            );
        }
    }

    /// Stored users may date from `--auth basic`, or from a release that created them under OIDC.
    fn warn_of_locked_out_administrators(&self) {
        if !self.excludes_stored_users() {
            return;
        }
        let directory = self.identity_replica().directory();
        let role = (EntityType::Role, ADMIN_ROLE.to_owned());
        let users = directory.members(&role).filter(|it| it.0 == EntityType::User);
        let stored =
            users.filter_map(|(kind, id)| directory.get(*kind, id)).filter(|it| !it.is_local);
        let names: Vec<_> = stored.take(EXPLAINED_ITEMS_MAX).map(|it| it.id.as_str()).collect();
        if !names.is_empty() {
            tracing::warn!(
                ?names,
                "these administrators are stored users, so tokens with their names are rejected; set \
                 --oidc-link-stored-users if they are the same people"
            );
        }
    }

    /// Creates the first administrator for an anonymous caller. It works once.
    pub(crate) async fn set_up(
        &self,
        mut user: IdentityRecord,
        password: Password,
    ) -> Result<IdentityRecord> {
        // Checked here too, so that anonymous callers can neither make the gateway hash nor fill the log.
        let is_set_up = self.with_cached_directory(|directory| directory.is_set_up).await?;
        // A protected cluster gets its administrator from a broker, which a standalone gateway may not have seen yet.
        if is_set_up || self.policy().authenticates {
            let reason = "Expected to create the first administrator, but the setup has been completed, or \
                          authentication is on: then a broker creates it";
            return Err(GatewayError::forbidden(reason));
        }
        normalize(&mut user).map_err(GatewayError::invalid)?;
        user.password_hash = password.hash().await?;
        let event = self.submit_setup(IdentitySetupIntent::SetUp, &[user]).await?;
        let user = event.identity().map(|(_, user)| user.clone());
        user.ok_or_else(|| GatewayError::unexpected_response("SET_UP"))
    }
}
