//! FEEL in two [dialects](Dialect): parse once at deployment, evaluate many times under a budget.
//!
//! An [`Expression`] is parsed without variable values, with its names resolved to slots, and knows
//! which variables it reads. It evaluates to a [`Value`] plus [`Warning`]s, under a [`Budget`] of
//! steps, bytes and depth. The clock, the time zone and the random seed are inputs, given by the
//! [`Environment`].
//!
//! The dialect is fixed at parse time; `docs/reference/feel.md` lists the differences. A [`Session`]
//! shares one budget among many evaluations (ADR 8 in `docs/adr/`).
//!
//! # Modules
//!
//! | module | contents |
//! |---|---|
//! | `parse` | lexer and parser, which produce the syntax tree of `node` |
//! | `evaluate` | the tree-walking evaluator |
//! | `builtin` | built-in functions, one file per category |
//! | `value` | values, and their decoding from MessagePack |
//! | `number` | decimal numbers with 34 digits |
//! | [`temporal`] | dates, times and durations, with a calendar implementation of its own |
//! | [`msgpack`] | the encoding of variables, also used by the engine and the gateway |
//! | [`translate`] | FEEL equivalents of expressions in other languages |
//!
//! `evaluate/quick.rs` and `evaluate/quick_unary.rs` are fast paths for the most frequent expression
//! shapes. They apply only where the evaluator would return the same value without warnings.
//!
//! This crate never performs IO, reads the wall clock, recurses without a bound or panics.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]
#![cfg_attr(test, allow(clippy::indexing_slicing))]

mod absence;
mod base64;
mod builtin;
mod dialect;
mod environment;
mod error;
mod evaluate;
mod expression;
mod formula;
mod function;
mod leaves;
pub mod limits;
mod lint;
pub mod msgpack;
mod node;
mod number;
mod parse;
mod paths;
mod session;
pub mod temporal;
pub mod translate;
mod types;
mod value;

pub use builtin::builtin_signatures;
pub use dialect::Dialect;
pub use environment::{Budget, Environment, NoVariables, Variables};
pub use error::{EvaluationError, MsgpackError, ParseError, Warning, WarningKind, part_of};
pub use expression::{Evaluation, Expression};
pub use formula::{Formula, Term};
pub use function::NativeFunction;
pub use leaves::Leaf;
pub use number::{Number, ParseNumberError, Rounding};
pub use parse::{Names, Syntax};
pub use paths::VariablePath;
pub use session::Session;
pub use types::{NamedType, Type};
pub use value::{Context, Function, List, ListIter, Range, Value};

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct ReadmeDoctests;
