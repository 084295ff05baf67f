//! Command-line flags, generated from the declarations.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt;

use clap::builder::{OsStringValueParser, PathBufValueParser, TypedValueParser};
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, ValueHint};

use crate::backup::STORE_SETTINGS;
use crate::connectors::CONNECTOR_SETTINGS;
use crate::declaration::{BOTH, Declaration, Role};
use crate::documents::DOCUMENT_STORE_SETTINGS;
use crate::settings::ALL;
use crate::values::Kind;

/// The flags of `skep serve`.
pub type ServerOptions = Options<{ Role::Broker as u8 }>;
/// The flags of `skep gateway`.
pub type GatewayOptions = Options<{ Role::Gateway as u8 }>;
/// The flags of both.
pub type AnyOptions = Options<BOTH>;

/// The flags that locate a backup store.
pub type StoreOptions = Options<STORE>;

/// In place of a set of roles: only [`STORE_SETTINGS`].
const STORE: u8 = 0;

/// The flags that locate a document store.
pub type DocumentOptions = Options<DOCUMENTS>;

/// In place of a set of roles: only [`DOCUMENT_STORE_SETTINGS`].
const DOCUMENTS: u8 = 4;

/// The flags that `skep connectors` shares with servers.
pub type ConnectorOptions = Options<CONNECTORS>;

/// In place of a set of roles: only [`CONNECTOR_SETTINGS`].
const CONNECTORS: u8 = 8;

/// Flag values by key.
pub(crate) type Flags = BTreeMap<&'static str, OsString>;

/// The flags of a set of roles. Values stay unparsed, so that their errors are reported with those of other sources.
#[derive(Clone, Default)]
pub struct Options<const ROLES: u8>(pub(crate) Flags);

impl<const ROLES: u8> Options<ROLES> {
    /// Sets a flag unless it was given.
    #[must_use]
    pub fn or(mut self, setting: &Declaration, value: impl Into<OsString>) -> Self {
        self.0.entry(setting.key).or_insert_with(|| value.into());
        self
    }

    /// Whether a flag was given.
    #[must_use]
    pub fn has(&self, setting: &Declaration) -> bool {
        self.0.contains_key(setting.key)
    }

    /// Whether no flag was given.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn declarations() -> impl Iterator<Item = &'static Declaration> {
        ALL.iter().filter(|setting| match ROLES {
            STORE => STORE_SETTINGS.iter().any(|it| it.key == setting.key),
            DOCUMENTS => DOCUMENT_STORE_SETTINGS.iter().any(|it| it.key == setting.key),
            CONNECTORS => CONNECTOR_SETTINGS.iter().any(|it| it.key == setting.key),
            _ => setting.roles & ROLES != 0 && !setting.is_secret(),
        })
    }
}

impl<const ROLES: u8> fmt::Debug for Options<ROLES> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

fn argument(setting: &Declaration) -> Arg {
    let default = setting.documented_default().map(|it| format!(" [default: {it}]"));
    let argument = Arg::new(setting.key)
        .long(setting.key)
        .value_name(setting.value_name)
        .value_parser(OsStringValueParser::new())
        .help(format!("{}{}", setting.help, default.unwrap_or_default()))
        .help_heading(setting.section);
    match setting.kind {
        Kind::Switch => argument.num_args(0..=1).default_missing_value("true"),
        // Rejects an empty path, as in `--data-dir "$UNSET"`.
        Kind::Path => argument
            .value_parser(PathBufValueParser::new().map(OsString::from))
            .value_hint(ValueHint::AnyPath),
        Kind::Text | Kind::Secret => argument,
    }
}

impl<const ROLES: u8> Args for Options<ROLES> {
    fn augment_args(command: Command) -> Command {
        command.args(Self::declarations().map(argument))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl<const ROLES: u8> FromArgMatches for Options<ROLES> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let given = |it: &Declaration| Some((it.key, matches.get_one::<OsString>(it.key)?.clone()));
        Ok(Self(Self::declarations().filter_map(given).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.extend(Self::from_arg_matches(matches)?.0);
        Ok(())
    }
}
