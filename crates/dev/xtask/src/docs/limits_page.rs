//! Generates the limits page: `limits_page.txt` with its values filled in, then a link to every `limits.rs`.

use super::Repository;
use super::constants::{Constant, Constants};

pub(super) const PATH: &str = "docs/reference/limits.md";

/// The limits that users meet. `{{crate::NAME}}` stands for a value; a unique name needs no crate.
const TEMPLATE: &str = include_str!("limits_page.txt");

const SECOND: u128 = 1_000_000;
const TIME_UNITS: [(u128, &str); 6] = [
    (86_400 * SECOND, "d"),
    (3_600 * SECOND, "h"),
    (60 * SECOND, "min"),
    (SECOND, "s"),
    (1_000, "ms"),
    (1, "µs"),
];
const SIZE_UNITS: [(u128, &str); 4] =
    [(1 << 30, "GB"), (1 << 20, "MB"), (1 << 10, "KB"), (1, "bytes")];

pub(super) fn render(repository: &Repository) -> Result<String, String> {
    let constants = Constants::read(repository);
    let mut page = fill(TEMPLATE, &constants)?;
    for (path, _) in repository.texts() {
        let module = path.strip_prefix("crates/").and_then(|it| it.strip_suffix("/limits.rs"));
        if let Some(module) = module {
            page.push_str(&format!("- [{}](../../{path})\n", module.replace("/src", "")));
        }
    }
    Ok(page)
}

fn fill(template: &str, constants: &Constants<'_>) -> Result<String, String> {
    let mut parts = template.split("{{");
    let mut page = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (name, rest) = part.split_once("}}").unwrap_or((part, ""));
        let value = constants.find(name, None).and_then(|it| readable(it, constants));
        page.push_str(&value.ok_or_else(|| {
            format!("limits_page.txt: {name} is not one numeric constant; write its present name as CRATE::NAME")
        })?);
        page.push_str(rest);
    }
    Ok(page)
}

/// The value with the unit that its type or its name implies.
fn readable(constant: &Constant<'_>, constants: &Constants<'_>) -> Option<String> {
    let value = constants.value(constant)?;
    let has = |word: &str| constant.name.split('_').any(|part| part == word);
    let (factor, units): (u128, &[_]) = match () {
        () if constant.kind.ends_with("Duration") => (1, &TIME_UNITS),
        // A rate or a date.
        () if has("PER") || constant.name == "CLOCK_MS_MAX" => (1, &[]),
        () if has("US") => (1, &TIME_UNITS),
        () if has("MS") || has("MILLISECONDS") => (1_000, &TIME_UNITS),
        () if has("SECONDS") => (SECOND, &TIME_UNITS),
        () if has("DAYS") => (86_400 * SECOND, &TIME_UNITS),
        () if has("BYTES") => (1, &SIZE_UNITS),
        () if has("KIB") => (1 << 10, &SIZE_UNITS),
        () if has("CHARS") || has("CHARACTERS") => (1, &[(1, "characters")]),
        () => (1, &[]),
    };
    let value = value.checked_mul(factor)?;
    Some(match units.iter().find(|(size, _)| value.is_multiple_of(*size)) {
        Some((size, unit)) => format!("{} {unit}", grouped(value / size)),
        None => grouped(value),
    })
}

/// The number in groups of three digits.
fn grouped(number: u128) -> String {
    match number {
        ..1_000 => number.to_string(),
        _ => format!("{} {:03}", grouped(number / 1_000), number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = "const BODY_BYTES_MAX: usize = 4 * 1024 * 1024;\n\
        const WAIT_MS: u64 = 1_500;\n\
        const IDLE: Duration = Duration::from_secs(600);\n\
        const KEYS_PER_MS: u64 = 1_000_024;\n";

    #[test]
    fn values_get_their_units() {
        let repository = Repository::of(&[("crates/a/src/limits.rs", SOURCE)]);
        let constants = Constants::read(&repository);
        let text =
            fill("{{a::BODY_BYTES_MAX}}, {{WAIT_MS}}, {{IDLE}}, {{KEYS_PER_MS}}.", &constants);
        assert_eq!(text.unwrap(), "4 MB, 1 500 ms, 10 min, 1 000 024.");
        assert!(fill("{{RENAMED}}", &constants).unwrap_err().contains("RENAMED"));
    }
}
