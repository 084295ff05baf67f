//! The samples of a comparison, their ratios, and the table.

use std::fmt::{self, Display};

use super::contender::Contender;

/// One run of one server.
#[derive(Clone, Copy)]
pub(super) struct Sample {
    /// Server CPU time per instance.
    pub(super) cpu_us: f64,
    /// Instances per second.
    pub(super) throughput: f64,
    /// Log bytes per instance, if the server has that metric.
    pub(super) log_bytes: Option<f64>,
    pub(super) has_rejections: bool,
}

/// A sample per round, or why the server failed.
pub(super) type Samples = Result<Vec<Sample>, String>;

/// A workload on this build and on another server.
pub(super) struct Row {
    pub(super) workload: &'static str,
    pub(super) own: Samples,
    pub(super) other: Samples,
}

/// The comparison with one other server.
pub(super) struct Results {
    pub(super) other: String,
    pub(super) rows: Vec<Row>,
}

/// The median and the range of some values.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Spread {
    pub(super) min: f64,
    pub(super) median: f64,
    pub(super) max: f64,
}

impl Spread {
    fn of(values: impl Iterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.collect();
        values.sort_by(f64::total_cmp);
        let (min, max) = (*values.first()?, *values.last()?);
        let median = values[(values.len() - 1) / 2].midpoint(values[values.len() / 2]);
        Some(Self { min, median, max })
    }
}

impl Display for Spread {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "**{:.2}** ({:.2} to {:.2})", self.median, self.min, self.max)
    }
}

impl Display for Sample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.0} us, {:.0} PI/s", self.cpu_us, self.throughput)
    }
}

impl Row {
    /// The other's CPU time per instance divided by this build's.
    pub(super) fn cpu_ratio(&self) -> Option<Spread> {
        self.ratio(|own, other| other.cpu_us / own.cpu_us)
    }

    /// This build's throughput divided by the other's.
    pub(super) fn throughput_ratio(&self) -> Option<Spread> {
        self.ratio(|own, other| own.throughput / other.throughput)
    }

    fn ratio(&self, of: fn(&Sample, &Sample) -> f64) -> Option<Spread> {
        let rounds = self.own.as_ref().ok()?.iter().zip(self.other.as_ref().ok()?);
        Spread::of(rounds.map(|(own, other)| of(own, other)))
    }

    /// The medians of both servers.
    fn medians(&self, of: fn(&Sample) -> Option<f64>) -> String {
        format!("{} / {}", median(&self.own, of), median(&self.other, of))
    }
}

impl Results {
    pub(super) fn new(other: &Contender) -> Self {
        Self { other: other.name().to_owned(), rows: Vec::new() }
    }

    /// A table in Markdown, followed by a line for each server that failed or rejected requests.
    pub(super) fn table(&self) -> String {
        let both = format!("Skep / {}", self.other);
        let mut samples = self.rows.iter().flat_map(|row| &row.other).flatten();
        let has_log = samples.any(|it| it.log_bytes.is_some());
        let mut head = vec![
            "workload".to_owned(),
            "CPU ratio".to_owned(),
            "throughput ratio".to_owned(),
            format!("CPU us per instance, {both}"),
            format!("PI/s, {both}"),
        ];
        head.extend(has_log.then(|| format!("log bytes per instance, {both}")));
        let mut table = format!("| {} |\n{}|\n", head.join(" | "), "|---".repeat(head.len()));
        let mut notes = String::new();
        for row in &self.rows {
            let shown = |ratio: Option<Spread>| ratio.map_or("-".to_owned(), |it| it.to_string());
            let mut cells = vec![
                row.workload.to_owned(),
                shown(row.cpu_ratio()),
                shown(row.throughput_ratio()),
                row.medians(|it| Some(it.cpu_us)),
                row.medians(|it| Some(it.throughput)),
            ];
            cells.extend(has_log.then(|| row.medians(|it| it.log_bytes)));
            table += &format!("| {} |\n", cells.join(" | "));
            for (name, samples) in [("Skep", &row.own), (self.other.as_str(), &row.other)] {
                notes.extend(note(row.workload, name, samples));
            }
        }
        table + &notes + if notes.is_empty() { "" } else { "\n" }
    }
}

/// A table of the workloads that only this build runs, with the same notes.
pub(super) fn uncompared_table(rows: &[(&str, Samples)]) -> String {
    let mut table =
        "| workload | CPU us per instance | PI/s | log bytes per instance |\n|---|---|---|---|\n"
            .to_owned();
    for (workload, samples) in rows {
        table += &format!(
            "| {workload} | {} | {} | {} |\n",
            median(samples, |it| Some(it.cpu_us)),
            median(samples, |it| Some(it.throughput)),
            median(samples, |it| it.log_bytes)
        );
    }
    let notes: String = rows.iter().filter_map(|(name, it)| note(name, "Skep", it)).collect();
    table + &notes + if notes.is_empty() { "" } else { "\n" }
}

fn median(samples: &Samples, of: fn(&Sample) -> Option<f64>) -> String {
    let spread = Spread::of(samples.iter().flatten().filter_map(of));
    spread.map_or("-".to_owned(), |it| format!("{:.0}", it.median))
}

/// A list item for a server that failed or rejected requests.
fn note(workload: &str, server: &str, samples: &Samples) -> Option<String> {
    let note = match samples {
        Err(error) => format!("failed: {}", error.lines().next().unwrap_or_default()),
        Ok(all) if all.iter().any(|it| it.has_rejections) => "rejected requests".into(),
        Ok(_) => return None,
    };
    Some(format!("\n- {workload}: {server} {note}"))
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    fn samples(values: &[(f64, f64)]) -> Vec<Sample> {
        let sample = |&(cpu_us, throughput): &(f64, f64)| Sample {
            cpu_us,
            throughput,
            log_bytes: None,
            has_rejections: false,
        };
        values.iter().map(sample).collect()
    }

    pub(in super::super) fn example() -> Results {
        // The machine is twice as slow in the second round.
        let own = Ok(samples(&[(100.0, 900.0), (200.0, 450.0), (100.0, 1_000.0)]));
        let other = Ok(samples(&[(300.0, 450.0), (500.0, 300.0), (200.0, 400.0)]));
        let failed = Err("no instance completed\nmore".to_owned());
        let rows = vec![
            Row { workload: "small", own: own.clone(), other },
            Row { workload: "large", own, other: failed },
        ];
        Results { other: "Nano".to_owned(), rows }
    }

    #[test]
    fn ratios_are_taken_within_a_round_and_failures_are_named() {
        assert_eq!(
            example().table().lines().skip(2).collect::<Vec<_>>(),
            [
                "| small | **2.50** (2.00 to 3.00) | **2.00** (1.50 to 2.50) | 100 / 300 | 900 / 400 |",
                "| large | - | - | 100 / - | 900 / - |",
                "",
                "- large: Nano failed: no instance completed",
            ]
        );
    }

    #[test]
    fn a_workload_without_another_server_has_medians() {
        let rows: Vec<_> = example().rows.into_iter().map(|it| (it.workload, it.other)).collect();
        assert_eq!(
            uncompared_table(&rows).lines().skip(2).collect::<Vec<_>>(),
            [
                "| small | 300 | 400 | - |",
                "| large | - | - | - |",
                "",
                "- large: Skep failed: no instance completed",
            ]
        );
    }

    #[test]
    fn the_median_of_an_even_count_is_between_the_middle_values() {
        let spread = Spread::of([4.0, 1.0, 2.0, 9.0].into_iter());
        assert_eq!(spread, Some(Spread { min: 1.0, median: 3.0, max: 9.0 }));
        assert_eq!(Spread::of([].into_iter()), None);
    }
}
