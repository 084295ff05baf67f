//! The types of TLS settings.

use std::ffi::OsStr;
use std::path::PathBuf;

use skep_tls::ClusterMode;

use crate::values::{Kind, Value};

/// The path of a PEM file. Spring Boot's prefix `file:` is allowed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PemFile(pub PathBuf);

impl Value for PemFile {
    const KIND: Kind = Kind::Path;

    fn parse(text: &str) -> Result<Self, String> {
        // Paths are logged, so a key must not pass for one.
        if text.contains("-----BEGIN") || text.starts_with("base64:") {
            return Err("expected the path of a PEM file, not its content".to_owned());
        }
        PathBuf::parse(text.strip_prefix("file:").unwrap_or(text)).map(Self)
    }

    fn parse_os(text: &OsStr) -> Result<Self, String> {
        text.to_str().map_or_else(|| PathBuf::parse_os(text).map(Self), Self::parse)
    }
}

/// Whether clients are asked for a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientAuthMode {
    /// They are not.
    None,
    /// One that is presented is verified.
    Optional,
    /// Every request except a health probe needs one.
    Required,
}

impl Value for ClientAuthMode {
    fn parse(text: &str) -> Result<Self, String> {
        // `want` and `need` are Spring Boot's names.
        match text.to_ascii_lowercase().as_str() {
            "none" => Ok(Self::None),
            "optional" | "want" => Ok(Self::Optional),
            "required" | "require" | "need" => Ok(Self::Required),
            _ => Err(format!("'{text}' is not none, optional or required")),
        }
    }
}

/// The mode of TLS between nodes; `None` is off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClusterTlsMode(pub Option<ClusterMode>);

impl Value for ClusterTlsMode {
    fn parse(text: &str) -> Result<Self, String> {
        match (text.to_ascii_lowercase().as_str(), bool::parse(text)) {
            ("prefer", _) => Ok(Self(Some(ClusterMode::Prefer))),
            ("require" | "required", _) | (_, Ok(true)) => Ok(Self(Some(ClusterMode::Require))),
            (_, Ok(false)) => Ok(Self(None)),
            _ => Err(format!("'{text}' is not off, prefer or require")),
        }
    }
}
