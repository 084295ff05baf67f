//! The commands that limit and pause job types. Only the REST API has these operations.

use clap::{ArgGroup, Args};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use skep_protocol::DEFAULT_TENANT;
use skep_rest_model::Items;
use skep_rest_model::job_limits::{JobLimit, JobRate};
use skep_terminal::http::typed;

use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, note, print_line, printable, rows_as_table, with_tenant_column};

#[derive(Debug, Args)]
pub(crate) struct TypeArgs {
    /// Job type
    #[arg(value_name = "TYPE", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    job_type: String,

    #[command(flatten)]
    rest: RestArgs,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("limit").args(["max_active", "rate"]).required(true).multiple(true)))]
#[command(after_help = "\
Examples:
  skep set job-limit payment --max-active 5
  skep set job-limit send-mail --rate 100/1m --per-header provider")]
pub(crate) struct SetArgs {
    /// Jobs that may be active at a time, in the whole cluster
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    max_active: Option<u32>,

    /// Activations in any period, such as 10/s or 500/15m
    #[arg(long, value_name = "N/PERIOD", value_parser = parse_rate)]
    rate: Option<JobRate>,

    /// Apply the limit to each value of this task header separately
    #[arg(long, value_name = "NAME")]
    per_header: Option<String>,

    #[command(flatten)]
    target: TypeArgs,
}

fn parse_rate(text: &str) -> Result<JobRate, String> {
    let wrong = || {
        format!("{text:?} is not a rate: expected a count and a period, such as 10/s or 500/15m")
    };
    let (count, period) = text.split_once('/').ok_or_else(wrong)?;
    let one = if period.starts_with(char::is_alphabetic) { "1" } else { "" };
    let period = skep_terminal::duration::parse(&format!("{one}{period}")).map_err(|_| wrong())?;
    match (count.parse(), i64::try_from(period.as_millis())) {
        (Ok(count), Ok(period_ms)) if count > 0 && period_ms > 0 => {
            Ok(JobRate { count, period_ms })
        }
        _ => Err(wrong()),
    }
}

/// A rate as `--rate` takes it.
fn rate_text(rate: &JobRate) -> String {
    let units = [(86_400_000_i64, "d"), (3_600_000, "h"), (60_000, "m"), (1_000, "s")];
    let (ms, unit) =
        units.into_iter().find(|(ms, _)| rate.period_ms % ms == 0).unwrap_or((1, "ms"));
    format!("{}/{}{unit}", rate.count, rate.period_ms / ms)
}

impl SetArgs {
    pub(super) fn run(self, cx: &Context) -> Result<(), Failure> {
        let Self { max_active, rate, per_header, target } = self;
        let body = json!({"maxActive": max_active, "rate": rate, "perHeader": per_header});
        target.report("limited", &target.send(cx, "PUT", "", Some(&body))?, cx.format)
    }
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

impl TypeArgs {
    pub(super) fn pause(&self, cx: &Context) -> Result<(), Failure> {
        self.report("paused", &self.send(cx, "POST", "/pause", None)?, cx.format)
    }

    pub(super) fn resume(&self, cx: &Context) -> Result<(), Failure> {
        self.send(cx, "POST", "/resume", None)?;
        self.report("resumed", &json!({"jobType": self.job_type}), cx.format)
    }

    pub(super) fn delete(&self, cx: &Context) -> Result<(), Failure> {
        self.send(cx, "DELETE", "", None)?;
        self.report("deleted the limit of", &json!({"jobType": self.job_type}), cx.format)
    }

    fn path(&self, cx: &Context, operation: &str) -> Result<String, Failure> {
        let tenant = encoded(cx.connection.gateway()?.tenant().unwrap_or(DEFAULT_TENANT));
        Ok(format!("/v2/job-limits/{}{operation}?tenantId={tenant}", encoded(&self.job_type)))
    }

    fn send(
        &self,
        cx: &Context,
        method: &str,
        operation: &str,
        body: Option<&Value>,
    ) -> Result<Value, Failure> {
        let path = self.path(cx, operation)?;
        cx.rest(&self.rest)?.send(method, &path, body)
    }

    fn report(&self, outcome: &str, json: &Value, format: Format) -> Result<(), Failure> {
        warn_of_pending(&typed::<JobLimit>(json)?);
        format.done(&format!("{outcome} job type {}", self.job_type), json)
    }

    pub(super) fn explain(&self, cx: &Context) -> Result<(), Failure> {
        let mut json = self.send(cx, "GET", "", None)?;
        let mut values = Vec::new();
        loop {
            values.append(json["values"].as_array_mut().unwrap_or(&mut Vec::new()));
            let Some(next) = json["nextValue"].as_str() else { break };
            let path = format!("{}&from={}", self.path(cx, "")?, encoded(next));
            json = cx.rest(&self.rest)?.get(&path)?;
        }
        let limit: JobLimit = typed(&json)?;
        warn_of_pending(&limit);
        if cx.format == Format::Json {
            json["values"] = Value::Array(values);
            return cx.format.record(&json);
        }
        print_table(std::slice::from_ref(&limit))?;
        if limit.per_header.is_none() || values.is_empty() {
            return Ok(());
        }
        for value in values.iter_mut().filter(|it| it["value"].is_null()) {
            value["value"] = json!("(no header)");
        }
        let table = rows_as_table(&["value", "active", "waiting", "reason"], &values);
        print_line(&format!("\n{table}"))
    }
}

pub(super) fn list(rest: &RestArgs, cx: &Context) -> Result<(), Failure> {
    let mut json = cx.rest(rest)?.get("/v2/job-limits")?;
    if let (Some(tenant), Some(items)) = (cx.connection.tenant(), json["items"].as_array_mut()) {
        items.retain(|it| it["tenantId"] == tenant);
    }
    let limits = typed::<Items<JobLimit>>(&json)?.items;
    limits.iter().for_each(warn_of_pending);
    match cx.format {
        Format::Json => cx.format.record(&json["items"]),
        Format::Table if limits.is_empty() => print_line("no job type is limited or paused"),
        Format::Table => print_table(&limits),
    }
}

fn print_table(limits: &[JobLimit]) -> Result<(), Failure> {
    let row = |it: &JobLimit| {
        json!({
            "type": it.job_type, "tenantId": it.tenant_id, "maxActive": it.max_active,
            "rate": it.rate.as_ref().map(rate_text), "perHeader": it.per_header, "paused": it.paused,
            "active": it.active, "waiting": it.waiting, "reason": it.reason,
        })
    };
    let rows = Vec::from_iter(limits.iter().map(row));
    let columns =
        ["type", "maxActive", "rate", "perHeader", "paused", "active", "waiting", "reason"];
    print_line(&rows_as_table(&with_tenant_column(&columns, &rows, "tenantId"), &rows))
}

fn warn_of_pending(limit: &JobLimit) {
    if !limit.pending_partitions.is_empty() {
        note!(
            "warning: partitions {:?} have not confirmed the limit of {} yet; they may still activate its jobs as \
             before, and the counts may lack their jobs",
            limit.pending_partitions,
            printable(&limit.job_type)
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_is_printed_as_it_is_read() {
        for (given, printed) in [("10/s", "10/1s"), ("500/15m", "500/15m"), ("1/1.5s", "1/1500ms")]
        {
            assert_eq!(rate_text(&parse_rate(given).unwrap()), printed);
        }
        for wrong in ["10", "0/s", "-1/s", "10/", "10/0s", "10/week", "/s"] {
            assert!(parse_rate(wrong).is_err_and(|it| it.contains("10/s")), "{wrong}");
        }
    }
}
