//! The connection options that every client command shares. `docs/operating/connecting.md` describes them.
//!
//! Settings come from flags, then from `SKEP_` variables, then from the variables of the official clients. The last
//! apply only to an address that they name themselves: a shell that is set up for another cluster is common.

mod flags;
mod management;
mod official;
mod rest;
mod settings;
mod source;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::{Arc, Once, OnceLock};
use std::time::Duration;

use clap::{ArgMatches, Args, Command, FromArgMatches};
use skep_client::{AccessProblem, Client, Credentials, Options};

use crate::address::{Address, TLS_PORT};
use crate::failure::Failure;
use crate::server::Server;
use crate::{duration, note};
pub use flags::HEADING as SECURITY_HEADING;
use flags::SecurityFlags;
pub use management::{FolderArgs, MANAGEMENT_DEFAULT, ManagementArgs};
pub use rest::RestArgs;
use settings::{Key, Settings};
pub use source::SourceConnectionArgs;

/// The default gRPC port of a gateway.
pub const GRPC_PORT_DEFAULT: u16 = 26_500;
const HOST_DEFAULT: &str = "127.0.0.1";
const REST_PORT_DEFAULT: u16 = 8080;

/// The `SKEP_` variables of clients, which a server in the same environment ignores.
pub fn variables() -> impl Iterator<Item = &'static str> {
    let of_source = source::VARIABLES.into_iter().map(|it| it.1);
    Key::ALL.iter().map(|key| key.variable()).chain(["SKEP_REST_ADDRESS"]).chain(of_source)
}

/// The options of every command that talks to a cluster.
#[derive(Clone, Args)]
#[command(next_help_heading = "Connection")]
pub struct ConnectionArgs {
    /// gRPC address of the gateway; grpcs:// or https:// selects TLS [env: SKEP_ADDRESS, ZEEBE_ADDRESS] [default: 127.0.0.1:26500]
    #[arg(long, global = true, value_name = "HOST:PORT")]
    address: Option<String>,

    /// Host of the gateway, instead of --address
    #[arg(long = "host", global = true, value_name = "HOST", conflicts_with = "address")]
    gateway_host: Option<String>,

    /// gRPC port of the gateway, instead of --address
    #[arg(long = "port", global = true, value_name = "PORT", conflicts_with = "address")]
    gateway_port: Option<u16>,

    /// Timeout of each request
    #[arg(long, global = true, alias = "requestTimeout", value_name = "DURATION", default_value = "20s",
        value_parser = duration::parse)]
    request_timeout: Duration,

    #[command(flatten)]
    security: SecurityFlags,

    #[arg(skip = Variables::of_process())]
    variables: Variables,

    /// The name in the server's certificate if no option gives one. It does not imply TLS.
    #[arg(skip)]
    default_server_name: Option<String>,

    /// Without and with the official variables. Clones share them, and so share one token.
    #[arg(skip)]
    credentials: Arc<[OnceLock<Credentials>; 2]>,
}

/// The environment. An empty variable counts as unset.
#[derive(Clone, Default)]
struct Variables(Arc<BTreeMap<String, String>>);

impl Variables {
    fn of_process() -> Self {
        let text = |it: OsString| it.to_string_lossy().into_owned();
        Self(Arc::new(std::env::vars_os().map(|(name, value)| (text(name), text(value))).collect()))
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }
}

impl std::fmt::Debug for ConnectionArgs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let address = skep_http::redact(&self.address());
        f.debug_struct("ConnectionArgs").field("address", &address).finish_non_exhaustive()
    }
}

impl ConnectionArgs {
    /// For a local cluster: no flag and no variable applies.
    pub fn anonymous() -> Self {
        Self {
            address: None,
            gateway_host: None,
            gateway_port: None,
            request_timeout: Options::default().request_timeout,
            security: SecurityFlags::default(),
            variables: Variables::default(),
            default_server_name: None,
            credentials: Arc::default(),
        }
    }

    /// Like [`ConnectionArgs::anonymous`], with this request timeout.
    pub fn without_security(&self) -> Self {
        Self { request_timeout: self.request_timeout, ..Self::anonymous() }
    }

    /// The address that the options and the environment give.
    pub fn address(&self) -> String {
        let official = || official::default_address(&self.variables, self.adopts_official());
        let address = self.own_address().or_else(official);
        address.unwrap_or_else(|| format!("{HOST_DEFAULT}:{GRPC_PORT_DEFAULT}"))
    }

    /// The address on the command line, if there is one.
    pub fn address_flag(&self) -> Option<String> {
        let flag = self.address.clone().filter(|address| !address.is_empty());
        let port = self.gateway_port.map(|it| it.to_string());
        flag.or_else(|| join(self.gateway_host.as_deref(), port.as_deref()))
    }

    fn own_address(&self) -> Option<String> {
        self.address_flag().or_else(|| self.variables.get("SKEP_ADDRESS").map(str::to_owned))
    }

    /// Whether an address was given for this command.
    pub fn is_given(&self) -> bool {
        self.own_address().is_some()
    }

    /// The same connection settings, to this address.
    pub fn to(&self, address: &str) -> Self {
        Self { address: Some(address.to_owned()), ..self.clone() }
    }

    /// The same settings for a tunnel, whose address is not the name in the server's certificate.
    pub fn with_default_server_name(&self, name: Option<String>) -> Self {
        Self { default_server_name: name, ..self.clone() }
    }

    /// These settings, with the address flags and the security flags of `other` instead where it has any.
    pub fn with_flags_of(&self, other: &Self) -> Self {
        let base = other.address_flag().map_or_else(|| self.clone(), |address| self.to(&address));
        if other.security.settings().is_empty() {
            return base;
        }
        Self { security: other.security.clone(), credentials: Arc::default(), ..base }
    }

    /// The timeouts of the client.
    pub fn options(&self) -> Options {
        Options { request_timeout: self.request_timeout, ..Options::default() }
    }

    /// The tenant of `--tenant` or `SKEP_TENANT`, by which lists are filtered.
    pub fn tenant(&self) -> Option<String> {
        self.own_settings().get(Key::Tenant).map(str::to_owned)
    }

    /// Opens the connection.
    pub async fn connect(&self) -> Result<Client, Failure> {
        self.connect_with(self.options()).await
    }

    /// Opens the connection with other timeouts.
    pub async fn connect_with(&self, options: Options) -> Result<Client, Failure> {
        Ok(self.gateway()?.client().with_options(options).connect().await?)
    }

    /// The gRPC port.
    pub fn gateway(&self) -> Result<Server, Failure> {
        let address = Address::parse(&self.address(), None).map_err(|failure| {
            Failure::guided(3, failure.message().to_owned(), "The gRPC port is usually 26500.")
        })?;
        self.server(address)
    }

    /// The REST API at this address, which may end in `/v2`.
    pub fn rest(&self, address: &str) -> Result<Server, Failure> {
        let mut address = Address::parse(address, Some(REST_PORT_DEFAULT))?;
        address.path = address.path.strip_suffix("/v2").unwrap_or(&address.path).to_owned();
        self.server(address)
    }

    /// The REST address from the official variables, unless they may describe another cluster than the gateway's.
    pub fn official_rest_address(&self) -> Option<String> {
        let gateway = Address::parse(&self.address(), None).ok()?;
        let is_theirs =
            self.adopts_official() || official::names(&self.variables, &gateway).is_some();
        // With credentials, a command for the local server would succeed on the other cluster.
        let official = official::settings(&self.variables);
        let is_other = official.has_credentials()
            || official.has(Key::ClientCert)
            || (self.is_given() && official::grpc_variable(&self.variables).is_some());
        let names: &[&str] = match (is_theirs, is_other) {
            (true, _) => &["ZEEBE_REST_ADDRESS", "CAMUNDA_REST_ADDRESS"],
            (false, false) => &["ZEEBE_REST_ADDRESS"],
            (false, true) => &[],
        };
        names.iter().find_map(|name| self.variables.get(name)).map(str::to_owned)
    }

    /// The management port at this address, or any other HTTP URL of the cluster.
    pub fn http(&self, address: &str) -> Result<Server, Failure> {
        self.server(Address::parse(address, None)?)
    }

    /// The management port of each node that the address resolves to.
    pub fn management(&self, address: &str) -> Result<Vec<Server>, Failure> {
        self.http(address)?.resolve()
    }

    fn server(&self, address: Address) -> Result<Server, Failure> {
        let named = official::names(&self.variables, &address);
        let is_official = named.is_some() || self.adopts_official();
        let own = self.own_settings();
        let official =
            if is_official { official::settings(&self.variables) } else { Settings::default() };
        self.security.check(&own, &address)?;
        let settings = own.clone().over(official.clone());
        let cache = &self.credentials[usize::from(is_official)];
        let credentials = match cache.get() {
            Some(credentials) => credentials.clone(),
            None => {
                let credentials = settings.credentials()?;
                cache.get_or_init(|| credentials).clone()
            }
        };
        let own_scheme =
            || Address::parse(&self.own_address()?, None).ok()?.is_tls.filter(|it| *it);
        // The official variables of a hosted cluster name port 443 and no scheme.
        let is_hosted = is_official && address.port == TLS_PORT && !credentials.is_none();
        let is_tls = (address.is_tls.or(own.switch(Key::Tls)?).or(own.implies_tls()))
            .or(named.and_then(|named| named.is_tls))
            .or_else(own_scheme)
            .or(official.switch(Key::Tls)?)
            .or(official.implies_tls())
            .unwrap_or(is_hosted);
        if !is_tls && !credentials.is_none() {
            warn_of_plaintext(&address);
        }
        let mut tls = is_tls.then(|| settings.tls()).transpose()?;
        if let Some(tls) = tls.as_mut().filter(|tls| tls.server_name.is_none()) {
            tls.server_name.clone_from(&self.default_server_name);
        }
        let tenant = settings.get(Key::Tenant).map(str::to_owned);
        Ok(Server { address, ip: None, tls, credentials, tenant })
    }

    fn own_settings(&self) -> Settings {
        self.security.settings().over(Settings::from_fn(|key| self.variables.get(key.variable())))
    }

    fn adopts_official(&self) -> bool {
        matches!(self.own_settings().switch(Key::CamundaEnv), Ok(Some(true)))
    }

    /// The environment that gives a child `skep` these settings: other users can read its arguments. Variables that do
    /// not apply are set to the empty string, so that the child does not inherit them.
    pub fn environment(&self) -> Vec<(&'static str, OsString)> {
        let own = self.own_settings();
        let value = |key: Key| match own.get(key) {
            // The child may have another working directory.
            Some(path) if key.is_path() => {
                std::path::absolute(path).map_or(path.into(), Into::into)
            }
            value => OsString::from(value.unwrap_or_default()),
        };
        let mut environment: Vec<_> =
            Key::ALL.iter().map(|key| (key.variable(), value(*key))).collect();
        environment.extend(self.own_address().map(|it| ("SKEP_ADDRESS", it.into())));
        environment
            .extend(self.variables.get("ZEEBE_ADDRESS").map(|it| ("ZEEBE_ADDRESS", it.into())));
        environment
    }

    /// Fails if a flag could be mistaken for a setting of the server that the command starts.
    pub fn reject_client_flags(&self) -> Result<(), Failure> {
        let flags =
            [(self.gateway_host.is_some(), "--host"), (self.gateway_port.is_some(), "--port")];
        let flag = flags.into_iter().find_map(|(is_given, flag)| is_given.then_some(flag));
        let Some(flag) = flag.or_else(|| self.security.first_new_flag()) else { return Ok(()) };
        Err(Failure::Usage(format!(
            "{flag} is an option of clients, and does not configure a server"
        )))
    }

    /// Adds to the remedy that official variables are set but did not apply, if that may be the cause.
    pub fn explain(&self, failure: Failure) -> Failure {
        let address = self.address();
        let is_named = Address::parse(&address, None)
            .is_ok_and(|address| official::names(&self.variables, &address).is_some());
        let hint = if self.adopts_official() {
            None
        } else if failure.is(AccessProblem::Unauthenticated)
            && !self.own_settings().has_credentials()
        {
            official::credentials_variable(&self.variables).map(|name| {
                format!("{name} applies only if it is complete and a CAMUNDA_ or ZEEBE_ variable names the address")
            })
        } else if failure.is_about(&format!("cannot connect to {address}"))
            && !self.is_given()
            && !is_named
        {
            official::grpc_variable(&self.variables)
                .map(|name| format!("{name} is not used by default"))
        } else {
            None
        };
        let Some(hint) = hint else { return failure };
        let advice = format!("{} {hint}; --camunda-env applies these variables.", failure.advice());
        Failure::guided(failure.exit_code(), failure.message().to_owned(), &advice)
    }
}

/// `host:port` if either is given.
fn join(host: Option<&str>, port: Option<&str>) -> Option<String> {
    host.or(port)?;
    let port = port.map_or_else(|| GRPC_PORT_DEFAULT.to_string(), str::to_owned);
    let host = host.unwrap_or(HOST_DEFAULT);
    let is_ipv6 = host.parse::<std::net::Ipv6Addr>().is_ok();
    Some(if is_ipv6 { format!("[{host}]:{port}") } else { format!("{host}:{port}") })
}

fn warn_of_plaintext(address: &Address) {
    static WARNING: Once = Once::new();
    if !address.is_loopback() {
        let Address { host, port, .. } = address;
        WARNING.call_once(|| {
            note!("warning: credentials are sent to {host}:{port} without TLS; use grpcs:// or https://");
        });
    }
}

/// The global [`ConnectionArgs`], as a flattened field of a subcommand's arguments. It declares no flag itself.
#[derive(Clone, Debug)]
pub struct GlobalConnection(Box<ConnectionArgs>);

impl std::ops::Deref for GlobalConnection {
    type Target = ConnectionArgs;

    fn deref(&self) -> &ConnectionArgs {
        &self.0
    }
}

impl FromArgMatches for GlobalConnection {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        ConnectionArgs::from_arg_matches(matches).map(|connection| Self(Box::new(connection)))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.update_from_arg_matches(matches)
    }
}

impl Args for GlobalConnection {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}
