//! The model call: sends the prompt, and turns the response into a reply or a failure.

mod aws;
mod prompt;
mod reply;
mod settings;
mod wire;

use http::StatusCode;
use serde_json::Value;
use skep_http::Response;
use tokio::time::Instant;

use self::prompt::Prompt;
use self::reply::{Decoded, FAILED_MODEL_CALL, window_exceeded};
pub(super) use self::reply::{Finish, Reply, failed_call};
pub(super) use self::settings::{INPUTS, Provider, check, is_leftover};
use self::wire::{Wire, numbers};
use super::Turn;
use crate::data::{feel, media};
use crate::egress::Connection;
use crate::failure::Failure;
use crate::outbound::connector::Call;
use crate::outbound::http::oauth::Tokens;
use crate::outbound::http::packed;
use crate::outbound::http::upstream::{self, quote};
use crate::secrets::Mask;

/// Calls the model once, with the context window of the conversation. The metrics of the turn include this call.
pub(super) async fn complete(
    call: &mut Call<'_>,
    tokens: &Tokens,
    turn: &Turn,
) -> Result<Reply, Failure> {
    let provider = &turn.provider;
    let body = provider.wire.encode(&Prompt::load(call, turn).await?);
    // Sending adds credentials that are no secrets. A local server's API key is often a word, such as "none".
    let secrets = call.mask.clone();
    // An event may replace this job during the call, which is paid for all the same.
    call.record(|it| it.model_calls = turn.context.metrics.model_calls).await?;
    let start = Instant::now();
    let sent = tokio::time::timeout(provider.timeout, send(call, tokens, provider, body)).await;
    let may_have_run = match &sent {
        Ok(Ok(response)) => response.status.is_success(),
        Ok(Err(failure)) => failure.is_interrupted,
        Err(_) => true,
    };
    if !may_have_run {
        // The provider has rejected the call, or has not got it.
        call.attempts.model_calls -= 1;
    }
    let response = sent.unwrap_or_else(|_| {
        let message = format!(
            "the model call timed out after {:?}; raise the input 'provider.{}.timeouts.timeout'",
            provider.timeout, provider.name
        );
        Err(failed_call(message))
    })?;
    let decoded = decode(provider.wire, &response, &call.mask)?.without(&secrets)?;
    let stem = format!("{}_{}", call.job.job_key, call.attempts.model_calls);
    Ok(Reply::new(decoded, provider.wire, &stem, start.elapsed()))
}

async fn send(
    call: &mut Call<'_>,
    tokens: &Tokens,
    provider: &Provider,
    body: Value,
) -> Result<Response, Failure> {
    let (mut request, mut authentication) = provider.request(body, &mut call.mask)?;
    loop {
        authentication.authorize(tokens, call, &mut request).await?;
        let sent =
            call.shared.egress.send(request.clone(), Connection::without_read_timeout()).await;
        let response = sent.map_err(|failure| match failure.is_permanent {
            true => failure,
            false => Failure {
                code: Some(FAILED_MODEL_CALL.to_owned()),
                message: format!("the model call failed: {}", failure.message),
                ..failure
            },
        })?;
        if response.status != StatusCode::UNAUTHORIZED || !authentication.retry_unauthorized() {
            return Ok(response);
        }
    }
}

fn decode(wire: Wire, response: &Response, mask: &Mask) -> Result<Decoded, Failure> {
    let media::Decoded { text, is_lossy } =
        media::decode(&response.body, media::charset(&response.headers));
    let body: Value = serde_json::from_str(&media::well_formed(&text)).unwrap_or_default();
    let errors =
        [&body["error"]["message"], &body["error"], &body["choices"][0]["error"]["message"]];
    let bedrock = (!response.status.is_success()).then_some(&body["message"]);
    let error = errors.into_iter().chain(bedrock).find_map(Value::as_str);
    // Some proxies send an error with status 200.
    if !response.status.is_success() || error.is_some() {
        return Err(rejection(response, &body, quote(error.unwrap_or(&text), mask), mask));
    }
    if is_lossy {
        return Err(failed_call(
            "the model's response is not valid text in its charset".to_owned(),
        ));
    }
    if let Some(number) = numbers::inexact_argument(&text, &body) {
        let message = format!(
            "the model called a tool with the number {}, which would lose precision; give that parameter the type \
             string",
            quote(number, mask)
        );
        return Err(failed_call(message));
    }
    let is_usable =
        |it: &Decoded| it.text.is_some() || !it.calls.is_empty() || it.finish != Finish::Stop;
    wire.decode(&body).filter(is_usable).ok_or_else(|| {
        let message = format!(
            "the model's response is malformed: it has no message in the format {}: {}",
            wire.name(),
            quote(&text, mask)
        );
        failed_call(message)
    })
}

fn rejection(response: &Response, body: &Value, cause: String, mask: &Mask) -> Failure {
    let status = response.status;
    let message =
        format!("the model's endpoint responded with {}: {cause}", upstream::status_text(status));
    let exceeds_window = body["error"]["code"] == "context_length_exceeded"
        || body["error"]["type"] == "exceed_context_size_error"
        || ["prompt is too long", "Input is too long"].iter().any(|it| cause.contains(it));
    let failure = if exceeds_window { window_exceeded(&message) } else { failed_call(message) };
    let details = feel::context([
        ("status", feel::from_json(&status.as_u16().into())),
        ("body", packed::parse(&response.headers, &response.body, mask)),
    ]);
    let variables = Some(feel::context([("response", details)]));
    let failure = failure.paced_by(response);
    // OpenAI also responds with 429 to an account without credit.
    let is_throttled = failure.is_throttled && body["error"]["code"] != "insufficient_quota";
    Failure { variables, is_throttled, ..failure }
}
