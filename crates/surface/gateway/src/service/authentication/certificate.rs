//! TLS client certificates. The listener has verified the chain; this module reads the name and the expiry.

use std::net::IpAddr;
use std::sync::Arc;

use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

use super::digest::sha256;
use super::{Attempt, Authenticator, Method, Rejection, check_name};
use crate::error::Result;
use crate::service::access::Principal;

impl Authenticator {
    /// The client that a verified, DER-encoded certificate names.
    pub(crate) fn check_certificate(&self, der: &[u8], address: IpAddr) -> Result<Arc<Principal>> {
        let (digest, now_ms) = (sha256(der), self.now_ms());
        if let Some(client) = self.0.certificates.get(&digest, now_ms) {
            return Ok(client);
        }
        let attempt = Attempt { method: Method::Certificate, address: Some(address) };
        let client = client(der).map_err(|rejection| self.fail(None, attempt, rejection))?;
        // A connection can outlive the certificate of its handshake.
        if !client.is_valid_at(now_ms) {
            let message = "The client certificate has expired: reconnect with a valid one";
            let rejection = Rejection::new("expired-certificate", message);
            return Err(self.fail(Some(&client), attempt, rejection));
        }
        self.succeed(&client, attempt);
        Ok(self.0.certificates.insert(digest, client))
    }
}

fn client(der: &[u8]) -> Result<Principal, Rejection> {
    let nameless = || {
        let message = "Expected a client certificate with a common name, or with a DNS name, URI or email address as \
                       subject alternative name";
        Rejection::new("nameless-certificate", message)
    };
    let (_, certificate) = X509Certificate::from_der(der).map_err(|_| nameless())?;
    let name = match certificate.subject().iter_common_name().next() {
        Some(common_name) => common_name.as_str().ok(),
        None => alternative_name(&certificate),
    };
    let name = name.ok_or_else(nameless)?;
    check_name(name)?;
    Ok(Principal {
        id: name.to_owned(),
        is_client: true,
        expires_ms: Some(certificate.validity().not_after.timestamp().saturating_mul(1000)),
        ..Principal::default()
    })
}

fn alternative_name<'a>(certificate: &X509Certificate<'a>) -> Option<&'a str> {
    let names = certificate.subject_alternative_name().ok()??;
    names.value.general_names.iter().find_map(|name| match name {
        GeneralName::DNSName(name) | GeneralName::URI(name) | GeneralName::RFC822Name(name) => {
            Some(*name)
        }
        _ => None,
    })
}
