//! Delivers a mail to every process that it activates. A crash or another runtime repeats this, so each command is
//! idempotent.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::plan::Plan;
use super::receipt::Receipt;
use crate::cluster::api::{Api, ApiError, Retry};
use crate::cluster::documents;
use crate::data::created::Created;
use crate::data::feel::Scope;
use crate::failure::Failure;
use crate::inbound::listener::correlation::{Command, Correlation};
use crate::inbound::listener::routes::Route;
use crate::inbound::listener::{Definition, Listener};
use crate::limits::{MAIL_CLAIM, MAIL_MESSAGE_TTL_MIN, MAIL_START_PAUSES};
use crate::mail::Received;
use crate::shared::Shared;

const PUBLICATION: &str = "/v2/messages/publication";

/// The name of the message that claims a mail for a none start event.
const CLAIM: &str = "skep-email-claim";

const NOT_STARTED: &str = "no instance is found for its message; check that the connectors have the permission \
                           READ_PROCESS_INSTANCE, and deploy a new version";

const IN_DOUBT: &str = "an instance may have taken its message before a long outage; check the instances with its \
                        correlation key, and handle it by hand";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// An instance has it.
    Delivered,
    /// No instance wants it, and all listeners consume such events.
    Consumed,
    /// It meets no activation condition, and stays as it is.
    Unmatched,
    /// Its message waits for an instance, or another runtime has claimed it.
    Pending,
    /// No instance has taken its message in time.
    Expired,
}

/// What has become of a mail so far.
#[derive(Default)]
pub(super) struct Progress {
    /// The processes that have got it.
    delivered: BTreeSet<String>,
    /// Its messages with a correlation key, each with whether its listener consumes unmatched events.
    receipts: Vec<(Receipt, bool)>,
    /// The definitions whose start event got its message, after which no instance was found. Should one be hidden, a
    /// repetition would start another.
    unconfirmed: BTreeSet<String>,
    /// Every process has got it, or has its message.
    is_published: bool,
}

impl Progress {
    /// Whether one of its messages may be buffered.
    pub(super) fn is_waiting(&self) -> bool {
        self.receipts.iter().any(|it| !it.0.has_expired())
    }

    /// Follows up on the messages of a mail, without the mail. `None` if it has to be delivered, or tried again.
    pub(super) async fn follow_up(&mut self, api: &Api) -> Result<Option<Verdict>, Failure> {
        if !self.is_published || !self.delivered.is_empty() {
            return Ok(None);
        }
        for (receipt, _) in &mut self.receipts {
            receipt.refresh().await?;
            if receipt.is_taken(api).await? {
                self.delivered.insert(receipt.process_id().to_owned());
            }
        }
        Ok(self.verdict().filter(|it| *it != Verdict::Expired))
    }

    /// `None` if nothing was sent.
    fn verdict(&self) -> Option<Verdict> {
        if !self.delivered.is_empty() {
            Some(Verdict::Delivered)
        } else if self.receipts.is_empty() {
            None
        } else if self.is_waiting() {
            Some(Verdict::Pending)
        } else if self.receipts.iter().all(|it| it.1) {
            Some(Verdict::Consumed)
        } else {
            Some(Verdict::Expired)
        }
    }

    /// For a mail that is marked or gone.
    pub(super) async fn delete_receipts(&mut self) {
        for (receipt, _) in std::mem::take(&mut self.receipts) {
            receipt.delete().await;
        }
    }
}

pub(super) struct Delivery<'a> {
    pub(super) shared: &'a Shared,
    pub(super) plan: &'a Plan,
    /// Identifies the mail.
    pub(super) id: String,
    pub(super) mail: Received,
}

/// The element that gets a mail.
struct Receiver<'a> {
    listener: &'a Listener,
    correlation: &'a Correlation,
    /// With previews of the attachments.
    command: Command,
}

impl<'a> Delivery<'a> {
    /// Skips the processes that have got the mail.
    pub(super) async fn run(mut self, progress: &mut Progress) -> Result<Verdict, Failure> {
        let (mut receivers, mut consumes) = (Vec::new(), Vec::new());
        for route in &self.plan.routes {
            receivers.extend(self.receiver(route, &mut consumes).await?);
        }
        progress.is_published = false;
        for receiver in receivers {
            let process = &receiver.listener.definition.process_definition_id;
            if progress.delivered.contains(process) {
                continue;
            }
            // A business id would keep a message from the instances that wait for its correlation key.
            let has_key =
                receiver.command.body["correlationKey"].as_str().is_some_and(|it| !it.is_empty());
            let is_delivered = if has_key || !receiver.listener.inbound.starts_instance {
                self.publish(&receiver, &mut progress.receipts).await?
            } else if self.start(&receiver, &mut progress.unconfirmed).await? {
                true
            } else {
                return Ok(Verdict::Pending);
            };
            if is_delivered {
                progress.delivered.insert(process.clone());
            }
        }
        progress.is_published = true;
        let is_consumed = !consumes.is_empty() && !consumes.contains(&false);
        let otherwise = if is_consumed { Verdict::Consumed } else { Verdict::Unmatched };
        Ok(progress.verdict().unwrap_or(otherwise))
    }

    /// The element of a process that the mail activates, in the oldest version that has one. Adds to `consumes`
    /// whether each of the others consumes unmatched events.
    async fn receiver(
        &self,
        route: &'a Route,
        consumes: &mut Vec<bool>,
    ) -> Result<Option<Receiver<'a>>, Failure> {
        let (scope, mut is_early) = (Scope::of(&self.mail.json), false);
        let at =
            |listener: &Listener, cause: String| format!("at '{}', {cause}", listener.element_id);
        let listeners = route.listeners(&self.shared.api).await?;
        for version in listeners.chunk_by(|a, b| a.listener.definition == b.listener.definition) {
            let mut found = None::<Receiver<'a>>;
            for active in version {
                let (listener, definition) = (active.listener, &active.listener.definition);
                let Some(correlation) = self.plan.correlation(listener) else { continue };
                if !correlation.is_activated(&scope).map_err(|it| at(listener, it))? {
                    consumes.push(correlation.consumes_unmatched);
                    continue;
                }
                if !active.takes(&self.shared.api, || correlation.key(&scope).ok()?).await? {
                    is_early = true;
                    continue;
                }
                // An expression that fails is found before anything is stored or sent.
                let command = correlation.preview(definition, &self.mail.json);
                let command = command.map_err(|it| at(listener, it))?;
                if found.as_ref().is_some_and(|it| it.command != command) {
                    return Err("it meets the activation conditions of several elements".into());
                }
                found = Some(Receiver { listener, correlation, command });
            }
            if found.is_some() {
                return Ok(found);
            }
        }
        // An instance of an older version may wait for it later, so nothing may consume it.
        consumes.extend(is_early.then_some(false));
        Ok(None)
    }

    /// Starts an instance with the mail's id as its business id, unless there is one. False if the mail is claimed, or
    /// the instance has not started yet.
    async fn start(
        &mut self,
        receiver: &Receiver<'_>,
        unconfirmed: &mut BTreeSet<String>,
    ) -> Result<bool, Failure> {
        let (api, definition) = (self.api(), &receiver.listener.definition);
        let is_message = receiver.correlation.has_message();
        // The claim comes first: after it, the search sees whatever an earlier holder has created.
        let may_start = is_message || self.claim(&api, definition).await?;
        let has_instance = self.has_instance(&api, definition).await?;
        if has_instance || !may_start {
            return Ok(has_instance);
        }
        if unconfirmed.contains(&definition.process_definition_key) {
            return Err(NOT_STARTED.into());
        }
        let is_duplicate = self.send(receiver, true).await?.is_none();
        if !is_message || (is_duplicate && has_own_id(&receiver.command.body)) {
            return Ok(true);
        }
        // If another partition has to grant the business id, the instance starts after the response.
        for pause in MAIL_START_PAUSES {
            tokio::time::sleep(pause).await;
            if self.has_instance(&api, definition).await? {
                return Ok(true);
            }
        }
        unconfirmed.insert(definition.process_definition_key.clone());
        Ok(false)
    }

    /// Publishes the message unless its receipt says so. True if an instance has taken it.
    async fn publish(
        &mut self,
        receiver: &Receiver<'_>,
        receipts: &mut Vec<(Receipt, bool)>,
    ) -> Result<bool, Failure> {
        let (shared, api, message) = (self.shared, self.api(), &receiver.command.body);
        let definition = &receiver.listener.definition;
        let mut receipt =
            Receipt::open(shared, definition, &self.id, message, time_to_live_ms(message)).await?;
        let mut is_repeated_event = false;
        if !receipt.has_key() {
            // Until then, the message id rejects a repetition.
            if receipt.has_expired() && receipt.is_taken(&api).await? {
                return Err(IN_DOUBT.into());
            }
            match self.send(receiver, false).await {
                Ok(Some(response)) => {
                    receipt.record(response["messageKey"].as_str().map(str::to_owned)).await;
                }
                Ok(None) => is_repeated_event = receipt.is_new && has_own_id(message),
                Err(failure) => {
                    if receipt.is_new && failure.is_permanent {
                        receipt.delete().await;
                    }
                    return Err(failure);
                }
            }
        }
        // Without a key, another runtime may be about to store it, so the next poll checks.
        let is_taken = is_repeated_event || (receipt.has_key() && receipt.is_taken(&api).await?);
        receipts.retain(|it| !it.0.is_same(&receipt));
        receipts.push((receipt, receiver.correlation.consumes_unmatched));
        Ok(is_taken)
    }

    /// The response once the command is committed; `None` if its message id is known.
    async fn send(
        &mut self,
        receiver: &Receiver<'_>,
        sets_business_id: bool,
    ) -> Result<Option<Value>, Failure> {
        let (api, definition) = (self.api(), &receiver.listener.definition);
        let stores_attachments = receiver.correlation.may_map("attachments");
        if stores_attachments {
            let origin = json!({"processDefinitionId": definition.process_definition_id});
            self.mail.store_attachments(&api, &definition.tenant_id, &origin).await?;
        }
        let (correlation, created) = (receiver.correlation, Created::default());
        let stored =
            correlation.create_documents(&api, definition, &self.mail.json, &created).await;
        if stores_attachments && stored.is_err() {
            self.mail.delete_attachments(&api).await;
        }
        stored?;
        let command = correlation.command(definition, &self.mail.json, &created)?;
        command.delete_unused(&api, &created).await;
        let Command { path, mut body } = command;
        if sets_business_id {
            body["businessId"] = json!(self.id);
        }
        if receiver.correlation.has_message() {
            if !has_own_id(&body) {
                body["messageId"] = json!(self.id);
            }
            body["timeToLive"] = json!(time_to_live_ms(&body));
        }
        let error = match api.post(path, &body).await {
            Ok(response) => return Ok(Some(response)),
            Err(error) => error,
        };
        if !(error.is_transient() && error.may_have_been_applied) {
            documents::delete(&api, &created.references()).await;
            if stores_attachments {
                self.mail.delete_attachments(&api).await;
            }
        }
        match error.status.as_u16() {
            _ if error.is_duplicate => Ok(None),
            // The deployment has not reached that partition yet.
            404 => Err(Failure::retryable("404", error.detail)),
            413 => Err(format!("{error}; select less of the mail with resultExpression").into()),
            _ => Err(error.into()),
        }
    }

    fn api(&self) -> Api {
        self.shared.api.retrying(Retry::IfNotApplied)
    }

    /// A business id is unique only while its instance is active, so creations are serialised: of the messages with one id,
    /// only the first is accepted until it expires.
    async fn claim(&self, api: &Api, definition: &Definition) -> Result<bool, ApiError> {
        let claim = json!({
            "name": CLAIM, "correlationKey": definition.process_definition_id, "messageId": self.id,
            "timeToLive": MAIL_CLAIM.as_millis(), "tenantId": definition.tenant_id,
        });
        match api.post(PUBLICATION, &claim).await {
            Err(error) if error.is_duplicate => Ok(false),
            other => other.map(|_| true),
        }
    }

    async fn has_instance(&self, api: &Api, definition: &Definition) -> Result<bool, ApiError> {
        let filter = json!({
            "businessId": self.id, "processDefinitionId": definition.process_definition_id,
            "tenantId": definition.tenant_id,
        });
        api.exists("/v2/process-instances/search", &filter).await
    }
}

fn time_to_live_ms(message: &Value) -> i64 {
    message["timeToLive"].as_i64().unwrap_or(i64::MAX).max(MAIL_MESSAGE_TTL_MIN.as_millis() as i64)
}

/// Whether `messageIdExpression` has given an id, which other mails may have too.
fn has_own_id(message: &Value) -> bool {
    message["messageId"].as_str().is_some_and(|it| !it.is_empty())
}
