//! One handler type for all routes, so that axum's services around a handler are compiled once.

use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter, on};
use futures::future::BoxFuture;
use http::Method;

/// The future of every handler that is a function.
pub(crate) type Responding = BoxFuture<'static, Response>;

#[derive(Clone)]
pub(crate) struct BoxedHandler<S>(Arc<dyn Fn(Request, S) -> Responding + Send + Sync>);

impl<S: Clone + Send + Sync + 'static> BoxedHandler<S> {
    pub(crate) fn new<T>(handler: impl Handler<T, S, Future = Responding>) -> Self {
        Self(Arc::new(move |request, state| handler.clone().call(request, state)))
    }

    /// Serves this HTTP method.
    pub(crate) fn on(self, method: &str) -> MethodRouter<S> {
        let filter = method.parse::<Method>().ok().and_then(|it| MethodFilter::try_from(it).ok());
        on(filter.expect("an HTTP method"), self)
    }
}

impl<S: Clone + 'static> Handler<(), S> for BoxedHandler<S> {
    type Future = Responding;

    fn call(self, request: Request, state: S) -> Responding {
        (self.0)(request, state)
    }
}
