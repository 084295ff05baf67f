//! The reports of the API. Each declaration drives request parsing, the response and its schema.

use skep_view::entity::ERROR_TYPES;
use skep_view::{Statistic, statistic};

use super::Format::{self, Activity, Boolean, Distinct, Integer, Key, OptionalText, Text, Time};
use super::{Column, Report};

const fn column(name: &'static str, index: u8, format: Format) -> Column {
    Column { name, index, format, sorts: false, is_also_key: false }
}

const fn sortable(name: &'static str, index: u8, format: Format) -> Column {
    Column { name, index, format, sorts: true, is_also_key: false }
}

/// A report whose caller interprets the groups itself.
const fn raw(statistic: &'static Statistic) -> Report {
    Report { statistic, required: &[], columns: &[] }
}

pub(crate) const SEQUENCE_FLOWS: Report = raw(&statistic::FLOWS);
pub(crate) const OPEN_JOBS: Report = raw(&statistic::OPEN_JOBS);
pub(crate) const RATES: Report = raw(&statistic::RATES);
pub(crate) const ELEMENTS: Report = raw(&statistic::ELEMENTS);
pub(crate) const CALL_HIERARCHY: Report = raw(&statistic::CALLERS);
pub(crate) const JOB_TOTALS: Report =
    Report { required: &["from", "to"], ..raw(&statistic::JOBS_TOGETHER) };
pub(crate) const USAGE: Report =
    Report { required: &["startTime", "endTime"], ..raw(&statistic::USAGE) };

pub(crate) const INSTANCES_BY_PROCESS: Report = Report {
    statistic: &statistic::INSTANCES_BY_PROCESS,
    required: &[],
    columns: &[
        sortable("processDefinitionId", 0, Text),
        Column { is_also_key: true, ..sortable("tenantId", 5, Text) },
        column("latestProcessDefinitionName", 1, OptionalText),
        column("hasMultipleVersions", 2, Boolean),
        sortable("activeInstancesWithoutIncidentCount", 3, Integer),
        sortable("activeInstancesWithIncidentCount", 4, Integer),
    ],
};

pub(crate) const INSTANCES_BY_VERSION: Report = Report {
    statistic: &statistic::INSTANCES_BY_VERSION,
    required: &["processDefinitionId"],
    columns: &[
        sortable("processDefinitionId", 1, Text),
        sortable("processDefinitionKey", 0, Key),
        sortable("processDefinitionName", 2, OptionalText),
        column("tenantId", 6, Text),
        sortable("processDefinitionVersion", 3, Integer),
        sortable("activeInstancesWithIncidentCount", 4, Integer),
        sortable("activeInstancesWithoutIncidentCount", 5, Integer),
    ],
};

pub(crate) const SUBSCRIPTIONS: Report = Report {
    statistic: &statistic::SUBSCRIPTIONS,
    required: &[],
    columns: &[
        column("processDefinitionId", 1, Text),
        column("tenantId", 4, Text),
        sortable("processDefinitionKey", 0, Key),
        column("processInstancesWithActiveSubscriptions", 2, Integer),
        column("activeSubscriptions", 3, Integer),
    ],
};

pub(crate) const VARIABLE_NAMES: Report = Report {
    statistic: &statistic::VARIABLE_NAMES,
    required: &[],
    columns: &[sortable("name", 0, Text)],
};

pub(crate) const INCIDENTS_BY_ERROR: Report = Report {
    statistic: &statistic::INCIDENTS_BY_ERROR,
    required: &[],
    columns: &[
        sortable("errorHashCode", 0, Integer),
        sortable("errorMessage", 1, Text),
        sortable("activeInstancesWithErrorCount", 2, Integer),
    ],
};

pub(crate) const INCIDENTS_BY_DEFINITION: Report = Report {
    statistic: &statistic::INCIDENTS_BY_DEFINITION,
    required: &["errorHashCode"],
    columns: &[
        column("processDefinitionId", 1, Text),
        sortable("processDefinitionKey", 0, Key),
        column("processDefinitionName", 2, Text),
        column("processDefinitionVersion", 3, Integer),
        sortable("tenantId", 5, Text),
        sortable("activeInstancesWithErrorCount", 4, Integer),
    ],
};

pub(crate) const INCIDENTS_BY_CAUSE: Report = Report {
    statistic: &statistic::INCIDENTS_BY_CAUSE,
    required: &[],
    columns: &[
        sortable("causeHashCode", 0, Integer),
        column("errorMessage", 1, Text),
        column("errorType", 2, Format::Choice(ERROR_TYPES)),
        sortable("processDefinitionKey", 3, Key),
        sortable("processDefinitionId", 4, Text),
        column("processDefinitionName", 5, OptionalText),
        column("processDefinitionVersion", 6, Integer),
        sortable("elementId", 7, Text),
        column("elementName", 8, Text),
        sortable("activeInstancesWithErrorCount", 9, Integer),
        sortable("activeIncidentsCount", 10, Integer),
        sortable("firstCreationTime", 11, Time),
        sortable("tenantId", 12, Text),
    ],
};

pub(crate) const JOB_TYPES: Report = Report {
    statistic: &statistic::JOB_TYPES,
    required: &["from", "to"],
    columns: &[
        sortable("jobType", 0, Text),
        column("created", 2, Activity),
        column("completed", 4, Activity),
        column("failed", 6, Activity),
        column("workers", 1, Distinct),
    ],
};

/// `created` counts the jobs that the worker activated: a new job has no worker.
pub(crate) const JOB_WORKERS: Report = Report {
    statistic: &statistic::JOB_WORKERS,
    required: &["from", "to", "jobType"],
    columns: &[
        sortable("worker", 0, Text),
        column("created", 1, Activity),
        column("completed", 3, Activity),
        column("failed", 5, Activity),
    ],
};

pub(crate) const JOB_ERRORS: Report = Report {
    statistic: &statistic::JOB_ERRORS,
    required: &["from", "to", "jobType"],
    columns: &[
        sortable("errorCode", 0, Text),
        sortable("errorMessage", 1, Text),
        column("workers", 2, Distinct),
    ],
};

pub(crate) const JOB_SERIES: Report = Report {
    statistic: &statistic::JOB_SERIES,
    required: &["from", "to", "jobType"],
    columns: &[
        sortable("time", 0, Time),
        column("created", 1, Activity),
        column("completed", 3, Activity),
        column("failed", 5, Activity),
    ],
};
