//! The routes of the identity API, generated from one declaration per entity type and per kind of member.

use axum::extract::Path;
use axum::response::IntoResponse;
use http::StatusCode;
use serde_json::Value;
use skep_protocol::{EntityType, IdentityIntent, IdentityRecord};
use skep_rest_model::identity::{
    Authorization, AuthorizationRequest, ClientMember, ContainerUpdate, CreatedAuthorization,
    Group, GroupMember, MappingRule, MappingRuleUpdate, NewGroup, NewMappingRule, NewRole,
    NewTenant, NewUser, OwnAuthorizations, PermissionDecision, Role, Tenant, User, UserMember,
    UserUpdate,
};

use super::requests::Request;
use super::{change, check, own_authorizations, path_id, set_up};
use crate::error::GatewayError;
use crate::json::Json;
use crate::service::identity::access_of;
use crate::service::query::identity::{entity_json, fields, member_fields};
use crate::service::{Call, Operation as Op};
use crate::transport::http::route::JSON;
use crate::transport::http::{Body, OptionalBody, Route, Schema, Searchable, route, scoped};

/// A route's path and summary.
type Endpoint = (&'static str, &'static str);

/// The five routes of an entity type.
macro_rules! entity {
    ($of:ident $base:literal $id:literal $noun:literal, $new:ty, $update:ty, $item:ty) => {{
        const ONE: &str = concat!($base, "/", $id);
        let (of, searchable) = (EntityType::$of, Searchable::Fields(|| fields(EntityType::$of)));
        vec![
            create::<$new>(of, ($base, concat!("Create ", $noun)), Schema::of::<$item>()),
            search(of, (concat!($base, "/search"), concat!("Search for ", $noun)))
                .searches(searchable, Schema::of::<$item>()),
            get(of, (ONE, concat!("Get ", $noun))).returns::<$item>(),
            update::<$update>(of, (ONE, concat!("Update ", $noun)), Schema::of::<$item>()),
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
        members!(@routes $of $base User "/users/" "{username}" "a user", UserMember)
    };
    (@type $of:ident $base:literal Client) => {
        members!(@routes $of $base Client "/clients/" "{clientId}" "a client", ClientMember)
    };
    (@type $of:ident $base:literal Group) => {
        members!(@routes $of $base Group "/groups/" "{groupId}" "a group", GroupMember)
    };
    (@type $of:ident $base:literal Role) => { members!(@routes $of $base Role "/roles/" "{roleId}" "a role", Role) };
    (@type $of:ident $base:literal MappingRule) => {
        members!(@routes $of $base MappingRule "/mapping-rules/" "{mappingRuleId}" "a mapping rule", MappingRule)
    };
    (@routes $of:ident $base:literal $member:ident $list:literal $id:literal $noun:literal, $item:ty) => {{
        const ONE: &str = concat!($base, $list, $id);
        let types = (EntityType::$of, EntityType::$member);
        [
            search_members(types, (concat!($base, $list, "search"), concat!("Search its members for ", $noun)))
                .searches(Searchable::Fields(|| member_fields(EntityType::$member)), Schema::of::<$item>()),
            membership(types, IdentityIntent::AddEntity, "PUT", (ONE, concat!("Assign ", $noun))),
            membership(types, IdentityIntent::RemoveEntity, "DELETE", (ONE, concat!("Unassign ", $noun))),
        ]
    }};
}

/// The routes by tag.
#[rustfmt::skip]
pub(in crate::transport::rest) fn routes() -> Vec<(&'static str, Vec<Route>)> {
    let mut users = entity!(User "/v2/users" "{username}" "a user", NewUser, UserUpdate, User);
    users.push(route("POST /v2/setup/user", "Create the first administrator", set_up)
        .note("Responds with 403 once the role `admin` has had a member, and whenever authentication is on.")
        .responds_with::<User>(201).errors(&[409, 500, 504]).public());

    let mut groups = entity!(Group "/v2/groups" "{groupId}" "a group", NewGroup, ContainerUpdate, Group);
    groups.extend(members!(Group "/v2/groups/{groupId}": User Client MappingRule));
    groups.push(
        search_members((EntityType::Group, EntityType::Role), ("/v2/groups/{groupId}/roles/search", "Search its roles"))
            .searches(Searchable::Fields(|| member_fields(EntityType::Role)), Schema::of::<Role>()));

    let mut roles = entity!(Role "/v2/roles" "{roleId}" "a role", NewRole, ContainerUpdate, Role);
    roles.extend(members!(Role "/v2/roles/{roleId}": User Client MappingRule Group));

    let mut tenants = entity!(Tenant "/v2/tenants" "{tenantId}" "a tenant", NewTenant, ContainerUpdate, Tenant);
    tenants.extend(members!(Tenant "/v2/tenants/{tenantId}": User Client MappingRule Group Role));

    let rules = entity!(MappingRule "/v2/mapping-rules" "{mappingRuleId}" "a mapping rule",
        NewMappingRule, MappingRuleUpdate, MappingRule);

    let mut authorizations = entity!(Authorization "/v2/authorizations" "{authorizationKey}" "an authorization",
        AuthorizationRequest, AuthorizationRequest, Authorization);
    authorizations.extend([
        scoped("POST /v2/authentication/me/authorizations/search", "Search the caller's authorizations",
            Op::SearchOwnAuthorizations, own_authorizations)
            .filters(Searchable::Fields(|| fields(EntityType::Authorization))).returns::<OwnAuthorizations>(),
        scoped("POST /v2/authorizations/check", "Check a permission, and explain the result", Op::CheckPermission, check)
            .note("An extension of Skep. Needs `AUTHORIZATION:READ`, unless it is about the caller.")
            .returns::<PermissionDecision>(),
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
        let json = if is_authorization {
            Json::of(&CreatedAuthorization { authorization_key: row.id })
        } else {
            entity_json(&row)
        };
        Ok::<_, GatewayError>((StatusCode::CREATED, json))
    };
    let schema = if is_authorization { Schema::of::<CreatedAuthorization>() } else { schema };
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
    if has_body { route.responds(200, Some((JSON, schema))) } else { route }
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
