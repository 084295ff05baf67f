//! The declaration of a setting, and the macro that turns declarations into constants.

use std::ffi::OsStr;
use std::marker::PhantomData;
use std::ops::Deref;

use crate::values::{Kind, Value};

/// The kind of server process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// `skep serve`: a broker with an embedded gateway.
    Broker = 1,
    /// `skep gateway`: a standalone gateway.
    Gateway = 2,
}

/// The bit set of both roles.
pub(crate) const BOTH: u8 = Role::Broker as u8 | Role::Gateway as u8;

/// Everything about a setting except its Rust type.
#[derive(Debug, Clone, Copy)]
pub struct Declaration {
    /// The file key. The flag is `--KEY`, and the environment variable `SKEP_KEY`.
    pub key: &'static str,
    pub(crate) value_name: &'static str,
    pub(crate) roles: u8,
    pub(crate) default: Option<&'static str>,
    default_help: Option<&'static str>,
    pub(crate) aliases: &'static [&'static str],
    pub(crate) section: &'static str,
    pub(crate) help: &'static str,
    pub(crate) kind: Kind,
    pub(crate) validate: fn(&OsStr) -> Result<(), String>,
}

/// Declares a setting of brokers and gateways.
pub(crate) const fn both(key: &'static str, value_name: &'static str) -> Declaration {
    Declaration {
        key,
        value_name,
        roles: BOTH,
        default: None,
        default_help: None,
        aliases: &[],
        section: "",
        help: "",
        kind: Kind::Text,
        validate: |_| Ok(()),
    }
}

/// Declares a setting of brokers.
pub(crate) const fn broker(key: &'static str, value_name: &'static str) -> Declaration {
    Declaration { roles: Role::Broker as u8, ..both(key, value_name) }
}

/// Declares a setting of standalone gateways.
pub(crate) const fn gateway(key: &'static str, value_name: &'static str) -> Declaration {
    Declaration { roles: Role::Gateway as u8, ..both(key, value_name) }
}

impl Declaration {
    /// The default, written as a user would. Required unless the type is an `Option`.
    pub(crate) const fn default(self, text: &'static str) -> Self {
        Self { default: Some(text), ..self }
    }

    /// Describes a default that depends on the data folder or on another setting.
    pub(crate) const fn default_help(self, text: &'static str) -> Self {
        Self { default_help: Some(text), ..self }
    }

    /// Equivalent Zeebe, Camunda and Spring Boot names, highest precedence first. Only brokers read
    /// `ZEEBE_BROKER_*`, and only standalone gateways `ZEEBE_GATEWAY_*`.
    pub(crate) const fn aliases(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    pub(crate) fn applies_to(&self, role: Role) -> bool {
        self.roles & role as u8 != 0
    }

    /// A secret has no flag and no file key: process lists and shared files would expose it.
    pub(crate) fn is_secret(&self) -> bool {
        self.kind == Kind::Secret
    }

    pub(crate) fn variable(&self) -> String {
        format!("SKEP_{}", self.key.to_ascii_uppercase().replace('-', "_"))
    }

    /// The environment variables that set it, highest precedence first.
    pub(crate) fn variables(&self, role: Role) -> impl Iterator<Item = String> + use<> {
        let other = if role == Role::Broker { "ZEEBE_GATEWAY_" } else { "ZEEBE_BROKER_" };
        let aliases = self.aliases.iter().filter(move |alias| !alias.starts_with(other));
        std::iter::once(self.variable()).chain(aliases.map(|alias| (*alias).to_owned()))
    }

    pub(crate) fn documented_default(&self) -> Option<&'static str> {
        self.default_help.or(self.default)
    }
}

/// A setting whose values have type `T`.
#[derive(Debug)]
pub struct Setting<T> {
    pub(crate) declaration: Declaration,
    value: PhantomData<T>,
}

impl<T> Deref for Setting<T> {
    type Target = Declaration;

    fn deref(&self) -> &Declaration {
        &self.declaration
    }
}

/// Completes a declaration with what follows from its type and its place in `declare!`.
pub(crate) const fn typed<T: Value>(
    declaration: Declaration,
    section: &'static str,
    help: &'static str,
) -> Setting<T> {
    let declaration = Declaration {
        section,
        help: help.trim_ascii(),
        kind: T::KIND,
        validate: |text| T::parse_os(text).map(drop),
        ..declaration
    };
    Setting { declaration, value: PhantomData }
}

/// Defines a constant for each setting, and `ALL`. The doc comment is the help text.
macro_rules! declare {
    ($($section:literal { $($(#[doc = $help:literal])+ $name:ident: $type:ty = $declaration:expr;)* })*) => {
        $($(
            $(#[doc = $help])+
            pub const $name: $crate::Setting<$type> =
                $crate::declaration::typed($declaration, $section, concat!($($help),+));
        )*)*

        /// Every setting, in the order of the help and the reference page.
        pub(crate) static ALL: &[$crate::Declaration] = &[$($($name.declaration,)*)*];
    };
}
pub(crate) use declare;
