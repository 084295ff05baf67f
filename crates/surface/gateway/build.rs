//! Compiles the contracts in `proto/` without protoc: protox parses it, tonic writes the server side.

use std::error::Error;
use std::path::Path;

fn main() -> Result<(), Box<dyn Error>> {
    let proto_dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../proto");
    let protos = ["gateway.proto", "search.proto"].map(|name| proto_dir.join(name));
    for proto in &protos {
        println!("cargo::rerun-if-changed={}", proto.display());
    }
    let files = protox::compile(&protos, [&proto_dir])?;
    // Spans are named only after known methods, so that a caller cannot choose a name.
    let mut methods = Vec::new();
    for file in &files.file {
        for service in &file.service {
            let prefix = format!("{}.{}", file.package(), service.name());
            methods.extend(service.method.iter().map(|it| format!("{prefix}/{}", it.name())));
        }
    }
    let out_dir = std::env::var_os("OUT_DIR").ok_or("cargo sets OUT_DIR")?;
    std::fs::write(Path::new(&out_dir).join("grpc_methods.rs"), format!("{methods:?}"))?;
    tonic_prost_build::configure()
        .build_client(false)
        .build_server(true)
        .codec_path("crate::transport::grpc::SmallBufferCodec")
        .compile_fds(files)?;
    Ok(())
}
