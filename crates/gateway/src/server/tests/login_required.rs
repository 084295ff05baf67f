//! The gRPC port of a protected gateway.

use tower::ServiceExt;

use super::*;
use crate::testing::{FakeIdentity, user};

#[tokio::test]
async fn only_health_decodes_an_anonymous_message() {
    let gateway = Arc::new(FakeIdentity::default()).protect(Arc::new(FakeBroker::echo(1)));
    let router = grpc_router(gateway).await;
    let code = async |path: &str, is_anonymous: bool| {
        let mut request = http::Request::post(path).header("content-type", "application/grpc");
        if !is_anonymous {
            request = request.extension(user("ada"));
        }
        // One byte that is no protobuf message.
        let request = request.body(axum::body::Body::from(vec![0_u8, 0, 0, 0, 1, 0xff])).unwrap();
        let response = router.clone().oneshot(request).await.unwrap();
        Code::from_bytes(response.headers()["grpc-status"].as_bytes())
    };
    let topology = "/gateway_protocol.Gateway/Topology";
    for path in [topology, "/skep.search.v1.Search/Search", "/unknown.Service/Method"] {
        assert_eq!(code(path, true).await, Code::Unauthenticated, "{path}");
    }
    assert_eq!(code(topology, false).await, Code::Internal);
    assert_eq!(code("/grpc.health.v1.Health/Check", true).await, Code::Internal);
}
