//! Login and logout on the REST port. All these routes are public.
//!
//! They get the [`Authenticator`] from the request's extensions, where a protected server puts it.

pub(crate) mod browser;

use std::borrow::Cow;
use std::sync::Arc;

use axum::body::to_bytes;
use axum::extract::{Path, Request, State};
use axum::response::{AppendHeaders, IntoResponse, Redirect, Response};
use http::request::Parts;
use http::{StatusCode, header};
use skep_rest_model::console::{LoginProvider, Logout, Session, SessionUser};
use url::form_urlencoded;

use self::browser::{Browser, LOGIN_COOKIE, SESSION_COOKIE};
use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::limits::{ANONYMOUS_BODY_TIMEOUT, CREDENTIALS_BYTES_MAX, LOGIN_NEXT_BYTES_MAX};
use crate::service::Gateway;
use crate::service::access::Principal;
use crate::service::authentication::{Authenticator, CALLBACK_PATH, Callback};
use crate::transport::http::BasePath;
use crate::transport::http::route::{Route, route, tagged};

#[rustfmt::skip]
pub(crate) fn routes() -> Vec<Route> {
    tagged([("Login", [
        route("GET /console/api/session", "Get the login methods and the current user", session).returns::<Session>()
            .note("For the console only: it can change with any version."),
        route("POST /login", "Log in with a password", log_in).errors(&[400, 401, 404])
            .note("Takes `username` and `password` as a URL-encoded form or in the query, and sets the session cookie."),
        route("POST /logout", "End the session", log_out).returns::<Logout>().responds(204, None)
            .note("With status 200, the browser should open `url` to end the session at the OIDC provider too."),
        route("GET /oauth2/authorization/{provider}", "Start an OIDC login", start).responds(303, None)
            .errors(&[400, 404]).note("The query parameter `next` is the local path to open after the login."),
        route("GET /sso-callback", "Complete an OIDC login", callback).responds(303, None).errors(&[401, 404]),
        route("GET /sso-callback/{name}", "Complete an OIDC login at one of several providers", callback)
            .responds(303, None).errors(&[401, 404]),
        route("GET /post-logout", "Return from the provider's logout", post_logout).responds(303, None),
    ].map(Route::public).into())])
}

const NO_STORE: (header::HeaderName, &str) = (header::CACHE_CONTROL, "no-store");

/// Whether a route begins or ends a session. It has to work whatever credentials the request still has.
pub(crate) fn ignores_credentials(path: &str) -> bool {
    ["/login", "/logout", CALLBACK_PATH, "/post-logout"].contains(&path)
        || path.starts_with("/oauth2/authorization/")
        || callback_name(path).is_some()
}

fn callback_name(path: &str) -> Option<&str> {
    path.strip_prefix(CALLBACK_PATH)?.strip_prefix('/')
}

fn protected(request: &Parts) -> Result<(&Authenticator, Browser<'_>)> {
    let authenticator = request.extensions.get::<Authenticator>().ok_or_else(|| {
        let message = "This server has no login, because it was started without --auth";
        GatewayError::not_found(message)
    })?;
    Ok((authenticator, Browser { request, settings: authenticator.settings() }))
}

/// A field of a query string or of a URL-encoded form.
fn field(encoded: &[u8], name: &str) -> Option<String> {
    let found = form_urlencoded::parse(encoded).find(|(key, _)| key == name);
    found.map(|(_, value)| Cow::into_owned(value))
}

fn parameter(request: &Parts, name: &str) -> Option<String> {
    field(request.uri.query()?.as_bytes(), name)
}

async fn session(State(gateway): State<Gateway>, request: Request) -> Response {
    let (request, _) = request.into_parts();
    let (method, providers) = match protected(&request) {
        Err(_) => ("none", Vec::new()),
        Ok((authenticator, browser)) if authenticator.uses_oidc() => ("oidc", providers(&browser)),
        Ok(_) => ("basic", Vec::new()),
    };
    let user = request.extensions.get::<Arc<Principal>>();
    let session = Session {
        authentication: method.to_owned(),
        providers,
        authorizations: gateway.policy().authorizes,
        multi_tenancy: gateway.policy().has_tenants,
        exposed: gateway.is_exposed(),
        virtual_time: gateway.virtual_clock().is_ok(),
        clock: gateway.changed_clock(),
        user: user.map(|user| SessionUser { id: user.id.clone(), is_client: user.is_client }),
    };
    ([NO_STORE], Json::of(&session)).into_response()
}

fn providers(browser: &Browser<'_>) -> Vec<LoginProvider> {
    let providers = browser.settings.providers.iter().filter_map(|provider| {
        let url = format!("{}/oauth2/authorization/{}", browser.base_path(), provider.id);
        Some(LoginProvider {
            id: provider.id.clone(),
            name: provider.login.as_ref()?.name.clone(),
            login_url: url,
        })
    });
    providers.collect()
}

async fn log_in(request: Request) -> Result<Response> {
    let (request, body) = request.into_parts();
    let (authenticator, browser) = protected(&request)?;
    browser.check_same_origin()?;
    let form = to_bytes(body, CREDENTIALS_BYTES_MAX).await.map_err(|_| {
        GatewayError::invalid(format!(
            "Expected a form of at most {CREDENTIALS_BYTES_MAX} bytes within {ANONYMOUS_BODY_TIMEOUT:?}"
        ))
    })?;
    // The Node SDK sends both in the query.
    let fields = ["username", "password"].map(|it| field(&form, it).or(parameter(&request, it)));
    let [Some(username), Some(password)] = fields else {
        return Err(GatewayError::invalid(
            "Expected the fields 'username' and 'password' as application/x-www-form-urlencoded",
        ));
    };
    let session = authenticator.log_in(&username, &password, browser.address()).await?;
    Ok(replace_session(authenticator, &browser, &session, StatusCode::NO_CONTENT).await)
}

/// Sets the cookie of a new session, and ends the one that it replaces.
async fn replace_session(
    authenticator: &Authenticator,
    browser: &Browser<'_>,
    session: &str,
    response: impl IntoResponse,
) -> Response {
    if let Some(old) = browser.cookie(SESSION_COOKIE) {
        authenticator.log_out(&old, browser.address()).await;
    }
    let cookie = AppendHeaders([browser.set_cookie(SESSION_COOKIE, session)]);
    (cookie, [NO_STORE], response).into_response()
}

async fn log_out(request: Request) -> Result<Response> {
    let (request, _) = request.into_parts();
    let Ok((authenticator, browser)) = protected(&request) else {
        return Ok(StatusCode::NO_CONTENT.into_response());
    };
    browser.check_same_origin()?;
    let session = browser.cookie(SESSION_COOKIE).unwrap_or_default();
    let response = match authenticator.log_out(&session, browser.address()).await {
        Some(url) => Json::of(&Logout { url }).into_response(),
        None => StatusCode::NO_CONTENT.into_response(),
    };
    Ok(([browser.set_cookie(SESSION_COOKIE, "")], [NO_STORE], response).into_response())
}

async fn start(Path(provider): Path<String>, request: Request) -> Result<Response> {
    let (request, _) = request.into_parts();
    let (authenticator, browser) = protected(&request)?;
    let next = parameter(&request, "next").unwrap_or_else(|| console_path(&request));
    if !is_local_path(&next) {
        return Err(GatewayError::invalid(format!(
            "Expected 'next' to be a percent-encoded path on this server, such as /console/tasks, of at most \
             {LOGIN_NEXT_BYTES_MAX} bytes"
        )));
    }
    let (base_url, secret) = (browser.base_url()?, browser.cookie(LOGIN_COOKIE));
    let (url, secret) =
        authenticator.start_login(&provider, &base_url, next, secret, browser.address()).await?;
    let cookie = browser.set_cookie(LOGIN_COOKIE, &secret);
    Ok(([cookie], [NO_STORE], Redirect::to(&url)).into_response())
}

/// Browsers read `//host` and `/\host` as another server, and skip tabs and line breaks while they do.
fn is_local_path(path: &str) -> bool {
    path.len() <= LOGIN_NEXT_BYTES_MAX
        && path.strip_prefix('/').is_some_and(|rest| !rest.starts_with(['/', '\\']))
        && path.bytes().all(|byte| byte.is_ascii_graphic())
}

async fn callback(request: Request) -> Result<Response> {
    let (request, _) = request.into_parts();
    let (authenticator, browser) = protected(&request)?;
    let [state, code, error, issuer] =
        ["state", "code", "error", "iss"].map(|name| parameter(&request, name));
    let name = callback_name(request.uri.path()).map(str::to_owned);
    let (callback, secret) =
        (Callback { name, state, code, error, issuer }, browser.cookie(LOGIN_COOKIE));
    let (session, next) =
        authenticator.finish_login(&callback, secret.as_deref(), browser.address()).await?;
    Ok(replace_session(authenticator, &browser, &session, Redirect::to(&next)).await)
}

async fn post_logout(request: Request) -> Redirect {
    Redirect::to(&console_path(&request.into_parts().0))
}

fn console_path(request: &Parts) -> String {
    let browser = protected(request).ok().map(|(_, browser)| browser);
    format!(
        "{}/console",
        browser.as_ref().map_or_else(|| BasePath::of(request), Browser::base_path)
    )
}
