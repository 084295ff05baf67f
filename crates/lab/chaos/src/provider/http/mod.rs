//! The http provider: sends a request as Python's `requests` does, and returns status, headers and body.

use std::time::Duration;

use serde_json::{Map, Value, json};
use skep_http::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use skep_http::tls::{Tls, Verification};
use skep_http::{
    Client, Endpoint, ErrorKind, Method, Options, Redirects, Request, Response, redact,
};

use super::process::seconds;
use super::{Context, Failure, Output};
use crate::document::{Document, Language, LoadError, read};
use crate::limits::{OUTPUT_BYTES_MAX, TIMEOUT_SECONDS_MAX, TRANSFER_TIMEOUT_SECONDS};
use crate::python;

const WARNING: &str = "This HTTP call returned a response with a HTTP status code above 400. This may \
                       indicate some error and not what you expected. Please have a look at the logs.";

/// The connect timeout and the read timeout.
type Timeouts = [Option<Duration>; 2];

const TRANSFER_TIMEOUTS: Timeouts = [Some(Duration::from_secs(TRANSFER_TIMEOUT_SECONDS)); 2];

/// Runs the activity. With `has_tolerance` any status may be the expected one, so there is no warning.
pub(crate) async fn run(
    provider: &Value,
    has_tolerance: bool,
    context: Context<'_>,
) -> Result<Output, Failure> {
    let scope = context.scope;
    let part = |name: &str| scope.substitute(&provider[name]);
    let url = python::text(&part("url"));
    let method = provider["method"].as_str().unwrap_or("GET");
    let mut arguments = provider.get("arguments").cloned().unwrap_or(Value::Null);
    if python::truth(&arguments) && !scope.is_empty() {
        arguments = scope.substitute(&arguments);
    }
    let request = request(method, &url, &part("headers"), &arguments).map_err(Failure::Crash)?;
    let verify = provider.get("verify_tls").map_or(context.options.verify_tls, python::truth);
    let client =
        client(timeouts(&part("timeout"))?, verify, Redirects::All).map_err(Failure::Crash)?;
    let mut retries = provider["max_retries"].as_u64().unwrap_or(0);
    let response = loop {
        let error = match client.send(request.clone()).await {
            Ok(response) => break response,
            Err(error) => error,
        };
        if retries > 0 && (request.is_idempotent || error.kind() == ErrorKind::Connect) {
            retries -= 1;
            continue;
        }
        return Err(Failure::Failed(match error.kind() {
            ErrorKind::Timeout => "activity took too long to complete".to_owned(),
            _ => format!("failed to connect to {}: {error}", redact(&url)),
        }));
    };
    let warning = (response.status.as_u16() > 399 && !has_tolerance).then_some(WARNING);
    Ok(Output { output: output(&response)?, warning })
}

fn client(
    [connect_timeout, read_timeout]: Timeouts,
    verify_tls: bool,
    redirects: Redirects,
) -> Result<Client, String> {
    let verification = if verify_tls { Verification::Full } else { Verification::None };
    let options = Options {
        tls: Tls { verification, ..Tls::default() },
        redirects,
        timeout: None,
        connect_timeout,
        read_timeout,
        body_bytes_max: usize::try_from(OUTPUT_BYTES_MAX).unwrap_or(usize::MAX),
        title_case_headers: true,
        ..Options::default()
    };
    Client::new(options).map_err(|error| error.to_string())
}

fn request(method: &str, url: &str, headers: &Value, arguments: &Value) -> Result<Request, String> {
    let endpoint = Endpoint::parse(url).map_err(|error| error.to_string())?;
    let method =
        method.to_uppercase().parse().map_err(|_| format!("invalid HTTP method '{method}'"))?;
    let mut request = Request::new(method, endpoint);
    for (name, value) in headers.as_object().into_iter().flatten().filter(|(_, it)| !it.is_null()) {
        // A secret that was read from a file often ends with a line break.
        let value = HeaderValue::try_from(python::text(value).replace(['\r', '\n'], " ").trim());
        let (Ok(header), Ok(value)) = (HeaderName::try_from(name), value) else {
            return Err(format!("header '{name}' has an invalid name or value"));
        };
        request.headers.append(header, value);
    }
    if request.method == Method::GET {
        request.endpoint.append_query(&form(arguments));
    } else if headers.get("Content-Type").and_then(Value::as_str) == Some("application/json") {
        if !arguments.is_null() {
            request.body = arguments.to_string().into();
        }
    } else if python::truth(arguments) {
        request.body = form(arguments).into();
        if !arguments.is_string() {
            let form = HeaderValue::from_static("application/x-www-form-urlencoded");
            request.headers.entry(CONTENT_TYPE).or_insert(form);
        }
    }
    Ok(request)
}

/// Form encoding: a list repeats its name, and a string is sent as it is.
fn form(arguments: &Value) -> String {
    if let Value::String(text) = arguments {
        return text.clone();
    }
    let mut form = url::form_urlencoded::Serializer::new(String::new());
    for (name, value) in arguments.as_object().into_iter().flatten() {
        let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        form.extend_pairs(
            values.iter().filter(|it| !it.is_null()).map(|it| (name, python::text(it))),
        );
    }
    form.finish()
}

/// One number for both timeouts, or `[connect, read]`.
fn timeouts(timeout: &Value) -> Result<Timeouts, Failure> {
    let part = |value: &Value| match value {
        Value::Null => Ok(None),
        value => seconds(value)
            .map(|seconds| Some(Duration::from_secs_f64(seconds.clamp(0.0, TIMEOUT_SECONDS_MAX))))
            .ok_or_else(|| {
                Failure::Crash(format!("timeout {} is not a number", python::text(value)))
            }),
    };
    match timeout.as_array().map(Vec::as_slice) {
        Some([connect, read]) => Ok([part(connect)?, part(read)?]),
        Some(_) => Err(Failure::Crash("timeout must be a number or [connect, read]".to_owned())),
        None => Ok([part(timeout)?; 2]),
    }
}

fn output(response: &Response) -> Result<Value, Failure> {
    let body: Value =
        if response.headers.get(CONTENT_TYPE).is_some_and(|it| it == "application/json") {
            serde_json::from_slice(&response.body).map_err(|error| {
                Failure::Crash(format!("the response is not valid JSON: {error}"))
            })?
        } else {
            response.text().into()
        };
    Ok(
        json!({"status": response.status.as_u16(), "headers": headers(&response.headers), "body": body}),
    )
}

/// Names in title case, because hyper does not expose the server's spelling; values in Latin-1, repeated ones joined.
fn headers(headers: &HeaderMap) -> Map<String, Value> {
    let entry = |name: &HeaderName| {
        let words = name.as_str().split_inclusive('-');
        let title = words.map(|word| word[..1].to_ascii_uppercase() + &word[1..]).collect();
        let latin_1 =
            |value: &HeaderValue| value.as_bytes().iter().copied().map(char::from).collect();
        let values: Vec<String> = headers.get_all(name).iter().map(latin_1).collect();
        (title, values.join(", ").into())
    };
    headers.keys().map(entry).collect()
}

/// The output with its header names spelled as a JSONPath spells them, so that the path matches in any case.
pub(crate) fn with_header_spelling(output: &Value, path: &str) -> Value {
    let mut output = output.clone();
    if let Some(Value::Object(headers)) = output.get_mut("headers") {
        let respell = |(name, value): (String, Value)| {
            let mut words = path.split(['.', '[', ']', '"', '\'', ',', ' ', '(', ')', '=']);
            (words.find(|word| word.eq_ignore_ascii_case(&name)).map_or(name, str::to_owned), value)
        };
        *headers = std::mem::take(headers).into_iter().map(respell).collect();
    }
    output
}

/// Downloads an experiment.
///
/// # Errors
/// When it cannot be fetched or parsed.
pub async fn fetch(url: &str, verify_tls: bool) -> Result<Document, LoadError> {
    let failed = |reason: String| LoadError(format!("Failed to fetch the experiment: {reason}"));
    let mut headers = json!({"Accept": "application/json, application/x-yaml"});
    if let Some(token) = std::env::var_os("CHAOSTOOLKIT_LOADER_AUTH_BEARER_TOKEN") {
        headers[AUTHORIZATION.as_str()] =
            json!(format!("bearer {}", token.to_string_lossy().trim()));
    }
    let request = request("GET", url, &headers, &Value::Null).map_err(failed)?;
    let client = client(TRANSFER_TIMEOUTS, verify_tls, Redirects::All).map_err(failed)?;
    let response = client.send(request).await.map_err(|error| failed(error.to_string()))?;
    let (name, text) = (redact(url), response.text());
    if response.status != 200 {
        return Err(failed(text.into_owned()));
    }
    let kind = response.headers.get(CONTENT_TYPE).and_then(|it| it.to_str().ok()).unwrap_or("");
    if kind.contains("application/json") {
        read(&name, &text, Language::Json)
    } else if kind.contains("application/x-yaml") || kind.contains("text/yaml") {
        read(&name, &text, Language::Yaml)
    } else if kind.contains("text/plain") {
        read(&name, &text, Language::Json).or_else(|_| read(&name, &text, Language::Yaml))
    } else {
        Err(LoadError("only files with json, yaml or yml extensions are supported".to_owned()))
    }
}

/// Posts JSON to a URL.
///
/// # Errors
/// Unless the POST itself gets a 2xx response.
pub async fn post(url: &str, body: &Value) -> Result<(), String> {
    let request = request("POST", url, &json!({"Content-Type": "application/json"}), body)?;
    let client = client(TRANSFER_TIMEOUTS, true, Redirects::SameMethod)?;
    let response = client.send(request).await.map_err(|error| error.to_string())?;
    match response.status.as_u16() {
        200..=299 => Ok(()),
        status => Err(format!("{status} {}", response.text())),
    }
}

#[cfg(test)]
mod tests;
