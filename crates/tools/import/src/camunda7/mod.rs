//! A [`Source`] that reads Camunda 7 or Operaton through its REST API, and changes nothing there.
//!
//! `catalog` matches the source's definitions with converted models. `roots` lists the root instances, `snapshot` reads
//! a batch of them, and `convert` translates each into the import format. Memory holds the definitions and one batch.

mod api;
mod catalog;
mod convert;
mod facts;
mod identity;
mod instance_ids;
mod java;
mod mapping;
mod models;
mod roots;
mod rows;
mod snapshot;
#[cfg(test)]
mod tests;
mod timers;

use std::collections::{BTreeSet, VecDeque};
use std::path::PathBuf;
use std::time::Duration;

use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use self::api::{Api, Fault, Read};
use self::catalog::{Catalog, tenant_of};
pub use self::identity::import_camunda7_identity;
use self::mapping::Mappings;
pub use self::mapping::VariableMapping;
use self::models::Models;
use self::roots::Roots;
use self::rows::{ProcessDefinition, ProcessInstance};
use self::snapshot::{Reader, Snapshots};
use crate::cluster::{Cluster, stored_tenant};
use crate::limits::{CAMUNDA7_BATCH_INSTANCES, CAMUNDA7_REREADS_MAX, IMPORT_PAUSE_MIN};
use crate::remote::Selection;
use crate::source::{Item, Source};

/// What becomes of bytes, files, and the serialized Java objects that have no standard JSON form.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BinaryVariables {
    /// Their instances are blocked.
    #[default]
    Block,
    /// They become Base64 text, with a warning.
    Base64,
    /// They are left out, with a warning.
    Omit,
}

/// How Camunda 7 is read.
#[derive(Clone, Debug, Default)]
pub struct Camunda7Options {
    /// See [`Source::name`].
    pub name: String,
    /// The instances to read.
    pub selection: Selection,
    /// The folder of the converted models. Without one, they are deployed in the cluster.
    pub models: Option<PathBuf>,
    /// The tenant in the cluster of what has none in the source.
    pub tenant_id: Option<String>,
    /// See [`BinaryVariables`].
    pub binary_variables: BinaryVariables,
    /// They take precedence over `binary_variables`.
    pub mappings: Vec<VariableMapping>,
}

/// How variables are converted.
struct Values {
    binary_variables: BinaryVariables,
    mappings: Mappings,
}

/// One pass over the definitions and running instances of Camunda 7 or Operaton.
pub struct Camunda7Source {
    api: Api,
    options: Camunda7Options,
    values: Values,
    catalog: Catalog,
    roots: Roots,
    /// Root instances that are yet to be read.
    listed: VecDeque<ProcessInstance>,
    items: VecDeque<Item>,
}

impl Camunda7Source {
    /// Reads the definitions at this URL, which ends with `/engine-rest`, and matches them with converted models.
    ///
    /// # Errors
    /// When the source, the folder or the cluster's definitions cannot be read.
    pub fn open(
        server: Server,
        timeout: Duration,
        cluster: &Cluster,
        options: Camunda7Options,
    ) -> Result<Self, Failure> {
        let (folder, own_tenant) = (options.models.clone(), options.tenant_id.clone());
        Self::over(Api::new(server, timeout), options, |tenants| {
            if let Some(folder) = &folder {
                return Models::of_folder(folder, tenants);
            }
            let mut models = Models { are_deployed: true, ..Models::default() };
            let accessible = cluster.tenants(own_tenant.as_deref())?;
            for source_tenant in tenants {
                let own = own_tenant.as_deref().filter(|_| source_tenant.is_empty());
                let tenant_id = stored_tenant(own.unwrap_or(source_tenant));
                if accessible.contains(&tenant_id) {
                    models.add_deployed(cluster, source_tenant, &tenant_id)?;
                }
            }
            Ok(models)
        })
    }

    /// `models` gets the tenants that have definitions.
    fn over(
        api: Api,
        options: Camunda7Options,
        models: impl FnOnce(&BTreeSet<String>) -> Result<Models, Failure>,
    ) -> Result<Self, Failure> {
        let selection = &options.selection;
        let mappings = Mappings::new(&options.mappings).map_err(Failure::Usage)?;
        let values = Values { binary_variables: options.binary_variables, mappings };
        let roots = Roots::new(&api, &selection.process_ids)?;
        let mut rows = api.list::<ProcessDefinition>("/process-definition", None)?;
        let models = models(&rows.iter().map(|it| tenant_of(it).to_owned()).collect())?;
        rows.retain(|it| selection.has_tenant(tenant_of(it)));
        let is_unknown = |id: &&String| rows.iter().all(|it| it.key != **id);
        if let Some(id) = selection.process_ids.iter().find(is_unknown) {
            return Err(Failure::Usage(format!("the source has no process '{id}'")));
        }
        if rows.is_empty() {
            let advice =
                "Check --from-tenant, and that the source's user may read its process definitions.";
            return Err(Failure::guided(4, "the source lists no process".to_owned(), advice));
        }
        let mut catalog = Catalog::load(&api, &rows, &models, &selection.process_ids)?;
        let items = std::mem::take(&mut catalog.deployments).into();
        Ok(Self { api, options, values, catalog, roots, listed: VecDeque::new(), items })
    }

    /// What concerns definitions: latest versions without a converted model, and the schedules of start events.
    #[must_use]
    pub fn notes(&self) -> &[String] {
        &self.catalog.notes
    }

    fn snapshots(&self, ids: &[String]) -> Read<Snapshots> {
        Reader { api: &self.api, catalog: &self.catalog, values: &self.values }.hierarchies(ids)
    }

    /// Queues a hierarchy after the deployments that it needs. One that has ended is skipped.
    fn queue(&mut self, id: &str, snapshots: &Snapshots) -> Read<()> {
        if snapshots.contains_key(id) {
            let (mut instance, used) =
                convert::hierarchy(id, snapshots, &self.catalog, &self.values)?;
            let is_changed =
                |name: &str| self.values.mappings.has(name) || instance.altered.contains(name);
            let keys = instance.hierarchy.elements.iter().map(|it| &it.key);
            for snapshot in keys.filter_map(|key| snapshots.get(key)?.as_ref().ok()) {
                let model = &self.catalog.definition(&snapshot.instance.definition_id)?.model;
                let facts = facts::of(snapshot, model, &self.catalog, &is_changed);
                instance.facts.insert(snapshot.instance.id.clone(), facts);
            }
            self.items.extend(used.iter().filter_map(|id| self.catalog.on_demand.remove(id)));
            self.items.push_back(Item::Instance(instance));
        }
        Ok(())
    }

    fn read_batch(&mut self, batch: Vec<ProcessInstance>) -> Result<(), Failure> {
        let ids: Vec<String> = batch.iter().map(|it| it.id.clone()).collect();
        let shared = match self.snapshots(&ids) {
            Ok(snapshots) => Some(snapshots),
            Err(Fault::Fatal(failure)) => return Err(failure),
            // One of them may be the cause, so each is read alone.
            Err(_) => None,
        };
        for root in batch {
            let mut outcome = match &shared {
                Some(snapshots) => self.queue(&root.id, snapshots),
                None => Err(Fault::Changed(String::new())),
            };
            for attempt in 0..CAMUNDA7_REREADS_MAX {
                if !matches!(outcome, Err(Fault::Changed(_))) {
                    break;
                }
                self.api.remote.pause(IMPORT_PAUSE_MIN * attempt);
                let alone = self.snapshots(std::slice::from_ref(&root.id));
                outcome = alone.and_then(|snapshots| self.queue(&root.id, &snapshots));
            }
            let reason = match outcome {
                Ok(()) => continue,
                Err(Fault::Fatal(failure)) => return Err(failure),
                Err(Fault::Blocked(reason)) => reason,
                Err(Fault::Changed(cause)) => format!(
                    "{cause}. If it is still running, stop the source's workers and job executor, and run the \
                     command again"
                ),
            };
            let tenant_id = root.tenant_id.unwrap_or_default();
            self.items.push_back(Item::Blocked { tenant_id, key: root.id, reason });
        }
        Ok(())
    }
}

impl Source for Camunda7Source {
    fn name(&self) -> &str {
        &self.options.name
    }

    fn read(&mut self) -> Result<Option<Item>, Failure> {
        while self.items.is_empty() {
            if self.listed.is_empty() {
                let Some(page) = self.roots.next_page(&self.api)? else { return Ok(None) };
                let selection = &self.options.selection;
                self.listed.extend(page.into_iter().filter(|it| {
                    selection.has_tenant(it.tenant_id.as_deref().unwrap_or_default())
                }));
                continue;
            }
            let count = self.listed.len().min(CAMUNDA7_BATCH_INSTANCES);
            let batch = self.listed.drain(..count).collect();
            self.read_batch(batch)?;
        }
        Ok(self.items.pop_front())
    }

    fn progress(&self) -> Option<f64> {
        Some(self.roots.progress(self.listed.len() + self.items.len()))
    }

    fn is_partial(&self) -> bool {
        let selection = &self.options.selection;
        !selection.process_ids.is_empty() || !selection.tenant_ids.is_empty()
    }

    fn run_warnings(&self) -> Vec<String> {
        self.values
            .mappings
            .unused()
            .map(|name| format!("--map-variable names '{name}', which no instance has"))
            .collect()
    }
}
