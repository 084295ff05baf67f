//! OIDC providers. `--oidc-NAME` is the property `camunda.security.authentication.oidc.NAME`, and
//! `camunda.security.authentication.providers.oidc.ID.NAME` sets it for a further provider.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_gateway::authentication::{ClaimMapping, ClientSecret, HttpUrl, OidcLogin, OidcProvider};
use skep_terminal::variables;

use crate::declaration::{Declaration, Setting};
use crate::properties::{Property, canonical};
use crate::report::{Problem, Source};
use crate::resolver::Resolver;
use crate::settings::*;
use crate::values::Value;

const MAIN_PREFIX: &str = "CAMUNDASECURITYAUTHENTICATIONOIDC";
const NAMED_PREFIX: &str = "CAMUNDASECURITYAUTHENTICATIONPROVIDERSOIDC";

/// The id of the provider that the flags configure.
const MAIN_ID: &str = "oidc";

/// The map of additional parameters of the authorization request.
const PARAMETERS: &str = "AUTHORIZEREQUESTCONFIGURATIONADDITIONALPARAMETERS";

/// Settings that a named provider takes from the main one, unless it has its own.
const INHERITED: [&str; 7] = [
    "oidc-username-claim",
    "oidc-client-id-claim",
    "oidc-groups-claim",
    "oidc-prefer-username-claim",
    "oidc-clock-skew",
    "oidc-idp-logout-enabled",
    "oidc-ca-file",
];

/// A duration, also as Spring Boot writes it: `60S` or `PT1M`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockSkew(pub Duration);

impl Value for ClockSkew {
    fn parse(text: &str) -> Result<Self, String> {
        let iso = text.parse::<jiff::SignedDuration>().ok().and_then(|it| it.try_into().ok());
        iso.map_or_else(|| Duration::parse(&text.to_ascii_lowercase()), Ok).map(Self)
    }
}

/// How Skep sends its client secret to a token endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientAuthentication {
    /// `client_secret_basic`.
    Basic,
    /// `client_secret_post`.
    Post,
}

impl Value for ClientAuthentication {
    fn parse(text: &str) -> Result<Self, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "client_secret_basic" => Ok(Self::Basic),
            "client_secret_post" => Ok(Self::Post),
            _ => Err(format!(
                "'{text}' is not supported: use client_secret_basic or client_secret_post"
            )),
        }
    }
}

pub(super) fn declarations() -> impl Iterator<Item = &'static Declaration> {
    ALL.iter().filter(|setting| setting.key.starts_with("oidc-"))
}

/// The properties of one provider.
#[derive(Default)]
struct Fields {
    /// By the key of their setting.
    values: BTreeMap<&'static str, Property>,
    parameters: Vec<(String, String)>,
}

impl Fields {
    /// Adds a value, or an item of a list. Camunda's manual also writes lists as `["a", "b"]`.
    fn add(&mut self, setting: &Declaration, mut property: Property) {
        let items = serde_json::from_str::<Vec<String>>(&property.value);
        if let Some(items) = items.ok().filter(|_| !setting.is_secret()) {
            property.value = items.join(",");
        }
        match self.values.get_mut(setting.key) {
            Some(list) => list.value = format!("{},{}", list.value, property.value),
            None => drop(self.values.insert(setting.key, property)),
        }
    }
}

/// Takes the known properties under a prefix, grouped by provider id.
fn take(resolver: &mut Resolver, prefix: &str) -> BTreeMap<String, Fields> {
    let mut providers = BTreeMap::<String, Fields>::new();
    let is_id = |id: &str| id.is_empty() == (prefix == MAIN_PREFIX);
    for (name, property) in resolver.properties.take(prefix) {
        let unindexed = name.trim_end_matches(|it: char| it.is_ascii_digit());
        let with_id = |setting: &'static Declaration| {
            Some((unindexed.strip_suffix(&canonical(setting.key.strip_prefix("oidc-")?))?, setting))
        };
        // The longest field wins: `additional-jwk-set-uris`, `prefer-username-claim`.
        let field = declarations().filter_map(with_id).min_by_key(|(id, _)| id.len());
        if property.value.is_empty() {
            continue;
        }
        if let Some((id, key)) = name.split_once(PARAMETERS).filter(|(id, _)| is_id(id)) {
            let parameter = (parameter_name(&property, key.len()), property.value);
            providers.entry(id.to_lowercase()).or_default().parameters.push(parameter);
        } else if let Some((id, setting)) = field.filter(|(id, _)| is_id(id)) {
            providers.entry(id.to_lowercase()).or_default().add(setting, property);
        } else {
            resolver.properties.0.insert(format!("{prefix}{name}"), property);
        }
    }
    providers
}

/// The key of a map entry as it was written: the end of the name that has `letters` letters and digits.
fn parameter_name(property: &Property, letters: usize) -> String {
    let name = property.origin.name.trim_end_matches(']');
    let mut starts = name.rmatch_indices(|it: char| it.is_ascii_alphanumeric());
    let start = starts.nth(letters.saturating_sub(1)).map_or(0, |(at, _)| at);
    match property.origin.source {
        Source::Environment => name[start..].to_lowercase(),
        _ => name[start..].to_owned(),
    }
}

pub(super) fn read(resolver: &mut Resolver) -> Vec<OidcProvider> {
    let mut main = take(resolver, MAIN_PREFIX).remove("").unwrap_or_default();
    for setting in declarations() {
        if let Some(Property { value, origin }) = main.values.remove(setting.key) {
            resolver.adopt(setting, &value, origin);
        }
    }
    let named = take(resolver, NAMED_PREFIX);
    let errors = resolver.report.errors.len();
    let sources: [&Declaration; 2] = [&OIDC_ISSUER_URI, &OIDC_JWK_SET_URI];
    let has_main = named.is_empty() || sources.iter().any(|it| resolver.origin(it).is_some());
    let main = has_main.then(|| (MAIN_ID.to_owned(), main, true));
    let all = main.into_iter().chain(named.into_iter().map(|(id, fields)| (id, fields, false)));
    let providers: Vec<OidcProvider> = all
        .map(|(id, fields, is_main)| Reader { resolver, fields, is_main }.provider(id))
        .collect();
    if resolver.report.errors.len() == errors && resolver.are_valid(&sources) {
        validate(resolver, &providers, has_main);
    }
    providers
}

fn validate(resolver: &mut Resolver, providers: &[OidcProvider], has_main: bool) {
    let (mut errors, mut warnings) = (Vec::new(), Vec::new());
    let mut ids = BTreeSet::new();
    for provider in providers {
        let about = |text: &str| format!("OIDC provider '{}' {text}", provider.id);
        let login = provider.login.as_ref();
        if !ids.insert(&provider.id) {
            errors.push(about("is configured twice: choose another id"));
        } else if provider.issuer.is_some() {
            // Discovery gives the rest.
        } else if provider.jwk_set_uri.is_none() || providers.len() > 1 {
            errors
                .push(about("needs an issuer: set --oidc-issuer-uri, or its property issuer-uri"));
        } else if login.is_some_and(|it| it.authorization_uri.is_none() || it.token_uri.is_none()) {
            errors.push(about(
                "needs --oidc-issuer-uri for logins, or --oidc-authorization-uri and --oidc-token-uri",
            ));
        } else if provider.additional_issuers.is_empty() {
            warnings
                .push(about("has no --oidc-issuer-uri, so the issuer of tokens is not checked"));
        }
        if provider.audiences.is_empty() {
            warnings.push(about(
                "has no --oidc-audiences, so its tokens for any other application are accepted too",
            ));
        }
        let keys = provider.jwk_set_uri.as_ref().or(provider.issuer.as_ref());
        if keys.into_iter().chain(&provider.additional_jwk_set_uris).any(HttpUrl::is_insecure) {
            warnings.push(about("is reached without TLS, so its keys can be forged on the way"));
        }
        if let Some(login) = login {
            // Without TLS to the issuer, its discovery document can name any endpoint.
            let endpoints = [&login.authorization_uri, &login.token_uri];
            let endpoints =
                endpoints.into_iter().filter_map(|it| it.as_ref().or(provider.issuer.as_ref()));
            if endpoints.chain(&login.end_session_uri).any(HttpUrl::is_insecure) {
                warnings.push(about(
                    "has a login endpoint without TLS, so passwords, tokens or the client secret can be read on \
                     the way; use https://",
                ));
            }
        }
        let mut earlier = providers.iter().filter(|it| ids.contains(&it.id));
        if let Some(other) = earlier.find(|it| it.shares_callback_with(provider)) {
            warnings.push(about(&format!(
                "shares its redirect URI with '{}', so logins fail at a provider that does not send 'iss' \
                 (RFC 9207); set its property redirect-uri to {{baseUrl}}/sso-callback/{}",
                other.id, provider.id
            )));
        }
        let shares_names = |other: &&OidcProvider| {
            other.issuer != provider.issuer
                && other.claims.name_prefix == provider.claims.name_prefix
        };
        if let Some(other) = providers.iter().filter(shares_names).find(|it| ids.contains(&it.id)) {
            warnings.push(about(&format!(
                "shares its usernames, client ids and groups with '{}'; set its property name-prefix to keep \
                 them apart",
                other.id
            )));
        }
    }
    if !has_main && resolver.origin(&OIDC_AUDIENCES).is_some() {
        resolver
            .reject(&[&OIDC_AUDIENCES], "applies to no provider: set audiences for each of them");
    }
    errors.into_iter().for_each(|error| resolver.reject(&[&AUTH], error));
    resolver.report.warnings.extend(warnings.into_iter().map(Problem::general));
}

/// Reads one provider: the main one from the settings, and any other from its properties.
struct Reader<'a> {
    resolver: &'a mut Resolver,
    fields: Fields,
    is_main: bool,
}

impl Reader<'_> {
    fn get<T: Value>(&mut self, setting: &Setting<T>) -> T {
        if let Some(Property { value, origin }) = self.fields.values.get(setting.key) {
            match T::parse(value) {
                Ok(value) => return value,
                Err(error) => self.resolver.report.errors.push(Problem::at(origin, error)),
            }
        }
        if self.is_main || INHERITED.contains(&setting.key) {
            return self.resolver.get(setting);
        }
        let default = setting.default.map_or_else(T::unset, |text| T::parse(text).ok());
        default.expect("a declaration has a valid default or is an Option")
    }

    fn provider(mut self, id: String) -> OidcProvider {
        OidcProvider {
            issuer: self.get(&OIDC_ISSUER_URI),
            additional_issuers: self.get(&OIDC_ADDITIONAL_ISSUERS).unwrap_or_default(),
            jwk_set_uri: self.get(&OIDC_JWK_SET_URI),
            additional_jwk_set_uris: self.get(&OIDC_ADDITIONAL_JWK_SET_URIS).unwrap_or_default(),
            audiences: self.get(&OIDC_AUDIENCES).unwrap_or_default(),
            clock_skew: self.get(&OIDC_CLOCK_SKEW).0,
            ca_file: self.get(&OIDC_CA_FILE),
            claims: ClaimMapping {
                username: self.get(&OIDC_USERNAME_CLAIM),
                client_id: self.get(&OIDC_CLIENT_ID_CLAIM),
                groups: self.get(&OIDC_GROUPS_CLAIM),
                prefers_username: self.get(&OIDC_PREFER_USERNAME_CLAIM),
                name_prefix: self.get(&OIDC_NAME_PREFIX).unwrap_or_default(),
                links_stored_users: self.get(&OIDC_LINK_STORED_USERS),
            },
            login: self.login(&id),
            id,
        }
    }

    fn login(&mut self, id: &str) -> Option<OidcLogin> {
        let client_id = self.get(&OIDC_CLIENT_ID)?;
        if self.get(&OIDC_GRANT_TYPE).eq_ignore_ascii_case("client_credentials") {
            return None;
        }
        let scopes = self.get(&OIDC_SCOPE).join(" ");
        let default_name = if self.is_main { "single sign-on" } else { id };
        Some(OidcLogin {
            name: self.get(&OIDC_CLIENT_NAME).unwrap_or_else(|| default_name.to_owned()),
            client_id,
            client_secret: self.client_secret().map(ClientSecret),
            posts_secret: self.get(&OIDC_CLIENT_AUTHENTICATION_METHOD)
                == ClientAuthentication::Post,
            redirect_uri: self.get(&OIDC_REDIRECT_URI),
            scopes: scopes.split_whitespace().map(str::to_owned).collect(),
            resources: self.get(&OIDC_RESOURCE).unwrap_or_default(),
            parameters: std::mem::take(&mut self.fields.parameters),
            id_token_algorithm: self.get(&OIDC_ID_TOKEN_ALGORITHM),
            authorization_uri: self.get(&OIDC_AUTHORIZATION_URI),
            token_uri: self.get(&OIDC_TOKEN_URI),
            end_session_uri: self.get(&OIDC_END_SESSION_ENDPOINT_URI),
            ends_provider_session: self.get(&OIDC_IDP_LOGOUT_ENABLED),
        })
    }

    fn client_secret(&mut self) -> Option<String> {
        let Some(file) = self.get(&OIDC_CLIENT_SECRET_FILE) else {
            return self.get(&OIDC_CLIENT_SECRET).map(|secret| secret.0);
        };
        let error = match variables::read_text(&file) {
            Ok(text) if !text.trim().is_empty() => return Some(text.trim().to_owned()),
            Ok(_) => format!("{} is empty; expected the OIDC client secret", file.display()),
            Err(failure) => failure.text(),
        };
        self.resolver.report.errors.push(Problem::general(error));
        None
    }
}
