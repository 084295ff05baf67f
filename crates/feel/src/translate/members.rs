//! Variables, properties and methods. Those of the JDK, Spin, Joda-Time and Camunda 7's `execution` are known.

use super::operators::is_empty;
use super::term::{Kind, Precedence, Term};

fn primary(text: String, kind: Kind) -> Term {
    Term::new(text, Precedence::Primary, kind)
}

/// A name on its own.
pub(super) fn identifier(name: &str) -> Option<Term> {
    match name {
        "true" | "false" => Some(primary(name.to_owned(), Kind::Boolean)),
        "null" => Some(Term::unknown(name.to_owned(), Precedence::Primary)),
        "execution" | "task" => Some(primary(name.to_owned(), Kind::Scope)),
        "externalTask"
        | "connector"
        | "caseExecution"
        | "authenticatedUserId"
        | "decisionResult" => None,
        _ => variable(name),
    }
}

fn variable(name: &str) -> Option<Term> {
    Some(match name {
        // It starts at 0 in Camunda 7, and at 1 here.
        "loopCounter" => Term::new("loopCounter - 1".to_owned(), Precedence::Sum, Kind::Number),
        "nrOfInstances" | "nrOfActiveInstances" | "nrOfCompletedInstances" => {
            primary(name.replacen("nr", "number", 1), Kind::Number)
        }
        _ => Term::unknown(super::name(name)?, Precedence::Primary),
    })
}

/// A function without arguments.
pub(super) fn function(name: &str) -> Option<Term> {
    matches!(name, "now" | "dateTime").then(|| primary("now()".to_owned(), Kind::Time))
}

/// `owner.name`.
pub(super) fn property(owner: &Term, name: &str) -> Option<Term> {
    let text = match (owner.kind, name) {
        (Kind::Unknown, _) => format!("{}.{}", owner.at(Precedence::Primary), super::name(name)?),
        (Kind::Scope, "businessKey" | "processBusinessKey") => {
            "camunda.processInstance.businessId".to_owned()
        }
        (Kind::Scope, "processInstanceId") => {
            return Some(primary("string(camunda.processInstance.key)".to_owned(), Kind::String));
        }
        _ => return None,
    };
    Some(Term::unknown(text, Precedence::Primary))
}

/// `owner[key]`. A variable key could be a position or a name.
pub(super) fn index(owner: &Term, key: &Term) -> Option<Term> {
    if let Some(name) = &key.literal {
        return property(owner, name);
    }
    let position = key.integer().filter(|_| owner.kind == Kind::Unknown)?.checked_add(1)?;
    let text = format!("{}[{position}]", owner.at(Precedence::Primary));
    Some(Term::unknown(text, Precedence::Primary))
}

/// `owner.name(arguments)`.
pub(super) fn method(owner: &Term, name: &str, arguments: &[Term]) -> Option<Term> {
    match (owner.kind, name, arguments) {
        (Kind::Scope, "getVariable", [name]) => variable(name.literal.as_ref()?),
        (Kind::Scope, "getBusinessKey" | "getProcessBusinessKey", []) => {
            property(owner, "businessKey")
        }
        (Kind::Scope, "getProcessInstanceId", []) => property(owner, "processInstanceId"),
        (Kind::Scope, ..) => None,
        (Kind::Time, "toDate", []) => Some(owner.clone()),
        (Kind::Time, _, [count]) => shifted(owner, name, count),
        (Kind::Time, ..) => None,
        (_, "get" | "prop", [key]) => index(owner, key),
        // Spin's JSON nodes are plain values here.
        (Kind::Unknown, "value" | "stringValue" | "numberValue" | "boolValue" | "elements", []) => {
            Some(owner.clone())
        }
        // An Integer does not equal a literal, which is a Long.
        (_, "equals", [other]) if ![owner.kind, other.kind].contains(&Kind::Number) => {
            let [a, b] = [owner, other].map(|it| it.at(Precedence::Sum));
            Some(Term::new(format!("{a} = {b}"), Precedence::Comparison, Kind::Boolean))
        }
        (_, "isEmpty", []) => {
            let text =
                format!("{} != null and {}", owner.at(Precedence::Sum), is_empty(owner).text);
            Some(Term::new(text, Precedence::And, Kind::Boolean))
        }
        _ => built_in(owner, name, arguments),
    }
}

/// A method that is a function of FEEL. On null it gives null in both languages.
fn built_in(owner: &Term, name: &str, arguments: &[Term]) -> Option<Term> {
    let value = &owner.text;
    let mut precedence = Precedence::Primary;
    let (text, kind) = match (name, arguments) {
        ("size", []) => {
            let is_map = format!("{} instance of context", owner.at(Precedence::Sum));
            (format!("count(if {is_map} then get entries({value}) else {value})"), Kind::Number)
        }
        ("length", []) => (format!("string length({value})"), Kind::Number),
        ("toLowerCase", []) => (format!("lower case({value})"), Kind::String),
        ("toUpperCase", []) => (format!("upper case({value})"), Kind::String),
        ("trim", []) => (format!("trim({value})"), Kind::String),
        ("toString", []) => (format!("string({value})"), Kind::String),
        ("startsWith", [it]) => (format!("starts with({value}, {})", it.text), Kind::Boolean),
        ("endsWith", [it]) => (format!("ends with({value}, {})", it.text), Kind::Boolean),
        ("equalsIgnoreCase", [it]) if owner.null_if.is_none() || it.null_if.is_none() => {
            precedence = Precedence::Comparison;
            let text = format!("lower case({value}) = lower case({})", it.text);
            return Some(Term::new(text, precedence, Kind::Boolean));
        }
        // Java's method matches the whole string.
        ("matches", [it]) => {
            let pattern = Term::string(&format!("^(?:{})\\z", it.literal.as_ref()?)).text;
            (format!("matches({value}, {pattern})"), Kind::Boolean)
        }
        ("contains", [it]) if it.kind != Kind::Number => {
            precedence = Precedence::If;
            let (operand, arguments) = (owner.at(Precedence::Sum), format!("{value}, {}", it.text));
            let branches = format!("then list contains({arguments}) else contains({arguments})");
            (format!("if {operand} instance of list {branches}"), Kind::Boolean)
        }
        _ => return None,
    };
    Some(Term { null_if: owner.null_if.clone(), ..Term::new(text, precedence, kind) })
}

/// Joda-Time's `plusDays(2)` and the like.
fn shifted(time: &Term, method: &str, count: &Term) -> Option<Term> {
    let plus = method.strip_prefix("plus").map(|unit| ("+", unit));
    let (sign, unit) = plus.or_else(|| Some(("-", method.strip_prefix("minus")?)))?;
    let (prefix, factor, suffix) = match unit {
        "Years" => ("P", 1, 'Y'),
        "Months" => ("P", 1, 'M'),
        "Weeks" => ("P", 7, 'D'),
        "Days" => ("P", 1, 'D'),
        "Hours" => ("PT", 1, 'H'),
        "Minutes" => ("PT", 1, 'M'),
        "Seconds" => ("PT", 1, 'S'),
        _ => return None,
    };
    let duration =
        |count: u32| format!("duration(\"{prefix}{}{suffix}\")", u64::from(count) * factor);
    let offset = match count.integer() {
        Some(count) => duration(count),
        None => format!("{} * {}", duration(1), count.at(Precedence::Negation)),
    };
    let text = format!("{} {sign} {offset}", time.at(Precedence::Sum));
    Some(Term::new(text, Precedence::Sum, Kind::Time))
}
