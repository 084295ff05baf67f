//! The rules of `known-differences.txt`, each tied to a row of `docs/reference/feel.md`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::Regex;
use skep_feel::{Environment, Expression, NoVariables, Number};

use crate::Result;
use crate::case::{Case, Comparison};

const RULES: &str = "tests/compat/feel-scala/known-differences.txt";
const PAGE: &str = "docs/reference/feel.md";

/// The page lists the known differences from this heading to its end.
const HEADING: &str = "\n## Differences from feel-scala\n";

/// A relation between a case and its outcomes that a regular expression cannot express.
enum Condition {
    /// The outcomes differ only in numbers, by at most this relative error.
    Within(Number),
    /// The case has two times or date-times that are the same instant in different zones.
    SameInstant,
    /// The outcomes consist of the same characters.
    Reordered,
}

pub(crate) struct Rule {
    pub(crate) example: Case,
    /// The outcomes of the example on the page, for feel-scala and Skep.
    pub(crate) documented: (String, String),
    cases: Vec<Regex>,
    /// Matches the case as it was generated, for a cause that the values of the operands hide.
    source: Option<Regex>,
    reference: Regex,
    skep: Regex,
    condition: Option<Condition>,
}

impl Rule {
    pub(crate) fn matches(&self, difference: &Comparison) -> bool {
        self.reference.is_match(&difference.reference)
            && self.skep.is_match(&difference.skep)
            && self.cases.iter().any(|case| case.is_match(&difference.normalized))
            && self.source.as_ref().is_none_or(|source| source.is_match(&difference.case))
            && self.condition.as_ref().is_none_or(|condition| condition.holds(difference))
    }
}

impl Condition {
    fn parse(text: &str) -> Result<Condition> {
        match (text, text.strip_prefix("within ").map(str::parse)) {
            (_, Some(Ok(error))) => Ok(Condition::Within(error)),
            ("same instant", _) => Ok(Condition::SameInstant),
            ("reordered", _) => Ok(Condition::Reordered),
            _ => Err(format!("{RULES}: unknown condition `{text}`").into()),
        }
    }

    fn holds(&self, Comparison { normalized, reference, skep, .. }: &Comparison) -> bool {
        match self {
            Condition::Within(error) => is_within(reference, skep, *error),
            Condition::SameInstant => has_same_instant(normalized),
            Condition::Reordered => sorted(reference) == sorted(skep),
        }
    }
}

fn sorted(text: &str) -> Vec<u8> {
    let mut bytes = text.as_bytes().to_vec();
    bytes.sort_unstable();
    bytes
}

fn is_within(left: &str, right: &str, error: Number) -> bool {
    static NUMERAL: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"[0-9]+(\.[0-9]+)?(E[+-]?[0-9]+)?").expect("a valid pattern"));
    let is_close = |left: &str, right: &str| -> Option<bool> {
        let (left, right): (Number, Number) = (left.parse().ok()?, right.parse().ok()?);
        Some(left.checked_sub(right)?.abs() <= left.checked_mul(error)?)
    };
    let mut pairs = NUMERAL.find_iter(left).zip(NUMERAL.find_iter(right));
    NUMERAL.split(left).eq(NUMERAL.split(right))
        && pairs.all(|(left, right)| is_close(left.as_str(), right.as_str()) == Some(true))
}

fn has_same_instant(case: &str) -> bool {
    static TIME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"(date and )?time\("[^"]*"\)"#).expect("a valid pattern"));
    let is_equal = |left: &str, right: &str| -> Option<bool> {
        let equality = Expression::parse(&format!("{left} = {right}")).ok()?;
        equality.evaluate(&NoVariables, &Environment::at(0)).ok()?.value.as_bool()
    };
    let times: Vec<&str> = TIME.find_iter(case).map(|time| time.as_str()).collect();
    times.iter().any(|a| times.iter().any(|b| a != b && is_equal(a, b) == Some(true)))
}

pub(crate) struct KnownDifferences(Vec<Rule>);

impl KnownDifferences {
    pub(crate) fn load() -> Result<KnownDifferences> {
        KnownDifferences::parse(&crate::read(RULES)?, &crate::read(PAGE)?)
    }

    /// Fails unless the rules and the rows of the page have the same examples.
    fn parse(rules: &str, page: &str) -> Result<KnownDifferences> {
        let mut rows = rows(page)?;
        let (mut macros, mut blocks) = (Vec::new(), Vec::new());
        for line in rules.lines().filter(|line| !line.is_empty() && !line.starts_with("//")) {
            let (key, value) =
                line.split_once(": ").ok_or(format!("{RULES}: no key in `{line}`"))?;
            let expand =
                |text: String, (name, pattern): &(String, String)| text.replace(name, pattern);
            let pattern = macros.iter().fold(value.to_owned(), expand);
            match (key, blocks.last_mut()) {
                ("example", _) => blocks.push((value, Vec::new())),
                (name, _) if name.starts_with('<') => {
                    macros.push((name.into(), format!("(?:{pattern})")))
                }
                ("case" | "source" | "feel-scala" | "skep" | "when", Some((_, fields))) => {
                    fields.push((key, pattern))
                }
                _ => return Err(format!("{RULES}: unexpected `{line}`").into()),
            }
        }
        let mut known = Vec::new();
        for (example, fields) in blocks {
            let documented =
                rows.remove(example).ok_or(format!("{PAGE} has no row for `{example}`"))?;
            known.push(rule(example, documented, &fields)?);
        }
        match rows.keys().next() {
            Some(example) => Err(format!("{RULES} has no rule for `{example}`").into()),
            None => Ok(KnownDifferences(known)),
        }
    }

    pub(crate) fn rules(&self) -> &[Rule] {
        &self.0
    }

    pub(crate) fn explaining(&self, difference: &Comparison) -> Option<&Rule> {
        self.0.iter().find(|rule| rule.matches(difference))
    }
}

fn rule(example: &str, documented: (String, String), fields: &[(&str, String)]) -> Result<Rule> {
    let values = |key: &'static str| fields.iter().filter(move |it| it.0 == key).map(|it| &it.1);
    let anchored = |pattern: &String| Regex::new(&format!("^(?:{pattern})$"));
    let single = |key: &'static str| -> Result<Regex> {
        match values(key).collect::<Vec<_>>()[..] {
            [pattern] => Ok(anchored(pattern)?),
            _ => Err(format!("{RULES}: `{example}` needs one `{key}`").into()),
        }
    };
    Ok(Rule {
        example: Case::parse(example)?,
        documented,
        cases: values("case").map(anchored).collect::<std::result::Result<_, _>>()?,
        source: values("source").next().map(anchored).transpose()?,
        reference: single("feel-scala")?,
        skep: single("skep")?,
        condition: values("when").next().map(|text| Condition::parse(text)).transpose()?,
    })
}

/// The documented outcomes by example, from rows `| cause | example | feel-scala | Skep |`.
fn rows(page: &str) -> Result<BTreeMap<String, (String, String)>> {
    let (_, section) = page.split_once(HEADING).ok_or(format!("{PAGE} lacks {HEADING:?}"))?;
    let mut rows = BTreeMap::new();
    for line in
        section.lines().filter(|line| line.starts_with("| ") && !line.starts_with("| cause "))
    {
        let cells: Vec<_> =
            line.split(" | ").map(|cell| cell.trim_matches(['|', ' ', '`'])).collect();
        let [_, example, reference, skep] = cells[..] else {
            return Err(format!("{PAGE}: expected four cells in: {line}").into());
        };
        if rows.insert(example.to_owned(), (reference.to_owned(), skep.to_owned())).is_some() {
            return Err(format!("{PAGE} lists `{example}` twice").into());
        }
    }
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::skep::Skep;

    fn comparison(case: &str, reference: &str, skep: &str) -> Comparison {
        let (case, normalized) = (case.into(), case.into());
        Comparison { case, normalized, reference: reference.into(), skep: skep.into() }
    }

    #[test]
    fn every_rule_matches_its_row_and_skep_gives_the_documented_outcome() {
        let skep = Skep::new(crate::VARIABLES).unwrap();
        for rule in KnownDifferences::load().unwrap().rules() {
            let (reference, documented) = &rule.documented;
            let row = comparison(&rule.example.to_string(), reference, documented);
            assert_eq!(&skep.evaluate(&rule.example).unwrap(), documented, "{}", rule.example);
            assert!(!row.agrees() && rule.matches(&row), "{row}");
        }
    }

    #[test]
    fn a_rule_needs_a_row_and_a_row_needs_a_rule() {
        let rule = "example: a\ncase: a\nfeel-scala: 1\nskep: 2\n";
        let page = format!("{HEADING}| why | `a` | `1` | `2` |\n");
        let error = |rules, page| KnownDifferences::parse(rules, page).err().unwrap().to_string();
        assert!(KnownDifferences::parse(rule, &page).is_ok());
        assert!(error(rule, HEADING).contains("no row for `a`"));
        assert!(error("", &page).contains("no rule for `a`"));
    }

    #[test]
    fn no_rule_explains_an_ordinary_bug() {
        let known = KnownDifferences::load().unwrap();
        for (case, reference, skep) in [
            ("1 + 2", "3", "4"),
            ("1 + 2", "3", "null"),
            ("1 + 2", "3", "does not parse"),
            ("1 / 3", "0.3333333333333333333333333333333333", "0.3333333333333333"),
            ("sqrt(2)", "1.4142135623730951", "1.4142"),
            (r#"date("2020-01-01")"#, r#"date("2020-01-01")"#, r#""2020-01-01""#),
            (r#"substring("foobar", 2)"#, r#""oobar""#, r#""obar""#),
            (r#"matches("a", "[a-z]+")"#, "true", "false"),
            (r#"time("10:00:00Z") < time("10:00:00+01:00")"#, "false", "true"),
            ("input 1 ; tests < 2", "true", "false"),
            ("assert(1, false)", "fails", "null"),
            ("table FIRST ; input 1 ; output x ; rule - -> 1", "1 by rules [1]", "1 by rules []"),
        ] {
            let bug = comparison(case, reference, skep);
            assert!(known.explaining(&bug).is_none(), "{bug}");
        }
    }
}
