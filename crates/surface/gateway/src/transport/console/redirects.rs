//! Redirects from Operate and Tasklist URLs to the same page of the console.

use axum::response::{IntoResponse, Redirect, Response};
use http::{HeaderMap, Uri, header};

use super::files::BASE_PATH;
use crate::transport::http::{BasePath, problem};

/// Query parameters of Operate, and their names in the console.
const NAMES: [(&str, &str); 3] =
    [("process", "process"), ("version", "version"), ("flowNodeId", "element")];

/// Redirects browsers from `/` to the console. Other clients get 404.
pub(super) async fn root(base: BasePath, headers: HeaderMap) -> Response {
    let accepted = headers.get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    if accepted.is_some_and(|accepted| accepted.contains("text/html")) {
        return Redirect::to(&format!("{base}{BASE_PATH}")).into_response();
    }
    problem::not_found().await.into_response()
}

/// Redirects an Operate or Tasklist URL.
pub(super) async fn follow(base: BasePath, uri: Uri) -> Redirect {
    Redirect::to(&format!("{base}{}", target(&uri)))
}

/// The console URL. Values are copied in their encoded form; `form_urlencoded` would decode them,
/// and lose bytes that are not UTF-8.
fn target(uri: &Uri) -> String {
    let mut parts = uri.path().trim_matches('/').splitn(3, '/');
    match (parts.next(), parts.next(), parts.next()) {
        (Some("operate"), Some("processes"), Some(key)) => format!("{BASE_PATH}/instances/{key}"),
        (Some("operate"), Some("processes"), None) => {
            format!("{BASE_PATH}/instances{}", list(uri.query().unwrap_or_default()))
        }
        (Some("operate"), Some("decisions"), Some(id)) => format!("{BASE_PATH}/decisions/{id}"),
        (Some("operate"), Some("decisions"), None) => format!("{BASE_PATH}/decisions"),
        (Some("tasklist"), Some(key), _) => format!("{BASE_PATH}/tasks/{key}"),
        (Some("tasklist"), None, _) => format!("{BASE_PATH}/tasks"),
        _ => BASE_PATH.to_owned(),
    }
}

/// The query string of an instance list.
fn list(query: &str) -> String {
    let asked = || query.split('&').filter_map(|pair| pair.split_once('='));
    let named = |(name, value): (&str, &str)| {
        let (_, target) = NAMES.iter().find(|(old, _)| *old == name)?;
        (!value.is_empty() && value != "all").then_some(format!("{target}={value}"))
    };
    let mut wanted: Vec<String> = asked().filter_map(named).collect();
    let is_wanted = |state: &str| asked().any(|pair| pair == (state, "true"));
    wanted.extend(state(is_wanted).map(|state| format!("state={state}")));
    if wanted.is_empty() { String::new() } else { format!("?{}", wanted.join("&")) }
}

/// Operate filters by any set of states; the console by one or all. The default is running
/// instances.
fn state(is_wanted: impl Fn(&str) -> bool) -> Option<&'static str> {
    match ["active", "incidents", "completed", "canceled"].map(is_wanted) {
        [false, true, false, false] => Some("incident"),
        [_, _, false, false] => None,
        [false, false, true, false] => Some("completed"),
        [false, false, false, true] => Some("canceled"),
        [_, _, _, _] => Some("all"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_addresses_lead_to_the_same_thing() {
        for (old, expected) in [
            ("/operate", "/console"),
            ("/operate/", "/console"),
            ("/operate/dashboard", "/console"),
            ("/operate/processes", "/console/instances"),
            ("/operate/processes/2251799813685249", "/console/instances/2251799813685249"),
            (
                "/operate/processes?process=order%20%26&version=3&incidents=true&flowNodeId=pay&x=1",
                "/console/instances?process=order%20%26&version=3&element=pay&state=incident",
            ),
            (
                "/operate/processes?active=true&incidents=true&completed=false&version=all",
                "/console/instances",
            ),
            ("/operate/processes?canceled=true", "/console/instances?state=canceled"),
            ("/operate/processes?completed=true", "/console/instances?state=completed"),
            ("/operate/processes?completed=true&incidents=true", "/console/instances?state=all"),
            ("/operate/decisions/2251799813685249-1", "/console/decisions/2251799813685249-1"),
            ("/operate/decisions", "/console/decisions"),
            ("/tasklist", "/console/tasks"),
            ("/tasklist/2251799813685249", "/console/tasks/2251799813685249"),
        ] {
            assert_eq!(target(&Uri::from_static(old)), expected, "{old}");
        }
    }
}
