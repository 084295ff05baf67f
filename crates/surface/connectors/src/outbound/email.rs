//! `io.camunda:email:1`: sends a mail over SMTP, or works on a mailbox over IMAP.

mod actions;
mod compose;

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use async_trait::async_trait;
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use self::actions::Action;
use super::connector::input::{Input, invalid};
use super::connector::known::Known;
use super::connector::{Call, Connector, Descriptor};
use crate::cache::Cache;
use crate::data::{feel, media};
use crate::declaration;
use crate::failure::Failure;
use crate::limits::MAIL_CONNECTIONS_MAX;
use crate::mail::{Account, CREDENTIAL, IMAP, SMTP, Session, credential, smtp};

const NO_POP3: &str = "Skep has no POP3; set the input 'protocol' to imap";

static KNOWN: LazyLock<Known> = LazyLock::new(|| Known::new(declaration::email::SETTINGS, &[]));

#[derive(Default)]
pub(super) struct Email {
    /// The free connections of each server.
    connections: Cache<String, Arc<Semaphore>>,
}

/// Whether an input belongs to another protocol than this one.
fn is_leftover(protocol: &str, path: &[&str]) -> bool {
    let ["data", group, ..] = path else { return false };
    let protocol = protocol.trim().to_lowercase();
    ["smtp", "imap"].contains(&&*protocol)
        && ["smtp", "imap", "pop3"].iter().any(|it| *it != protocol && group.starts_with(it))
}

/// The account, and whether it is one for SMTP.
fn account(input: &Input) -> Result<(Account, bool), String> {
    let is_smtp = match input.required("protocol")?.trim().to_lowercase().as_str() {
        "smtp" => true,
        "imap" => false,
        "pop3" => return Err(NO_POP3.to_owned()),
        _ => return Err(invalid("protocol", "smtp or imap")),
    };
    Ok((Account::read(if is_smtp { &SMTP } else { &IMAP }, |name| input.text(name))?, is_smtp))
}

#[async_trait]
impl Connector for Email {
    fn descriptor(&self) -> Descriptor {
        let plain = Descriptor::new(skep_bpmn::connectors::EMAIL, declaration::email::SETTINGS);
        Descriptor { variables: &[CREDENTIAL], ..plain }
    }

    fn resolve(&self, call: &Call<'_>, mut input: Input) -> Result<Input, String> {
        // A process variable must not choose the server that gets the mail.
        if call.model.omits(&call.job.element_id, CREDENTIAL) {
            return Ok(input);
        }
        call.reject_null(&input, CREDENTIAL)?;
        if !call.model.is_known() && !input.get(CREDENTIAL).is_null() {
            return Err(format!(
                "the connector cannot read the model to see where '{CREDENTIAL}' comes from; that needs the view, and \
                 the permission READ_PROCESS_DEFINITION"
            ));
        }
        let Value::Object(members) = input.context(CREDENTIAL)? else { return Ok(input) };
        let protocol = input.required("protocol")?.trim().to_lowercase();
        let mut settings = credential::settings(&members, &protocol)?;
        let (mut data, server) = (input.context("data")?, format!("{protocol}Config"));
        data[&server] = settings["data"][&server].take();
        (input.0["data"], input.0["authentication"]) = (data, settings["authentication"].take());
        Ok(input)
    }

    fn endpoint(&self, input: &Input) -> Option<String> {
        account(input).ok().map(|(it, _)| format!("{}:{}", it.host, it.port))
    }

    fn check(&self, mappings: &BTreeMap<String, String>) -> Result<(), String> {
        if mappings.get("protocol").is_some_and(|it| it.trim().eq_ignore_ascii_case("pop3")) {
            return Err(NO_POP3.to_owned());
        }
        let protocol = mappings.get("protocol").map_or("", String::as_str);
        KNOWN.check_mappings(mappings, &|path| is_leftover(protocol, path))
    }

    async fn execute(
        &self,
        call: &mut Call<'_>,
        input: Input,
    ) -> Result<skep_feel::Value, Failure> {
        let (account, is_smtp) = account(&input)?;
        KNOWN.check_input(&input, &|path| {
            is_leftover(if is_smtp { "smtp" } else { "imap" }, path)
        })?;
        if let Some((username, password)) = &account.login {
            // As AUTH PLAIN sends them.
            call.mask.base64(&format!("\0{username}\0{password}"));
        }
        let new = || Arc::new(Semaphore::new(MAIL_CONNECTIONS_MAX));
        let endpoint = self.endpoint(&input).unwrap_or_default();
        let connections = self.connections.get(endpoint, new);
        let _connection = connections.acquire().await;
        let result = if is_smtp {
            Box::pin(send(call, &account, &input)).await?
        } else {
            let action = Action::read(&input)?;
            let mut session = Box::pin(Session::open(&call.shared.egress, &account)).await?;
            let result = Box::pin(action.run(call, &mut session)).await?;
            session.close().await;
            result
        };
        Ok(feel::from_json(&result))
    }
}

async fn send(call: &mut Call<'_>, account: &Account, input: &Input) -> Result<Value, Failure> {
    if input.text("data.smtpActionDiscriminator")?.is_some_and(|it| it != "sendEmailSmtp") {
        return Err(invalid("data.smtpActionDiscriminator", "sendEmailSmtp").into());
    }
    for name in compose::content_inputs(input)? {
        call.reject_null(input, &name)?;
    }
    let mut files = Vec::new();
    let attachments = Some(input.get("data.smtpAction.attachments")).filter(|it| !it.is_null());
    for reference in attachments.map(media::items).unwrap_or_default() {
        files.push(call.document(reference).await?);
    }
    let message = compose::message(input, files)?;
    let header = |name| message.headers().get_raw(name);
    let subject = header("Subject");
    call.mask.reject_credential("the subject, which is part of the result,", &json!(subject))?;
    let result = json!({"subject": subject, "sent": true, "messageId": header("Message-ID")});
    let (envelope, source) = (message.envelope().clone(), message.formatted());
    drop(message);
    smtp::send(&call.shared.egress, account, &envelope, &source).await?;
    Ok(result)
}
