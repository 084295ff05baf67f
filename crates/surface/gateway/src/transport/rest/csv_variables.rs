//! Variable columns of a CSV export of process instances.

use std::collections::BTreeMap;

use axum::extract::FromRequestParts;
use http::request::Parts;
use serde::Deserialize;
use serde_json::{Map, Value};
use skep_rest_model::Key;
use skep_view::entity::VARIABLES;

use crate::error::Result;
use crate::limits::{CSV_PAGE_ROWS, CSV_PAGE_VALUES, CSV_VARIABLES_MAX};
use crate::service::query::parse_row;
use crate::service::{Scope, validate};
use crate::transport::http::route::LinkedVariables;
use crate::transport::http::{Problem, Query};

const SEARCH: &str = "/v2/process-instances/search";
const INSTANCE_KEY: &str = "processInstanceKey";

type Row = Map<String, Value>;

/// The chosen variables, and their values for the current page.
pub(super) struct VariableColumns {
    names: Vec<String>,
    by_instance: BTreeMap<String, Vec<Variable>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Variable {
    variable_key: Key,
    scope_key: String,
    name: String,
    /// JSON.
    value: String,
    #[serde(default)]
    is_truncated: bool,
}

impl VariableColumns {
    /// The columns that the `variable` parameters of a request name.
    pub(super) async fn of_request(head: &mut Parts) -> Result<Self, Problem> {
        let Query(query) = Query::<Vec<(String, String)>>::from_request_parts(head, &()).await?;
        let linked = head.extensions.get::<LinkedVariables>().map(|it| it.0.clone());
        let given = query.into_iter().filter(|(name, _)| name == "variable").map(|(_, it)| it);
        let mut names = Vec::new();
        for name in given.chain(linked.unwrap_or_default()) {
            validate::name("the name of a variable", &name)?;
            if !names.contains(&name) {
                names.push(name);
            }
            if names.len() > CSV_VARIABLES_MAX {
                return Err(Problem::bad_request(format!(
                    "Expected at most {CSV_VARIABLES_MAX} variable columns, but there are more; export \
                     /v2/variables/search instead"
                )));
            }
        }
        if !names.is_empty() && head.uri.path() != SEARCH {
            return Err(Problem::bad_request(format!(
                "Expected no variable columns in this export: only {SEARCH} has them"
            )));
        }
        Ok(Self { names, by_instance: BTreeMap::new() })
    }

    pub(super) fn headers(&self) -> impl Iterator<Item = String> {
        self.names.iter().map(|name| header(name))
    }

    /// The rows that a page may have.
    pub(super) fn page_rows(&self) -> usize {
        CSV_PAGE_ROWS.min(CSV_PAGE_VALUES / self.names.len().max(1))
    }

    /// Reads the variables of a page.
    pub(super) async fn load(&mut self, scope: &Scope, page: &[Row]) -> Result<()> {
        self.by_instance.clear();
        if self.names.is_empty() || page.is_empty() {
            return Ok(());
        }
        let instances: Vec<&Value> = page.iter().filter_map(|row| row.get(INSTANCE_KEY)).collect();
        for json in scope.root_variables(&instances, &self.names).await? {
            let variable: Variable = parse_row(&json)?;
            self.by_instance.entry(variable.scope_key.clone()).or_default().push(variable);
        }
        Ok(())
    }

    /// Adds its variables to a row of the page. Returns whether one was long, so that the row should be sent at once.
    pub(super) async fn fill(&mut self, scope: &Scope, row: &mut Row) -> Result<bool> {
        let instance = row.get(INSTANCE_KEY).and_then(Value::as_str);
        let variables = instance.and_then(|key| self.by_instance.remove(key)).unwrap_or_default();
        let mut is_long = false;
        for mut variable in variables {
            if variable.is_truncated {
                variable = parse_row(&scope.get(&VARIABLES, variable.variable_key.0).await?)?;
                is_long = true;
            }
            row.insert(header(&variable.name), cell(variable.value));
        }
        Ok(is_long)
    }
}

fn header(name: &str) -> String {
    format!("variables.{name}")
}

/// A string loses its quotes. Other values stay JSON text, so numbers keep all their digits.
fn cell(json: String) -> Value {
    match serde_json::from_str::<Option<String>>(&json) {
        Ok(text) => text.into(),
        Err(_) => json.into(),
    }
}
