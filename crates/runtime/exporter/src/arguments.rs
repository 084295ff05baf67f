//! What an exporter is told when it is made: names with texts, however the names are spelled.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;

/// One setting as somebody said it.
#[derive(Clone, PartialEq, Eq)]
pub struct Argument {
    /// Its name and where it stands, for messages.
    pub place: String,
    /// What it says. Never shown: it may be a secret.
    pub value: String,
}

impl std::fmt::Debug for Argument {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.place)
    }
}

/// A setting that makes no sense, with what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SettingError(pub String);

/// The settings of one exporter. Whoever reads one takes it out: what is left has no meaning.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Arguments {
    unread: BTreeMap<String, Argument>,
    /// Values that have no effect, but that a release has accepted.
    pub warnings: Vec<String>,
}

impl Arguments {
    /// Adds a setting; a later one of the same name wins.
    pub fn add(&mut self, name: &str, argument: Argument) {
        self.unread.insert(plain(name), argument);
    }

    /// What nobody has read: the places of the settings.
    pub fn left(&self) -> impl Iterator<Item = &str> {
        self.unread.values().map(|argument| argument.place.as_str())
    }

    /// Takes a text out; an empty one counts as none.
    pub fn text(&mut self, name: &str) -> Option<String> {
        self.unread.remove(&plain(name)).map(|it| it.value).filter(|value| !value.is_empty())
    }

    /// Takes a text that has to be there.
    ///
    /// # Errors
    /// When it is not.
    pub fn needed(&mut self, name: &str, example: &str) -> Result<String, SettingError> {
        self.text(name).ok_or_else(|| {
            SettingError(format!("{name} is missing; set it, as in {name}: {example}"))
        })
    }

    /// Takes something that is read from text.
    ///
    /// # Errors
    /// When the text is something else; the place of the setting is named.
    pub fn read<T>(
        &mut self,
        name: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<Option<T>, SettingError> {
        let Some(argument) = self.unread.remove(&plain(name)).filter(|it| !it.value.is_empty())
        else {
            return Ok(None);
        };
        let read = read(&argument.value);
        read.map(Some).map_err(|error| SettingError(format!("{}: {error}", argument.place)))
    }

    /// Takes a number in a range, or the default.
    ///
    /// # Errors
    /// When it is none, or outside.
    pub fn number<T>(
        &mut self,
        name: &str,
        default: T,
        range: RangeInclusive<T>,
    ) -> Result<T, SettingError>
    where
        T: FromStr + PartialOrd + Display,
    {
        let (least, most) = (range.start(), range.end());
        let wrong = || format!("expected a number from {least} to {most}");
        let number = self.read(name, |text| {
            text.parse().ok().filter(|number| range.contains(number)).ok_or_else(wrong)
        })?;
        Ok(number.unwrap_or(default))
    }

    /// Takes a switch, or the default.
    ///
    /// # Errors
    /// When it is neither true nor false.
    pub fn switch(&mut self, name: &str, default: bool) -> Result<bool, SettingError> {
        let switch = self.read(name, |text| match text.to_ascii_lowercase().as_str() {
            "true" | "on" | "yes" | "1" => Ok(true),
            "false" | "off" | "no" | "0" => Ok(false),
            _ => Err("expected true or false".to_owned()),
        })?;
        Ok(switch.unwrap_or(default))
    }

    /// Takes a number of bytes such as `100MB`, or the default. Units are powers of 1024: `bytesize` reads `MB` as a
    /// million, and `parse-size` accepts typos such as `1 5MB`.
    ///
    /// # Errors
    /// When it is none.
    pub fn bytes(&mut self, name: &str, default: u64) -> Result<u64, SettingError> {
        let bytes = self.read(name, |text| {
            let digits = text.bytes().take_while(u8::is_ascii_digit).count();
            let (number, unit) = text.split_at(digits);
            let shift = match unit.trim().to_ascii_lowercase().as_str() {
                "" | "b" => Some(0),
                "k" | "kb" | "kib" => Some(10),
                "m" | "mb" | "mib" => Some(20),
                "g" | "gb" | "gib" => Some(30),
                "t" | "tb" | "tib" => Some(40),
                _ => None,
            };
            let number = number.parse::<u64>().ok();
            let bytes =
                number.zip(shift).and_then(|(number, shift)| number.checked_mul(1 << shift));
            bytes.ok_or_else(|| "expected a size such as 100MB".to_owned())
        })?;
        Ok(bytes.unwrap_or(default))
    }

    /// Takes a list: texts between commas, or one setting each, numbered from 0.
    pub fn list(&mut self, name: &str) -> Vec<String> {
        let plain = plain(name);
        let is_item = |known: &String, _: &mut Argument| {
            known.strip_prefix(&plain).is_some_and(|rest| rest.bytes().all(|c| c.is_ascii_digit()))
        };
        let mut items: Vec<(String, Argument)> = self.unread.extract_if(.., is_item).collect();
        items.sort_by_key(|(name, _)| (name.len(), name.clone()));
        let parts = items.iter().flat_map(|(_, argument)| argument.value.split(','));
        parts.map(str::trim).filter(|part| !part.is_empty()).map(str::to_owned).collect()
    }
}

/// A name without its spelling: `number-of-shards` and `numberOfShards` are one.
#[must_use]
pub fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_uppercase()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn arguments(pairs: &[(&str, &str)]) -> Arguments {
        let mut arguments = Arguments::default();
        for (name, value) in pairs {
            let place = format!("{name} in a.yaml:1");
            arguments.add(name, Argument { place, value: (*value).to_owned() });
        }
        arguments
    }

    #[test]
    fn names_are_one_however_they_are_spelled_and_what_is_left_is_told() {
        let mut given = arguments(&[("index.numberOfShards", "5"), ("index.prefx", "a")]);
        assert_eq!(given.number("index.number-of-shards", 1, 1..=10), Ok(5));
        assert_eq!(given.number("index.number-of-shards", 1, 1..=10), Ok(1));
        assert_eq!(given.left().collect::<Vec<_>>(), ["index.prefx in a.yaml:1"]);
    }

    #[test]
    fn lists_are_between_commas_or_numbered() {
        let mut given = arguments(&[("a", "x, y,"), ("b_10", "l"), ("b_0", "k"), ("b_2", "m")]);
        assert_eq!(given.list("a"), ["x", "y"]);
        assert_eq!(given.list("b"), ["k", "m", "l"]);
        assert!(given.list("c").is_empty());
    }

    #[test]
    fn a_mistake_names_its_place_and_not_its_value() {
        let mut given = arguments(&[("size", "secret"), ("on", "secret"), ("many", "secret")]);
        for error in [
            given.bytes("size", 1).unwrap_err(),
            given.switch("on", false).unwrap_err(),
            given.number("many", 1, 1..=9).unwrap_err(),
        ] {
            assert!(error.0.contains("in a.yaml:1: expected"), "{error}");
            assert!(!error.0.contains("secret"), "{error}");
        }
        assert_eq!(arguments(&[("size", "2 MB")]).bytes("size", 1), Ok(2 << 20));
    }
}
