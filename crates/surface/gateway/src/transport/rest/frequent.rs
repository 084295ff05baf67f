//! The routes that a busy server gets once per instance or job, for callers that bypass the router.
//!
//! They are in the route tables too, with the same handlers. A request that an extractor would reject unread is left to the router.

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::{HeaderMap, Method, header};
use skep_rest_model::instances::Creation;
use skep_rest_model::jobs::Completion;
use skep_rest_model::messages::Publication;

use super::{instances, jobs, messages};
use crate::backend::BoxFuture;
use crate::service::access::RoutePath;
use crate::service::{Call, Dispatched};
use crate::transport::http::problem::accepts_json;
use crate::transport::http::{
    Body, Problem, is_json, missing_body, parse_key, parse_with_variables,
};

/// A route, with the parameters of its path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FrequentRoute {
    CreateInstance,
    ActivateJobs,
    CompleteJob(i64),
    PublishMessage,
}

/// A request whose body is parsed and freed.
pub(crate) enum Started {
    Creation(Dispatched),
    Completion(Dispatched),
    Publication(Dispatched),
    /// A request that may wait long. Its future is large, and would enlarge that of the others.
    Waiting(BoxFuture<'static, Result<Response, Problem>>),
}

impl FrequentRoute {
    /// The route of a request that sends and accepts JSON.
    pub(crate) fn of(method: &Method, path: &str, headers: &HeaderMap) -> Option<Self> {
        let route = match path.strip_prefix("/v2/").filter(|_| method == Method::POST)? {
            "process-instances" => Self::CreateInstance,
            "jobs/activation" => Self::ActivateJobs,
            "messages/publication" => Self::PublishMessage,
            other => {
                let key = other.strip_prefix("jobs/")?.strip_suffix("/completion")?;
                // Only a key that `path` writes alike.
                Self::CompleteJob(parse_key(key).filter(|_| !key.starts_with(['0', '-']))?)
            }
        };
        (is_json(headers) && accepts_json(headers.get(header::ACCEPT))).then_some(route)
    }

    /// The path of its request, for errors and the audit log.
    pub(crate) fn path(self) -> RoutePath {
        match self {
            Self::CreateInstance => RoutePath("/v2/process-instances", 0),
            Self::ActivateJobs => RoutePath("/v2/jobs/activation", 0),
            Self::CompleteJob(key) => RoutePath("/v2/jobs/{}/completion", key),
            Self::PublishMessage => RoutePath("/v2/messages/publication", 0),
        }
    }

    /// Parses the body and runs the handler up to its wait for the broker.
    pub(crate) fn start(self, call: Call, body: Bytes) -> Result<Started, Problem> {
        Ok(match self {
            Self::CreateInstance => {
                let (request, variables) =
                    parse_with_variables::<Creation>(&body)?.ok_or_else(missing_body)?;
                if request.await_completion.unwrap_or(false) {
                    Started::Waiting(Box::pin(async move {
                        let result = instances::create_with_result(call, request, variables).await;
                        result.map(IntoResponse::into_response).map_err(Problem::from)
                    }))
                } else {
                    Started::Creation(instances::dispatch_creation(call, request, variables))
                }
            }
            Self::ActivateJobs => {
                Started::Waiting(Box::pin(jobs::activate(call, Body::parse(body)?)))
            }
            Self::CompleteJob(key) => {
                let (request, variables) =
                    parse_with_variables::<Completion>(&body)?.unwrap_or_default();
                Started::Completion(jobs::dispatch_completion(call, key, request, variables))
            }
            Self::PublishMessage => {
                let (request, variables) =
                    parse_with_variables::<Publication>(&body)?.ok_or_else(missing_body)?;
                Started::Publication(messages::dispatch_publication(call, request, variables))
            }
        })
    }
}

impl Started {
    /// Runs the rest of the handler. Call it once.
    pub(crate) async fn respond(&mut self) -> Result<Response, Problem> {
        Ok(match self {
            Self::Creation(command) => instances::created(command).await?.into_response(),
            Self::Completion(command) => jobs::changed(command).await?.into_response(),
            Self::Publication(command) => messages::published(command).await?.into_response(),
            Self::Waiting(response) => response.await?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_route_knows_the_path_of_its_request() {
        let json = http::HeaderValue::from_static("application/json");
        let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, json)]);
        let path = |path: &str| {
            FrequentRoute::of(&Method::POST, path, &headers).map(|it| it.path().to_string())
        };
        for frequent in [
            "/v2/process-instances",
            "/v2/jobs/activation",
            "/v2/jobs/70/completion",
            "/v2/messages/publication",
        ] {
            assert_eq!(path(frequent).as_deref(), Some(frequent));
        }
        for key in ["070", "-070", "+70"] {
            assert_eq!(path(&format!("/v2/jobs/{key}/completion")), None);
        }
    }
}
