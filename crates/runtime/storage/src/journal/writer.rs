//! Writes the journal: on its own thread, or on that of a caller who has nothing else to do.

mod erasure;
mod hard_states;
mod relocation;
mod space;

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_env::{DirectWriter, descriptors};

use self::erasure::Erasure;
use self::hard_states::HardStates;
use self::relocation::Relocation;
use super::error::{copy, is_full, not_opened};
use super::format::{FRAME_HEADER_BYTES, FrameEncoder, FrameKind, SegmentHeader, StreamBounds};
use super::mark::Mark;
use super::segments::{ActiveSegment, Reserves};
use super::stream::{FramePlace, Operation, Stream, poisoned};
use super::{JournalHealth, Shared};
use crate::limits::{
    CONTROL_RESERVE_BYTES, GROUP_BYTES_MAX, INLINE_FLUSH_US_MAX, SPACE_RECHECK_MS, ZERO_AHEAD_BYTES,
};

pub(super) struct Writer {
    shared: Arc<Shared>,
    active: ActiveSegment,
    /// For the active segment, where the system has direct I/O.
    direct: Option<DirectWriter>,
    /// Moving average of the time to write and flush, microseconds.
    flush_us: u64,
    reserves: Reserves,
    mark: Option<Mark>,
    buffer: Vec<u8>,
    /// Purges that could not be recorded when a write failed. They have taken effect, so they go
    /// before anything else.
    owed: Vec<Operation>,
    /// Appends failed for a cause that passes, and none has succeeded since.
    stalled: bool,
    /// Files were made or renamed since the folder was flushed: nothing may rely on their names.
    folder_is_behind: bool,
    /// Nothing was written to the segment yet.
    segment_is_fresh: bool,
    /// Operations have left the queue, and wait for the latency of a simulated disk.
    is_delaying: bool,
    erasure: Erasure,
}

/// What the writer's thread does next.
enum Next {
    /// Looks for work again.
    Look,
    /// Writes these after the latency of a simulated disk.
    Write(Duration, VecDeque<Operation>),
    Wait,
    /// Waits no longer than until it has to look for space.
    WaitForSpace,
    Stop,
}

/// Why a group was not written.
enum WriteError {
    /// Nothing of it counts; it may succeed later.
    Passing(io::Error),
    /// What is on the disk is not known.
    Broken(io::Error),
}

impl Writer {
    pub(super) fn new(
        shared: Arc<Shared>,
        active: ActiveSegment,
        reserves: Reserves,
        mark: Option<Mark>,
    ) -> Self {
        Self {
            shared,
            direct: active.file.direct_writer(),
            flush_us: 0,
            active,
            reserves,
            mark,
            buffer: Vec::new(),
            owed: Vec::new(),
            stalled: false,
            folder_is_behind: false,
            segment_is_fresh: false,
            is_delaying: false,
            erasure: Erasure::default(),
        }
    }

    /// The body of the writer's thread.
    pub(super) async fn run(writer: Arc<Mutex<Self>>) {
        let shared = writer.lock().shared.clone();
        shared.queue.lock().writer = Some(std::thread::current().id());
        writer.lock().look_after_space();
        loop {
            let next = writer.lock().step();
            match next {
                Next::Look => {}
                Next::Write(latency, operations) => {
                    tokio::time::sleep(latency).await;
                    let mut writer = writer.lock();
                    writer.is_delaying = false;
                    writer.write(operations);
                    writer.serve_erasure();
                    writer.look_after_space();
                }
                Next::Wait => shared.work.notified().await,
                Next::WaitForSpace => {
                    let recheck = Duration::from_millis(SPACE_RECHECK_MS);
                    if tokio::time::timeout(recheck, shared.work.notified()).await.is_err() {
                        writer.lock().look_after_space();
                    }
                }
                Next::Stop => return,
            }
        }
    }

    /// Takes and writes what is queued. It does both under one lock, so that [`Writer::write_inline`] cannot overtake it.
    fn step(&mut self) -> Next {
        let shared = self.shared.clone();
        let mut queue = shared.queue.lock();
        if std::mem::take(&mut queue.give_up_ballast) {
            if let Err(error) = self.reserves.give_up_ballast(shared.disk.as_ref()) {
                tracing::warn!(%error, "could not remove the ballast of the journal");
            }
            self.publish();
        }
        let operations = shared.take_operations(&mut queue);
        // It is served after these, so that the purges before it are durable.
        self.erasure.request = queue.erasure.take();
        if operations.is_empty() {
            if queue.closed {
                return Next::Stop;
            }
            if !std::mem::take(&mut queue.look_for_space) && self.erasure.request.is_none() {
                let waits = self.has_reserves() || shared.health() == JournalHealth::Poisoned;
                return if waits { Next::Wait } else { Next::WaitForSpace };
            }
        }
        drop(queue);
        if !operations.is_empty() {
            if let Some(latency) = self.active.file.sync_latency() {
                self.is_delaying = true;
                return Next::Write(latency, operations);
            }
            self.write(operations);
        }
        self.serve_erasure();
        self.look_after_space();
        Next::Look
    }

    /// Writes the only queued operation, an append to this stream, on the caller's thread. False if it is left to the
    /// writer's thread, because more is queued or it may take long.
    pub(super) fn write_inline(&mut self, id: u32) -> bool {
        if self.flush_us > INLINE_FLUSH_US_MAX
            || self.is_delaying
            || !self.has_reserves()
            || self.active.file.sync_latency().is_some()
        {
            return false;
        }
        let mut queue = self.shared.queue.lock();
        let room = (self.active.segment_bytes - self.active.end)
            .saturating_sub(CONTROL_RESERVE_BYTES) as usize;
        match queue.operations.as_slice() {
            [only @ Operation::Append { stream, .. }]
                if stream.id == id && only.frame_bytes() <= room && !queue.closed => {}
            _ => return false,
        }
        let operations = self.shared.take_operations(&mut queue);
        drop(queue);
        self.write(operations);
        self.publish();
        if !self.has_reserves() {
            self.shared.work.notify_one();
        }
        true
    }

    fn write(&mut self, mut operations: VecDeque<Operation>) {
        if self.shared.health() == JournalHealth::Poisoned {
            return self.fail(operations, &poisoned());
        }
        let hard_states = HardStates::take(&mut operations);
        for owed in std::mem::take(&mut self.owed).into_iter().rev() {
            operations.push_front(owed);
        }
        self.write_frames(operations);
        // Only now: who queued an append and then a hard state takes the second for the proof of the
        // first. What has to come after a hard state is not queued before that is durable.
        if let Err(error) = self.write_hard_states(hard_states) {
            self.poison(VecDeque::new(), &error);
        }
    }

    fn write_frames(&mut self, mut operations: VecDeque<Operation>) {
        while !operations.is_empty() {
            match self.write_group(&mut operations) {
                Ok(()) => {}
                Err(WriteError::Passing(error)) => {
                    self.stalled = true;
                    self.shared.set_health(JournalHealth::Stalled);
                    self.fail(operations, &error);
                    return self.write_owed();
                }
                Err(WriteError::Broken(error)) => return self.poison(operations, &error),
            }
        }
    }

    /// Purges are what makes room: they are tried again at once, in the room that is kept for them.
    fn write_owed(&mut self) {
        let mut owed: VecDeque<Operation> = std::mem::take(&mut self.owed).into();
        while !owed.is_empty() {
            match self.write_group(&mut owed) {
                Ok(()) => {}
                Err(WriteError::Passing(_)) => {
                    self.owed = owed.into();
                    return;
                }
                Err(WriteError::Broken(error)) => return self.poison(owed, &error),
            }
        }
    }

    fn poison(&mut self, operations: VecDeque<Operation>, error: &io::Error) {
        tracing::error!(%error, "a journal write failed; the journal rejects further writes");
        self.shared.set_health(JournalHealth::Poisoned);
        self.fail(operations, error);
        self.owed.clear();
    }

    /// Makes the names of files durable, if any have changed.
    fn flush_folder(&mut self) -> Result<(), WriteError> {
        if self.folder_is_behind {
            self.shared.disk.sync_dir(&self.shared.folder).map_err(|error| {
                // It was not even opened: the flush is still to come.
                if descriptors::is_exhausted(&error) {
                    WriteError::Passing(not_opened(error))
                } else {
                    WriteError::Broken(error)
                }
            })?;
            self.folder_is_behind = false;
            // Not before: a power loss takes back a segment whose name was not flushed.
            if let Some(mark) = &mut self.mark {
                mark.reached(self.shared.disk.as_ref(), self.active.number);
            }
        }
        Ok(())
    }

    /// Writes and flushes as many operations as go into one piece, and tells who waits. Changes the
    /// segment instead when not even the first one fits.
    fn write_group(&mut self, operations: &mut VecDeque<Operation>) -> Result<(), WriteError> {
        self.flush_folder()?;
        let group_start = self.active.end;
        self.buffer.clear();
        let mut group: Vec<(Operation, u32)> = Vec::new();
        let mut encoder = FrameEncoder {
            buffer: &mut self.buffer,
            segment: self.active.number,
            group_start,
            chain: self.active.chain,
        };
        while let Some(operation) = operations.front() {
            let bytes = operation.frame_bytes();
            let end = group_start as usize + encoder.buffer.len() + bytes;
            // Room at the end is kept for what frees space, as long as there is no next segment.
            let is_append = matches!(operation, Operation::Append { .. });
            let kept = if is_append { CONTROL_RESERVE_BYTES as usize } else { 0 };
            if end + kept > self.active.segment_bytes as usize
                || (!group.is_empty() && encoder.buffer.len() + bytes > GROUP_BYTES_MAX)
            {
                break;
            }
            let offset = encode(&mut encoder, operation);
            group.extend(operations.pop_front().map(|operation| (operation, offset)));
        }
        let chain = encoder.chain;
        if group.is_empty() {
            if self.segment_is_fresh {
                let text = "an entry does not fit into an empty segment; use larger segments";
                return Err(WriteError::Broken(io::Error::new(io::ErrorKind::InvalidInput, text)));
            }
            let streams = self.streams();
            return self.change_segment(&streams, self.relocations(&streams));
        }
        let bytes = self.buffer.len();
        if let Err(error) = self.flush_buffer() {
            for (operation, _) in group.into_iter().rev() {
                operations.push_front(operation);
            }
            return Err(error);
        }
        self.segment_is_fresh = false;
        self.active.end += bytes as u32;
        self.active.chain = chain;
        self.complete(group, bytes as u64);
        Ok(())
    }

    /// Writes the buffer at the end of the segment, with the zeros that belong after it.
    fn flush_buffer(&mut self) -> Result<(), WriteError> {
        let active = &mut self.active;
        let frames_end = active.end + self.buffer.len() as u32;
        let marked = (frames_end + FRAME_HEADER_BYTES as u32).min(active.segment_bytes);
        let mut end = marked;
        if marked > active.zeroed {
            end = marked.next_multiple_of(ZERO_AHEAD_BYTES).min(active.segment_bytes);
        }
        self.buffer.resize((end - active.end) as usize, 0);
        skep_env::crash_point!("journal.before-append");
        let clock = &self.shared.options.clock;
        let (offset, began_us) = (u64::from(active.end), clock.monotonic_us());
        let written = match self.direct.as_mut().map(|direct| direct.write_at(offset, &self.buffer))
        {
            Some(Ok(())) => Ok(()),
            Some(Err(error)) if error.kind() != io::ErrorKind::InvalidInput => Err(error),
            _ => {
                self.direct = None;
                active.file.write_at(offset, &self.buffer)
            }
        };
        if let Err(error) = written {
            self.direct = None;
            if !is_full(&error) {
                return Err(WriteError::Broken(error));
            }
            // Whoever queued this hears that it failed, so it had better not be found after a
            // crash. If this fails too, the next write goes to the same place.
            let marker = [0; FRAME_HEADER_BYTES];
            let marker =
                &marker[..FRAME_HEADER_BYTES.min((active.segment_bytes - active.end) as usize)];
            drop(active.file.write_at(u64::from(active.end), marker));
            return Err(WriteError::Passing(error));
        }
        skep_env::crash_point!("journal.appended");
        active.file.sync_data().map_err(WriteError::Broken)?;
        skep_env::crash_point!("journal.synced");
        // A direct write does much of what would be the flush's work.
        let took_us = clock.monotonic_us().saturating_sub(began_us);
        self.shared.stats.fsync(took_us);
        self.flush_us = (self.flush_us * 7 + took_us) / 8;
        active.zeroed = active.zeroed.max(end);
        Ok(())
    }

    /// Brings the durable views of the streams up to date, then tells who waits.
    fn complete(&mut self, group: Vec<(Operation, u32)>, bytes: u64) {
        let cache_bytes_max = self.shared.options.cache_bytes_max;
        let frames = group.len() as u64;
        let mut entry_count = 0;
        let mut dones = Vec::new();
        for (mut operation, offset) in group {
            dones.extend(operation.take_done());
            match &operation {
                Operation::Append { stream, generation, first_index, entries, .. } => {
                    entry_count += entries.len() as u64;
                    let count = entries.len() as u32;
                    let mut state = stream.state.lock();
                    state.durable_append(FramePlace {
                        first_index: *first_index,
                        count,
                        segment: self.active.number,
                        offset,
                        bytes: operation.frame_bytes() as u32,
                    });
                    let end = first_index + u64::from(count);
                    state.unpin(*generation, end, cache_bytes_max);
                    self.stalled = false;
                }
                Operation::Truncate { stream, from, .. } => {
                    stream.state.lock().durable_truncate(*from);
                }
                Operation::Purge { stream, first } => stream.state.lock().durable_purge(*first),
                Operation::HardState { .. } => {}
            }
        }
        self.shared.stats.batch(frames, entry_count, bytes);
        for done in dones {
            done(Ok(()));
        }
    }

    fn streams(&self) -> Vec<Arc<Stream>> {
        self.shared.streams.lock().values().cloned().collect()
    }

    fn change_segment(
        &mut self,
        streams: &[Arc<Stream>],
        mut relocations: Vec<Relocation>,
    ) -> Result<(), WriteError> {
        let bounds = streams.iter().map(|stream| {
            let state = stream.state.lock();
            StreamBounds {
                stream: stream.id,
                first_index: state.durable_first,
                next_index: state.durable_next,
            }
        });
        let bounds: Vec<StreamBounds> = bounds.filter(|it| it.next_index > 0).collect();
        let header = SegmentHeader {
            number: self.active.number + 1,
            segment_bytes: 0,
            previous_end: self.active.end,
            previous_chain: self.active.chain,
        };
        skep_env::crash_point!("journal.before-segment");
        let started = self.reserves.start_segment(self.shared.disk.as_ref(), header, |encoder| {
            encoder.state(&bounds);
            relocations.iter_mut().for_each(|it| it.encode(encoder));
        });
        self.active = started.map_err(|error| WriteError::Passing(not_opened(error)))?;
        // The descriptor of the old one is free for the new one.
        self.direct = None;
        self.direct = self.active.file.direct_writer();
        self.folder_is_behind = true;
        self.shared.files.lock().insert(self.active.number, self.active.file.clone());
        self.shared.stats.roll();
        self.segment_is_fresh = relocations.is_empty();
        relocations.into_iter().for_each(|it| it.complete(self.active.number));
        Ok(())
    }

    /// Fails these operations and everything queued behind them, and takes the streams back to what
    /// is on the disk.
    fn fail(&mut self, operations: VecDeque<Operation>, error: &io::Error) {
        let mut failed: Vec<Operation> = operations.into();
        {
            let streams = self.shared.streams.lock();
            let mut states: Vec<_> = streams.values().map(|it| (it, it.state.lock())).collect();
            let mut queue = self.shared.queue.lock();
            failed.append(&mut queue.operations);
            queue.bytes = 0;
            self.owed.clear();
            for (stream, state) in &mut states {
                state.fall_back();
                if state.first > state.durable_first {
                    let first = state.first;
                    self.owed.push(Operation::Purge { stream: (*stream).clone(), first });
                }
            }
        }
        self.shared.room.notify_all();
        for operation in &mut failed {
            if let Some(done) = operation.take_done() {
                done(Err(copy(error)));
            }
        }
    }
}

fn encode(encoder: &mut FrameEncoder<'_>, operation: &Operation) -> u32 {
    match operation {
        Operation::Append { stream, first_index, entries, .. } => {
            encoder.entries(stream.id, *first_index, entries)
        }
        Operation::Truncate { stream, from, .. } => {
            encoder.frame(FrameKind::Truncate, stream.id, *from, 0, |_| {})
        }
        Operation::Purge { stream, first } => {
            encoder.frame(FrameKind::Purge, stream.id, *first, 0, |_| {})
        }
        Operation::HardState { .. } => unreachable!("taken out before"),
    }
}
