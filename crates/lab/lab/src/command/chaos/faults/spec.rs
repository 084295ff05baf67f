//! A fault on the command line.

use std::time::Duration;

use clap::Args;
use skep_env::fault::{DiskAction, FaultKind, FaultSpec, MessageKind};
use skep_terminal::duration;
use skep_terminal::failure::Failure;

use crate::cluster::faults::{TTL_DEFAULT, check_ttl, millis, named, names};

/// What goes wrong; the flags are those of the document that a node takes.
#[derive(Debug, Args)]
pub(crate) struct SpecArgs {
    /// block, drop, delay, duplicate, reorder, corrupt, disk-full, slow-fsync, disk-error, clock, pause,
    /// crash, exporter-outage, view-outage
    #[arg(value_name = "FAULT", value_parser = what)]
    what: What,

    /// Fault ID [default: generated]
    #[arg(long, value_name = "NAME")]
    id: Option<String>,

    /// Time until the fault expires, at most 1h; also the length of a pause
    #[arg(long, value_name = "DURATION", default_value = TTL_DEFAULT, value_parser = duration::parse)]
    pub(super) ttl: Duration,

    /// Target node of a disk, clock or process fault
    #[arg(long, value_name = "NODE")]
    pub(super) node: Option<String>,

    /// Messages: the sender, or any; block takes a comma-separated list
    #[arg(long, value_name = "NODE")]
    from: Option<String>,

    /// Messages: the receiver
    #[arg(long, value_name = "NODE")]
    to: Option<String>,

    /// block: apply in both directions
    #[arg(long)]
    pub(super) both: bool,

    /// Messages: request, acknowledgement, append, vote, snapshot, client, gossip, management or any
    #[arg(long, value_name = "KIND", value_parser = named::<MessageKind>)]
    message: Option<MessageKind>,

    /// Messages: only this inter-partition command; see `skep chaos faults points`
    #[arg(long, value_name = "COMMAND")]
    name: Option<String>,

    /// Messages: only those for this partition
    #[arg(long, value_name = "NUMBER")]
    partition: Option<u32>,

    /// Probability of each occurrence, above 0 and at most 1 [default: 1]
    #[arg(long, value_name = "SHARE")]
    probability: Option<f64>,

    /// Maximum number of times the fault triggers [default: unlimited]
    #[arg(long, value_name = "NUMBER")]
    count: Option<u64>,

    /// Number of occurrences to skip before the fault triggers
    #[arg(long, value_name = "NUMBER")]
    skip: Option<u64>,

    /// Random seed
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,

    /// delay, reorder, slow-fsync: added latency
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    delay: Option<Duration>,

    /// delay, slow-fsync: maximum random extra latency
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    jitter: Option<Duration>,

    /// disk-full: remaining free space [default: 0]
    #[arg(long, value_name = "BYTES")]
    room_bytes: Option<u64>,

    /// disk-error: write, sync or read [default: write]
    #[arg(long, value_name = "ACTION", value_parser = named::<DiskAction>)]
    operation: Option<DiskAction>,

    /// clock: offset in milliseconds, reverted when the fault ends
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    offset_ms: Option<i64>,

    /// clock: drift in parts per million
    #[arg(long, value_name = "PPM", allow_negative_numbers = true)]
    drift_ppm: Option<i64>,

    /// crash: the crash point; see `skep chaos faults points`
    #[arg(long, value_name = "PLACE")]
    point: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum What {
    Block,
    Fault(FaultKind),
}

fn what(text: &str) -> Result<What, String> {
    if text == "block" { Ok(What::Block) } else { named(text).map(What::Fault) }
}

impl SpecArgs {
    pub(super) fn is_block(&self) -> bool {
        self.what == What::Block
    }

    /// The nodes on both sides.
    pub(super) fn ends(&self) -> Result<(Vec<String>, Vec<String>), Failure> {
        let of = |nodes: &Option<String>, flag: &str| {
            let missing = || Failure::Usage(format!("block requires {flag}"));
            nodes.as_deref().map(names).ok_or_else(missing)
        };
        Ok((of(&self.from, "--from")?, of(&self.to, "--to")?))
    }

    /// Builds the fault's specification from the arguments.
    pub(super) fn read(&self) -> Result<FaultSpec, Failure> {
        check_ttl(self.ttl)?;
        let What::Fault(fault) = self.what else {
            return Err(Failure::Usage("block cannot be injected into a single node".to_owned()));
        };
        if self.both {
            return Err(Failure::Usage(
                "--both applies only to block; add one fault for each direction".to_owned(),
            ));
        }
        let spec = FaultSpec {
            id: self.id.clone(),
            probability: self.probability,
            count: self.count,
            skip: self.skip,
            seed: self.seed,
            from: self.from.clone(),
            to: self.to.clone(),
            message: self.message,
            name: self.name.clone(),
            partition: self.partition,
            delay_ms: self.delay.map(millis),
            jitter_ms: self.jitter.map(millis),
            room_bytes: self.room_bytes,
            operation: self.operation,
            offset_ms: self.offset_ms,
            drift_ppm: self.drift_ppm,
            point: self.point.clone(),
            ..FaultSpec::new(fault, millis(self.ttl))
        };
        spec.check().map_err(|refusal| Failure::Usage(refusal.reason))?;
        Ok(spec)
    }
}
