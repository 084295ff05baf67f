//! Rejects the inputs that a connector does not read. A misspelled limit or filter would otherwise have no effect.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Descriptor;
use super::input::{Input, invalid};
use crate::declaration::{self, Group};

/// Groups of inputs, each with the names in it; spaces separate them. A name covers all that is below it.
///
/// A segment of a path may have alternatives, as in `http|sse`, or start with `*`, which matches any text.
pub(crate) type Names = &'static [(&'static str, &'static str)];

/// The inputs of a connector, as the segments of their paths. It says nothing of variables without a group.
pub(crate) struct Known(Vec<Vec<&'static str>>);

fn is_match(segment: &str, name: &str) -> bool {
    match segment.strip_prefix('*') {
        Some(suffix) => name.ends_with(suffix),
        None => segment.split('|').any(|it| it == name),
    }
}

/// How many segments of a path match.
fn depth(input: &[&str], path: &[&str]) -> usize {
    input.iter().zip(path).take_while(|(segment, name)| is_match(segment, name)).count()
}

/// Rejects a reusable credential that neither the connector nor another mapping reads: the call would go without it.
pub(crate) fn reject_unread_credential(
    connector: &Descriptor,
    mappings: &[(String, String)],
) -> Result<(), String> {
    let is_unread = |(target, source): &&(String, String)| {
        let name = target.trim();
        let endings = ["credential", "authenticationconfiguration", "accountconfiguration"];
        endings.iter().any(|it| name.to_lowercase().ends_with(it))
            && source.contains("camunda.vars.")
            && !name.contains('.')
            && !connector.inputs().contains(&name)
            // An agent may map one for its tools.
            && !connector.is_agent
            && mappings.iter().all(|(other, source)| other == target || !source.contains(name))
    };
    mappings.iter().find(is_unread).map_or(Ok(()), |(target, _)| {
        Err(format!(
            "this connector does not support the reusable credential in the input '{target}'; map its members to the \
             connector's own inputs"
        ))
    })
}

/// Whether the input at a path belongs to another alternative than the chosen one. Templates leave those behind.
pub(crate) type IsLeftover<'a> = &'a dyn Fn(&[&str]) -> bool;

impl Known {
    /// The declared settings, and further names that models may use.
    pub(crate) fn new(settings: &[Group], aliases: &[Names]) -> Self {
        let mut inputs = Vec::from_iter(declaration::paths(settings));
        for &(group, names) in aliases.iter().copied().flatten() {
            for name in names.split_whitespace() {
                inputs.push(group.split('.').chain(name.split('.')).collect());
            }
        }
        Self(inputs)
    }

    /// Checks the input of a job. Null and empty text are absent.
    pub(crate) fn check_input(
        &self,
        input: &Input,
        is_leftover: IsLeftover<'_>,
    ) -> Result<(), String> {
        self.visit(&input.0, &mut Vec::new(), is_leftover)
    }

    /// Checks the sources of a model's input mappings, by target.
    pub(crate) fn check_mappings(
        &self,
        mappings: &BTreeMap<String, String>,
        is_leftover: IsLeftover<'_>,
    ) -> Result<(), String> {
        for (target, _) in mappings.iter().filter(|it| !it.1.trim().is_empty()) {
            let path: Vec<_> = target.trim().split('.').collect();
            if !is_leftover(&path) {
                self.is_input(&path)?;
            }
        }
        Ok(())
    }

    fn visit<'a>(
        &self,
        value: &'a Value,
        path: &mut Vec<&'a str>,
        is_leftover: IsLeftover<'_>,
    ) -> Result<(), String> {
        match (value, self.is_input(path)) {
            _ if is_leftover(path) => Ok(()),
            (_, Ok(true)) | (Value::Null, _) => Ok(()),
            (Value::String(text), _) if text.is_empty() => Ok(()),
            (Value::Object(members), _) => {
                for (name, member) in members {
                    path.push(name);
                    self.visit(member, path, is_leftover)?;
                    path.pop();
                }
                Ok(())
            }
            (_, Ok(false)) => Err(invalid(&path.join("."), "a context")),
            (_, Err(error)) => Err(error),
        }
    }

    /// False for a group of inputs, and an error for an unknown name in a group.
    fn is_input(&self, path: &[&str]) -> Result<bool, String> {
        if self.0.iter().any(|it| depth(it, path) == it.len()) {
            return Ok(true);
        }
        let known = self.0.iter().map(|it| depth(it, path)).max().unwrap_or(0);
        if known == path.len() || known == 0 {
            return Ok(known < path.len());
        }
        let nearest = self.0.iter().filter(|it| depth(it, path) == known);
        let names: BTreeSet<&str> =
            nearest.flat_map(|it| it[known].split('|')).filter(|it| !it.starts_with('*')).collect();
        Err(format!(
            "the input '{}' is not supported; correct or remove it: '{}' has {}",
            path.join("."),
            path[..known].join("."),
            Vec::from_iter(names).join(", ")
        ))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const NAMES: Names = &[("data", "type limits.max"), ("data.http|sse", "url *Login.key")];

    #[test]
    fn only_an_unknown_input_with_a_value_is_rejected() {
        let check = |data: Value| {
            Known::new(&[], &[NAMES])
                .check_input(&Input(json!({"data": data, "other": {"a": 1}})), &|_| false)
        };
        let valid = json!({
            "type": {"any": 1}, "sse": {"url": "u", "myLogin": {"key": "k"}}, "old": {"a": null, "b": ""},
        });
        assert_eq!(check(valid), Ok(()));
        for (data, part) in [
            (json!({"limits": {"maxx": 1}}), "'data.limits.maxx' is not supported"),
            (json!({"limit": {"max": false}}), "'data' has http, limits, sse, type"),
            (json!({"limits.max": 1}), "not supported"),
            (json!({"allowed": []}), "'data.allowed'"),
            (json!({"limits": 1}), "'data.limits' has to be a context"),
            (json!("text"), "'data' has to be a context"),
        ] {
            let error = check(data).unwrap_err();
            assert!(error.contains(part), "{error}");
        }
    }

    #[test]
    fn a_credential_has_to_be_read() {
        let check = |mappings: &[(&str, &str)]| {
            let mappings =
                mappings.iter().map(|(target, source)| (target.to_string(), source.to_string()));
            reject_unread_credential(
                &Descriptor::new("email", declaration::email::SETTINGS),
                &mappings.collect::<Vec<_>>(),
            )
            .is_ok()
        };
        let credential = ("mailCredential", "=camunda.vars.env.MAIL");
        assert!(!check(&[credential]));
        assert!(check(&[credential, ("data.password", "=mailCredential.password")]));
        assert!(check(&[("mailCredential", "")]));
    }

    #[test]
    fn a_mapping_may_set_a_group_or_a_helper() {
        let is_valid = |(target, source): (&str, &str)| {
            Known::new(&[], &[NAMES])
                .check_mappings(&[(target.to_owned(), source.to_owned())].into(), &|_| false)
                .is_ok()
        };
        let mappings = [("data.limits", "=a"), ("helper", "1"), ("data.a", ""), ("data.a", "=a")];
        assert_eq!(mappings.map(is_valid), [true, true, true, false]);
    }
}
