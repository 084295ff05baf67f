//! Tracks whether a request has changed anything, so that its error can say so.
//!
//! The kind of the error does not tell: a request may fail after its command was applied, or at the second of two.

use std::cell::Cell;

use crate::error::{GatewayError, Result};

tokio::task_local! {
    /// Commands of the current request that were submitted and are not known to be without effect.
    static SUBMITTED: Cell<u32>;
}

/// Runs a request, and marks its error when one of its commands may have been applied.
pub(in crate::service) fn tracked<T>(
    request: impl Future<Output = Result<T>>,
) -> impl Future<Output = Result<T>> {
    let mark = |error: GatewayError| {
        if SUBMITTED.with(Cell::get) > 0 { error.possibly_applied() } else { error }
    };
    SUBMITTED.scope(Cell::new(0), futures::TryFutureExt::map_err(request, mark))
}

/// The current request is about to submit a command.
pub(in crate::service) fn submitting() {
    let _ = SUBMITTED.try_with(|count| count.update(|it| it.saturating_add(1)));
}

/// A command of the current request was not accepted, or was rejected.
pub(in crate::service) fn not_applied() {
    let _ = SUBMITTED.try_with(|count| count.update(|it| it.saturating_sub(1)));
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_broker_api::Response;
    use skep_protocol::{JobIntent, JobRecord, Payload, Rejection, RejectionType};

    use super::*;
    use crate::error::ErrorKind;
    use crate::testing::{FakeBroker, accepted, refused, scope};

    #[tokio::test]
    async fn an_error_knows_of_every_command_of_its_request() {
        const APPLIED: u32 = 1;
        const REJECTED: u32 = 2;
        const NOT_ACCEPTED: u32 = 3;
        const INTERRUPTED: u32 = 4;
        let broker = FakeBroker::new(4, |partition, command| match partition {
            APPLIED => Ok(accepted(partition, command.payload.clone())),
            REJECTED => Ok(Response::Rejected {
                intent: "COMPLETE",
                rejection: Rejection::new(RejectionType::NotFound, "gone"),
            }),
            _ => Err(refused(ErrorKind::Unavailable, partition == NOT_ACCEPTED)),
        });
        let scope = scope(&Arc::new(broker).gateway());
        for (partitions, expected) in [
            (&[][..], false),
            (&[REJECTED], false),
            (&[NOT_ACCEPTED], false),
            (&[INTERRUPTED], true),
            (&[APPLIED], true),
            (&[APPLIED, REJECTED], true),
            (&[APPLIED, NOT_ACCEPTED], true),
        ] {
            let request = async {
                for partition in partitions {
                    let payload = Payload::Job(JobIntent::Complete, JobRecord::default());
                    scope.execute(*partition, 0, payload).await?;
                }
                Err::<(), _>(GatewayError::new(ErrorKind::Internal, "no response"))
            };
            let error = tracked(request).await.unwrap_err();
            assert_eq!(error.may_have_been_applied, expected, "{partitions:?}");
            assert_eq!(error.message.contains("may have been applied"), expected, "{error}");
        }
    }
}
