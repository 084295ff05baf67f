//! Static analysis: calls that cannot have a result.

use std::rc::Rc;

use crate::builtin::{self, builtin_signatures};
use crate::node::{Kind, Node, Program};
use crate::{Dialect, Warning, WarningKind};

/// The edit distance up to which an unknown name counts as a typo of a built-in function.
const TYPO_DISTANCE_MAX: usize = 2;

pub(crate) fn of(program: &Program, is_function: &dyn Fn(&str) -> bool) -> Vec<Warning> {
    let (mut warnings, mut open) = (Vec::new(), vec![(&program.root, Rc::from([]))]);
    while let Some((node, captures)) = open.pop() {
        let finding = match &node.kind {
            Kind::Builtin(call) => builtin::check_pattern(call, program.dialect)
                .map(|message| (WarningKind::FunctionInvocationFailure, message)),
            Kind::UnknownFunction(name) => {
                Some((WarningKind::NoFunctionFound, wrong_arguments(name, program.dialect)))
            }
            Kind::Invoke(call)
                if is_variable(&call.target, &captures) && !is_function(&call.name) =>
            {
                Some((WarningKind::NoFunctionFound, unknown(&call.name, program.dialect)))
            }
            Kind::Invoke(call)
                if let Some(owner) = owner(&call.target, program)
                    && !is_function(owner) =>
            {
                Some((WarningKind::NoFunctionFound, method(&call.name, owner)))
            }
            _ => None,
        };
        if let Some((kind, message)) = finding {
            let span = node.span.start as usize..node.span.end as usize;
            warnings.push(Warning { kind, message, span });
        }
        if warnings.len() == crate::limits::WARNINGS_MAX {
            break;
        }
        let captures: Rc<[bool]> = match &node.kind {
            Kind::Function(it) => it.captures.iter().map(|it| is_variable(it, &captures)).collect(),
            _ => captures,
        };
        open.extend(node.children().into_iter().rev().map(|child| (child, Rc::clone(&captures))));
    }
    warnings
}

/// Whether a name is bound outside the expression. `captures` says that of the enclosing function's captures.
fn is_variable(node: &Node, captures: &[bool]) -> bool {
    match &node.kind {
        Kind::Global(_) => true,
        Kind::Captured(slot) => captures.get(*slot as usize) == Some(&true),
        Kind::Scoped(scoped) => is_variable(&scoped.outside, captures),
        _ => false,
    }
}

/// The variable at the start of a path, such as `order` in `order.items.size`.
fn owner<'a>(node: &Node, program: &'a Program) -> Option<&'a str> {
    match &node.kind {
        Kind::Path(path) => match &path.target.kind {
            Kind::Global(slot) => program.variables.get(*slot as usize).map(|name| &**name),
            _ => owner(&path.target, program),
        },
        _ => None,
    }
}

fn method(name: &str, owner: &str) -> String {
    let [name, owner] = [name, owner]
        .map(|it| it.chars().take(crate::limits::WARNING_VALUE_CHARACTERS_MAX).collect::<String>());
    format!(
        "`{name}` is called as a method of `{owner}`, but variables have no methods, so the call returns null; read an entry, or use a built-in function"
    )
}

fn wrong_arguments(name: &str, dialect: Dialect) -> String {
    let signatures = builtin_signatures(dialect).filter(|it| it.0 == name);
    let signatures: Vec<String> =
        signatures.map(|it| format!("`{name}({})`", it.1.join(", "))).collect();
    format!(
        "the function `{name}` does not take these arguments, so the call returns null; use {}",
        signatures.join(" or ")
    )
}

fn unknown(name: &str, dialect: Dialect) -> String {
    // `upperCase` and `upper_case` mean `upper case`.
    let plain = |name: &str| name.replace([' ', '_'], "").to_lowercase();
    let typed = plain(name);
    let names = builtin_signatures(dialect).map(|it| it.0);
    let closest = names
        .filter(|it| it.len().abs_diff(name.len()) <= 2 * TYPO_DISTANCE_MAX)
        .map(|it| (strsim::damerau_levenshtein(&plain(it), &typed), it))
        .filter(|(distance, _)| *distance <= TYPO_DISTANCE_MAX.min(typed.len() / 4))
        .min();
    let remedy = match closest {
        Some((_, closest)) => format!("did you mean `{closest}`?"),
        None => "use a built-in function, or define it in a context".to_owned(),
    };
    let name: String = name.chars().take(crate::limits::WARNING_VALUE_CHARACTERS_MAX).collect();
    format!("there is no function `{name}`, so the call returns null; {remedy}")
}

#[cfg(test)]
mod tests {
    use crate::Expression;

    fn findings(text: &str) -> String {
        let warnings = Expression::parse(text).unwrap().lint(&|name| name == "known");
        warnings.iter().map(|it| it.message.as_str()).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn calls_without_a_result_are_found() {
        for (text, expected) in [
            (
                "upperCase(a)",
                "no function `upperCase`, so the call returns null; did you mean `upper case`?",
            ),
            (
                "items[frobnicate(item)]",
                "no function `frobnicate`, so the call returns null; use a",
            ),
            ("order.items.size() > 1", "`size` is called as a method of `order`"),
            // An entry is not in its own scope, in feel-scala too.
            ("{f: function(n) f(n - 1)}", "no function `f`"),
            ("sort(a, function(x, y) less(x, y))", "no function `less`"),
            (
                "abs(1, 2)",
                "`abs` does not take these arguments, so the call returns null; use `abs(n)`",
            ),
            (
                r#"matches(a, "[")"#,
                "is invalid, so `matches` returns null: a character class has no",
            ),
            (r#"split(a, "\X")"#, r"cannot run, so `split` fails: \X is not supported"),
            (r#"if a then replace("b", "*", "") else 1"#, "'*' has nothing to repeat"),
            (r##"matches(a, "#(")"##, "a group has no closing"),
        ] {
            assert!(findings(text).contains(expected), "{text}: {}", findings(text));
        }
    }

    #[test]
    fn calls_that_may_have_a_result_are_not() {
        for text in [
            "known(1)",
            "{f: function(a) a, b: f(1)}",
            "{g: function(f) f(1), b: function(x) g(x)}",
            "known.check(1)",
            "{rules: {check: function(a) a}, b: rules.check(1)}",
            "matches(a, b)",
            r##"matches(a, "#(", "x")"##,
            r#"matches(a, "^[\w-\.]+@(?=x)")"#,
        ] {
            assert_eq!(findings(text), "", "{text}");
        }
    }
}
