//! The settings of authentication.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use jsonwebtoken::{Algorithm, AlgorithmFamily};
use serde_json::Value;
use serde_json_path::JsonPath;
use url::{Host, Url};

/// The path to which a provider redirects the browser after a login.
pub const CALLBACK_PATH: &str = "/sso-callback";

/// How a protected gateway identifies callers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuthenticationSettings {
    /// The OIDC providers. Without any, the gateway checks the passwords of stored users.
    pub providers: Vec<OidcProvider>,
    /// Whether a verified TLS client certificate identifies a client.
    pub accepts_certificates: bool,
    /// The URL of the REST port as browsers see it, if a proxy is in between.
    pub public_url: Option<HttpUrl>,
    /// A session ends after this time without a request.
    pub session_idle_timeout: Duration,
    /// A session ends this long after its login.
    pub session_max_age: Duration,
}

impl Default for AuthenticationSettings {
    fn default() -> Self {
        Self {
            providers: Vec::new(),
            accepts_certificates: false,
            public_url: None,
            session_idle_timeout: Duration::from_secs(30 * 60),
            session_max_age: Duration::from_secs(12 * 60 * 60),
        }
    }
}

impl AuthenticationSettings {
    /// Whether browsers use HTTPS, even if a proxy terminates it.
    pub(crate) fn is_https(&self) -> bool {
        let logins = self.providers.iter().filter_map(|provider| provider.login.as_ref());
        let mut urls = (self.public_url.iter().map(HttpUrl::as_str))
            .chain(logins.map(|login| login.redirect_uri.text.as_str()));
        urls.any(|url| url.starts_with("https://"))
    }
}

/// An OpenID Connect provider. It needs an issuer or a key set URI.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OidcProvider {
    /// Its name in URLs and in the log.
    pub id: String,
    /// The expected `iss` claim, and the base of the discovery document.
    pub issuer: Option<HttpUrl>,
    /// Other accepted values of `iss`.
    pub additional_issuers: Vec<String>,
    /// Overrides the discovered `jwks_uri`.
    pub jwk_set_uri: Option<HttpUrl>,
    /// Further key sets.
    pub additional_jwk_set_uris: Vec<HttpUrl>,
    /// An access token needs one of these in `aud`. If empty, `aud` is not checked.
    pub audiences: Vec<String>,
    /// Tolerance for `exp` and `nbf`.
    pub clock_skew: Duration,
    /// The CA certificates of its HTTPS endpoints, instead of the system's.
    pub ca_file: Option<PathBuf>,
    /// How claims become a principal.
    pub claims: ClaimMapping,
    /// Console login, if the provider offers it.
    pub login: Option<OidcLogin>,
}

impl OidcProvider {
    /// Whether the logins of two issuers return to the same path, so that only `iss` tells them apart.
    #[must_use]
    pub fn shares_callback_with(&self, other: &Self) -> bool {
        let logins = self.login.as_ref().zip(other.login.as_ref());
        self.issuer != other.issuer
            && logins.is_some_and(|(own, other)| own.redirect_uri.name == other.redirect_uri.name)
    }
}

/// The claims that identify a caller.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClaimMapping {
    /// Names a user.
    pub username: Claim,
    /// Names a client.
    pub client_id: Option<Claim>,
    /// Lists the groups. Without it, stored memberships count.
    pub groups: Option<Claim>,
    /// Whether a token with both names is a user's.
    pub prefers_username: bool,
    /// Prepended to usernames, client ids and groups, to keep providers apart.
    pub name_prefix: String,
    /// Whether a token may have the name, and thus the rights, of a stored user.
    pub links_stored_users: bool,
}

/// Skep's registration as a client of a provider, for the authorization code flow.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OidcLogin {
    /// The label on the login page.
    pub name: String,
    /// The OAuth client id.
    pub client_id: String,
    /// `None` for a public client.
    pub client_secret: Option<ClientSecret>,
    /// Sends the secret as `client_secret_post` instead of `client_secret_basic`.
    pub posts_secret: bool,
    /// The registered redirect URI.
    pub redirect_uri: RedirectUri,
    /// Requested scopes; `openid` is always among them.
    pub scopes: Vec<String>,
    /// Resource indicators (RFC 8707).
    pub resources: Vec<String>,
    /// Further parameters of the authorization request.
    pub parameters: Vec<(String, String)>,
    /// The only accepted algorithm of ID tokens.
    pub id_token_algorithm: Option<SignatureAlgorithm>,
    /// Overrides the discovered `authorization_endpoint`.
    pub authorization_uri: Option<HttpUrl>,
    /// Overrides the discovered `token_endpoint`.
    pub token_uri: Option<HttpUrl>,
    /// Overrides the discovered `end_session_endpoint`.
    pub end_session_uri: Option<HttpUrl>,
    /// Whether a logout also ends the session at the provider.
    pub ends_provider_session: bool,
}

/// An OAuth client secret. `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct ClientSecret(pub String);

impl fmt::Debug for ClientSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClientSecret")
    }
}

/// An `http` or `https` URL without credentials. It keeps its spelling, because issuers are compared as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpUrl {
    text: String,
    url: Url,
}

impl HttpUrl {
    /// The URL as it was written.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Whether requests to it leave this machine without TLS.
    #[must_use]
    pub fn is_insecure(&self) -> bool {
        let is_loopback = match self.url.host() {
            Some(Host::Ipv4(address)) => address.is_loopback(),
            Some(Host::Ipv6(address)) => address.is_loopback(),
            host => host == Some(Host::Domain("localhost")),
        };
        self.url.scheme() == "http" && !is_loopback
    }

    /// The host name or address.
    #[must_use]
    pub fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default()
    }

    /// The path, without a trailing slash.
    #[must_use]
    pub fn path(&self) -> &str {
        self.url.path().trim_end_matches('/')
    }

    pub(crate) fn url(&self) -> &Url {
        &self.url
    }
}

impl FromStr for HttpUrl {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let url = Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
        let url = url.ok_or("expected a URL that starts with https:// or http://")?;
        if !url.username().is_empty() || url.password().is_some() || url.fragment().is_some() {
            return Err("expected a URL without credentials and without a fragment".to_owned());
        }
        Ok(Self { text: text.to_owned(), url })
    }
}

/// The URL of [`CALLBACK_PATH`], or of a name below it. `{baseUrl}` stands for the URL of the REST port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedirectUri {
    text: String,
    /// The path segment after [`CALLBACK_PATH`].
    pub(super) name: Option<String>,
}

impl RedirectUri {
    pub(crate) fn resolve(&self, base_url: &str) -> String {
        self.text.replace("{baseUrl}", base_url)
    }
}

impl Default for RedirectUri {
    fn default() -> Self {
        Self { text: format!("{{baseUrl}}{CALLBACK_PATH}"), name: None }
    }
}

impl FromStr for RedirectUri {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let uri = Self { text: text.trim().to_owned(), name: None };
        let url = uri.resolve("http://localhost").parse::<HttpUrl>()?.url;
        if url.path().ends_with(CALLBACK_PATH) {
            return Ok(uri);
        }
        let name = url.path().rsplit_once(&format!("{CALLBACK_PATH}/")).map(|(_, name)| name);
        let is_name = |it: &&str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_alphanumeric());
        let name = name.filter(is_name).ok_or_else(|| {
            format!(
                "expected a URL whose path ends with {CALLBACK_PATH}, or with {CALLBACK_PATH}/NAME of letters and \
                 digits"
            )
        })?;
        Ok(Self { name: Some(name.to_owned()), ..uri })
    }
}

/// An asymmetric JWS algorithm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SignatureAlgorithm(pub(super) Algorithm);

impl SignatureAlgorithm {
    pub(super) const NAMES: &str =
        "RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384 or EdDSA";
}

impl FromStr for SignatureAlgorithm {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let algorithm = text.parse::<Algorithm>().ok();
        let algorithm = algorithm.filter(|it| it.family() != AlgorithmFamily::Hmac);
        algorithm.map(Self).ok_or_else(|| format!("expected {}", Self::NAMES))
    }
}

/// A claim's name, or a JSONPath (RFC 9535) if it starts with `$`. The default is `sub`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    pub(super) name: String,
    path: Option<JsonPath>,
}

impl Claim {
    /// The values that it selects, without nulls.
    pub(super) fn select<'a>(&self, claims: &'a Value) -> Vec<&'a Value> {
        let mut values = match &self.path {
            Some(path) => path.query(claims).all(),
            None => claims.get(&self.name).into_iter().collect(),
        };
        values.retain(|value| !value.is_null());
        values
    }
}

impl Default for Claim {
    fn default() -> Self {
        Self { name: "sub".to_owned(), path: None }
    }
}

impl FromStr for Claim {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let name = text.trim();
        if name.is_empty() {
            return Err("expected the name of a claim, or a JSONPath".to_owned());
        }
        let path = name.starts_with('$').then(|| JsonPath::parse(name)).transpose();
        let hint = crate::service::identity::CLAIM_PATH_HINT;
        let path = path.map_err(|error| format!("'{name}' is not a JSONPath: {error}. {hint}"))?;
        Ok(Self { name: name.to_owned(), path })
    }
}
