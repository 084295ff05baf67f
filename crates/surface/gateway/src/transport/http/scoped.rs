//! Routes whose handler runs in the [`Scope`] of one operation.
//!
//! The route extracts the handler's arguments, authorizes the call and then runs the handler. A handler that has to name
//! a tenant or choose its operation takes the [`Call`] instead, and authorizes it itself.

use axum::extract::FromRequest;
use axum::response::{IntoResponse, Response};
use http::StatusCode;

use super::boxed_handler::BoxedHandler;
use super::route::{Extractor, Inputs, Route, method_and_path};
use crate::error::Result;
use crate::json::Json;
use crate::service::{Call, Gateway, Operation, Scope};

/// Like [`route`](super::route::route), for a handler that takes the scope of `operation`.
pub(crate) fn scoped<
    H: ScopedHandler<A>,
    A: FromRequest<Gateway, M> + Send + 'static,
    M: 'static,
>(
    endpoint: &'static str,
    summary: &'static str,
    operation: Operation,
    handler: H,
) -> Route {
    let authorized = move |call: Call, arguments: A| async move {
        let reply = call.run(operation, |scope| handler.call(scope, arguments)).await;
        reply.map(Reply::into_reply)
    };
    let (method, path) = method_and_path(endpoint);
    let handler = BoxedHandler::new::<(M, Call, A)>(authorized);
    Route::of_boxed(method, path, summary, handler, H::describe)
}

/// An async function of a [`Scope`] and of the extractors in the tuple `A`.
pub(crate) trait ScopedHandler<A>: Clone + Send + Sync + 'static {
    type Reply: Reply;

    fn call(self, scope: Scope, arguments: A) -> impl Future<Output = Result<Self::Reply>> + Send;

    fn describe(inputs: &mut Inputs);
}

macro_rules! arities {
    ($(($($argument:ident: $extractor:ident),*))*) => {$(
        impl<H, F, R: Reply, $($extractor: Extractor),*> ScopedHandler<($($extractor,)*)> for H
        where
            H: FnOnce(Scope, $($extractor),*) -> F + Clone + Send + Sync + 'static,
            F: Future<Output = Result<R>> + Send,
        {
            type Reply = R;

            fn call(
                self,
                scope: Scope,
                ($($argument,)*): ($($extractor,)*),
            ) -> impl Future<Output = Result<R>> + Send {
                self(scope, $($argument),*)
            }

            fn describe(inputs: &mut Inputs) {
                Call::describe(inputs);
                $($extractor::describe(inputs);)*
            }
        }
    )*};
}

arities! { () (a: A) (a: A, b: B) (a: A, b: B, c: C) }

/// The result of a handler. Without a body, its status is 204.
pub(crate) trait Reply: IntoResponse + Send + Sized {
    fn into_reply(self) -> Response {
        self.into_response()
    }
}

impl Reply for () {
    fn into_reply(self) -> Response {
        StatusCode::NO_CONTENT.into_response()
    }
}

impl Reply for Json {}
impl Reply for (StatusCode, Json) {}
impl Reply for Response {}
