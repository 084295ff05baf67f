//! A lean gRPC client: prepared bytes in, bytes out, over one HTTP/2 connection.
//!
//! It uses `h2` directly. The generator shares its machine with the server that it measures, and tonic's
//! generated client cannot send a pre-encoded request or read only the keys of a response: it encodes and decodes
//! every message in full.

use std::cell::RefCell;
use std::rc::Rc;

use bytes::{Bytes, BytesMut};
use h2::client::SendRequest;
use h2::{RecvStream, client};
use http::header::{AUTHORIZATION, CONTENT_TYPE, TE};
use http::{HeaderMap, HeaderValue, Method, Request, Uri, Version};
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use super::refusal::{Refusal, is_unauthenticated};
use super::wire;
use crate::limits::{CONNECTION_WINDOW_BYTES, STREAM_WINDOW_BYTES};

/// One connection to a gateway. Must be used inside a `LocalSet`.
#[derive(Clone)]
pub(crate) struct GrpcConnection {
    send: SendRequest<Bytes>,
    headers: Rc<HeaderMap>,
    server: Rc<Server>,
    /// Why the connection ended, when it did.
    broken: Rc<RefCell<Option<String>>>,
}

/// A prepared RPC path.
#[derive(Clone)]
pub(crate) struct Rpc(Uri);

impl GrpcConnection {
    /// Opens a connection.
    pub(crate) async fn open(server: &Server) -> Result<Self, Failure> {
        let fault = |error| Failure::Unreachable(format!("cannot connect to {server}: {error}"));
        let stream = server.connect("h2").await?;
        let (send, connection) = client::Builder::new()
            .initial_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .enable_push(false)
            .handshake(stream)
            .await
            .map_err(fault)?;
        let broken = Rc::new(RefCell::new(None));
        let reason = Rc::clone(&broken);
        tokio::task::spawn_local(async move {
            let ended = match connection.await {
                Ok(()) => "the server closed the connection".to_owned(),
                Err(error) => format!("the connection failed: {error}"),
            };
            *reason.borrow_mut() = Some(ended);
        });
        let mut headers = HeaderMap::with_capacity(3);
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
        headers.insert(TE, HeaderValue::from_static("trailers"));
        Ok(Self { send, headers: Rc::new(headers), server: Rc::new(server.clone()), broken })
    }

    /// Prepares an RPC of the gateway service.
    pub(crate) fn rpc(&self, name: &str) -> Result<Rpc, Failure> {
        let uri =
            format!("{}://{}/gateway_protocol.Gateway/{name}", self.server.scheme(), self.server);
        uri.parse().map(Rpc).map_err(|_| {
            Failure::Usage(format!("{} is not an address: expected host:port", self.server))
        })
    }

    /// Why the connection has ended, if it has.
    pub(crate) fn broken(&self) -> Option<String> {
        self.broken.borrow().clone()
    }

    /// Calls a unary RPC with a framed message, and returns the response message.
    pub(crate) async fn unary(&self, rpc: &Rpc, frame: Bytes) -> Result<Bytes, Refusal> {
        let mut stream = self.call(rpc, frame).await?;
        let message = stream.next().await?;
        // Only the trailers confirm the success.
        match message {
            Some(message) => {
                stream.finish().await?;
                Ok(message)
            }
            None => Ok(Bytes::new()),
        }
    }

    /// Calls a server-streaming RPC. Waits for the response headers, which a server may delay until the first message.
    pub(crate) async fn call(&self, rpc: &Rpc, frame: Bytes) -> Result<GrpcStream, Refusal> {
        let send = |authorization| self.call_as(authorization, rpc, frame.clone());
        self.server.credentials().authorize(send, is_unauthenticated).await?
    }

    async fn call_as(
        &self,
        authorization: Option<HeaderValue>,
        rpc: &Rpc,
        frame: Bytes,
    ) -> Result<GrpcStream, Refusal> {
        let mut request = Request::new(());
        *request.method_mut() = Method::POST;
        *request.version_mut() = Version::HTTP_2;
        *request.uri_mut() = rpc.0.clone();
        *request.headers_mut() = (*self.headers).clone();
        request.headers_mut().extend(authorization.map(|value| (AUTHORIZATION, value)));
        let mut send = self.send.clone().ready().await?;
        let (response, mut body) = send.send_request(request, false)?;
        body.send_data(frame, true)?;
        let (head, body) = response.await?.into_parts();
        if head.status != http::StatusCode::OK {
            return Err(Refusal::http(head.status));
        }
        Refusal::check(&head.headers)?;
        Ok(GrpcStream { body, received: BytesMut::new() })
    }
}

/// The messages of a response stream.
pub(crate) struct GrpcStream {
    body: RecvStream,
    received: BytesMut,
}

impl GrpcStream {
    /// The next message; `None` after a successful end.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, Refusal> {
        loop {
            if let Some(message) = wire::take_message(&mut self.received) {
                return Ok(Some(message));
            }
            match self.body.data().await {
                Some(data) => {
                    let data = data?;
                    // Release the flow-control window at once: the generator always keeps up.
                    let _ = self.body.flow_control().release_capacity(data.len());
                    self.received.extend_from_slice(&data);
                }
                None => {
                    self.finish().await?;
                    return Ok(None);
                }
            }
        }
    }

    async fn finish(&mut self) -> Result<(), Refusal> {
        match self.body.trailers().await? {
            Some(trailers) => Refusal::check(&trailers),
            None => Ok(()),
        }
    }
}
