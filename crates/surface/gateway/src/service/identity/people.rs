//! Display names: those of stored users, and the profiles of people who have logged in at an identity provider.

use std::collections::BTreeSet;

use skep_broker_api::Response;
use skep_protocol::access::{Ids, Permission};
use skep_protocol::{EntityType, Feature, IdentityIntent, IdentityRecord, Payload, permission};
use skep_rest_model::console::{People, PeopleQuery, Person};
use tokio::task::JoinHandle;

use super::{Directory, Memberships};
use crate::error::{GatewayError, Result};
use crate::json::non_empty;
use crate::limits::{PEOPLE_LOOKUP_MAX, PEOPLE_SEARCH_MAX};
use crate::service::access::Principal;
use crate::service::{Gateway, Scope};

const READ_USER: Permission = permission!(User: Read);

/// Each of these lets a caller choose a person, and so search for one.
const PICKS_PEOPLE: [Permission; 4] = [
    READ_USER,
    permission!(ProcessDefinition: UpdateUserTask),
    permission!(UserTask: Update),
    permission!(AuditLog: Read),
];

/// The command that brings a person's profile up to date, if it is not.
fn profile_change(principal: &Principal, directory: &Directory) -> Option<Payload> {
    let claims = principal.claims.as_ref()?;
    let claim = |name: &str| claims[name].as_str().filter(|it| !it.trim().is_empty());
    let known = directory.get(EntityType::Profile, &principal.id);
    // An access token often has fewer claims than the login had.
    let login = claim("preferred_username").or(known.map(|it| it.description.as_str()));
    let login = login.filter(|it| !it.is_empty() && *it != principal.id);
    let name = claim("name").or(known.map(|it| it.name.as_str())).or(login);
    // Stored memberships are resolved at each lookup, so that a change needs no login.
    let stored = stored_tenants(&principal.id, directory);
    let tenants = Memberships::of(principal, directory);
    let claimed = tenants.ids(EntityType::Tenant).filter(|it| !stored.contains(*it));
    let profile = IdentityRecord {
        key: known.map(|it| it.key).unwrap_or_default(),
        name: name.unwrap_or(&principal.id).to_owned(),
        description: login.unwrap_or_default().to_owned(),
        tenant_ids: claimed.map(str::to_owned).collect(),
        ..IdentityRecord::entity(EntityType::Profile, &principal.id)
    };
    match known {
        Some(known) if **known == profile => None,
        Some(_) => Some(Payload::of_identity(IdentityIntent::Update, profile)),
        None => Some(Payload::of_identity(IdentityIntent::Create, profile)),
    }
}

impl Gateway {
    /// Stores the name and the tenants of a person who has logged in. The login does not wait for the returned task.
    pub(crate) fn remember_person(&self, principal: &Principal) -> Option<JoinHandle<()>> {
        let level = self.node().feature_level();
        if principal.is_client || level.is_none_or(|it| it < Feature::PROFILES.level) {
            return None;
        }
        let change = profile_change(principal, &self.identity_replica().directory())?;
        let gateway = self.clone();
        Some(skep_env::task::spawn(async move {
            // The next login tries again. Two at once may both create the profile.
            let reason = match gateway.node().submit_identity(change).await {
                Ok(Response::Rejected { rejection, .. }) => rejection.reason,
                Ok(_) => return,
                Err(failure) => failure.error.message,
            };
            tracing::info!(reason, "did not store the display name of a login");
        }))
    }
}

/// A stored user hides a profile of the same name.
fn find<'a>(directory: &'a Directory, username: &str) -> Option<&'a IdentityRecord> {
    let user = directory.get(EntityType::User, username);
    user.or_else(|| directory.get(EntityType::Profile, username)).map(|it| &**it)
}

/// The tenants that a username has without the claims of a token.
fn stored_tenants(username: &str, directory: &Directory) -> BTreeSet<String> {
    let principal = Principal { id: username.to_owned(), ..Principal::default() };
    Memberships::of(&principal, directory).ids(EntityType::Tenant).map(str::to_owned).collect()
}

fn person(row: &IdentityRecord) -> Person {
    Person {
        username: row.id.clone(),
        display_name: non_empty(row.name.trim()).unwrap_or_else(|| row.id.clone()),
        login: non_empty(&row.description),
        is_stored: row.entity_type() == EntityType::User,
    }
}

impl Scope {
    /// The people that the caller shares a tenant with, or may read as users.
    pub(crate) async fn people(&self, query: PeopleQuery) -> Result<People> {
        let PeopleQuery { usernames, text, tenant_id } = query;
        if usernames.as_ref().is_some_and(|it| it.len() > PEOPLE_LOOKUP_MAX) {
            return Err(GatewayError::invalid(format!(
                "Expected at most {PEOPLE_LOOKUP_MAX} usernames"
            )));
        }
        let limit = if usernames.is_some() { PEOPLE_LOOKUP_MAX } else { PEOPLE_SEARCH_MAX };
        let may_search = PICKS_PEOPLE.iter().any(|it| self.ids(*it) != Ids::None);
        let own = self.principal().map(|it| vec![it.id.clone()]).unwrap_or_default();
        let usernames = usernames.or_else(|| (!may_search).then_some(own));
        let text = text.trim().to_lowercase();
        let has_text = |row: &&IdentityRecord| {
            [&row.name, &row.description, &row.id]
                .iter()
                .any(|it| it.to_lowercase().contains(&text))
        };
        let read = |directory: &Directory| {
            let mut rows: Vec<&IdentityRecord> = match &usernames {
                Some(usernames) => usernames.iter().filter_map(|it| find(directory, it)).collect(),
                None => {
                    let profiles = directory.all(EntityType::Profile);
                    let profiles =
                        profiles.filter(|it| directory.get(EntityType::User, &it.id).is_none());
                    directory.all(EntityType::User).chain(profiles).map(|it| &**it).collect()
                }
            };
            rows.retain(has_text);
            rows.sort_by_cached_key(|it| (it.name.to_lowercase(), it.id.clone()));
            let visible =
                rows.into_iter().filter(|it| self.sees(it, tenant_id.as_deref(), directory));
            visible.take(limit + 1).map(person).collect::<Vec<_>>()
        };
        let mut items = self.gateway().with_directory(read).await?;
        let has_more = items.len() > limit;
        items.truncate(limit);
        Ok(People { items, has_more })
    }

    fn sees(&self, row: &IdentityRecord, tenant_id: Option<&str>, directory: &Directory) -> bool {
        let Some(rights) = self.rights().filter(|_| self.gateway().policy().has_tenants) else {
            return true;
        };
        if tenant_id.is_none()
            && self.principal().is_some_and(|it| !it.is_client && it.id == row.id)
        {
            return true;
        }
        let mut tenants = stored_tenants(&row.id, directory);
        tenants.extend(row.tenant_ids.iter().cloned());
        tenants.retain(|it| tenant_id.is_none_or(|wanted| it == wanted));
        tenants.iter().any(|it| rights.has_tenant(it))
            || tenant_id.is_none()
                && self.gateway().policy().authorizes
                && rights.allows(READ_USER, &row.id)
    }

    /// Deletes the profile of this name, and returns it unless a stored user remains to be deleted.
    pub(super) async fn delete_profile(&self, username: &str) -> Result<Option<IdentityRecord>> {
        let exist = |directory: &Directory| {
            [EntityType::Profile, EntityType::User].map(|it| directory.get(it, username).is_some())
        };
        let [has_profile, has_user] = self.gateway().with_directory(exist).await?;
        if !has_profile {
            return Ok(None);
        }
        let profile = IdentityRecord::entity(EntityType::Profile, username);
        let deleted = self.change_identity(IdentityIntent::Delete, profile, None).await?;
        Ok((!has_user).then_some(deleted))
    }
}
