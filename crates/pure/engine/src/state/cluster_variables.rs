//! Cluster variables, and the FEEL value `camunda` that is derived from them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use prost::Message;
use skep_feel::{Context, Value};
use skep_protocol::{ClusterVariableRecord, tenant_or_default};

use super::State;
use crate::limits::CLUSTER_VARIABLE_TENANTS_CACHED;
use crate::value::secret_mask::mask_all;

/// The FEEL variable that has the cluster variables.
pub(crate) const CLUSTER_VARIABLES_ROOT: &str = skep_bpmn::secrets::ROOT;

/// Whether a FEEL variable holds all cluster variables. Incidents and decision records must not copy it: their readers
/// may lack the permission.
pub(crate) fn is_cluster_variables(name: &str, value: &Value) -> bool {
    name == CLUSTER_VARIABLES_ROOT && value.as_context().is_some_and(|it| it.contains_key("vars"))
}

/// Derived on demand, and never stored.
#[derive(Default)]
pub(super) struct Cache {
    /// By whether secret references are masked.
    global: BTreeMap<bool, Context>,
    roots: BTreeMap<(Option<String>, bool), Option<Value>>,
    /// The secrets that the variables of all scopes name.
    secret_names: Option<Arc<BTreeSet<String>>>,
    /// Count and bytes.
    totals: Option<(usize, usize)>,
}

fn key_of(record: &ClusterVariableRecord) -> (String, String) {
    (record.tenant_id.clone(), record.name.clone())
}

fn context<const N: usize>(entries: [(&str, Context); N]) -> Context {
    entries.into_iter().map(|(name, value)| (Arc::from(name), value.into())).collect()
}

impl State {
    /// The stored variable with the scope and name of this one.
    pub(crate) fn cluster_variable(
        &self,
        like: &ClusterVariableRecord,
    ) -> Option<ClusterVariableRecord> {
        self.cluster_variables.get(&key_of(like))
    }

    pub(crate) fn put_cluster_variable(&mut self, record: &ClusterVariableRecord) {
        self.replace_cluster_variable(record, Some(record));
    }

    pub(crate) fn remove_cluster_variable(&mut self, record: &ClusterVariableRecord) {
        self.replace_cluster_variable(record, None);
    }

    fn replace_cluster_variable(
        &mut self,
        like: &ClusterVariableRecord,
        new: Option<&ClusterVariableRecord>,
    ) {
        let old = self.cluster_variable(like);
        if old.is_some() {
            self.cluster_variables.remove(&key_of(like));
        }
        if let Some(new) = new {
            self.cluster_variables.insert(key_of(like), new.clone());
        }
        // The cache is derived from `scan_cluster_variables`, which skips connector state.
        if like.is_connector_state() {
            return;
        }
        let size =
            |it: Option<&ClusterVariableRecord>| it.map_or((0, 0), |it| (1, it.encoded_len()));
        let (added, removed) = (size(new), size(old.as_ref()));
        let totals = self.caches.cluster_variables.take().totals;
        self.caches.cluster_variables.get_mut().totals =
            totals.map(|(count, bytes)| (count + added.0 - removed.0, bytes + added.1 - removed.1));
    }

    /// Visits the variables from a key on. It seeks past the connector state, which has no limit.
    pub(crate) fn scan_cluster_variables(
        &self,
        first: (String, String),
        mut visit: impl FnMut(&(String, String), &ClusterVariableRecord) -> ControlFlow<()>,
    ) {
        let mut next = Some(first);
        while let Some(first) = next.take() {
            self.cluster_variables.scan(&first, None, &mut |key, record| {
                if record.is_connector_state() {
                    next = Some((format!("{}\0", record.tenant_id), String::new()));
                    return ControlFlow::Break(());
                }
                visit(key, record)
            });
        }
    }

    /// Visits the variables of all scopes.
    pub(crate) fn each_cluster_variable(&self, mut visit: impl FnMut(&ClusterVariableRecord)) {
        self.scan_cluster_variables(Default::default(), |_, record| {
            visit(record);
            ControlFlow::Continue(())
        });
    }

    /// The number of cluster variables, and their bytes.
    pub(crate) fn cluster_variable_totals(&self) -> (usize, usize) {
        *self.caches.cluster_variables.borrow_mut().totals.get_or_insert_with(|| {
            let (mut count, mut bytes) = (0, 0);
            self.each_cluster_variable(|record| {
                count += 1;
                bytes += record.encoded_len();
            });
            (count, bytes)
        })
    }

    /// The value of a name that no variable has: only `camunda` has one, and only if a cluster variable is visible.
    /// Without a tenant, only global ones are.
    pub(crate) fn cluster_value(
        &self,
        name: &str,
        tenant_id: impl FnOnce() -> Option<String>,
    ) -> Option<Value> {
        if name != CLUSTER_VARIABLES_ROOT {
            return None;
        }
        self.cluster_root(tenant_id(), false)
    }

    /// `camunda.vars` with masks in place of secret references, and the names of the secrets; `None` if there are none.
    pub(crate) fn masked_cluster_variables(
        &self,
        tenant_id: impl FnOnce() -> Option<String>,
    ) -> Option<(Value, Arc<BTreeSet<String>>)> {
        let collect = || {
            let mut names = BTreeSet::new();
            self.each_cluster_variable(|record| {
                if record.has_secret_references {
                    mask_all(&record.value, &mut names);
                }
            });
            Arc::new(names)
        };
        let names = Arc::clone(
            self.caches.cluster_variables.borrow_mut().secret_names.get_or_insert_with(collect),
        );
        if names.is_empty() {
            return None;
        }
        Some((self.cluster_root(tenant_id(), true)?.as_context()?.get("vars")?, names))
    }

    fn cluster_root(&self, tenant_id: Option<String>, is_masked: bool) -> Option<Value> {
        let id = (tenant_id, is_masked);
        let mut cache = self.caches.cluster_variables.borrow_mut();
        if let Some(root) = cache.roots.get(&id) {
            return root.clone();
        }
        let scope = |tenant_id: &str| self.cluster_scope(tenant_id, is_masked);
        let global = cache.global.entry(is_masked).or_insert_with(|| scope("")).clone();
        let own = id.0.as_deref().map_or_else(Context::empty, |id| scope(tenant_or_default(id)));
        let env = if own.is_empty() {
            global.clone()
        } else {
            let inherited = global.entries().iter().filter(|(name, _)| !own.contains_key(name));
            inherited.chain(own.entries()).cloned().collect()
        };
        let root = (!env.is_empty()).then(|| {
            context([("vars", context([("cluster", global), ("tenant", own), ("env", env)]))])
                .into()
        });
        if cache.roots.len() >= CLUSTER_VARIABLE_TENANTS_CACHED {
            cache.roots.pop_last();
        }
        cache.roots.entry(id).or_insert(root).clone()
    }

    fn cluster_scope(&self, tenant_id: &str, is_masked: bool) -> Context {
        let mut entries = Vec::new();
        self.scan_cluster_variables((tenant_id.to_owned(), String::new()), |_, record| {
            if record.tenant_id != tenant_id {
                return ControlFlow::Break(());
            }
            let bytes = if is_masked && record.has_secret_references {
                mask_all(&record.value, &mut BTreeSet::new()).into()
            } else {
                record.value.clone()
            };
            let value = Value::from_msgpack_shared(bytes).unwrap_or(Value::Null);
            entries.push((Arc::from(&*record.name), value));
            ControlFlow::Continue(())
        });
        entries.into()
    }
}
