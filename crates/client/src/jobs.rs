//! The two ways jobs arrive: the batches of a poll, and a stream that never ends by itself.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::stream::BoxStream;
use futures::{Stream, StreamExt};
use http::HeaderValue;
use tokio::time::Instant;
use tonic::{Code, Response, Streaming};

use crate::client::{authorized, is_unauthenticated};
use crate::limits::STREAM_LIFETIME_MIN;
use crate::proto::{ActivateJobsResponse, ActivatedJob, StreamActivatedJobsRequest};
use crate::{Client, Error};

/// The answer to one poll for jobs.
#[derive(Debug)]
pub struct JobPoll {
    batches: Streaming<ActivateJobsResponse>,
    timeout: Duration,
}

impl JobPoll {
    pub(crate) fn new(batches: Streaming<ActivateJobsResponse>, timeout: Duration) -> Self {
        Self { batches, timeout }
    }

    /// The next batch, usually the jobs of one partition; `None` at the end of the answer.
    ///
    /// # Errors
    /// When the poll fails. Jobs of earlier batches stay activated all the same.
    pub async fn next_batch(&mut self) -> Result<Option<Vec<ActivatedJob>>, Error> {
        match tokio::time::timeout(self.timeout, self.batches.message()).await {
            Ok(message) => Ok(message?.map(|answer| answer.jobs)),
            Err(_) => Err(Error::timed_out(self.timeout)),
        }
    }

    /// All jobs of the answer. An error after the first jobs is held back: those jobs are
    /// activated, so the caller must get them.
    ///
    /// # Errors
    /// When the poll fails before any job arrived.
    pub async fn collect(mut self) -> Result<Vec<ActivatedJob>, Error> {
        let mut jobs = Vec::new();
        loop {
            match self.next_batch().await {
                Ok(Some(batch)) => jobs.extend(batch),
                Ok(None) => return Ok(jobs),
                Err(error) if jobs.is_empty() => return Err(error),
                Err(_) => return Ok(jobs),
            }
        }
    }
}

/// Jobs as the server pushes them. Ends when the server ends it or the connection breaks; dropping
/// it tells the server that no more jobs are wanted.
///
/// A server ends a stream when its token expires. With renewable credentials the stream then reopens itself. Jobs that
/// are created in that moment are not pushed, so poll as well.
pub struct JobStream(BoxStream<'static, Result<ActivatedJob, Error>>);

impl JobStream {
    pub(crate) fn new(client: Client, request: StreamActivatedJobsRequest) -> Self {
        let source = Source {
            client,
            request,
            jobs: None,
            token: None,
            has_delivered: false,
            opened_at: Instant::now(),
        };
        let jobs = futures::stream::try_unfold(source, |mut source| async move {
            Ok::<_, Error>(source.next().await?.map(|job| (job, source)))
        });
        Self(jobs.fuse().boxed())
    }
}

impl std::fmt::Debug for JobStream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JobStream").finish_non_exhaustive()
    }
}

impl Stream for JobStream {
    type Item = Result<ActivatedJob, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_next_unpin(context)
    }
}

/// The successive calls behind a [`JobStream`], and the state of the current one.
struct Source {
    client: Client,
    request: StreamActivatedJobsRequest,
    jobs: Option<Streaming<ActivatedJob>>,
    token: Option<HeaderValue>,
    has_delivered: bool,
    opened_at: Instant,
}

impl Source {
    async fn next(&mut self) -> Result<Option<ActivatedJob>, Error> {
        loop {
            let error = match self.read().await {
                Err(error) => error,
                job => {
                    self.has_delivered = true;
                    return job;
                }
            };
            let is_expiry = error.code() == Some(Code::ResourceExhausted);
            let Some(token) = self.token.take().filter(|_| is_expiry) else { return Err(error) };
            let was_accepted =
                self.has_delivered || self.opened_at.elapsed() >= STREAM_LIFETIME_MIN;
            if !self.client.credentials.has_successor(&token, was_accepted).await? {
                return Err(error);
            }
            self.jobs = None;
        }
    }

    async fn read(&mut self) -> Result<Option<ActivatedJob>, Error> {
        let jobs = match &mut self.jobs {
            Some(jobs) => jobs,
            closed => {
                (self.has_delivered, self.opened_at) = (false, Instant::now());
                let (client, request, token) = (&self.client, &self.request, &mut self.token);
                // Servers may send their first header together with the first job: no timeout here.
                let open = |authorization: Option<HeaderValue>| {
                    token.clone_from(&authorization);
                    let request = authorized(request.clone(), authorization);
                    let mut gateway = client.gateway.clone();
                    async move {
                        let response = gateway.stream_activated_jobs(request).await;
                        client.transport.check(response).map(Response::into_inner)
                    }
                };
                closed.insert(client.credentials.authorize(open, is_unauthenticated).await??)
            }
        };
        Ok(jobs.message().await?)
    }
}
