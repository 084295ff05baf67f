//! Which records are exported.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use bytes::Bytes;
use skep_protocol::fields::Field;
use skep_protocol::{Payload, Record, RecordType, ValueType, VariableRecord};

use crate::arguments::{Arguments, SettingError, plain};

/// An example of each value type, with nothing in it.
pub(crate) static EXAMPLES: LazyLock<Vec<Payload>> = LazyLock::new(|| {
    let empty = |value_type| {
        (0..=u8::MAX).find_map(|intent| Payload::decode(value_type, intent, Bytes::new()).ok()?)
    };
    (0..=u8::MAX).filter_map(empty).collect()
});

/// Value types that are exported only when the settings say so: what the engine does for itself.
const NOT_BY_DEFAULT: [ValueType; 18] = [
    ValueType::Profile,
    ValueType::ExpressionWarning,
    ValueType::BusinessIdClaim,
    ValueType::DefinitionDrain,
    ValueType::DefinitionHold,
    ValueType::MessageImport,
    ValueType::JobBatch,
    ValueType::JobLimit,
    ValueType::JobPermit,
    ValueType::MessageBatch,
    ValueType::ProcessEvent,
    ValueType::ProcessInstanceBatch,
    ValueType::Checkpoint,
    ValueType::MultiInstance,
    ValueType::Scale,
    ValueType::Purge,
    ValueType::IdentitySetup,
    ValueType::IdentityIndex,
];

/// What Optimize reads.
const OF_OPTIMIZE: [ValueType; 5] = [
    ValueType::Process,
    ValueType::ProcessInstance,
    ValueType::Incident,
    ValueType::Variable,
    ValueType::UserTask,
];

/// Texts that have to be there, and texts that must not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Lists {
    wanted: Vec<String>,
    unwanted: Vec<String>,
}

impl Lists {
    fn take(arguments: &mut Arguments, prefix: &str, suffix: &str) -> Self {
        let mut list = |kind: &str| arguments.list(&format!("{prefix}-{kind}{suffix}"));
        Self { wanted: list("inclusion"), unwanted: list("exclusion") }
    }

    fn is_empty(&self) -> bool {
        self.wanted.is_empty() && self.unwanted.is_empty()
    }

    fn lets(&self, matches: impl Fn(&str) -> bool) -> bool {
        let has = |list: &[String]| list.iter().any(|it| matches(it));
        (self.wanted.is_empty() || has(&self.wanted)) && !has(&self.unwanted)
    }
}

/// Rules for variables of one scope, or of all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct VariableRules {
    exact: Lists,
    starts: Lists,
    ends: Lists,
    types: Lists,
}

impl VariableRules {
    fn take(arguments: &mut Arguments, under: &str, scope: &str) -> Self {
        let mut lists = |what: &str, how: &str| {
            Lists::take(arguments, &format!("{under}variable-{what}"), &format!("{how}{scope}"))
        };
        let exact = lists("name", "-exact");
        let (starts, ends) = (lists("name", "-start-with"), lists("name", "-end-with"));
        let types = lists("value-type", "");
        let is_known = |name: &str| VARIABLE_TYPES.iter().any(|it| it.eq_ignore_ascii_case(name));
        for name in types.wanted.iter().chain(&types.unwanted).filter(|it| !is_known(it)) {
            let known = VARIABLE_TYPES.join(", ");
            arguments.warnings.push(format!(
                "the variable type '{name}' matches no variable; use one of {known}"
            ));
        }
        Self { exact, starts, ends, types }
    }

    fn lets(&self, name: &str, value: &[u8]) -> bool {
        let any = |exact: &[String], starts: &[String], ends: &[String]| {
            exact.iter().any(|it| it == name)
                || starts.iter().any(|it| name.starts_with(it.as_str()))
                || ends.iter().any(|it| name.ends_with(it.as_str()))
        };
        let Self { exact, starts, ends, types } = self;
        let is_open = [exact, starts, ends].iter().all(|lists| lists.wanted.is_empty());
        (is_open || any(&exact.wanted, &starts.wanted, &ends.wanted))
            && !any(&exact.unwanted, &starts.unwanted, &ends.unwanted)
            && types.lets(|it| it.eq_ignore_ascii_case(kind_of(value)))
    }
}

/// The results of [`kind_of`].
const VARIABLE_TYPES: [&str; 5] = ["String", "Number", "Boolean", "Object", "Null"];

/// The kind of a value in MessagePack, by its first byte.
fn kind_of(value: &[u8]) -> &'static str {
    match value.first() {
        None | Some(0xc0) => "Null",
        Some(0xc2 | 0xc3) => "Boolean",
        Some(0xa0..=0xbf | 0xd9..=0xdb) => "String",
        Some(0x80..=0x9f | 0xdc..=0xdf) => "Object",
        Some(_) => "Number",
    }
}

/// See the module.
#[derive(Clone, Debug)]
pub(crate) struct Filter {
    events: bool,
    commands: bool,
    rejections: bool,
    types: BTreeSet<ValueType>,
    processes: Lists,
    local_variables: bool,
    variables: VariableRules,
    of_roots: VariableRules,
    of_scopes: VariableRules,
}

impl Filter {
    /// Takes the settings of a filter. Exporters of the field have them `under` a name with a dot.
    pub(crate) fn take(arguments: &mut Arguments, under: &str) -> Result<Self, SettingError> {
        let name = |name: &str| format!("{under}{name}");
        let optimize = arguments.switch(&name("optimize-mode-enabled"), false)?;
        let mut types = BTreeSet::new();
        for value_type in EXAMPLES.iter().map(Payload::value_type) {
            let by_default = !NOT_BY_DEFAULT.contains(&value_type)
                && (!optimize || OF_OPTIMIZE.contains(&value_type));
            let wanted = arguments.switch(&name(value_type.name()), by_default)?;
            // How far readers are is news to nobody, and exporting it would never end. Retention concerns only the views.
            if wanted && !matches!(value_type, ValueType::Reader | ValueType::Retention) {
                types.insert(value_type);
            }
        }
        if !arguments.switch(&name("message-start-subscription"), true)? {
            types.remove(&ValueType::MessageStartEventSubscription);
        }
        // Skep distributes all commands in one way, which has a value type of its own.
        arguments.switch(&name("deployment-distribution"), true)?;
        if let Some(wanted) = only(arguments)? {
            types.retain(|value_type| wanted.contains(value_type));
        }
        Ok(Self {
            events: arguments.switch(&name("event"), true)?,
            commands: arguments.switch(&name("command"), false)?,
            rejections: arguments.switch(&name("rejection"), false)?,
            types,
            processes: Lists::take(arguments, &name("bpmn-process-id"), ""),
            local_variables: arguments.switch(&name("export-local-variables"), true)?,
            variables: VariableRules::take(arguments, under, ""),
            of_roots: VariableRules::take(arguments, under, "-root"),
            of_scopes: VariableRules::take(arguments, under, "-local"),
        })
    }

    /// The value types that can get through.
    pub(crate) fn types(&self) -> impl Iterator<Item = ValueType> {
        self.types.iter().copied()
    }

    pub(crate) fn lets(&self, record: &Record) -> bool {
        let of_type = match record.record_type {
            RecordType::Event => self.events,
            RecordType::Command => self.commands,
            RecordType::Rejection => self.rejections,
        };
        of_type
            && self.types.contains(&record.payload.value_type())
            && self.lets_distribution(&record.payload)
            && self.lets_process(&record.payload)
            && self.lets_variable(&record.payload)
    }

    /// Every limited job causes distributions of permits. They are exported only with JOB_PERMIT.
    fn lets_distribution(&self, payload: &Payload) -> bool {
        let Payload::CommandDistribution(_, it) = payload else { return true };
        it.value_type != ValueType::JobPermit as u32 || self.types.contains(&ValueType::JobPermit)
    }

    fn lets_process(&self, payload: &Payload) -> bool {
        if self.processes.is_empty() {
            return true;
        }
        let mut lets = true;
        payload.fields().visit(&mut |name, field| {
            if let ("bpmnProcessId", Field::Text(process)) = (name, field)
                && !process.is_empty()
            {
                lets = self.processes.lets(|it| it == process);
            }
        });
        lets
    }

    fn lets_variable(&self, payload: &Payload) -> bool {
        let Payload::Variable(_, variable) = payload else { return true };
        let VariableRecord { name, value, scope_key, process_instance_key, .. } = variable;
        let is_local = scope_key != process_instance_key;
        let of_scope = if is_local { &self.of_scopes } else { &self.of_roots };
        (self.local_variables || !is_local)
            && self.variables.lets(name, value)
            && of_scope.lets(name, value)
    }
}

/// `value-types`: the only ones that are exported.
fn only(arguments: &mut Arguments) -> Result<Option<BTreeSet<ValueType>>, SettingError> {
    let names = arguments.list("value-types");
    let mut wanted = BTreeSet::new();
    for name in &names {
        let is = |value_type: &ValueType| plain(value_type.name()) == plain(name);
        let known = EXAMPLES.iter().map(Payload::value_type).find(is);
        wanted.insert(known.ok_or_else(|| {
            let all: Vec<_> = EXAMPLES.iter().map(|it| it.value_type().name()).collect();
            SettingError(format!(
                "value-types: unknown value type '{name}'; expected one of {}",
                all.join(", ")
            ))
        })?);
    }
    Ok((!names.is_empty()).then_some(wanted))
}

#[cfg(test)]
mod tests;
