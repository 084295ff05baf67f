//! Follows the deployed processes. A request waits for a check that began after it arrived, so it never meets the settings
//! of a replaced version. Concurrent requests share one check.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use futures::{StreamExt, stream};
use serde_json::{Value, json};
use skep_bpmn::connectors::{EMAIL_INBOUND, WEBHOOK, WORKER_NAME, usages};
use skep_rest_model::imports::HoldPage;
use skep_rest_model::search::SearchResult;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use super::listener::routes::{self, Routes, Version};
use super::listener::{Definition, Listener};
use super::mailbox;
use super::webhook::{self, Webhook};
use crate::cluster::api::{Api, ApiError, typed};
use crate::limits::{
    API_BACKOFF_MAX, DISCOVERY_DOWNLOADS, DISCOVERY_INTERVAL, DISCOVERY_PAGE_ROWS, DISCOVERY_PAUSE,
    DISCOVERY_TIMEOUT, MAIL_STATUS_WAIT, POLL_TIMEOUT,
};
use crate::secrets::Mask;
use crate::shared::Shared;

const SEARCH: &str = "/v2/process-definitions/search";

#[derive(Default)]
pub(super) struct Discovery {
    wanted: Notify,
    checked: watch::Sender<Check>,
}

/// The e-mail listeners of all versions in the order of their deployment, each with whether its version is the latest.
pub(super) type MailListeners = Arc<Vec<(Arc<Listener>, bool)>>;

/// The result of the last successful check.
#[derive(Clone, Default)]
pub(super) struct Check {
    began: Option<Instant>,
    pub(super) routes: Arc<Routes>,
    /// The listeners of the latest versions, also those without a route.
    pub(super) latest: Arc<Vec<Arc<Listener>>>,
    pub(super) mail: MailListeners,
}

/// The id of a listener that gets no events, and the cause. The text never has the path, which may be a secret.
/// An e-mail listener always has an entry, which is empty if all is well.
pub(super) fn problem(
    shared: &Shared,
    routes: &Routes,
    listener: &Listener,
) -> Option<(String, String)> {
    if listener.is_email() {
        return Some((listener.element_id.clone(), mailbox::status(shared, listener)));
    }
    let (tenant, mut mask) = (&*listener.definition.tenant_id, Mask::default());
    let mut properties = listener.properties(shared, &mut mask);
    let path = Webhook::read(&mut properties).and_then(|_| webhook::path(&mut properties));
    let cause = match path.map(|path| routes.of_tenant(tenant, &path)) {
        Err(cause) => mask.text(&cause),
        Ok(Some(route)) if route.is_taken_from(&listener.definition) => {
            "another process has its path; change inbound.context, or delete that process"
                .to_owned()
        }
        Ok(_) => return None,
    };
    Some((listener.element_id.clone(), webhook::cannot_listen(&cause)))
}

impl Discovery {
    /// A check that began after this call; `None` while the cluster is unavailable.
    pub(super) async fn check(&self) -> Option<Check> {
        let (arrival, mut checked) = (Some(Instant::now()), self.subscribe());
        self.wanted.notify_one();
        let current = timeout(DISCOVERY_TIMEOUT, checked.wait_for(|it| it.began >= arrival)).await;
        Some(current.ok()?.ok()?.clone())
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Check> {
        self.checked.subscribe()
    }

    /// Why listeners of a process's latest version get no events, by element id.
    pub(super) async fn problems(&self, shared: &Shared, key: &str) -> BTreeMap<String, String> {
        let Check { routes, latest, .. } = self.check().await.unwrap_or_default();
        let mut own = latest.to_vec();
        own.retain(|it| it.definition.process_definition_key == key);
        let logins = async {
            for listener in &own {
                if listener.is_email() {
                    mailbox::checked(shared, listener).await;
                }
            }
        };
        let _ = timeout(MAIL_STATUS_WAIT, logins).await;
        own.iter().filter_map(|it| problem(shared, &routes, it)).collect()
    }

    pub(super) async fn run(&self, shared: &Shared) {
        let (mut known, mut last_error) = (Known::default(), None);
        loop {
            let began = Instant::now();
            if let Err(error) = known.refresh(shared).await {
                if last_error.replace(error.status) != Some(error.status) {
                    tracing::warn!(%error, "inbound connectors cannot read the deployed processes; retrying");
                }
                sleep(API_BACKOFF_MAX).await;
                continue;
            }
            last_error = None;
            self.checked.send_replace(Check { began: Some(began), ..known.check.clone() });
            sleep(DISCOVERY_PAUSE).await;
            let _ = timeout(DISCOVERY_INTERVAL, self.wanted.notified()).await;
        }
    }
}

/// Polls for jobs of an inbound type. There are none, but so the cluster knows that the type is served.
pub(super) async fn announce(api: &Api, connector_type: &str) {
    let request = json!({
        "type": connector_type, "worker": WORKER_NAME, "maxJobsToActivate": 1, "timeout": 1, "tenantFilter": "ASSIGNED",
        "requestTimeout": POLL_TIMEOUT.as_millis(),
    });
    loop {
        let _ = api.post("/v2/jobs/activation", &request).await;
        sleep(API_BACKOFF_MAX).await;
    }
}

#[derive(Default)]
struct Known {
    /// The newest definition and the number of all. Every deployment and deletion changes it.
    fingerprint: Value,
    listed: Option<Instant>,
    /// When the secrets in paths were last read.
    resolved: Option<Instant>,
    listeners: HashMap<Definition, Vec<Arc<Listener>>>,
    holds: Holds,
    check: Check,
}

/// The imported definitions whose start events are closed, by key, each with whether it waits for its resumption.
type Holds = HashMap<String, bool>;

impl Known {
    /// Those of the definitions that have listeners.
    async fn read_holds(&self, api: &Api) -> Result<Holds, ApiError> {
        let listening = || self.listeners.iter().filter(|it| !it.1.is_empty()).map(|it| it.0);
        let keys: HashSet<&str> = listening().map(|it| &*it.process_definition_key).collect();
        let mut holds = Holds::new();
        for tenant_id in listening().map(|it| &it.tenant_id).collect::<HashSet<_>>() {
            let mut request = json!({"tenantId": tenant_id});
            loop {
                let page: HoldPage = match api.post("/v2/imports/definitions", &request).await {
                    // An earlier release has no holds.
                    Err(error) if error.status == 404 => return Ok(holds),
                    response => typed(&response?)?,
                };
                let found = page
                    .items
                    .iter()
                    .map(|it| (it.process_definition_key.to_string(), it.source.is_some()));
                holds.extend(found.filter(|it| keys.contains(&*it.0)));
                let Some(next) = page.next else { break };
                request["after"] = json!(next);
            }
        }
        Ok(holds)
    }

    /// Until the resumption of an import, the events of its processes belong to the source.
    fn open_listeners(&self, definition: &Definition) -> Vec<Arc<Listener>> {
        let hold = self.holds.get(&definition.process_definition_key);
        let is_open =
            |it: &&Arc<Listener>| hold.is_none_or(|waits| !waits && !it.inbound.starts_instance);
        self.listeners[definition].iter().filter(is_open).cloned().collect()
    }

    /// Forgets the definitions with a path whose secret was added, rotated or removed.
    fn forget_moved(&mut self, shared: &Shared) {
        let is_current = |it: &Arc<Listener>| {
            it.is_email()
                || webhook::path(&mut it.properties(shared, &mut Mask::default())).ok() == it.path
        };
        if self.listeners.extract_if(|_, listeners| !listeners.iter().all(is_current)).count() > 0 {
            self.fingerprint = Value::Null;
        }
        self.resolved = Some(Instant::now());
    }

    async fn refresh(&mut self, shared: &Shared) -> Result<(), ApiError> {
        if self.resolved.is_none_or(|it| it.elapsed() >= DISCOVERY_INTERVAL) {
            self.forget_moved(shared);
        }
        let newest = json!({
            "filter": {"state": "ACTIVE"}, "sort": [{"field": "processDefinitionKey", "order": "DESC"}], "page": {"limit": 1},
        });
        let fingerprint = shared.api.post(SEARCH, &newest).await?;
        // A capped count hides deletions.
        let is_exact = !typed::<SearchResult>(&fingerprint)?.page.has_more_total_items;
        if fingerprint == self.fingerprint
            && (is_exact || self.listed.is_some_and(|it| it.elapsed() < DISCOVERY_INTERVAL))
            && (self.holds.is_empty() || self.read_holds(&shared.api).await? == self.holds)
        {
            return Ok(());
        }
        let active = list(&shared.api, "ACTIVE").await?;
        if active.is_empty() {
            tracing::info!(
                "the connectors see no deployed process; if there is one, check their permissions and tenants"
            );
        }
        let latest: HashMap<_, _> =
            active.iter().map(|it| ((&it.tenant_id, &it.process_definition_id), it)).collect();
        let latest: HashSet<&Definition> = latest.into_values().collect();
        // A deleted definition drains while it has instances.
        let mut all = [list(&shared.api, "DRAINING").await?, active.clone()].concat();
        all.sort_by_cached_key(|it| it.process_definition_key.parse::<u64>().ok());
        let unknown = all.iter().filter(|it| !self.listeners.contains_key(it));
        let downloads: Vec<_> = unknown.map(|it| load(shared, it, latest.contains(it))).collect();
        let mut downloads = stream::iter(downloads).buffer_unordered(DISCOVERY_DOWNLOADS);
        while let Some(loaded) = downloads.next().await {
            self.listeners.extend([loaded?]);
        }
        let existing: HashSet<_> = all.iter().collect();
        self.listeners.retain(|definition, _| existing.contains(definition));
        self.holds = self.read_holds(&shared.api).await?;
        let open: HashMap<_, _> = all.iter().map(|it| (it, self.open_listeners(it))).collect();
        self.check.latest = Arc::new(latest.iter().flat_map(|it| &open[it]).cloned().collect());
        let mail = all.iter().flat_map(|it| &open[it]).filter(|it| it.is_email());
        self.check.mail =
            Arc::new(mail.map(|it| (it.clone(), latest.contains(&it.definition))).collect());
        let version = |definition| Version {
            definition,
            is_latest: latest.contains(definition),
            listeners: &open[definition],
        };
        self.check.routes = Arc::new(routes::build(all.iter().map(version)));
        (self.fingerprint, self.listed) = (fingerprint, Some(Instant::now()));
        Ok(())
    }
}

/// In the order of their keys.
async fn list(api: &Api, state: &str) -> Result<Vec<Definition>, ApiError> {
    let (mut all, mut after) = (Vec::new(), None::<String>);
    loop {
        let page = json!({"limit": DISCOVERY_PAGE_ROWS, "after": after});
        let request = json!({"filter": {"state": state}, "sort": [{"field": "processDefinitionKey"}], "page": page});
        let found: SearchResult = typed(&api.post(SEARCH, &request).await?)?;
        if found.items.is_empty() {
            return Ok(all);
        }
        all.extend(typed::<Vec<Definition>>(&found.items.into())?);
        after = found.page.end_cursor;
    }
}

async fn load(
    shared: &Shared,
    definition: &Definition,
    is_latest: bool,
) -> Result<(Definition, Vec<Arc<Listener>>), ApiError> {
    let xml = shared.api.model(&definition.process_definition_key).await?;
    let (tenant, process) = (&*definition.tenant_id, &*definition.process_definition_id);
    let usages = if xml.contains("inbound.type") { usages(&xml) } else { Vec::new() };
    let mut listeners = Vec::new();
    for usage in usages.into_iter().filter(|it| it.process_id == process) {
        let (element_id, Some(inbound)) = (usage.place.element_id, usage.inbound) else { continue };
        let (definition, health) = (definition.clone(), watch::Sender::default());
        let mut listener = Listener {
            definition,
            element_id,
            path: None,
            inbound,
            health,
            credential: None.into(),
        };
        let (what, cause) = match usage.connector_type.as_str() {
            WEBHOOK => {
                let mask = &mut Mask::default();
                let mut properties = listener.properties(shared, mask);
                let path = webhook::path(&mut properties);
                let error = path.clone().and_then(|_| Webhook::read(&mut properties)).err();
                listener.path = path.ok();
                ("a webhook", error.map(|it| mask.text(&it)))
            }
            EMAIL_INBOUND => {
                mailbox::credential::refresh(&shared.api, &[&listener]).await;
                ("an e-mail listener", mailbox::misconfiguration(shared, &listener))
            }
            _ => continue,
        };
        if let Some(cause) = cause.filter(|_| is_latest) {
            let element = &listener.element_id;
            tracing::warn!(tenant, process, element, cause, "{what} is misconfigured");
        }
        listeners.push(Arc::new(listener));
    }
    Ok((definition.clone(), listeners))
}
