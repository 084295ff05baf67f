//! Reads a serialized Java object as data, by the grammar of the Java Object Serialization Specification.
//!
//! No class is loaded and no code runs. `classes` knows the serialized forms of the JDK's values and collections.

mod classes;
#[cfg(test)]
mod tests;
mod time;

use std::collections::BTreeMap;
use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::cluster::to_json;
use crate::limits::{JAVA_DEPTH_MAX, JAVA_JSON_BYTES_MAX};

const HEADER: [u8; 4] = [0xac, 0xed, 0, 5];
const FIRST_HANDLE: u32 = 0x7e_0000;

const TC_NULL: u8 = 0x70;
const TC_REFERENCE: u8 = 0x71;
const TC_CLASSDESC: u8 = 0x72;
const TC_OBJECT: u8 = 0x73;
const TC_STRING: u8 = 0x74;
const TC_ARRAY: u8 = 0x75;
const TC_CLASS: u8 = 0x76;
const TC_BLOCKDATA: u8 = 0x77;
const TC_ENDBLOCKDATA: u8 = 0x78;
const TC_BLOCKDATALONG: u8 = 0x7a;
const TC_LONGSTRING: u8 = 0x7c;
const TC_ENUM: u8 = 0x7e;

const SC_WRITE_METHOD: u8 = 0x01;
const SC_EXTERNALIZABLE: u8 = 0x04;
const SC_BLOCK_DATA: u8 = 0x08;

/// The error is what the object does, as in "is truncated".
type Parsed<T> = Result<T, String>;

/// The JSON form of a serialized object.
#[derive(Debug, PartialEq)]
pub(super) struct Object {
    pub(super) json: String,
    /// A class in it that has no standard form. Its instances are written as their fields.
    pub(super) custom: Option<String>,
}

/// `offset_ms` is that of the time zone of the source's JVM, in which a `java.sql.Date` has its day.
pub(super) fn read(bytes: &[u8], offset_ms: Option<i64>) -> Parsed<Object> {
    let input = Input(bytes.strip_prefix(&HEADER).ok_or("has no header of Java's serialization")?);
    let mut reader =
        Reader { input, handles: Vec::new(), offset_ms, depth: 0, bytes_left: JAVA_JSON_BYTES_MAX };
    let Value { json, custom, .. } = reader.value()?;
    if !reader.input.0.is_empty() {
        return Err("is followed by further data".to_owned());
    }
    Ok(Object { json: json?.to_string(), custom: custom.map(|it| it.to_string()) })
}

#[derive(Clone)]
struct Value {
    /// An error counts only if the value is used: a collection may have a lock or a comparator that is no data.
    json: Parsed<Rc<str>>,
    custom: Option<Rc<str>>,
    /// Of an array.
    items: Rc<[Rc<str>]>,
    /// Of a byte array.
    bytes: Rc<[u8]>,
}

impl Value {
    fn new(json: Parsed<String>) -> Self {
        Self { json: json.map(Rc::from), custom: None, items: Rc::default(), bytes: Rc::default() }
    }

    fn of(value: &impl serde::Serialize) -> Self {
        Self::new(Ok(to_json(value)))
    }

    fn of_float(value: impl Into<f64> + serde::Serialize + Copy) -> Self {
        match value.into().is_finite() {
            true => Self::of(&value),
            false => Self::new(Err("has a number that is not finite".to_owned())),
        }
    }

    fn integer(&self) -> Option<i64> {
        self.json.as_ref().ok()?.parse().ok()
    }
}

struct Class {
    name: Rc<str>,
    flags: u8,
    /// Their type codes and names.
    fields: Vec<(u8, Rc<str>)>,
    parent: Option<Rc<Class>>,
    ancestors: usize,
}

/// What one class of an object has written.
struct Part {
    class: Rc<Class>,
    fields: BTreeMap<Rc<str>, Value>,
    /// From its `writeObject` or `writeExternal`.
    data: Vec<u8>,
    objects: Vec<Value>,
}

enum Handle {
    /// It is being read.
    Open,
    Class(Rc<Class>),
    Value(Value),
}

struct Input<'a>(&'a [u8]);

impl<'a> Input<'a> {
    fn take(&mut self, length: usize) -> Parsed<&'a [u8]> {
        self.0.split_off(..length).ok_or_else(|| "is truncated".to_owned())
    }

    fn array<const N: usize>(&mut self) -> Parsed<[u8; N]> {
        Ok(self.take(N)?.try_into().expect("it has this length"))
    }

    fn byte(&mut self) -> Parsed<u8> {
        self.array().map(u8::from_be_bytes)
    }

    fn int(&mut self) -> Parsed<i32> {
        self.array().map(i32::from_be_bytes)
    }

    fn long(&mut self) -> Parsed<i64> {
        self.array().map(i64::from_be_bytes)
    }

    /// Each item has a byte at least, so a larger count is wrong.
    fn count(&self, count: i64) -> Parsed<usize> {
        usize::try_from(count)
            .ok()
            .filter(|it| *it <= self.0.len())
            .ok_or_else(|| "is truncated".to_owned())
    }

    fn short_string(&mut self) -> Parsed<String> {
        let length = u16::from_be_bytes(self.array()?);
        self.string(length.into())
    }

    /// Modified UTF-8 encodes each UTF-16 code unit on its own.
    fn string(&mut self, length: usize) -> Parsed<String> {
        let (mut bytes, mut units) = (Input(self.take(length)?), Vec::with_capacity(length));
        while let Ok(first) = bytes.byte() {
            let (bits, following) = match first {
                ..0x80 => (first, 0),
                0xc0..0xe0 => (first & 0x1f, 1),
                0xe0..0xf0 => (first & 0x0f, 2),
                _ => return Err("has a malformed string".to_owned()),
            };
            let rest = bytes.take(following)?.iter();
            units.push(rest.fold(u16::from(bits), |unit, byte| unit << 6 | u16::from(byte & 0x3f)));
        }
        String::from_utf16(&units).map_err(|_| "has a string with an unpaired surrogate".to_owned())
    }
}

struct Reader<'a> {
    input: Input<'a>,
    handles: Vec<Handle>,
    offset_ms: Option<i64>,
    depth: usize,
    bytes_left: usize,
}

fn too_deep() -> String {
    format!("is nested more than {JAVA_DEPTH_MAX} levels deep")
}

impl Reader<'_> {
    fn nested<T>(&mut self, read: fn(&mut Self) -> Parsed<T>) -> Parsed<T> {
        self.depth += 1;
        let result = if self.depth > JAVA_DEPTH_MAX { Err(too_deep()) } else { read(self) };
        self.depth -= 1;
        result
    }

    fn spend(&mut self, bytes: usize) -> Parsed<()> {
        let left = self.bytes_left.checked_sub(bytes);
        self.bytes_left =
            left.ok_or_else(|| format!("takes more than {JAVA_JSON_BYTES_MAX} bytes to read"))?;
        Ok(())
    }

    fn open_handle(&mut self) -> usize {
        self.handles.push(Handle::Open);
        self.handles.len() - 1
    }

    fn referenced(&mut self) -> Parsed<&Handle> {
        let at = u32::from_be_bytes(self.input.array()?).wrapping_sub(FIRST_HANDLE);
        self.handles.get(at as usize).ok_or_else(|| "has a reference to nothing".to_owned())
    }

    /// Each use of a value counts, so its container never exceeds the limit.
    fn value(&mut self) -> Parsed<Value> {
        let value = self.nested(Self::content)?;
        self.spend(
            value.json.as_ref().map_or_else(String::len, |it| it.len()) + size_of::<Value>(),
        )?;
        Ok(value)
    }

    fn content(&mut self) -> Parsed<Value> {
        let tag = self.input.byte()?;
        let class = match tag {
            TC_NULL => return Ok(Value::of(&())),
            TC_REFERENCE => {
                return Ok(match self.referenced()? {
                    Handle::Value(value) => value.clone(),
                    _ => Value::new(Err("refers to itself".to_owned())),
                });
            }
            TC_STRING | TC_LONGSTRING => None,
            TC_OBJECT | TC_ARRAY | TC_ENUM | TC_CLASS => self.nested(Self::class)?,
            _ => return Err(format!("has the unsupported type code {tag:#x}")),
        };
        let handle = self.open_handle();
        let value = match (tag, class) {
            (TC_STRING, _) => Value::of(&self.input.short_string()?),
            (TC_LONGSTRING, _) => {
                let length = self.input.long()?;
                Value::of(&self.input.string(self.input.count(length)?)?)
            }
            (_, None) => return Err("has an object without a class".to_owned()),
            (TC_ENUM, _) => self.value()?,
            (TC_CLASS, Some(class)) => Value::of(&&*class.name),
            (TC_ARRAY, Some(class)) => self.array(&class)?,
            (_, Some(class)) => classes::value(&self.parts(class)?, self.offset_ms),
        };
        self.handles[handle] = Handle::Value(value.clone());
        Ok(value)
    }

    fn class(&mut self) -> Parsed<Option<Rc<Class>>> {
        match self.input.byte()? {
            TC_NULL => return Ok(None),
            TC_CLASSDESC => {}
            TC_REFERENCE if let Handle::Class(class) = self.referenced()? => {
                return Ok(Some(Rc::clone(class)));
            }
            _ => return Err("has a proxy, or a malformed class".to_owned()),
        }
        let (name, _serial_version) = (self.input.short_string()?.into(), self.input.long()?);
        let (handle, flags, mut fields) = (self.open_handle(), self.input.byte()?, Vec::new());
        for _ in 0..u16::from_be_bytes(self.input.array()?) {
            let (code, name) = (self.input.byte()?, self.input.short_string()?);
            if matches!(code, b'L' | b'[') {
                self.value()?;
            }
            fields.push((code, name.into()));
        }
        self.annotation()?;
        let parent = self.nested(Self::class)?;
        let ancestors = parent.as_ref().map_or(0, |it| it.ancestors + 1);
        if ancestors > JAVA_DEPTH_MAX {
            return Err(too_deep());
        }
        let class = Rc::new(Class { name, flags, fields, parent, ancestors });
        self.handles[handle] = Handle::Class(Rc::clone(&class));
        Ok(Some(class))
    }

    fn annotation(&mut self) -> Parsed<(Vec<u8>, Vec<Value>)> {
        let (mut data, mut objects) = (Vec::new(), Vec::new());
        loop {
            if !matches!(
                self.input.0.first(),
                Some(&(TC_ENDBLOCKDATA | TC_BLOCKDATA | TC_BLOCKDATALONG))
            ) {
                objects.push(self.value()?);
                continue;
            }
            let length = match self.input.byte()? {
                TC_ENDBLOCKDATA => return Ok((data, objects)),
                TC_BLOCKDATA => self.input.byte()?.into(),
                _ => self.input.int()?.into(),
            };
            data.extend(self.input.take(self.input.count(length)?)?);
        }
    }

    fn field(&mut self, code: u8) -> Parsed<Value> {
        let input = &mut self.input;
        let value = match code {
            b'B' => Value::of(&i8::from_be_bytes(input.array()?)),
            b'S' => Value::of(&i16::from_be_bytes(input.array()?)),
            b'I' => Value::of(&input.int()?),
            b'J' => Value::of(&input.long()?),
            b'F' => Value::of_float(f32::from_be_bytes(input.array()?)),
            b'D' => Value::of_float(f64::from_be_bytes(input.array()?)),
            b'Z' => Value::of(&(input.byte()? != 0)),
            b'C' => {
                let character = char::from_u32(u16::from_be_bytes(input.array()?).into());
                Value::new(
                    character
                        .map(|it| to_json(&it))
                        .ok_or_else(|| "has an unpaired surrogate".to_owned()),
                )
            }
            b'L' | b'[' => return self.value(),
            _ => return Err("has a field of an unknown type".to_owned()),
        };
        self.spend(size_of::<Value>())?;
        Ok(value)
    }

    fn array(&mut self, class: &Class) -> Parsed<Value> {
        let length = self.input.int()?;
        let (length, code) =
            (self.input.count(length.into())?, class.name.bytes().nth(1).unwrap_or_default());
        if code == b'B' {
            let bytes = self.input.take(length)?;
            let (bytes, text) = (bytes.into(), Value::of(&STANDARD.encode(bytes)));
            return Ok(Value { bytes, custom: Some("byte[]".into()), ..text });
        }
        let items = (0..length).map(|_| self.field(code)).collect::<Parsed<Vec<_>>>()?;
        let texts = items.iter().filter_map(|it| it.json.clone().ok()).collect();
        Ok(Value { items: texts, ..classes::list(&items) })
    }

    /// From the topmost superclass down.
    fn parts(&mut self, class: Rc<Class>) -> Parsed<Vec<Part>> {
        let is_external = class.flags & SC_EXTERNALIZABLE != 0;
        if is_external && class.flags & SC_BLOCK_DATA == 0 {
            return Err(format!("has a {}, whose data only that class can read", class.name));
        }
        let chain =
            std::iter::successors(Some(class), |it| it.parent.clone().filter(|_| !is_external));
        let mut parts = Vec::new();
        for class in chain.collect::<Vec<_>>().into_iter().rev() {
            let mut fields = BTreeMap::new();
            self.spend(class.name.len())?;
            for (code, name) in &class.fields {
                self.spend(name.len())?;
                fields.insert(Rc::clone(name), self.field(*code)?);
            }
            let has_annotation = is_external || class.flags & SC_WRITE_METHOD != 0;
            let (data, objects) =
                if has_annotation { self.annotation()? } else { Default::default() };
            parts.push(Part { class, fields, data, objects });
        }
        Ok(parts)
    }
}
