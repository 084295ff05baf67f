//! Pipelined AppendEntries requests to one follower.
//!
//! Each request is sent as soon as openraft produces it, until the window is full. Responses are
//! yielded in request order, whatever their arrival order. The first failure ends the stream;
//! openraft handles it and opens a new one. A stream also ends where the log is purged.

use std::collections::VecDeque;

use futures::future::{BoxFuture, OptionFuture};
use futures::{FutureExt, Stream, StreamExt};
use openraft::LogIdOptionExt;
use openraft::errors::{NetworkError, RPCError, Unreachable};
use openraft::raft::{AppendEntriesRequest, StreamAppendError, StreamAppendResult};

use crate::limits;
use crate::replica::commit_notices::CommitNotices;
use crate::replica::network::{Target, unusable};
use crate::replica::types::{LogId, TypeConfig};
use crate::replica::wire::{AppendReply, Reply, Request};

type Outcome = Result<StreamAppendResult<TypeConfig>, RPCError<TypeConfig>>;

/// An append that has no reply yet.
struct InFlight {
    previous: Option<LogId>,
    last: Option<LogId>,
    bytes: usize,
    reply: BoxFuture<'static, Result<Reply, RPCError<TypeConfig>>>,
}

struct Pipeline<S> {
    target: Target,
    /// `None` once openraft's request stream has ended.
    input: Option<S>,
    in_flight: VecDeque<InFlight>,
    bytes: usize,
    ended: bool,
    notices: CommitNotices<AppendEntriesRequest<TypeConfig>>,
}

/// The replies to the appends of `input`.
pub(super) fn pipeline<S>(target: Target, input: S) -> impl Stream<Item = Outcome> + Send
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
{
    let pipeline = Pipeline {
        target,
        input: Some(input),
        in_flight: VecDeque::new(),
        bytes: 0,
        ended: false,
        notices: CommitNotices::new(),
    };
    futures::stream::unfold(pipeline, |mut pipeline| async move {
        let outcome = pipeline.next().await?;
        pipeline.ended = !matches!(outcome, Ok(Ok(_)));
        Some((outcome, pipeline))
    })
}

enum Step {
    Send(Option<AppendEntriesRequest<TypeConfig>>),
    Replied(Result<Reply, RPCError<TypeConfig>>),
}

impl<S> Pipeline<S>
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
{
    /// Sends requests, as far as the window allows, until the next response arrives.
    async fn next(&mut self) -> Option<Outcome> {
        if self.ended {
            return None;
        }
        loop {
            match self.step().await? {
                Step::Send(None) => self.input = None,
                Step::Send(Some(request)) => {
                    let has_entries = !request.entries.is_empty();
                    if !has_entries && self.is_purged(request.prev_log_id.next_index()) {
                        // openraft would repeat this request for ever. Between streams it adopts the new position.
                        self.input = None;
                    }
                    if let Some(request) = self.notices.pass(request, has_entries)
                        && let Err(error) = self.send(request)
                    {
                        return Some(Err(error));
                    }
                }
                Step::Replied(reply) => {
                    let append = self.in_flight.pop_front()?;
                    self.bytes -= append.bytes;
                    return Some(self.outcome(&append, reply));
                }
            }
        }
    }

    fn is_purged(&self, index: u64) -> bool {
        index < (self.target.network.first_index)()
    }

    fn has_room(&self) -> bool {
        self.in_flight.is_empty()
            || (self.in_flight.len() < skep_env::knob!(limits::RAFT_WINDOW_REQUESTS)
                && self.bytes < skep_env::knob!(limits::RAFT_WINDOW_BYTES))
    }

    /// Waits for the next response or request to send; `None` when neither can come.
    async fn step(&mut self) -> Option<Step> {
        let has_room = self.has_room();
        let input = self.input.as_mut().filter(|_| has_room);
        let reply = self.in_flight.front_mut().map(|first| &mut first.reply);
        // Responses have priority, because they advance the commit index.
        tokio::select! {
            biased;
            Some(reply) = OptionFuture::from(reply) => Some(Step::Replied(reply)),
            Some(request) = OptionFuture::from(input.map(StreamExt::next)) => Some(Step::Send(request)),
            Some(notice) = self.notices.overdue() => Some(Step::Send(Some(notice))),
            else => None,
        }
    }

    fn send(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> Result<(), RPCError<TypeConfig>> {
        let previous = request.prev_log_id;
        let last = request.entries.last().map(|entry| entry.log_id).or(previous);
        let bytes = Request::Append(request)
            .encode()
            .map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
        let length = bytes.len();
        if last != previous {
            self.notices.sent(length);
        }
        let timeout = self.target.network.timeouts.flush;
        let reply = self.target.send(bytes, timeout).boxed();
        self.bytes += length;
        self.in_flight.push_back(InFlight { previous, last, bytes: length, reply });
        Ok(())
    }

    fn outcome(&self, append: &InFlight, reply: Result<Reply, RPCError<TypeConfig>>) -> Outcome {
        match reply? {
            Reply::Append(AppendReply::Success) => Ok(Ok(append.last)),
            Reply::Append(AppendReply::Conflict) => match append.previous {
                Some(previous) => Ok(Err(StreamAppendError::Conflict(previous))),
                None => Err(RPCError::Unreachable(Unreachable::from_string(
                    "the follower reported a conflict at the start of the log",
                ))),
            },
            Reply::Append(AppendReply::HigherVote(vote)) => {
                Ok(Err(StreamAppendError::HigherVote(vote)))
            }
            other => Err(unusable(self.target.node_id, &other)),
        }
    }
}
