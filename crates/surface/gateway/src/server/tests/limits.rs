//! The limits of names and variables hold over gRPC as they do over REST.

use super::*;
use crate::limits::{NAME_BYTES_MAX, VARIABLES_MAX};

#[tokio::test]
async fn what_is_too_long_or_too_much_is_an_invalid_argument() {
    let running = start(FakeBroker::echo(1)).await;
    let long = || "x".repeat(NAME_BYTES_MAX + 1);
    let refusals: [Result<(), tonic::Status>; 5] = [
        running
            .unary::<_, proto::CreateProcessInstanceResponse>(
                "/gateway_protocol.Gateway/CreateProcessInstance",
                proto::CreateProcessInstanceRequest {
                    bpmn_process_id: long(),
                    ..Default::default()
                },
            )
            .await
            .map(drop),
        running
            .unary::<_, proto::PublishMessageResponse>(
                "/gateway_protocol.Gateway/PublishMessage",
                proto::PublishMessageRequest {
                    name: "m".to_owned(),
                    correlation_key: long(),
                    ..Default::default()
                },
            )
            .await
            .map(drop),
        running
            .unary::<_, proto::ThrowErrorResponse>(
                "/gateway_protocol.Gateway/ThrowError",
                proto::ThrowErrorRequest {
                    job_key: 2_251_799_813_685_256,
                    error_code: long(),
                    ..Default::default()
                },
            )
            .await
            .map(drop),
        running
            .unary::<_, proto::CompleteJobResponse>(
                COMPLETE,
                completion(&format!(r#"{{"{}":1}}"#, long())),
            )
            .await
            .map(drop),
        running
            .unary::<_, proto::CompleteJobResponse>(COMPLETE, {
                let variables: Vec<String> =
                    (0..=VARIABLES_MAX).map(|number| format!(r#""{number}":1"#)).collect();
                completion(&format!("{{{}}}", variables.join(",")))
            })
            .await
            .map(drop),
    ];
    for refusal in refusals {
        let status = refusal.unwrap_err();
        assert_eq!(status.code(), Code::InvalidArgument, "{}", status.message());
        assert!(status.message().len() < 300, "the answer repeats what is too long");
    }
    assert!(running.broker.sent.lock().is_empty());
}
