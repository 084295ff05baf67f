//! The durable record of a mail's message, from before its publication until the mail is marked.
//!
//! The cluster forgets a message id when the message expires. A receipt outlasts that, and has the key by which the
//! history shows whether an instance has taken the message.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_env::{Clock, SystemClock};

use crate::cluster::api::{Api, ApiError};
use crate::cluster::state::Register;
use crate::failure::Failure;
use crate::inbound::listener::Definition;
use crate::limits::MAIL_CLOCK_SKEW;
use crate::shared::Shared;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Stored {
    /// Of the publication; until that, of the first attempt.
    time_ms: i64,
    message_key: Option<String>,
}

pub(super) struct Receipt {
    register: Register,
    /// Matches the correlations of all messages with this name and correlation key.
    filter: Value,
    time_to_live_ms: i64,
    stored: Stored,
    /// No attempt has preceded this one.
    pub(super) is_new: bool,
}

fn parse(text: &str) -> Result<Stored, Failure> {
    Ok(serde_json::from_str(text).map_err(|it| format!("its receipt cannot be read: {it}"))?)
}

impl Receipt {
    /// Reads or creates the receipt of a publication. Processes that get the same message of a mail share one.
    pub(super) async fn open(
        shared: &Shared,
        definition: &Definition,
        mail_id: &str,
        publication: &Value,
        time_to_live_ms: i64,
    ) -> Result<Self, Failure> {
        let filter = json!({
            "messageName": publication["name"], "correlationKey": publication["correlationKey"],
            "tenantId": definition.tenant_id,
        });
        let register = Register {
            state: shared.state.clone(),
            tenant_id: definition.tenant_id.clone(),
            process_id: definition.process_definition_id.clone(),
            capability: super::hashed_id(&json!([mail_id, filter])),
        };
        let first = json!(Stored { time_ms: SystemClock.now_ms(), message_key: None }).to_string();
        let text = register.swap(None, Some(&first)).await?;
        let text = text.unwrap_or_else(|| first.clone());
        Ok(Self { register, filter, time_to_live_ms, stored: parse(&text)?, is_new: text == first })
    }

    pub(super) fn is_same(&self, other: &Self) -> bool {
        self.register.capability == other.register.capability
    }

    pub(super) fn process_id(&self) -> &str {
        &self.register.process_id
    }

    /// False before the publication, after a crash during it, and while another runtime publishes it.
    pub(super) fn has_key(&self) -> bool {
        self.stored.message_key.is_some()
    }

    pub(super) fn has_expired(&self) -> bool {
        SystemClock.now_ms().saturating_sub(self.stored.time_ms) >= self.time_to_live_ms
    }

    /// Stores the key of the published message. If that fails, this runtime still has it.
    pub(super) async fn record(&mut self, message_key: Option<String>) {
        let before = json!(self.stored).to_string();
        self.stored = Stored { time_ms: SystemClock.now_ms(), message_key };
        let after = json!(self.stored).to_string();
        if let Err(error) = self.register.swap(Some(&before), Some(&after)).await {
            tracing::warn!(%error, "cannot store the message key of a mail");
        }
    }

    /// Reads the key that another runtime may have stored meanwhile.
    pub(super) async fn refresh(&mut self) -> Result<(), Failure> {
        if !self.has_key()
            && let Some(text) = self.register.swap(None, None).await?
        {
            self.stored = parse(&text)?;
        }
        Ok(())
    }

    /// Whether an instance has taken the message. Without its key, any since the first attempt counts.
    pub(super) async fn is_taken(&self, api: &Api) -> Result<bool, ApiError> {
        let mut filter = self.filter.clone();
        if let Some(key) = &self.stored.message_key {
            filter = json!({"messageKey": key});
        } else {
            let since = self.stored.time_ms.saturating_sub(MAIL_CLOCK_SKEW.as_millis() as i64);
            let since = Timestamp::from_millisecond(since).unwrap_or(Timestamp::UNIX_EPOCH);
            filter["correlationTime"] = json!({"$gte": since.to_string()});
        }
        api.exists("/v2/correlated-message-subscriptions/search", &filter).await
    }

    /// A receipt that remains only takes a few bytes.
    pub(super) async fn delete(self) {
        let deleted = match self.register.swap(None, None).await {
            Ok(Some(text)) => self.register.swap(Some(&text), None).await,
            other => other,
        };
        if let Err(error) = deleted {
            tracing::warn!(%error, "cannot delete the receipt of a mail");
        }
    }
}
