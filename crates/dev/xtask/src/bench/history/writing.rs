//! Fills servers side by side, and compares what that costs them.

use std::ops::Range;
use std::time::{Duration, Instant};

use super::background::HEARTBEAT;
use super::calendar;
use super::fill::{CREATE, Filler};
use super::limits::{WRITE_CPU_MAX, WRITE_DISK_MAX};
use super::plan::Plan;
use super::pool::Pool;
use super::report::{Report, megabytes};
use super::server::Server;
use crate::shell::Outcome;

/// A server that is being filled.
pub(super) struct Writer<'a> {
    server: &'a Server,
    filler: Filler,
    /// Its CPU time during the fill, without the measurements in between.
    cpu: Duration,
}

impl<'a> Writer<'a> {
    pub(super) fn new(server: &'a Server, plan: Plan) -> Result<Self, String> {
        Ok(Self { server, filler: Filler::new(server, plan)?, cpu: Duration::ZERO })
    }

    /// Creates as many instances as the light load has on another server, so that both have the same history.
    pub(super) fn add_load(&self, instances: u64) -> Outcome {
        let posts: Vec<_> = (0..instances).map(|_| (CREATE.into(), HEARTBEAT.into())).collect();
        Pool::to(self.server.ports.rest).post_all(&posts)?;
        self.server.await_view()
    }
}

/// Fills these hours. The servers take turns after each one, so that a drift of the machine hits them alike.
pub(super) fn fill(writers: &mut [Writer<'_>], plan: Plan, hours: Range<u64>) -> Outcome {
    let cpu = |it: &Writer<'_>| it.server.process.cpu_time();
    let before: Vec<_> = writers.iter().map(cpu).collect::<Result<_, _>>()?;
    let started = Instant::now();
    for hour in hours.clone() {
        for Writer { server, filler, .. } in &mut *writers {
            filler.fill(server, hour)?;
        }
        if (hour + 1) % 24 == 0 {
            let (day, instances) = ((hour + 1) / 24, plan.before(hour + 1));
            let rate =
                (instances - plan.before(hours.start)) as f64 / started.elapsed().as_secs_f64();
            eprintln!("day {day}: {instances} instances, {rate:.0} a second on each server");
        }
    }
    for (writer, before) in writers.iter_mut().zip(before) {
        writer.server.await_view()?;
        writer.cpu += cpu(writer)? - before;
        writer.server.set_clock(calendar::epoch_ms(hours.end))?;
    }
    Ok(())
}

/// Reports the cost of the measured build's fill.
pub(super) fn describe(report: &mut Report, writer: &Writer<'_>, plan: Plan) -> Outcome {
    let result = format!(
        "{:.0} us of CPU time each; the data folder has {}, of which the view has {}",
        writer.cpu.as_secs_f64() * 1e6 / plan.instances as f64,
        megabytes(writer.server.disk_bytes("data")?),
        megabytes(writer.server.disk_bytes("data/view")?)
    );
    report.figure(&format!("writing {} instances", plan.instances), &result)
}

/// Reports the costs of the measured build, relative to the baseline's.
pub(super) fn compare(report: &mut Report, new: &Writer<'_>, old: &Writer<'_>) -> Outcome {
    let mut row = |name: &str, ratio: f64, values: String, max: f64| {
        let (name, result) =
            (format!("{name}, relative to 0.1.4"), format!("{ratio:.3} ({values})"));
        report.must(&name, &result, &format!("at most {max}"), ratio <= max)
    };
    let times = format!("{:.1?} / {:.1?}", new.cpu, old.cpu);
    row("CPU time of writing", new.cpu.div_duration_f64(old.cpu), times, WRITE_CPU_MAX)?;
    for (name, path) in [("data folder", "data"), ("view", "data/view")] {
        let (new, old) = (new.server.disk_bytes(path)?, old.server.disk_bytes(path)?);
        let sizes = format!("{} / {}", megabytes(new), megabytes(old));
        row(name, new as f64 / old as f64, sizes, WRITE_DISK_MAX)?;
    }
    Ok(())
}
