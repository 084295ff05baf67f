//! The stream processor with an engine that only counts: alone, and as a group of replicas.

mod batch_window;
mod batching;
mod clock;
mod counter;
mod faults;
mod group;
mod in_process;
mod overload;
mod replicas;
mod returns;
mod single;
mod slow_disk;
mod write_stall;
