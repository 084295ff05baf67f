//! Feeds the view with a log that a server wrote down, and says what an instance costs: processor time that holds while others
//! use the machine, too.
//!
//! `skep serve --view off --evidence FOLDER` writes one down while `skep bench --instances 40000` loads it, then
//! `cargo run --release -p skep-view --example recorded -- FOLDER/broker-0-0.evidence VIEW`, where VIEW is a folder that is
//! not there yet.
#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "a tool for those who measure")]

use std::path::PathBuf;
use std::time::Duration;

use async_trait::async_trait;
use bytes::{Buf, Bytes};
use skep_feed::{Entry, Feed, News, Place, Reader};
use skep_protocol::codec::{Unread, positions};
use skep_protocol::*;
use skep_view::{View, database_name};

/// As the server has.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Bytes of entries that a feed gives at a time.
const READ_BYTES: usize = 1024 * 1024;

fn main() {
    let mut arguments = std::env::args().skip(1);
    let (Some(recorded), Some(folder)) = (arguments.next(), arguments.next()) else {
        eprintln!("usage: recorded FILE FOLDER");
        std::process::exit(2);
    };
    let folder = PathBuf::from(folder);
    assert!(!folder.exists(), "{} is there already", folder.display());
    let entries = entries(std::fs::read(recorded).unwrap().into());
    let instances = entries.iter().map(|entry| ended(entry.batch.clone())).sum::<usize>() as f64;
    let view = View::new(skep_view::DatabaseLocation::Folder(folder.clone()));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let begun = cpu();
    runtime.block_on(view.read(Box::new(Recorded { entries, given: 0 })));
    let cpu = cpu() - begun;
    let bytes = std::fs::metadata(folder.join(database_name(1))).unwrap().len();
    println!(
        "{{\"instances\": {instances}, \"cpuUsPerInstance\": {:.1}, \"bytesPerInstance\": {:.0}}}",
        cpu.as_secs_f64() * 1e6 / instances,
        bytes as f64 / instances,
    );
}

/// The entries in a file of evidence: length, kind, partition, term and index stand before each.
fn entries(mut bytes: Bytes) -> Vec<Entry> {
    const ENTRY: u8 = 0;
    let (mut entries, mut position) = (Vec::new(), 0);
    while bytes.len() > 4 {
        let length = bytes.get_u32_le() as usize;
        let mut frame = bytes.split_to(length.min(bytes.len()));
        // The last one may be cut.
        if frame.len() < length || (frame.get_u8(), frame.get_u32_le()) != (ENTRY, 1) {
            continue;
        }
        let (term, index) = (frame.get_u64_le(), frame.get_u64_le());
        position = positions(&frame).unwrap().map_or(position, |(_, last)| last);
        entries.push(Entry { term, index, position, batch: frame });
    }
    entries
}

/// Process instances that end in an entry.
fn ended(batch: Bytes) -> usize {
    let mut unread = Unread::of(batch);
    let completed = ProcessInstanceIntent::ElementCompleted as u8;
    let mut next = || {
        let of_element = ValueType::ProcessInstance as u8;
        unread.next(|it| (it.value_type, it.intent) == (of_element, completed)).unwrap()
    };
    let is_process = |record: &Record| match &record.payload {
        Payload::ProcessInstance(_, value) => value.element_type() == ElementType::Process,
        _ => false,
    };
    std::iter::from_fn(&mut next).filter(is_process).count()
}

/// Processor time of this thread.
fn cpu() -> Duration {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap();
    Duration::from_nanos(text.split(' ').next().unwrap().parse().unwrap())
}

struct Recorded {
    entries: Vec<Entry>,
    given: usize,
}

#[async_trait]
impl Feed for Recorded {
    fn partition(&self) -> PartitionId {
        1
    }

    fn acknowledged(&self) -> Place {
        Place::default()
    }

    async fn next(&mut self, _after: Place) -> Option<News> {
        let mut bytes = 0;
        let next = self.entries.iter().skip(self.given).take_while(|entry| {
            let fits = bytes < READ_BYTES;
            bytes += entry.batch.len();
            fits
        });
        let next: Vec<Entry> = next.cloned().collect();
        self.given += next.len();
        (!next.is_empty()).then_some(News::Entries(next))
    }

    fn committed(&self) -> Place {
        self.entries.last().map_or(Place::default(), Entry::end)
    }

    fn acknowledge(&self, _place: Place) {}
}
