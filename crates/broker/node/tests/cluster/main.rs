//! Several nodes in one process, over TCP on loopback: requests, jobs and streams across nodes, nodes
//! that go and come back, and those that are not let in.
#![allow(clippy::unwrap_used, reason = "helpers of tests panic like tests do")]

mod addresses;
mod backup;
mod backup_store;
mod broker_reports;
mod clocks;
mod copies;
mod divergence;
mod dns;
mod exporters;
mod faults;
mod features;
mod forced;
mod history;
mod jobs;
mod late_volumes;
#[path = "../support/noting.rs"]
mod noting;
mod orphans;
mod purge;
mod readers;
mod readiness;
mod rebalance;
mod refusals;
mod replicated;
mod requests;
mod restarts;
mod restore;
mod retention;
mod shared_settings;
mod support;
