//! Each kind of field as JSON.

use std::fmt::Write;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use skep_feel::msgpack::{append_json, append_json_text};
use skep_protocol::fields::{Field, Fields};
use skep_protocol::{Key, Path, Payload, tenant_or_default};

use crate::record::OrNone;

/// What nested fields need of the record around them.
#[derive(Clone, Copy)]
struct Enclosing<'a> {
    key: Key,
    tenant_id: &'a str,
    /// Within a list of records: the number of the item, from 1.
    item: usize,
}

/// Appends a value as one object; `key` is that of its record.
pub(crate) fn append_payload(key: Key, payload: &Payload, out: &mut String) {
    let tenant_id = tenant_or_default(payload.tenant_id().unwrap_or_default());
    append_fields(Enclosing { key, tenant_id, item: 0 }, payload.fields(), out);
}

fn append_fields(enclosing: Enclosing<'_>, value: &dyn Fields, out: &mut String) {
    out.push('{');
    let (mut first, mut open) = (true, "");
    value.visit(&mut |name, field| {
        let (group, name) = name.split_once('.').unwrap_or(("", name));
        if group != open && !open.is_empty() {
            out.push('}');
        }
        if !std::mem::take(&mut first) {
            out.push(',');
        }
        if group != open && !group.is_empty() {
            let _ = write!(out, "\"{group}\":{{");
        }
        open = group;
        // Names are ours and need no escapes.
        let _ = write!(out, "\"{name}\":");
        append_field(enclosing, field, out);
    });
    out.push_str(if open.is_empty() { "}" } else { "}}" });
}

fn append_field(enclosing: Enclosing<'_>, field: Field<'_>, out: &mut String) {
    let Enclosing { key, tenant_id, item } = enclosing;
    match field {
        Field::Text(text) => append_json_text(text, out),
        Field::Integer(number) => append_number(number, out),
        Field::Number(number) => append_number(number, out),
        Field::Key(key) => append_number(OrNone(key), out),
        Field::Flag(flag) => append_number(flag, out),
        Field::Document(document) => append_document(document, out),
        Field::Value(value) => append_value_text(value, out),
        Field::Bytes(bytes) => append_bytes(bytes, out),
        Field::Texts(texts) => append_list(texts, out, |text, out| append_json_text(text, out)),
        Field::Names(texts) => append_list(texts, out, |text, out| append_json_text(text, out)),
        Field::Each(name, texts) => append_list(texts, out, |text, out| {
            let _ = write!(out, "{{\"{name}\":");
            append_json_text(text, out);
            out.push('}');
        }),
        Field::EachOfType(kind, name, texts) => append_list(texts, out, |text, out| {
            let _ = write!(out, "{{\"type\":\"{kind}\",\"{name}\":");
            append_json_text(text, out);
            out.push('}');
        }),
        Field::RecordTenant => append_json_text(tenant_id, out),
        Field::ItemKey => append_json_text(&format!("{key}-{item}"), out),
        Field::Headers(headers) => {
            out.push('{');
            for (index, header) in headers.iter().enumerate() {
                out.push_str(if index > 0 { "," } else { "" });
                append_json_text(&header.key, out);
                out.push(':');
                append_json_text(&header.value, out);
            }
            out.push('}');
        }
        Field::Keys(keys) => append_list(keys, out, |key, out| append_number(OrNone(*key), out)),
        Field::SmallNumbers(numbers) => append_list(numbers, out, append_number),
        Field::ManyBytes(many) => append_list(many, out, |bytes, out| append_bytes(bytes, out)),
        Field::ElementPath(path) => append_element_path(key, path, out),
        Field::DefinitionPath(path) => {
            let definitions = path.iter().flat_map(|path| {
                let calls = path.around.calls.iter().map(|call| call.process_definition_key);
                calls.chain([path.process_definition_key])
            });
            append_list(definitions, out, append_number);
        }
        Field::CallPath(path) => {
            let calls = path.iter().flat_map(|path| &path.around.calls);
            append_list(calls, out, |call, out| append_number(call.call_activity, out));
        }
        Field::Records(records) => {
            out.push('[');
            let mut item = 0;
            records.each(&mut |record| {
                out.push_str(if item == 0 { "" } else { "," });
                item += 1;
                append_fields(Enclosing { item, ..enclosing }, record, out);
            });
            out.push(']');
        }
        Field::Record(Some(record)) => append_fields(enclosing, record, out),
        Field::Record(None) => out.push_str("null"),
        Field::Command(value_type, intent, value) => {
            let numbers = u8::try_from(value_type).ok().zip(u8::try_from(intent).ok());
            let command = numbers.and_then(|(value_type, intent)| {
                Payload::decode(value_type, intent, value.clone()).ok().flatten()
            });
            match command.filter(|_| !value.is_empty()) {
                Some(command) => append_payload(key, &command, out),
                None => out.push_str("null"),
            }
        }
    }
}

fn append_number(number: impl std::fmt::Display, out: &mut String) {
    let _ = write!(out, "{number}");
}

fn append_bytes(bytes: &[u8], out: &mut String) {
    out.push('"');
    STANDARD.encode_string(bytes, out);
    out.push('"');
}

/// Keys from the process instance down to the element instance; of each instance that calls the next one, too.
fn append_element_path(key: Key, path: Option<Path<'_>>, out: &mut String) {
    let lists = path.into_iter().flat_map(|path| {
        let calls = path.around.calls.iter().map(|call| call.element_instance_keys.clone());
        let mut own = vec![path.process_instance_key];
        own.extend(&path.around.scope_keys);
        own.push(path.element_instance_key.unwrap_or(key));
        // The last one of a process instance itself.
        own.dedup();
        calls.chain([own])
    });
    append_list(lists, out, |keys, out| append_list(keys, out, append_number));
}

fn append_list<T>(
    items: impl IntoIterator<Item = T>,
    out: &mut String,
    append: impl Fn(T, &mut String),
) {
    out.push('[');
    for (index, item) in items.into_iter().enumerate() {
        out.push_str(if index > 0 { "," } else { "" });
        append(item, out);
    }
    out.push(']');
}

/// A damaged document is null: what a client sent is a record too, also when it was refused for that.
fn append_document(document: &[u8], out: &mut String) {
    let start = out.len();
    if append_json(document, out).is_err() {
        out.truncate(start);
        out.push_str("null");
    }
}

/// A value as the text of its JSON.
fn append_value_text(value: &[u8], out: &mut String) {
    let mut text = String::new();
    if value.is_empty() {
        text.push_str("null");
    } else {
        append_document(value, &mut text);
    }
    append_json_text(&text, out);
}
