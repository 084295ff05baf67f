//! The transports. Each translates one wire format to and from the service layer.

pub mod console;
pub mod grpc;
pub(crate) mod http;
pub(crate) mod login;
pub mod management;
pub mod rest;
