//! A name within a tenant: the only way to look up something by a name that users choose.

use super::key::{KeyBytes, TableKey};

/// Begins the bytes of a name outside the default tenant. No UTF-8 text begins with it, and it sorts last.
const OTHER_TENANT: u8 = 0xff;

skep_protocol::messages! {
    /// A process id, message name or similar, and the tenant that it belongs to.
    ///
    /// In the default tenant its bytes are those of the name alone, as a key and as a value. Data from before
    /// multi-tenancy is therefore the default tenant's.
    #[derive(Eq, PartialOrd, Ord)]
    pub(crate) struct TenantName {
        // First, because the fields sort as the key bytes do.
        tenant_id: String = 2,
        name: String = 1,
    }
}

impl TenantName {
    /// The tenant is as records have it: empty for the default one.
    pub(crate) fn new(tenant_id: &str, name: &str) -> Self {
        Self { tenant_id: tenant_id.to_owned(), name: name.to_owned() }
    }

    pub(crate) fn tenant_id(&self) -> &str {
        &self.tenant_id
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }
}

impl TableKey for TenantName {
    fn smallest() -> Self {
        Self::default()
    }

    fn encode(&self, out: &mut KeyBytes) {
        if !self.tenant_id.is_empty() {
            out.push(OTHER_TENANT);
            self.tenant_id.encode(out);
        }
        self.name.encode(out);
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        let tenant_id = match bytes.strip_prefix(&[OTHER_TENANT]) {
            Some(rest) => {
                *bytes = rest;
                String::decode(bytes)?
            }
            None => String::new(),
        };
        Some(Self { tenant_id, name: String::decode(bytes)? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Texts that could be mistaken for a separator, a marker or one another's prefix.
    const TEXTS: [&str; 12] = [
        "",
        "\0",
        "\0\0",
        "a",
        "a\0",
        "a\0\0b",
        "ab",
        "b",
        "a:b",
        "\u{ff}",
        "\u{ff}a",
        "\u{10ffff}",
    ];

    #[test]
    fn the_default_tenant_has_the_bytes_of_the_name_alone() {
        for text in TEXTS.map(str::to_owned) {
            let name = TenantName::new("", &text);
            assert_eq!(name.bytes(), TableKey::bytes(&text));
            assert_eq!(prost::Message::encode_to_vec(&name), prost::Message::encode_to_vec(&text));
        }
    }

    #[test]
    fn keys_read_back_and_sort_as_their_bytes() {
        let mut keys = Vec::new();
        for tenant in TEXTS {
            for name in TEXTS {
                keys.extend(TEXTS.map(|rest| (TenantName::new(tenant, name), rest.to_owned())));
            }
        }
        keys.sort();
        // Strictly: no two keys collide, and a range scan stays within one tenant and name.
        assert!(keys.is_sorted_by(|one, other| one.bytes() < other.bytes()));
        for key in keys {
            assert_eq!(TableKey::decode(&mut key.bytes().as_slice()), Some(key));
        }
    }
}
