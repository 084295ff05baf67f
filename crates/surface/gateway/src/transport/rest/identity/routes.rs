//! The routes of the identity API, generated from one declaration per entity type and per kind of member.

use axum::extract::Path;
use axum::response::IntoResponse;
use http::StatusCode;
use serde_json::Value;
use skep_protocol::access::{PermissionType, ResourceType};
use skep_protocol::{EntityType, IdentityIntent, IdentityRecord};

use super::requests::{
    AuthorizationRequest, ContainerUpdate, MappingRuleUpdate, NewGroup, NewMappingRule, NewRole,
    NewTenant, NewUser, Request, UserUpdate,
};
use super::{change, check, own_authorizations, path_id, set_up};
use crate::error::GatewayError;
use crate::service::Call;
use crate::service::identity::access_of;
use crate::service::query::identity::{OWNER_TYPES, entity_json, fields, id_json, member_fields};
use crate::transport::http::openapi::Schema::{
    self, Boolean, Choice, Extended, Key, List, Named, Nullable, Object, Page, Text,
};
use crate::transport::http::openapi::Searchable;
use crate::transport::http::route::{JSON, Route, route};
use crate::transport::http::{Body, OptionalBody};

#[rustfmt::skip]
const USER: Schema = Named("User", &Object(&[("username", Text), ("name", Nullable(&Text)), ("email", Nullable(&Text))]));

#[rustfmt::skip]
const GROUP: Schema = Named("Group", &Object(&[("groupId", Text), ("name", Text), ("description", Nullable(&Text))]));

#[rustfmt::skip]
const ROLE: Schema = Named("Role", &Object(&[("roleId", Text), ("name", Text), ("description", Nullable(&Text))]));

#[rustfmt::skip]
const TENANT: Schema = Named("Tenant", &Object(&[("tenantId", Text), ("name", Text), ("description", Nullable(&Text))]));

#[rustfmt::skip]
const MAPPING_RULE: Schema = Named("MappingRule", &Object(&[
    ("mappingRuleId", Text), ("name", Text), ("claimName", Text), ("claimValue", Text),
]));

#[rustfmt::skip]
const AUTHORIZATION: Schema = Named("Authorization", &Object(&[
    ("authorizationKey", Key), ("ownerId", Text), ("ownerType", Choice(OWNER_TYPES)),
    ("resourceType", Choice(ResourceType::NAMES)), ("resourceId", Nullable(&Text)),
    ("resourcePropertyName", Nullable(&Text)), ("permissionTypes", List(&Choice(PermissionType::NAMES))),
]));

const OWN_AUTHORIZATIONS: Schema =
    Extended(&Page(&AUTHORIZATION), &[("authorizationsEnabled", Boolean)]);

#[rustfmt::skip]
const CHECK: Schema = Object(&[
    ("allowed", Boolean), ("permission", Text), ("authorizationKeys", List(&Key)), ("reasons", List(&Text)),
]);

/// A route's path and summary.
type Endpoint = (&'static str, &'static str);

/// The five routes of an entity type.
macro_rules! entity {
    ($of:ident $base:literal $id:literal $noun:literal, $new:ty, $update:ty, $schema:expr) => {{
        const ONE: &str = concat!($base, "/", $id);
        let (of, searchable) = (EntityType::$of, Searchable::Fields(|| fields(EntityType::$of)));
        vec![
            create::<$new>(of, ($base, concat!("Create ", $noun)), $schema),
            search(of, (concat!($base, "/search"), concat!("Search for ", $noun)))
                .searches(searchable, $schema),
            get(of, (ONE, concat!("Get ", $noun))).returns($schema),
            update::<$update>(of, (ONE, concat!("Update ", $noun)), $schema),
            delete(of, (ONE, concat!("Delete ", $noun))),
        ]
    }};
}

/// The three routes of each type of member.
macro_rules! members {
    ($of:ident $base:literal: $($member:tt)*) => {{
        let mut routes = Vec::new();
        $(routes.extend(members!(@type $of $base $member));)*
        routes
    }};
    (@type $of:ident $base:literal User) => {
        members!(@routes $of $base User "/users/" "{username}" "a user", Object(&[("username", Text)]))
    };
    (@type $of:ident $base:literal Client) => {
        members!(@routes $of $base Client "/clients/" "{clientId}" "a client", Object(&[("clientId", Text)]))
    };
    (@type $of:ident $base:literal Group) => {
        members!(@routes $of $base Group "/groups/" "{groupId}" "a group", Object(&[("groupId", Text)]))
    };
    (@type $of:ident $base:literal Role) => { members!(@routes $of $base Role "/roles/" "{roleId}" "a role", ROLE) };
    (@type $of:ident $base:literal MappingRule) => {
        members!(@routes $of $base MappingRule "/mapping-rules/" "{mappingRuleId}" "a mapping rule", MAPPING_RULE)
    };
    (@routes $of:ident $base:literal $member:ident $list:literal $id:literal $noun:literal, $schema:expr) => {{
        const ONE: &str = concat!($base, $list, $id);
        let types = (EntityType::$of, EntityType::$member);
        [
            search_members(types, (concat!($base, $list, "search"), concat!("Search its members for ", $noun)))
                .searches(Searchable::Fields(|| member_fields(EntityType::$member)), $schema),
            membership(types, IdentityIntent::AddEntity, "PUT", (ONE, concat!("Assign ", $noun))),
            membership(types, IdentityIntent::RemoveEntity, "DELETE", (ONE, concat!("Unassign ", $noun))),
        ]
    }};
}

/// The routes by tag.
#[rustfmt::skip]
pub(in crate::transport::rest) fn routes() -> Vec<(&'static str, Vec<Route>)> {
    let mut users = entity!(User "/v2/users" "{username}" "a user", NewUser, UserUpdate, USER);
    users.push(route("POST /v2/setup/user", "Create the first administrator", set_up)
        .note("Responds with 403 once the role `admin` has had a member, and whenever authentication is on.")
        .responds(201, Some((JSON, USER))).errors(&[409, 500, 504]).public());

    let mut groups = entity!(Group "/v2/groups" "{groupId}" "a group", NewGroup, ContainerUpdate, GROUP);
    groups.extend(members!(Group "/v2/groups/{groupId}": User Client MappingRule));
    groups.push(
        search_members((EntityType::Group, EntityType::Role), ("/v2/groups/{groupId}/roles/search", "Search its roles"))
            .searches(Searchable::Fields(|| member_fields(EntityType::Role)), ROLE));

    let mut roles = entity!(Role "/v2/roles" "{roleId}" "a role", NewRole, ContainerUpdate, ROLE);
    roles.extend(members!(Role "/v2/roles/{roleId}": User Client MappingRule Group));

    let mut tenants = entity!(Tenant "/v2/tenants" "{tenantId}" "a tenant", NewTenant, ContainerUpdate, TENANT);
    tenants.extend(members!(Tenant "/v2/tenants/{tenantId}": User Client MappingRule Group Role));

    let rules = entity!(MappingRule "/v2/mapping-rules" "{mappingRuleId}" "a mapping rule",
        NewMappingRule, MappingRuleUpdate, MAPPING_RULE);

    let mut authorizations = entity!(Authorization "/v2/authorizations" "{authorizationKey}" "an authorization",
        AuthorizationRequest, AuthorizationRequest, AUTHORIZATION);
    authorizations.extend([
        route("POST /v2/authentication/me/authorizations/search", "Search the caller's authorizations", own_authorizations)
            .filters(Searchable::Fields(|| fields(EntityType::Authorization))).returns(OWN_AUTHORIZATIONS),
        route("POST /v2/authorizations/check", "Check a permission, and explain the result", check)
            .note("An extension of Skep. Needs `AUTHORIZATION:READ`, unless it is about the caller.").returns(CHECK),
    ]);
    vec![
        ("Users", users), ("Groups", groups), ("Roles", roles), ("Tenants", tenants), ("Mapping rules", rules),
        ("Authorizations", authorizations),
    ]
}

fn create<T: Request>(of: EntityType, (path, summary): Endpoint, schema: Schema) -> Route {
    let is_authorization = of == EntityType::Authorization;
    let handler = move |call: Call, Body(request): Body<T>| async move {
        let row = change(call, (of, None), IdentityIntent::Create, request.draft()).await?;
        let json = if is_authorization { id_json(&row) } else { entity_json(&row) };
        Ok::<_, GatewayError>((StatusCode::CREATED, json))
    };
    let schema = if is_authorization { Object(&[("authorizationKey", Key)]) } else { schema };
    Route::new("POST", path, summary, handler).responds(201, Some((JSON, schema)))
}

fn update<T: Request>(of: EntityType, (path, summary): Endpoint, schema: Schema) -> Route {
    let has_body = of != EntityType::Authorization;
    let handler = move |call: Call, Path(id): Path<String>, Body(request): Body<T>| async move {
        let row = change(call, (of, Some(id)), IdentityIntent::Update, request.draft()).await?;
        let json = has_body.then(|| entity_json(&row).into_response());
        Ok::<_, GatewayError>(json.unwrap_or_else(|| StatusCode::NO_CONTENT.into_response()))
    };
    let route = Route::new("PUT", path, summary, handler);
    if has_body { route.returns(schema) } else { route }
}

fn delete(of: EntityType, (path, summary): Endpoint) -> Route {
    let handler = move |call: Call, Path(id): Path<String>| async move {
        let deleted = change(call, (of, Some(id)), IdentityIntent::Delete, Ok(Default::default()));
        deleted.await.map(|_| StatusCode::NO_CONTENT)
    };
    Route::new("DELETE", path, summary, handler)
}

fn membership(
    (of, member_type): (EntityType, EntityType),
    intent: IdentityIntent,
    method: &'static str,
    (path, summary): Endpoint,
) -> Route {
    let handler = move |call: Call, Path((id, member_id)): Path<(String, String)>| async move {
        let row = IdentityRecord::default().with_member(member_type, &member_id);
        change(call, (of, Some(id)), intent, Ok((row, None))).await.map(|_| StatusCode::NO_CONTENT)
    };
    Route::new(method, path, summary, handler)
}

fn get(of: EntityType, (path, summary): Endpoint) -> Route {
    let handler = move |call: Call, Path(id): Path<String>| {
        call.run(access_of(of).get, move |scope| async move {
            scope.get_identity(of, &path_id(of, id)?).await
        })
    };
    Route::new("GET", path, summary, handler)
}

fn search(of: EntityType, (path, summary): Endpoint) -> Route {
    let handler = move |call: Call, OptionalBody(request): OptionalBody<Value>| {
        call.run(access_of(of).search, move |scope| async move {
            Ok(scope.search_identities(of, &request).await?.json())
        })
    };
    Route::new("POST", path, summary, handler)
}

fn search_members((of, member_type): (EntityType, EntityType), (path, summary): Endpoint) -> Route {
    let handler =
        move |call: Call, Path(id): Path<String>, OptionalBody(request): OptionalBody<Value>| {
            call.run(access_of(of).search, move |scope| async move {
                Ok(scope.search_members((of, id), member_type, &request).await?.json())
            })
        };
    Route::new("POST", path, summary, handler)
}
