//! Exporters from their settings.

use std::sync::Arc;
use std::time::Duration;

use skep_feed::Reader;
use tokio::runtime::Handle;

use crate::arguments::{Arguments, SettingError, plain};
use crate::control::Control;
use crate::plan::Plan;
use crate::runner::Exporter;
use crate::sink::Target;
use crate::sink::elasticsearch::{Flavour, Indexer};
use crate::sink::file::Files;
use crate::sink::postgresql::Database;
use crate::sink::pull::Records;
use crate::sink::webhook::Webhook;

/// Systems that records can be brought to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Documents in Elasticsearch.
    Elasticsearch,
    /// Documents in OpenSearch.
    OpenSearch,
    /// Lines of JSON in files, or on stdout.
    File,
    /// Lines of JSON in requests.
    Webhook,
    /// Rows in PostgreSQL.
    PostgreSql,
    /// Lines of JSON for who asks on the management port.
    Pull,
}

impl Kind {
    /// Names in settings, and classes of the field that do the same.
    const NAMES: [(&str, Self); 8] = [
        ("elasticsearch", Self::Elasticsearch),
        ("opensearch", Self::OpenSearch),
        ("file", Self::File),
        ("webhook", Self::Webhook),
        ("postgresql", Self::PostgreSql),
        ("pull", Self::Pull),
        ("io.camunda.zeebe.exporter.ElasticsearchExporter", Self::Elasticsearch),
        ("io.camunda.zeebe.exporter.opensearch.OpensearchExporter", Self::OpenSearch),
    ];

    /// The kind of this name or class.
    #[must_use]
    pub fn of(name: &str) -> Option<Self> {
        let found = Self::NAMES.iter().find(|(known, _)| plain(known) == plain(name));
        found.map(|(_, kind)| *kind)
    }

    /// The names that are meant for people.
    pub fn names() -> impl Iterator<Item = &'static str> {
        Self::NAMES.iter().map(|(name, _)| *name).filter(|name| !name.contains('.'))
    }
}

/// An exporter that is ready to run.
#[derive(Clone, Debug)]
pub struct Built {
    /// What it is called.
    pub name: String,
    /// For the broker.
    pub reader: Arc<dyn Reader>,
    /// For operators. It stands still until it is told what to do.
    pub control: Arc<Control>,
    /// For programs that ask for records, when it is made for them.
    pub records: Option<Records>,
}

/// How long a record waits for others on its way to an index, as users of the field's exporters are used to.
const SEARCH_DELAY: Duration = Duration::from_secs(5);

/// The same on its way to a program: a request for each record would be slower for both.
const WEBHOOK_DELAY: Duration = Duration::from_millis(200);

/// The same on its way to a database: a transaction has a price.
const DATABASE_DELAY: Duration = Duration::from_secs(1);

/// Makes an exporter. Requests run on `runtime`, which has a network. Settings that mean nothing to it are left in `arguments`.
///
/// # Errors
/// When a setting makes no sense.
pub fn build(
    name: &str,
    kind: Kind,
    version: &str,
    arguments: &mut Arguments,
    runtime: &Handle,
) -> Result<Built, SettingError> {
    let control = Arc::new(Control::default());
    let mut records = None;
    let (under, delay) = match kind {
        Kind::Elasticsearch | Kind::OpenSearch => ("index.", SEARCH_DELAY),
        Kind::Webhook => ("", WEBHOOK_DELAY),
        Kind::PostgreSql => ("", DATABASE_DELAY),
        Kind::File | Kind::Pull => ("", Duration::ZERO),
    };
    let plan = Plan::take(name, version, arguments, under, delay)?;
    let mut indexer = |flavour| Indexer::take(flavour, arguments, &plan, runtime.clone());
    let reader = match kind {
        Kind::Elasticsearch => reader(indexer(Flavour::Elasticsearch)?, plan, &control),
        Kind::OpenSearch => reader(indexer(Flavour::OpenSearch)?, plan, &control),
        Kind::File => reader(Files::take(arguments)?, plan, &control),
        Kind::Webhook => reader(Webhook::take(arguments, runtime.clone())?, plan, &control),
        Kind::PostgreSql => {
            reader(Arc::new(Database::take(arguments, runtime.clone())?), plan, &control)
        }
        Kind::Pull => reader(records.insert(Records::default()).clone(), plan, &control),
    };
    Ok(Built { name: name.to_owned(), reader, control, records })
}

fn reader(target: impl Target, plan: Plan, control: &Arc<Control>) -> Arc<dyn Reader> {
    Arc::new(Exporter::new(plan, target, control.clone()))
}
