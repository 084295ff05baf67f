//! Finds what will go wrong after the resumption of an instance that the cluster accepts.

mod evaluate;
pub(crate) mod numbers;
#[cfg(test)]
mod tests;
mod walk;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use skep_env::{Clock, SystemClock};
use skep_feel::{Environment, Value};

use self::walk::{Token, Walk};
use crate::models::Definitions;
use crate::source::{Instance, Notes};
use crate::tree::{self, Node};

/// The check of one hierarchy.
struct Check<'a> {
    definitions: &'a Definitions,
    tenant_id: &'a str,
    nodes: Vec<Node<'a>>,
    altered: &'a BTreeSet<String>,
    environment: Environment,
    /// The parsed variables, by their scope and name.
    values: RefCell<BTreeMap<(usize, String), Option<Value>>>,
    /// For each node, the bytes of the variables that it sees.
    bytes: Vec<usize>,
    /// The calls that have been followed.
    called: BTreeSet<(String, Token)>,
    found: Notes,
}

pub(crate) fn findings(definitions: &Definitions, instance: &Instance) -> Notes {
    let nodes = tree::nodes(&instance.hierarchy);
    let mut check = Check {
        definitions,
        tenant_id: &instance.tenant_id,
        bytes: visible_bytes(&nodes),
        nodes,
        altered: &instance.altered,
        environment: Environment::at(SystemClock.now_ms()),
        values: RefCell::default(),
        called: BTreeSet::new(),
        found: Notes::default(),
    };
    check.found.risks.extend(numbers::of_hierarchy(&instance.hierarchy));
    for (root, active) in walk::instances(&check) {
        let Some(process) = &check.nodes[root].element.process else { continue };
        match definitions.of(check.tenant_id, process).filter(|it| it.process.is_some()) {
            Some(version) => Walk::instance(&mut check, version, &active),
            None => {
                check.found.risks.insert(format!(
                    "the model of '{}' is not in the source, and the caller may not export it, so it is not checked",
                    process.id
                ));
            }
        }
    }
    check.found
}

/// The scope of the variable that a node sees under a name.
fn owner(nodes: &[Node<'_>], scope: Option<usize>, name: &str) -> Option<usize> {
    let mut scopes = std::iter::successors(scope, |at| nodes[*at].scope);
    scopes.find(|at| nodes[*at].variables.contains_key(name))
}

fn visible_bytes(nodes: &[Node<'_>]) -> Vec<usize> {
    let mut all: Vec<usize> = Vec::new();
    for node in nodes {
        let mut bytes = node.scope.map_or(0, |scope| all[scope]);
        for (name, value) in &node.variables {
            bytes += value.get().len();
            match owner(nodes, node.scope, name) {
                Some(hidden) => bytes -= nodes[hidden].variables[name].get().len(),
                None => bytes += name.len() + r#""":,"#.len(),
            }
        }
        all.push(bytes);
    }
    all
}

impl Check<'_> {
    fn variable(&self, scope: Option<usize>, name: &str) -> Option<Value> {
        let at = owner(&self.nodes, scope, name)?;
        let parse = || Value::from_json(self.nodes[at].variables[name].get());
        self.values.borrow_mut().entry((at, name.to_owned())).or_insert_with(parse).clone()
    }

    fn visible_bytes(&self, scope: Option<usize>) -> usize {
        scope.map_or(0, |at| self.bytes[at])
    }
}
