//! `io.camunda:webhook:1`: an HTTP request as an event.
//!
//! The order is method, signature, credentials, verification expression, activation condition, command, response.

mod authentication;
mod event;
mod hmac;
mod jwt;
mod rejection;

use axum::response::{IntoResponse, Response};
use http::{HeaderValue, StatusCode, header};
use serde_json::{Value, json};

use self::authentication::Authentication;
pub(super) use self::event::Delivery;
use self::event::Event;
use self::hmac::Hmac;
pub(super) use self::jwt::KeySets;
pub(super) use self::rejection::Rejection;
use super::listener::Listener;
use super::listener::correlation::{Command, Correlation};
use super::listener::properties::Properties;
use super::listener::routes::Active;
use crate::cluster::api::Api;
use crate::cluster::documents;
use crate::data::created::Created;
use crate::data::feel::{Feel, Scope, from_json};
use crate::data::media;
use crate::secrets::Mask;
use crate::shared::Shared;

pub(super) struct Webhook {
    method: &'static str,
    hmac: Option<Hmac>,
    authentication: Authentication,
    verification: Option<Feel>,
    correlation: Correlation,
    response: Option<Feel>,
    /// Of templates before 8.6.
    response_body: Option<Feel>,
}

/// The path below `/inbound/`.
pub(super) fn path(properties: &mut Properties<'_>) -> Result<String, String> {
    let path = properties.required("inbound.context")?.trim_matches('/').to_owned();
    if path.is_empty() || path.starts_with('@') {
        return Err("inbound.context has to be a path that does not start with @".to_owned());
    }
    Ok(path)
}

pub(super) fn cannot_listen(cause: &str) -> String {
    format!("The webhook cannot listen: {cause}.")
}

impl Webhook {
    pub(super) fn read(properties: &mut Properties<'_>) -> Result<Self, String> {
        properties.require_selector("inbound.shouldValidateHmac", "inbound.hmacSecret")?;
        properties.require_selector("inbound.auth.type", "inbound.auth.")?;
        Ok(Self {
            method: properties
                .choice("inbound.method", &["ANY", "GET", "POST", "PUT", "PATCH", "DELETE"])?,
            hmac: Hmac::read(properties)?,
            authentication: Authentication::read(properties)?,
            verification: properties.expression(&["inbound.verificationExpression"])?,
            correlation: Correlation::read(properties)?,
            response: properties.expression(&["inbound.responseExpression"])?,
            response_body: properties.expression(&["inbound.responseBodyExpression"])?,
        })
    }

    /// The argument of [`response`].
    fn describe_response(&self, event: &Value, correlation: &Value) -> Result<Value, String> {
        let scope = || Scope::of(event).with("correlation", from_json(correlation));
        Ok(match (&self.response, &self.response_body) {
            (Some(expression), _) => expression.evaluate_context(&scope())?.into(),
            (None, Some(expression)) => json!({"body": expression.evaluate(&scope())?}),
            (None, None) => json!({"body": correlation}),
        })
    }

    /// Also checks the response before the command is sent, because a sender repeats a request that fails.
    fn check_losses(&self, event: &Event, command: &Command) -> Result<(), String> {
        if event.losses.is_empty() {
            return Ok(());
        }
        let response = self.describe_response(&event.json, &json!({})).unwrap_or_default();
        [&command.body, &response].iter().try_for_each(|it| event.losses.check("The event", it))
    }
}

/// From `{statusCode, headers, body}`.
fn response(description: &Value) -> Result<Response, String> {
    let status = match &description["statusCode"] {
        Value::Null => Some(StatusCode::OK),
        code => media::plain(code).parse().ok().filter(|it: &StatusCode| !it.is_informational()),
    };
    let (mut headers, body) = (media::headers(&description["headers"])?, &description["body"]);
    let media_type =
        if body.is_string() { "text/plain; charset=utf-8" } else { "application/json" };
    headers.entry(header::CONTENT_TYPE).or_insert(HeaderValue::from_static(media_type));
    let body =
        if body.is_null() { Vec::new() } else { media::encode(&headers, &media::plain(body))? };
    Ok((status.ok_or("statusCode has to be an HTTP status from 200")?, headers, body)
        .into_response())
}

/// A listener's decision on an authenticated request.
enum Verdict {
    Verification(Response),
    Unmatched,
    Activated,
}

/// One request on its way through the listeners of its path.
struct Attempt<'a> {
    shared: &'a Shared,
    key_sets: &'a KeySets,
    delivery: &'a Delivery,
    /// Parsed for the first listener whose signature check passes.
    event: Option<Event>,
    mask: Mask,
}

/// The response; `None` without a listener.
pub(super) async fn deliver(
    shared: &Shared,
    key_sets: &KeySets,
    listeners: &[Active<'_>],
    delivery: &Delivery,
) -> Option<Result<Response, Rejection>> {
    let definition = &listeners.first()?.listener.definition;
    let mut attempt = Attempt { shared, key_sets, delivery, event: None, mask: Mask::default() };
    let result = attempt.run(listeners).await;
    Some(result.map_err(|rejection| {
        if let Some(cause) = rejection.cause.as_deref().map(|it| attempt.mask.text(it)) {
            tracing::warn!(
                tenant = definition.tenant_id,
                process = definition.process_definition_id,
                cause,
                "a webhook failed"
            );
        }
        Rejection { detail: attempt.mask.text(&rejection.detail), ..rejection }
    }))
}

impl Attempt<'_> {
    /// The oldest version that accepts the event gets it.
    async fn run(&mut self, listeners: &[Active<'_>]) -> Result<Response, Rejection> {
        let (mut rejections, mut unmatched) = (Vec::new(), Vec::new());
        for version in listeners.chunk_by(|a, b| a.listener.definition == b.listener.definition) {
            let mut activated = Vec::new();
            for active in version {
                match self.offer(active.listener).await {
                    Ok((_, Verdict::Verification(response))) => return Ok(response),
                    Ok((webhook, Verdict::Activated)) => {
                        let key = || {
                            webhook.correlation.key(&Scope::of(&self.event.as_ref()?.json)).ok()?
                        };
                        if active.takes(&self.shared.api, key).await? {
                            activated.push(webhook);
                        }
                    }
                    Ok((webhook, Verdict::Unmatched)) => {
                        unmatched.push(webhook.correlation.consumes_unmatched)
                    }
                    Err(rejection) => rejections.push(rejection),
                }
            }
            if let Some(event) = self.event.take_if(|_| !activated.is_empty()) {
                return self.correlate(version[0].listener, &activated, event).await;
            }
        }
        // The event may be meant for a listener that has failed, so no other may consume it.
        let worst =
            rejections.into_iter().max_by_key(|it| (it.status.is_server_error(), it.status != 405));
        match worst.filter(|it| unmatched.is_empty() || it.status != 405) {
            Some(rejection) => Err(rejection),
            None if unmatched.is_empty() => Err(Rejection::not_awaited()),
            None if unmatched.contains(&false) => {
                Err(Rejection::unprocessable("The event meets no activation condition"))
            }
            None => Ok(axum::Json(json!({})).into_response()),
        }
    }

    async fn offer(&mut self, listener: &Listener) -> Result<(Webhook, Verdict), Rejection> {
        let (shared, head) = (self.shared, &self.delivery.head);
        let webhook = Webhook::read(&mut listener.properties(shared, &mut self.mask));
        let webhook = webhook.map_err(|cause| {
            Rejection::misconfigured(format!("{}: {cause}", listener.element_id))
        })?;
        // Link checkers and browsers send these two unasked.
        let is_any =
            webhook.method == "ANY" && !["HEAD", "OPTIONS"].contains(&head.method.as_str());
        if !is_any && head.method != webhook.method {
            return Err(Rejection::new(
                StatusCode::METHOD_NOT_ALLOWED,
                "The webhook takes another method",
            ));
        }
        if let Some(hmac) = &webhook.hmac {
            hmac.verify(self.delivery, &self.delivery.url(shared.settings.public_url.as_deref()))?;
        }
        webhook.authentication.check_header(self.key_sets, &head.headers, &mut self.mask).await?;
        let event = match self.event.take() {
            Some(event) => event,
            None => Event::read(self.delivery).await?,
        };
        let event = self.event.insert(event);
        let scope = Scope::of(&event.json);
        webhook.authentication.check_event(&scope)?;
        let verdict = || {
            let verification =
                webhook.verification.as_ref().map(|it| it.evaluate_context(&scope)).transpose()?;
            Ok::<_, String>(match verification.filter(|it| !it.is_empty()).map(Value::Object) {
                Some(description) => {
                    event.losses.check("The event", &description)?;
                    Verdict::Verification(response(&description)?)
                }
                None if webhook.correlation.is_activated(&scope)? => Verdict::Activated,
                None => Verdict::Unmatched,
            })
        };
        verdict().map(|verdict| (webhook, verdict)).map_err(Rejection::unprocessable)
    }

    async fn correlate(
        &self,
        listener: &Listener,
        activated: &[Webhook],
        mut event: Event,
    ) -> Result<Response, Rejection> {
        let (api, definition) = (&self.shared.api, &listener.definition);
        for webhook in activated {
            webhook.authentication.redact(&mut event.json["request"], &self.mask);
        }
        let created = Created::default();
        let submit = async {
            event.store_files(api, definition).await?;
            let (webhook, others) = (&activated[0], &activated[1..]);
            let preview = |it: &Webhook| {
                it.correlation.preview(definition, &event.json).map_err(Rejection::unprocessable)
            };
            for other in others {
                if preview(other)? != preview(webhook)? {
                    return Err(Rejection::unprocessable(
                        "The event meets the activation conditions of several elements",
                    ));
                }
            }
            webhook.correlation.create_documents(api, definition, &event.json, &created).await?;
            let command = webhook.correlation.command(definition, &event.json, &created);
            let command = command.map_err(Rejection::unprocessable)?;
            webhook.check_losses(&event, &command).map_err(Rejection::unprocessable)?;
            command.delete_unused(api, &created).await;
            execute(command, api).await
        };
        let outcome = submit.await;
        if outcome.as_ref().map_or_else(|it| !it.may_have_been_applied, Option::is_none) {
            event.delete_files(api).await;
            documents::delete(api, &created.references()).await;
        }
        let correlation = outcome?.unwrap_or_else(|| json!({}));
        let description = activated[0].describe_response(&event.json, &correlation);
        description.and_then(|it| response(&it)).map_err(|cause| Rejection {
            may_have_been_applied: true,
            ..Rejection::misconfigured(cause)
        })
    }
}

/// Returns `correlation` once the command is committed; `None` for a repeated message id.
async fn execute(Command { path, body }: Command, api: &Api) -> Result<Option<Value>, Rejection> {
    let mut response = match api.post(path, &body).await {
        Err(error) if error.is_duplicate && !body["messageId"].is_null() => {
            return Ok(None);
        }
        // The deployment has not reached that partition yet, and a sender does not retry a 404.
        Err(error) if error.status == 404 && !body["processDefinitionKey"].is_null() => {
            return Err(Rejection::unavailable());
        }
        other => other?,
    };
    let awaits = body["awaitCompletion"] == true;
    if let Value::Object(fields) = &mut response {
        fields.retain(|name, _| {
            ["processInstanceKey", "messageKey", "tenantId"].contains(&&**name)
                || (awaits && name == "variables")
        });
    }
    Ok(Some(response))
}
