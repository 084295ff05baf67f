//! Date suffixes of index names. Zeebe's settings use the patterns of Java's `DateTimeFormatter`; `jiff` and `chrono`
//! read only `strftime` patterns, and translating is as much code as formatting.

use skep_env::rfc3339;

/// A part of a name.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    /// Letters of a time such as `2026-12-22T19:45:00`, from and to.
    Time(usize, usize),
}

/// A pattern such as `yyyy-MM-dd`, in UTC.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DatePattern(Vec<Part>);

impl DatePattern {
    /// Reads a pattern. Only what divides time into whole days or hours is one: weeks and names of months are not.
    pub(super) fn read(pattern: &str) -> Result<Self, String> {
        let mut parts = Vec::new();
        let mut rest = pattern;
        while let Some(letter) = rest.chars().next() {
            let run = rest.chars().take_while(|it| *it == letter).count();
            let length = run * letter.len_utf8();
            let part = match (letter, run) {
                ('y' | 'u', 4) => Part::Time(0, 4),
                ('y' | 'u', 2) => Part::Time(2, 4),
                ('M', 2) => Part::Time(5, 7),
                ('d', 2) => Part::Time(8, 10),
                ('H', 2) => Part::Time(11, 13),
                ('-' | '.', _) => Part::Text(rest[..length].to_owned()),
                ('\'', 1) => {
                    let inner = rest[1..].split('\'').next().unwrap_or_default();
                    // Documentation of the field has a last quote too many.
                    rest = rest.get(inner.len() + 2..).unwrap_or_default();
                    parts.push(Part::Text(inner.to_lowercase()));
                    continue;
                }
                _ => {
                    return Err(format!(
                        "unsupported date pattern '{pattern}'; use yyyy, MM, dd and HH, as in yyyy-MM-dd"
                    ));
                }
            };
            parts.push(part);
            rest = &rest[length..];
        }
        Ok(Self(parts))
    }

    pub(super) fn write(&self, epoch_ms: i64) -> String {
        let time = rfc3339(epoch_ms);
        let parts = self.0.iter().map(|part| match part {
            Part::Text(text) => text.as_str(),
            Part::Time(from, to) => time.get(*from..*to).unwrap_or_default(),
        });
        parts.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_are_those_that_people_have() {
        let date = |pattern| DatePattern::read(pattern).map(|it| it.write(1_767_225_600_000));
        assert_eq!(date("yyyy-MM-dd").as_deref(), Ok("2026-01-01"));
        assert_eq!(date("yyyy-MM-dd'").as_deref(), Ok("2026-01-01"));
        assert_eq!(date("yyyy-MM-dd-HH").as_deref(), Ok("2026-01-01-00"));
        assert_eq!(date("yy.MM'M'").as_deref(), Ok("26.01m"));
        for wrong in ["yyyy-ww", "yyyyMMM", "yyyy/MM", "yyy", "é"] {
            assert!(date(wrong).is_err(), "{wrong}");
        }
    }
}
