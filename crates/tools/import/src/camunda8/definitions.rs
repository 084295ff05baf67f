//! Reads processes, decisions, forms and other resources. They stay in memory; instances do not.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::{Value, json};
use skep_bpmn::Process;
use skep_rest_model::hierarchy::{DefinitionType, DefinitionVersion};
use skep_terminal::failure::Failure;

use super::api::{Api, Cursor, Read, USER_TASKS};
use super::deployments::{self, File, references};
use super::rows::{
    Decision, DecisionRequirements, Form, Key, ProcessDefinition, ProcessInstance, Resource,
    UserTask,
};
use super::start_timers;
use crate::limits::CAMUNDA8_PAGE_ROWS;
use crate::models::version;
use crate::remote::Selection;
use crate::source::{Item, Notes};

const RESOURCES: &str = "/v2/resources/search";

const UNUSED_FORMS: &str = "the API returns only the versions of forms that a user task or a start event has used; \
    deploy newer ones from their files";

#[derive(Default)]
pub(super) struct Definitions {
    /// By key: the models that Skep can parse.
    pub(super) processes: BTreeMap<Key, Rc<Process>>,
    /// By key: the id and the version.
    pub(super) forms: BTreeMap<Key, (String, u32)>,
    /// By key: what applies to every instance of a process definition.
    pub(super) notes: BTreeMap<Key, Notes>,
    /// Those of all definitions.
    pub(super) warnings: BTreeSet<String>,
    files: Vec<File>,
}

/// Unlike `models::processes`, it rejects a file that declares a wrong encoding, as a new deployment does.
fn parse(content: &[u8], id: &str) -> Option<Process> {
    let processes = skep_bpmn::parse_deployed(&skep_text::xml(content).ok()?).ok()?;
    processes.into_iter().find(|it| *it.id == *id)
}

impl Definitions {
    /// Also returns the deployments to import, in order.
    pub(super) fn read(api: &Api, selection: &Selection) -> Read<(Self, Vec<Item>)> {
        let mut definitions = Self::default();
        definitions.read_processes(api, selection)?;
        definitions.read_decisions(api, selection)?;
        definitions.read_resources(api, selection)?;
        definitions.read_forms(api)?;
        let files = std::mem::take(&mut definitions.files);
        let items = deployments::group(files, &mut definitions);
        Ok((definitions, items))
    }

    /// The model of an instance, or why there is none.
    pub(super) fn process(&self, instance: &ProcessInstance) -> Result<Rc<Process>, String> {
        self.processes.get(&instance.process_definition_key).cloned().ok_or_else(|| {
            format!(
                "version {} of the process '{}' is rejected by Skep, is not selected by --process, or was not \
                 readable when the import began. Check it with `skep lint`, and run the command again",
                instance.process_definition_version, instance.process_definition_id
            )
        })
    }

    /// Adds a file with the content at a path. Returns it, unless the source has none.
    fn add(&mut self, api: &Api, path: &str, mut file: File) -> Read<Option<&mut File>> {
        let Some(reply) = api.find(path)? else {
            self.warnings.insert(format!("the source has no content for {}", file.describe()));
            return Ok(None);
        };
        file.content = reply.body;
        self.files.push(file);
        Ok(self.files.last_mut())
    }

    /// With a selection, only those processes and the ones that they call, whose start events stay closed.
    fn read_processes(&mut self, api: &Api, selection: &Selection) -> Read<()> {
        let rows: Vec<ProcessDefinition> =
            api.search("/v2/process-definitions/search", json!({}))?;
        let mut by_id: BTreeMap<String, Vec<ProcessDefinition>> = BTreeMap::new();
        for row in rows {
            if selection.has_tenant(&row.tenant_id) && row.state != "DELETED" {
                by_id.entry(row.process_definition_id.clone()).or_default().push(row);
            }
        }
        if let Some(id) = selection.process_ids.iter().find(|id| !by_id.contains_key(*id)) {
            let advice =
                "Check --process and --from-tenant, and what the source's credentials may read.";
            return Err(
                Failure::guided(4, format!("the source has no process '{id}'"), advice).into()
            );
        }
        let mut wanted = selection.process_ids.clone();
        if wanted.is_empty() {
            wanted.extend(by_id.keys().cloned());
        }
        if wanted.is_empty() {
            let warning = "the source returns no process; check --from-tenant, and what its credentials may read";
            self.warnings.insert(warning.to_owned());
        }
        while let Some(id) = wanted.pop() {
            let rows = by_id.remove(&id).unwrap_or_default();
            for row in &rows {
                let is_later = |it: &ProcessDefinition| {
                    it.tenant_id == row.tenant_id
                        && it.version > row.version
                        && it.state != "DRAINING"
                };
                let deleted = row.state == "DRAINING";
                let is_selected =
                    selection.process_ids.is_empty() || selection.process_ids.contains(&id);
                let superseded = deleted || !is_selected || rows.iter().any(is_later);
                let own = DefinitionVersion {
                    superseded,
                    deleted,
                    ..version(DefinitionType::Process, &id, row.version)
                };
                let key = row.process_definition_key;
                let file = File::new(key, &row.tenant_id, &row.resource_name, vec![own]);
                let path = format!("/v2/process-definitions/{key}/xml");
                let Some(file) = self.add(api, &path, file)? else { continue };
                let Some(process) = parse(&file.content, &id) else { continue };
                if !superseded {
                    file.versions[0].start_timers = start_timers::read(api, key, &process)?;
                }
                for call in
                    references(&process).into_iter().filter(|it| it.kind == DefinitionType::Process)
                {
                    if call.id.is_none() && !selection.process_ids.is_empty() {
                        self.warnings.insert(format!(
                            "'{}' calls a process by an expression; name those that it may call with --process",
                            call.element_id
                        ));
                    }
                    wanted.extend(call.id);
                }
                self.processes.insert(key, Rc::new(process));
            }
        }
        Ok(())
    }

    fn read_decisions(&mut self, api: &Api, selection: &Selection) -> Read<()> {
        let graphs: Vec<DecisionRequirements> =
            api.search("/v2/decision-requirements/search", json!({}))?;
        let mut decisions: BTreeMap<Key, Vec<DefinitionVersion>> = BTreeMap::new();
        for row in api.search::<Decision>("/v2/decision-definitions/search", json!({}))? {
            let entry = version(DefinitionType::Decision, &row.decision_definition_id, row.version);
            decisions.entry(row.decision_requirements_key).or_default().push(entry);
        }
        for row in graphs.iter().filter(|it| selection.has_tenant(&it.tenant_id)) {
            let (key, id) = (row.decision_requirements_key, &row.decision_requirements_id);
            let mut versions = vec![version(DefinitionType::DecisionRequirements, id, row.version)];
            versions.extend(decisions.remove(&key).unwrap_or_default());
            let file = File::new(key, &row.tenant_id, &row.resource_name, versions);
            self.add(api, &format!("/v2/decision-requirements/{key}/xml"), file)?;
        }
        Ok(())
    }

    fn read_resources(&mut self, api: &Api, selection: &Selection) -> Read<()> {
        if !api.has(RESOURCES)? {
            return Ok(());
        }
        let rows: Vec<Resource> = api.search(RESOURCES, json!({}))?;
        for row in rows.iter().filter(|it| selection.has_tenant(&it.tenant_id)) {
            let own = version(DefinitionType::Resource, &row.resource_id, row.version);
            let file = File::new(row.resource_key, &row.tenant_id, &row.resource_name, vec![own]);
            self.add(api, &format!("/v2/resources/{}/content/binary", row.resource_key), file)?;
        }
        Ok(())
    }

    /// Forms have no search. They are found through start events, the last task of each element, and the open tasks.
    fn read_forms(&mut self, api: &Api) -> Read<()> {
        let (mut paths, mut tasks) = (Vec::new(), BTreeMap::<Key, Key>::new());
        let mut has_task_forms = false;
        for (key, process) in &self.processes {
            for form in references(process).into_iter().filter(|it| it.kind == DefinitionType::Form)
            {
                if form.element_id == *process.id {
                    paths.push(format!("/v2/process-definitions/{key}/form"));
                    continue;
                }
                has_task_forms = true;
                let query = json!({
                    "filter": {"processDefinitionKey": key.to_string(), "elementId": form.element_id},
                    "sort": [{"field": "creationDate", "order": "DESC"}],
                });
                if let Some(page) = Cursor::new(USER_TASKS, query, 1).advance(api)? {
                    let rows: Vec<UserTask> = page.rows(USER_TASKS)?;
                    tasks.extend(rows.iter().map(|it| (it.form_key, it.user_task_key)));
                }
            }
        }
        if has_task_forms {
            let query = json!({"filter": {"state": "CREATED"}});
            let mut cursor = Cursor::new(USER_TASKS, query, CAMUNDA8_PAGE_ROWS);
            while let Some(page) = cursor.advance(api)? {
                let mut rows: Vec<UserTask> = page.rows(USER_TASKS)?;
                rows.retain(|it| self.processes.contains_key(&it.process_definition_key));
                tasks.extend(rows.iter().map(|it| (it.form_key, it.user_task_key)));
            }
        }
        tasks.remove(&Key::NONE);
        paths.extend(tasks.values().map(|key| format!("/v2/user-tasks/{key}/form")));
        for path in paths {
            if let Some(reply) = api.find(&path)? {
                self.add_form(reply.json(&path)?);
            }
        }
        Ok(())
    }

    fn add_form(&mut self, form: Form) {
        // An embedded form has no version.
        let Ok(number @ 1..) = u32::try_from(form.version) else { return };
        if self.forms.insert(form.form_key, (form.form_id.clone(), number)).is_some() {
            return;
        }
        let content = match form.schema {
            Value::String(text) => text,
            object => object.to_string(),
        };
        self.warnings.insert(UNUSED_FORMS.to_owned());
        let own = version(DefinitionType::Form, &form.form_id, number);
        let name = format!("{}.form", form.form_id);
        let file = File::new(form.form_key, &form.tenant_id, &name, vec![own]);
        self.files.push(File { content: content.into_bytes(), ..file });
    }
}
