//! Commands on their way between nodes, as bytes.
//!
//! Layout, all integers little-endian:
//!
//! ```text
//! command = layout u8, value_type u8, intent u8, key u64, operation_reference u64,
//!           checkpoint_id u64, predecessor u64, [purge_id u64], [length u16, caller (protobuf)],
//!           [length u32, rights (protobuf)], value (protobuf, to the end)
//! ```
//!
//! `layout` is 1 plus a flag for each optional part. A release rejects layouts that it does not know, so a broker
//! that cannot check rights never executes a command that carries them.

use std::sync::Arc;

use bytes::{Buf, Bytes};

use crate::access::Rights;
use crate::{Caller, Command, Payload};

const HAS_CALLER: u8 = 1;
const HAS_PURGE: u8 = 2;
const HAS_RIGHTS: u8 = 4;

/// Bytes in front of the value.
const HEADER_BYTES: usize = 35;

/// Why the bytes are no command that this version can read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WireError(pub String);

impl std::fmt::Display for WireError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "a command of another node cannot be read: {}", self.0)
    }
}

impl std::error::Error for WireError {}

/// Appends a command.
pub fn encode_command(command: &Command, out: &mut Vec<u8>) {
    encode_command_with(command, |rights| rights.to_bytes().into(), out);
}

/// [`encode_command`] with a replacement for [`Rights::to_bytes`], such as a cache.
pub fn encode_command_with(
    command: &Command,
    encode_rights: impl FnOnce(&Arc<Rights>) -> Bytes,
    out: &mut Vec<u8>,
) {
    let caller = &command.caller;
    let has_purge = command.purge_id != 0;
    let rights = caller.rights().map(encode_rights);
    let flag = |is_set: bool, flag: u8| if is_set { flag } else { 0 };
    out.push(
        1 + flag(caller.is_encoded(), HAS_CALLER)
            + flag(has_purge, HAS_PURGE)
            + flag(rights.is_some(), HAS_RIGHTS),
    );
    out.push(command.payload.value_type() as u8);
    out.push(command.payload.intent_number());
    out.extend_from_slice(&command.key.to_le_bytes());
    out.extend_from_slice(&command.operation_reference.to_le_bytes());
    out.extend_from_slice(&command.checkpoint_id.to_le_bytes());
    out.extend_from_slice(&command.predecessor.to_le_bytes());
    if has_purge {
        out.extend_from_slice(&command.purge_id.to_le_bytes());
    }
    caller.encode(out);
    if let Some(rights) = rights {
        out.extend_from_slice(&u32::try_from(rights.len()).unwrap_or(u32::MAX).to_le_bytes());
        out.extend_from_slice(&rights);
    }
    command.payload.encode_value(out);
}

/// Reads a command that takes all the bytes. `Bytes` of its value point into `bytes`.
///
/// # Errors
/// When the bytes are damaged, or written by a version that knows more than this one.
pub fn decode_command(bytes: Bytes) -> Result<Command, WireError> {
    decode_command_with(bytes, |rights| Rights::from_bytes(rights).map(Arc::new))
}

/// [`decode_command`] with a replacement for [`Rights::from_bytes`], such as a cache.
///
/// # Errors
/// As [`decode_command`].
pub fn decode_command_with(
    mut bytes: Bytes,
    decode_rights: impl FnOnce(&[u8]) -> Option<Arc<Rights>>,
) -> Result<Command, WireError> {
    let cut_off = || WireError("it is truncated".to_owned());
    if bytes.remaining() < HEADER_BYTES {
        return Err(cut_off());
    }
    let layout = bytes.get_u8();
    let flags = layout.wrapping_sub(1);
    if flags > HAS_CALLER + HAS_PURGE + HAS_RIGHTS {
        return Err(WireError(format!("format version {layout} is unknown")));
    }
    let (has_purge, has_caller) = (flags & HAS_PURGE != 0, flags & HAS_CALLER != 0);
    let (value_type, intent) = (bytes.get_u8(), bytes.get_u8());
    let key = bytes.get_u64_le();
    let operation_reference = bytes.get_u64_le();
    let checkpoint_id = bytes.get_u64_le();
    let predecessor = bytes.get_u64_le();
    let purge_id = if has_purge { bytes.try_get_u64_le().map_err(|_| cut_off())? } else { 0 };
    let mut caller = if has_caller {
        Caller::decode(&mut bytes)
            .ok_or_else(|| WireError("its caller cannot be read".to_owned()))?
    } else {
        Caller::default()
    };
    if flags & HAS_RIGHTS != 0 {
        let rights = split_rights(&mut bytes)
            .and_then(|rights| decode_rights(&rights))
            .ok_or_else(|| WireError("its rights cannot be read".to_owned()))?;
        caller = caller.with_rights(Some(rights));
    }
    let payload = Payload::decode(value_type, intent, bytes)
        .map_err(|error| WireError(error.to_string()))?
        .ok_or_else(|| WireError(format!("value type {value_type}, intent {intent} is unknown")))?;
    Ok(Command { key, operation_reference, caller, checkpoint_id, purge_id, predecessor, payload })
}

fn split_rights(bytes: &mut Bytes) -> Option<Bytes> {
    let length = usize::try_from(bytes.try_get_u32_le().ok()?).ok()?;
    (bytes.remaining() >= length).then(|| bytes.split_to(length))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{JobIntent, JobRecord};

    fn sample() -> Command {
        let job = JobRecord { job_type: "pay".to_owned(), ..JobRecord::default() };
        Command {
            key: 2_251_799_813_685_249,
            operation_reference: 42,
            caller: Caller::named("alice"),
            checkpoint_id: 7,
            purge_id: 0,
            predecessor: 2_251_799_813_685_248,
            payload: Payload::Job(JobIntent::Yield, job),
        }
    }

    #[test]
    fn commands_read_back() {
        let mut bytes = Vec::new();
        encode_command(&sample(), &mut bytes);
        assert_eq!(decode_command(bytes.into()), Ok(sample()));
    }

    #[test]
    fn only_commands_with_a_purge_or_rights_have_a_layout_that_earlier_releases_lack() {
        let named = Caller::named("alice");
        for (purge_id, caller, version) in [
            (0, Caller::default(), 1),
            (0, named.clone(), 2),
            (9, Caller::default(), 3),
            (9, named.clone(), 4),
            (0, named.with_rights(Some(Arc::default())), 6),
            (9, named.with_rights(Some(Arc::new(Rights::unrestricted()))), 8),
        ] {
            let command = Command { purge_id, caller, ..sample() };
            let mut bytes = Vec::new();
            encode_command(&command, &mut bytes);
            assert_eq!(bytes[0], version);
            let cut = Bytes::copy_from_slice(&bytes[..=HEADER_BYTES]);
            assert!(decode_command(cut).is_err());
            assert_eq!(decode_command(bytes.into()), Ok(command));
        }
    }

    #[test]
    fn what_is_cut_off_or_unknown_is_refused() {
        let mut bytes = Vec::new();
        encode_command(&sample(), &mut bytes);
        for length in 0..HEADER_BYTES {
            let cut = Bytes::copy_from_slice(&bytes[..length]);
            assert!(decode_command(cut).is_err(), "{length}");
        }
        for at in [0, 1, 2] {
            let mut changed = bytes.clone();
            changed[at] = 200;
            assert!(decode_command(changed.into()).is_err(), "{at}");
        }
    }
}
