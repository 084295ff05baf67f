//! The gRPC service: one short method per RPC of the contract.

mod codec;
mod convert;
mod decisions;
mod health;
mod jobs;
mod login;
mod modification;
mod search;
mod service;
mod status;

pub(crate) use codec::SmallBufferCodec;
pub(crate) use health::Health;
pub(crate) use login::require_login;
pub use search::SearchService;
pub use service::GrpcService;

/// Length of a job as a message.
#[cfg(test)]
pub(crate) fn activated_job_length(job: &skep_broker_api::ActivatedJob) -> usize {
    let message = jobs::activated_job(job, &mut skep_feel::msgpack::JsonCache::new(1));
    prost::Message::encoded_len(&message.expect("a job with a document"))
}
