//! TLS and OIDC from Secrets, with a mock provider. The scaling Jobs log in with client credentials.

use super::{expect, scaling};
use crate::kube::Outcome;
use crate::kube::cluster::Cluster;
use crate::kube::load::Load;
use crate::kube::release::Release;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use axum::{Json, Router};
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine};
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde_json::{Value, json};
use std::sync::Arc;

const CLIENT_SECRET: &str = "secret-of-the-scaling-client";

struct Provider {
    issuer: String,
    key: Ed25519KeyPair,
}

impl Provider {
    /// Serves on this machine's address in the pod network.
    fn start(cluster: &Cluster) -> Outcome<Arc<Self>> {
        let address = (cluster.kubelet.network.host, cluster.control_plane.kubelet_port + 1);
        let listener = cluster.runtime.block_on(tokio::net::TcpListener::bind(address))?;
        let issuer = format!("http://{}", listener.local_addr()?);
        let key = Ed25519KeyPair::from_seed_unchecked(&[7; 32]).map_err(|it| it.to_string())?;
        let public = BASE64_URL_SAFE_NO_PAD.encode(key.public_key());
        let keys = json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "kid": "1", "x": public}]});
        let discovery = json!({"issuer": issuer, "jwks_uri": format!("{issuer}/keys")});
        let this = Arc::new(Self { issuer, key });
        let router = Router::new()
            .route("/.well-known/openid-configuration", get(Json(discovery)))
            .route("/keys", get(Json(keys)))
            .route("/token", post(grant))
            .with_state(this.clone());
        cluster.runtime.spawn(axum::serve(listener, router).into_future());
        Ok(this)
    }

    fn token(&self, client: &str, audience: &str) -> String {
        let expiry = jiff::Timestamp::now().as_second() + 3600;
        let claims = json!({
            "iss": self.issuer, "aud": audience, "exp": expiry, "sub": client, "client_id": client,
        });
        let parts = [json!({"alg": "EdDSA", "kid": "1"}), claims];
        let signed = parts.map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        format!("{signed}.{}", BASE64_URL_SAFE_NO_PAD.encode(self.key.sign(signed.as_bytes())))
    }
}

async fn grant(
    State(provider): State<Arc<Provider>>,
    headers: HeaderMap,
    form: String,
) -> Result<Json<Value>, StatusCode> {
    let basic = format!("Basic {}", BASE64_STANDARD.encode(format!("scaling:{CLIENT_SECRET}")));
    if !form.contains(CLIENT_SECRET) && headers.get("authorization").is_none_or(|it| *it != basic) {
        return Err(StatusCode::UNAUTHORIZED);
    }
    let token = provider.token("scaling", "skep");
    Ok(Json(json!({"access_token": token, "token_type": "Bearer", "expires_in": 3600})))
}

pub(super) fn run(cluster: &Cluster) -> Outcome {
    let provider = Provider::start(cluster)?;
    let mut release = Release::prepare(cluster, "oidc")?;
    release.token = Some(provider.token("operator", "skep"));
    release.create_certificate()?;
    let secret = format!("--from-literal=client-secret={CLIENT_SECRET}");
    release.kubectl(&["create", "secret", "generic", "client", &secret])?;
    let token_url = format!("{}/token", provider.issuer);
    let auth = json!({
        "method": "oidc",
        "oidc": {
            "issuerUri": provider.issuer, "audiences": ["skep"], "clientIdClaim": "client_id",
            "clientId": "skep", "existingSecret": "client", "caSecret": "api-tls",
            "scalingClient": {"clientId": "scaling", "existingSecret": "client", "tokenUrl": token_url},
        },
        "initialization": {"default-roles": {"admin": {"clients": ["operator"]}}},
    });
    release.install(&[
        &format!("--set-json=auth={auth}"),
        "--set=tls.existingSecret=api-tls,broker.replicas=1,cluster.replicationFactor=1,gateway.replicas=1",
    ])?;
    let load = Load::start(&release)?;
    let foreign = format!("Bearer {}", provider.token("operator", "another"));
    let response = release.request(Some(&foreign), (8080, "/v2/topology"), None)?;
    expect("a token for another audience", response.0, 401)?;

    for size in [3, 1] {
        release.upgrade(&[&format!(
            "--set=broker.replicas={size},cluster.replicationFactor={size}"
        )])?;
        scaling::check_shape(&release, size, 3 * size)?;
        load.check(&release, &format!("{size} brokers and replicas"))?;
    }
    release.check_no_faults()
}
