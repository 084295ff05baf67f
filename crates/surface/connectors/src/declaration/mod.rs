//! The settings of each connector, declared once. They decide which variables a job fetches and which inputs are rejected,
//! and the element templates of the console's editor are generated from them.
//!
//! Names of earlier Camunda templates are no settings: a connector lists those as aliases.

pub(crate) mod agent;
pub(crate) mod email;
pub(crate) mod mcp;
pub(crate) mod message;
pub(crate) mod rest;
#[cfg(test)]
mod templates;
#[cfg(test)]
mod webhook;

/// Another setting, and the values for which this applies.
type Condition = Option<(&'static str, &'static [&'static str])>;

#[derive(Clone, Copy)]
#[cfg_attr(not(test), expect(dead_code, reason = "only the generator of templates reads choices"))]
pub(crate) enum Kind {
    /// Text or an expression.
    Text,
    /// The same on several lines.
    Prose,
    Expression,
    /// The first is the default. The empty text leaves the setting out.
    Choice(&'static [&'static str]),
}

#[derive(Clone, Copy)]
#[cfg_attr(not(test), expect(dead_code, reason = "only the generator of templates reads labels"))]
pub(crate) struct Setting {
    /// Below the prefix of its group, as is the setting of its condition.
    name: &'static str,
    label: &'static str,
    kind: Kind,
    default: &'static str,
    is_required: bool,
    condition: Condition,
}

#[derive(Clone, Copy)]
#[cfg_attr(not(test), expect(dead_code, reason = "only the generator of templates reads labels"))]
pub(crate) struct Group {
    label: &'static str,
    /// Empty, or a path that ends with a dot.
    prefix: &'static str,
    settings: &'static [Setting],
    /// Its setting is a whole path.
    condition: Condition,
}

pub(crate) type Declaration = &'static [Group];

const fn setting(name: &'static str, label: &'static str, kind: Kind) -> Setting {
    Setting { name, label, kind, default: "", is_required: false, condition: None }
}

const fn text(name: &'static str, label: &'static str) -> Setting {
    setting(name, label, Kind::Text)
}

const fn prose(name: &'static str, label: &'static str) -> Setting {
    setting(name, label, Kind::Prose)
}

const fn expression(name: &'static str, label: &'static str) -> Setting {
    setting(name, label, Kind::Expression)
}

const fn choice(name: &'static str, label: &'static str, all: &'static [&'static str]) -> Setting {
    setting(name, label, Kind::Choice(all))
}

const fn flag(name: &'static str, label: &'static str) -> Setting {
    choice(name, label, &["false", "true"])
}

const fn group(label: &'static str, prefix: &'static str, settings: &'static [Setting]) -> Group {
    Group { label, prefix, settings, condition: None }
}

impl Setting {
    const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    const fn or(self, default: &'static str) -> Self {
        Self { default, ..self }
    }

    const fn when(self, name: &'static str, values: &'static [&'static str]) -> Self {
        Self { condition: Some((name, values)), ..self }
    }
}

impl Group {
    const fn when(self, path: &'static str, values: &'static [&'static str]) -> Self {
        Self { condition: Some((path, values)), ..self }
    }
}

/// The path of each setting, as its segments.
pub(crate) fn paths(groups: &[Group]) -> impl Iterator<Item = Vec<&'static str>> {
    groups.iter().flat_map(|group| {
        let prefix = group.prefix.split_terminator('.');
        group.settings.iter().map(move |it| prefix.clone().chain(it.name.split('.')).collect())
    })
}

/// The variables that hold the settings.
pub(crate) fn variables(groups: &[Group]) -> Vec<&'static str> {
    let names = paths(groups).filter_map(|path| path.first().copied());
    std::collections::BTreeSet::from_iter(names).into_iter().collect()
}
