//! A call hierarchy: the portable state of a root process instance and the instances that it has called.
//!
//! An import command carries one, and an export query returns them. It is never logged or stored. Its keys are those of
//! the source, as strings. `None` and 0 mean that the source does not know a value, which the engine then derives from the
//! model. Variables and collections are MessagePack. `format.rs` declares the fields, and
//! `docs/reference/import-format.md` describes them.
#![allow(missing_docs, reason = "the reference page of the format describes the fields")]

mod format;
mod job;

use bytes::Bytes;
use prost::{Enumeration, Message};

use crate::{ErrorType, Header};

#[derive(Clone, PartialEq, Message)]
pub struct Hierarchy {
    /// The root process instance first, and each parent before its children.
    #[prost(message, repeated, tag = "1")]
    pub elements: Vec<Element>,
    /// What runs when the instances are resumed, in order.
    #[prost(message, repeated, tag = "2")]
    pub steps: Vec<Step>,
}

impl Hierarchy {
    /// The form that a command carries.
    #[must_use]
    pub fn to_bytes(&self) -> Bytes {
        self.encode_to_vec().into()
    }

    /// Reads [`Hierarchy::to_bytes`]; `None` if they are damaged.
    #[must_use]
    pub fn from_bytes(bytes: &Bytes) -> Option<Self> {
        Self::decode(bytes.clone()).ok()
    }

    /// The key of the root process instance; empty if there is none.
    #[must_use]
    pub fn root_key(&self) -> &str {
        self.elements.first().map_or("", |root| &root.key)
    }

    /// Its process instances, the root first.
    pub fn processes(&self) -> impl Iterator<Item = &Process> {
        self.elements.iter().filter_map(|element| element.process.as_ref())
    }
}

/// A list that can be absent.
#[derive(Clone, PartialEq, Message)]
pub struct Headers {
    #[prost(message, repeated, tag = "1")]
    pub headers: Vec<Header>,
}

/// The error type that the import format has this name for.
#[must_use]
pub fn error_type(name: &str) -> Option<ErrorType> {
    let mut types = (0..=i32::from(u8::MAX)).filter_map(|number| ErrorType::try_from(number).ok());
    types.find(|it| it.name() == name)
}

macro_rules! enumerations {
    ($($_api:ident => $name:ident $variants:tt)*) => {$(
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Enumeration)]
        #[repr(i32)]
        pub enum $name $variants
    )*};
}

macro_rules! messages {
    ($($(#[$doc:meta])* $_api:ident => $name:ident $({
        $($(#[$field_doc:meta])* $api:ident: $api_type:ty => $prost:tt $($own:ident: $own_type:ty)?,)*
    })+)*) => {$(
        message! {
            $(#[$doc])* $name {
                $($($(#[$field_doc])* #[prost $prost] $($own: $own_type |)? $api: $api_type,)*)+
            }
        }
    )*};
}

/// Of two alternatives for a field, it takes the first.
macro_rules! message {
    ($(#[$doc:meta])* $name:ident {
        $($(#[$attribute:meta])* $field:ident: $type:ty $(| $_field:ident: $_type:ty)?,)*
    }) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Message)]
        pub struct $name {
            $($(#[$attribute])* pub $field: $type,)*
        }
    };
}

crate::hierarchy_format!(enumerations, messages);

impl Copy for Timer {}
