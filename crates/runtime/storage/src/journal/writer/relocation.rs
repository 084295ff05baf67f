//! Relocation: a new segment begins with a copy of the small streams that keep old segments from being freed.
//!
//! Segments are freed oldest first, so a few entries of a quiet stream would pin all that the others write later. The copy
//! truncates the stream and appends its entries again. It is atomic, because a segment is durable before it gets its name.

use std::sync::Arc;

use bytes::Bytes;

use super::Writer;
use crate::journal::format::{FrameEncoder, FrameKind, frame_bytes};
use crate::journal::stream::{FramePlace, Stream, StreamHandle};

/// The durable entries of a stream, on their way into a new segment.
pub(super) struct Relocation {
    stream: Arc<Stream>,
    first: u64,
    /// The entries of each frame.
    frames: Vec<Vec<Bytes>>,
    /// The offset and size of each frame, once it is encoded.
    encoded: Vec<(u32, u32)>,
}

impl Writer {
    /// The streams to copy into the next segment, oldest first.
    pub(super) fn relocations(&self, streams: &[Arc<Stream>]) -> Vec<Relocation> {
        let extent = |stream: &'_ Arc<Stream>| {
            let state = stream.state.lock();
            Some((state.frames.front()?.segment, state.frames_bytes, stream.clone()))
        };
        let mut extents: Vec<_> = streams.iter().filter_map(extent).collect();
        extents.sort_by_key(|(segment, ..)| *segment);
        let Some((oldest, ..)) = extents.first() else { return Vec::new() };
        let live_bytes: u64 = extents.iter().map(|(_, bytes, _)| bytes).sum();
        let journal_bytes =
            (self.active.number + 1 - oldest) * u64::from(self.active.segment_bytes);
        // Streams that fill their segments purge them soon enough.
        if 2 * live_bytes > journal_bytes {
            return Vec::new();
        }
        let mut room = self.shared.relocation_bytes_max();
        let large = extents.iter().find(|(_, bytes, _)| *bytes > room);
        let needed = large.map_or(self.active.number, |(segment, ..)| *segment);
        let mut relocations = Vec::new();
        for (_, bytes, stream) in extents.into_iter().take_while(|(segment, ..)| *segment < needed)
        {
            let Some(left) = room.checked_sub(bytes) else { break };
            room = left.saturating_sub(2 * frame_bytes(0) as u64);
            relocations.extend(self.read_stream(stream));
        }
        relocations
    }

    /// All streams that have entries, if they fit into the next segment together, and can be read.
    pub(super) fn relocate_all(&self, streams: &[Arc<Stream>]) -> Option<Vec<Relocation>> {
        let sizes = streams.iter().map(|it| (it, it.state.lock().frames_bytes));
        let live: Vec<_> = sizes.filter(|(_, bytes)| *bytes > 0).collect();
        let bytes: u64 = live.iter().map(|(_, bytes)| bytes + 2 * frame_bytes(0) as u64).sum();
        let read = live.into_iter().map(|(stream, _)| self.read_stream(stream.clone()));
        (bytes <= self.shared.relocation_bytes_max()).then(|| read.collect())?
    }

    fn read_stream(&self, stream: Arc<Stream>) -> Option<Relocation> {
        let (first, places) = {
            let state = stream.state.lock();
            (state.durable_first, state.frames.clone())
        };
        let (handle, mut frames) =
            (StreamHandle::new(self.shared.clone(), stream.clone()), Vec::new());
        for place in places {
            let read = handle.read_frame(&place).inspect_err(|error| {
                tracing::warn!(%error, "a stream cannot be relocated, and keeps its segments from being freed");
            });
            let mut entries = read.ok()??;
            entries.truncate(place.count as usize);
            let purged = usize::try_from(first.saturating_sub(place.first_index)).ok()?;
            frames.extend(entries.get(purged..).filter(|it| !it.is_empty()).map(<[Bytes]>::to_vec));
        }
        Some(Relocation { stream, first, frames, encoded: Vec::new() })
    }
}

impl Relocation {
    pub(super) fn encode(&mut self, encoder: &mut FrameEncoder<'_>) {
        let (id, mut index) = (self.stream.id, self.first);
        encoder.frame(FrameKind::Truncate, id, index, 0, |_| {});
        // It drops a frame that has only purged entries left.
        encoder.frame(FrameKind::Purge, id, index, 0, |_| {});
        for entries in &self.frames {
            let before = encoder.buffer.len();
            let offset = encoder.entries(id, index, entries);
            self.encoded.push((offset, (encoder.buffer.len() - before) as u32));
            index += entries.len() as u64;
        }
    }

    /// Points the stream to its copy in this segment, as a recovery would.
    pub(super) fn complete(self, segment: u64) {
        let mut state = self.stream.state.lock();
        state.durable_truncate(self.first);
        state.durable_purge(self.first);
        for (entries, (offset, bytes)) in self.frames.iter().zip(self.encoded) {
            let (first_index, count) = (state.durable_next, entries.len() as u32);
            state.durable_append(FramePlace { first_index, count, segment, offset, bytes });
        }
    }
}
