//! Starts access control's identity data: the gateway's replica, the configured rows, and the first administrator.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use skep_broker_api::Protection;
use skep_config::{CommonConfig, IdentityConfig, ServerConfig};
use skep_documents::Documents;
use skep_env::blocking;
use skep_gateway::identity::{ADMIN_USERNAME, IdentityOptions, Password};
use skep_gateway::{DocumentSettings, Gateway, GatewayError};
use skep_node::RunningNode;
use skep_terminal::failure::Failure;
use skep_terminal::variables;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::limits::IDENTITY_RETRY_PAUSE;

/// The file in the data folder that holds a generated password.
const PASSWORD_FILE: &str = "admin-password";

/// If the data folder has a file of this name at the start, the administrator gets a new password.
const RESET_FILE: &str = "reset-admin-password";

/// `Some` once identity data is initialized, with the file that holds a generated password.
pub(crate) type Initialized = watch::Receiver<Option<Option<PathBuf>>>;

/// The identity settings of this node.
pub(crate) struct Identity {
    config: IdentityConfig,
    options: IdentityOptions,
    /// Only a broker creates the first administrator.
    administrator: Option<Administrator>,
    /// `Some` on a test server, whose purge resets identity data, and empties this store if there is one.
    reset: Option<Option<Documents>>,
}

struct Administrator {
    password: Option<Password>,
    /// The data folder; `None` if the data is in memory.
    folder: Option<PathBuf>,
    /// Stands in for it until the server stops.
    temporary: Option<tempfile::TempDir>,
}

impl Identity {
    pub(crate) fn of_gateway(config: &CommonConfig) -> Self {
        let providers = &config.access.authentication.providers;
        let options = IdentityOptions {
            max_age: config.identity.max_age,
            has_identity_provider: !providers.is_empty(),
            excludes_stored_users: providers.iter().any(|it| !it.claims.links_stored_users),
            excludes_clients: !config.access.authentication.accepts_certificates
                && providers.iter().all(|it| it.claims.client_id.is_none()),
            excludes_token_groups: providers.iter().all(|it| it.claims.groups.is_none()),
        };
        Self { config: config.identity.clone(), options, administrator: None, reset: None }
    }

    pub(crate) fn of_broker(config: &ServerConfig, documents: Option<&DocumentSettings>) -> Self {
        let folder = (!config.in_memory).then(|| config.data_dir.clone());
        let administrator =
            Administrator { password: config.admin_password.clone(), folder, temporary: None };
        let is_in_memory = config.in_memory && config.common.documents.location.is_none();
        let store = documents.filter(|_| is_in_memory).map(|it| it.store.clone());
        let reset = (config.virtual_time && config.cluster.is_none()).then_some(store);
        Self { administrator: Some(administrator), reset, ..Self::of_gateway(&config.common) }
    }

    /// Starts the background tasks. A gateway that does not authenticate writes no record.
    pub(crate) async fn start(
        mut self,
        gateway: &Gateway,
        node: &RunningNode,
    ) -> Result<(Vec<JoinHandle<()>>, Initialized), Failure> {
        let (report, initialized) = watch::channel(None);
        if !gateway.policy().authenticates {
            if self.administrator.as_ref().is_some_and(|it| it.password.is_some()) {
                let error = "an administrator's password is set, but authentication is off: turn it on with --auth, or \
                             remove --admin-password-file and SKEP_ADMIN_PASSWORD";
                return Err(Failure::Usage(error.to_owned()));
            }
            if self.config.initialization.rows().next().is_some() {
                tracing::warn!(
                    "camunda.security.initialization is ignored while authentication is off"
                );
            }
            self.prepare_reset(gateway).await;
            report.send_replace(Some(None));
            let (gateway, node) = (gateway.clone(), node.clone());
            let checking = skep_env::task::spawn(async move {
                if gateway.has_generated_administrator().await
                    && let Err(error) = node.record_protection(Protection::Authentication)
                {
                    tracing::error!(%error, "retrying");
                }
                if gateway.policy().refusal(node.protection()).is_none() {
                    gateway.warn_of_unused_identity().await;
                }
            });
            return Ok((vec![checking], initialized));
        }
        if !self.config.problems.is_empty() {
            let problems: Vec<_> = self.config.problems.iter().map(ToString::to_string).collect();
            return Err(Failure::Usage(problems.join("\n")));
        }
        let (following, gateway) = (gateway.follow_identity(self.options), gateway.clone());
        let initializing = async move {
            let file = loop {
                match self.initialize(&gateway).await {
                    Ok(file) => break file,
                    Err(error) => {
                        tracing::error!(%error, "cannot initialize identity data; retrying")
                    }
                }
                tokio::time::sleep(IDENTITY_RETRY_PAUSE).await;
            };
            self.prepare_reset(&gateway).await;
            gateway.finish_initialization();
            report.send_replace(Some(file));
            // The task owns the temporary folder until the server stops.
            std::future::pending::<()>().await;
        };
        Ok((
            vec![skep_env::task::spawn(following), skep_env::task::spawn(initializing)],
            initialized,
        ))
    }

    /// Runs before the first request, so that no test's data counts as initial.
    async fn prepare_reset(&mut self, gateway: &Gateway) {
        if let Some(documents) = self.reset.take()
            && let Err(error) = gateway.reset_on_purge(documents).await
        {
            tracing::warn!(%error, "a purge will keep identity data and documents");
        }
    }

    async fn initialize(&mut self, gateway: &Gateway) -> Result<Option<PathBuf>, String> {
        let data =
            gateway.without_unknown_members(&self.config.initialization).await.map_err(message)?;
        let initialized = gateway.initialize_identity(&data).await;
        let has_administrator = initialized.map_err(message)?;
        match &mut self.administrator {
            // A stored user could not log in.
            _ if self.options.has_identity_provider => {
                if !has_administrator {
                    tracing::warn!(
                        "nobody has the role admin: name a user or client of the identity provider in \
                         CAMUNDA_SECURITY_INITIALIZATION_DEFAULTROLES_ADMIN_USERS or _CLIENTS"
                    );
                }
                Ok(None)
            }
            Some(administrator) => administrator.ensure(gateway, has_administrator).await,
            None => Ok(None),
        }
    }
}

impl Administrator {
    /// Creates the administrator if necessary. Returns the password file if it holds the current password.
    async fn ensure(&mut self, gateway: &Gateway, exists: bool) -> Result<Option<PathBuf>, String> {
        let folder = match (&self.folder, &self.temporary) {
            (Some(folder), _) => folder.clone(),
            (None, Some(temporary)) => temporary.path().to_owned(),
            (None, None) => {
                let made = tempfile::Builder::new().prefix("skep-").tempdir();
                let made =
                    made.map_err(|error| format!("cannot create a temporary folder: {error}"))?;
                self.temporary.insert(made).path().to_owned()
            }
        };
        let (file, reset) = (folder.join(PASSWORD_FILE), folder.join(RESET_FILE));
        let failed = |error: io::Error| format!("cannot write to {}: {error}", folder.display());
        let is_reset = reset.exists();
        if is_reset || !exists {
            // The file is written first, and reused after a crash: the log must never have a password that nobody has.
            let password = match self.password.clone().or_else(|| read(&file).filter(|_| !is_reset))
            {
                Some(password) => password,
                None => {
                    let password = Password::generate().map_err(message)?;
                    blocking(|| write_private(&folder, &file, &password)).map_err(failed)?;
                    password
                }
            };
            gateway.create_administrator(&password, is_reset).await.map_err(message)?;
        }
        if is_reset {
            blocking(|| fs::remove_file(&reset)).map_err(failed)?;
            tracing::warn!(user = ADMIN_USERNAME, "reset the administrator's password and role");
        }
        let Some(password) = read(&file) else { return Ok(None) };
        if !gateway.is_administrator_password(&password).await.map_err(message)? {
            // Another broker was first, or the password has been changed.
            return blocking(|| fs::remove_file(&file)).map(|()| None).map_err(failed);
        }
        let file = std::path::absolute(&file).unwrap_or(file);
        tracing::warn!(
            user = ADMIN_USERNAME,
            file = %file.display(),
            "the administrator has a generated password, which is in this file"
        );
        Ok(Some(file))
    }
}

fn message(error: GatewayError) -> String {
    error.message
}

fn read(file: &Path) -> Option<Password> {
    Password::new(variables::read_text(file).ok()?.trim().to_owned()).ok()
}

/// Durably writes a file that only its owner can read.
fn write_private(folder: &Path, file: &Path, password: &Password) -> io::Result<()> {
    if file.exists() {
        fs::remove_file(file)?;
    }
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut written = options.write(true).create_new(true).open(file)?;
    written.write_all(format!("{}\n", password.expose()).as_bytes())?;
    written.sync_all()?;
    skep_env::Disk::sync_dir(&skep_env::OsDisk, folder)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_broker_api::Environment;
    use skep_gateway::{AccessPolicy, Address};
    use skep_node::BrokerConfig;

    use super::*;

    async fn cluster() -> RunningNode {
        RunningNode::start(BrokerConfig::default(), Environment::system()).await.unwrap()
    }

    /// Starts the identity part of a broker with this data folder, and returns its gateway and password file.
    async fn start(
        node: &RunningNode,
        folder: &Path,
        environment: &[(&str, &str)],
    ) -> (Gateway, Option<PathBuf>) {
        let environment = environment.iter().map(|it| (it.0.to_owned(), it.1.to_owned()));
        let config = ServerConfig::resolve(&Default::default(), &environment.collect(), None);
        let config = ServerConfig { data_dir: folder.to_owned(), ..config.unwrap() };
        let policy = AccessPolicy { authenticates: true, ..AccessPolicy::default() };
        let address = Address { host: "127.0.0.1".to_owned(), port: 0 };
        let (backend, clock) = (Arc::new(node.clone()), Arc::new(skep_env::SystemClock));
        let gateway = Gateway::with_policy(backend, clock, address, policy);
        let identity = Identity::of_broker(&config, None);
        let (_, mut initialized) = identity.start(&gateway, node).await.unwrap();
        let file = initialized.wait_for(Option::is_some).await.unwrap().clone();
        (gateway, file.unwrap())
    }

    fn files(folder: &Path) -> usize {
        fs::read_dir(folder).unwrap().count()
    }

    #[tokio::test]
    async fn one_broker_keeps_the_generated_password_and_any_can_reset_it() {
        let node = cluster().await;
        let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let [one, other] = [folders[0].path(), folders[1].path()];
        let ((gateway, first), (_, second)) =
            tokio::join!(start(&node, one, &[]), start(&node, other, &[]));
        assert_eq!(files(one) + files(other), 1);
        let (winner, loser) = if first.is_some() { (one, other) } else { (other, one) };
        let file = first.xor(second).unwrap();
        #[cfg(unix)]
        assert_eq!(std::os::unix::fs::MetadataExt::mode(&file.metadata().unwrap()) & 0o777, 0o600);
        let old = read(&file).unwrap();
        assert_eq!(start(&node, winner, &[]).await.1, Some(file));
        assert!(gateway.is_administrator_password(&old).await.unwrap());

        fs::write(loser.join(RESET_FILE), "").unwrap();
        let new = read(&start(&node, loser, &[]).await.1.unwrap()).unwrap();
        assert!(new != old && gateway.is_administrator_password(&new).await.unwrap());
        assert_eq!(start(&node, winner, &[]).await.1, None);
        assert_eq!((files(winner), files(loser)), (0, 1));
    }

    #[tokio::test]
    async fn a_node_without_authentication_warns_of_stored_users() {
        let (node, folder) = (cluster().await, tempfile::tempdir().unwrap());
        let address = Address { host: "127.0.0.1".to_owned(), port: 0 };
        let (backend, clock) = (Arc::new(node.clone()), Arc::new(skep_env::SystemClock));
        let open = Gateway::with_policy(backend, clock, address, AccessPolicy::default());
        assert!(!open.warn_of_unused_identity().await);
        assert!(!open.has_generated_administrator().await);
        start(&node, folder.path(), &[]).await;
        assert!(open.warn_of_unused_identity().await);
        assert!(open.has_generated_administrator().await);
    }

    #[tokio::test]
    async fn a_configured_password_or_administrator_needs_no_file() {
        let folder = tempfile::tempdir().unwrap();
        let password = Password::new("s3cret".to_owned()).unwrap();
        let own = ("SKEP_ADMIN_PASSWORD", password.expose());
        let other = ("CAMUNDA_SECURITY_INITIALIZATION_DEFAULTROLES_ADMIN_CLIENTS_0", "operator");
        for (environment, is_created) in [(&[own][..], true), (&[own, other], false)] {
            let (gateway, file) = start(&cluster().await, folder.path(), environment).await;
            assert_eq!((file, files(folder.path())), (None, 0));
            assert_eq!(gateway.is_administrator_password(&password).await.unwrap(), is_created);
        }
    }
}
