//! Payloads in frames: value type u8, intent u8, value as a byte string. Commands have a layout of
//! their own (`skep_protocol::wire`) and come last in a frame.

use bytes::BufMut;
use skep_protocol::wire::{decode_command_with, encode_command_with};
use skep_protocol::{Command, Payload};

use crate::network::frame::RightsCache;
use crate::network::frame::wire::{FrameError, Reader, put_bytes_with};

pub(super) fn encode(command: &Command, cache: &RightsCache, out: &mut Vec<u8>) {
    encode_command_with(command, |rights| cache.encode(rights), out);
}

/// Decodes the rest of the frame as a command.
pub(super) fn decode(reader: &mut Reader, cache: &RightsCache) -> Result<Command, FrameError> {
    decode_command_with(reader.rest(), |rights| cache.decode(rights))
        .map_err(|error| FrameError::Unknown(error.to_string()))
}

pub(super) fn encode_payload(payload: &Payload, out: &mut Vec<u8>) {
    out.put_u8(payload.value_type() as u8);
    out.put_u8(payload.intent_number());
    put_bytes_with(out, |out| payload.encode_value(out));
}

pub(super) fn decode_payload(reader: &mut Reader) -> Result<Payload, FrameError> {
    let value_type = reader.u8()?;
    let intent = reader.u8()?;
    let value = reader.bytes()?;
    Payload::decode(value_type, intent, value)
        .map_err(|_| FrameError::Malformed("cannot decode a record value"))?
        .ok_or_else(|| FrameError::Unknown(format!("value type {value_type}, intent {intent}")))
}
