//! Azure Blob Storage. `object_store` reads neither connection strings nor the Azure CLI's variable names.

use std::collections::BTreeMap;

use object_store::azure::{AzureConfigKey as Key, MicrosoftAzureBuilder};

use super::{base, endpoint};
use crate::config::StoreConfig;

pub(super) fn builder(config: &StoreConfig) -> Result<MicrosoftAzureBuilder, String> {
    let variables = &config.variables;
    let mut options: Vec<(Key, String)> = Vec::new();
    for (name, key) in [
        ("AZURE_STORAGE_ACCOUNT", Key::AccountName),
        ("AZURE_STORAGE_KEY", Key::AccessKey),
        ("IDENTITY_ENDPOINT", Key::MsiEndpoint),
    ] {
        options.extend(variables.get(name).map(|value| (key, value.to_owned())));
    }
    options.extend(
        variables.options::<Key>("AZURE_").into_iter().map(|(key, value)| (key, value.to_owned())),
    );
    if let Some(text) = variables.get("AZURE_STORAGE_CONNECTION_STRING") {
        options.extend(connection_string(text)?);
    }
    options.extend(config.endpoint.clone().map(|it| (Key::Endpoint, it)));
    let mut builder = MicrosoftAzureBuilder::new();
    for (key, value) in options {
        builder = builder.with_config(key, value);
    }
    let mut account = builder.get_config_value(&Key::AccountName);
    if let Some(server) = builder.get_config_value(&Key::Endpoint) {
        let url = endpoint(&server)?;
        // https://ACCOUNT.blob.core.windows.net, or http://HOST/ACCOUNT for an emulator.
        let names =
            [url.path().split('/').nth(1), url.domain().and_then(|it| it.split('.').next())];
        account = account
            .or_else(|| names.into_iter().flatten().find(|it| !it.is_empty()).map(str::to_owned));
        builder = builder.with_endpoint(base(&url).to_owned());
    }
    let account = account.ok_or(
        "the Azure storage account is unknown; set AZURE_STORAGE_ACCOUNT or AZURE_STORAGE_CONNECTION_STRING",
    )?;
    Ok(builder.with_account(account).with_container_name(&config.url.bucket))
}

fn connection_string(text: &str) -> Result<Vec<(Key, String)>, String> {
    let pairs = text.split(';').filter_map(|pair| pair.split_once('='));
    let fields: BTreeMap<_, _> =
        pairs.map(|(name, value)| (name.trim().to_ascii_lowercase(), value.trim())).collect();
    let field = |name: &str| fields.get(name).copied();
    let server = match (field("blobendpoint"), field("accountname")) {
        (Some(server), _) => server.to_owned(),
        (None, Some(account)) => {
            let scheme = field("defaultendpointsprotocol").unwrap_or("https");
            format!(
                "{scheme}://{account}.blob.{}",
                field("endpointsuffix").unwrap_or("core.windows.net")
            )
        }
        (None, None) => {
            return Err("the Azure connection string needs AccountName or BlobEndpoint".to_owned());
        }
    };
    let keys = [
        ("accountname", Key::AccountName),
        ("accountkey", Key::AccessKey),
        ("sharedaccesssignature", Key::SasKey),
    ];
    let given = keys.into_iter().filter_map(|(name, key)| Some((key, field(name)?.to_owned())));
    Ok(given.chain([(Key::Endpoint, server)]).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_string_gives_account_endpoint_and_credentials() {
        for (text, expected) in [
            ("AccountName=a;AccountKey=aw==", ["a", "https://a.blob.core.windows.net", "aw==", ""]),
            ("accountname=a;EndpointSuffix=cn.test;", ["a", "https://a.blob.cn.test", "", ""]),
            (
                "BlobEndpoint=https://a.blob.test/;SharedAccessSignature=sv=1&sig=x",
                ["a", "https://a.blob.test", "", "sv=1&sig=x"],
            ),
            (
                "BlobEndpoint=http://127.0.0.1:9/dev/;AccountKey=aw==",
                ["dev", "http://127.0.0.1:9/dev", "aw==", ""],
            ),
        ] {
            let builder =
                builder(&StoreConfig::of("az://c", &[("AZURE_STORAGE_CONNECTION_STRING", text)]))
                    .unwrap();
            let keys = [Key::AccountName, Key::Endpoint, Key::AccessKey, Key::SasKey];
            assert_eq!(
                keys.map(|key| builder.get_config_value(&key).unwrap_or_default()),
                expected
            );
        }
    }
}
