//! gRPC messages in the protobuf text format, so that a call is one line of a table.

use std::path::Path;
use std::sync::LazyLock;

use prost::Message;
use protox::prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor};
use serde_json::{Value, json};
use tonic::{Code, Status};

/// A message's prefix: the compression flag and the length.
const PREFIX_BYTES: usize = 5;

pub(super) static CONTRACTS: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../proto");
    let files = protox::compile(["gateway.proto", "search.proto"], [folder]).unwrap();
    let mut pool = DescriptorPool::from_file_descriptor_set(files).unwrap();
    pool.decode_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET).unwrap();
    pool
});

/// The method `Service/Method`, if a contract has it.
fn method(name: &str) -> Option<MethodDescriptor> {
    let (service, method) = name.split_once('/')?;
    CONTRACTS.services().find(|it| it.name() == service)?.methods().find(|it| it.name() == method)
}

/// The path and the body of a call.
pub(super) fn encode(name: &str, text: &str) -> (String, Vec<u8>) {
    let Some(method) = method(name) else { return (format!("/{name}"), vec![0; PREFIX_BYTES]) };
    let message = DynamicMessage::parse_text_format(method.input(), text);
    let message = message.unwrap_or_else(|error| panic!("{name} {text}: {error}")).encode_to_vec();
    let length = u32::try_from(message.len()).unwrap().to_be_bytes();
    let path = format!("/{}/{}", method.parent_service().full_name(), method.name());
    (path, [&[0][..], &length, &message].concat())
}

/// The HTTP status that means the same, and the first message or the error.
pub(super) fn decode(name: &str, status: Option<Status>, body: &[u8]) -> (u16, Value) {
    if let Some(status) = status.filter(|it| it.code() != Code::Ok) {
        let code = match status.code() {
            Code::Unauthenticated => 401,
            Code::PermissionDenied => 403,
            Code::NotFound => 404,
            Code::Unimplemented => 501,
            _ => 500,
        };
        return (code, json!({"detail": status.message()}));
    }
    let Some((prefix, rest)) = body.split_at_checked(PREFIX_BYTES) else { return (200, json!("")) };
    let length = u32::from_be_bytes(prefix[1..].try_into().unwrap()) as usize;
    let message = DynamicMessage::decode(method(name).unwrap().output(), &rest[..length]).unwrap();
    // The search service responds with the JSON of the REST API.
    match message.get_field_by_name("answer") {
        Some(page) => (200, serde_json::from_str(page.as_str().unwrap()).unwrap()),
        None => (200, message.to_text_format().into()),
    }
}
