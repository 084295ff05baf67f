//! The output helpers of `skep-terminal` under one path, and the tenant column of tables.

use serde_json::Value;

pub(crate) use skep_terminal::output::Format;
pub(crate) use skep_terminal::print::{note, print_line, printable};
pub(crate) use skep_terminal::table::{rows_as_cut_table, rows_as_table};

/// An optional field of a response as text.
pub(crate) fn or_empty(field: Option<impl ToString>) -> String {
    field.map(|it| it.to_string()).unwrap_or_default()
}

/// The columns, with `tenant` as the second one if an item's `tenantId` is not the default tenant.
pub(crate) fn with_tenant_column<'a>(
    columns: &[&'a str],
    items: &[Value],
    tenant: &'a str,
) -> Vec<&'a str> {
    let mut tenants = items.iter().filter_map(|item| item["tenantId"].as_str());
    let mut columns = columns.to_vec();
    if tenants.any(|id| !id.is_empty() && id != skep_protocol::DEFAULT_TENANT) {
        columns.insert(1, tenant);
    }
    columns
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_another_tenant_adds_the_column() {
        let items = [json!({}), json!({"tenantId": "<default>"}), json!({"tenantId": "acme"})];
        assert_eq!(with_tenant_column(&["a", "b"], &items[..2], "tenant"), ["a", "b"]);
        assert_eq!(with_tenant_column(&["a", "b"], &items, "tenant"), ["a", "tenant", "b"]);
    }
}
