//! The fields of records with their names, in the order of exports.
//!
//! Each file of `value/` ends with the table of its records: first what the contract with readers of exports has, then,
//! in braces of its own, what only the engine needs. A field that is missing there does not compile.

use bytes::Bytes;

use crate::{Header, Key, NO_KEY, Path, tenant_or_default};

/// What a field holds.
#[derive(Clone, Copy, Debug)]
pub enum Field<'a> {
    /// Text.
    Text(&'a str),
    /// A number that may be negative.
    Integer(i64),
    /// A key; [`NO_KEY`] when there is none.
    Key(Key),
    /// A position, or a number that counts.
    Number(u64),
    /// Yes or no.
    Flag(bool),
    /// A document of variables, as MessagePack.
    Document(&'a Bytes),
    /// One value, as MessagePack. Exports have it as a text of JSON.
    Value(&'a Bytes),
    /// Bytes without a meaning here: a file, a checksum, work that the engine has encoded.
    Bytes(&'a Bytes),
    /// Texts.
    Texts(&'a [String]),
    /// Texts that are always the same.
    Names(&'static [&'static str]),
    /// Texts, each in a record of its own that has nothing else, under this name.
    Each(&'static str, &'a [String]),
    /// Texts by their names.
    Headers(&'a [Header]),
    /// Keys.
    Keys(&'a [Key]),
    /// Partitions.
    SmallNumbers(&'a [u32]),
    /// Several times bytes.
    ManyBytes(&'a [Bytes]),
    /// Keys of the element instances on the way down to one, a list for each process instance; none when it is unknown.
    ElementPath(Option<Path<'a>>),
    /// Their definitions.
    DefinitionPath(Option<Path<'a>>),
    /// Which call activities are on that way, by their numbers.
    CallPath(Option<Path<'a>>),
    /// Records inside this one.
    Records(&'a dyn Records),
    /// A record inside this one, if there is one.
    Record(Option<&'a dyn Fields>),
    /// An encoded command: the numbers of its value type and intent, and its value.
    Command(u32, u32, &'a Bytes),
}

/// Sees fields: name and value.
pub type See<'a, 'see> = dyn FnMut(&'static str, Field<'a>) + 'see;

/// A record whose fields can be seen one by one.
pub trait Fields {
    /// Shows what exports have, in their order.
    fn visit<'a>(&'a self, see: &mut See<'a, '_>);

    /// Shows what only the engine needs.
    fn visit_own<'a>(&'a self, see: &mut See<'a, '_>);
}

impl<T: Fields> Fields for Box<T> {
    fn visit<'a>(&'a self, see: &mut See<'a, '_>) {
        (**self).visit(see);
    }

    fn visit_own<'a>(&'a self, see: &mut See<'a, '_>) {
        (**self).visit_own(see);
    }
}

/// A list of records of one kind.
pub trait Records: std::fmt::Debug {
    /// Each of them.
    fn each<'a>(&'a self, see: &mut dyn FnMut(&'a dyn Fields));
}

impl<T: Fields + std::fmt::Debug> Records for Vec<T> {
    fn each<'a>(&'a self, see: &mut dyn FnMut(&'a dyn Fields)) {
        self.iter().for_each(|record| see(record));
    }
}

impl std::fmt::Debug for dyn Fields + '_ {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut shown = f.debug_map();
        let mut show = |name, field: Field<'_>| {
            shown.entry(&name, &field);
        };
        self.visit(&mut show);
        self.visit_own(&mut show);
        shown.finish()
    }
}

/// What a type of a field is shown as.
pub(crate) trait AsField {
    fn as_field(&self) -> Field<'_>;
}

macro_rules! as_field {
    ($($type:ty => |$value:ident| $field:expr,)*) => {$(
        impl AsField for $type {
            fn as_field(&self) -> Field<'_> {
                let $value = self;
                $field
            }
        }
    )*};
}

as_field! {
    String => |text| Field::Text(text),
    i32 => |number| Field::Integer(i64::from(*number)),
    i64 => |number| Field::Integer(*number),
    u32 => |number| Field::Number(u64::from(*number)),
    u64 => |key| Field::Key(*key),
    bool => |flag| Field::Flag(*flag),
    Bytes => |bytes| Field::Bytes(bytes),
    Vec<String> => |texts| Field::Texts(texts),
    Vec<u64> => |keys| Field::Keys(keys),
    Vec<u32> => |numbers| Field::SmallNumbers(numbers),
    Option<String> => |text| text.as_deref().map_or(Field::Record(None), Field::Text),
    Option<i64> => |number| number.map_or(Field::Record(None), Field::Integer),
    Vec<Bytes> => |many| Field::ManyBytes(many),
}

/// The tenant of a record, by its name.
pub(crate) fn tenant(tenant_id: &str) -> Field<'_> {
    Field::Text(tenant_or_default(tenant_id))
}

/// The process instance at the top of the calls: the instance itself when nobody called it.
pub(crate) fn root(root_process_instance_key: Key, process_instance_key: Key) -> Field<'static> {
    Field::Key(if root_process_instance_key == NO_KEY {
        process_instance_key
    } else {
        root_process_instance_key
    })
}

/// The table of the records of a file: fields with the names that they are shown by, and what they hold when the
/// type does not say it: a `Document`, one `Value`, a `Number` that is no key, `Headers`, the `Tenant`, or an enumeration.
///
/// Fields that follow each other under names like `group.name` are one object of that group.
///
/// A line with a plus is made of other fields, or of the whole record when it has a name (`as`). One that is only there
/// for that is shown `Apart`.
macro_rules! fields {
    (@see $see:ident $field:ident $name:literal Apart) => {};
    (@see $see:ident $field:ident $name:literal $($kind:ident)?) => {
        $see($name, $crate::fields::fields!(@value $field $($kind)?));
    };
    (@value $field:ident) => { $crate::fields::AsField::as_field($field) };
    (@value $field:ident Document) => { $crate::fields::Field::Document($field) };
    (@value $field:ident Value) => { $crate::fields::Field::Value($field) };
    (@value $field:ident Number) => { $crate::fields::Field::Number(*$field) };
    (@value $field:ident Headers) => { $crate::fields::Field::Headers($field) };
    (@value $field:ident Tenant) => { $crate::fields::tenant($field) };
    (@value $field:ident $enumeration:ident) => {
        $crate::fields::Field::Text($enumeration::try_from(*$field).map_or("UNKNOWN", |it| it.name()))
    };
    ($(
        $record:ident $(as $whole:ident)? {
            $($field:ident $name:literal $(: $kind:ident)?, $(+ $made:literal $value:expr,)*)*
        } $({
            $($own:ident $own_name:literal $(: $own_kind:ident)?,)*
        })?
    )*) => {$(
        #[allow(unused_variables, reason = "some records have nothing of a kind")]
        impl $crate::fields::Fields for $record {
            fn visit<'a>(&'a self, see: &mut $crate::fields::See<'a, '_>) {
                $(let $whole = self;)?
                let Self { $($field,)* $($($own,)*)? } = self;
                $(
                    $crate::fields::fields!(@see see $field $name $($kind)?);
                    $(see($made, $value);)*
                )*
            }

            fn visit_own<'a>(&'a self, see: &mut $crate::fields::See<'a, '_>) {
                $(
                    let Self { $($own,)* .. } = self;
                    $($crate::fields::fields!(@see see $own $own_name $($own_kind)?);)*
                )?
            }
        }

        impl $crate::fields::AsField for Vec<$record> {
            fn as_field(&self) -> $crate::fields::Field<'_> {
                $crate::fields::Field::Records(self)
            }
        }

        impl $crate::fields::AsField for Option<$record> {
            fn as_field(&self) -> $crate::fields::Field<'_> {
                $crate::fields::Field::Record(self.as_ref().map(|it| it as &dyn $crate::fields::Fields))
            }
        }

        impl $crate::fields::AsField for Option<Box<$record>> {
            fn as_field(&self) -> $crate::fields::Field<'_> {
                $crate::fields::Field::Record(self.as_deref().map(|it| it as &dyn $crate::fields::Fields))
            }
        }
    )*};
}

pub(crate) use fields;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use crate::{
        DeploymentRecord, ElementType, IncidentIntent, IncidentRecord, JobIntent, JobRecord,
        Payload, ProcessInstanceIntent, ProcessInstanceRecord, ResourceRecord,
    };

    use super::*;

    #[test]
    fn records_show_their_fields_by_the_names_of_the_table() {
        let resource = ResourceRecord { name: "a.bpmn".to_owned(), content: Bytes::new() };
        let record = DeploymentRecord { resources: vec![resource], ..DeploymentRecord::default() };
        let shown = format!("{:?}", &record as &dyn Fields);
        assert!(shown.starts_with(r#"{"resources": Records("#), "{shown}");
        let record = ProcessInstanceRecord {
            element_type: ElementType::SubProcess as i32,
            process_instance_key: 7,
            ..ProcessInstanceRecord::default()
        };
        let shown = format!("{:?}", &record as &dyn Fields);
        assert!(shown.contains(r#""bpmnElementType": Text("SUB_PROCESS")"#), "{shown}");
        assert!(shown.contains(r#""processInstanceKey": Key(7)"#), "{shown}");
    }

    #[test]
    fn no_record_has_a_name_twice() {
        for payload in [
            Payload::Job(JobIntent::Created, JobRecord::default()),
            Payload::Incident(IncidentIntent::Created, IncidentRecord::default()),
            Payload::ProcessInstance(
                ProcessInstanceIntent::Cancel,
                ProcessInstanceRecord::default(),
            ),
        ] {
            let mut names = Vec::new();
            payload.fields().visit(&mut |name, _| names.push(name));
            assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), names.len(), "{names:?}");
        }
    }
}
