//! Static data flow: which literals and variables can reach each field of an expression's result.

use crate::Value;
use crate::node::{Kind, Node, Program};

/// A field of a result, and its sources. Conditions only select, so they are no source.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Leaf {
    /// Context keys, and list indexes from 0.
    pub path: Vec<String>,
    /// String literals, and the keys of context literals.
    pub strings: Vec<String>,
    /// Paths into variables.
    pub variables: Vec<Vec<String>>,
    /// Paths into names that the expression binds, such as earlier context entries.
    pub locals: Vec<Vec<String>>,
    /// The field is a copy of its only variable or local.
    pub is_reference: bool,
    /// The string literals that a `for` returns as whole values, by their path below this field. `None` is any index.
    pub repeated: Vec<(Vec<Option<String>>, String)>,
}

/// The parser folds constant parts into values.
#[derive(Clone, Copy)]
enum Part<'a> {
    Node(&'a Node),
    Value(&'a Value),
}

impl<'a> Part<'a> {
    fn of(node: &'a Node) -> Self {
        node.literal().map_or(Self::Node(node), Self::Value)
    }

    fn is_reference(mut self) -> bool {
        while let Self::Node(Node { kind: Kind::Path(it), .. }) = self {
            self = Self::of(&it.target);
        }
        matches!(self, Self::Node(Node { kind: Kind::Global(_) | Kind::Local(_), .. }))
    }

    /// The parts that yield the items of a list. `None` if it is no list, or if a variable adds items of its own.
    fn items(self) -> Option<Vec<Self>> {
        let members = || self.members().into_iter().map(|(_, it)| it);
        let node = match self {
            Self::Value(Value::List(_)) | Self::Node(Node { kind: Kind::List(_), .. }) => {
                return Some(members().collect());
            }
            Self::Value(_) => return None,
            Self::Node(node) => node,
        };
        let call = match &node.kind {
            Kind::For(it) => return Some(vec![Self::of(&it.body)]),
            Kind::Filter(it) => return Self::of(&it.target).items(),
            Kind::If(_) => {
                return Some(members().map(Self::items).collect::<Option<Vec<_>>>()?.concat());
            }
            Kind::Builtin(call) => call,
            _ => return None,
        };
        let mut arguments = call.arguments.iter().map(Self::of);
        let joined = match call.overload.name {
            "distinct values" | "remove" | "reverse" | "sort" | "sublist" => {
                return arguments.next()?.items();
            }
            "concatenate" | "union" => {
                arguments.map(Self::items).collect::<Option<Vec<_>>>()?.concat()
            }
            "append" => [arguments.next()?.items()?, arguments.collect()].concat(),
            "flatten" => {
                let (mut flat, mut open) = (Vec::new(), arguments.next()?.items()?);
                while let Some(item) = open.pop() {
                    match item.items() {
                        Some(items) => open.extend(items),
                        None => flat.push(item),
                    }
                }
                flat
            }
            _ => return None,
        };
        joined.iter().all(|it| it.is_spelled_out()).then_some(joined)
    }

    /// Whether it is a literal or a context, whichever branch is taken.
    fn is_spelled_out(self) -> bool {
        match self {
            Self::Value(_) | Self::Node(Node { kind: Kind::Context(_), .. }) => true,
            Self::Node(Node { kind: Kind::If(_), .. }) => {
                self.members().into_iter().all(|(_, it)| it.is_spelled_out())
            }
            Self::Node(_) => false,
        }
    }

    /// The members of a context or list with their keys, or the branches of an `if`.
    fn members(self) -> Vec<(Option<String>, Self)> {
        let indexed = |(index, part): (usize, Self)| (Some(index.to_string()), part);
        match self {
            Self::Value(Value::List(items)) => {
                items.as_slice().iter().map(Self::Value).enumerate().map(indexed).collect()
            }
            Self::Value(Value::Context(context)) => context
                .entries()
                .iter()
                .map(|(key, it)| (Some(key.to_string()), Self::Value(it)))
                .collect(),
            Self::Value(_) => Vec::new(),
            Self::Node(node) => match &node.kind {
                Kind::List(items) => items.iter().map(Self::of).enumerate().map(indexed).collect(),
                Kind::Context(entries) => entries
                    .iter()
                    .map(|it| (Some(it.key.to_string()), Self::of(&it.value)))
                    .collect(),
                Kind::If(nodes) => nodes.iter().skip(1).map(|it| (None, Self::of(it))).collect(),
                _ => Vec::new(),
            },
        }
    }
}

pub(crate) fn of(program: &Program) -> Vec<Leaf> {
    let (mut leaves, mut open) = (Vec::new(), vec![(Vec::new(), Part::of(&program.root))]);
    while let Some((path, part)) = open.pop() {
        let members = part.members();
        if members.is_empty() {
            let is_reference = part.is_reference();
            leaves.push(Leaf {
                path,
                is_reference,
                repeated: repeated(part),
                ..sources(program, part)
            });
        } else {
            open.extend(
                members
                    .into_iter()
                    .rev()
                    .map(|(key, it)| (path.iter().cloned().chain(key).collect(), it)),
            );
        }
    }
    leaves
}

fn repeated(part: Part<'_>) -> Vec<(Vec<Option<String>>, String)> {
    let (mut found, mut open) = (Vec::new(), vec![(Vec::<Option<String>>::new(), part)]);
    while let Some((mut path, part)) = open.pop() {
        match part {
            Part::Value(Value::String(text)) if !path.is_empty() => {
                found.push((path, text.to_string()))
            }
            Part::Node(Node {
                kind: Kind::For(_) | Kind::Filter(_) | Kind::Builtin(_), ..
            }) => {
                path.push(None);
                open.extend(part.items().into_iter().flatten().map(|it| (path.clone(), it)));
            }
            _ => {
                for (key, member) in part.members() {
                    open.push((path.iter().cloned().chain(key.map(Some)).collect(), member));
                }
            }
        }
    }
    found
}

fn sources(program: &Program, part: Part<'_>) -> Leaf {
    // Each part has the keys that are selected from it.
    let (mut leaf, mut open) = (Leaf::default(), vec![(part, Vec::new())]);
    while let Some((part, keys)) = open.pop() {
        let path = |first: &str| [&[first.to_owned()], keys.as_slice()].concat();
        match part {
            Part::Value(Value::String(text)) => leaf.strings.push(text.to_string()),
            Part::Value(_) | Part::Node(Node { kind: Kind::Context(_) | Kind::If(_), .. }) => {
                let is_list = matches!(part, Part::Value(Value::List(_)));
                for (key, member) in part.members() {
                    leaf.strings.extend(key.filter(|_| !is_list));
                    open.push((member, Vec::new()));
                }
            }
            Part::Node(node) => match &node.kind {
                Kind::Global(slot) => {
                    leaf.variables.extend(program.variables.get(*slot as usize).map(|it| path(it)))
                }
                Kind::Local(_) | Kind::Captured(_) => {
                    let name = program.text.get(node.span.start as usize..node.span.end as usize);
                    leaf.locals
                        .push(path(name.unwrap_or_default().trim_matches(['`', '(', ')', ' '])));
                }
                Kind::Path(it) => open.push((Part::of(&it.target), path(&it.key))),
                Kind::Filter(it) => open.push((Part::of(&it.target), Vec::new())),
                _ => open.extend(node.children().into_iter().map(|it| (Part::of(it), Vec::new()))),
            },
        }
    }
    leaf
}
