//! Searches and lookups.

use axum::response::IntoResponse;
use http::header;
use schemars::JsonSchema;
use serde_json::Value;
use skep_rest_model::search::Truncation;
use skep_view::{Entity, Values};

use crate::error::Result;
use crate::json::Json;
use crate::service::query::ViewSearch;
use crate::service::query::state::StateEntity;
use crate::service::{Operation as Op, Scope};
use crate::transport::http::{OptionalBody, PathKey, Route, Schema, Searchable, scoped};

/// One page of a search of the view, from all partitions.
pub(super) async fn page(scope: &Scope, search: ViewSearch) -> Result<Json> {
    Ok(scope.search_view(&search).await?.complete()?.json())
}

/// A route that searches an entity in the view.
pub(super) fn search(
    endpoint: &'static str,
    summary: &'static str,
    operation: Op,
    entity: &'static Entity,
) -> Route {
    let handler = move |scope: Scope, OptionalBody(request): OptionalBody<Value>| async move {
        page(&scope, ViewSearch::read(entity, &request, Values::Cut)?).await
    };
    listing(entity, scoped(endpoint, summary, operation, handler))
}

/// A route that searches the rows that a relation links to the `parent` in its path. A missing parent is 404.
pub(super) fn search_within(
    endpoint: &'static str,
    summary: &'static str,
    operation: Op,
    (entity, relation, parent): (&'static Entity, &'static str, &'static Entity),
) -> Route {
    let handler = move |scope: Scope, PathKey(key): PathKey, body: OptionalBody<Value>| async move {
        let search = ViewSearch::read(entity, &body.0, Values::Cut)?;
        scope.get(parent, key).await?;
        page(&scope, search.with_key(relation, key)).await
    };
    listing(entity, scoped(endpoint, summary, operation, handler))
}

/// A route that searches the engine's state for rows of `E`, which it writes as `T`.
pub(super) fn search_state<E: StateEntity, T: JsonSchema>(
    endpoint: &'static str,
    summary: &'static str,
    operation: Op,
) -> Route {
    let handler = |scope: Scope, OptionalBody(request): OptionalBody<Value>| async move {
        Ok(scope.search_state::<E>(&request).await?.complete()?.json())
    };
    let route = scoped(endpoint, summary, operation, handler);
    route.searches(Searchable::Fields(E::fields), Schema::of::<T>())
}

/// Documents a route as a search of this entity.
pub(super) fn listing(entity: &'static Entity, route: Route) -> Route {
    route.searches(Searchable::Entity(entity), Schema::Row(entity, Values::Cut))
}

/// A route that gets a row of the view by its key.
pub(super) fn lookup(
    endpoint: &'static str,
    summary: &'static str,
    operation: Op,
    entity: &'static Entity,
) -> Route {
    let handler = move |scope: Scope, PathKey(key): PathKey| async move {
        scope.get(entity, key).await.map(Json::from)
    };
    scoped(endpoint, summary, operation, handler).returns_row(entity)
}

/// A route that gets the XML of a definition.
pub(super) fn xml(
    endpoint: &'static str,
    summary: &'static str,
    operation: Op,
    entity: &'static Entity,
) -> Route {
    let handler = move |scope: Scope, PathKey(key): PathKey| async move {
        let file = scope.definition_file(entity, key).await?;
        Ok(([(header::CONTENT_TYPE, "text/xml")], file).into_response())
    };
    scoped(endpoint, summary, operation, handler).serves("text/xml")
}

pub(super) fn values(truncation: &Truncation) -> Values {
    if truncation.truncate_values == Some(false) { Values::Whole } else { Values::Cut }
}
