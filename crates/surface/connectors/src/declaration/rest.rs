//! The REST connector, and the authentication that others share with it.

use super::{Declaration, Group, Setting, choice, expression, flag, group, prose, text};

const CLIENT: &str = "oauth-client-credentials-flow";
const REFRESH: &str = "oauth-refresh-token";
const OAUTH: &[&str] = &[CLIENT, REFRESH];

#[rustfmt::skip]
pub(super) const AUTHENTICATION: &[Setting] = &[
    choice("type", "Type", &["noAuth", "basic", "bearer", "apiKey", CLIENT, REFRESH]),
    text("username", "Username").required().when("type", &["basic"]),
    text("password", "Password").when("type", &["basic"]),
    text("token", "Token").required().when("type", &["bearer"]),
    choice("apiKeyLocation", "Location", &["headers", "query"]).when("type", &["apiKey"]),
    text("name", "Name of the key").required().when("type", &["apiKey"]),
    text("value", "Key").required().when("type", &["apiKey"]),
    text("oauthTokenEndpoint", "Token endpoint").required().when("type", OAUTH),
    text("clientId", "Client ID").required().when("type", OAUTH),
    text("clientSecret", "Client secret").when("type", OAUTH),
    text("refreshToken", "Refresh token").required().when("type", &[REFRESH]),
    text("scopes", "Scopes").when("type", OAUTH),
    text("audience", "Audience").when("type", OAUTH),
    choice("clientAuthentication", "Client authentication", &["", "basicAuthHeader", "credentialsBody"]).when("type", OAUTH),
];

#[rustfmt::skip]
pub(crate) const TLS: Group = group("TLS", "clientTls.", &[
    prose("clientCertificate", "Client certificate, PEM"),
    prose("clientPrivateKey", "Client private key, PEM"),
    prose("trustedCertificate", "Trusted certificate, PEM"),
]);

#[rustfmt::skip]
pub(crate) const RETURN_FORMAT: Group = group("Response", "documentReturnFormat.", &[
    choice("choice", "Format of the body", &["", "JSON", "TEXT", "DOCUMENT"]),
    text("encoding", "Charset").when("choice", &["TEXT"]),
]);

#[rustfmt::skip]
pub(crate) const SETTINGS: Declaration = &[
    group("Request", "", &[
        choice("method", "Method", &["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"]),
        text("url", "URL").required(),
        expression("headers", "Headers"),
        expression("queryParameters", "Query parameters"),
        prose("body", "Body").when("method", &["POST", "PUT", "PATCH", "DELETE"]),
    ]),
    group("Authentication", "authentication.", AUTHENTICATION),
    group("Authentication", "", &[expression("authenticationConfiguration", "Reusable credential")]),
    RETURN_FORMAT,
    group("Response", "", &[flag("storeResponse", "Store as a document").when("documentReturnFormat.choice", &[""])]),
    group("Options", "", &[
        text("connectionTimeoutInSeconds", "Connection timeout in seconds"),
        text("readTimeoutInSeconds", "Read timeout in seconds"),
        flag("followRedirects", "Follow redirects"),
        flag("ignoreNullValues", "Ignore null values"),
        flag("skipEncoding", "Skip URL encoding"),
    ]),
    TLS,
];
