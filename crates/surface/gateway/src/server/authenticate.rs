//! The authentication middleware of all three ports.
//!
//! It only identifies. Valid credentials put an `Arc<Principal>` into the request's extensions, and wrong ones are
//! rejected. A request without any passes as anonymous: the access rule of its route decides.

mod deadline;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Router};
use http::request::Parts;
use http::{HeaderMap, HeaderValue, StatusCode, header};

use super::endpoint::Purpose;
use crate::error::{GatewayError, Result};
use crate::limits::ANONYMOUS_BODY_TIMEOUT;
use crate::service::Gateway;
use crate::service::access::{Peer, Principal};
use crate::service::authentication::{AuthenticationSettings, Authenticator};
use crate::transport::http::problem;
use crate::transport::login;
use crate::transport::login::browser::{Browser, SESSION_COOKIE, is_from_browser};
use crate::transport::management::Management;

/// Adds authentication to the routers of a server, if its policy asks for that.
pub(super) struct Authentication(Option<(Authenticator, Management)>);

impl Authentication {
    pub(super) fn start(
        gateway: &Gateway,
        settings: AuthenticationSettings,
        management: &Management,
    ) -> Self {
        let start = || (Authenticator::start(gateway, settings), management.clone());
        Self(gateway.policy().authenticates.then(start))
    }

    pub(super) fn authenticator(&self) -> Option<&Authenticator> {
        self.0.as_ref().map(|(authenticator, _)| authenticator)
    }

    pub(super) fn around(&self, purpose: Purpose, router: Router) -> Router {
        let Some((authenticator, management)) = self.0.clone() else { return router };
        let router = match purpose {
            Purpose::Rest => router.layer(Extension(authenticator.clone())),
            Purpose::Grpc | Purpose::Management => router,
        };
        let port = Arc::new(Port { purpose, authenticator, management });
        router.layer(from_fn_with_state(port, authenticate))
    }
}

struct Port {
    purpose: Purpose,
    authenticator: Authenticator,
    management: Management,
}

async fn authenticate(State(port): State<Arc<Port>>, request: Request, next: Next) -> Response {
    let (mut request, body) = request.into_parts();
    let challenge =
        (port.purpose != Purpose::Grpc).then(|| challenge(&port.authenticator, &request.headers));
    let mut response = match port.identify(&request).await {
        Ok(Some(principal)) => {
            request.extensions.insert(principal);
            next.run(Request::from_parts(request, body)).await
        }
        // Public routes read a body, and a connection with a request in flight is never evicted.
        Ok(None) => {
            let body = deadline::within(ANONYMOUS_BODY_TIMEOUT, body);
            next.run(Request::from_parts(request, body)).await
        }
        Err(error) if port.purpose == Purpose::Grpc => {
            tonic::Status::from(error).into_http::<Body>()
        }
        Err(error) => problem::write(error.into_response(), request.uri.path()),
    };
    if let Some(challenge) = challenge {
        insert_if_unauthorized(challenge, &mut response);
    }
    response
}

/// Adds the `WWW-Authenticate` header to a 401.
pub(super) fn insert_if_unauthorized(challenge: &'static str, response: &mut Response) {
    if response.status() == StatusCode::UNAUTHORIZED {
        let challenge = HeaderValue::from_static(challenge);
        response.headers_mut().insert(header::WWW_AUTHENTICATE, challenge);
    }
}

impl Port {
    /// The first credentials that a request has decide: the `Authorization` header, a session, a certificate.
    async fn identify(&self, request: &Parts) -> Result<Option<Arc<Principal>>> {
        let Self { purpose, authenticator, management } = self;
        if *purpose == Purpose::Rest && login::ignores_credentials(request.uri.path()) {
            return Ok(None);
        }
        let browser = Browser { request, settings: authenticator.settings() };
        let is_management = *purpose == Purpose::Management;
        // The chaos token names nobody. The fault routes check it themselves.
        if let Some(header) = authorization(&request.headers)
            && !(is_management && management.has_chaos_token(&request.headers))
        {
            // Browsers attach a cached password unasked, and `server::origin` lets every GET pass.
            if is_management && !authenticator.uses_oidc() && browser.check_same_origin().is_err() {
                let message = "Cross-origin request rejected: a page of another origin cannot use a password on the \
                               management port. Open the URL directly, or use a client such as curl";
                return Err(GatewayError::forbidden(message));
            }
            return authenticator.authenticate(header, browser.address()).await.map(Some);
        }
        // Browsers send a host's cookies to all its ports, and a GET on the management port can change state.
        let mut principal = match browser.cookie(SESSION_COOKIE).filter(|_| !is_management) {
            Some(session) => authenticator.resume_session(&session, browser.address()).await?,
            None => None,
        };
        if principal.is_none()
            && authenticator.settings().accepts_certificates
            && let Some(Peer { address, certificate: Some(der), .. }) = request.extensions.get()
        {
            principal = Some(authenticator.check_certificate(der, *address)?);
        }
        if principal.is_some() && (is_management || !request.method.is_safe()) {
            browser.check_same_origin()?;
        }
        Ok(principal)
    }
}

/// The `WWW-Authenticate` header of a 401 (RFC 6750, RFC 7617).
pub(super) fn challenge(authenticator: &Authenticator, request: &HeaderMap) -> &'static str {
    if authenticator.uses_oidc() {
        return match authorization(request) {
            Some(_) => r#"Bearer realm="skep", error="invalid_token""#,
            None => r#"Bearer realm="skep""#,
        };
    }
    // A 401 needs a challenge, and browsers open no dialog for a scheme that they do not know.
    match is_from_browser(request) {
        true => r#"Session realm="skep""#,
        false => r#"Basic realm="skep", charset="UTF-8""#,
    }
}

/// Clients without credentials may send the header with an empty value.
fn authorization(request: &HeaderMap) -> Option<&[u8]> {
    let header = request.get(header::AUTHORIZATION)?;
    Some(header.as_bytes()).filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests;
