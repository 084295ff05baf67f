//! The cluster's secret store. The connectors have another, which workers cannot read.

use skep_secrets::Secrets;

use crate::resolver::Resolver;
use crate::settings::{ALL, CONNECTORS_SECRETS_DIR, SECRETS_DIR, SECRETS_ENV_PREFIX};

/// The secrets in the environment, and the folder.
pub(crate) fn read(resolver: &mut Resolver) -> Secrets {
    let prefix = resolver.get(&SECRETS_ENV_PREFIX);
    let mut own = ALL.iter().map(|it| it.variable());
    if !prefix.ends_with('_') {
        let advice = "the prefix has to end with an underscore, such as SECRET_";
        resolver.reject(&[&SECRETS_ENV_PREFIX], advice);
    } else if let Some(variable) = own.find(|it| it.starts_with(&prefix)) {
        let advice = format!("workers could read {variable}; choose a prefix that no setting has");
        resolver.reject(&[&SECRETS_ENV_PREFIX], advice);
    }
    let folder = resolver.get(&SECRETS_DIR);
    if let Some(Err(error)) = folder.as_ref().map(std::fs::read_dir) {
        resolver.reject(&[&SECRETS_DIR], format_args!("cannot read the folder: {error}"));
    }
    let [cluster, connectors] = [folder.clone(), resolver.get(&CONNECTORS_SECRETS_DIR)]
        .map(|it| it.and_then(|path| path.canonicalize().ok()));
    if cluster.is_some() && connectors.is_some_and(|it| it.parent() == cluster.as_deref()) {
        resolver.reject(
            &[&SECRETS_DIR, &CONNECTORS_SECRETS_DIR],
            "a tenant with the name of the connectors' folder could read it; move it out of --secrets-dir",
        );
    }
    resolver.secrets.clone().with_folder(folder)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ServerConfig;
    use crate::tests::{environment, file};

    fn store(variables: &[(&str, &str)], settings: &str) -> Result<Secrets, String> {
        let file = file(&format!("log-level: info\n{settings}"));
        ServerConfig::resolve(&Default::default(), &environment(variables), Some(file.path()))
            .map(|it| it.common.secrets)
            .map_err(|failure| failure.text())
    }

    fn names(variables: &[(&str, &str)], settings: &str) -> Vec<String> {
        Vec::from_iter(store(variables, settings).unwrap().names("<default>").unwrap())
    }

    #[test]
    fn the_secrets_of_connectors_are_shared_only_on_request() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("FILE"), "value").unwrap();
        let path = folder.path().to_str().unwrap();
        let released = [
            ("SKEP_CONNECTORS", "true"),
            ("SKEP_CONNECTORS_SECRETS_DIR", path),
            ("SECRET_OLD", "value"),
        ];
        assert!(names(&released, "").is_empty());
        assert_eq!(names(&released, "secrets-env-prefix: SECRET_"), ["OLD"]);
        for key in ["secrets-dir", "camunda.secrets.stores.file.default.path"] {
            assert_eq!(names(&released, &format!("{key}: '{path}'")), ["FILE"]);
        }
    }

    #[test]
    fn a_secret_is_not_mistaken_for_a_security_setting() {
        assert_eq!(names(&[("SKEP_SECRET_DB_PASSWORD", "value")], ""), ["DB_PASSWORD"]);
    }

    #[test]
    fn settings_that_would_expose_other_credentials_are_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let (outer, inner) = (folder.path(), folder.path().join("connectors"));
        std::fs::create_dir(&inner).unwrap();
        let nested = format!(
            "secrets-dir: '{}'\nconnectors-secrets-dir: '{}'",
            outer.display(),
            inner.display()
        );
        for (settings, cause) in [
            ("secrets-env-prefix: S", "end with an underscore"),
            ("secrets-env-prefix: SKEP_", "workers could read SKEP_"),
            ("secrets-dir: /no/such/folder", "cannot read the folder"),
            (nested.as_str(), "move it out of --secrets-dir"),
        ] {
            let text = store(&[], settings).unwrap_err();
            assert!(text.contains(cause), "{text}");
        }
    }
}
