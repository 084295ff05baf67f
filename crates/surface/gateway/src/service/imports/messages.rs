//! Imports and exports of buffered messages.

use bytes::Bytes;
use futures::future::join_all;
use skep_broker_api::read::ExportKind;
use skep_protocol::{
    MessageImportIntent, MessageImportRecord, MessageRecord, Payload, key, permission,
};
use skep_rest_model::hierarchy::MovedMessage;
use skep_rest_model::imports::{
    ExportedMessage, ImportResult, ImportStatus, MessageImport, MessagePage,
};

use super::convert::Convert;
use super::{IMPORT, check_count, check_source, encode};
use crate::error::{ErrorKind, GatewayError};
use crate::json::{optional_key, time};
use crate::limits::{IMPORTS_IN_FLIGHT_MAX, REQUEST_BYTES_MAX};
use crate::service::{Scope, validate};

/// The last instant that the import format can write. A later deadline is no different.
const LAST_DATE_MS: i64 = 253_402_207_200_000;

fn record(given: &MovedMessage) -> Result<MessageRecord, GatewayError> {
    validate::name("the name of a message", &given.name)?;
    validate::text("a correlation key", &given.correlation_key)?;
    validate::text("the id of a message", &given.message_id)?;
    validate::business_id(Some(given.business_id.as_str()).filter(|it| !it.is_empty()))?;
    check_count("correlated processes", given.correlated_processes.len())?;
    validate::texts("a process id", &given.correlated_processes)?;
    let variables: Bytes = given.variables.to_engine()?;
    if variables.len() > REQUEST_BYTES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected variables of at most {REQUEST_BYTES_MAX} bytes"
        )));
    }
    Ok(MessageRecord {
        name: given.name.clone(),
        correlation_key: given.correlation_key.clone(),
        message_id: given.message_id.clone(),
        business_id: given.business_id.clone(),
        deadline_ms: given.expiration_date.to_engine()?,
        variables,
        ..MessageRecord::default()
    })
}

fn exported(stored: MessageImportRecord) -> Result<ExportedMessage, GatewayError> {
    let (key, message) = (stored.source_key, stored.message.unwrap_or_default());
    let variables = Convert::from_engine(message.variables).map_err(|error| {
        let reason = format!(
            "The variables of the buffered message '{key}' have no JSON form: {error}. Delete it"
        );
        GatewayError::invalid(reason)
    })?;
    let message = MovedMessage {
        key,
        name: message.name,
        expiration_date: time(message.deadline_ms.min(LAST_DATE_MS)),
        correlation_key: message.correlation_key,
        message_id: message.message_id,
        business_id: message.business_id,
        variables,
        correlated_processes: stored.correlated_process_ids,
    };
    Ok(ExportedMessage { message, warnings: stored.warnings })
}

impl Scope {
    /// Imports each message on its own. The results are in the order of the request.
    pub(crate) async fn import_messages(
        &self,
        request: &MessageImport,
    ) -> Result<Vec<ImportResult>, GatewayError> {
        self.require_on_all(IMPORT)?;
        check_source(&request.source)?;
        check_count("messages", request.messages.len())?;
        for message in &request.messages {
            self.require(permission!(Message: Create), &message.name)?;
        }
        let (mut results, mut rest) = (Vec::<ImportResult>::new(), request.messages.as_slice());
        while !rest.is_empty() {
            // Messages with one name and correlation key are taken in their order, so they are never in flight together.
            let follows = |at: usize| {
                rest[..at].iter().any(|it| {
                    (&it.name, &it.correlation_key) == (&rest[at].name, &rest[at].correlation_key)
                })
            };
            let most = rest.len().min(IMPORTS_IN_FLIGHT_MAX);
            let chunk;
            (chunk, rest) = rest.split_at((1..most).find(|at| follows(*at)).unwrap_or(most));
            let is_stalled = results.iter().any(|it| it.status == ImportStatus::Retry);
            let mut imports = Vec::new();
            for message in chunk {
                imports.push(self.import_message(request, message, is_stalled));
            }
            let outcomes = chunk.iter().zip(join_all(imports).await);
            results.extend(outcomes.map(|(it, outcome)| {
                outcome.unwrap_or_else(|error| encode::rejected(&it.key, &error))
            }));
        }
        Ok(results)
    }

    async fn import_message(
        &self,
        request: &MessageImport,
        given: &MovedMessage,
        is_stalled: bool,
    ) -> Result<ImportResult, GatewayError> {
        if is_stalled {
            let reason = "It was not submitted, because one before it has to be retried";
            return Err(GatewayError::new(ErrorKind::Unavailable, reason));
        }
        let value = MessageImportRecord {
            source: request.source.clone(),
            source_key: given.key.clone(),
            message: Some(record(given)?),
            correlated_process_ids: given.correlated_processes.clone(),
            tenant_id: self.record_tenant(),
            is_dry_run: request.dry_run,
            ..MessageImportRecord::default()
        };
        let partition = key::partition_of_correlation_key(
            &given.correlation_key,
            self.gateway().hash_partitions()?,
        );
        let command = Payload::MessageImport(MessageImportIntent::Import, Box::new(value));
        let Payload::MessageImport(_, imported) =
            self.execute(partition, 0, command).await?.payload
        else {
            return Err(GatewayError::unexpected_response("MESSAGE_IMPORT IMPORT"));
        };
        let status = match imported.is_duplicate {
            true => ImportStatus::Duplicate,
            false if request.dry_run => ImportStatus::Valid,
            false => ImportStatus::Imported,
        };
        Ok(ImportResult {
            source_key: given.key.clone(),
            status,
            warnings: imported.warnings,
            ..ImportResult::default()
        })
    }

    pub(crate) async fn export_messages(
        &self,
        after: Option<skep_rest_model::Key>,
    ) -> Result<MessagePage, GatewayError> {
        self.require_on_all(permission!(Message: Read))?;
        let page = self.page(self.export_query(ExportKind::Messages), after).await?;
        let items = page.messages.into_iter().map(exported).collect::<Result<_, _>>()?;
        Ok(MessagePage { items, next: optional_key(page.next) })
    }
}
