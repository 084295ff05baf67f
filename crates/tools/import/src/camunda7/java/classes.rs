//! The JSON of an object, from the serialized forms that the JDK documents.

use std::collections::BTreeSet;

use super::{Input, Parsed, Part, Value, time};
use crate::cluster::to_json;

/// Zeros that a decimal is padded with before it gets an exponent.
const PLAIN_SCALE_MAX: usize = 64;

fn composed<'a>(json: Parsed<String>, mut parts: impl Iterator<Item = &'a Value>) -> Value {
    Value { custom: parts.find_map(|it| it.custom.clone()), ..Value::new(json) }
}

pub(super) fn list(items: &[Value]) -> Value {
    let texts: Parsed<Vec<_>> = items.iter().map(|it| it.json.clone()).collect();
    composed(texts.map(|texts| format!("[{}]", texts.join(","))), items.iter())
}

/// From keys and values in turn.
fn map(entries: &[Value]) -> Value {
    let mut keys = BTreeSet::new();
    let members = entries.chunks(2).map(|entry| {
        let [key, value] = entry else { return Err("has a map key without a value".to_owned()) };
        let key = match &*key.json.clone()? {
            text if text.starts_with('"') => text.to_owned(),
            text if text.starts_with(['[', '{', 'n']) => {
                return Err("has a map whose key is null, a collection or an object".to_owned());
            }
            text => to_json(&text),
        };
        let member = format!("{key}:{}", value.json.clone()?);
        if keys.insert(key) {
            Ok(member)
        } else {
            Err("has two keys or fields of one name".to_owned())
        }
    });
    let members: Parsed<Vec<String>> = members.collect();
    composed(members.map(|members| format!("{{{}}}", members.join(","))), entries.iter())
}

fn big_integer(part: &Part) -> Option<Value> {
    let magnitude = &part.fields.get("magnitude")?.bytes;
    let value = magnitude
        .iter()
        .try_fold(0_u128, |value, byte| Some(value.checked_mul(256)? + u128::from(*byte)));
    let sign = if part.fields.get("signum")?.integer()? < 0 { "-" } else { "" };
    let json = value.map(|value| format!("{sign}{value}"));
    Some(Value::new(json.ok_or_else(|| "has a number of more than 38 digits".to_owned())))
}

fn big_decimal(part: &Part) -> Option<Value> {
    let scale = part.fields.get("scale")?.integer()?;
    let json = part.fields.get("intVal")?.json.clone().map(|unscaled| {
        let digits = unscaled.trim_start_matches('-');
        let sign = &unscaled[..unscaled.len() - digits.len()];
        match usize::try_from(scale) {
            Ok(0) => unscaled.to_string(),
            Ok(scale @ ..=PLAIN_SCALE_MAX) if digits.is_ascii() => {
                let padded = format!("{digits:0>0$}", scale + 1);
                let (whole, fraction) = padded.split_at(padded.len() - scale);
                format!("{sign}{whole}.{fraction}")
            }
            _ => format!("{unscaled}E{}", -i128::from(scale)),
        }
    });
    Some(Value::new(json))
}

fn uuid(part: &Part) -> Option<Value> {
    let half = |name: &str| part.fields.get(name)?.integer();
    let hex = format!("{:016x}{:016x}", half("mostSigBits")?, half("leastSigBits")?);
    Some(Value::of(&[&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")))
}

/// `None` for a class that is unknown, or not in its documented form.
fn standard(part: &Part, all: &[Part], offset_ms: Option<i64>) -> Option<Value> {
    let (field, objects) = (|name: &str| part.fields.get(name).cloned(), &part.objects[..]);
    let instant = |ms: i64| Value::of(&skep_env::rfc3339(ms));
    let name = part.class.name.strip_prefix("java.").unwrap_or(&part.class.name);
    Some(match name.strip_prefix("util.").unwrap_or(name) {
        "lang.Boolean"
        | "lang.Byte"
        | "lang.Short"
        | "lang.Integer"
        | "lang.Long"
        | "lang.Float"
        | "lang.Double"
        | "lang.Character"
        | "concurrent.atomic.AtomicInteger"
        | "concurrent.atomic.AtomicLong" => field("value")?,
        "math.BigInteger" => big_integer(part)?,
        "math.BigDecimal" => big_decimal(part)?,
        "UUID" => uuid(part)?,
        "Date"
            if let Some(it) = all
                .iter()
                .find(|it| matches!(&*it.class.name, "java.sql.Date" | "java.sql.Time")) =>
        {
            let ms = Input(&part.data).long().ok()?;
            match offset_ms.filter(|_| &*it.class.name == "java.sql.Date") {
                Some(offset_ms) => Value::of(&time::day(ms, offset_ms)?),
                None => Value { custom: Some(it.class.name.clone()), ..instant(ms) },
            }
        }
        "Date" => {
            // A `java.sql.Timestamp` keeps the fraction of its second apart.
            let nanos = all.iter().filter(|it| &*it.class.name == "java.sql.Timestamp");
            let nanos = nanos.filter_map(|it| it.fields.get("nanos")?.integer()).sum();
            Value::of(&time::instant(Input(&part.data).long().ok()?, nanos)?)
        }
        "Calendar" => instant(field("time")?.integer()?),
        "org.joda.time.base.BaseDateTime" => instant(field("iMillis")?.integer()?),
        "time.Ser" => Value::of(&time::text(&mut Input(&part.data)).ok()?),
        "ArrayList"
        | "LinkedList"
        | "ArrayDeque"
        | "HashSet"
        | "concurrent.CopyOnWriteArrayList" => list(objects),
        // Its comparator comes first.
        "TreeSet" => list(objects.get(1..)?),
        "Vector" => {
            let (array, count) =
                (field("elementData")?, usize::try_from(field("elementCount")?.integer()?).ok()?);
            let json = array
                .json
                .clone()
                .map(|_| array.items.get(..count).map(|it| format!("[{}]", it.join(","))));
            Value { custom: array.custom, ..Value::new(json.transpose()?) }
        }
        "Arrays$ArrayList" => field("a")?,
        "Collections$EmptyList" | "Collections$EmptySet" => list(&[]),
        "Collections$SingletonList" | "Collections$SingletonSet" => list(&[field("element")?]),
        "Collections$UnmodifiableCollection" | "Collections$SynchronizedCollection" => field("c")?,
        "Collections$UnmodifiableMap" | "Collections$SynchronizedMap" => field("m")?,
        "Collections$EmptyMap" => map(&[]),
        "Collections$SingletonMap" => map(&[field("k")?, field("v")?]),
        "HashMap" | "TreeMap" | "EnumMap" => map(objects),
        // The defaults of `Properties` would be lost.
        "Hashtable"
            if all
                .iter()
                .filter_map(|it| it.fields.get("defaults"))
                .all(|it| it.json.as_deref() == Ok("null")) =>
        {
            map(objects)
        }
        // It ends with two nulls.
        "concurrent.ConcurrentHashMap" => map(objects.get(..objects.len().checked_sub(2)?)?),
        // Of `List.of`, `Set.of` and `Map.of`.
        "CollSer" if field("tag")?.integer()? & 0xff == 3 => map(objects),
        "CollSer" => list(objects),
        _ => return None,
    })
}

/// An object of an application's class becomes its fields.
pub(super) fn value(parts: &[Part], offset_ms: Option<i64>) -> Value {
    let is_library =
        |it: &&Part| it.class.name.starts_with("java.") || it.class.name.starts_with("org.joda.");
    let own = || parts.iter().filter(|it| !is_library(it));
    let has_own_data =
        own().any(|it| !it.fields.is_empty() || !it.data.is_empty() || !it.objects.is_empty());
    if !has_own_data && let Some(value) = parts.iter().find_map(|it| standard(it, parts, offset_ms))
    {
        return value;
    }
    if let Some(part) = parts.iter().find(|it| !it.data.is_empty() || !it.objects.is_empty()) {
        return Value::new(Err(format!(
            "has a {}, whose data only that class can read",
            part.class.name
        )));
    }
    let fields = parts.iter().flat_map(|it| &it.fields);
    let entries: Vec<Value> =
        fields.flat_map(|(name, value)| [Value::of(&&**name), value.clone()]).collect();
    Value { custom: parts.last().map(|it| it.class.name.clone()), ..map(&entries) }
}
