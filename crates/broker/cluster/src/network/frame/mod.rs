//! The frames that links carry: a kind (u8), little-endian fields, payload bytes.
//!
//! Both sides use the version that their [`Hello`]s agree on. An undecodable frame is an error, never a panic: the link
//! is closed, and its pending requests fail with an unknown outcome.

mod command;
mod hello;
mod response;
mod rights_cache;
mod status;
#[cfg(test)]
mod tests;
mod wire;

use bytes::{BufMut, Bytes};
use skep_broker_api::{BrokerError, RpcError};
use skep_engine::{ActivatedJob, Response};
use skep_partition::JobStreamSpec;
use skep_protocol::{Command, JobBatchIntent, JobBatchRecord, NO_KEY, PartitionId, Payload};

use crate::network::frame::wire::{FrameError, Reader, put_bytes, put_len, put_text};

pub use hello::{ConnectionPurpose, Hello};
pub(crate) use hello::{
    Destination, HandshakeRejection, PROTOCOL_VERSION, PROTOCOL_VERSION_MIN,
    PROTOCOL_VERSION_OF_LEASES, PROTOCOL_VERSION_OF_RIGHTS,
};
pub(crate) use response::{RemoteJobs, RemoteResponse};
pub(crate) use rights_cache::RightsCache;
pub(crate) use status::NodeStatus;
pub use status::ReplicaState;

/// The partition of a `RaftRequest` that carries a coalesced heartbeat.
pub(crate) const ALL_GROUPS: PartitionId = PartitionId::MAX;

/// Declares [`Frame`] and [`FrameKind`] from a table: number on the wire, name in metrics, variant.
macro_rules! frames {
    ($($(#[$doc:meta])* $number:literal $name:literal $kind:ident $(($body:ty))? $({ $($fields:tt)* })?,)*) => {
        /// One message between two nodes.
        #[derive(Clone, Debug, PartialEq)]
        pub(crate) enum Frame { $($(#[$doc])* $kind $(($body))? $({ $($fields)* })?,)* }

        impl Frame {
            pub(crate) fn kind(&self) -> FrameKind {
                match self { $(Self::$kind { .. } => FrameKind::$kind,)* }
            }
        }

        /// Kinds of frames, as numbers and as names of metrics and fault points.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[repr(u8)]
        pub(crate) enum FrameKind { $($kind = $number,)* }

        impl FrameKind {
            const ALL: &[Self] = &[$(Self::$kind,)*];

            /// The name in metrics.
            pub(crate) fn name(self) -> &'static str {
                match self { $(Self::$kind => $name,)* }
            }
        }
    };
}

frames! {
    /// The handshake, which identifies the sender.
    1 "hello" Hello(Hello),
    /// The rejection of a handshake.
    2 "refused" Refused(HandshakeRejection),
    /// Keeps an idle link alive, and confirms a handshake.
    3 "heartbeat" Heartbeat,
    /// The sender's roles in its partitions.
    4 "status" Status(NodeStatus),
    /// A Raft message for a partition; partition 0 is the metadata group.
    5 "raft_request" RaftRequest { request: u64, partition: PartitionId, bytes: Bytes },
    /// The response to a `RaftRequest`.
    6 "raft_reply" RaftReply { request: u64, result: Result<Bytes, RpcError> },
    /// A client's command for a partition that the receiver leads, with the caller's remaining timeout.
    7 "submit" Submit { request: u64, partition: PartitionId, timeout_ms: u64, command: Box<Command> },
    /// The response to a `Submit`.
    8 "answer" Answer { request: u64, answer: Box<Result<RemoteResponse, BrokerError>> },
    /// An internal command, which has no response.
    9 "command" Command { partition: PartitionId, command: Box<Command> },
    /// Registers a job stream of the sender, so that the receiver pushes jobs to it.
    10 "stream_open" StreamOpen { stream: u64, spec: JobStreamSpec },
    /// Closes a job stream.
    11 "stream_close" StreamClose { stream: u64 },
    /// Jobs for a stream of the receiver.
    12 "stream_jobs" StreamJobs { stream: u64, jobs: RemoteJobs },
    /// Acknowledges a delivery of jobs: a worker has taken them, or they are to be yielded.
    13 "settled" Settled { delivery: u64, taken: bool },
    /// Subscribes to one `Announce` for this job type.
    14 "interest" Interest { job_type: String },
    /// Jobs of this type are available.
    15 "announce" Announce { job_type: String },
    /// The configuration of the cluster.
    16 "config" Config { version: u64, document: Bytes },
    /// A management request.
    17 "manage" Manage { request: u64, document: Bytes },
    /// The response to a `Manage`.
    18 "managed" Managed { request: u64, result: Result<Bytes, RpcError> },
}

impl FrameKind {
    /// The kind with this number.
    pub(crate) fn from_number(number: u8) -> Result<Self, FrameError> {
        let found = Self::ALL.iter().copied().find(|kind| *kind as u8 == number);
        found.ok_or_else(|| FrameError::Unknown(format!("frame kind {number}")))
    }
}

impl Frame {
    /// About the size of the payload of a frequent frame, so that its buffer seldom grows.
    fn payload_bytes_estimate(&self) -> usize {
        match self {
            Self::RaftRequest { bytes, .. } => bytes.len(),
            Self::Command { command, .. } => command.payload.bytes_estimate(),
            Self::Answer { answer, .. } => match &**answer {
                Ok(RemoteResponse::Response(Response::Accepted { payload, .. })) => {
                    payload.bytes_estimate()
                }
                _ => 0,
            },
            _ => 0,
        }
    }

    pub(crate) fn encode(&self) -> Bytes {
        let mut out = begin(self.kind(), self.payload_bytes_estimate());
        match self {
            Self::Hello(hello) => hello.encode(&mut out),
            Self::Refused(refusal) => refusal.encode(&mut out),
            Self::Heartbeat => {}
            Self::Status(status) => status.encode(&mut out),
            Self::RaftRequest { request, partition, bytes } => {
                out.put_u64_le(*request);
                out.put_u32_le(*partition);
                out.put_slice(bytes);
            }
            Self::RaftReply { request, result } | Self::Managed { request, result } => {
                out.put_u64_le(*request);
                put_result(&mut out, result);
            }
            Self::Submit { request, partition, timeout_ms, command } => {
                return encode_submit(
                    *request,
                    *partition,
                    *timeout_ms,
                    command,
                    &RightsCache::default(),
                );
            }
            Self::Answer { request, answer } => {
                out.put_u64_le(*request);
                response::encode(answer, &mut out);
            }
            Self::Command { partition, command } => {
                out.put_u32_le(*partition);
                command::encode(command, &RightsCache::default(), &mut out);
            }
            Self::StreamOpen { stream, spec } => {
                out.put_u64_le(*stream);
                put_spec(&mut out, spec);
            }
            Self::StreamClose { stream } => out.put_u64_le(*stream),
            Self::StreamJobs { stream, jobs } => {
                out.put_u64_le(*stream);
                jobs.encode(&mut out);
            }
            Self::Settled { delivery, taken } => {
                out.put_u64_le(*delivery);
                out.put_u8(u8::from(*taken));
            }
            Self::Interest { job_type } | Self::Announce { job_type } => {
                put_text(&mut out, job_type);
            }
            Self::Config { version, document } => {
                out.put_u64_le(*version);
                put_bytes(&mut out, document);
            }
            Self::Manage { request, document } => {
                out.put_u64_le(*request);
                put_bytes(&mut out, document);
            }
        }
        out.into()
    }

    /// Reads a frame.
    ///
    /// # Errors
    /// When the bytes are not one whole frame of this version.
    pub(crate) fn decode(bytes: Bytes) -> Result<Self, FrameError> {
        Self::decode_with(bytes, &RightsCache::default())
    }

    /// [`Self::decode`] with the cache of a link.
    pub(crate) fn decode_with(bytes: Bytes, cache: &RightsCache) -> Result<Self, FrameError> {
        let mut reader = Reader(bytes);
        let kind = FrameKind::from_number(reader.u8()?)?;
        let frame = Self::decode_body(kind, &mut reader, cache)?;
        reader.end()?;
        Ok(frame)
    }

    fn decode_body(
        kind: FrameKind,
        reader: &mut Reader,
        cache: &RightsCache,
    ) -> Result<Self, FrameError> {
        Ok(match kind {
            FrameKind::Hello => Self::Hello(Hello::decode(reader)?),
            FrameKind::Refused => Self::Refused(HandshakeRejection::decode(reader)?),
            FrameKind::Heartbeat => Self::Heartbeat,
            FrameKind::Status => Self::Status(NodeStatus::decode(reader)?),
            FrameKind::RaftRequest => Self::RaftRequest {
                request: reader.u64()?,
                partition: reader.u32()?,
                bytes: reader.rest(),
            },
            FrameKind::RaftReply => {
                Self::RaftReply { request: reader.u64()?, result: result(reader)? }
            }
            FrameKind::Submit => Self::Submit {
                request: reader.u64()?,
                partition: reader.u32()?,
                timeout_ms: reader.u64()?,
                command: Box::new(command::decode(reader, cache)?),
            },
            FrameKind::Answer => {
                Self::Answer { request: reader.u64()?, answer: Box::new(response::decode(reader)?) }
            }
            FrameKind::Command => Self::Command {
                partition: reader.u32()?,
                command: Box::new(command::decode(reader, cache)?),
            },
            FrameKind::StreamOpen => {
                Self::StreamOpen { stream: reader.u64()?, spec: spec(reader)? }
            }
            FrameKind::StreamClose => Self::StreamClose { stream: reader.u64()? },
            FrameKind::StreamJobs => {
                Self::StreamJobs { stream: reader.u64()?, jobs: RemoteJobs::decode(reader)? }
            }
            FrameKind::Settled => Self::Settled { delivery: reader.u64()?, taken: reader.bool()? },
            FrameKind::Interest => Self::Interest { job_type: reader.text()? },
            FrameKind::Announce => Self::Announce { job_type: reader.text()? },
            FrameKind::Config => Self::Config { version: reader.u64()?, document: reader.bytes()? },
            FrameKind::Manage => Self::Manage { request: reader.u64()?, document: reader.bytes()? },
            FrameKind::Managed => Self::Managed { request: reader.u64()?, result: result(reader)? },
        })
    }
}

/// Buffer capacity for the fixed fields of a frequent frame.
const FIELDS_BYTES: usize = 64;

/// Starts a frame, with room for its fields and a payload of this size.
fn begin(kind: FrameKind, payload_bytes: usize) -> Vec<u8> {
    let mut out = Vec::with_capacity(FIELDS_BYTES + payload_bytes);
    out.put_u8(kind as u8);
    out
}

/// Encodes a `Submit` frame from a borrowed command, which may have to be sent again.
pub(crate) fn encode_submit(
    request: u64,
    partition: PartitionId,
    timeout_ms: u64,
    command: &Command,
    cache: &RightsCache,
) -> Bytes {
    let mut out = begin(FrameKind::Submit, command.payload.bytes_estimate());
    out.put_u64_le(request);
    out.put_u32_le(partition);
    out.put_u64_le(timeout_ms);
    command::encode(command, cache, &mut out);
    out.into()
}

/// Encodes an `Answer` frame from borrowed jobs.
pub(crate) fn encode_answer_jobs(
    request: u64,
    delivery: u64,
    truncated: bool,
    jobs: &[ActivatedJob],
) -> Bytes {
    let mut out = begin(FrameKind::Answer, response::jobs_bytes_estimate(jobs));
    out.put_u64_le(request);
    out.put_u8(response::JOBS);
    response::encode_delivery(delivery, truncated, jobs, &mut out);
    out.into()
}

/// Encodes a `StreamJobs` frame from borrowed jobs.
pub(crate) fn encode_stream_jobs(
    stream: u64,
    delivery: u64,
    truncated: bool,
    jobs: &[ActivatedJob],
) -> Bytes {
    let mut out = begin(FrameKind::StreamJobs, response::jobs_bytes_estimate(jobs));
    out.put_u64_le(stream);
    response::encode_delivery(delivery, truncated, jobs, &mut out);
    out.into()
}

fn put_result(out: &mut Vec<u8>, result: &Result<Bytes, RpcError>) {
    match result {
        Ok(bytes) => {
            out.put_u8(0);
            put_bytes(out, bytes);
        }
        Err(error) => {
            out.put_u8(1);
            put_text(out, &error.to_string());
        }
    }
}

fn result(reader: &mut Reader) -> Result<Result<Bytes, RpcError>, FrameError> {
    Ok(if reader.bool()? { Err(RpcError::refused(reader.text()?)) } else { Ok(reader.bytes()?) })
}

fn put_spec(out: &mut Vec<u8>, spec: &JobStreamSpec) {
    put_text(out, &spec.job_type);
    put_text(out, &spec.worker);
    out.put_i64_le(spec.timeout_ms);
    put_len(out, spec.fetch_variables.len());
    for name in &spec.fetch_variables {
        put_text(out, name);
    }
    // Omitted if it has its default and nothing follows: older nodes do not expect it.
    if spec.with_lease || spec.is_restricted() {
        out.put_u8(u8::from(spec.with_lease));
    }
    // Caller and tenants, as the command that activates the jobs carries them. Older nodes reject trailing bytes.
    if spec.is_restricted() {
        let batch = JobBatchRecord { tenant_ids: spec.tenant_ids.clone(), ..Default::default() };
        let activation = Command::new(NO_KEY, Payload::JobBatch(JobBatchIntent::Activate, batch));
        let activation = Command { caller: spec.caller.clone(), ..activation };
        command::encode(&activation, &RightsCache::default(), out);
    }
}

fn spec(reader: &mut Reader) -> Result<JobStreamSpec, FrameError> {
    let job_type = reader.text()?;
    let worker = reader.text()?;
    let timeout_ms = reader.i64()?;
    let count = reader.count(4)?;
    let fetch_variables = (0..count).map(|_| reader.text()).collect::<Result<_, _>>()?;
    let with_lease = !reader.is_at_end() && reader.bool()?;
    let spec = JobStreamSpec {
        job_type,
        worker,
        timeout_ms,
        fetch_variables,
        with_lease,
        ..Default::default()
    };
    if reader.is_at_end() {
        return Ok(spec);
    }
    match command::decode(reader, &RightsCache::default())? {
        Command { caller, payload: Payload::JobBatch(_, batch), .. } => {
            Ok(JobStreamSpec { caller, tenant_ids: batch.tenant_ids, ..spec })
        }
        _ => Err(FrameError::Malformed("the restriction of a stream is no activation")),
    }
}
