//! The stores that connectors read, the substitution of placeholders, and the masking of secrets.

mod credentials;
mod grants;
mod mask;
mod prose;
mod resolved;
#[cfg(test)]
mod tests;

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::LazyLock;

use regex::Regex;
use skep_secrets::Secrets as Store;

pub(crate) use self::grants::{FUNCTION_KEY, Grants};
pub(crate) use self::mask::Mask;

/// The two secret stores. Neither falls back to the other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Secrets {
    /// For `{{secrets.NAME}}`.
    own: Store,
    /// For `camunda.secrets.NAME` in the properties of a listener. The gateway resolves those of jobs.
    cluster: Store,
}

impl Default for Secrets {
    fn default() -> Self {
        Self::of_environment(&BTreeMap::new())
    }
}

impl Secrets {
    /// Takes the connectors' own variables.
    #[must_use]
    pub fn of_environment(environment: &BTreeMap<String, String>) -> Self {
        Self { own: Store::of_connectors(environment), cluster: Store::default() }
    }

    /// Adds the connectors' own folder.
    #[must_use]
    pub fn with_folder(self, folder: Option<PathBuf>) -> Self {
        Self { own: self.own.with_folder(folder), cluster: self.cluster }
    }

    /// Adds the cluster's store.
    #[must_use]
    pub fn with_cluster(self, cluster: Store) -> Self {
        Self { cluster, ..self }
    }
}

/// `{{secrets.NAME}}`, or the deprecated `secrets.NAME`.
struct Placeholder<'a> {
    range: Range<usize>,
    name: &'a str,
    has_braces: bool,
    /// It has `camunda.` in front.
    is_of_cluster: bool,
    /// It has the deprecated form, and is a word of a sentence.
    is_mention: bool,
}

fn all_placeholders(text: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?-u)\{\{\s*(camunda\.)?secrets\.(\w[\w.-]*)\s*\}\}|\b(camunda\.)?secrets\.(\w+(?:-\w+)*)")
            .expect("a valid pattern")
    });
    PATTERN.captures_iter(text).filter_map(|found| {
        let (range, has_braces) = (found.get(0)?.range(), found.get(2).is_some());
        let is_of_cluster = found.get(1).or(found.get(3)).is_some();
        Some(Placeholder {
            name: found.get(2).or(found.get(4))?.as_str(),
            is_mention: !has_braces && !is_of_cluster && prose::is_mention(text, &range),
            range,
            has_braces,
            is_of_cluster,
        })
    })
}

/// The placeholders in a job's input. The gateway has resolved the model's `camunda.secrets`, so any that are left are data.
fn placeholders(text: &str) -> impl Iterator<Item = Placeholder<'_>> {
    all_placeholders(text).filter(|it| !it.is_of_cluster)
}

/// Substitutes the secrets of one tenant, and remembers their values.
pub(crate) struct Substitution<'a> {
    pub(crate) secrets: &'a Secrets,
    pub(crate) tenant: &'a str,
    pub(crate) mask: &'a mut Mask,
}

impl Substitution<'_> {
    /// Replaces the placeholders of a job's input whose name `is_granted`.
    pub(crate) fn apply(
        &mut self,
        text: &str,
        escape: fn(&str) -> String,
        mut is_granted: impl FnMut(&str) -> Result<bool, String>,
    ) -> Result<String, String> {
        self.replace(text, escape, |it| Ok(!it.is_of_cluster && is_granted(it.name)?))
    }

    /// Replaces every placeholder, of both stores, in a setting of the model.
    pub(crate) fn apply_to_model(&mut self, text: &str) -> Result<String, String> {
        self.replace(text, str::to_owned, |_| Ok(true))
    }

    /// The same in a FEEL expression, whose strings may be prose. The keywords around a string are no words of it.
    pub(crate) fn apply_to_expression(&mut self, source: &str) -> Result<String, String> {
        let escape = |it: &str| it.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        let parts = source.split_inclusive('"');
        parts.map(|part| self.replace(part, escape, |it| Ok(!it.is_mention))).collect()
    }

    /// Replaces `camunda.secrets.NAME` with one of these names in the value of a cluster variable.
    pub(crate) fn apply_to_variable(
        &mut self,
        text: &str,
        names: &[&str],
    ) -> Result<String, String> {
        self.replace(text, str::to_owned, |it| Ok(it.is_of_cluster && names.contains(&it.name)))
    }

    /// It makes one pass, so a value is never searched for placeholders.
    fn replace(
        &mut self,
        text: &str,
        escape: fn(&str) -> String,
        mut is_granted: impl FnMut(&Placeholder<'_>) -> Result<bool, String>,
    ) -> Result<String, String> {
        let (mut result, mut end) = (String::new(), 0);
        let has_word = LazyCell::new(|| prose::has_word(text));
        for placeholder in all_placeholders(text) {
            if !is_granted(&placeholder)? {
                continue;
            }
            let Placeholder { range, name, has_braces, is_of_cluster, .. } = placeholder;
            let store = if is_of_cluster { &self.secrets.cluster } else { &self.secrets.own };
            match store.get(self.tenant, name)? {
                Some(value) => {
                    self.mask.add_named(name, &value);
                    result += &text[end..range.start];
                    result += &escape(&value);
                    end = range.end;
                }
                // As in `https://secrets.example.com`, or in HTML text.
                None if !has_braces
                    && range.len() < text.len()
                    && (name.contains(char::is_lowercase) || *has_word) => {}
                None => return Err(store.missing(self.tenant, name, "the connectors")),
            }
        }
        Ok(result + &text[end..])
    }
}
