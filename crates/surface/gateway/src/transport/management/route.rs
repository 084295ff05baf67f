//! Routes of the management port. A route cannot be declared without its access rule.

use axum::Router;
use axum::extract::{Request, State};
use axum::handler::Handler;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::MethodRouter;
use http::StatusCode;

use super::{Management, faults, recovery};
use crate::error::{ErrorKind, GatewayError};
use crate::service::{Call, Operation, Protocol};
use crate::transport::http::Problem;
use crate::transport::http::boxed_handler::{BoxedHandler, Responding};
use crate::transport::http::route::method_and_path;

/// Who may call a route of a protected server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rule {
    /// Anybody: health probes.
    Public,
    /// Anybody if the policy opens the metrics; otherwise as [`Operation::ReadMetrics`].
    Metrics,
    /// A caller that is authorized for the operation.
    Needs(Operation),
    /// The same, and the caller has to be allowed to read the data of every process and tenant.
    AllData(Operation),
    /// As [`Operation::PauseExporting`] if the path ends with one of the actions, else as the operation.
    PauseOr([&'static str; 2], Operation),
    /// A caller with the chaos token, whether or not the server is protected.
    ChaosToken,
}

/// The rule of a route that changes nothing and shows no process data.
pub(super) const READ: Rule = Rule::Needs(Operation::ReadManagement);

/// A handler with its method, path and rule.
pub(crate) struct Route {
    /// `METHOD /path`.
    pub(crate) endpoint: String,
    pub(crate) rule: Rule,
    handler: MethodRouter<Management>,
}

/// Declares a route from `"METHOD /path"`.
pub(super) fn route<T>(
    endpoint: &str,
    rule: Rule,
    handler: impl Handler<T, Management, Future = Responding>,
) -> Route {
    let (method, _) = method_and_path(endpoint);
    Route { endpoint: endpoint.to_owned(), rule, handler: BoxedHandler::new(handler).on(method) }
}

/// The router that serves these routes, each behind its rule.
pub(super) fn router(routes: Vec<Route>, management: &Management) -> Router<Management> {
    routes.into_iter().fold(Router::new(), |router, Route { endpoint, rule, handler }| {
        let (_, path) = endpoint.split_once(' ').expect("an endpoint is `METHOD /path`");
        router
            .route(path, handler.route_layer(from_fn_with_state((management.clone(), rule), guard)))
    })
}

/// Checks the rule before the handler reads the request.
async fn guard(
    State((management, rule)): State<(Management, Rule)>,
    request: Request,
    next: Next,
) -> Response {
    let policy = management.gateway().policy();
    let action = request.uri().path().rsplit('/').next().unwrap_or_default();
    let operation = match rule {
        Rule::ChaosToken => return faults::guard(&management, request, next).await,
        Rule::Public => None,
        Rule::Metrics => (!policy.has_open_metrics).then_some(Operation::ReadMetrics),
        Rule::PauseOr(actions, _) if actions.contains(&action) => Some(Operation::PauseExporting),
        Rule::Needs(operation) | Rule::AllData(operation) | Rule::PauseOr(_, operation) => {
            Some(operation)
        }
    };
    let Some(operation) = operation else { return next.run(request).await };
    if !policy.authenticates {
        let gateway = management.gateway();
        let response = gateway.while_permitted(async {
            gateway.check_protection_for(operation)?;
            Ok(next.run(request).await)
        });
        return response.await.unwrap_or_else(IntoResponse::into_response);
    }
    if management.is_open() {
        return next.run(request).await;
    }
    match recovery::admits(&management, operation, &request) {
        Ok(true) => return next.run(request).await,
        Ok(false) => {}
        Err(denied) => return denied.into_response(),
    }
    let call = Call::new(management.gateway(), Protocol::Rest, request.extensions())
        .at(request.method(), request.uri());
    let mut failed = None;
    let failure = &mut failed;
    let result = call.run(operation, |scope| async move {
        let (has_all_data, is_read) =
            (matches!(rule, Rule::AllData(_)), request.method().is_safe());
        if has_all_data {
            scope.require_all_data()?;
        }
        let response = next.run(request).await;
        // A long poll can outlast the caller's rights. Withheld records are not lost: only the next request
        // acknowledges them.
        if has_all_data && is_read {
            scope.renewed()?.require_all_data()?;
        }
        let Some(error) = error_of(&response) else { return Ok(response) };
        *failure = Some(response);
        Err(error)
    });
    result.await.unwrap_or_else(|error| failed.unwrap_or_else(|| error.into_response()))
}

/// The outcome of a failed handler, as the call records it. The client gets the handler's own response.
fn error_of(response: &Response) -> Option<GatewayError> {
    let kind = match response.status() {
        status if status.is_success() => return None,
        StatusCode::FORBIDDEN => ErrorKind::Forbidden,
        StatusCode::NOT_FOUND => ErrorKind::NotFound,
        StatusCode::CONFLICT => ErrorKind::InvalidState,
        StatusCode::NOT_IMPLEMENTED => ErrorKind::Unimplemented,
        StatusCode::SERVICE_UNAVAILABLE => ErrorKind::Unavailable,
        StatusCode::GATEWAY_TIMEOUT => ErrorKind::DeadlineExceeded,
        status if status.is_client_error() => ErrorKind::InvalidArgument,
        _ => ErrorKind::Internal,
    };
    let detail = response.extensions().get::<Problem>().map(|it| it.detail.clone());
    Some(GatewayError::new(kind, detail.unwrap_or_default()))
}

#[cfg(test)]
mod tests;
