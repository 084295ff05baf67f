//! The load that an instrumented binary runs for profile-guided optimization.

use std::path::Path;

use super::brokers::{Brokers, FIRST_PORT};
use super::load::{Load, Run};
use super::system::System;
use crate::package::files;
use crate::shell::Outcome;

/// Workload, payload and instances in flight.
const LOADS: [(&str, &str, u32); 6] = [
    ("one_task", "typical", 128),
    ("one_task", "typical", 1),
    ("ten_tasks", "typical", 128),
    ("one_task", "wide", 16),
    ("one_task", "big", 16),
    ("realistic", "realistic", 4),
];

/// Duration of each load.
const SECONDS: u32 = 3;

/// Loads one server over both APIs, and then a cluster. All stop gracefully, because a process writes its profile at exit.
pub(crate) fn run(binary: &Path, folder: &Path) -> Outcome {
    files::empty_folder(folder)?;
    let load = Load::new(binary.to_owned(), folder.to_owned(), 0);
    let run = || Run::closed_loop(128, SECONDS);
    let mut server = System::Skep { binary: binary.to_owned() }.start(folder, 1)?;
    for (workload, payload, in_flight) in LOADS {
        for rest in [true, false] {
            load.run(&server, &Run { workload, payload, in_flight, rest, ..run() })?;
        }
    }
    server.stop()?;
    let brokers = Brokers::start(binary, &folder.join("cluster"), FIRST_PORT, 3)?;
    brokers.balance()?;
    for rest in [true, false] {
        load.run(brokers.first(), &Run { rest, ..run() })?;
    }
    brokers.stop()?;
    files::remove(folder)
}
