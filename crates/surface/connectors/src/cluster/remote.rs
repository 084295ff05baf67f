//! A gateway in another process.

use async_trait::async_trait;
use bytes::Bytes;
use http::{HeaderValue, StatusCode, header};
use skep_client::Credentials;
use skep_http::{Client, Endpoint, ErrorKind, Options, Request, Response};

use super::api::Transport;
use crate::limits::BODY_BYTES_MAX;

/// The REST API of a gateway, over HTTP.
pub struct Remote {
    client: Client,
    base: Endpoint,
    credentials: Credentials,
}

impl Remote {
    /// `base` is the URL in front of `/v2`.
    ///
    /// # Errors
    /// When the URL or the options are invalid.
    pub fn new(
        base: &str,
        options: Options,
        credentials: Credentials,
    ) -> Result<Self, skep_http::Error> {
        let options = Options {
            timeout: None,
            read_timeout: None,
            body_bytes_max: BODY_BYTES_MAX,
            ..options
        };
        Ok(Self { client: Client::new(options)?, base: Endpoint::parse(base)?, credentials })
    }
}

#[async_trait]
impl Transport for Remote {
    async fn send(
        &self,
        request: http::Request<Bytes>,
        bytes_max: usize,
    ) -> Result<Option<(StatusCode, Bytes)>, String> {
        let (head, body) = request.into_parts();
        let request = Request {
            headers: head.headers,
            body,
            ..Request::new(head.method, self.base.join(&head.uri.to_string()))
        };
        let send = |authorization: Option<HeaderValue>| {
            let mut request = request.clone();
            request.headers.extend(authorization.map(|value| (header::AUTHORIZATION, value)));
            self.client.send(request)
        };
        let is_unauthenticated = |outcome: &Result<Response, skep_http::Error>| {
            outcome.as_ref().is_ok_and(|it| it.status == StatusCode::UNAUTHORIZED)
        };
        match self
            .credentials
            .authorize(send, is_unauthenticated)
            .await
            .map_err(|it| it.to_string())?
        {
            Ok(Response { status, body, .. }) => {
                Ok((body.len() <= bytes_max).then_some((status, body)))
            }
            Err(error) if error.kind() == ErrorKind::BodyTooLarge => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }
}
