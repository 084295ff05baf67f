//! Executes one job, from its input to its outcome.

use std::sync::Arc;

use serde_json::Value;
use skep_bpmn::secrets::ROOT;
use skep_rest_model::KnownError;
use tokio::sync::OnceCell;

use super::functions;
use super::outcome::{Expressions, Outcome};
use super::slots::Slots;
use crate::cache::Cache;
use crate::cluster::api::{ApiError, Retry};
use crate::cluster::documents::{self, DOCUMENT_KEY};
use crate::failure::Failure;
use crate::limits::{BODY_BYTES_MAX, CALL_TIMEOUT, DEFERRAL_MIN, SLOT_BYTES};
use crate::outbound::connector::attempts::{self, Attempts};
use crate::outbound::connector::input::Input;
use crate::outbound::connector::model::Model;
use crate::outbound::connector::{Call, Connector, Descriptor, Job, known};
use crate::secrets::{Grants, Substitution};
use crate::shared::Shared;

fn reads_cluster_variable(expression: &str) -> bool {
    expression.replace(|it: char| it.is_whitespace() || it == '`', "").contains("camunda.vars")
}

/// Executes the jobs of one connector.
pub(super) struct Executor {
    pub(super) shared: Arc<Shared>,
    pub(super) descriptor: Descriptor,
    connector: Box<dyn Connector>,
    slots: Slots,
    models: Cache<String, Arc<OnceCell<Arc<Model>>>>,
}

impl Executor {
    pub(super) fn new(shared: Arc<Shared>, connector: Box<dyn Connector>) -> Self {
        let slots = Slots::new(shared.settings.concurrency.get() as usize);
        Self {
            shared,
            descriptor: connector.descriptor(),
            connector,
            slots,
            models: Cache::default(),
        }
    }

    /// Drops the models. After a restore of the cluster, a key may name another one.
    pub(super) fn forget_models(&self) {
        self.models.clear();
    }

    /// An error is the message of an incident.
    pub(super) async fn execute(&self, job: &Job) -> Result<Outcome, String> {
        // First, so that a call is not made whose result cannot be used.
        let expressions = Expressions::read(&job.custom_headers)?;
        let model = match self.model(job).await {
            Ok(model) => model,
            Err(error) if error.is_transient() => {
                return Ok(Outcome::Defer(DEFERRAL_MIN, error.to_string()));
            }
            Err(error) => return Err(format!("cannot read the model: {error}")),
        };
        known::reject_unread_credential(&self.descriptor, model.mappings_of(&job.element_id))?;
        let before = Attempts::of(job)?;
        let grants = model.grants.get(&job.element_id).filter(|_| job.needs_grants());
        let mut call = Call::new(&self.shared, job, &model, before.clone());
        let decide = |call: &mut Call<'_>, result| {
            let (step, mask, attempts) = (call.step.take(), &call.mask, &mut call.attempts);
            let (is_stored, waits) = (*attempts != before, &mut attempts.waits);
            let decide = || expressions.decide(result, (job.retries, waits), mask);
            let outcome = if job.is_ad_hoc() { Outcome::of_step(step, decide) } else { decide() };
            let mut outcome = outcome.unless_altered(&call.losses);
            attempts.is_calling_tool = false;
            if let Outcome::Fail { variables, .. } = &mut outcome
                && (is_stored || *attempts != before || self.descriptor.is_agent)
            {
                variables.insert(attempts::VARIABLE.to_owned(), serde_json::json!(attempts));
            }
            outcome
        };
        let input = self.input(&mut call, grants.cloned().unwrap_or_default());
        let json = job.variables.get();
        let bytes = json.len() + if json.contains(DOCUMENT_KEY) { BODY_BYTES_MAX } else { 0 };
        let endpoint = input.as_ref().ok().and_then(|it| self.connector.endpoint(it));
        let slot = endpoint.map(|it| self.slots.admit(it, 1 + bytes / SLOT_BYTES));
        if let Some(Err(backoff)) = slot {
            return Ok(Outcome::Defer(backoff, "the endpoint has too many calls in flight".into()));
        }
        let work = async {
            let mut input = input?;
            functions::apply(&mut call, &mut input.0).await?;
            self.connector.execute(&mut call, input).await
        };
        let result = tokio::time::timeout(CALL_TIMEOUT, work).await.unwrap_or_else(|_| {
            Err(Failure::no_response(format!("the call timed out after {CALL_TIMEOUT:?}")))
        });
        // The task headers do not see the intermediate steps of an agent.
        if !expressions.create_documents() || call.step.as_ref().is_some_and(|it| !it.is_final) {
            return Ok(decide(&mut call, result));
        }
        let (api, created) = (call.api(), &expressions.created);
        // This evaluation only collects the files.
        expressions.decide(result.clone(), (job.retries, &mut 0), &call.mask);
        Box::pin(documents::create(&api, &job.tenant_id, created, &job.document_metadata()))
            .await
            .map_err(|error| format!("{error}. Resolving this incident repeats the call"))?;
        let outcome = decide(&mut call, result);
        Box::pin(documents::delete(&api, &created.unreferenced(&outcome.variables()))).await;
        Ok(outcome)
    }

    fn input(&self, call: &mut Call<'_>, grants: Grants) -> Result<Input, String> {
        let parsed = serde_json::from_str::<serde_json::Map<_, _>>(call.job.variables.get());
        let mut inputs = parsed.map_err(|error| format!("the input cannot be read: {error}"))?;
        let hides_cluster_variables = inputs.remove(ROOT).is_some() && !grants.sets(ROOT);
        let mappings = call.model.mappings_of(&call.job.element_id);
        call.mask.add_resolved(&call.job.custom_headers, &inputs, mappings)?;
        // A process variable fills an input that the model leaves out. It must not steer a call that has secrets.
        if grants.has_secrets() || !call.mask.is_empty() {
            if hides_cluster_variables
                && call.mappings().iter().any(|it| reads_cluster_variable(&it.1))
            {
                return Err(format!(
                    "the process variable '{ROOT}' hides the cluster variables that this task reads, so it could \
                     choose where a secret goes; cancel the instance, and give that variable another name"
                ));
            }
            inputs.retain(|name, _| grants.sets(name) || name == "body");
        }
        inputs.remove(attempts::VARIABLE);
        let mut input = Value::Object(inputs);
        for pointer in self.descriptor.data_inputs {
            drop(input.pointer_mut(pointer).map(Value::take));
        }
        let (secrets, tenant) = (&self.shared.settings.secrets, &*call.job.tenant_id);
        grants.apply(&mut input, &mut Substitution { secrets, tenant, mask: &mut call.mask })?;
        call.mask.find_credentials(&input);
        self.connector.resolve(call, Input(input))
    }

    /// An empty model for a job that needs none.
    async fn model(&self, job: &Job) -> Result<Arc<Model>, ApiError> {
        let (is_required, key) = (job.needs_grants(), &job.process_definition_key);
        if !(is_required
            || self.connector.reads_model(job)
            || (self.descriptor.has_headers && job.stores_response()))
        {
            return Ok(Arc::default());
        }
        let model = self.models.get(key.clone(), Arc::default);
        let api = self.shared.api.retrying(if is_required { Retry::Always } else { Retry::Never });
        let read = |xml: String| Arc::new(Model::read(&xml, &job.process_definition_id));
        match model.get_or_try_init(async || api.model(key).await.map(read)).await {
            // A plain call also works without the view, or without the permission to read models.
            Err(error)
                if !is_required
                    && (!error.is_transient() || KnownError::ViewOff.is_in(&error.detail)) =>
            {
                Ok(Arc::default())
            }
            other => other.cloned(),
        }
    }
}
