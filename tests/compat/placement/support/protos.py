"""The gRPC methods of the repository's `.proto` files."""

import functools
import subprocess
import sys
import tempfile
from pathlib import Path

from google.protobuf.descriptor import MethodDescriptor
from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool

ROOT = Path(__file__).resolve().parents[4]


@functools.cache
def methods() -> dict[str, MethodDescriptor]:
    sources = sorted(it.name for it in (ROOT / "proto").glob("*.proto"))
    with tempfile.TemporaryDirectory() as folder:
        output = Path(folder) / "descriptors"
        protoc = [sys.executable, "-m", "grpc_tools.protoc", "-I.", f"-o{output}", *sources]
        subprocess.run(protoc, cwd=ROOT / "proto", check=True)
        files = FileDescriptorSet.FromString(output.read_bytes()).file
    pool = DescriptorPool()
    for file in files:
        pool.Add(file)
    services = [
        it for name in sources for it in pool.FindFileByName(name).services_by_name.values()
    ]
    return {method.name: method for service in services for method in service.methods}
