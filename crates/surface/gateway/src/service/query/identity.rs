//! Lookups and searches of identity data, answered from the gateway's replica.

use std::sync::Arc;

use serde_json::{Value, json};
use skep_protocol::access::{Ids, Permission, PermissionType, ResourceType, WILDCARD};
use skep_protocol::{EntityType, IdentityRecord, permission};
use skep_rest_model::identity as model;
use skep_search::{Cell, Field, FieldKind as Kind, Row};

use super::Page;
use super::request::Query;
use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty};
use crate::service::Scope;
use crate::service::access::Principal;
use crate::service::identity::{Directory, Memberships, Ref, access_of};
use crate::service::validate::excerpt;

// The numbers of fields.
const ID: i32 = 0;
const KEY: i32 = 1;
const NAME: i32 = 2;
const EMAIL: i32 = 3;
const CLAIM_NAME: i32 = 4;
const CLAIM_VALUE: i32 = 5;
const OWNER_ID: i32 = 6;
const OWNER_TYPE: i32 = 7;
const RESOURCE_TYPE: i32 = 8;
const RESOURCE_ID: i32 = 9;
const PROPERTY: i32 = 10;
const OR: i32 = 11;

pub(crate) const OWNER_TYPES: &[&str] =
    &["USER", "CLIENT", "ROLE", "GROUP", "MAPPING_RULE", "UNSPECIFIED"];

/// Filters that are a list of which one value has to match, with their fields.
const ANY_OF: [(&str, i32); 2] =
    [("resourceIds", RESOURCE_ID), ("resourcePropertyNames", PROPERTY)];

/// The fields of a search for entities, the identifying one first.
pub(crate) fn fields(entity_type: EntityType) -> Vec<Field> {
    let text = |name, number| Field::new(name, number, Kind::Text);
    let (id, name) = (text(entity_type.id_field(), ID), text("name", NAME));
    let or = Field::new("$or", OR, Kind::Or).only_filters();
    match entity_type {
        EntityType::User => vec![id, name, text("email", EMAIL), or],
        EntityType::MappingRule => {
            vec![id, name, text("claimName", CLAIM_NAME), text("claimValue", CLAIM_VALUE), or]
        }
        EntityType::Tenant => vec![id, name, Field::new("key", KEY, Kind::Key).only_sorts()],
        EntityType::Authorization => {
            let mut fields = vec![
                Field::new("authorizationKey", KEY, Kind::Key),
                text("ownerId", OWNER_ID),
                Field::new("ownerType", OWNER_TYPE, Kind::Choice(OWNER_TYPES)),
                Field::new("resourceType", RESOURCE_TYPE, Kind::Choice(ResourceType::NAMES)),
                text("resourceId", RESOURCE_ID).only_sorts(),
                text("resourcePropertyName", PROPERTY).only_sorts(),
            ];
            fields.extend(ANY_OF.map(|(name, it)| Field::new(name, it, Kind::All).only_filters()));
            fields
        }
        _ => vec![id, name, or],
    }
}

/// Whether members of this type are listed by id alone: they may belong to an identity provider.
fn is_listed_by_id(member_type: EntityType) -> bool {
    !matches!(member_type, EntityType::Role | EntityType::MappingRule)
}

/// The fields of a search for members.
pub(crate) fn member_fields(member_type: EntityType) -> Vec<Field> {
    let mut fields = fields(member_type);
    fields.truncate(if is_listed_by_id(member_type) { 1 } else { usize::MAX });
    fields
}

/// An entity in a response.
pub(crate) fn entity_json(row: &IdentityRecord) -> Json {
    let (id, name, description) = (row.id.clone(), row.name.clone(), non_empty(&row.description));
    match row.entity_type() {
        EntityType::User => Json::of(&model::User {
            username: id,
            name: non_empty(&name),
            email: non_empty(&row.email),
        }),
        EntityType::MappingRule => Json::of(&model::MappingRule {
            mapping_rule_id: id,
            name,
            claim_name: row.claim_name.clone(),
            claim_value: row.claim_value.clone(),
        }),
        EntityType::Authorization => Json::of(&model::Authorization {
            authorization_key: id,
            owner_id: row.member_id.clone(),
            owner_type: row.member_type().name().to_owned(),
            resource_type: row.resource_type.clone(),
            resource_id: non_empty(&row.resource_id),
            resource_property_name: non_empty(&row.resource_property_name),
            permission_types: row.permission_types.clone(),
        }),
        EntityType::Role => Json::of(&model::Role { role_id: id, name, description }),
        EntityType::Tenant => Json::of(&model::Tenant { tenant_id: id, name, description }),
        _ => Json::of(&model::Group { group_id: id, name, description }),
    }
}

/// A member that is listed by id.
fn id_json(row: &IdentityRecord) -> Json {
    let id = row.id.clone();
    match row.entity_type() {
        EntityType::User => Json::of(&model::UserMember { username: id }),
        EntityType::Client => Json::of(&model::ClientMember { client_id: id }),
        _ => Json::of(&model::GroupMember { group_id: id }),
    }
}

struct Match(Arc<IdentityRecord>);

impl Row for Match {
    fn cell(&self, field: i32) -> Cell<'_> {
        let row = &self.0;
        let text = match field {
            KEY => return Cell::Number(row.key.cast_signed()),
            NAME => &row.name,
            EMAIL => &row.email,
            CLAIM_NAME => &row.claim_name,
            CLAIM_VALUE => &row.claim_value,
            OWNER_ID => &row.member_id,
            OWNER_TYPE => row.member_type().name(),
            RESOURCE_TYPE => &row.resource_type,
            RESOURCE_ID => &row.resource_id,
            PROPERTY => &row.resource_property_name,
            _ => &row.id,
        };
        if text.is_empty() { Cell::Missing } else { Cell::Text(text) }
    }
}

fn parse(request: &Value, mut fields: Vec<Field>) -> Result<Query> {
    let mut request = request.clone();
    for field in fields.iter_mut().filter(|it| matches!(it.kind, Kind::All)) {
        field.kind = Kind::Text;
        if let Some(list) = request.get_mut("filter").and_then(|it| it.get_mut(field.name))
            && let Some(is_empty) = list.as_array().map(Vec::is_empty)
        {
            // Clients send an empty list for a filter that is not set.
            *list = if is_empty { Value::Null } else { json!({"$in": list.take()}) };
        }
    }
    Query::read(&request, &fields, 1)
}

type Rows = Vec<Arc<IdentityRecord>>;

fn page(query: &Query, rows: Rows, json: fn(&IdentityRecord) -> Json) -> Page {
    let filter = query.filter();
    let matches = rows.into_iter().map(Match).filter(|row| filter.matches(row));
    Page::of_rows(query, matches.collect(), |row| json(&row.0))
}

fn not_found(entity_type: EntityType, id: &str) -> GatewayError {
    let reason = format!("Expected {} '{}', but there is none", entity_type.noun(), excerpt(id));
    GatewayError::not_found(reason)
}

pub(crate) fn no_tenant(id: &str) -> GatewayError {
    let reason = format!("Expected a tenant '{}', but there is none: create it first", excerpt(id));
    GatewayError::not_found(reason)
}

fn read_permission(entity_type: EntityType) -> Permission {
    Permission(access_of(entity_type).resource, PermissionType::Read)
}

impl Scope {
    fn may_read_identity(&self, entity_type: EntityType, id: &str) -> bool {
        // Authorizations have no ids to grant.
        let id = if entity_type == EntityType::Authorization { WILDCARD } else { id };
        self.rights().is_none_or(|rights| rights.allows(read_permission(entity_type), id))
    }

    /// Fails unless the tenant exists.
    pub(crate) async fn require_tenant(&self, id: &str) -> Result<()> {
        let exists = self.gateway().with_directory(|it| it.get(EntityType::Tenant, id).is_some());
        exists.await?.then_some(()).ok_or_else(|| no_tenant(id))
    }

    pub(crate) async fn get_identity(&self, of: EntityType, id: &str) -> Result<Json> {
        self.require(read_permission(of), id)?;
        let read = |directory: &Directory| directory.get(of, id).map(|row| entity_json(row));
        self.gateway().with_directory(read).await?.ok_or_else(|| not_found(of, id))
    }

    /// Searches the entities that the caller may read.
    pub(crate) async fn search_identities(&self, of: EntityType, request: &Value) -> Result<Page> {
        let query = parse(request, fields(of))?;
        let mut rows: Rows =
            self.gateway().with_directory(|it| it.all(of).cloned().collect()).await?;
        rows.retain(|row| self.may_read_identity(of, &row.id));
        Ok(page(&query, rows, entity_json))
    }

    /// Searches the members of a group, role or tenant, or the roles of a group. The result is empty unless the caller may
    /// read the entity.
    pub(crate) async fn search_members(
        &self,
        entity: Ref,
        of: EntityType,
        request: &Value,
    ) -> Result<Page> {
        let query = parse(request, member_fields(of))?;
        if !self.may_read_identity(entity.0, &entity.1) {
            return Ok(page(&query, Vec::new(), id_json));
        }
        let row = |directory: &Directory, id: &str| {
            if is_listed_by_id(of) {
                return Some(Arc::new(IdentityRecord::entity(of, id)));
            }
            directory.get(of, id).filter(|_| self.may_read_identity(of, id)).cloned()
        };
        let read = |directory: &Directory| {
            let related: Vec<&Ref> = if entity.0.member_types().contains(&of) {
                directory.members(&entity).collect()
            } else {
                directory.containers(&entity).collect()
            };
            // The group of an identity provider has roles without being stored.
            let exists = !related.is_empty() || directory.get(entity.0, &entity.1).is_some();
            let related = related.into_iter().filter(|it| it.0 == of);
            exists.then(|| related.filter_map(|it| row(directory, &it.1)).collect::<Rows>())
        };
        let rows = self.gateway().with_directory(read).await?;
        let rows = rows.ok_or_else(|| not_found(entity.0, &entity.1))?;
        Ok(page(&query, rows, if is_listed_by_id(of) { id_json } else { entity_json }))
    }

    /// Searches the authorizations of the caller and of all that it belongs to.
    pub(crate) async fn search_own_authorizations(&self, request: &Value) -> Result<Page> {
        let query = parse(request, fields(EntityType::Authorization))?;
        let Some(principal) = self.principal() else {
            return Ok(page(&query, Vec::new(), entity_json));
        };
        let read = |directory: &Directory| {
            let memberships = Memberships::of(principal, directory);
            memberships.all().flat_map(|it| directory.authorizations(it)).cloned().collect::<Rows>()
        };
        Ok(page(&query, self.gateway().with_cached_directory(read).await?, entity_json))
    }

    /// The caller with its groups, roles and tenants; `None` if the API is unprotected.
    pub(crate) async fn profile(&self) -> Result<Option<Json>> {
        let (Some(principal), Some(rights)) = (self.principal(), self.rights()) else {
            return Ok(None);
        };
        let components = match rights.ids(permission!(Component: Access)) {
            Ids::None => Vec::new(),
            Ids::Only(ids) => ids.iter().cloned().collect(),
            Ids::All => vec![WILDCARD.to_owned()],
        };
        let read = |directory: &Directory| profile_json(principal, &components, directory);
        self.gateway().with_cached_directory(read).await.map(Some)
    }
}

fn profile_json(principal: &Principal, components: &[String], directory: &Directory) -> Json {
    let user = directory.get(EntityType::User, &principal.id).filter(|_| !principal.is_client);
    let attribute = |claim: &str, stored: Option<&String>| {
        let text = match &principal.claims {
            Some(claims) => claims[claim].as_str(),
            None => stored.map(String::as_str),
        };
        text.filter(|it| !it.is_empty()).map(str::to_owned)
    };
    let memberships = Memberships::of(principal, directory);
    let ids = |of| memberships.ids(of).map(str::to_owned).collect::<Vec<_>>();
    let tenants = memberships.ids(EntityType::Tenant);
    let tenants = tenants.filter_map(|id| directory.get(EntityType::Tenant, id));

    Json::of(&model::Caller {
        username: principal.id.clone(),
        display_name: attribute("name", user.map(|it| &it.name))
            .unwrap_or_else(|| principal.id.clone()),
        email: attribute("email", user.map(|it| &it.email)),
        authorized_components: components.to_vec(),
        tenants: tenants.map(|tenant| entity_json(tenant)).collect(),
        groups: ids(EntityType::Group),
        roles: ids(EntityType::Role),
        can_logout: !principal.is_client,
        ..model::Caller::default()
    })
}
