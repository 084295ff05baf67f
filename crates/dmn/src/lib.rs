//! Parses, validates and evaluates DMN 1.1 - 1.5 decisions.
//!
//! [`parse`] returns a [`Model`], or every [`Violation`] with element id, line and reason.
//!
//! ```
//! let xml = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="drg" name="Greeting"
//!       namespace="http://example.com">
//!     <decision id="greet" name="Greet"><literalExpression><text>"Hello " + name</text></literalExpression></decision>
//!   </definitions>"#;
//! let model = skep_dmn::parse(xml, &skep_dmn::Options::default())?;
//! let variables = std::collections::BTreeMap::from([("name".to_owned(), skep_feel::Value::from("Ada"))]);
//! let evaluation = model.evaluate("greet", &variables, &skep_feel::Environment::at(0)).unwrap();
//! assert_eq!(evaluation.output.unwrap().as_str(), Some("Hello Ada"));
//! # Ok::<(), skep_dmn::Violations>(())
//! ```
//!
//! A file is parsed once, with all its expressions, and any violation rejects it whole. A [`Model`]
//! can be evaluated any number of times, also from several threads. [`outline()`] returns only the
//! namespace and imports of a file, so that files that import each other can be parsed in order.
//!
//! An evaluation runs a decision and everything that it requires under one budget. Each decision is
//! evaluated at most once, after its requirements and in their order. The result is an output or a
//! [`Failure`], with a trace: inputs, matched rules, outputs, and warnings with their position in
//! the expression.
//!
//! An error in an expression yields null and a [`TracedWarning`]. An evaluation fails only when its
//! budget is exceeded, an assertion does not hold or, in Camunda's dialect, the decision logic has
//! no result. The [dialect](skep_feel::Dialect) is chosen when a file is parsed.
//!
//! This crate never knows versions, keys or deployments. It does no IO, has no unbounded recursion
//! and does not panic.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]
#![cfg_attr(test, allow(clippy::indexing_slicing))]

mod evaluate;
mod evaluation;
pub mod limits;
mod logic;
mod model;
mod outline;
mod read;
mod scope;
mod types;
mod xml;

pub use evaluation::{
    DecisionEvaluation, DecisionType, EvaluatedDecision, EvaluatedInput, EvaluatedOutput, Failure,
    MatchedRule, TracedWarning,
};
pub use model::{Decision, Model, Options, parse};
pub use outline::{Outline, outline};
pub use skep_xml::{Violation, Violations};

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct ReadmeDoctests;
