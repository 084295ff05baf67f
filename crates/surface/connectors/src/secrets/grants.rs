//! Where an element's input mappings name secrets and functions.
//!
//! A job's input mixes the model's text with process data. A placeholder counts only in the field where the model has it,
//! and only as often, so that data cannot move a secret elsewhere.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use skep_feel::Expression;

use super::credentials::is_credential_name;
use super::{Substitution, placeholders};

/// The key that makes an object a call of an intrinsic function.
pub(crate) const FUNCTION_KEY: &str = "camunda.function.type";

/// The name under which function calls are counted. No secret has it.
const CALL: &str = "()";

/// The secrets and calls that the input of an element may have.
#[derive(Clone, Default)]
pub(crate) struct Grants {
    /// By the path of a field: how often it may have each name. The longest matching path decides.
    counts: BTreeMap<Vec<String>, Counts>,
    repeated: Vec<Repeated>,
}

/// A string literal that a `for` returns in each item. It counts once, however many items there are.
#[derive(Clone)]
struct Repeated {
    /// `None` is any index.
    path: Vec<Option<String>>,
    text: String,
    is_counted: bool,
}

impl Repeated {
    fn is_within(&self, path: &[String]) -> bool {
        self.path.len() >= path.len()
            && self
                .path
                .iter()
                .zip(path)
                .all(|(own, key)| own.as_ref().map_or(key.parse::<usize>().is_ok(), |it| it == key))
    }

    fn matches(&self, path: &[String], text: &str) -> bool {
        self.text == text && self.path.len() == path.len() && self.is_within(path)
    }
}

type Counts = BTreeMap<String, usize>;

/// The secrets and calls that a field's own text names. A secret that it only mentions in prose is not among them. The
/// model's text decides that, so process data cannot change it.
fn named(path: &[String], strings: &[String]) -> Counts {
    let calls =
        path.last().into_iter().chain(strings).filter(|it| *it == FUNCTION_KEY).map(|_| CALL);
    // A credential has no prose, whatever its scheme is called.
    let is_credential = path.last().is_some_and(|it| it == "headers" || is_credential_name(it));
    let all = || strings.iter().flat_map(|it| placeholders(it));
    let references = all().filter(|it| is_credential || !it.is_mention);
    let referenced: BTreeSet<_> = references.map(|it| it.name).collect();
    let mut counts = Counts::new();
    for name in all().map(|it| it.name).filter(|it| referenced.contains(it)).chain(calls) {
        *counts.entry(name.to_owned()).or_default() += 1;
    }
    counts
}

pub(super) fn path_of(dotted: &str) -> Vec<String> {
    dotted.trim().split('.').map(str::to_owned).collect()
}

impl Grants {
    /// From the target and source of each input mapping.
    pub(crate) fn of(mappings: &[(String, String)]) -> Self {
        let mut grants = Self::default();
        for (target, source) in mappings {
            let target = path_of(target);
            grants.repeated.retain(|it| !it.is_within(&target));
            let mut fields = match source.trim_start().strip_prefix('=').map(Expression::parse) {
                Some(Ok(expression)) => {
                    let Self { counts, repeated } = grants.fields(&target, &expression);
                    grants.repeated.extend(repeated);
                    counts
                }
                _ => [(target.clone(), named(&target, std::slice::from_ref(source)))].into(),
            };
            fields.entry(target.clone()).or_default();
            let stale: Vec<_> = grants.within(&target).map(|(path, _)| path.clone()).collect();
            stale.iter().for_each(|path| drop(grants.counts.remove(path)));
            grants.counts.extend(fields);
        }
        grants
    }

    fn within(&self, path: &[String]) -> impl Iterator<Item = (&Vec<String>, &Counts)> {
        self.counts.range(path.to_vec()..).take_while(move |(it, _)| it.starts_with(path))
    }

    /// The length of the longest prefix of a path that is a field.
    fn field_of(&self, path: &[String]) -> Option<usize> {
        (1..=path.len()).rev().find(|end| self.counts.contains_key(&path[..*end]))
    }

    /// A field also gets the names of the earlier fields that it reads, as templates build a URL from other inputs.
    fn fields(&self, target: &[String], expression: &Expression) -> Self {
        let mut fields = Self::default();
        for leaf in expression.leaves() {
            let path = [target, &leaf.path].concat();
            let (mut counts, mut copied) = (named(&path, &leaf.strings), Vec::new());
            for depth in 0..path.len() {
                // An earlier input, or an entry of an enclosing context.
                let (earlier, reads) = if depth < target.len() {
                    (self, &leaf.variables)
                } else {
                    (&fields, &leaf.locals)
                };
                for read in reads {
                    earlier.count(&path[..depth], read, &mut counts);
                    if leaf.is_reference {
                        copied.extend(earlier.repeated_at(&[&path[..depth], read].concat(), &path));
                    }
                }
            }
            fields.repeated.extend(copied);
            for (below, text) in leaf.repeated {
                let path = path.iter().cloned().map(Some).chain(below).collect();
                fields.repeated.push(Repeated { path, text, is_counted: false });
            }
            // Only one branch of an `if` is taken.
            let field = fields.counts.entry(path).or_default();
            for (name, count) in counts {
                let most = field.entry(name).or_default();
                *most = count.max(*most);
            }
        }
        fields
    }

    /// The repeated literals of a field, as they are in its copy.
    fn repeated_at(&self, from: &[String], to: &[String]) -> Vec<Repeated> {
        let moved = |it: &Repeated| Repeated {
            path: to
                .iter()
                .cloned()
                .map(Some)
                .chain(it.path[from.len()..].iter().cloned())
                .collect(),
            ..it.clone()
        };
        self.repeated.iter().filter(|it| it.is_within(from)).map(moved).collect()
    }

    /// Adds the names of the fields that a path reads in a scope.
    fn count(&self, scope: &[String], read: &[String], counts: &mut Counts) {
        let read = [scope, read].concat();
        let is_field = self.within(&read).next().is_some();
        let enclosing = self.field_of(&read).filter(|end| !is_field && *end > scope.len());
        let enclosing = enclosing.map(|end| &self.counts[&read[..end]]);
        for (name, count) in self.within(&read).map(|(_, it)| it).chain(enclosing).flatten() {
            let total = counts.entry(name.clone()).or_default();
            *total = total.saturating_add(*count);
        }
    }

    pub(crate) fn has_secrets(&self) -> bool {
        self.counts.values().flat_map(BTreeMap::keys).any(|name| name != CALL)
    }

    /// Whether the model sets this input, or a part of it.
    pub(crate) fn sets(&self, input: &str) -> bool {
        self.within(&path_of(input)).next().is_some()
    }

    fn is_repeat(&self, path: &[String], text: &str) -> bool {
        self.repeated.iter().any(|it| it.is_counted && it.matches(path, text))
    }

    /// Uses up one occurrence, unless it is a repeat; false if the field does not name it at all.
    fn take(&mut self, path: &[String], name: &str, is_repeat: bool) -> Result<bool, String> {
        let field = &path[..self.field_of(path).unwrap_or(0)];
        let Some(left) = self.counts.get_mut(field).and_then(|counts| counts.get_mut(name)) else {
            return Ok(false);
        };
        *left = left.checked_sub(usize::from(!is_repeat)).ok_or_else(|| {
            format!(
                "the input '{}' has more secret placeholders or function calls than the model spells out; \
                 remove them from the variables that it reads",
                field.join(".")
            )
        })?;
        Ok(true)
    }

    /// A migration keeps the inputs of the old version. Their placeholders must not be sent as credentials.
    fn check_current(&self, path: &[String], text: &str) -> Result<(), String> {
        let Some(granted) = self.counts.get(path).filter(|it| it.keys().any(|name| name != CALL))
        else {
            return Ok(());
        };
        if placeholders(text).any(|it| it.has_braces)
            && placeholders(text).all(|it| !granted.contains_key(it.name))
        {
            return Err(format!(
                "the input '{}' names another secret than the model; after a migration, activate the task again \
                 with a modification",
                path.join(".")
            ));
        }
        Ok(())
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
                self.check_current(path, text)?;
                let is_repeat = self.is_repeat(path, text);
                for literal in &mut self.repeated {
                    literal.is_counted |= literal.matches(path, text);
                }
                *text = substitution
                    .apply(text, str::to_owned, |name| self.take(path, name, is_repeat))?;
            }
            Value::Array(items) => {
                for (index, item) in items.iter_mut().enumerate() {
                    path.push(index.to_string());
                    self.visit(item, path, substitution)?;
                    path.pop();
                }
            }
            Value::Object(entries) => {
                for (key, entry) in entries {
                    path.push(key.clone());
                    let is_repeat = entry.as_str().is_some_and(|it| self.is_repeat(path, it));
                    if key == FUNCTION_KEY && !self.take(path, CALL, is_repeat)? {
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
