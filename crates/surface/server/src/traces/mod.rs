//! Trace export: the OpenTelemetry SDK samples and records spans, `batch` queues them, and `otlp` sends them.

mod batch;
mod otlp;

use opentelemetry::trace::TracerProvider;
use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::resource::TelemetryResourceDetector;
use opentelemetry_sdk::trace::{
    IdGenerator, RandomIdGenerator, Sampler, SdkTracer, SdkTracerProvider, SpanLimits,
};
use skep_broker_api::Topology;
use skep_config::TraceConfig;
use skep_terminal::failure::Failure;

/// The running export.
pub(crate) struct Traces {
    pub(crate) tracer: SdkTracer,
    worker: batch::Worker,
}

impl Traces {
    /// Starts the export. It connects to the collector with the first batch.
    pub(crate) fn start(config: &TraceConfig, node: &Topology) -> Result<Self, Failure> {
        let resource = resource(config, node);
        let client = otlp::Client::new(config)
            .map_err(|error| Failure::Start(format!("cannot export traces: {error}")))?;
        let (queue, worker) = batch::start(config, client, &resource);
        let root = Sampler::TraceIdRatioBased(config.sample_ratio);
        let sampler =
            if config.is_parent_based { Sampler::ParentBased(Box::new(root)) } else { root };
        let provider = SdkTracerProvider::builder()
            .with_sampler(sampler)
            .with_span_limits(SpanLimits::default())
            .with_span_processor(queue)
            .build();
        let scope = InstrumentationScope::builder("skep").with_version(env!("CARGO_PKG_VERSION"));
        tracing::info!(collector = ?config.url, "exporting traces");
        Ok(Self { tracer: provider.tracer_with_scope(scope.build()), worker })
    }

    /// Exports the queued spans, within a bounded time.
    pub(crate) async fn flush(self) {
        self.worker.flush().await;
    }
}

fn resource(config: &TraceConfig, node: &Topology) -> Resource {
    let (role, id) = match node.node_id {
        Some(id) => ("broker", id.to_string()),
        None => ("gateway", RandomIdGenerator::default().new_span_id().to_string()),
    };
    let configured =
        config.resource.iter().map(|(key, value)| KeyValue::new(key.clone(), value.clone()));
    Resource::builder_empty()
        .with_detector(Box::new(TelemetryResourceDetector))
        .with_attributes([
            KeyValue::new("service.name", "skep"),
            KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
            KeyValue::new("service.instance.id", format!("{}/{role}-{id}", node.cluster_id)),
            KeyValue::new("skep.cluster.id", node.cluster_id.clone()),
            KeyValue::new("skep.node.role", role),
        ])
        .with_attributes(configured)
        .build()
}
