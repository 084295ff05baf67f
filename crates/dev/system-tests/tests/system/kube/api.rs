//! The Kubernetes API, with objects as JSON.

use crate::kube::Outcome;
use futures::{AsyncBufReadExt, StreamExt};
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// Pause before a watch that has ended starts again.
const RELIST_PAUSE: Duration = Duration::from_millis(500);

/// Objects by UID.
pub(crate) type Objects = BTreeMap<String, Value>;

/// A string, or the empty one.
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The items of an array, or none.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A client of the API server.
#[derive(Clone)]
pub(crate) struct Api(kube::Client);

impl Api {
    pub(crate) async fn connect(kubeconfig: &Path) -> Outcome<Self> {
        let (file, options) = (Kubeconfig::read_from(kubeconfig)?, KubeConfigOptions::default());
        let mut config = kube::Config::from_custom_kubeconfig(file, &options).await?;
        config.proxy_url = None;
        Ok(Self(config.try_into()?))
    }

    /// A `PATCH` is a strategic merge patch.
    pub(crate) async fn send(&self, method: &str, path: &str, body: &Value) -> Outcome<Value> {
        let kind = if method == "PATCH" { "strategic-merge-patch+json" } else { "json" };
        let body = if body.is_null() { Vec::new() } else { serde_json::to_vec(body)? };
        let request = http::Request::builder().method(method).uri(path);
        let request = request.header("content-type", format!("application/{kind}")).body(body)?;
        Ok(self.0.request(request).await?)
    }

    pub(crate) async fn get(&self, path: &str) -> Outcome<Value> {
        self.send("GET", path, &Value::Null).await
    }

    /// Calls `changed` with all objects of a collection, now and after every change.
    pub(crate) async fn follow(self, path: &str, mut changed: impl FnMut(&Objects) + Send) {
        loop {
            if let Err(error) = self.list_and_watch(path, &mut changed).await {
                println!("  the watch of {path} starts again: {error}");
            }
            tokio::time::sleep(RELIST_PAUSE).await;
        }
    }

    async fn list_and_watch(
        &self,
        path: &str,
        changed: &mut (dyn FnMut(&Objects) + Send),
    ) -> Outcome {
        let uid = |object: &Value| text(&object["metadata"]["uid"]).to_owned();
        let list = self.get(path).await?;
        let mut objects: Objects =
            items(&list["items"]).iter().map(|it| (uid(it), it.clone())).collect();
        changed(&objects);
        let version = text(&list["metadata"]["resourceVersion"]);
        let watch = format!("{path}?watch=true&timeoutSeconds=240&resourceVersion={version}");
        let stream = self.0.request_stream(http::Request::get(watch).body(Vec::new())?).await?;
        let mut lines = Box::pin(stream).lines();
        while let Some(line) = lines.next().await {
            let event: Value = serde_json::from_str(&line?)?;
            let object = &event["object"];
            match text(&event["type"]) {
                "ADDED" | "MODIFIED" => objects.insert(uid(object), object.clone()),
                "DELETED" => objects.remove(&uid(object)),
                _ => return Err(event.to_string().into()),
            };
            changed(&objects);
        }
        Ok(())
    }
}
