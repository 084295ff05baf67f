//! The inputs under `provider`. Version 1 has them directly under the provider's type; version 2 has a backend and an API.

use std::collections::BTreeMap;
use std::time::Duration;

use http::{HeaderMap, Method};
use serde_json::{Number, Value, json};
use skep_http::{Endpoint, Request};

use super::aws::{self, Signer};
use super::wire::Wire;
use crate::data::media;
use crate::egress;
use crate::limits::MODEL_TIMEOUT_DEFAULT;
use crate::outbound::connector::input::{Input, invalid};
use crate::outbound::connector::known::Names;
use crate::outbound::http::authentication::Authentication;
use crate::outbound::http::upstream;
use crate::secrets::Mask;

const ADVICE: &str = "use openai, openaiCompatible, anthropic or bedrock, with the vendor's API or a compatible endpoint";

const AWS_TYPES: &str = "credentials or apiKey; no model may use the server's own AWS identity";

const CONNECTION: &str = "endpoint headers queryParameters bodyProperties apiKey organizationId projectId \
                          authentication.type|apiKey|organizationId|projectId";
const OAUTH: &str = "oauthTokenEndpoint clientId clientSecret scopes audience clientAuthentication";
const PARAMETERS: &str =
    "maxTokens maxCompletionTokens maxOutputTokens temperature topP effort customParameters";
const ANTHROPIC_PARAMETERS: &str = "topK thinking.mode|budgetTokens|display promptCaching.enabled";

pub(crate) const INPUTS: Names = &[
    ("provider", "type"),
    (
        "provider.openai|openaiCompatible|anthropic",
        "model.model timeouts.timeout api.type backend.type",
    ),
    ("provider.openai|openaiCompatible|anthropic", CONNECTION),
    ("provider.openai|openaiCompatible|anthropic.authentication", OAUTH),
    ("provider.openai|openaiCompatible|anthropic.backend.*", CONNECTION),
    ("provider.openai|openaiCompatible|anthropic.backend.*", "*Credential"),
    ("provider.openai|openaiCompatible|anthropic.backend.*.authentication", OAUTH),
    ("provider.openai|openaiCompatible|anthropic.model.parameters", PARAMETERS),
    ("provider.openai|openaiCompatible.api.completions|responses", PARAMETERS),
    ("provider.anthropic.api.messages", PARAMETERS),
    ("provider.anthropic.api.messages", ANTHROPIC_PARAMETERS),
    ("provider.anthropic.model.parameters", ANTHROPIC_PARAMETERS),
    ("provider.bedrock", "region endpoint model.model timeouts.timeout *Credential"),
    ("provider.bedrock", "headers queryParameters bodyProperties"),
    ("provider.bedrock.authentication", "type accessKey secretKey apiKey"),
    ("provider.bedrock.model.parameters", "maxTokens temperature topP promptCaching.enabled"),
];

pub(crate) struct Provider {
    /// The input `provider.type`.
    pub(crate) name: String,
    pub(crate) model: String,
    pub(super) wire: Wire,
    pub(super) parameters: Parameters,
    pub(super) timeout: Duration,
    endpoint: Endpoint,
    credentials: Credentials,
    headers: HeaderMap,
    /// Further members of the body, or null.
    body: Value,
}

enum Credentials {
    None,
    ApiKey(String),
    /// The settings of a grant.
    OAuth(Value),
    Aws(Signer),
}

pub(super) struct Parameters {
    /// Older OpenAI-compatible servers know only this limit.
    pub(super) max_tokens: Option<u64>,
    pub(super) max_completion_tokens: Option<u64>,
    pub(super) temperature: Option<Number>,
    pub(super) top_p: Option<Number>,
    pub(super) top_k: Option<u64>,
    pub(super) effort: Option<String>,
    pub(super) thinking: Option<String>,
    pub(super) thinking_budget: Option<u64>,
    pub(super) thinking_display: Option<String>,
    pub(super) caches_prompt: bool,
}

/// The groups of inputs in which a setting may be, the most specific first.
struct Groups<'a> {
    input: &'a Input,
    prefixes: Vec<String>,
}

impl Groups<'_> {
    /// The path of the first input that is set. If none is, the one that an error should name.
    fn path(&self, names: &[&str]) -> String {
        let paths = || {
            self.prefixes.iter().flat_map(|it| names.iter().map(move |name| format!("{it}.{name}")))
        };
        paths()
            .find(|it| !self.input.get(it).is_null())
            .or_else(|| paths().next())
            .unwrap_or_default()
    }

    fn text(&self, names: &[&str]) -> Result<Option<String>, String> {
        self.input.text(&self.path(names))
    }

    fn context(&self, names: &[&str]) -> Result<Value, String> {
        self.input.context(&self.path(names))
    }

    fn count(&self, names: &[&str]) -> Result<Option<u64>, String> {
        self.input.count(&self.path(names))
    }

    fn aws_name(&self, name: &str) -> Result<String, String> {
        let path = self.path(&[name]);
        let text = self.input.required(&path)?.trim().to_owned();
        if aws::is_name(&text) {
            Ok(text)
        } else {
            Err(invalid(&path, "letters, digits and hyphens"))
        }
    }

    fn number(&self, name: &str) -> Result<Option<Number>, String> {
        self.input.parsed(&self.path(&[name]), "a number", |it| it.parse().ok())
    }
}

/// Rejects a provider or a backend that Skep lacks, if the model names it without an expression or a secret.
pub(crate) fn check(inputs: &BTreeMap<String, String>) -> Result<(), String> {
    let constant = |path: &str| {
        let source = inputs.get(path).map(|it| it.trim());
        source.filter(|it| !it.is_empty() && !it.starts_with('=') && !it.contains("secrets."))
    };
    let Some(name) = constant("provider.type") else { return Ok(()) };
    let aws_type = "provider.bedrock.authentication.type";
    if name == "bedrock"
        && constant(aws_type).is_some_and(|it| it != "credentials" && it != "apiKey")
    {
        return Err(invalid(aws_type, AWS_TYPES));
    }
    default_url(name, constant(&format!("provider.{name}.backend.type"))).map(drop)
}

/// Whether an input belongs to another provider than the chosen one. An expression may choose any.
pub(crate) fn is_leftover(chosen: &str, path: &[&str]) -> bool {
    default_url(chosen, None).is_ok()
        && matches!(path, ["provider", name, ..] if *name != "type" && *name != chosen)
}

/// The URL of the vendor's API; `None` if the model has to name an endpoint.
fn default_url(name: &str, backend: Option<&str>) -> Result<Option<&'static str>, String> {
    let url = match name {
        "openai" => Some("https://api.openai.com/v1"),
        "anthropic" => Some("https://api.anthropic.com"),
        "openaiCompatible" | "bedrock" => None,
        other => return Err(format!("Skep has no model provider '{other}'; {ADVICE}")),
    };
    let Some(backend) = backend else { return Ok(url) };
    match backend.to_ascii_lowercase().trim_start_matches(name).trim_start_matches(['-', '_']) {
        "custom" => Ok(None),
        "" | "api" => Ok(url),
        _ => Err(format!("Skep has no backend '{backend}' of the provider '{name}'; {ADVICE}")),
    }
}

/// Where the endpoint and its credentials are.
fn connection_groups<'a>(input: &'a Input, root: &str, backend: Option<&str>) -> Groups<'a> {
    let groups_in = |path: &str, is_wanted: &dyn Fn(&str) -> bool| -> Vec<String> {
        let entries = input.get(path).as_object().into_iter().flatten();
        let groups = entries.filter(|(name, it)| it.is_object() && is_wanted(name));
        groups.map(|(name, _)| format!("{path}.{name}")).collect()
    };
    let mut prefixes = match backend {
        None => Vec::new(),
        Some("custom") => vec![format!("{root}.backend.custom")],
        // The documentation does not name the group of a vendor's own API.
        Some(_) => groups_in(&format!("{root}.backend"), &|it| it != "custom"),
    };
    // A reusable credential is one input, whose value is a context.
    let is_credential = |name: &str| name.ends_with("Credential");
    let credentials: Vec<_> =
        prefixes.iter().flat_map(|it| groups_in(it, &is_credential)).collect();
    prefixes.extend(credentials);
    prefixes.extend(groups_in(root, &is_credential));
    prefixes.push(root.to_owned());
    Groups { input, prefixes }
}

impl Provider {
    pub(crate) fn read(input: &Input) -> Result<Self, String> {
        let name = input.required("provider.type")?;
        let root = format!("provider.{name}");
        let backend = input.text(&format!("{root}.backend.type"))?;
        let default_url = default_url(&name, backend.as_deref())?;
        let connection = connection_groups(input, &root, backend.as_deref());
        let model = input.required(&format!("{root}.model.model"))?;
        let region = (name == "bedrock").then(|| connection.aws_name("region")).transpose()?;
        let converse = format!("/model/{}/converse", media::percent_encoded(model.trim()));
        let api_path = format!("{root}.api.type");
        let (wire, api, route) = match input.text(&api_path)?.as_deref() {
            _ if name == "anthropic" => (Wire::Anthropic, "messages", "/v1/messages"),
            _ if region.is_some() => (Wire::Converse, "converse", &*converse),
            None if backend.is_some() => (Wire::Responses, "responses", "/responses"),
            Some("responses") => (Wire::Responses, "responses", "/responses"),
            None | Some("completions") => (Wire::Completions, "completions", "/chat/completions"),
            Some(_) => return Err(invalid(&api_path, "completions or responses")),
        };
        let url_path = connection.path(&["endpoint"]);
        let regional_url = region.as_deref().map(aws::default_url);
        let url = match (input.text(&url_path)?, default_url.or(regional_url.as_deref())) {
            (None, Some(url)) => url.to_owned(),
            _ => input.required(&url_path)?,
        };
        let base = egress::endpoint(&format!("the input '{url_path}'"), &url)?;
        let has_version = base.url().path().trim_end_matches('/').ends_with("/v1");
        let mut endpoint =
            base.join(if has_version { route.trim_start_matches("/v1") } else { route });
        endpoint.append_query(base.url().query().unwrap_or_default());
        endpoint.append_query(&media::form(&connection.context(&["queryParameters"])?));
        let mut headers = media::headers(&json!({
            "content-type": "application/json",
            "anthropic-version": (wire == Wire::Anthropic).then_some("2023-06-01"),
            "openai-organization": connection.text(&["authentication.organizationId", "organizationId"])?,
            "openai-project": connection.text(&["authentication.projectId", "projectId"])?,
        }))?;
        headers.extend(media::headers(&connection.context(&["headers"])?)?);
        let credentials = match region {
            Some(region) => aws_credentials(&connection, region)?,
            None => credentials(&connection, default_url == Some(&*url))?,
        };
        let prefixes = vec![format!("{root}.api.{api}"), format!("{root}.model.parameters")];
        let parameters = Groups { input, prefixes };
        let mut body = parameters.context(&["customParameters"])?;
        merge(&mut body, &connection.context(&["bodyProperties"])?);
        Ok(Self {
            model,
            timeout: upstream::timeout(
                input,
                &format!("{root}.timeouts.timeout"),
                MODEL_TIMEOUT_DEFAULT,
            )?,
            parameters: Parameters::read(&parameters)?,
            name,
            wire,
            endpoint,
            credentials,
            headers,
            body,
        })
    }

    /// Its host and port.
    pub(crate) fn endpoint(&self) -> String {
        self.endpoint.to_string()
    }

    /// The model's own headers and body members win.
    pub(super) fn request(
        &self,
        mut body: Value,
        mask: &mut Mask,
    ) -> Result<(Request, Authentication), String> {
        merge(&mut body, &self.body);
        let mut request = Request::new(Method::POST, self.endpoint.clone());
        if let Credentials::ApiKey(key) = &self.credentials {
            let key = key.trim();
            mask.add(key);
            request.headers = media::headers(&match self.wire {
                Wire::Anthropic => json!({"x-api-key": key}),
                _ => json!({"authorization": format!("Bearer {key}")}),
            })?;
        }
        request.headers.extend(self.headers.clone());
        request.body = body.to_string().into();
        if let Credentials::Aws(signer) = &self.credentials {
            signer.sign(&mut request)?;
        }
        let oauth = if let Credentials::OAuth(it) = &self.credentials { it } else { &Value::Null };
        Authentication::of(oauth, &mut request, mask).map(|it| (request, it))
    }
}

impl Parameters {
    fn read(groups: &Groups<'_>) -> Result<Self, String> {
        let chosen =
            |name| Ok::<_, String>(groups.text(&[name])?.filter(|it| it != "modelDefault"));
        let (thinking, budget) =
            (chosen("thinking.mode")?, groups.path(&["thinking.budgetTokens"]));
        let thinking_budget = groups.input.count(&budget)?;
        if thinking_budget.is_some() && thinking.as_deref() != Some("enabled") {
            return Err(format!(
                "the input '{budget}' needs the thinking mode enabled; set or remove it"
            ));
        }
        Ok(Self {
            max_tokens: groups.count(&["maxTokens"])?,
            max_completion_tokens: groups.count(&["maxCompletionTokens", "maxOutputTokens"])?,
            temperature: groups.number("temperature")?,
            top_p: groups.number("topP")?,
            top_k: groups.count(&["topK"])?,
            effort: chosen("effort")?,
            thinking,
            thinking_budget,
            thinking_display: chosen("thinking.display")?,
            caches_prompt: groups.input.flag(&groups.path(&["promptCaching.enabled"]))?,
        })
    }
}

/// A vendor's own API needs an API key or an OAuth grant.
fn credentials(groups: &Groups<'_>, is_vendor: bool) -> Result<Credentials, String> {
    let key_path = groups.path(&["authentication.apiKey", "apiKey"]);
    let type_path = groups.path(&["authentication.type"]);
    match groups.input.text(&type_path)?.map(|it| it.to_ascii_lowercase()).as_deref() {
        None if !is_vendor => {
            Ok(groups.input.text(&key_path)?.map_or(Credentials::None, Credentials::ApiKey))
        }
        None | Some("apikey") => groups.input.required(&key_path).map(Credentials::ApiKey),
        Some("none" | "noauth") => Ok(Credentials::None),
        Some(kind) if kind.starts_with("oauth") => {
            let mut oauth = groups.input.context(type_path.trim_end_matches(".type"))?;
            oauth["type"] = json!("oauth-client-credentials-flow");
            Ok(Credentials::OAuth(oauth))
        }
        Some(_) => Err(invalid(&type_path, "none, apiKey or oauth-client-credentials-flow")),
    }
}

/// A Bedrock API key, or an access key.
fn aws_credentials(groups: &Groups<'_>, region: String) -> Result<Credentials, String> {
    let required = |name| groups.input.required(&groups.path(&[name]));
    match required("authentication.type")?.as_str() {
        "apiKey" => required("authentication.apiKey").map(Credentials::ApiKey),
        "credentials" => {
            let id = groups.aws_name("authentication.accessKey")?;
            let secret = required("authentication.secretKey")?.trim().to_owned();
            Ok(Credentials::Aws(Signer::new(region, id, secret)))
        }
        _ => Err(invalid(&groups.path(&["authentication.type"]), AWS_TYPES)),
    }
}

/// Sets the members of `from`, which is an object or null.
fn merge(into: &mut Value, from: &Value) {
    for (name, value) in from.as_object().into_iter().flatten() {
        into[name] = value.clone();
    }
}
