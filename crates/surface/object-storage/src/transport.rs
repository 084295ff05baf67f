//! The HTTP transport of the providers' clients, with the TLS and proxy policies of `skep-http`.

use std::time::Duration;

use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use skep_http::tls::{Roots, Tls};
use skep_http::{Options, Proxies};

use crate::config::StoreConfig;

/// The credential services of instances and containers. A proxy would get its own credentials from them.
const METADATA_HOSTS: &str = "169.254.0.0/16,fd00:ec2::/32,metadata.google.internal";

pub(crate) fn tls(config: &StoreConfig) -> Tls {
    let bundle = || config.variables.get("AWS_CA_BUNDLE").map(Into::into);
    let roots = config.ca_file.clone().or_else(bundle).map_or(Roots::System, Roots::SystemAndFile);
    Tls { roots, ..Tls::default() }
}

/// One connection pool.
#[derive(Clone)]
pub(crate) struct Transport {
    client: HttpClient,
    proxies: Proxies,
}

impl Transport {
    pub(crate) fn new(config: &StoreConfig, timeout: Duration) -> Result<Self, String> {
        let tls = tls(config);
        if let Roots::SystemAndFile(file) = &tls.roots {
            Roots::File(file.clone()).load()?;
        }
        let variables = &config.variables;
        let proxies = Proxies::from_variables(|name| match name {
            "no_proxy" => {
                let own = variables.first(&["no_proxy", "NO_PROXY"]).unwrap_or_default();
                Some(format!("{METADATA_HOSTS},{own}"))
            }
            _ => variables.get(name).map(str::to_owned),
        });
        let options = Options { tls, proxies: proxies.clone(), ..Options::default() };
        // The connect timeout is the shorter one, so that the error names the right cause.
        let client = options
            .reqwest_builder()
            .connect_timeout(config.timeout / 2)
            .read_timeout(timeout)
            .build();
        let client = client.map_err(|error| format!("cannot create the HTTP client: {error}"))?;
        Ok(Self { client: HttpClient::new(client), proxies })
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait::async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let url = request.uri().to_string().parse::<url::Url>();
        let url = url.map_err(|error| HttpError::new(HttpErrorKind::Unknown, error))?;
        // reqwest would connect directly if the proxy's URL is invalid.
        self.proxies.select(&url).map_err(|error| HttpError::new(HttpErrorKind::Unknown, error))?;
        self.client.execute(request).await
    }
}

impl std::fmt::Debug for Transport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Transport").finish_non_exhaustive()
    }
}
