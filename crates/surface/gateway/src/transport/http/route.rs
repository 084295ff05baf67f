//! Routes of the REST port. One declaration yields both the axum route and its OpenAPI operation.

use axum::extract::{MatchedPath, Path, Request, State};
use axum::handler::Handler;
use axum::routing::MethodRouter;
use axum::{Extension, Router};
use http::{Extensions, HeaderMap, Uri};
use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::Value;
use skep_view::{Entity, Values};

use super::boxed_handler::{BoxedHandler, Responding};
use super::openapi::{Schema, Searchable};
use super::{BatchKey, Body, LargeBody, OptionalBody, PathKey, Query};
use crate::service::{Call, Gateway};

pub(crate) const JSON: &str = "application/json";

/// A request extension: the path that the console made of a CSV link. The REST API responds with 404 unless it is a search.
#[derive(Clone)]
pub(crate) struct LinkedSearch(pub(crate) String);

/// A request extension: the variable columns of a CSV link.
#[derive(Clone)]
pub(crate) struct LinkedVariables(pub(crate) Vec<String>);

/// A query parameter that no extractor describes: name, description and schema.
pub(crate) type Parameter = (&'static str, &'static str, Schema);

pub(crate) const CSV_VARIABLE: Parameter = (
    "variable",
    "For a CSV export of process instances: adds the column `variables.NAME`. Repeatable. A Skep extension.",
    Schema::of::<Vec<String>>(),
);

/// A handler with its method, path and documentation.
pub(crate) struct Route {
    pub(super) method: &'static str,
    pub(crate) path: &'static str,
    pub(super) summary: &'static str,
    pub(super) tag: &'static str,
    pub(super) description: Option<&'static str>,
    pub(super) deprecated: bool,
    pub(super) inputs: fn(&mut Inputs),
    /// A request header: name, description and schema.
    pub(super) header: Option<(&'static str, &'static str, Schema)>,
    pub(super) parameters: Vec<Parameter>,
    pub(super) body: Option<RequestBody>,
    /// The regular responses: status, and the media type and schema of their body.
    pub(super) responses: Vec<(u16, Option<(&'static str, Schema)>)>,
    /// The JSON response is a page of items of its schema.
    pub(super) paged: bool,
    /// Error statuses besides those that follow from the inputs.
    pub(super) errors: &'static [u16],
    /// The declared rule. Without one, the route needs a login and its handler has to authorize a `Call`.
    access: Option<Access>,
    handler: MethodRouter<Gateway>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Public,
    Login,
}

/// What the types of a handler's extractors do not say about the request body.
#[derive(Clone, Copy)]
pub(super) enum RequestBody {
    Search(Searchable),
    /// Its `filter` is that of this entity.
    Filtered(&'static Entity),
    Multipart(fn() -> Value),
}

/// Declares a route from `"METHOD /path"`. Parameters and request body follow from the handler's
/// extractors. It responds with 204 unless it is told otherwise.
pub(crate) fn route<H: Handler<T, Gateway, Future = Responding>, T: Extractor + 'static>(
    endpoint: &'static str,
    summary: &'static str,
    handler: H,
) -> Route {
    let (method, path) = method_and_path(endpoint);
    Route::new(method, path, summary, handler)
}

pub(crate) fn method_and_path(endpoint: &str) -> (&str, &str) {
    endpoint.split_once(' ').expect("an endpoint is `METHOD /path`")
}

impl Route {
    pub(crate) fn new<H: Handler<T, Gateway, Future = Responding>, T: Extractor + 'static>(
        method: &'static str,
        path: &'static str,
        summary: &'static str,
        handler: H,
    ) -> Self {
        Self::of_boxed(method, path, summary, BoxedHandler::new(handler), T::describe)
    }

    #[inline(never)]
    pub(super) fn of_boxed(
        method: &'static str,
        path: &'static str,
        summary: &'static str,
        handler: BoxedHandler<Gateway>,
        inputs: fn(&mut Inputs),
    ) -> Self {
        Self {
            method,
            path,
            summary,
            tag: "",
            description: None,
            deprecated: false,
            inputs,
            header: None,
            parameters: Vec::new(),
            body: None,
            responses: Vec::new(),
            paged: false,
            errors: &[],
            access: None,
            handler: handler.on(method),
        }
    }

    /// Its path, if it responds to a search request with a page.
    pub(crate) fn search_path(&self) -> Option<&'static str> {
        self.paged.then_some(self.path).filter(|path| path.ends_with("/search"))
    }

    /// Whether it needs neither the CSV export nor the body limit of a multipart form.
    pub(crate) fn is_plain(&self) -> bool {
        !self.path.ends_with("/search") && !matches!(self.body, Some(RequestBody::Multipart(_)))
    }

    /// Whether it responds with a file, so that a request need not accept JSON.
    pub(crate) fn serves_file(&self) -> bool {
        self.responses.iter().any(|(_, body)| matches!(body, Some((_, Schema::File))))
    }

    /// Adds a response.
    pub(crate) fn responds(mut self, status: u16, body: Option<(&'static str, Schema)>) -> Self {
        self.responses.push((status, body));
        self
    }

    /// Adds a response with JSON.
    pub(crate) fn responds_with<T: JsonSchema>(self, status: u16) -> Self {
        self.responds(status, Some((JSON, Schema::of::<T>())))
    }

    /// Responds with 200 and JSON.
    pub(crate) fn returns<T: JsonSchema>(self) -> Self {
        self.responds_with::<T>(200)
    }

    /// Responds with 200 and one row of the view.
    pub(crate) fn returns_row(self, entity: &'static Entity) -> Self {
        self.responds(200, Some((JSON, Schema::Row(entity, Values::Alone))))
    }

    /// Responds with 200 and a body that is not JSON.
    pub(crate) fn serves(self, media_type: &'static str) -> Self {
        self.responds(200, Some((media_type, Schema::File)))
    }

    /// Takes a search request.
    pub(crate) fn filters(self, searchable: Searchable) -> Self {
        Self { body: Some(RequestBody::Search(searchable)), ..self }
    }

    /// Takes a search request and responds with a page of `item`.
    pub(crate) fn searches(self, searchable: Searchable, item: Schema) -> Self {
        Self { paged: true, ..self.filters(searchable).responds(200, Some((JSON, item))) }
    }

    /// The body's `filter` selects rows of this entity.
    pub(crate) fn selects(self, entity: &'static Entity) -> Self {
        Self { body: Some(RequestBody::Filtered(entity)), ..self }
    }

    pub(crate) fn multipart<T: JsonSchema>(self) -> Self {
        Self { body: Some(RequestBody::Multipart(schema_of::<T>)), ..self }
    }

    pub(crate) fn header(
        self,
        name: &'static str,
        description: &'static str,
        schema: Schema,
    ) -> Self {
        Self { header: Some((name, description, schema)), ..self }
    }

    pub(crate) fn parameter(mut self, parameter: Parameter) -> Self {
        self.parameters.push(parameter);
        self
    }

    pub(crate) fn errors(self, errors: &'static [u16]) -> Self {
        Self { errors, ..self }
    }

    /// Serves anonymous callers.
    pub(crate) fn public(self) -> Self {
        Self { access: Some(Access::Public), ..self }
    }

    /// Serves every authenticated caller, although the handler authorizes no `Call`.
    pub(crate) fn needs_login(self) -> Self {
        Self { access: Some(Access::Login), ..self }
    }

    pub(super) fn is_public(&self) -> bool {
        self.access == Some(Access::Public)
    }

    pub(crate) fn note(self, description: &'static str) -> Self {
        Self { description: Some(description), ..self }
    }

    pub(crate) fn deprecated(self) -> Self {
        Self { deprecated: true, ..self }
    }
}

/// The routes of several groups, each with its tag.
pub(crate) fn tagged(groups: impl IntoIterator<Item = (&'static str, Vec<Route>)>) -> Vec<Route> {
    let with_tag =
        |(tag, routes): (_, Vec<Route>)| routes.into_iter().map(move |it| Route { tag, ..it });
    groups.into_iter().flat_map(with_tag).collect()
}

/// The router that serves these routes. It panics if one of them has no access rule.
pub(crate) fn router(routes: Vec<Route>) -> Router<Gateway> {
    for route in routes.iter().filter(|route| route.access.is_none()) {
        let mut inputs = Inputs::default();
        (route.inputs)(&mut inputs);
        assert!(
            inputs.has_call,
            "{} {} has no access rule: take a `Call`, or declare it `public()` or `needs_login()`",
            route.method, route.path
        );
    }
    routes.into_iter().fold(Router::new(), |router, route| router.route(route.path, route.handler))
}

/// What a handler reads from a request.
#[derive(Default)]
pub(crate) struct Inputs {
    /// The JSON Schema of the query parameters, as one object.
    pub(super) query: Option<Value>,
    /// The JSON Schema of the body, and whether a body is required.
    pub(super) body: Option<(Value, bool)>,
    /// The handler calls the service layer.
    pub(super) has_call: bool,
}

/// An axum extractor, or the tuple of a handler's extractors, that can describe itself.
pub(crate) trait Extractor {
    fn describe(_: &mut Inputs) {}
}

fn schema_of<T: JsonSchema>() -> Value {
    let settings = SchemaSettings::draft2020_12().with(|it| it.inline_subschemas = true);
    settings.into_generator().subschema_for::<T>().to_value()
}

impl<T: JsonSchema> Extractor for Query<T> {
    fn describe(inputs: &mut Inputs) {
        inputs.query = Some(schema_of::<T>());
    }
}

impl<T: JsonSchema> Extractor for Body<T> {
    fn describe(inputs: &mut Inputs) {
        inputs.body = Some((schema_of::<T>(), true));
    }
}

impl<T: JsonSchema> Extractor for LargeBody<T> {
    fn describe(inputs: &mut Inputs) {
        Body::<T>::describe(inputs);
    }
}

impl<T: JsonSchema> Extractor for OptionalBody<T> {
    fn describe(inputs: &mut Inputs) {
        inputs.body = Some((schema_of::<T>(), false));
    }
}

impl Extractor for Call {
    fn describe(inputs: &mut Inputs) {
        inputs.has_call = true;
    }
}

// Path parameters are taken from the path itself.
impl Extractor for PathKey {}
impl Extractor for BatchKey {}
impl<T> Extractor for Path<T> {}
impl<T> Extractor for State<T> {}
impl<T> Extractor for Extension<T> {}
impl Extractor for super::BasePath {}
impl Extractor for Extensions {}
impl Extractor for HeaderMap {}
impl Extractor for MatchedPath {}
impl Extractor for Request {}
impl Extractor for Uri {}

/// Axum names a handler's extractors as a tuple that begins with a marker type.
macro_rules! tuples {
    ($(($($extractor:ident)*))*) => {$(
        impl<Marker, $($extractor: Extractor),*> Extractor for (Marker, $($extractor),*) {
            fn describe(_inputs: &mut Inputs) {
                $($extractor::describe(_inputs);)*
            }
        }
    )*};
}

tuples! { () (A) (A B) (A B C) (A B C D) (A B C D E) }
