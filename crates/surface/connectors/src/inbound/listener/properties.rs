//! The properties of a listener. All are the model's own text, so each may name secrets.

use serde_json::Value;
use skep_bpmn::connectors::Inbound;

use crate::data::feel::Feel;
use crate::data::media;
use crate::secrets::{Mask, Substitution};

pub(crate) struct Properties<'a> {
    pub(crate) inbound: &'a Inbound,
    /// `None` leaves the placeholders.
    secrets: Option<Substitution<'a>>,
}

/// A text, or the result of an expression without variables.
pub(crate) fn constant(name: &'static str, text: &str) -> Result<Value, String> {
    if !text.starts_with('=') {
        return Ok(text.into());
    }
    match Feel::evaluate_constant(name, text)? {
        Some(Value::Null) => {
            Err(format!("{name} is null; it cannot read variables, and text needs quotes"))
        }
        value => Ok(value.unwrap_or_else(|| "".into())),
    }
}

impl<'a> Properties<'a> {
    pub(crate) fn new(inbound: &'a Inbound, secrets: Option<Substitution<'a>>) -> Self {
        Self { inbound, secrets }
    }

    fn raw(&self, name: &str) -> &'a str {
        self.inbound.properties.get(name).map_or("", |it| it.trim())
    }

    fn substitute(&mut self, text: &str) -> Result<String, String> {
        self.secrets.as_mut().map_or_else(|| Ok(text.to_owned()), |it| it.apply_to_model(text))
    }

    /// Resolves the secret references with these names in the value of a cluster variable.
    pub(crate) fn resolve_references(
        &mut self,
        text: &str,
        names: &[&str],
    ) -> Result<String, String> {
        let secrets = self.secrets.as_mut();
        secrets.map_or_else(|| Ok(text.to_owned()), |it| it.apply_to_variable(text, names))
    }

    /// `None` if it is absent or empty.
    pub(crate) fn text(&mut self, name: &'static str) -> Result<Option<String>, String> {
        let text = media::plain(&constant(name, self.raw(name))?);
        Ok(Some(self.substitute(&text)?).filter(|it| !it.is_empty()))
    }

    pub(crate) fn required(&mut self, name: &'static str) -> Result<String, String> {
        self.text(name)?.ok_or_else(|| missing(name))
    }

    /// Like [`Self::required`], but a secret in it is not masked: an event may have the same text as data.
    pub(crate) fn identifier(&self, name: &'static str) -> Result<String, String> {
        let mask = &mut Mask::default();
        let secrets = self.secrets.as_ref().map(|it| Substitution {
            secrets: it.secrets,
            tenant: it.tenant,
            mask,
        });
        Properties::new(self.inbound, secrets).required(name)
    }

    /// Credentials without the property that enables them would leave the webhook open.
    pub(crate) fn require_selector(
        &mut self,
        selector: &'static str,
        prefix: &str,
    ) -> Result<(), String> {
        let set = self
            .inbound
            .properties
            .iter()
            .find(|(name, it)| name.starts_with(prefix) && !it.trim().is_empty());
        match (set, self.text(selector)?) {
            (Some((name, _)), None) => {
                Err(format!("{name} has no effect without {selector}; set that too"))
            }
            _ => Ok(()),
        }
    }

    /// One of these values, in any letter case; the first by default.
    pub(crate) fn choice(
        &mut self,
        name: &'static str,
        values: &[&'static str],
    ) -> Result<&'static str, String> {
        let text = self.text(name)?;
        let chosen = values
            .iter()
            .find(|value| text.as_ref().is_none_or(|it| it.eq_ignore_ascii_case(value)));
        chosen.copied().ok_or_else(|| format!("{name} has to be one of {}", values.join(", ")))
    }

    pub(crate) fn flag(&mut self, name: &'static str) -> Result<bool, String> {
        Ok(self.choice(name, &["false", "true"])? == "true")
    }

    /// A FEEL list, or text with commas.
    pub(crate) fn list(&mut self, name: &'static str) -> Result<Vec<String>, String> {
        let items = match constant(name, self.raw(name))? {
            Value::String(text) => serde_json::from_str(&text)
                .unwrap_or_else(|_| text.split(',').map(|it| it.trim().to_owned()).collect()),
            other => media::items(&other).iter().map(media::plain).collect::<Vec<_>>(),
        };
        items.iter().filter(|it| !it.is_empty()).map(|it| self.substitute(it)).collect()
    }

    /// The first of these properties that is set. Later names are those of older templates.
    pub(crate) fn expression(&mut self, names: &[&'static str]) -> Result<Option<Feel>, String> {
        let Some(name) = names.iter().find(|it| !self.raw(it).is_empty()) else { return Ok(None) };
        // A syntax error quotes a part of the text, so it has to come from the text without secrets.
        let parsed = Feel::parse(name, self.raw(name))?;
        let source = self.raw(name);
        let has_secrets = source.contains("{{") || source.contains("\"secrets.");
        let Some(secrets) = self.secrets.as_mut().filter(|_| has_secrets) else {
            return Ok(parsed);
        };
        let text = secrets.apply_to_expression(source)?;
        Feel::parse(name, &text).map_err(|_| format!("{name} needs its secrets inside quotes"))
    }
}

pub(crate) fn missing(name: &str) -> String {
    format!("the property {name} is missing")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::secrets::Secrets;

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn a_reference_reads_the_store_of_the_cluster() {
        let environment = map(&[("SECRET_red__KEY", "own"), ("C_red__KEY", "shared")]);
        let cluster = skep_secrets::Secrets::of_cluster("C_", &environment);
        let secrets = Secrets::of_environment(&environment).with_cluster(cluster);
        let properties = map(&[
            ("both", r#"="{{secrets.KEY}} " + camunda.secrets.KEY"#),
            ("missing", "=camunda.secrets.OTHER"),
            ("transformed", "=upper case(camunda.secrets.KEY)"),
        ]);
        let inbound = Inbound { starts_instance: true, message_name: None, properties };
        let mask = &mut Mask::default();
        let secrets = Substitution { secrets: &secrets, tenant: "red", mask };
        let mut properties = Properties::new(&inbound, Some(secrets));
        assert_eq!(properties.required("both").unwrap(), "own shared");
        assert!(properties.required("missing").unwrap_err().contains("set C_red__OTHER for"));
        assert!(properties.required("transformed").unwrap_err().contains("copy or concatenate"));
    }
}
