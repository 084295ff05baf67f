//! One job, from its input to its outcome.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use lru::LruCache;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use tokio::sync::OnceCell;

use super::ad_hoc::Step;
use super::agent::Agents;
use super::attempts::{self, Attempts};
use super::model::Model;
use super::outcome::{Expressions, Outcome};
use super::slots::Slots;
use super::{Connector, FUNCTION_KEY, Input, functions, known};
use crate::api::{ApiError, Retry};
use crate::documents::{DOCUMENT_KEY, File};
use crate::egress::NO_RESPONSE;
use crate::failure::Failure;
use crate::limits::{BODY_BYTES_MAX, CACHE_ENTRIES_MAX, CALL_TIMEOUT, DEFERRAL_MIN, SLOT_BYTES};
use crate::runtime::Shared;
use crate::secrets::{Grants, Mask, Substitution};

pub(crate) use skep_bpmn::connectors::WORKER_NAME;

/// An activated job.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Job {
    pub(super) job_key: String,
    pub(super) tenant_id: String,
    pub(super) process_definition_id: String,
    process_definition_key: String,
    pub(super) process_instance_key: String,
    pub(super) element_id: String,
    pub(super) element_instance_key: String,
    kind: String,
    pub(super) job_lease_token: Option<String>,
    pub(super) retries: i64,
    pub(super) custom_headers: BTreeMap<String, String>,
    /// Raw, so that one job's invalid input does not fail the whole activation.
    pub(super) variables: Box<RawValue>,
    /// A large response counts against its endpoint's limit until the outcome is reported.
    #[serde(skip)]
    pub(super) response: OnceLock<Bytes>,
}

impl Job {
    pub(super) fn is_ad_hoc(&self) -> bool {
        self.kind == "AD_HOC_SUB_PROCESS"
    }

    /// Whether its input has secrets or functions.
    fn needs_grants(&self) -> bool {
        ["secrets.", FUNCTION_KEY].iter().any(|it| self.variables.get().contains(it))
            || self.custom_headers.contains_key(skep_bpmn::connectors::SECRETS_HEADER)
    }

    /// Whether an expression passes the response, or its headers, on to the process.
    fn stores_response(&self) -> bool {
        let header = |name| self.custom_headers.get(name).map_or("", |it| it.trim());
        !header("resultVariable").is_empty()
            || ["resultExpression", "errorExpression"].into_iter().map(header).any(|text| {
                let mut words = text.split(|it: char| !it.is_alphanumeric() && it != '.');
                words.any(|it| it.ends_with("response") || it.ends_with("headers"))
            })
    }
}

/// What a connector works with.
pub(crate) struct Call<'a> {
    pub(super) shared: &'a Arc<Shared>,
    pub(super) job: &'a Job,
    pub(super) mask: Mask,
    /// See [`Model::spellings`].
    pub(super) spellings: Arc<BTreeSet<String>>,
    pub(super) agents: Arc<Agents>,
    /// What an ad-hoc sub-process does after a successful call.
    pub(super) step: Option<Step>,
    pub(super) attempts: Attempts,
    document_bytes: usize,
}

impl Call<'_> {
    /// Rejects an input that is present but null, as a failed expression leaves it. A model may still leave a field empty, or
    /// choose null.
    pub(super) fn reject_null(&self, input: &Input, path: &str) -> Result<(), String> {
        let mappings = self.agents.mappings_of(&self.job.element_id);
        let source = mappings.iter().rfind(|(target, _)| target.trim() == path);
        let is_empty = source.is_some_and(|(_, it)| {
            let words: Vec<_> = it.trim().trim_start_matches('=').split_whitespace().collect();
            matches!(*words, [] | ["null"])
                || words.windows(2).any(|it| matches!(it, ["then" | "else", "null"]))
        });
        if input.0.pointer(&format!("/{}", path.replace('.', "/"))) == Some(&Value::Null)
            && !is_empty
        {
            return Err(format!(
                "the input '{path}' is null; check that its expression finds its variables and joins only text. For an \
                 optional one, let it return \"\" or []"
            ));
        }
        Ok(())
    }
    pub(super) async fn document(&mut self, reference: &Value) -> Result<File, Failure> {
        let file = File::load(self.shared, &self.job.tenant_id, reference).await?;
        self.document_bytes += file.content.len();
        if self.document_bytes > BODY_BYTES_MAX {
            return Err(format!(
                "the documents of a call exceed {BODY_BYTES_MAX} bytes; pass links to them"
            )
            .into());
        }
        Ok(file)
    }
}

/// Executes the jobs of one connector.
pub(super) struct Executor {
    pub(super) shared: Arc<Shared>,
    pub(super) connector: Box<dyn Connector>,
    slots: Slots,
    models: Mutex<LruCache<String, Arc<OnceCell<Arc<Model>>>>>,
}

impl Executor {
    pub(super) fn new(shared: Arc<Shared>, connector: Box<dyn Connector>) -> Self {
        let slots = Slots::new(shared.settings.concurrency.get() as usize);
        Self { shared, connector, slots, models: Mutex::new(LruCache::new(CACHE_ENTRIES_MAX)) }
    }

    /// Drops the models. After a restore of the cluster, a key may name another one.
    pub(super) fn forget_models(&self) {
        self.models.lock().clear();
    }

    pub(super) async fn execute(&self, job: &Job) -> Outcome {
        // First, so that a call is not made whose result cannot be used.
        let expressions = match Expressions::read(&job.custom_headers) {
            Ok(expressions) => expressions,
            Err(message) => return Outcome::incident(message),
        };
        let model = match self.model(job).await {
            Ok(model) => model,
            Err(error) if error.is_transient() => {
                return Outcome::Defer(DEFERRAL_MIN, error.to_string());
            }
            Err(error) => return Outcome::incident(format!("cannot read the model: {error}")),
        };
        let mappings = model.agents.mappings_of(&job.element_id);
        let before = known::reject_unread_credential(&*self.connector, mappings)
            .and_then(|()| Attempts::of(job));
        let before = match before {
            Ok(attempts) => attempts,
            Err(message) => return Outcome::incident(message),
        };
        let grants = model.grants.get(&job.element_id).filter(|_| job.needs_grants());
        let (grants, spellings) = (grants.cloned().unwrap_or_default(), model.spellings.clone());
        let mut call = Call {
            shared: &self.shared,
            job,
            mask: Mask::default(),
            spellings,
            agents: model.agents.clone(),
            step: None,
            attempts: before.clone(),
            document_bytes: 0,
        };
        let decide = |call: &mut Call<'_>, result| {
            let (step, mask, attempts) = (call.step.take(), &call.mask, &mut call.attempts);
            let (is_stored, waits) = (*attempts != before, &mut attempts.waits);
            let decide = || expressions.decide(result, (job.retries, waits), mask);
            let mut outcome = if job.is_ad_hoc() { Step::outcome(step, decide) } else { decide() };
            attempts.is_calling_tool = false;
            if let Outcome::Fail { variables, .. } = &mut outcome
                && (is_stored || *attempts != before || self.connector.is_agent())
            {
                variables.insert(attempts::VARIABLE.to_owned(), serde_json::json!(attempts));
            }
            outcome
        };
        let mut input = match self.input(&mut call, grants) {
            Ok(input) => input,
            Err(message) => return decide(&mut call, Err(message.into())),
        };
        let json = job.variables.get();
        let bytes = json.len() + if json.contains(DOCUMENT_KEY) { BODY_BYTES_MAX } else { 0 };
        let slot =
            self.connector.endpoint(&input).map(|it| self.slots.admit(it, 1 + bytes / SLOT_BYTES));
        if let Some(Err(backoff)) = slot {
            return Outcome::Defer(backoff, "the endpoint has too many calls in flight".to_owned());
        }
        let work = async {
            functions::apply(&mut call, &mut input.0).await?;
            self.connector.execute(&mut call, input).await
        };
        let result = tokio::time::timeout(CALL_TIMEOUT, work).await.unwrap_or_else(|_| {
            Err(Failure::retryable(
                NO_RESPONSE,
                format!("the call timed out after {CALL_TIMEOUT:?}"),
            ))
        });
        decide(&mut call, result)
    }

    fn input(&self, call: &mut Call<'_>, grants: Grants) -> Result<Input, String> {
        let parsed = serde_json::from_str::<serde_json::Map<_, _>>(call.job.variables.get());
        let mut inputs = parsed.map_err(|error| format!("the input cannot be read: {error}"))?;
        call.mask.add_resolved(&call.job.custom_headers, &inputs)?;
        // A process variable fills an input that the model leaves out. It must not steer a call that has secrets.
        if grants.has_secrets() || !call.mask.is_empty() {
            inputs.retain(|name, _| grants.sets(name) || name == "body");
        }
        inputs.remove(attempts::VARIABLE);
        let mut input = Value::Object(inputs);
        for pointer in self.connector.data_inputs() {
            drop(input.pointer_mut(pointer).map(Value::take));
        }
        let (secrets, tenant) = (&self.shared.settings.secrets, &*call.job.tenant_id);
        grants.apply(&mut input, &mut Substitution { secrets, tenant, mask: &mut call.mask })?;
        call.mask.note_identifiers(&input);
        self.connector.resolve(call, Input(input))
    }

    /// An empty model for a job that needs none.
    async fn model(&self, job: &Job) -> Result<Arc<Model>, ApiError> {
        let (is_required, key) = (job.needs_grants(), &job.process_definition_key);
        if !(is_required
            || self.connector.reads_model(job)
            || (self.connector.has_headers() && job.stores_response()))
        {
            return Ok(Arc::default());
        }
        let model = self.models.lock().get_or_insert(key.clone(), Arc::default).clone();
        let api = self.shared.api.retrying(if is_required { Retry::Always } else { Retry::Never });
        let load = async || {
            Ok::<_, ApiError>(Arc::new(Model::read(
                &api.model(key).await?,
                &job.process_definition_id,
            )))
        };
        match model.get_or_try_init(load).await {
            // A plain call also works without the view, or without the permission to read models.
            Err(error)
                if !is_required
                    && (!error.is_transient() || error.detail.contains("--view off")) =>
            {
                Ok(Arc::default())
            }
            other => other.cloned(),
        }
    }
}
