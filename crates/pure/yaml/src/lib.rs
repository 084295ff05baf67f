//! The YAML reader of chaos experiments and server settings.
//!
//! `saphyr-parser` parses. This crate adds what the serde-based YAML crates lack: the source position of every key and
//! value for error messages, a choice between YAML 1.1 and 1.2 scalars, and a limit on alias expansion.
//!
//! ```
//! use skep_yaml::{Version, read};
//!
//! let parsed = read("peers: [a, b]\nonline: yes\n", Version::V1_2).expect("YAML");
//! assert_eq!(parsed.value["online"], "yes");
//! assert_eq!(parsed.positions["/peers/1"].to_string(), "1:12");
//! ```
#![forbid(unsafe_code)]

mod limits;
mod position;
mod reader;
mod scalar_1_1;
mod scalar_1_2;
mod spaces;

use serde_json::Value;

pub use position::{Position, Positions};
pub use reader::read;

/// What scalars without quotes mean; everything else is the same in both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Version {
    /// As Python and the Chaos Toolkit read them: `yes` is true, `010` is eight, `1:30` is ninety.
    V1_1,
    /// As most programs read them: `yes`, `010` and `1:30` are texts.
    V1_2,
}

/// A text that was read.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Parsed {
    /// What it says; null when it says nothing.
    pub value: Value,
    /// Where each value begins.
    pub positions: Positions,
    /// Where the name of each entry begins.
    pub names: Positions,
    /// Keys that repeat an earlier key of their mapping, and so replace its value.
    pub duplicates: Vec<(String, Position)>,
}
