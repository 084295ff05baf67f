//! Commands on their way between nodes, as bytes.
//!
//! Layout, all integers little-endian:
//!
//! ```text
//! command = version u8, value_type u8, intent u8, key u64, operation_reference u64,
//!           checkpoint_id u64, predecessor u64, [purge_id u64, in versions 3 and 4],
//!           [length u16, caller (protobuf), in versions 2 and 4], value (protobuf, to the end)
//! ```

use bytes::{Buf, Bytes};

use crate::{Caller, Command, Payload};

/// Version of the layout of commands whose caller is anonymous.
pub const COMMAND_VERSION: u8 = 1;

/// Version of the layout of commands that name their caller.
pub const COMMAND_VERSION_CALLER: u8 = 2;

/// Version of the layout of anonymous commands that are sent after a purge.
const COMMAND_VERSION_PURGED: u8 = 3;

/// The same with a caller.
const COMMAND_VERSION_PURGED_CALLER: u8 = 4;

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
    let caller = command.caller.encode();
    let has_purge = command.purge_id != 0;
    out.push(match (has_purge, !caller.is_empty()) {
        (false, false) => COMMAND_VERSION,
        (false, true) => COMMAND_VERSION_CALLER,
        (true, false) => COMMAND_VERSION_PURGED,
        (true, true) => COMMAND_VERSION_PURGED_CALLER,
    });
    out.push(command.payload.value_type() as u8);
    out.push(command.payload.intent_number());
    out.extend_from_slice(&command.key.to_le_bytes());
    out.extend_from_slice(&command.operation_reference.to_le_bytes());
    out.extend_from_slice(&command.checkpoint_id.to_le_bytes());
    out.extend_from_slice(&command.predecessor.to_le_bytes());
    if has_purge {
        out.extend_from_slice(&command.purge_id.to_le_bytes());
    }
    out.extend_from_slice(&caller);
    command.payload.encode_value(out);
}

/// Reads a command that takes all the bytes. `Bytes` of its value point into `bytes`.
///
/// # Errors
/// When the bytes are damaged, or written by a version that knows more than this one.
pub fn decode_command(mut bytes: Bytes) -> Result<Command, WireError> {
    let cut_off = || WireError("it is truncated".to_owned());
    if bytes.remaining() < HEADER_BYTES {
        return Err(cut_off());
    }
    let (has_purge, has_caller) = match bytes.get_u8() {
        COMMAND_VERSION => (false, false),
        COMMAND_VERSION_CALLER => (false, true),
        COMMAND_VERSION_PURGED => (true, false),
        COMMAND_VERSION_PURGED_CALLER => (true, true),
        version => return Err(WireError(format!("format version {version} is unknown"))),
    };
    let (value_type, intent) = (bytes.get_u8(), bytes.get_u8());
    let key = bytes.get_u64_le();
    let operation_reference = bytes.get_u64_le();
    let checkpoint_id = bytes.get_u64_le();
    let predecessor = bytes.get_u64_le();
    let purge_id = if has_purge { bytes.try_get_u64_le().map_err(|_| cut_off())? } else { 0 };
    let caller = if has_caller {
        Caller::decode(&mut bytes)
            .ok_or_else(|| WireError("its caller cannot be read".to_owned()))?
    } else {
        Caller::default()
    };
    let payload = Payload::decode(value_type, intent, bytes)
        .map_err(|error| WireError(error.to_string()))?
        .ok_or_else(|| WireError(format!("value type {value_type}, intent {intent} is unknown")))?;
    Ok(Command { key, operation_reference, caller, checkpoint_id, purge_id, predecessor, payload })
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
    fn only_commands_after_a_purge_have_a_layout_that_earlier_releases_lack() {
        let named = Caller::named("alice");
        for (purge_id, caller, version) in [
            (0, Caller::default(), 1),
            (0, named.clone(), 2),
            (9, Caller::default(), 3),
            (9, named, 4),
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
