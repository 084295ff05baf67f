//! The encoding of a partition's responses in frames.

use bytes::BufMut;
use prost::Message;
use skep_broker_api::BrokerError;
use skep_engine::{ActivatedJob, Response};
use skep_protocol::{JobKind, JobRecord, Rejection, RejectionType, UserTaskRecord};

use crate::network::frame::command::{decode_payload, encode_payload};
use crate::network::frame::wire::{
    FrameError, Reader, put_bytes, put_bytes_with, put_len, put_text,
};

/// The response of a partition on another node.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum RemoteResponse {
    /// An event or a rejection. A rejection's intent is not sent, because it is that of the command.
    Response(Response),
    /// Activated jobs, whose delivery has to be acknowledged.
    Jobs(RemoteJobs),
}

/// Activated jobs in transit to another node, with the id of their delivery.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RemoteJobs {
    pub(crate) delivery: u64,
    pub(crate) truncated: bool,
    pub(crate) jobs: Vec<ActivatedJob>,
}

/// Extra fields that are appended to the protobuf message of a job record. Older nodes skip them.
#[derive(Clone, PartialEq, Message)]
struct JobMetadata {
    #[prost(message, optional, boxed, tag = "1000")]
    user_task: Option<Box<UserTaskRecord>>,
}

/// The minimum encoded size of a job.
const JOB_BYTES_MIN: usize = 8 + 4 + 4;

/// The usual encoded size of a job without its variables, rounded up.
const JOB_BYTES_USUAL: usize = 256;

/// About the encoded size of these jobs.
pub(super) fn jobs_bytes_estimate(jobs: &[ActivatedJob]) -> usize {
    jobs.iter().map(|job| JOB_BYTES_USUAL + job.variables.len()).sum()
}

impl RemoteJobs {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        encode_delivery(self.delivery, self.truncated, &self.jobs, out);
    }

    pub(super) fn decode(reader: &mut Reader) -> Result<Self, FrameError> {
        let delivery = reader.u64()?;
        let truncated = reader.bool()?;
        let count = reader.count(JOB_BYTES_MIN)?;
        let mut jobs = Vec::with_capacity(count);
        for _ in 0..count {
            let key = reader.u64()?;
            let record = reader.bytes()?;
            let unreadable = |_| FrameError::Malformed("cannot decode a job");
            let job = JobRecord::decode(record.clone()).map_err(unreadable)?;
            let user_task = match job.kind() {
                // Only task listener jobs have metadata.
                JobKind::TaskListener => JobMetadata::decode(record).map_err(unreadable)?.user_task,
                _ => None,
            };
            jobs.push(ActivatedJob { key, job, variables: reader.bytes()?, user_task });
        }
        Ok(Self { delivery, truncated, jobs })
    }
}

pub(super) fn encode_delivery(
    delivery: u64,
    truncated: bool,
    jobs: &[ActivatedJob],
    out: &mut Vec<u8>,
) {
    out.put_u64_le(delivery);
    out.put_u8(u8::from(truncated));
    put_len(out, jobs.len());
    for job in jobs {
        out.put_u64_le(job.key);
        put_bytes_with(out, |out| {
            job.job.encode_raw(out);
            JobMetadata { user_task: job.user_task.clone() }.encode_raw(out);
        });
        put_bytes(out, &job.variables);
    }
}

const ACCEPTED: u8 = 0;

const REJECTED: u8 = 1;

pub(super) const JOBS: u8 = 2;

const EXHAUSTED: u8 = 3;

const UNAVAILABLE: u8 = 4;

const TIMEOUT: u8 = 5;

const INTERNAL: u8 = 6;

pub(super) fn encode(answer: &Result<RemoteResponse, BrokerError>, out: &mut Vec<u8>) {
    match answer {
        Ok(RemoteResponse::Response(Response::Accepted { key, position, payload })) => {
            out.put_u8(ACCEPTED);
            out.put_u64_le(*key);
            out.put_u64_le(*position);
            encode_payload(payload, out);
        }
        Ok(RemoteResponse::Response(Response::Rejected { rejection, .. })) => {
            out.put_u8(REJECTED);
            out.put_u8(rejection.kind as u8);
            put_text(out, &rejection.reason);
        }
        Ok(RemoteResponse::Response(Response::Jobs { jobs, truncated })) => {
            // Delivery 0 needs no acknowledgement.
            out.put_u8(JOBS);
            encode_delivery(0, *truncated, jobs, out);
        }
        Ok(RemoteResponse::Jobs(jobs)) => {
            out.put_u8(JOBS);
            jobs.encode(out);
        }
        Err(error) => encode_error(error, out),
    }
}

fn encode_error(error: &BrokerError, out: &mut Vec<u8>) {
    match error {
        BrokerError::Exhausted { reason } => {
            out.put_u8(EXHAUSTED);
            put_text(out, reason);
        }
        BrokerError::Unavailable { reason, not_accepted } => {
            out.put_u8(UNAVAILABLE);
            out.put_u8(u8::from(*not_accepted));
            put_text(out, reason);
        }
        BrokerError::Timeout { timeout_ms } => {
            out.put_u8(TIMEOUT);
            out.put_u64_le(*timeout_ms);
        }
        BrokerError::Internal { reason } => {
            out.put_u8(INTERNAL);
            put_text(out, reason);
        }
    }
}

pub(super) fn decode(
    reader: &mut Reader,
) -> Result<Result<RemoteResponse, BrokerError>, FrameError> {
    Ok(match reader.u8()? {
        ACCEPTED => {
            let key = reader.u64()?;
            let position = reader.u64()?;
            let payload = Box::new(decode_payload(reader)?);
            Ok(RemoteResponse::Response(Response::Accepted { key, position, payload }))
        }
        REJECTED => {
            let number = reader.u8()?;
            let kind = RejectionType::from_number(number)
                .ok_or_else(|| FrameError::Unknown(format!("rejection type {number}")))?;
            let rejection = Rejection { kind, reason: reader.text()? };
            Ok(RemoteResponse::Response(Response::Rejected { intent: "", rejection }))
        }
        JOBS => Ok(RemoteResponse::Jobs(RemoteJobs::decode(reader)?)),
        EXHAUSTED => Err(BrokerError::Exhausted { reason: reader.text()? }),
        UNAVAILABLE => {
            let not_accepted = reader.bool()?;
            Err(BrokerError::Unavailable { reason: reader.text()?, not_accepted })
        }
        TIMEOUT => Err(BrokerError::Timeout { timeout_ms: reader.u64()? }),
        INTERNAL => Err(BrokerError::Internal { reason: reader.text()? }),
        other => return Err(FrameError::Unknown(format!("answer {other}"))),
    })
}
