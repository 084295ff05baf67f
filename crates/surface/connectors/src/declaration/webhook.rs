//! The webhook. It reads its properties by name, so the tests of the templates check these against it.

use super::{Declaration, choice, expression, flag, group, text};

const HMAC: &str = "shouldValidateHmac";

#[rustfmt::skip]
pub(super) const SETTINGS: Declaration = &[
    group("Webhook", "inbound.", &[
        text("context", "Path below /inbound/").required(),
        choice("method", "Method", &["ANY", "GET", "POST", "PUT", "PATCH", "DELETE"]),
    ]),
    group("Signature", "inbound.", &[
        choice(HMAC, "HMAC", &["disabled", "enabled"]),
        text("hmacSecret", "Secret").required().when(HMAC, &["enabled"]),
        text("hmacHeader", "Header").required().when(HMAC, &["enabled"]),
        choice("hmacAlgorithm", "Algorithm", &["sha_256", "sha_1", "sha_512"]).when(HMAC, &["enabled"]),
        text("hmacScopes", "Scopes, such as BODY,TIMESTAMP").when(HMAC, &["enabled"]),
        text("hmacTimestampHeader", "Timestamp header").when(HMAC, &["enabled"]),
        text("hmacTolerance", "Tolerance, such as PT5M").when(HMAC, &["enabled"]),
    ]),
    group("Credentials", "inbound.auth.", &[
        choice("type", "Type", &["NONE", "BASIC", "APIKEY", "JWT"]),
        text("username", "Username").required().when("type", &["BASIC"]),
        text("password", "Password").required().when("type", &["BASIC"]),
        text("apiKey", "API key").required().when("type", &["APIKEY"]),
        expression("apiKeyLocator", "Its place").required().or("=request.headers.authorization").when("type", &["APIKEY"]),
        text("jwt.jwkUrl", "JWKS URL").required().when("type", &["JWT"]),
        text("jwt.issuer", "Issuer").when("type", &["JWT"]),
        text("jwt.audience", "Audience").when("type", &["JWT"]),
        text("jwt.requiredPermissions", "Required permissions").when("type", &["JWT"]),
        expression("jwt.permissionsExpression", "Permissions of the token").when("type", &["JWT"]),
    ]),
    group("Response", "", &[
        flag("synchronousResponse", "Await the result"),
        expression("inbound.responseExpression", "Response"),
        expression("inbound.verificationExpression", "Response to a challenge"),
    ]),
];
