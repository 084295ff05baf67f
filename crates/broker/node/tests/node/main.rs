//! A whole node in one process: deploy, create, work, stop, crash, start again.
#![allow(clippy::unwrap_used, reason = "helpers of tests panic like tests do")]

mod support;

mod backpressure;
mod backup;
mod damage;
mod durability;
mod failure;
mod format1;
mod full_disk;
mod jobs;
#[path = "../support/noting.rs"]
mod noting;
mod pause;
mod purge;
mod readers;
mod stop;
mod time;
mod view;
