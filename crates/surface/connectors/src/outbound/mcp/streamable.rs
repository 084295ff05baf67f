//! The HTTP client under the SDK's Streamable HTTP transport.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;

use http::{HeaderMap, HeaderName, HeaderValue, Method};
use rmcp::model::{ClientJsonRpcMessage, ClientRequest, ErrorData, ServerJsonRpcMessage};
use rmcp::transport::streamable_http_client::{
    StreamableHttpClient, StreamableHttpError, StreamableHttpPostResponse,
};
use skep_http::Request;

use super::link::{EVENT_STREAM, Events, Link};
use crate::data::media;

const SESSION_ID: &str = "mcp-session-id";

type Error = StreamableHttpError<io::Error>;
type Headers = HashMap<HeaderName, HeaderValue>;

fn in_session(mut request: Request, session: Option<&str>, headers: Headers) -> Request {
    request.headers.extend(headers.into_iter().collect::<HeaderMap>());
    if let Some(id) = session.and_then(|it| HeaderValue::from_str(it).ok()) {
        request.headers.insert(SESSION_ID, id);
    }
    request
}

impl StreamableHttpClient for Link {
    type Error = io::Error;

    async fn post_message(
        &self,
        _uri: Arc<str>,
        message: ClientJsonRpcMessage,
        session: Option<Arc<str>>,
        _authorization: Option<String>,
        headers: Headers,
    ) -> Result<StreamableHttpPostResponse, Error> {
        let response =
            self.open(in_session(self.post(&message)?, session.as_deref(), headers)).await?;
        let (status, is_stream) =
            (response.status, media::essence(&response.headers) == EVENT_STREAM);
        let id = response.headers.get(SESSION_ID).and_then(|it| Some(it.to_str().ok()?.to_owned()));
        let request = match message {
            ClientJsonRpcMessage::Request(request) => request,
            _ if status.is_success() => return Ok(StreamableHttpPostResponse::Accepted),
            _ => return Err(self.rejected(&self.buffer(response).await?).into()),
        };
        if status.is_success() && is_stream {
            return Ok(StreamableHttpPostResponse::Sse(self.events(response).await?, id));
        }
        let response = self.buffer(response).await?;
        if status.is_success() {
            return Ok(StreamableHttpPostResponse::Json(self.parse(&response.body)?, id));
        }
        let is_probe = matches!(request.request, ClientRequest::DiscoverRequest(_));
        let error = match serde_json::from_slice(&response.body) {
            _ if matches!(status.as_u16(), 401 | 403 | 429 | 502..=504) => None,
            Ok(ServerJsonRpcMessage::Error(message)) => Some(message.error),
            // A server of the earlier generation rejects `server/discover` in any form. The SDK then sends `initialize`.
            _ => is_probe.then(|| ErrorData::invalid_request(status.to_string(), None)),
        };
        // With the request's id, which a rejection by middleware lacks.
        let error = ServerJsonRpcMessage::error(
            error.ok_or_else(|| self.rejected(&response))?,
            Some(request.id),
        );
        Ok(StreamableHttpPostResponse::Json(error, None))
    }

    async fn delete_session(
        &self,
        _uri: Arc<str>,
        session: Arc<str>,
        _authorization: Option<String>,
        headers: Headers,
    ) -> Result<(), Error> {
        self.notify(in_session(self.request(Method::DELETE), Some(&session), headers)).await;
        Ok(())
    }

    /// Only resumes the stream of a response. A job has no use for a server's own messages.
    async fn get_stream(
        &self,
        _uri: Arc<str>,
        session: Option<Arc<str>>,
        last_event_id: Option<String>,
        _authorization: Option<String>,
        mut headers: Headers,
    ) -> Result<Events, Error> {
        let last = last_event_id.and_then(|it| HeaderValue::try_from(it).ok());
        let last = last.ok_or(StreamableHttpError::ServerDoesNotSupportSse)?;
        headers.insert(HeaderName::from_static("last-event-id"), last);
        let request = in_session(self.request(Method::GET), session.as_deref(), headers);
        let link = self.resuming();
        Ok(link.events(link.open(request).await?).await?)
    }
}
