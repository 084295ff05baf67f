use std::time::Duration;

use skep_gateway::authentication::{ClientSecret, OidcProvider};

use super::*;
use crate::{CommonConfig, GatewaySettings, ServerConfig};

/// Resolves environment variables, written as `NAME=VALUE ...` with `~` for `CAMUNDA_SECURITY_`, and a file.
fn resolve_with(variables: &str, text: &str) -> Result<CommonConfig, String> {
    let variables = variables.replace('~', "CAMUNDA_SECURITY_");
    let pairs = variables.split_whitespace().filter_map(|pair| pair.split_once('='));
    let environment = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    let config = ServerConfig::resolve(&Default::default(), &environment, Some(file.path()));
    config.map(|config| config.common).map_err(|failure| failure.text())
}

fn resolve(variables: &str) -> Result<CommonConfig, String> {
    resolve_with(variables, "")
}

fn warnings(config: &CommonConfig) -> String {
    config.warnings.iter().map(|it| format!("{it}\n")).collect()
}

#[test]
fn the_policy_follows_from_either_set_of_names() {
    let open = "~AUTHENTICATION_UNPROTECTEDAPI=true";
    let (none, protected, tenants) = ([false; 3], [true, true, false], [true; 3]);
    for (variables, expected) in [
        ("", none),
        ("SKEP_AUTH=basic", protected),
        ("SKEP_AUTH=basic SKEP_AUTHORIZATIONS=false", [true, false, false]),
        ("SKEP_AUTH=basic SKEP_MULTI_TENANCY=true", tenants),
        ("SKEP_AUTH=basic ZEEBE_BROKER_GATEWAY_MULTITENANCY_ENABLED=true", tenants),
        (&format!("SKEP_AUTH=basic {open}"), protected),
        ("~AUTHENTICATION_METHOD=BASIC", protected),
        ("~AUTHENTICATION_METHOD=basic ~AUTHORIZATIONS_ENABLED=false", [true, false, false]),
        ("~AUTHENTICATION_UNPROTECTED_API=false", protected),
        ("~INITIALIZATION_USERS_0_USERNAME=ada ~INITIALIZATION_USERS_0_PASSWORD=a-word", protected),
        ("~AUTHENTICATION_OIDC_ISSUERURI=https://id.example", protected),
        ("~AUTHORIZATIONS_ENABLED=true", protected),
        ("~MULTITENANCY_CHECKSENABLED=true CAMUNDA_OPERATE_MULTITENANCY_ENABLED=false", tenants),
        ("SPRING_PROFILES_ACTIVE=broker,consolidated-auth", protected),
        // These started without authentication in the last release.
        ("SKEP_AUTH=off", none),
        ("~AUTHENTICATION_METHOD=none", none),
        ("~AUTHORIZATIONS_ENABLED=false", none),
        ("~HTTPHEADERS_HSTS_ENABLED=true ~CSRF_ENABLED=true", none),
        ("ZEEBE_GATEWAY_MULTITENANCY_ENABLED=disabled", none),
        (&format!("{open} ~AUTHENTICATION_METHOD=oidc ~AUTHENTICATION_OIDC_ISSUERURI=x"), none),
        (&format!("{open} ~INITIALIZATION_USERS_0_USERNAME=demo ~SOMETHING_NEW=true"), none),
        (&format!("{open} SPRING_PROFILES_ACTIVE=identity-auth"), none),
    ] {
        let config = resolve(variables).unwrap_or_else(|error| panic!("{variables}: {error}"));
        let AccessPolicy { authenticates, authorizes, has_tenants, .. } = config.access.policy;
        assert_eq!([authenticates, authorizes, has_tenants], expected, "{variables}");
    }
    assert_eq!(resolve("").unwrap().access.authentication, AuthenticationSettings::default());
}

#[test]
fn a_standalone_gateway_ignores_the_password_of_the_administrator() {
    for name in ["SKEP_ADMIN_PASSWORD", "SKEP_ADMIN_PASSWORD_FILE"] {
        let pairs = [("SKEP_BROKERS", "a:1"), ("SKEP_AUTH", "basic"), (name, "hush")];
        let environment = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        GatewaySettings::resolve(&Default::default(), &environment, None).unwrap();
    }
}

#[test]
fn a_standalone_gateway_has_the_same_settings() {
    let pairs = [("SKEP_BROKERS", "a:1"), ("SKEP_AUTH", "basic"), ("SKEP_OPEN_METRICS", "true")];
    let environment = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let settings = GatewaySettings::resolve(&Default::default(), &environment, None).unwrap();
    assert!(settings.common.access.policy.authorizes);
    assert!(settings.common.access.policy.has_open_metrics);
}

#[test]
fn protection_that_cannot_be_given_refuses_the_start() {
    let oidc = "SKEP_AUTH=oidc SKEP_OIDC_ISSUER_URI=https://id.example";
    for (variables, expected) in [
        ("SKEP_AUTHORIZATIONS=true", "--auth basic"),
        ("SKEP_CERTIFICATE_AUTH=true", "--auth basic"),
        ("SKEP_AUTH=basic SKEP_CERTIFICATE_AUTH=true", "--tls-client-ca"),
        (
            "SKEP_AUTH=basic SKEP_CERTIFICATE_AUTH=true SKEP_TLS_CERT=a SKEP_TLS_KEY=b",
            "--tls-client-ca",
        ),
        ("ZEEBE_BROKER_GATEWAY_MULTITENANCY_ENABLED=true", "MULTITENANCY_ENABLED: --multi-tenancy"),
        ("~AUTHENTICATION_UNPROTECTEDAPI=true ~AUTHORIZATIONS_ENABLED=true", "--auth basic"),
        ("~AUTHENTICATION_UNPROTECTEDAPI=perhaps", "neither true nor false"),
        ("~AUTHENTICATION_METHOD=ldap", "none, basic or oidc"),
        ("SKEP_AUTH=ada:hush", "none, basic or oidc"),
        ("~AUTHENTICATION_METHOD=oidc", "--oidc-issuer-uri"),
        ("~AUTHENTICATION_METHDO=basic", "METHDO: may ask for protection"),
        ("SKEP_AUTH=basic ~HTTPHEADERS_HSTS_ENABLED=true", "may ask for protection"),
        ("SKEP_OIDC_ISSUER_URI=https://id.example", "needs --auth oidc"),
        ("ZEEBE_BROKER_GATEWAY_INTERCEPTORS_0_CLASSNAME=org.example.Check", "interceptor"),
        ("ZEEBE_BROKER_GATEWAY_SECURITY_AUTHENTICATION_MODE=identity", "Management Identity"),
        ("SPRING_PROFILES_ACTIVE=broker,identity-auth", "Management Identity"),
        ("SPRING_SECURITY_OAUTH2_RESOURCESERVER_JWT_ISSUERURI=https://a", "Spring Security"),
        ("SKEP_AUTH=oidc SKEP_OIDC_ISSUER_URI=https://ada:hush@id.example", "not a valid URL"),
        ("SKEP_AUTH=basic SKEP_SESSION_MAX_AGE=0s", "more than 0s"),
        (&format!("{oidc} ~AUTHENTICATION_OIDC_ORGANIZATIONID=7"), "may ask for protection"),
        (&format!("{oidc} ~AUTHENTICATION_OIDC_IDTOKENALGORITHM=HS256"), "RS256"),
        (&format!("{oidc} SKEP_OIDC_GROUPS_CLAIM=$.a["), "JSONPath"),
        (&format!("{oidc} SKEP_OIDC_REDIRECT_URI=https://skep.example/"), "/sso-callback"),
        (&format!("{oidc} SKEP_OIDC_REDIRECT_URI=https://a.example/sso-callback/a/b"), "NAME"),
        (
            &format!("{oidc} SKEP_OIDC_CLIENT_ID=a SKEP_OIDC_CLIENT_SECRET_FILE=/nowhere"),
            "/nowhere",
        ),
        (&format!("{oidc} ~AUTHENTICATION_PROVIDERS_OIDC_B_CLIENTID=b"), "'b' needs an issuer"),
        (
            &format!("{oidc} ~AUTHENTICATION_OIDC_CLIENTAUTHENTICATIONMETHOD=private_key_jwt"),
            "client_secret_basic",
        ),
    ] {
        let error = resolve(variables).err().unwrap_or_else(|| panic!("{variables} starts"));
        assert!(error.contains(expected) && !error.contains("hush"), "{variables}: {error}");
    }
}

#[test]
fn a_provider_is_read_from_camundas_variables() {
    let variables = r#"METHOD=oidc OIDC_ISSUER_URI=https://id.example/realms/a OIDC_CLIENTID=skep
        OIDC_CLIENTSECRET=hush OIDC_AUDIENCES_0=skep OIDC_AUDIENCES_1=zeebe OIDC_SCOPE=["openid","email"]
        OIDC_CLOCKSKEW=PT1M30S OIDC_USERNAMECLAIM=$.org.name OIDC_PREFERUSERNAMECLAIM=true OIDC_USERINFOENABLED=true
        OIDC_AUTHORIZEREQUESTCONFIGURATION_ADDITIONALPARAMETERS_ACR_VALUES=mfa"#;
    let variables: String =
        variables.split_whitespace().map(|it| format!("~AUTHENTICATION_{it} ")).collect();
    let config = resolve(&variables).unwrap();
    assert!(!format!("{config:?}").contains("hush"));
    assert!(config.warnings.len() == 1 && warnings(&config).contains("USERINFOENABLED"));
    let [provider] = &config.access.authentication.providers[..] else { panic!("one provider") };
    assert_eq!(provider.audiences, ["skep", "zeebe"]);
    assert_eq!(provider.clock_skew, Duration::from_secs(90));
    assert_eq!(provider.claims.username, "$.org.name".parse().unwrap());
    assert!(provider.claims.prefers_username);
    let login = provider.login.as_ref().unwrap();
    assert_eq!(login.client_secret, Some(ClientSecret("hush".to_owned())));
    assert_eq!(login.scopes, ["openid", "email"]);
    assert_eq!(login.parameters, [("acr_values".to_owned(), "mfa".to_owned())]);
}

#[test]
fn named_providers_inherit_the_claims_and_risks_are_named() {
    let text = "
camunda.security.authentication:
  method: oidc
  oidc: {groups-claim: roles, clock-skew: 5S, issuer-uri: '${UNSET:}'}
  providers.oidc:
    staff: {issuer-uri: 'https://a.example', audiences: [skep], client-id: skep, client-name: Staff}
    partner-2:
      issuer-uri: http://b.example
      additional-jwk-set-uris: ['https://b.example/keys']
      groups-claim: teams
      client-id: skep
      grant-type: client_credentials
";
    let config = resolve_with("", text).unwrap();
    let [partner, staff]: &[OidcProvider; 2] =
        config.access.authentication.providers[..].try_into().unwrap();
    assert_eq!([&partner.id, &staff.id], ["partner2", "staff"]);
    assert_eq!(staff.claims.groups, "roles".parse().ok());
    assert_eq!(partner.claims.groups, "teams".parse().ok());
    assert_eq!((partner.clock_skew.as_secs(), partner.additional_jwk_set_uris.len()), (5, 1));
    assert_eq!((staff.login.as_ref().unwrap().name.as_str(), &partner.login), ("Staff", &None));
    for risk in
        ["'partner2' has no --oidc-audiences", "'partner2' is reached without", "name-prefix"]
    {
        assert!(warnings(&config).contains(risk), "{}", warnings(&config));
    }
    let apart = resolve_with("", &format!("{text}      name-prefix: partner.\n")).unwrap();
    assert!(!warnings(&apart).contains("name-prefix"));
}

#[test]
fn only_an_explicit_setting_lowers_the_protection() {
    for (variables, is_explicit) in [
        ("", false),
        ("SKEP_AUTH=", false),
        ("~AUTHORIZATIONS_ENABLED=false SKEP_MULTI_TENANCY=false", false),
        ("SKEP_AUTH=basic", false),
        ("SKEP_AUTH=none", true),
        ("~AUTHENTICATION_UNPROTECTEDAPI=true", true),
        ("SKEP_AUTH=basic SKEP_MULTI_TENANCY=false", true),
    ] {
        let policy = resolve(variables).unwrap().access.policy;
        let refusal = policy.refusal(skep_broker_api::Protection::MultiTenancy);
        assert_eq!(refusal.is_none(), is_explicit, "{variables}");
    }
}

#[test]
fn a_client_ca_on_one_port_is_enough_for_certificate_authentication() {
    let variables = "SKEP_AUTH=basic SKEP_CERTIFICATE_AUTH=true SKEP_TLS_CERT=a SKEP_TLS_KEY=b \
                     SKEP_GRPC_TLS_CLIENT_CA=c";
    assert!(resolve(variables).unwrap().access.authentication.accepts_certificates);
}

#[test]
fn login_endpoints_without_tls_and_shared_redirect_uris_are_named() {
    let main = "SKEP_AUTH=oidc SKEP_OIDC_AUDIENCES=a SKEP_OIDC_CLIENT_ID=a SKEP_OIDC_ISSUER_URI=";
    let other = "ISSUERURI=https://b.example AUDIENCES=b CLIENTID=b NAMEPREFIX=b".split(' ');
    let other: String = other.map(|it| format!(" ~AUTHENTICATION_PROVIDERS_OIDC_B_{it}")).collect();
    let own_uri = "~AUTHENTICATION_PROVIDERS_OIDC_B_REDIRECTURI={baseUrl}/sso-callback/b";
    for (more, expected) in [
        ("https://a.example SKEP_OIDC_TOKEN_URI=http://a.example/token", "login endpoint"),
        ("http://a.example SKEP_OIDC_JWK_SET_URI=https://a.example/keys", "login endpoint"),
        ("https://a.example SKEP_OIDC_TOKEN_URI=http://localhost/token", ""),
        (&format!("https://a.example {other}"), "{baseUrl}/sso-callback/b"),
        (&format!("https://a.example {other} {own_uri}"), ""),
    ] {
        let warnings = warnings(&resolve(&format!("{main}{more}")).unwrap());
        assert_eq!(
            warnings.lines().count(),
            usize::from(!expected.is_empty()),
            "{more}: {warnings}"
        );
        assert!(warnings.contains(expected), "{more}: {warnings}");
    }
}
