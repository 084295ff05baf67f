//! Makes any one expression of a model fail on demand: each is wrapped in an assertion on a variable.

use super::run::Files;

/// The variable that holds the number of the expression that fails.
pub(super) const VARIABLE: &str = "failing";

const CAUSE: &str = "the gate is closed";

/// A mapping that gives another value when it is applied twice, in the place of one that does not.
const COUNTING: (&str, &str) =
    (r#"source="=x + 1""#, r#"source="=sum(append([y, local][item instance of number], 1))""#);

/// Whether a gate is why an expression failed. The message also quotes the expression, and so the cause of every gate.
pub(super) fn caused(message: &str) -> bool {
    message.contains(&format!("': {CAUSE}"))
}

/// The files with their gates, and the number of those.
pub(super) fn insert(files: &Files) -> (Files, usize) {
    let mut count = 0;
    let gated = files.0.iter().map(|file| gate(&file.replace(COUNTING.0, COUNTING.1), &mut count));
    (Files(gated.collect()), count)
}

/// Expressions are attribute values and element texts that begin with `=`.
fn gate(file: &str, count: &mut usize) -> String {
    let (mut gated, mut rest) = (String::new(), file);
    let next = |text: &str| {
        let attribute = text.find("=\"=").map(|at| (at + 3, '"'));
        attribute.into_iter().chain(text.find(">=").map(|at| (at + 2, '<'))).min()
    };
    while let Some((begin, closing)) = next(rest) {
        let (before, from) = rest.split_at(begin);
        let (expression, behind) = from.split_at(from.find(closing).unwrap());
        gated += before;
        // The condition of an event is false when it fails, and raises no incident.
        if before.ends_with("<condition>=") {
            gated += expression;
        } else {
            gated += &format!("assert({expression}, {VARIABLE} != {count}, &quot;{CAUSE}&quot;)");
            *count += 1;
        }
        rest = behind;
    }
    gated + rest
}
