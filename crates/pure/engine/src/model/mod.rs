//! Parsed models and their expressions. This layer reads the state, and writes no record.

pub(crate) mod ad_hoc;
pub(crate) mod current;
pub(crate) mod decision_graphs;
pub(crate) mod definitions;
mod element_lookup;
pub(crate) mod explain;
pub(crate) mod expression;
pub(crate) mod feel;
pub(crate) mod mapped;
pub(crate) mod navigation;
pub(crate) mod parsed;
pub(crate) mod problem;
pub(crate) mod secrets;
pub(crate) mod start_events;
pub(crate) mod types;
pub(crate) mod warnings;
