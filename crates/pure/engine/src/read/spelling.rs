//! Near misses: names and correlation keys that differ only in how they are written.

const NUMBER_FORMAT: &str = "NUMBER_FORMAT";

/// A kind of difference, and the function that removes it.
type Step = (&'static str, fn(&str) -> String);

const STEPS: [Step; 5] = [
    ("WHITESPACE", without_whitespace),
    ("QUOTES", without_quotes),
    ("CASE", str::to_lowercase),
    (NUMBER_FORMAT, plain_number),
    ("SEPARATORS", without_separators),
];

/// Also removes zero-width spaces and byte order marks.
fn without_whitespace(text: &str) -> String {
    text.replace(|it: char| it.is_whitespace() || matches!(it, '\u{200b}' | '\u{feff}'), "")
}

fn without_quotes(text: &str) -> String {
    text.trim_matches(['"', '\'']).to_owned()
}

fn without_separators(text: &str) -> String {
    text.replace(['-', '_'], "")
}

/// A number without exponent, plus sign and insignificant zeros; any other text as it is.
fn plain_number(text: &str) -> String {
    let scientific = text.contains(['e', 'E']).then(|| text.parse::<f64>().ok()).flatten();
    let expanded = scientific.filter(|it| it.is_finite()).map(|it| it.to_string());
    let number = expanded.as_deref().unwrap_or(text);
    let sign = if number.starts_with('-') { "-" } else { "" };
    let digits = number.strip_prefix(['+', '-']).unwrap_or(number);
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    if whole.is_empty() || !whole.bytes().chain(fraction.bytes()).all(|it| it.is_ascii_digit()) {
        return text.to_owned();
    }
    let whole = Some(whole.trim_start_matches('0')).filter(|it| !it.is_empty()).unwrap_or("0");
    match fraction.trim_end_matches('0') {
        "" => format!("{sign}{whole}"),
        fraction => format!("{sign}{whole}.{fraction}"),
    }
}

fn normalize_except(text: &str, kept: &str) -> String {
    let steps = STEPS.iter().filter(|(name, _)| *name != kept);
    steps.fold(text.to_owned(), |text, (_, remove)| remove(&text))
}

/// The form that all spellings of a text share.
pub(super) fn normalize(text: &str) -> String {
    normalize_except(text, "")
}

/// The name or correlation key of a message, for comparing it with many others.
pub(super) struct Spelling {
    text: String,
    normal: String,
}

impl Spelling {
    pub(super) fn new(text: &str) -> Self {
        Self { text: text.to_owned(), normal: normalize(text) }
    }

    /// Whether the texts are equal, or differ only in their spelling.
    pub(super) fn is_similar(&self, other: &str) -> bool {
        self.text == other || self.is_truncated_to(other) || self.normal == normalize(other)
    }

    /// A subscription takes only the integer part of a number.
    fn is_truncated_to(&self, other: &str) -> bool {
        self.normal.split_once('.').is_some_and(|(whole, _)| whole == other)
            && self.normal.parse::<f64>().is_ok()
    }

    /// The kinds of differences from a similar text.
    pub(super) fn differences(&self, other: &str) -> Vec<String> {
        if self.is_truncated_to(other) {
            return vec![NUMBER_FORMAT.to_owned()];
        }
        let differs =
            |kind: &&str| normalize_except(&self.text, kind) != normalize_except(other, kind);
        STEPS.iter().map(|(kind, _)| *kind).filter(differs).map(str::to_owned).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_near_miss_names_its_differences() {
        for (published, awaited, expected) in [
            ("A-17", "A-17", ""),
            ("a-17", "A-17", "CASE"),
            ("\u{feff}A-17\u{a0}\r\n", "A-17", "WHITESPACE"),
            ("order-7 ", "Order-7", "WHITESPACE CASE"),
            ("\"4711\"", "4711", "QUOTES"),
            ("4711.0", "4711", "NUMBER_FORMAT"),
            ("4711.5", "4711", "NUMBER_FORMAT"),
            ("007", "7", "NUMBER_FORMAT"),
            ("1.2345678E7", "12345678", "NUMBER_FORMAT"),
            ("paymentReceived", "payment-received", "CASE SEPARATORS"),
        ] {
            let spelling = Spelling::new(published);
            assert!(spelling.is_similar(awaited), "{published}");
            assert_eq!(spelling.differences(awaited).join(" "), expected, "{published}");
        }
    }

    #[test]
    fn other_keys_are_no_near_misses() {
        for (published, awaited) in [
            ("4711", "4712"),
            ("1.5", "1.7"),
            ("70", "7"),
            ("", "0"),
            ("a.b", "a"),
            ("9007199254740993", "9007199254740992"),
        ] {
            assert!(!Spelling::new(published).is_similar(awaited), "{published}");
        }
    }
}
