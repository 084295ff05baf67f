//! `io.camunda:http-json:1`: one HTTP request.

mod body;
mod credential;
mod return_format;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use async_trait::async_trait;
use http::{HeaderMap, Method, StatusCode, header};
use serde_json::{Map, Value, json};
use skep_feel::Value as FeelValue;
use skep_http::{Endpoint, Request, Response};

use self::return_format::ReturnFormat;
use super::connector::input::{Input, invalid};
use super::connector::known::Known;
use super::connector::model::spellings;
use super::connector::{Call, Connector, Descriptor, Job};
use super::http::authentication::Authentication;
use super::http::oauth::Tokens;
use super::http::packed;
use crate::data::file::File;
use crate::data::loss::Losses;
use crate::data::{feel, media};
use crate::declaration;
use crate::egress::{self, Connection};
use crate::failure::Failure;
use crate::limits::{CALL_TIMEOUT, TIMEOUT_DEFAULT};

const METHODS: [&str; 7] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];

/// Templates that are built on this connector have helper inputs of their own, also under `authentication`.
static KNOWN: LazyLock<Known> =
    LazyLock::new(|| Known::new(&[declaration::rest::TLS, declaration::rest::RETURN_FORMAT], &[]));

#[derive(Default)]
pub(super) struct Rest {
    tokens: Tokens,
}

#[async_trait]
impl Connector for Rest {
    fn descriptor(&self) -> Descriptor {
        let plain = Descriptor::new(skep_bpmn::connectors::REST, declaration::rest::SETTINGS);
        Descriptor { has_helpers: true, has_headers: true, ..plain }
    }

    fn reads_model(&self, job: &Job) -> bool {
        [credential::INPUT, r#""body":null"#].iter().any(|it| job.variables.get().contains(it))
    }

    fn check(&self, mappings: &BTreeMap<String, String>) -> Result<(), String> {
        KNOWN.check_mappings(mappings, &|_| false)
    }

    fn resolve(&self, call: &Call<'_>, mut input: Input) -> Result<Input, String> {
        KNOWN.check_input(&input, &|_| false)?;
        // A process variable must not replace the authentication that the model has chosen.
        let omits = |name| call.model.omits(&call.job.element_id, name);
        if omits(credential::INPUT) && !omits("authentication") {
            return Ok(input);
        }
        call.reject_null(&input, credential::INPUT)?;
        // A process variable must not choose where a credential goes.
        if !input.get(credential::INPUT).is_null() {
            if omits("url") {
                input.0["url"] = Value::Null;
            } else if !call.model.is_known() && !credential::decides_url(&input)? {
                return Err(format!(
                    "the input 'url' is not that of the credential in '{}', and the connector cannot read the model to see \
                     where it comes from; put the URL into the credential, or grant the permission READ_PROCESS_DEFINITION",
                    credential::INPUT
                ));
            } else {
                // The credential's URL may name a whole collection, where the task's was to name one item.
                call.reject_null(&input, "url")?;
            }
        }
        credential::resolve(&mut input)?;
        Ok(input)
    }

    fn endpoint(&self, input: &Input) -> Option<String> {
        let endpoint = input.get("url").as_str().and_then(|it| egress::endpoint("", it).ok());
        Some(endpoint.map(|it| it.to_string()).unwrap_or_default())
    }

    async fn execute(&self, call: &mut Call<'_>, input: Input) -> Result<FeelValue, Failure> {
        let (connection, format) = (connection(&input)?, ReturnFormat::read(&input)?);
        let mut request = request(&input)?;
        let mut authentication =
            Authentication::read(&input, connection.clone(), &mut request, &mut call.mask)?;
        if !request.method.is_safe() {
            Box::pin(body::write(call, &input, &mut request)).await?;
        }
        drop(input);
        let response = loop {
            authentication.authorize(&self.tokens, call, &mut request).await?;
            let response = call.shared.egress.send(request.clone(), connection.clone()).await?;
            if response.status != StatusCode::UNAUTHORIZED || !authentication.retry_unauthorized() {
                break response;
            }
        };
        if format != ReturnFormat::Document || !response.status.is_success() {
            let format =
                if response.status.as_u16() < 400 { format } else { ReturnFormat::Detected };
            call.losses = Losses::of(&format.decode(&response.headers, &response.body));
        }
        Box::pin(result(call, response, format)).await
    }
}

fn request(input: &Input) -> Result<Request, String> {
    let method = input.required("method")?.trim().to_ascii_uppercase();
    let method = method.parse::<Method>().ok().filter(|it| METHODS.contains(&it.as_str()));
    let method = method
        .ok_or_else(|| invalid("method", "GET, POST, PUT, PATCH, DELETE, HEAD or OPTIONS"))?;
    let mut request = Request::new(method, endpoint(input)?);
    request.endpoint.append_query(&media::form(&input.context("queryParameters")?));
    request.headers = media::headers(&input.context("headers")?)?;
    // A model may name a coding that the client cannot decode.
    request.headers.insert(header::ACCEPT_ENCODING, http::HeaderValue::from_static("gzip"));
    Ok(request)
}

/// The input `url`, as it is called.
fn endpoint(input: &Input) -> Result<Endpoint, String> {
    let url = input.required("url")?;
    let url = if input.flag("skipEncoding")? { url } else { encoded(url.trim()) };
    egress::endpoint("the input 'url'", &url)
}

/// Percent-encodes what RFC 3986 forbids and the URL parser lets pass, and a plus in the path. Escapes stay as they are.
fn encoded(url: &str) -> String {
    let authority = url.find("://").map_or(0, |at| at + "://".len());
    let path = url[authority..].find(['/', '?', '#']).map_or(url.len(), |at| authority + at);
    let query = url.find('?').unwrap_or(url.len());
    let mut encoded = String::new();
    for (at, character) in url.char_indices() {
        let digits = url.as_bytes().get(at + 1..at + 3);
        let is_allowed = match character {
            '%' => digits.is_some_and(|it| it.iter().all(u8::is_ascii_hexdigit)),
            '+' => at > query,
            other => !"[\\]^`{|}".contains(other),
        };
        if at < path || is_allowed {
            encoded.push(character);
        } else {
            encoded.push_str(&media::percent_encoded(&url[at..=at]));
        }
    }
    encoded
}

fn connection(input: &Input) -> Result<Connection, String> {
    let timeout = |name| {
        let timeout = input.seconds(name)?.unwrap_or(TIMEOUT_DEFAULT);
        Ok::<_, String>(Some(timeout).filter(|it| !it.is_zero() && *it < CALL_TIMEOUT))
    };
    let certificate = input.text("clientTls.clientCertificate")?;
    Ok(Connection {
        connect_timeout: timeout("connectionTimeoutInSeconds")?,
        read_timeout: timeout("readTimeoutInSeconds")?,
        follows_redirects: input.flag("followRedirects")?,
        trusted: input.text("clientTls.trustedCertificate")?,
        identity: certificate
            .map(|it| input.required("clientTls.clientPrivateKey").map(|key| (it, key)))
            .transpose()?,
    })
}

async fn result(
    call: &Call<'_>,
    response: Response,
    format: ReturnFormat,
) -> Result<FeelValue, Failure> {
    let reason = response.status.canonical_reason().unwrap_or_default();
    let failure = (response.status.as_u16() >= 400)
        .then(|| Failure::retryable(response.status.as_str(), reason).paced_by(&response));
    let Response { status, headers, body } = response;
    call.job.response.get_or_init(|| body.clone());
    if let Some(failure) = failure {
        let body = if body.is_empty() {
            FeelValue::Null
        } else {
            packed::parse(&headers, &body, &call.mask)
        };
        let headers = feel::from_json(&call.mask.value(headers_json(call, &headers)));
        let response = feel::context([("headers", headers), ("body", body)]);
        return Err(Failure {
            variables: Some(feel::context([("response", response)])),
            ..failure
        });
    }
    let mut result = json!({
        "status": status.as_u16(), "reason": reason, "headers": headers_json(call, &headers),
        "body": null, "document": null,
    });
    if format == ReturnFormat::Document {
        let file = File::new(file_name(&headers), media::content_type(&headers), body.clone());
        result["document"] = call.upload(&file).await?;
    }
    let mut result = feel::from_json(&result);
    if let FeelValue::Context(entries) = &mut result {
        *entries = entries.with("body", format.body(&headers, &body)?);
    }
    Ok(result)
}

fn file_name(headers: &HeaderMap) -> &str {
    let disposition =
        headers.get(header::CONTENT_DISPOSITION).and_then(|it| str::from_utf8(it.as_bytes()).ok());
    let name = disposition
        .unwrap_or_default()
        .split(';')
        .find_map(|it| it.trim().strip_prefix("filename="));
    name.unwrap_or_default().trim_matches('"')
}

/// Each header as `content-type`, as `Content-Type`, and as the model spells it: the HTTP library drops the
/// server's spelling.
fn headers_json(call: &Call<'_>, headers: &HeaderMap) -> Value {
    let mut json = Map::new();
    for name in headers.keys() {
        let values = media::header_values(headers, name);
        let value =
            if name == header::SET_COOKIE { json!(values) } else { json!(values.join(", ")) };
        let words =
            name.as_str().split_inclusive('-').map(|word| word[..1].to_uppercase() + &word[1..]);
        json.insert(
            if name == header::ETAG { "ETag".to_owned() } else { words.collect() },
            value.clone(),
        );
        json.insert(name.to_string(), value);
    }
    let of_task = call.job.custom_headers.values().flat_map(|it| spellings(it));
    for word in of_task.chain(call.model.spellings.iter().map(String::as_str)) {
        if let Some(value) = json.get(&word.to_ascii_lowercase()).cloned() {
            json.insert(word.to_owned(), value);
        }
    }
    json.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_encoded_once_unless_that_is_skipped() {
        let sent = |url: &str, skips: bool| {
            let input = Input(json!({"method": "GET", "url": url, "skipEncoding": skips}));
            request(&input).unwrap().endpoint.url().to_string()
        };
        assert_eq!(
            sent("http://[::1]/a +|%2Fü5%?b[]=c+d", false),
            "http://[::1]/a%20%2B%7C%2F%C3%BC5%25?b%5B%5D=c+d"
        );
        assert_eq!(sent("http://a/b+c?d[]", true), "http://a/b+c?d[]");
    }
}
