//! Reads the top-level constants of the crates from their source, and evaluates them.
//!
//! Most limits are private, and linking the crates would make every task wait for a full build.

use super::Repository;

/// References between constants that are followed; more can only be a cycle.
const REFERENCES_MAX: u32 = 16;

/// Constructors around a number, with the factor that each applies.
const WRAPPERS: [(&str, u128); 4] = [
    ("Duration::from_secs(", 1_000_000),
    ("Duration::from_millis(", 1_000),
    ("Duration::from_micros(", 1),
    ("NonZeroUsize::new(", 1),
];

/// A `const` item.
pub(super) struct Constant<'a> {
    pub(super) path: &'a str,
    pub(super) name: String,
    pub(super) kind: String,
    pub(super) expression: String,
}

impl Constant<'_> {
    fn is_limit(&self) -> bool {
        self.path.ends_with("/limits.rs")
    }

    /// The name of the crate's folder.
    pub(super) fn folder(&self) -> &str {
        self.path.split("/src/").next().and_then(|it| it.rsplit('/').next()).unwrap_or_default()
    }
}

/// The constants of all production sources below `crates`, in the order of the files.
pub(super) struct Constants<'a>(pub(super) Vec<Constant<'a>>);

impl<'a> Constants<'a> {
    pub(super) fn read(repository: &'a Repository) -> Self {
        let is_source = |path: &str| {
            path.starts_with("crates/") && path.ends_with(".rs") && !path.contains("/tests")
        };
        let sources = repository.texts().filter(|(path, _)| is_source(path));
        Self(sources.flat_map(|(path, text)| parse(path, text)).collect())
    }

    /// Resolves `NAME`, `engine::NAME` or `skep_engine::limits::NAME`, as seen from another constant.
    pub(super) fn find(&self, path: &str, from: Option<&Constant<'_>>) -> Option<&Constant<'a>> {
        let name = path.rsplit("::").next()?;
        let folder = match path.split_once("::") {
            Some(("crate" | "super", _)) | None => from.map(|it| it.folder().to_owned()),
            Some((first, _)) => Some(first.trim_start_matches("skep_").replace('_', "-")),
        };
        let is_local =
            |it: &Constant<'_>| name == path && from.is_some_and(|by| by.path == it.path);
        let rank = |it: &Constant<'_>| {
            (is_local(it), folder.as_deref() == Some(it.folder()), it.is_limit())
        };
        let named: Vec<_> = self.0.iter().filter(|it| it.name == name).collect();
        let best = named.iter().map(|it| rank(it)).max()?;
        let mut found = named.into_iter().filter(|it| rank(it) == best);
        found.next().filter(|_| found.next().is_none())
    }

    /// The constant's number, in microseconds for a `Duration`; `None` unless it is integer arithmetic.
    pub(super) fn value(&self, constant: &Constant<'_>) -> Option<u128> {
        self.evaluate(&constant.expression, constant, 0)
    }

    fn evaluate(&self, expression: &str, from: &Constant<'_>, depth: u32) -> Option<u128> {
        let expression = expression.trim().trim_start_matches("std::time::");
        let of = |part: &str| self.evaluate(part, from, depth);
        if let Some(branches) = expression.strip_prefix("if cfg!(test) ") {
            return of(branches.split_once("else {")?.1.strip_suffix('}')?);
        }
        for operators in [&[" << "][..], &[" + ", " - "], &[" * ", " / "], &[" as "]] {
            let Some((left, operator, right)) = split_last(expression, operators) else { continue };
            let left = of(left)?;
            return match operator.trim() {
                "<<" => left.checked_shl(u32::try_from(of(right)?).ok()?),
                "+" => left.checked_add(of(right)?),
                "-" => left.checked_sub(of(right)?),
                "*" => left.checked_mul(of(right)?),
                "/" => left.checked_div(of(right)?),
                _ => Some(left),
            };
        }
        let call = expression.split(".expect(").next()?.trim_end_matches(".unwrap()");
        for (function, factor) in WRAPPERS.into_iter().chain([("(", 1)]) {
            if let Some(argument) = call.strip_prefix(function) {
                return of(argument.strip_suffix(')')?)?.checked_mul(factor);
            }
        }
        if let Some((base, exponent)) = expression.split_once(".pow(") {
            return of(base)?.checked_pow(exponent.strip_suffix(')')?.parse().ok()?);
        }
        if let Some(bits) = expression.strip_prefix('u').and_then(|it| it.strip_suffix("::MAX")) {
            return Some(1_u128.checked_shl(bits.parse().ok()?)? - 1);
        }
        if let Ok(number) = expression.trim_end_matches(".0").replace('_', "").parse() {
            return Some(number);
        }
        let other = self.find(expression, Some(from)).filter(|_| depth < REFERENCES_MAX)?;
        self.evaluate(&other.expression, other, depth + 1)
    }
}

/// Splits at the last of these operators outside parentheses.
fn split_last<'a>(text: &'a str, operators: &[&'a str]) -> Option<(&'a str, &'a str, &'a str)> {
    let is_outside = |(at, _): &(usize, &str)| {
        text[..*at].matches('(').count() == text[..*at].matches(')').count()
    };
    let found = operators.iter().flat_map(|operator| text.match_indices(*operator));
    let (at, operator) = found.filter(is_outside).max()?;
    Some((&text[..at], operator, &text[at + operator.len()..]))
}

/// The constants of a file that rustfmt has formatted.
fn parse<'a>(path: &'a str, text: &str) -> Vec<Constant<'a>> {
    let mut constants = Vec::new();
    let mut lines = text.lines();
    while let Some(line) = lines.next() {
        let item = if line.starts_with("pub") {
            line.split_once(' ').map_or(line, |it| it.1)
        } else {
            line
        };
        if let Some(item) = item.strip_prefix("const ").filter(|it| !it.starts_with("fn ")) {
            let mut item = item.to_owned();
            while !item.ends_with(';')
                && let Some(next) = lines.next()
            {
                item = format!("{item} {}", next.trim());
            }
            if let Some((name, rest)) = item.split_once(": ")
                && let Some((kind, expression)) = rest.trim_end_matches(';').split_once(" = ")
            {
                let [name, kind, expression] = [name, kind, expression].map(str::to_owned);
                constants.push(Constant { path, name, kind, expression });
            }
        }
    }
    constants
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn evaluates_the_arithmetic_of_limits() {
        let cases = [
            ("4 * 1024 - 8 * 2 - 1", Some(4_079)),
            ("1 << 4 + 1", Some(32)),
            ("(1 + 2) * (BASE / 2)", Some(12)),
            ("2 * BASE as u64", Some(16)),
            ("BASE.pow(2)", Some(64)),
            ("skep_other_crate::limits::BASE + 1", Some(101)),
            ("\n    std::time::Duration::from_secs(2 * 60)", Some(120_000_000)),
            ("NonZeroUsize::new(1_000).expect(\"not zero\")", Some(1_000)),
            ("if cfg!(test) { 3 } else { 1 << 3 }", Some(8)),
            ("365.0 * 24.0", Some(8_760)),
            ("u16::MAX as usize", Some(65_535)),
            ("0.5", None),
            ("LIMIT", None),
            ("UNKNOWN", None),
        ];
        for (expression, expected) in cases {
            let source = format!("const BASE: u8 = 8;\npub(crate) const LIMIT: T = {expression};");
            let repository = Repository::of(&[
                ("crates/a/src/limits.rs", source.replace("= \n", "=\n").as_str()),
                ("crates/other-crate/src/lib.rs", "pub const BASE: u8 = 100;"),
            ]);
            let constants = Constants::read(&repository);
            let limit = constants.find("LIMIT", None).unwrap();
            assert_eq!(constants.value(limit), expected, "{expression}");
        }
    }

    #[test]
    fn an_ambiguous_name_needs_its_crate() {
        let repository = Repository::of(&[
            ("crates/a/src/limits.rs", "const MAX: u8 = 1;"),
            ("crates/layer/b/src/limits.rs", "const MAX: u8 = 2;"),
        ]);
        let constants = Constants::read(&repository);
        assert!(constants.find("MAX", None).is_none());
        assert_eq!(constants.find("a::MAX", None).unwrap().expression, "1");
        assert_eq!(constants.find("b::MAX", None).unwrap().expression, "2");
    }
}
