//! Job limits hold across partitions: no activation exceeds the maximum of active jobs, the rate, or a pause.
//!
//! Clocks differ between partitions, so the maximum is checked on consistent cuts: another partition may be anywhere
//! between the last distribution that partition 1 has from it and the first that it gets later. The checker reads only
//! limits, job events and the order of distributions, and knows nothing of permits.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{
    CommandDistributionIntent, JobBatchIntent, JobIntent, JobLimitRecord, JobRecord, Key,
    PartitionId, Payload, Record, RecordType,
};

use crate::evidence::Evidence;

/// The partition through which all others coordinate.
const FIRST: PartitionId = 1;

/// A job between its activation and its next event, by positions.
struct Activation<'a> {
    key: Key,
    job: &'a JobRecord,
    /// The limit that its partition had then.
    limit: Option<&'a JobLimitRecord>,
    from: u64,
    to: u64,
}

/// The relevant events of one partition's log.
#[derive(Default)]
struct Timeline<'a> {
    activations: Vec<Activation<'a>>,
    /// Distribution to the position at which this partition has started it.
    started: BTreeMap<Key, u64>,
    /// Distributions with the positions of the commands that brought them.
    received: Vec<(Key, u64)>,
    /// Position to the milliseconds that the clock has moved forward until then.
    elapsed_ms: BTreeMap<u64, i64>,
}

fn header_value<'a>(job: &'a JobRecord, limit: &JobLimitRecord) -> &'a str {
    job.headers.iter().rfind(|it| it.key == limit.header).map_or("", |it| it.value.as_str())
}

impl<'a> Timeline<'a> {
    fn of(records: &'a [Record], limited_types: &BTreeSet<&str>) -> Self {
        let mut timeline = Self::default();
        let mut jobs: BTreeMap<Key, &JobRecord> = BTreeMap::new();
        let mut limits: BTreeMap<(&str, &str), &JobLimitRecord> = BTreeMap::new();
        let (mut clock_ms, mut elapsed_ms) = (0, 0);
        for record in records {
            elapsed_ms += (record.timestamp_ms - clock_ms).max(0);
            clock_ms = record.timestamp_ms;
            timeline.elapsed_ms.insert(record.position, elapsed_ms);
            let (key, position) = (record.key, record.position);
            match &record.payload {
                _ if record.record_type != RecordType::Event => {}
                Payload::JobLimit(_, it) => {
                    limits.insert((it.tenant_id.as_str(), it.job_type.as_str()), it);
                }
                Payload::Job(JobIntent::Created, job) if limited_types.contains(&*job.job_type) => {
                    jobs.insert(key, job);
                }
                Payload::Job(
                    JobIntent::Completed
                    | JobIntent::Canceled
                    | JobIntent::Failed
                    | JobIntent::ErrorThrown
                    | JobIntent::TimedOut
                    | JobIntent::Yielded,
                    _,
                ) => {
                    if let Some(last) = timeline.activations.iter_mut().rfind(|it| it.key == key) {
                        last.to = last.to.min(position);
                    }
                }
                Payload::JobBatch(JobBatchIntent::Activated, batch) => {
                    for &key in &batch.job_keys {
                        let Some(&job) = jobs.get(&key) else { continue };
                        let name = (job.tenant_id.as_str(), job.job_type.as_str());
                        let (limit, from, to) = (limits.get(&name).copied(), position, u64::MAX);
                        timeline.activations.push(Activation { key, job, limit, from, to });
                    }
                }
                Payload::CommandDistribution(CommandDistributionIntent::Started, _) => {
                    timeline.started.insert(key, position);
                }
                Payload::CommandDistribution(CommandDistributionIntent::Received, _) => {
                    let command = Some(record.source_position).filter(|it| *it != 0);
                    timeline.received.push((key, command.unwrap_or(position)));
                }
                _ => {}
            }
        }
        timeline
    }

    /// The distributions of a sender, each as its position there and its position here.
    fn arrivals(&self, sender: &Self) -> Vec<(u64, u64)> {
        let sent_at = |(key, at): &(Key, u64)| Some((*sender.started.get(key)?, *at));
        self.received.iter().filter_map(sent_at).collect()
    }

    /// The last position of a sender that precedes a position here.
    fn last_known(&self, sender: &Self, position: u64) -> u64 {
        let known = self.arrivals(sender).into_iter().filter(|(_, at)| *at <= position);
        known.map(|(sent_at, _)| sent_at).max().unwrap_or(0)
    }

    /// The first position here that follows from a later position of a sender.
    fn first_dependent(&self, sender: &Self, position: u64) -> u64 {
        let later = self.arrivals(sender).into_iter().filter(|(sent_at, _)| *sent_at > position);
        later.map(|(_, at)| at).min().unwrap_or(u64::MAX)
    }

    /// The most jobs of a pool that are active at one position in `from..to`.
    fn peak(&self, is_in_pool: impl Fn(&JobRecord) -> bool, from: u64, to: u64) -> usize {
        let pool = Vec::from_iter(self.activations.iter().filter(|it| is_in_pool(it.job)));
        let starts = pool.iter().map(|it| it.from).filter(|at| (from..to).contains(at));
        let active_at = |at: u64| pool.iter().filter(|it| (it.from..it.to).contains(&at)).count();
        starts.chain([from]).map(active_at).max().unwrap_or(0)
    }
}

pub(super) fn check(evidence: &Evidence) -> Result<(), String> {
    let recorded = &evidence.recorded;
    let limited = recorded.records(FIRST).iter().filter_map(|record| match &record.payload {
        Payload::JobLimit(_, limit) => Some(limit.job_type.as_str()),
        _ => None,
    });
    let limited = BTreeSet::from_iter(limited);
    if limited.is_empty() {
        return Ok(());
    }
    let timelines =
        recorded.logs.iter().map(|(id, log)| (*id, Timeline::of(&log.records, &limited)));
    check_activations(&timelines.collect())
}

fn check_activations(timelines: &BTreeMap<PartitionId, Timeline<'_>>) -> Result<(), String> {
    let Some(first) = timelines.get(&FIRST) else { return Ok(()) };
    // By revision and header value: the earliest time of each activation, on the clock of partition 1.
    let mut times: BTreeMap<(Key, &str), (&JobLimitRecord, Vec<i64>)> = BTreeMap::new();
    for (&partition, own) in timelines {
        for &Activation { key, job, limit, from: position, .. } in &own.activations {
            let Some(limit) = limit else { continue };
            let what =
                format!("job {key} is activated at position {position} of partition {partition}");
            if limit.is_paused {
                return Err(format!("{what}, but its type is paused"));
            }
            let value = header_value(job, limit);
            let is_in_pool = |other: &JobRecord| {
                (&other.tenant_id, &other.job_type) == (&job.tenant_id, &job.job_type)
                    && header_value(other, limit) == value
            };
            let cut = if partition == FIRST { position } else { own.last_known(first, position) };
            let peaks = timelines.iter().map(|(&id, other)| {
                let (from, to) = match id {
                    _ if id == partition => (position, position),
                    FIRST => (cut, cut),
                    _ => (first.last_known(other, cut), other.first_dependent(first, cut)),
                };
                other.peak(is_in_pool, from, to)
            });
            let active: usize = peaks.sum();
            if limit.max_active > 0 && active > limit.max_active as usize {
                return Err(format!("{what}: {active} may be active, of {}", limit.max_active));
            }
            let at_ms = first.elapsed_ms.get(&cut).copied().unwrap_or(0);
            times.entry((limit.revision, value)).or_insert((limit, Vec::new())).1.push(at_ms);
        }
    }
    for ((_, value), (limit, mut times)) in times {
        times.sort_unstable();
        let (count, period_ms) = (limit.rate_count as usize, limit.rate_period_ms);
        let mut spans = times.iter().zip(times.iter().skip(count)).map(|(one, last)| last - one);
        if let Some(span_ms) = spans.find(|span_ms| count > 0 && *span_ms < period_ms) {
            return Err(format!(
                "{} jobs of {} with the header value {value:?} may be activated in {span_ms} ms, of {count} in \
                 {period_ms} ms",
                count + 1,
                limit.job_type
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use skep_protocol::{CommandDistributionRecord, JobBatchRecord, JobLimitIntent};

    use super::*;
    use crate::check::testing::{Made, event};

    fn limit(record: JobLimitRecord) -> Record {
        event(1, Payload::JobLimit(JobLimitIntent::Updated, record))
    }

    fn job(key: Key, intent: JobIntent) -> Record {
        event(key, Payload::Job(intent, JobRecord::default()))
    }

    fn activated(key: Key) -> Record {
        let batch = JobBatchRecord { job_keys: vec![key], ..JobBatchRecord::default() };
        event(9, Payload::JobBatch(JobBatchIntent::Activated, batch))
    }

    fn distribution(key: Key, intent: CommandDistributionIntent) -> Record {
        event(key, Payload::CommandDistribution(intent, CommandDistributionRecord::default()))
    }

    #[test]
    fn an_activation_must_follow_from_the_end_of_the_one_before() {
        use CommandDistributionIntent::{Received, Started};
        let one = || limit(JobLimitRecord { max_active: 1, ..JobLimitRecord::default() });
        let check = |end: Vec<Record>| {
            let mut made = Made::new(3);
            made.entry(1, vec![one(), distribution(21, Received), distribution(11, Started)]);
            made.entry(2, vec![one(), job(5, JobIntent::Created), activated(5)]).entry(2, end);
            made.entry(3, vec![one(), job(6, JobIntent::Created), distribution(11, Received)]);
            made.entry(3, vec![activated(6)]);
            check(&made.evidence)
        };
        let (end, report) = (job(5, JobIntent::Completed), distribution(21, Started));
        assert_eq!(check(vec![end.clone(), report.clone()]), Ok(()));
        assert!(check(vec![report, end]).unwrap_err().contains("2 may be active, of 1"));
    }

    #[test]
    fn a_rate_and_a_pause_are_checked() {
        let check = |record: JobLimitRecord, timestamp_ms: i64| {
            let mut made = Made::new(1);
            let created = [5, 6].map(|key| job(key, JobIntent::Created));
            made.entry(1, vec![limit(record)]).entry(1, created.into());
            made.entry(1, vec![activated(5), Record { timestamp_ms, ..activated(6) }]);
            check(&made.evidence)
        };
        let rate = JobLimitRecord { rate_count: 1, rate_period_ms: 100, ..Default::default() };
        assert_eq!(check(rate.clone(), 100), Ok(()));
        assert!(check(rate, 99).unwrap_err().contains("in 99 ms"));
        let paused = JobLimitRecord { is_paused: true, ..JobLimitRecord::default() };
        assert!(check(paused, 100).unwrap_err().contains("paused"));
    }
}
