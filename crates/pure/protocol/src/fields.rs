//! The fields of records with their names, in the order of exports.
//!
//! `records!` implements [`Fields`] from the declaration of a record.

use bytes::Bytes;

use crate::{Header, Key, NO_KEY, Path};

/// The value of a field.
#[derive(Clone, Copy, Debug)]
pub enum Field<'a> {
    /// Text.
    Text(&'a str),
    /// A number that may be negative.
    Integer(i64),
    /// A key; [`NO_KEY`] when there is none.
    Key(Key),
    /// A position or a count.
    Number(u64),
    /// A boolean.
    Flag(bool),
    /// A document of variables, as MessagePack.
    Document(&'a Bytes),
    /// One value, as MessagePack. Exports have it as a text of JSON.
    Value(&'a Bytes),
    /// Opaque bytes: a file, a checksum, steps that the engine has encoded.
    Bytes(&'a Bytes),
    /// Texts.
    Texts(&'a [String]),
    /// Constant texts.
    Names(&'static [&'static str]),
    /// Texts, each as an object with one field of this name.
    Each(&'static str, &'a [String]),
    /// The same, with the field `type` in each object: its constant value, the name of the other field, and the texts.
    EachOfType(&'static str, &'static str, &'a [String]),
    /// In a nested record: the tenant of the record around it.
    RecordTenant,
    /// In an item of a list: the key of the record, a dash, and the item's number from 1.
    ItemKey,
    /// Texts by their names.
    Headers(&'a [Header]),
    /// Keys.
    Keys(&'a [Key]),
    /// Partitions.
    SmallNumbers(&'a [u32]),
    /// A list of byte strings.
    ManyBytes(&'a [Bytes]),
    /// Keys of the element instances on the path to one, a list for each process instance; none when it is unknown.
    ElementPath(Option<Path<'a>>),
    /// Their definitions.
    DefinitionPath(Option<Path<'a>>),
    /// The indexes of the call activities on that path.
    CallPath(Option<Path<'a>>),
    /// Records inside this one.
    Records(&'a dyn Records),
    /// A record inside this one, if there is one.
    Record(Option<&'a dyn Fields>),
    /// An encoded command: the numbers of its value type and intent, and its value.
    Command(u32, u32, &'a Bytes),
}

/// A visitor of fields: name and value.
pub type See<'a, 'see> = dyn FnMut(&'static str, Field<'a>) + 'see;

/// A record whose fields can be visited.
pub trait Fields {
    /// Visits the exported fields, in their order.
    fn visit<'a>(&'a self, see: &mut See<'a, '_>);

    /// Visits the internal fields.
    fn visit_own<'a>(&'a self, _see: &mut See<'a, '_>) {}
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

/// The default conversion of a field, by its type.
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
    Vec<Header> => |headers| Field::Headers(headers),
    Vec<Bytes> => |many| Field::ManyBytes(many),
}

impl<T: Fields + std::fmt::Debug> AsField for Vec<T> {
    fn as_field(&self) -> Field<'_> {
        Field::Records(self)
    }
}

impl<T: Fields> AsField for Option<T> {
    fn as_field(&self) -> Field<'_> {
        Field::Record(self.as_ref().map(|it| it as &dyn Fields))
    }
}

/// The root of a call hierarchy, which a root process instance stores as [`NO_KEY`].
pub(crate) fn root(root_process_instance_key: Key, process_instance_key: Key) -> Field<'static> {
    Field::Key(if root_process_instance_key == NO_KEY {
        process_instance_key
    } else {
        root_process_instance_key
    })
}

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
