//! Generates expressions and unary tests from `grammar.txt`, whose header describes the format.

use std::collections::BTreeMap;

use regex::Regex;
use skep_feel::{Dialect, builtin_signatures};
use skep_random::Chance;

use crate::Result;
use crate::reference::Functions;

const FILE: &str = "tests/compat/feel-scala/grammar.txt";

/// Nesting of operations. Deeper terms are mostly null.
const DEPTH_MAX: usize = 3;

/// How often an operand is an operation instead of a constant.
const NESTED_PERCENT: usize = 20;

/// How often an operand is taken from the section `wrong`, whatever its type should be.
const WRONG_TYPE_PERCENT: usize = 12;

/// How often a call has named arguments.
const NAMED_PERCENT: usize = 20;

/// A generated expression: `fragments` with `operands` between them.
#[derive(Clone, Debug)]
pub(crate) struct Term {
    fragments: Vec<String>,
    pub(crate) operands: Vec<Term>,
    /// For a call with named arguments, the same call without the names.
    pub(crate) positional: Option<Box<Term>>,
    /// Whether it needs parentheses as an operand.
    is_operator: bool,
}

impl Term {
    pub(crate) fn text(&self) -> String {
        let operand =
            |term: &Term| if term.is_operator { format!("({})", term.text()) } else { term.text() };
        self.text_with(self.operands.iter().map(operand))
    }

    /// The text with other operands.
    pub(crate) fn text_with(&self, operands: impl IntoIterator<Item = String>) -> String {
        let mut operands = operands.into_iter();
        let parts = self.fragments.iter();
        parts.map(|fragment| format!("{fragment}{}", operands.next().unwrap_or_default())).collect()
    }

    fn push_text(&mut self, text: &str) {
        self.fragments.last_mut().expect("a term has a fragment").push_str(text);
    }

    fn push_operand(&mut self, operand: Term) {
        self.operands.push(operand);
        self.fragments.push(String::new());
    }

    /// Appends a term that is not an expression on its own; its operands become those of this one.
    fn splice(&mut self, inline: Term) {
        let mut operands = inline.operands.into_iter();
        for fragment in &inline.fragments {
            self.push_text(fragment);
            operands.next().into_iter().for_each(|operand| self.push_operand(operand));
        }
    }
}

struct Hole {
    section: String,
    /// Whether it never gets a value of another type.
    is_strict: bool,
}

/// What fills a hole.
struct Argument {
    /// Nothing, or a parameter name with its colon.
    label: String,
    term: Term,
    is_inline: bool,
}

struct Production {
    fragments: Vec<String>,
    holes: Vec<Hole>,
    /// The function, if the production is one call whose arguments are all holes.
    function: Option<String>,
    is_operator: bool,
}

impl Production {
    fn is_alias(&self) -> bool {
        self.fragments == ["", ""]
    }

    fn with(&self, arguments: &[Argument]) -> Term {
        let (fragments, is_operator) = (vec![self.fragments[0].clone()], self.is_operator);
        let mut term = Term { fragments, operands: Vec::new(), positional: None, is_operator };
        for (argument, fragment) in arguments.iter().zip(&self.fragments[1..]) {
            term.push_text(&argument.label);
            match argument.is_inline {
                true => term.splice(argument.term.clone()),
                false => term.push_operand(argument.term.clone()),
            }
            term.push_text(fragment);
        }
        term
    }
}

#[derive(Default)]
struct Section {
    is_inline: bool,
    /// Constants and aliases; all productions of an inline section.
    simple: Vec<Production>,
    operations: Vec<Production>,
}

pub(crate) struct Grammar {
    sections: BTreeMap<String, Section>,
    /// Parameter names in either engine, so that a name that only one accepts is a difference.
    functions: Functions,
}

impl Grammar {
    pub(crate) fn load(reference: &Functions) -> Result<Grammar> {
        let mut functions = reference.clone();
        for (name, parameters) in builtin_signatures(Dialect::Camunda) {
            let parameters = parameters.iter().map(|name| name.to_string()).collect();
            functions.entry(name.into()).or_default().push(parameters);
        }
        let grammar = Grammar { sections: parse(&crate::read(FILE)?)?, functions };
        for hole in grammar.productions().flat_map(|production| &production.holes) {
            if !grammar.sections.contains_key(&hole.section) {
                return Err(format!("{FILE}: there is no section `{}`", hole.section).into());
            }
        }
        Ok(grammar)
    }

    fn productions(&self) -> impl Iterator<Item = &Production> {
        self.sections.values().flat_map(|section| section.simple.iter().chain(&section.operations))
    }

    /// The built-in functions of either engine that no production calls.
    pub(crate) fn uncovered_functions(&self) -> Vec<&str> {
        let is_called = |name: &str, production: &Production| match &production.function {
            Some(function) => function == name,
            None => production.fragments[0].starts_with(&format!("{name}()")),
        };
        let names = self.functions.keys().map(String::as_str);
        names.filter(|name| !self.productions().any(|one| is_called(name, one))).collect()
    }

    /// Every production without holes that is an expression.
    pub(crate) fn constants(&self) -> Vec<Term> {
        let sections = self.sections.values().filter(|section| !section.is_inline);
        let constants =
            sections.flat_map(|section| &section.simple).filter(|it| it.holes.is_empty());
        constants.map(|constant| constant.with(&[])).collect()
    }

    /// The operations take turns as the root, so that a short run covers them all.
    pub(crate) fn root(&self, index: usize, chance: &mut Chance) -> Term {
        let roots: Vec<_> = self.sections.values().flat_map(|it| &it.operations).collect();
        self.expand(roots[index % roots.len()], 1, chance)
    }

    /// A text of the section, without operations and without operands of the wrong type.
    pub(crate) fn simple(&self, section: &str, chance: &mut Chance) -> String {
        self.derive(section, DEPTH_MAX + 1, chance).0.text()
    }

    /// A term of the section, and whether it is inline.
    fn derive(&self, section: &str, depth: usize, chance: &mut Chance) -> (Term, bool) {
        let Section { is_inline, simple, operations } = &self.sections[section];
        let nests = depth < DEPTH_MAX && !operations.is_empty() && chance.percent(NESTED_PERCENT);
        let choices = if nests || simple.is_empty() { operations } else { simple };
        let production = &choices[chance.below(choices.len())];
        if production.is_alias() {
            return self.derive(&production.holes[0].section, depth, chance);
        }
        (self.expand(production, depth + usize::from(!is_inline), chance), *is_inline)
    }

    fn expand(&self, production: &Production, depth: usize, chance: &mut Chance) -> Term {
        let mut arguments = Vec::new();
        for hole in &production.holes {
            let is_wrong =
                !hole.is_strict && depth <= DEPTH_MAX && chance.percent(WRONG_TYPE_PERCENT);
            let section = if is_wrong { "wrong" } else { &hole.section };
            let (term, is_inline) = self.derive(section, depth, chance);
            arguments.push(Argument { label: String::new(), term, is_inline });
        }
        let positional = production.with(&arguments);
        let overloads = production.function.as_ref().and_then(|name| self.functions.get(name));
        let fitting: Vec<_> =
            overloads.into_iter().flatten().filter(|it| it.len() == arguments.len()).collect();
        if fitting.is_empty() || !chance.percent(NAMED_PERCENT) {
            return positional;
        }
        for (argument, name) in arguments.iter_mut().zip(chance.pick(&fitting)) {
            argument.label = format!("{name}: ");
        }
        arguments.rotate_left(chance.below(production.holes.len()));
        Term { positional: Some(Box::new(positional)), ..production.with(&arguments) }
    }
}

fn parse(text: &str) -> Result<BTreeMap<String, Section>> {
    let hole = Regex::new("#(!?)([a-z][a-z_]*)")?;
    let call = Regex::new(r"^([a-z][a-zA-Z0-9 ]*)\(#!?[a-z_]+(, #!?[a-z_]+)*\)$")?;
    let bracketed = Regex::new(r"^(\[[^\]]*\]|\{[^}]*\})$")?;
    let mut sections: Vec<(String, Section)> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with("//")) {
        if let Some(header) = line.strip_prefix("== ") {
            let inline = header.strip_suffix(" inline");
            let section = Section { is_inline: inline.is_some(), ..Section::default() };
            sections.push((inline.unwrap_or(header).into(), section));
            continue;
        }
        let (_, section) = sections.last_mut().ok_or("the grammar must start with a section")?;
        for template in line.split(" ;; ") {
            let holes = hole.captures_iter(template);
            let holes = holes.map(|it| Hole { section: it[2].into(), is_strict: &it[1] == "!" });
            let function = call.captures(template).map(|it| it[1].to_owned());
            let is_operator =
                function.is_none() && hole.is_match(template) && !bracketed.is_match(template);
            let production = Production {
                fragments: hole.split(template).map(String::from).collect(),
                holes: holes.collect(),
                function,
                is_operator,
            };
            if section.is_inline || production.holes.is_empty() || production.is_alias() {
                section.simple.push(production);
            } else {
                section.operations.push(production);
            }
        }
    }
    let count = sections.len();
    let sections: BTreeMap<_, _> = sections.into_iter().collect();
    if sections.len() == count {
        Ok(sections)
    } else {
        Err(format!("{FILE} repeats a section").into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_builtin_function_has_a_generator() {
        let grammar = Grammar::load(&Functions::new()).unwrap();
        assert_eq!(grammar.uncovered_functions(), [""; 0], "add productions to {FILE}");
    }

    #[test]
    fn a_function_without_a_generator_is_reported() {
        let grammar = Grammar::load(&Functions::from([("length".into(), vec![])])).unwrap();
        assert_eq!(grammar.uncovered_functions(), ["length"]);
    }

    #[test]
    fn a_seed_determines_the_cases() {
        let grammar = Grammar::load(&Functions::new()).unwrap();
        let cases = |seed| {
            let mut chance = Chance::new(seed);
            (0..500).map(|index| grammar.root(index, &mut chance).text()).collect::<Vec<_>>()
        };
        assert_eq!(cases(1), cases(1));
        assert_ne!(cases(1), cases(2));
    }
}
