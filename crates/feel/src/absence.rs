//! Tests for absence: `is defined(x)`, `x = null`, `x != null` and `get or else(x, y)`.

use crate::node::{Comparison, Kind, Node, Program, Span};
use crate::{Value, Warning, WarningKind};

/// Removes the warnings of names that the program tests for absence at that position.
pub(crate) fn remove_expected(program: &Program, warnings: &mut Vec<Warning>) {
    let mut open = vec![&program.root];
    while let Some(node) = open.pop().filter(|_| !warnings.is_empty()) {
        if let Some(tested) = operand(node).filter(|it| is_name_or_path(it)) {
            warnings.retain(|warning| !is_absence_within(warning, tested.span));
        }
        open.extend(node.children());
    }
}

/// The operand that a node tests for absence.
fn operand(node: &Node) -> Option<&Node> {
    let is_null = |node: &Node| node.literal().is_some_and(Value::is_null);
    match &node.kind {
        Kind::Compare(Comparison::Equal | Comparison::NotEqual, operands) => match &**operands {
            [operand, other] | [other, operand] if is_null(other) => Some(operand),
            _ => None,
        },
        Kind::Builtin(call) if matches!(call.overload.name, "is defined" | "get or else") => {
            call.arguments.first()
        }
        _ => None,
    }
}

fn is_name_or_path(mut node: &Node) -> bool {
    while let Kind::Path(path) = &node.kind {
        node = &path.target;
    }
    matches!(node.kind, Kind::Global(_) | Kind::Local(_) | Kind::Captured(_) | Kind::Scoped(_))
}

fn is_absence_within(warning: &Warning, span: Span) -> bool {
    use WarningKind::{NoContextEntryFound, NoPropertyFound, NoVariableFound};
    matches!(warning.kind, NoVariableFound | NoContextEntryFound | NoPropertyFound)
        && span.start as usize <= warning.span.start
        && warning.span.end <= span.end as usize
}
