//! Decisions: their expression languages, their types, and the names under which they read each other.

use std::collections::{BTreeMap, BTreeSet};

use skep_feel::{Expression, WarningKind, translate};
use skep_xml::{Node, text_of};

use crate::editor::Editor;
use crate::xml::{self, Zeebe};

/// The form of a decision's result.
#[derive(Clone, PartialEq)]
pub(crate) struct Shape {
    /// With one output, a row is its value. Otherwise it is a context.
    pub(crate) outputs: Vec<String>,
    /// It is a list of rows.
    pub(crate) is_list: bool,
}

pub(crate) fn shapes<'a>(root: Node<'a>) -> impl Iterator<Item = (&'a str, Shape)> {
    xml::children(root, "decision").map(|it| (xml::id(it), shape(it)))
}

fn shape(decision: Node<'_>) -> Shape {
    let name = |it: Node<'_>| it.attribute("name").unwrap_or_default().to_owned();
    let Some(table) = xml::child(decision, "decisionTable") else {
        return Shape {
            outputs: xml::children(decision, "variable").map(name).collect(),
            is_list: false,
        };
    };
    let is_list = matches!(table.attribute("hitPolicy"), Some("COLLECT" | "RULE ORDER"))
        && xml::attribute(table, "aggregation").is_none();
    Shape { outputs: xml::children(table, "output").map(name).collect(), is_list }
}

/// The FEEL that replaces each name. `None` if Skep cannot reach that value.
type Names = BTreeMap<String, Option<String>>;

pub(crate) fn convert(editor: &mut Editor<'_>) {
    let root = editor.root;
    editor.take(root, "diagramRelationId");
    let language = root.attribute("expressionLanguage").filter(|it| !is_feel(it));
    if language.is_some_and(|it| it.eq_ignore_ascii_case("juel")) {
        editor.take_standard(root, "expressionLanguage");
    }
    let decisions: BTreeMap<_, _> =
        xml::children(root, "decision").map(|it| (xml::id(it), it)).collect();
    for decision in xml::children(root, "decision") {
        editor.drop_attribute(decision, "historyTimeToLive");
        let tag = editor.take(decision, "versionTag");
        editor.add_unless_empty(decision, Zeebe::new("versionTag").with_some("value", tag));
        let names = required_names(decision, &decisions);
        Decision { editor, node: decision, language, names }.convert();
        for name in decision.descendants().flat_map(|it| editor.leftovers(it)).collect::<Vec<_>>() {
            editor.todo(decision, format!("`{name}` of Camunda 7 has no counterpart; remove it"));
        }
    }
}

fn has_unknown_call(expression: &Expression) -> bool {
    expression.lint(&|_| false).iter().any(|it| it.kind == WarningKind::NoFunctionFound)
}

fn is_feel(language: &str) -> bool {
    language.trim().is_empty() || language.to_ascii_lowercase().contains("feel")
}

/// Camunda 7 gives a decision the outputs of all decisions that it requires, also indirectly, under their names. Skep gives
/// it the results of the direct ones.
fn required_names<'a>(decision: Node<'a>, all: &BTreeMap<&str, Node<'a>>) -> Names {
    let required = |node: Node<'a>| {
        let requirements = xml::children(node, "informationRequirement");
        let references =
            requirements.filter_map(|it| xml::child(it, "requiredDecision")?.attribute("href"));
        references.filter_map(|it| all.get(it.strip_prefix('#')?)).copied()
    };
    let direct: BTreeSet<&str> = required(decision).map(xml::id).collect();
    let (mut names, mut seen) = (Names::new(), BTreeSet::new());
    let mut open: Vec<Node<'a>> = required(decision).collect();
    while let Some(node) = open.pop() {
        if !seen.insert(xml::id(node)) {
            continue;
        }
        open.extend(required(node));
        let variable = xml::child(node, "variable").and_then(|it| xml::attribute(it, "name"));
        let result = translate::name(variable.unwrap_or(xml::id(node)));
        let (result, outputs) =
            (result.filter(|_| direct.contains(xml::id(node))), shape(node).outputs);
        for output in &outputs {
            let path = match outputs.len() {
                1 => result.clone(),
                _ => result.as_ref().zip(translate::name(output)).map(|(a, b)| format!("{a}.{b}")),
            };
            // With two outputs of one name, the order of evaluation decides.
            names.entry(output.clone()).and_modify(|it| *it = None).or_insert(path);
        }
    }
    names
}

struct Decision<'a, 'b> {
    editor: &'b mut Editor<'a>,
    node: Node<'a>,
    /// The file's default, unless it is FEEL.
    language: Option<&'a str>,
    names: Names,
}

impl<'a> Decision<'a, '_> {
    fn convert(&mut self) {
        for node in self.node.descendants() {
            match (xml::name(node), node.attribute("typeRef")) {
                (_, Some("integer" | "long" | "double")) => {
                    self.editor.set_attribute(node, "typeRef", "number")
                }
                ("inputExpression", Some("date")) => {
                    let text = format!(
                        "the input `{}` is a date, which Skep gets as a string; wrap it in `date and time()`, and give \
                         the dates in its cells a time zone",
                        xml::child(node, "text").map(text_of).unwrap_or_default()
                    );
                    self.editor.todo(self.node, text);
                }
                _ => {}
            }
            if matches!(xml::name(node), "inputExpression" | "outputEntry" | "literalExpression") {
                self.expression(node, None);
            }
        }
        let Some(table) = xml::child(self.node, "decisionTable") else { return };
        let inputs = xml::children(table, "input").map(|it| self.editor.take(it, "inputVariable"));
        let inputs: Vec<&str> = inputs.map(|it| it.unwrap_or("cellInput")).collect();
        for rule in xml::children(table, "rule") {
            for (cell, input) in xml::children(rule, "inputEntry").zip(&inputs) {
                self.expression(cell, Some(input));
            }
        }
    }

    /// `input` is the name of the input, if the expression is a cell that tests it. Lint rejects what stays in another language.
    fn expression(&mut self, node: Node<'a>, input: Option<&str>) {
        let Some(holder) = xml::child(node, "text") else { return };
        let parse = |text: &str| match input {
            Some(_) => Expression::parse_unary_tests(text).ok(),
            None => Expression::parse(text).ok(),
        };
        let text = text_of(holder);
        let language =
            xml::attribute(node, "expressionLanguage").or(self.language).filter(|it| !is_feel(it));
        let feel = match language {
            _ if text.is_empty() && xml::name(node) == "outputEntry" => Some("null".to_owned()),
            _ if text.is_empty() => Some(text),
            Some(it) if !it.eq_ignore_ascii_case("juel") => None,
            _ if translate::is_braced(&text) => translate::from_juel(&text),
            Some(_) => translate::from_juel(&format!("${{{text}}}")),
            None if parse(&text).is_some_and(|it| !has_unknown_call(&it)) => Some(text),
            // Before 7.13, JUEL was the default outside the cells that test an input.
            None if input.is_none() => translate::from_juel(&format!("${{{text}}}")),
            None => translate::to_unary_tests(&text),
        };
        let Some(mut feel) = feel else {
            if xml::attribute(node, "expressionLanguage").is_none_or(is_feel)
                && parse(&text_of(holder)).is_some()
            {
                // It would pass as FEEL.
                self.editor
                    .todo(self.node, format!("`{}` is no FEEL; rewrite it", text_of(holder)));
            }
            return;
        };
        if language.is_some() {
            self.editor.take_standard(node, "expressionLanguage");
        }
        let variables = parse(&feel).map(|it| it.variables().to_vec()).unwrap_or_default();
        for name in variables.iter().map(|it| &**it) {
            let replacement = match self.names.get(name) {
                _ if input == Some(name) => Some("?"),
                Some(path) if path.as_deref() != Some(name) => path.as_deref(),
                _ => continue,
            };
            let is_done = |it: &String| parse(it).is_some_and(|it| it.paths_into(name).is_empty());
            match replacement.map(|it| renamed(&feel, name, it)).filter(is_done) {
                Some(done) => feel = done,
                None => self.editor.todo(
                    self.node,
                    format!(
                        "`{feel}` reads `{name}` of another decision; require that decision directly, and read its \
                         result by its id"
                    ),
                ),
            }
        }
        self.editor.set_text(holder, &feel);
    }
}

/// Replaces a variable in FEEL, but not in strings, and not as the key of a path or a context.
fn renamed(feel: &str, name: &str, replacement: &str) -> String {
    let is_word = |it: char| it.is_alphanumeric() || it == '_';
    let (mut out, mut rest) = (String::new(), feel);
    while let Some(first) = rest.chars().next() {
        let mut is_escaped = false;
        let mut closes = |it: char| {
            let is_end = it == first && !is_escaped;
            is_escaped = it == '\\' && !is_escaped;
            is_end
        };
        let length = match first {
            '"' | '`' => rest[1..].find(&mut closes).map_or(rest.len(), |at| at + 2),
            _ if is_word(first) => rest.find(|it| !is_word(it)).unwrap_or(rest.len()),
            _ => first.len_utf8(),
        };
        let (token, after) = rest.split_at(length);
        let is_key =
            out.ends_with('.') && !out.ends_with("..") || after.trim_start().starts_with(':');
        out += if token.trim_matches('`') == name && !is_key { replacement } else { token };
        rest = after;
    }
    out
}
