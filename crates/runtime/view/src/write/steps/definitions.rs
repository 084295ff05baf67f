//! Selects the process definitions whose steps are recorded: by a property of the model, or by the server's setting.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use rusqlite::{Connection, Row};
use skep_protocol::{Key, tenant_or_default};

use crate::entity::sql::tenant_of;

/// The extension property of a process that turns its variable history on, with the value `true`.
const PROPERTY: &str = "skep.variableHistory";

/// The processes that the server's setting selects: `order,@red,refund@blue`, or `*` for all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VariableHistory(Vec<Selector>);

/// `None` matches any.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Selector {
    process: Option<String>,
    tenant: Option<String>,
}

impl FromStr for VariableHistory {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let selector = |item: &str| {
            // A process id is an XML name, so it has no `@`.
            let (process, tenant) = match item.split_once('@') {
                Some((process, tenant)) => (process.trim(), Some(tenant.trim())),
                None => (item, None),
            };
            let is_any = ["", "*"].contains(&process);
            if tenant.is_some_and(|it| it.is_empty() || it.contains('*'))
                || ["true", "false"].contains(&item)
                || (!is_any && process.contains(['*', '=', ' ']))
            {
                return Err(format!(
                    "'{item}' selects no process; write PROCESS, @TENANT, PROCESS@TENANT, or * for all"
                ));
            }
            let process = (!is_any).then(|| process.to_owned());
            Ok(Selector { process, tenant: tenant.map(str::to_owned) })
        };
        let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
        items.map(selector).collect::<Result<_, _>>().map(Self)
    }
}

impl fmt::Display for VariableHistory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = |it: &Selector| {
            let process = it.process.as_deref().unwrap_or("*");
            it.tenant
                .as_ref()
                .map_or_else(|| process.to_owned(), |tenant| format!("{process}@{tenant}"))
        };
        f.write_str(&self.0.iter().map(text).collect::<Vec<_>>().join(","))
    }
}

impl VariableHistory {
    /// Adds the processes that a setting had selected in this database. Backups of earlier releases, and those of
    /// stopped folders, do not name the setting.
    pub(super) fn with_recorded(mut self, connection: &Connection) -> rusqlite::Result<Self> {
        let mut recorded = connection.prepare(concat!(
            "SELECT DISTINCT d.id, ",
            tenant_of!("d.key"),
            " FROM recorded_definition r JOIN process_definition d ON d.key = r.definition
             WHERE NOT r.by_model AND d.id IS NOT NULL"
        ))?;
        let selector = |row: &Row<'_>| Ok(Selector { process: row.get(0)?, tenant: row.get(1)? });
        for selector in recorded.query_map([], selector)? {
            self.0.push(selector?);
        }
        Ok(self)
    }

    pub(super) fn selects(&self, process: &str, tenant: &str) -> bool {
        self.0.iter().any(|it| {
            it.process.as_ref().is_none_or(|it| it == process)
                && it.tenant.as_ref().is_none_or(|it| it == tenant_or_default(tenant))
        })
    }
}

/// Whether a process in a BPMN file has the property.
pub(super) fn has_property(resource: &[u8], process: &str) -> bool {
    let text = skep_text::xml(resource).unwrap_or_default();
    text.contains(PROPERTY)
        && skep_bpmn::properties(&text)
            .iter()
            .any(|it| it.element_id == process && it.name == PROPERTY && it.value.trim() == "true")
}

/// Adds a definition that is recorded from the database's position on.
const ADD: &str = "INSERT INTO recorded_definition SELECT ?1, ?2, position FROM place WHERE 1
    ON CONFLICT DO UPDATE SET by_model = 1 WHERE ?2";

/// The keys of the recorded definitions, after bringing their table up to date. Without a setting, the last one stays in
/// force. It writes only if something has changed, so it works on a full disk.
pub(super) fn load(
    connection: &Connection,
    setting: Option<&VariableHistory>,
) -> rusqlite::Result<BTreeSet<Key>> {
    // An earlier release has written, or the view was rebuilt from the state.
    connection.execute(
        "UPDATE recorded_definition SET since = (SELECT position FROM place)
         WHERE EXISTS (SELECT 1 FROM place WHERE steps_position IS NOT position)",
        [],
    )?;
    scan_models(connection)?;
    if let Some(setting) = setting {
        apply(connection, setting)?;
    }
    let recorded = keys(connection, "SELECT definition FROM recorded_definition")?;
    if !recorded.is_empty() {
        let sql = "UPDATE place SET steps_position = position WHERE steps_position IS NOT position";
        connection.execute(sql, [])?;
    }
    Ok(recorded)
}

fn keys(connection: &Connection, sql: &str) -> rusqlite::Result<BTreeSet<Key>> {
    connection.prepare(sql)?.query_map([], |row| row.get(0))?.collect()
}

/// Looks for the property in the definitions that no recorder has seen.
fn scan_models(connection: &Connection) -> rusqlite::Result<()> {
    let mut unseen = connection.prepare(
        "SELECT key, id, resource FROM process_definition
         WHERE key > (SELECT steps_scanned FROM place) AND id IS NOT NULL AND resource IS NOT NULL",
    )?;
    let mut rows = unseen.query([])?;
    while let Some(row) = rows.next()? {
        if has_property(&row.get::<_, Vec<u8>>(2)?, &row.get::<_, String>(1)?) {
            connection.prepare_cached(ADD)?.execute((row.get::<_, Key>(0)?, true))?;
        }
    }
    let sql = "UPDATE place SET steps_scanned = (SELECT max(key) FROM process_definition)
        WHERE steps_scanned < (SELECT max(key) FROM process_definition)";
    connection.execute(sql, []).map(drop)
}

fn apply(connection: &Connection, setting: &VariableHistory) -> rusqlite::Result<()> {
    let mut stale =
        keys(connection, "SELECT definition FROM recorded_definition WHERE NOT by_model")?;
    if !setting.0.is_empty() {
        let mut all = connection.prepare(concat!(
            "SELECT d.key, d.id, ",
            tenant_of!("d.key"),
            " FROM process_definition d WHERE d.id IS NOT NULL"
        ))?;
        let mut rows = all.query([])?;
        while let Some(row) = rows.next()? {
            let (key, id, tenant): (Key, String, String) = row.try_into()?;
            if setting.selects(&id, &tenant) && !stale.remove(&key) {
                connection.prepare_cached(ADD)?.execute((key, false))?;
            }
        }
    }
    let mut delete = connection.prepare("DELETE FROM recorded_definition WHERE definition = ?")?;
    stale.into_iter().try_for_each(|key| delete.execute([key]).map(drop))
}
