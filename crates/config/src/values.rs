//! What options hold, each read from the same text in flags, environment and file.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;

use skep_gateway::management::LogLevel;
use skep_gateway::server::TrustedHosts;

use crate::limits::HISTORY_PROCESSES_MAX;

/// An address to listen on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Address(pub IpAddr);

impl FromStr for Address {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.eq_ignore_ascii_case("localhost") {
            return Ok(Self(IpAddr::V4(Ipv4Addr::LOCALHOST)));
        }
        let address = text.parse().map_err(|_| {
            format!("'{text}' is not an IP address such as 127.0.0.1, 0.0.0.0 or ::1")
        })?;
        Ok(Self(address))
    }
}

/// A number of bytes: `512MB`, `2GiB`, `1000000`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ByteSize(pub usize);

impl FromStr for ByteSize {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let digits = text.bytes().take_while(u8::is_ascii_digit).count();
        let (number, unit) = text.split_at(digits);
        let factor: usize = match unit.trim().to_ascii_lowercase().as_str() {
            "" | "b" => 1,
            "k" | "kb" | "kib" => 1 << 10,
            "m" | "mb" | "mib" => 1 << 20,
            "g" | "gb" | "gib" => 1 << 30,
            _ => return Err(format!("'{text}' is not a size such as 512MB or 2GB")),
        };
        number
            .parse::<usize>()
            .ok()
            .and_then(|number| number.checked_mul(factor))
            .map(Self)
            .ok_or_else(|| format!("'{text}' is not a size such as 512MB or 2GB"))
    }
}

/// A duration: `500ms`, `5s`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Interval(pub std::time::Duration);

impl FromStr for Interval {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        skep_terminal::duration::parse(text.trim()).map(Self)
    }
}

/// How long the view remembers what has ended: `30d`, and with `30d,order=1000d,ping=1h` some processes longer or shorter.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct History(pub skep_view::History);

impl FromStr for History {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut history = skep_view::History::default();
        let mut usual = None;
        for part in text.split(',').map(str::trim) {
            let Some((process, time)) = part.split_once('=') else {
                let time = skep_terminal::duration::parse(part)?;
                if usual.replace(time).is_some() {
                    return Err(format!(
                        "'{text}' has two times for all: write 30d,PROCESS=90d for one process"
                    ));
                }
                continue;
            };
            let time = skep_terminal::duration::parse(time.trim())?;
            history.of_processes.insert(process.trim().to_owned(), time);
        }
        if history.of_processes.len() > HISTORY_PROCESSES_MAX {
            return Err(format!(
                "at most {HISTORY_PROCESSES_MAX} processes have times of their own"
            ));
        }
        history.usual = usual.unwrap_or(history.usual);
        Ok(Self(history))
    }
}

/// What becomes of history when the disk is nearly full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WhenFull {
    /// What has ended goes before its time.
    Delete,
    /// It stays, and new work is rejected until there is room.
    Keep,
}

impl FromStr for WhenFull {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "delete" => Ok(Self::Delete),
            "keep" => Ok(Self::Keep),
            _ => Err(format!("'{text}' is neither delete nor keep")),
        }
    }
}

/// Form of the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    /// For people.
    Text,
    /// One JSON object a line, with the fields of Stackdriver.
    Json,
}

impl FromStr for LogFormat {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.to_ascii_lowercase().as_str() {
            // What the field writes into files is here for whoever collects stderr.
            "text" | "console" | "rollingfile" => Ok(Self::Text),
            "json" | "stackdriver" => Ok(Self::Json),
            _ => Err(format!("'{text}' is not a log format: text or json")),
        }
    }
}

/// A log level.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Level(pub LogLevel);

impl FromStr for Level {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        text.parse().map(Self)
    }
}

/// Brokers and where they are dialled: `0=host:port,1=host:port`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Peers(pub BTreeMap<u32, String>);

impl FromStr for Peers {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut peers = BTreeMap::new();
        for part in text.split(',').map(str::trim).filter(|part| !part.is_empty()) {
            let wrong = || {
                format!(
                    "'{part}' is not a broker such as 0=127.0.0.1:26502; separate them by commas"
                )
            };
            let (id, address) = part.split_once('=').ok_or_else(wrong)?;
            let id: u32 = id.trim().parse().map_err(|_| wrong())?;
            if peers.insert(id, address.trim().to_owned()).is_some() {
                return Err(format!("node {id} is there twice"));
            }
        }
        Ok(Self(peers))
    }
}

/// Addresses separated by commas.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Addresses(pub Vec<String>);

impl FromStr for Addresses {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split(',').map(str::trim).filter(|part| !part.is_empty());
        Ok(Self(parts.map(str::to_owned).collect()))
    }
}

/// Host names separated by commas.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Hosts(pub TrustedHosts);

impl FromStr for Hosts {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let names = text.split(',').map(str::trim).filter(|name| !name.is_empty());
        TrustedHosts::new(names).map(Self)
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
        assert_eq!("a:1, b:2".parse::<Addresses>().unwrap().0, ["a:1", "b:2"]);
    }

    #[test]
    fn history_has_a_time_for_all_and_others_for_some() {
        let days = |days: u64| std::time::Duration::from_secs(days * 24 * 60 * 60);
        let read = |text: &str| text.parse::<History>().map(|history| history.0);
        assert_eq!(read("12d"), Ok(days(12).into()));
        let both = read("7d, order = 900d").unwrap();
        assert_eq!((both.usual, both.of_processes["order"]), (days(7), days(900)));
        assert_eq!(read("order=900d").unwrap().usual, days(30));
        for wrong in ["", "7", "7d,8d", "order=", "order=7"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn sizes_are_read() {
        for (text, bytes) in
            [("1", 1), ("2k", 2048), ("512MB", 512 << 20), ("1 GiB", 1 << 30), ("7b", 7)]
        {
            assert_eq!(text.parse::<ByteSize>().unwrap().0, bytes, "{text}");
        }
        for text in ["", "x", "1.5GB", "-1", "9999999999999999GB", "5 parsecs"] {
            assert!(text.parse::<ByteSize>().is_err(), "{text}");
        }
    }
}
