//! Trace export, from the standard `OTEL_` environment variables.
//!
//! The OpenTelemetry SDK would read some of them itself, but it ignores invalid values silently. Here they are
//! warnings. They never prevent the start, because platforms inject these variables and earlier releases ignored them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use percent_encoding::percent_decode_str;
use skep_http::Endpoint;
use skep_http::header::{HeaderMap, HeaderName, HeaderValue};
use skep_http::tls::{Identity, Roots, Tls};

use crate::limits::{TRACE_MILLISECONDS_MAX, TRACE_QUEUE_SPANS_MAX};
use crate::properties::{Property, canonical};
use crate::redact;
use crate::report::{EffectiveValue, Problem, Report};
use crate::resolver::Resolver;

/// Where and how spans are exported.
#[derive(Clone, Debug, PartialEq)]
pub struct TraceConfig {
    /// The URL that receives the spans.
    pub url: OtlpUrl,
    /// OTLP over gRPC, instead of protobuf over HTTP.
    pub is_grpc: bool,
    /// Sent with each export. The values are marked as sensitive, so `Debug` hides them.
    pub headers: HeaderMap,
    /// For an `https` URL.
    pub tls: Tls,
    /// Compresses requests with gzip.
    pub is_compressed: bool,
    /// The deadline of one batch, including retries.
    pub timeout: Duration,
    /// The share of traces that are sampled, from 0 to 1.
    pub sample_ratio: f64,
    /// The caller's sampling decision overrides the ratio.
    pub is_parent_based: bool,
    /// Resource attributes, which override the built-in ones.
    pub resource: BTreeMap<String, String>,
    /// The longest time that a span waits for its batch to fill.
    pub batch_delay: Duration,
    /// Spans per export.
    pub batch_spans: usize,
    /// Spans that may wait for an export; more are dropped.
    pub queue_spans: usize,
}

/// A valid `http` or `https` URL. `Debug` hides its credentials.
#[derive(Clone, PartialEq)]
pub struct OtlpUrl(pub String);

impl std::fmt::Debug for OtlpUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&redact::credentials(&self.0))
    }
}

impl TraceConfig {
    /// `None` if tracing is off. A malformed value turns it off.
    pub(crate) fn read(resolver: &mut Resolver) -> Option<Self> {
        let before = resolver.report.errors.len();
        let config = Self::parse(resolver);
        let mut malformed = resolver.report.errors.split_off(before);
        let is_valid = malformed.is_empty();
        malformed.iter_mut().for_each(|it| it.message.insert_str(0, "tracing is off: "));
        resolver.report.warnings.append(&mut malformed);
        config.filter(|_| is_valid)
    }

    fn parse(resolver: &mut Resolver) -> Option<Self> {
        let all = resolver.properties.take("OTEL");
        let mut variables = Variables { all, report: &mut resolver.report };
        if !variables.is_enabled() {
            return None;
        }
        let is_grpc = variables.read(&otlp("PROTOCOL"), protocol).unwrap_or(false);
        let (is_parent_based, sample_ratio) = variables.sampler();
        let mut resource: BTreeMap<_, _> =
            variables.read(&["RESOURCE_ATTRIBUTES"], pairs).into_iter().flatten().collect();
        let service = variables.read(&["SERVICE_NAME"], |name| Ok(name.to_owned()));
        resource.extend(service.map(|name| ("service.name".to_owned(), name)));
        variables.read(&["PROPAGATORS"], propagators);
        let spans = |text: &str| number(text, "spans", TRACE_QUEUE_SPANS_MAX).map(|it| it as usize);
        let queue_spans = variables.read(&["BSP_MAX_QUEUE_SIZE"], spans).unwrap_or(2_048);
        let batch_spans = variables.read(&["BSP_MAX_EXPORT_BATCH_SIZE"], spans).unwrap_or(512);
        let mut duration = |names: &[String], default_ms| {
            let parse = |text: &str| number(text, "milliseconds", TRACE_MILLISECONDS_MAX);
            Duration::from_millis(variables.read(names, parse).unwrap_or(default_ms))
        };
        let timeout = duration(&otlp("TIMEOUT"), 10_000);
        let batch_delay = duration(&["BSP_SCHEDULE_DELAY".to_owned()], 5_000);
        Some(Self {
            is_grpc,
            headers: variables.read(&otlp("HEADERS"), headers).unwrap_or_default(),
            tls: variables.tls(),
            is_compressed: variables.read(&otlp("COMPRESSION"), compression).unwrap_or(false),
            timeout,
            sample_ratio,
            is_parent_based,
            resource,
            batch_delay,
            batch_spans: batch_spans.min(queue_spans),
            queue_spans,
            url: variables.url(is_grpc)?,
        })
    }
}

/// The two names of an exporter option: the one for traces overrides the general one.
fn otlp(option: &str) -> [String; 2] {
    [format!("EXPORTER_OTLP_TRACES_{option}"), format!("EXPORTER_OTLP_{option}")]
}

/// Why a value is not used.
enum Unused {
    Invalid(String),
    Unsupported(&'static str),
}

fn invalid(message: &str) -> Unused {
    Unused::Invalid(message.to_owned())
}

/// The variables by canonical name, without `OTEL`.
struct Variables<'a> {
    all: BTreeMap<String, Property>,
    report: &'a mut Report,
}

impl Variables<'_> {
    fn first(&self, names: &[impl AsRef<str>]) -> Option<&Property> {
        let mut found = names.iter().filter_map(|name| self.all.get(&canonical(name.as_ref())));
        found.find(|property| !property.value.is_empty())
    }

    /// Parses the first of these variables that is set, and reports its value or its problem.
    fn read<T>(
        &mut self,
        names: &[impl AsRef<str>],
        parse: impl FnOnce(&str) -> Result<T, Unused>,
    ) -> Option<T> {
        let Property { value, origin } = self.first(names)?.clone();
        match parse(&value) {
            Ok(parsed) => {
                let key = origin.name.to_ascii_lowercase().replace('_', ".");
                let is_secret = key.ends_with("headers");
                let shown =
                    if is_secret { redact::MASK.to_owned() } else { redact::credentials(&value) };
                self.report.values.push(EffectiveValue { key, value: Some(shown), origin });
                return Some(parsed);
            }
            Err(Unused::Invalid(message)) => self.report.errors.push(Problem::at(&origin, message)),
            Err(Unused::Unsupported(message)) => {
                self.report.warnings.push(Problem::at(&origin, message));
            }
        }
        None
    }

    /// Unlike an SDK, a server exports nothing until it has an endpoint or `OTEL_TRACES_EXPORTER=otlp`.
    fn is_enabled(&mut self) -> bool {
        if self.read(&["SDK_DISABLED"], boolean) == Some(true) {
            return false;
        }
        if self.first(&["TRACES_EXPORTER"]).is_none() {
            return self.first(&otlp("ENDPOINT")).is_some();
        }
        let exporters = |text: &str| match text.to_ascii_lowercase().as_str() {
            "none" => Ok(false),
            list if list.split(',').any(|it| it.trim() == "otlp") => Ok(true),
            _ => Err(Unused::Unsupported("only otlp and none are supported; tracing is off")),
        };
        self.read(&["TRACES_EXPORTER"], exporters).unwrap_or(false)
    }

    fn url(&mut self, is_grpc: bool) -> Option<OtlpUrl> {
        let names = otlp("ENDPOINT");
        if self.first(&names).is_none() {
            let url =
                if is_grpc { "http://localhost:4317" } else { "http://localhost:4318/v1/traces" };
            return Some(OtlpUrl(url.to_owned()));
        }
        let is_base = self.first(&names[..1]).is_none();
        let is_insecure = self.read(&otlp("INSECURE"), boolean).unwrap_or(false);
        self.read(&names, |text| {
            let mut url = text.to_owned();
            if is_grpc && !url.contains("://") {
                url.insert_str(0, if is_insecure { "http://" } else { "https://" });
            }
            // The parser's message could quote a token in the URL.
            Endpoint::parse(&url).map_err(|_| {
                invalid("expected a URL with http:// or https://, such as http://collector:4318")
            })?;
            if is_grpc && url.contains('@') {
                return Err(invalid(
                    "gRPC takes no credentials in the URL; set OTEL_EXPORTER_OTLP_HEADERS",
                ));
            }
            if is_base && !is_grpc {
                let (base, query) = url.split_at(url.find('?').unwrap_or(url.len()));
                url = format!("{}/v1/traces{query}", base.trim_end_matches('/'));
            }
            Ok(OtlpUrl(url))
        })
    }

    fn tls(&mut self) -> Tls {
        let checked = |tls: Tls| tls.validate().map(|()| tls).map_err(Unused::Invalid);
        let with_ca =
            |file: &str| checked(Tls { roots: Roots::File(file.into()), ..Tls::default() });
        let roots = self.read(&otlp("CERTIFICATE"), with_ca).unwrap_or_default().roots;
        let (certificate, key) = (otlp("CLIENT_CERTIFICATE"), otlp("CLIENT_KEY"));
        let has_certificate = self.first(&certificate).is_some();
        let key = self.read(&key, |file| match has_certificate {
            true if file.contains("-----") => {
                Err(invalid("expected the name of a PEM file, not its content"))
            }
            true => Ok(PathBuf::from(file)),
            false => Err(invalid("needs OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE too")),
        });
        let with_identity = |file: &str| {
            let key = key.ok_or_else(|| invalid("needs OTEL_EXPORTER_OTLP_CLIENT_KEY too"))?;
            let identity = Some(Identity { certificate: file.into(), key });
            checked(Tls { identity, ..Tls::default() })
        };
        Tls { roots, ..self.read(&certificate, with_identity).unwrap_or_default() }
    }

    /// Whether the sampler is parent-based, and its ratio.
    fn sampler(&mut self) -> (bool, f64) {
        let parse = |text: &str| {
            let name = text.to_ascii_lowercase();
            let root = name.strip_prefix("parentbased_");
            let ratio = match root.unwrap_or(&name) {
                "always_on" => Some(1.0),
                "always_off" => Some(0.0),
                "traceidratio" => None,
                "jaeger_remote" | "xray" => {
                    return Err(Unused::Unsupported(
                        "this sampler is not supported; using parentbased_always_on",
                    ));
                }
                _ => {
                    return Err(invalid(
                        "expected always_on, always_off or traceidratio, optionally with the prefix parentbased_",
                    ));
                }
            };
            Ok((root.is_some(), ratio))
        };
        let (is_parent_based, ratio) =
            self.read(&["TRACES_SAMPLER"], parse).unwrap_or((true, Some(1.0)));
        let argument = self.read(&["TRACES_SAMPLER_ARG"], |text| {
            if ratio.is_some() {
                return Err(Unused::Unsupported(
                    "ignored; set OTEL_TRACES_SAMPLER=parentbased_traceidratio to use it",
                ));
            }
            let ratio = text.parse().ok().filter(|it| (0.0..=1.0).contains(it));
            ratio.ok_or_else(|| invalid("expected a ratio from 0 to 1, such as 0.05"))
        });
        (is_parent_based, ratio.or(argument).unwrap_or(1.0))
    }
}

fn boolean(text: &str) -> Result<bool, Unused> {
    let unsupported = |_| Unused::Unsupported("expected true or false; using false");
    text.to_ascii_lowercase().parse().map_err(unsupported)
}

fn number(text: &str, unit: &str, max: u64) -> Result<u64, Unused> {
    let number = text.parse().ok().filter(|it| (1..=max).contains(it));
    number.ok_or_else(|| Unused::Invalid(format!("expected a number of {unit} from 1 to {max}")))
}

/// Whether it is gRPC.
fn protocol(text: &str) -> Result<bool, Unused> {
    match text.to_ascii_lowercase().as_str() {
        "grpc" => Ok(true),
        "http/protobuf" => Ok(false),
        "http/json" => Err(Unused::Unsupported("http/json is not supported; using http/protobuf")),
        _ => Err(invalid("expected grpc or http/protobuf")),
    }
}

fn compression(text: &str) -> Result<bool, Unused> {
    match text.to_ascii_lowercase().as_str() {
        "gzip" => Ok(true),
        "none" => Ok(false),
        _ => Err(Unused::Unsupported("only gzip and none are supported; using none")),
    }
}

fn propagators(text: &str) -> Result<(), Unused> {
    let is_listed = text.split(',').any(|it| it.trim().eq_ignore_ascii_case("tracecontext"));
    is_listed
        .then_some(())
        .ok_or(Unused::Unsupported("only tracecontext is supported, and it is always used"))
}

/// Parses `name=value,name=value` with percent-encoded values. Errors quote nothing: a value may be a secret.
fn pairs(text: &str) -> Result<Vec<(String, String)>, Unused> {
    let pair = |entry: &str| {
        let (name, value) = entry.split_once('=').filter(|(name, _)| !name.trim().is_empty())?;
        let value = percent_decode_str(value.trim()).decode_utf8().ok()?;
        Some((name.trim().to_owned(), value.into_owned()))
    };
    let entries = text.split(',').enumerate().filter(|(_, entry)| !entry.trim().is_empty());
    let malformed = |index: usize| {
        Unused::Invalid(format!(
            "entry {} is not name=value; write a comma in a value as %2C",
            index + 1
        ))
    };
    entries.map(|(index, entry)| pair(entry).ok_or_else(|| malformed(index))).collect()
}

fn headers(text: &str) -> Result<HeaderMap, Unused> {
    let mut headers = HeaderMap::new();
    for (index, (name, value)) in pairs(text)?.into_iter().enumerate() {
        let (Ok(name), Ok(mut value)) = (HeaderName::try_from(name), HeaderValue::try_from(value))
        else {
            return Err(Unused::Invalid(format!(
                "entry {} has a character that an HTTP header cannot have",
                index + 1
            )));
        };
        value.set_sensitive(true);
        headers.append(name, value);
    }
    Ok(headers)
}

#[cfg(test)]
mod tests;
