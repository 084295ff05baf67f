//! The types of settings. Each is parsed from the same text in a flag, the environment and a file.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use skep_broker_api::{FeatureLevel, Zone};
use skep_connectors::Allowlist;
use skep_gateway::TenantRateLimits;
use skep_gateway::authentication::{Claim, HttpUrl, RedirectUri, SignatureAlgorithm};
use skep_gateway::management::LogLevel;
use skep_gateway::server::{BasePath, CorsOrigins, TrustedHosts};
use skep_object_storage::StoreUrl;
use skep_view::{History, VariableHistory};

use crate::limits::HISTORY_PERIODS_MAX;
use crate::redact;

/// How flags and output treat the values of a type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Text,
    Path,
    /// The flag alone means `true`.
    Switch,
    Secret,
}

/// The type of a setting.
pub(crate) trait Value: Sized {
    const KIND: Kind = Kind::Text;

    fn parse(text: &str) -> Result<Self, String>;

    fn parse_os(text: &OsStr) -> Result<Self, String> {
        Self::parse(text.to_str().ok_or("the value is not valid UTF-8")?)
    }

    /// The value of a setting that is unset and has no default.
    fn unset() -> Option<Self> {
        None
    }
}

impl<T: Value> Value for Option<T> {
    const KIND: Kind = T::KIND;

    fn parse(text: &str) -> Result<Self, String> {
        T::parse(text).map(Some)
    }

    fn parse_os(text: &OsStr) -> Result<Self, String> {
        T::parse_os(text).map(Some)
    }

    fn unset() -> Option<Self> {
        Some(None)
    }
}

pub(crate) fn items(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').map(str::trim).filter(|item| !item.is_empty())
}

impl<T: Value> Value for Vec<T> {
    const KIND: Kind = if matches!(T::KIND, Kind::Secret) { Kind::Secret } else { Kind::Text };

    fn parse(text: &str) -> Result<Self, String> {
        items(text).map(T::parse).collect()
    }
}

/// Implements [`Value`] with `FromStr`. A description of the valid values replaces the type's own error.
macro_rules! from_str {
    ($($type:ty $(: $expected:literal)?,)*) => {$(
        impl Value for $type {
            fn parse(text: &str) -> Result<Self, String> {
                text.parse()$(.map_err(|_| format!("'{text}' is not {}", $expected)))?
            }
        }
    )*};
}

from_str! {
    String: "text",
    u16: "a number from 0 to 65535",
    u32: "a number from 0 to 4294967295",
    NonZeroU32: "a number from 1 to 4294967295",
    LogLevel: "a log level: off, error, warn, info, debug or trace",
    Allowlist, BasePath, Claim, HttpUrl, RedirectUri, SignatureAlgorithm, StoreUrl,
    TenantRateLimits, VariableHistory, Zone,
}

impl Value for FeatureLevel {
    fn parse(text: &str) -> Result<Self, String> {
        let level = text.parse().ok().and_then(Self::from_number).filter(|it| *it <= Self::LATEST);
        level.ok_or_else(|| format!("'{text}' is not a feature level from 1 to {}", Self::LATEST))
    }
}

impl Value for bool {
    const KIND: Kind = Kind::Switch;

    fn parse(text: &str) -> Result<Self, String> {
        match text.to_ascii_lowercase().as_str() {
            "true" | "t" | "on" | "yes" | "y" | "1" => Ok(true),
            "false" | "f" | "off" | "no" | "n" | "0" => Ok(false),
            _ => Err(format!("'{text}' is neither true nor false")),
        }
    }
}

impl Value for PathBuf {
    const KIND: Kind = Kind::Path;

    fn parse(text: &str) -> Result<Self, String> {
        Self::parse_os(text.as_ref())
    }

    fn parse_os(text: &OsStr) -> Result<Self, String> {
        // Paths are logged, so `s3://key:secret@bucket` must not pass for one.
        let lossy = text.to_string_lossy();
        if lossy.contains("://") && redact::credentials(&lossy) != lossy {
            return Err("expected a path, not a URL".to_owned());
        }
        Ok(text.into())
    }
}

impl Value for IpAddr {
    fn parse(text: &str) -> Result<Self, String> {
        if text.eq_ignore_ascii_case("localhost") {
            return Ok(Ipv4Addr::LOCALHOST.into());
        }
        text.parse()
            .map_err(|_| format!("'{text}' is not an IP address such as 127.0.0.1, 0.0.0.0 or ::1"))
    }
}

impl Value for Duration {
    fn parse(text: &str) -> Result<Self, String> {
        skep_terminal::duration::parse(text.trim())
    }
}

impl Value for TrustedHosts {
    fn parse(text: &str) -> Result<Self, String> {
        Self::new(items(text))
    }
}

impl Value for CorsOrigins {
    fn parse(text: &str) -> Result<Self, String> {
        Self::new(items(text))
    }
}

/// A retention, with overrides by process, by tenant, and by both: `30d,order=1000d,@red=90d,ping@red=1h`.
impl Value for History {
    fn parse(text: &str) -> Result<Self, String> {
        let mut history = Self::default();
        let mut usual = None;
        for part in text.split(',') {
            if let Some((name, time)) = part.split_once('=') {
                // A process id is an XML name, so it has no `@`.
                let name = name.trim();
                let (overrides, id) =
                    match name.split_once('@').map(|(it, tenant)| (it.trim(), tenant.trim())) {
                        None => (&mut history.of_processes, name),
                        Some((_, "")) => {
                            return Err(format!(
                                "'{name}' has no tenant; write @TENANT=90d or PROCESS@TENANT=90d"
                            ));
                        }
                        Some(("", tenant)) => (&mut history.of_tenants, tenant),
                        Some((process, tenant)) => (
                            history.of_tenant_processes.entry(tenant.to_owned()).or_default(),
                            process,
                        ),
                    };
                overrides.insert(id.to_owned(), Duration::parse(time)?);
            } else if usual.replace(Duration::parse(part)?).is_some() {
                return Err(format!(
                    "'{text}' has two default retentions; write 30d,PROCESS=90d to override one process"
                ));
            }
        }
        if history.overrides().collect::<std::collections::BTreeSet<_>>().len()
            > HISTORY_PERIODS_MAX
        {
            return Err(format!(
                "processes and tenants can have at most {HISTORY_PERIODS_MAX} different retentions"
            ));
        }
        history.usual = usual.unwrap_or(history.usual);
        Ok(history)
    }
}

/// A value that never appears in output, errors or `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(pub String);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

impl Value for Secret {
    const KIND: Kind = Kind::Secret;

    fn parse(text: &str) -> Result<Self, String> {
        Ok(Self(text.to_owned()))
    }
}

/// A number of bytes: `512MB`, `2GiB`, `1000000`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ByteSize(pub usize);

impl Value for ByteSize {
    fn parse(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let invalid = || format!("'{text}' is not a size such as 512MB or 2GB");
        let (number, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
        let factor: usize = match unit.trim().to_ascii_lowercase().as_str() {
            "" | "b" => 1,
            "k" | "kb" | "kib" => 1 << 10,
            "m" | "mb" | "mib" => 1 << 20,
            "g" | "gb" | "gib" => 1 << 30,
            _ => return Err(invalid()),
        };
        let bytes = number.parse().ok().and_then(|number| factor.checked_mul(number));
        bytes.map(Self).ok_or_else(invalid)
    }
}

/// The retention policy when the disk is nearly full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WhenFull {
    /// Delete the oldest history early.
    Delete,
    /// Keep the history, and reject new work until there is space.
    Keep,
}

impl Value for WhenFull {
    fn parse(text: &str) -> Result<Self, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "delete" => Ok(Self::Delete),
            "keep" => Ok(Self::Keep),
            _ => Err(format!("'{text}' is neither delete nor keep")),
        }
    }
}

/// The format of the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    /// Human-readable lines.
    Text,
    /// JSON lines with Stackdriver fields.
    Json,
}

impl Value for LogFormat {
    fn parse(text: &str) -> Result<Self, String> {
        // The other names are Zeebe's appenders. Skep always logs to stderr.
        match text.to_ascii_lowercase().as_str() {
            "text" | "console" | "rollingfile" => Ok(Self::Text),
            "json" | "stackdriver" => Ok(Self::Json),
            _ => Err(format!("'{text}' is not a log format: text or json")),
        }
    }
}

/// A cluster address. The broker validates host and port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostPort(pub String);

impl Value for HostPort {
    fn parse(text: &str) -> Result<Self, String> {
        // Addresses are logged, and cannot be dialled with credentials anyway.
        if text.contains('@') {
            return Err("a cluster address is HOST:PORT, without credentials".to_owned());
        }
        Ok(Self(text.to_owned()))
    }
}

/// The cluster addresses of brokers by node ID: `0=host:port,1=host:port`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Peers(pub BTreeMap<u32, String>);

impl Value for Peers {
    fn parse(text: &str) -> Result<Self, String> {
        let mut peers = BTreeMap::new();
        for item in items(text) {
            let invalid = || {
                format!(
                    "'{item}' is not a broker such as 0=127.0.0.1:26502; separate brokers by commas"
                )
            };
            let (id, address) = item.split_once('=').ok_or_else(invalid)?;
            let id: u32 = id.trim().parse().map_err(|_| invalid())?;
            if peers.insert(id, HostPort::parse(address.trim())?.0).is_some() {
                return Err(format!("node {id} is listed twice"));
            }
        }
        Ok(Self(peers))
    }
}

impl FromStr for Peers {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::parse(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brokers_are_read() {
        let peers: Peers = "0=a:1, 2=b:2,".parse().unwrap();
        assert_eq!(peers.0, BTreeMap::from([(0, "a:1".to_owned()), (2, "b:2".to_owned())]));
        for wrong in ["a:1", "x=a:1", "0=a:1,0=b:1", "-1=a:1"] {
            assert!(wrong.parse::<Peers>().is_err(), "{wrong}");
        }
        let addresses = Vec::<HostPort>::parse("a:1, b:2").unwrap();
        assert_eq!(addresses, ["a:1", "b:2"].map(|it| HostPort(it.to_owned())));
    }

    #[test]
    fn history_has_a_time_for_all_and_others_for_some() {
        let days = |days: u64| Duration::from_secs(days * 24 * 60 * 60);
        let read = History::parse;
        assert_eq!(read("12d"), Ok(days(12).into()));
        let both = read("7d, order = 900d").unwrap();
        assert_eq!((both.usual, both.of_processes["order"]), (days(7), days(900)));
        assert_eq!(read("order=900d").unwrap().usual, days(30));
        let tenants = read("@red=90d, ping@red=1d,@<default>=2d,ping=3d").unwrap();
        assert_eq!(
            (tenants.of_tenants["red"], tenants.of_tenants["<default>"]),
            (days(90), days(2))
        );
        assert_eq!(tenants.of_tenant_processes["red"]["ping"], days(1));
        assert_eq!(tenants.of_processes["ping"], days(3));
        for wrong in ["", "7", "7d,8d", "order=", "order=7", "@=7d", "order@=7d", "@red"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn sizes_are_read() {
        for (text, bytes) in
            [("1", 1), ("2k", 2048), ("512MB", 512 << 20), ("1 GiB", 1 << 30), ("7b", 7)]
        {
            assert_eq!(ByteSize::parse(text).unwrap().0, bytes, "{text}");
        }
        for text in ["", "x", "1.5GB", "-1", "9999999999999999GB", "5 parsecs"] {
            assert!(ByteSize::parse(text).is_err(), "{text}");
        }
    }
}
