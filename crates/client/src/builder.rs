//! Creates clients: address, TLS, credentials and default tenant.

use std::sync::Arc;

use crate::transport::Transport;
use crate::{Client, Credentials, Error, Options, Tls};

/// The settings of a [`Client`], from [`Client::builder`].
#[derive(Clone)]
#[must_use]
pub struct ClientBuilder {
    address: String,
    options: Options,
    tls: Option<Tls>,
    credentials: Option<Credentials>,
    tenant: Option<Arc<str>>,
}

impl std::fmt::Debug for ClientBuilder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ClientBuilder")
            .field("address", &skep_http::redact(&self.address))
            .field("options", &self.options)
            .field("tls", &self.tls)
            .field("credentials", &self.credentials)
            .field("tenant", &self.tenant)
            .finish()
    }
}

impl ClientBuilder {
    pub(crate) fn new(address: &str) -> Self {
        let (address, options) = (address.to_owned(), Options::default());
        Self { address, options, tls: None, credentials: None, tenant: None }
    }

    /// Timeouts and retries.
    pub fn with_options(self, options: Options) -> Self {
        Self { options, ..self }
    }

    /// Uses TLS with these settings. An `https://` or `grpcs://` address alone uses [`Tls::default`].
    pub fn with_tls(self, tls: Tls) -> Self {
        Self { tls: Some(tls), ..self }
    }

    /// Authenticates each call. This replaces [`Options::bearer_token`].
    pub fn with_credentials(self, credentials: Credentials) -> Self {
        Self { credentials: Some(credentials), ..self }
    }

    /// The tenant of every request and worker that names none.
    pub fn with_tenant(self, tenant_id: impl Into<String>) -> Self {
        Self { tenant: Some(tenant_id.into().into()), ..self }
    }

    /// Opens the connection.
    ///
    /// # Errors
    /// [`Invalid`](crate::ErrorKind::Invalid) for an unusable address, token or certificate file;
    /// [`Unavailable`](crate::ErrorKind::Unavailable) when the connection or the TLS handshake fails.
    pub async fn connect(self) -> Result<Client, Error> {
        let (transport, credentials) = self.parts()?;
        let channel = transport.connect().await?;
        Ok(Client::new(channel, transport, credentials, self.options, self.tenant))
    }

    /// Like [`ClientBuilder::connect`], but opens the connection at the first call.
    ///
    /// # Errors
    /// [`Invalid`](crate::ErrorKind::Invalid) for an unusable address, token or certificate file.
    pub fn connect_lazy(self) -> Result<Client, Error> {
        let (transport, credentials) = self.parts()?;
        Ok(Client::new(transport.connect_lazy(), transport, credentials, self.options, self.tenant))
    }

    fn parts(&self) -> Result<(Transport, Credentials), Error> {
        let credentials = match (&self.credentials, &self.options.bearer_token) {
            (Some(credentials), _) => credentials.clone(),
            (None, Some(token)) => Credentials::bearer(token)?,
            (None, None) => Credentials::default(),
        };
        Ok((Transport::new(&self.address, self.tls.clone(), &self.options)?, credentials))
    }
}
