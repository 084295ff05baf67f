//! Where an element's input mappings name secrets and functions.
//!
//! A job's input mixes the model's text with process data. A placeholder counts only in the field where the model has it,
//! and only as often, so that data cannot move a secret elsewhere.

use std::collections::BTreeMap;

use serde_json::Value;
use skep_feel::Expression;

use super::{Substitution, placeholders};
use crate::outbound::FUNCTION_KEY;

/// The name under which function calls are counted. No secret has it.
const CALL: &str = "()";

/// By the path of a field: how often it may have each name. The longest matching path decides.
#[derive(Clone, Default)]
pub(crate) struct Grants(BTreeMap<Vec<String>, BTreeMap<String, usize>>);

/// The dotted names in FEEL text, outside its strings.
fn references(source: &str) -> Vec<Vec<String>> {
    let source = source.replace("\\\\", "").replace("\\\"", "");
    let code = source.split('"').step_by(2);
    let words =
        code.flat_map(|it| it.split(|it: char| !it.is_alphanumeric() && !"_.".contains(it)));
    words.filter(|it| !it.is_empty()).map(path_of).collect()
}

fn path_of(dotted: &str) -> Vec<String> {
    dotted.trim().split('.').map(str::to_owned).collect()
}

impl Grants {
    /// From the target and source of each input mapping.
    pub(crate) fn of(mappings: &[(String, String)]) -> Self {
        let mut grants = Self::default();
        for (target, source) in mappings {
            let target = path_of(target);
            let Some(Ok(expression)) = source.trim_start().strip_prefix('=').map(Expression::parse)
            else {
                grants.add(target, source, &[]);
                continue;
            };
            let mut stale: Vec<_> = grants.within(&target).map(|(path, _)| path.clone()).collect();
            for (keys, source) in expression.leaves() {
                let path: Vec<_> =
                    target.iter().cloned().chain(keys.into_iter().map(str::to_owned)).collect();
                stale.retain(|it| *it != path);
                grants.add(path, source, &references(source));
            }
            stale.iter().for_each(|path| drop(grants.0.remove(path)));
        }
        grants
    }

    fn within(
        &self,
        path: &[String],
    ) -> impl Iterator<Item = (&Vec<String>, &BTreeMap<String, usize>)> {
        self.0.range(path.to_vec()..).take_while(move |(it, _)| it.starts_with(path))
    }

    /// The length of the longest prefix of a path that is a field.
    fn field_of(&self, path: &[String]) -> Option<usize> {
        (1..=path.len()).rev().find(|end| self.0.contains_key(&path[..*end]))
    }

    /// A field also gets the names of the earlier fields that it reads, as templates build a URL from other inputs.
    fn add(&mut self, path: Vec<String>, source: &str, references: &[Vec<String>]) {
        let mut counts = BTreeMap::<String, usize>::new();
        let own_key = path.last().map(String::as_str).filter(|it| *it == FUNCTION_KEY);
        let calls = source.matches(FUNCTION_KEY).chain(own_key).map(|_| CALL);
        for name in placeholders(source).map(|it| it.name).chain(calls) {
            *counts.entry(name.to_owned()).or_default() += 1;
        }
        for reference in references {
            // An input, or an entry of an enclosing context.
            for depth in 0..path.len() {
                let read = [&path[..depth], reference].concat();
                let end = self.field_of(&read).filter(|end| *end > depth).unwrap_or(read.len());
                for (name, count) in self.within(&read[..end]).flat_map(|(_, counts)| counts) {
                    let total = counts.entry(name.clone()).or_default();
                    *total = total.saturating_add(*count);
                }
            }
        }
        self.0.insert(path, counts);
    }

    pub(crate) fn has_secrets(&self) -> bool {
        self.0.values().flat_map(BTreeMap::keys).any(|name| name != CALL)
    }

    /// Whether the model sets this input, or a part of it.
    pub(crate) fn sets(&self, input: &str) -> bool {
        self.within(&path_of(input)).next().is_some()
    }

    /// Uses up one occurrence; false if the field does not name it at all.
    fn take(&mut self, path: &[String], name: &str) -> Result<bool, String> {
        let field = &path[..self.field_of(path).unwrap_or(0)];
        let Some(left) = self.0.get_mut(field).and_then(|counts| counts.get_mut(name)) else {
            return Ok(false);
        };
        *left = left.checked_sub(1).ok_or_else(|| {
            format!(
                "the input '{}' has more secret placeholders or function calls than the model spells out; \
                 remove them from the variables that it reads",
                field.join(".")
            )
        })?;
        Ok(true)
    }

    /// Substitutes the granted secrets, and rejects function calls that came with process data.
    pub(crate) fn apply(
        mut self,
        input: &mut Value,
        substitution: &mut Substitution<'_>,
    ) -> Result<(), String> {
        self.visit(input, &mut Vec::new(), substitution)
    }

    fn visit(
        &mut self,
        value: &mut Value,
        path: &mut Vec<String>,
        substitution: &mut Substitution<'_>,
    ) -> Result<(), String> {
        match value {
            Value::String(text) => {
                *text = substitution.apply(text, str::to_owned, |name| self.take(path, name))?
            }
            Value::Array(items) => {
                items.iter_mut().try_for_each(|it| self.visit(it, path, substitution))?
            }
            Value::Object(entries) => {
                for (key, entry) in entries {
                    path.push(key.clone());
                    if key == FUNCTION_KEY && !self.take(path, CALL)? {
                        path.pop();
                        return Err(format!(
                            "the input '{}' has a {FUNCTION_KEY} that the model does not spell out; remove it \
                             from the variables that it reads",
                            path.join(".")
                        ));
                    }
                    self.visit(entry, path, substitution)?;
                    path.pop();
                }
            }
            _ => {}
        }
        Ok(())
    }
}
