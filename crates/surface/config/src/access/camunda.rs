//! Zeebe, Camunda and Spring Boot properties about authentication, authorizations and tenants.
//!
//! Camunda 8.8 protects its API by default, so a deployment may configure nothing but its first user. Any such property
//! therefore turns authentication on, unless `unprotected-api` is true.

use super::Auth;
use crate::properties::Property;
use crate::report::Problem;
use crate::resolver::Resolver;
use crate::settings::{AUTH, AUTHORIZATIONS, MULTI_TENANCY};
use crate::values::Value;

const SECURITY: &str = "CAMUNDASECURITY";
const METHOD: &str = "CAMUNDASECURITYAUTHENTICATIONMETHOD";
const UNPROTECTED: &str = "CAMUNDASECURITYAUTHENTICATIONUNPROTECTEDAPI";
const AUTHORIZES: &str = "CAMUNDASECURITYAUTHORIZATIONSENABLED";
const CHECKS_TENANTS: &str = "CAMUNDASECURITYMULTITENANCYCHECKSENABLED";
const PROFILES: &str = "SPRINGPROFILESACTIVE";

/// The Spring profile of Camunda's own authentication. Other `auth` profiles need Camunda's Management Identity.
const AUTH_PROFILE: &str = "consolidated-auth";

/// Prefixes of properties that only make sense for a protected API.
const OF_PROTECTED_API: [&str; 5] = [
    "CAMUNDASECURITYINITIALIZATION",
    "CAMUNDASECURITYAUTHENTICATIONOIDC",
    "CAMUNDASECURITYAUTHENTICATIONPROVIDERS",
    AUTHORIZES,
    CHECKS_TENANTS,
];

/// Prefixes under `camunda.security` that restrict nothing, or that other modules check.
const HARMLESS: [&str; 5] = [
    "INITIALIZATION",
    "TRANSPORTLAYERSECURITY",
    // Cross-site requests are always rejected.
    "CSRF",
    // Memberships are always current.
    "AUTHENTICATIONAUTHENTICATIONREFRESHINTERVAL",
    "MULTITENANCYAPIENABLED",
];

/// Prefixes under `camunda.security` that only harden a protected API.
const HARDENING: [&str; 2] = ["HTTPHEADERS", "IDVALIDATIONPATTERN"];

/// Parts of the names of OIDC properties that restrict nothing. Assertions only serve `private_key_jwt`.
const HARMLESS_OIDC: [&str; 4] = ["USERINFOENABLED", "USERINFOURI", "REGISTRATIONID", "ASSERTION"];

/// Prefixes of Java classes that check requests.
const INTERCEPTORS: [&str; 6] = [
    "ZEEBEBROKERGATEWAYINTERCEPTORS",
    "ZEEBEBROKERGATEWAYFILTERS",
    "ZEEBEGATEWAYINTERCEPTORS",
    "ZEEBEGATEWAYFILTERS",
    "CAMUNDAAPIGRPCINTERCEPTORS",
    "CAMUNDAAPIRESTFILTERS",
];

const USE_OIDC: &str = "set --auth oidc and --oidc-issuer-uri instead, and remove this setting";

pub(super) fn is_off(value: &str) -> bool {
    let is_word = ["", "none", "disabled"].iter().any(|off| value.eq_ignore_ascii_case(off));
    is_word || bool::parse(value) == Ok(false)
}

/// Sets `--auth`, `--authorizations` and `--multi-tenancy` from the properties, unless they are set.
pub(super) fn adopt(resolver: &mut Resolver) {
    let implied = resolver.properties.iter().find(|(name, property)| implies_auth(name, property));
    let implied = implied.map(|(_, property)| property.origin.clone());
    let mut take = |name: &str| resolver.properties.0.remove(name);
    let (method, unprotected, authorizes) = (take(METHOD), take(UNPROTECTED), take(AUTHORIZES));
    let method = method.filter(|it| !it.value.is_empty());
    let unprotected = unprotected.filter(|it| !it.value.is_empty());
    let is_open = unprotected.as_ref().is_some_and(|it| bool::parse(&it.value) == Ok(true));

    // Only `unprotected-api` or Skep's own setting switch off what another property asks for.
    let asks = unprotected.as_ref().map(|it| it.origin.clone()).or(implied);
    match (method, asks) {
        (_, Some(origin)) if is_open => resolver.adopt(&AUTH, "none", origin),
        (Some(method), asks) if asks.is_none() || !is_off(&method.value) => {
            resolver.adopt(&AUTH, &method.value, method.origin);
        }
        (_, Some(origin)) => resolver.adopt(&AUTH, "basic", origin),
        (_, None) => {}
    }
    if let Some(Property { value, origin }) = unprotected
        && let Err(error) = bool::parse(&value)
    {
        resolver.report.errors.push(Problem::at(&origin, error));
    }

    let switch = |value: &str| if is_off(value) { "false".to_owned() } else { value.to_owned() };
    if let Some(Property { value, origin }) = authorizes.filter(|it| !it.value.is_empty()) {
        resolver.adopt(&AUTHORIZATIONS, &switch(&value), origin);
    }
    let tenancy = resolver.properties.0.extract_if(.., |name, _| is_about_tenants(name));
    let mut tenancy: Vec<Property> = tenancy.map(|(_, property)| property).collect();
    // If the old and the new name disagree, the check is made.
    tenancy.sort_by_key(|property| is_off(&property.value));
    for Property { value, origin } in tenancy {
        resolver.adopt(&MULTI_TENANCY, &switch(&value), origin);
    }
}

fn implies_auth(name: &str, property: &Property) -> bool {
    let is_profile = name == PROFILES && property.value.to_lowercase().contains(AUTH_PROFILE);
    is_profile
        || (OF_PROTECTED_API.iter().any(|prefix| name.starts_with(prefix))
            && !is_off(&property.value))
}

fn is_about_tenants(name: &str) -> bool {
    let is_of_server =
        ["ZEEBEBROKERGATEWAY", "ZEEBEGATEWAY", "CAMUNDA"].iter().any(|it| name.starts_with(it));
    name == CHECKS_TENANTS || (is_of_server && name.ends_with("MULTITENANCYENABLED"))
}

/// The error for a property that nothing has read, if it asks for protection that Skep does not give.
pub(crate) fn unsupported(name: &str, property: &Property, resolver: &Resolver) -> Option<String> {
    if is_off(&property.value) {
        return None;
    }
    let has_prefix = |name: &str, prefixes: &[&str]| prefixes.iter().any(|it| name.starts_with(it));
    if has_prefix(name, &INTERCEPTORS) {
        return Some(format!(
            "asks for an interceptor or filter, which may check credentials, but Skep runs no Java classes; if it \
             checks tokens, {USE_OIDC}"
        ));
    }
    let identity =
        || format!("asks for authentication by Camunda's Management Identity; {USE_OIDC}");
    if has_prefix(name, &["ZEEBEBROKERGATEWAY", "ZEEBEGATEWAY"])
        && name.ends_with("AUTHENTICATIONMODE")
    {
        return Some(identity());
    }
    let auth = resolver.get(&AUTH);
    if auth == Auth::None && resolver.origin(&AUTH).is_some() {
        // The API is unprotected on purpose.
        return None;
    }
    if name == PROFILES {
        return property
            .value
            .to_lowercase()
            .replace(AUTH_PROFILE, "")
            .contains("auth")
            .then(identity);
    }
    if name.starts_with("SPRINGSECURITYOAUTH2RESOURCESERVER") {
        return Some(format!("asks for authentication by Spring Security; {USE_OIDC}"));
    }
    let name = name.strip_prefix(SECURITY)?;
    let is_oidc = has_prefix(name, &["AUTHENTICATIONOIDC", "AUTHENTICATIONPROVIDERSOIDC"]);
    let is_harmless = has_prefix(name, &HARMLESS)
        || (auth == Auth::None && has_prefix(name, &HARDENING))
        || (is_oidc && (auth != Auth::Oidc || HARMLESS_OIDC.iter().any(|it| name.contains(it))));
    let error = "may ask for protection that Skep does not have, so it is not ignored; correct its name or remove it";
    (!is_harmless).then(|| error.to_owned())
}
