//! The instances of the history, as a function of their number and the seed.

use std::ops::Range;

use super::calendar::HOURS;

/// Instances that are created at one setting of the clock. Their jobs end before the view writes them, as a quick worker's do.
const STEP_INSTANCES: u64 = 1_000;

/// A step has five minutes or more, so that it ends before the next one begins, also on a stalled machine.
const STEPS_PER_HOUR_MAX: u64 = 12;

/// The hours that a slow instance takes. They are below a tenth of the history, so both sizes have as many of them open.
const DELAYS: [u64; 4] = [2, 9, 26, 50];

/// Instances of the rare process.
const RECALLS: u64 = 5;

/// A process of `processes.xml`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Process {
    /// Ends at once.
    Notification,
    /// Has a job, which may take days, fail or be canceled.
    Order,
    /// Has a job. It is a tenth of the instances, which the benchmark deletes.
    Payment,
    /// Has a job, and is rare.
    Recall,
    /// Has a decision, a called instance and a user task.
    Claim,
    /// Is called by a claim.
    Screening,
    /// Is the light load.
    Heartbeat,
}

impl Process {
    pub(super) fn id(self) -> &'static str {
        match self {
            Self::Notification => "notification",
            Self::Order => "order",
            Self::Payment => "payment",
            Self::Recall => "recall",
            Self::Claim => "claim",
            Self::Screening => "screening",
            Self::Heartbeat => "heartbeat",
        }
    }

    /// The ids of its elements, in order. An instance can wait only in the one before the last.
    pub(super) fn elements(self) -> &'static [&'static str] {
        match self {
            Self::Notification => &["due", "notify", "notified"],
            Self::Order => &["ordered", "pack", "packed"],
            Self::Payment => &["billed", "charge", "paid"],
            Self::Recall => &["reported", "collect", "collected"],
            Self::Claim => &["claimed", "rate", "screen", "review", "settled"],
            Self::Screening => &["called", "screened"],
            Self::Heartbeat => &["tick", "beat", "tock"],
        }
    }

    pub(super) fn has_job(self) -> bool {
        matches!(self, Self::Order | Self::Payment | Self::Recall)
    }
}

/// What happens to an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Scenario {
    pub(super) process: Process,
    /// Its job fails without retries.
    pub(super) has_incident: bool,
    /// It ends by a cancellation.
    pub(super) is_canceled: bool,
    /// The hours until it ends; `None` if it stays open.
    pub(super) delay: Option<u64>,
}

impl Scenario {
    /// An instance that completes at once.
    pub(super) fn immediate(process: Process) -> Self {
        Self { process, has_incident: false, is_canceled: false, delay: Some(0) }
    }
}

/// The size and the seed of a history. Called instances come on top of `instances`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Plan {
    pub(super) instances: u64,
    pub(super) seed: u64,
}

impl Plan {
    /// How often the clock is moved in an hour.
    pub(super) fn steps_per_hour(self) -> u64 {
        (self.instances / HOURS / STEP_INSTANCES).clamp(1, STEPS_PER_HOUR_MAX)
    }

    /// The number of instances that start before an hour.
    pub(super) fn before(self, hour: u64) -> u64 {
        (hour * self.instances).div_ceil(HOURS)
    }

    /// The numbers of the instances that start in a step of an hour.
    pub(super) fn step(self, hour: u64, step: u64) -> Range<u64> {
        let steps = self.steps_per_hour();
        let first = |step: u64| ((hour * steps + step) * self.instances).div_ceil(HOURS * steps);
        first(step)..first(step + 1)
    }

    /// SplitMix64.
    fn random(self, number: u64) -> u64 {
        let mut x = (number + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ self.seed.rotate_left(32);
        x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        x ^ (x >> 31)
    }

    pub(super) fn scenario(self, number: u64) -> Scenario {
        if number % 10 == 9 {
            return Scenario::immediate(Process::Payment);
        }
        // Multiples of ten, so that none is a payment.
        let spacing = self.instances / RECALLS / 10 * 10;
        if number % spacing == spacing / 40 * 10 && number / spacing < RECALLS {
            return Scenario::immediate(Process::Recall);
        }
        let random = self.random(number);
        let later = Some(DELAYS[(random >> 32) as usize % DELAYS.len()]);
        let (order, claim) =
            (Scenario::immediate(Process::Order), Scenario::immediate(Process::Claim));
        // A unit is 0.01 % of all instances.
        match random % 9_000 {
            0 => Scenario { has_incident: true, delay: None, ..order },
            1..10 => Scenario { has_incident: true, is_canceled: true, delay: later, ..order },
            10..30 => Scenario { delay: later, ..order },
            30..50 => Scenario { is_canceled: true, delay: later, ..order },
            50..100 => Scenario { is_canceled: true, ..order },
            100..2_000 => order,
            2_000 => Scenario { delay: None, ..claim },
            2_001..2_010 => Scenario { is_canceled: true, delay: later, ..claim },
            2_010..2_200 => Scenario { delay: later, ..claim },
            _ => Scenario::immediate(Process::Notification),
        }
    }

    /// Unique, and unrelated to the order of creation.
    pub(super) fn business_id(self, number: u64) -> String {
        format!("{:04x}-{number}", self.random(number) >> 48)
    }

    /// The body of the request that creates an instance.
    pub(super) fn creation(self, number: u64, process: Process) -> String {
        const CITIES: [&str; 5] = ["Berlin", "Lisbon", "Nairobi", "Osaka", "Quito"];
        const CHANNELS: [&str; 3] = ["web", "app", "phone"];
        let random = self.random(!number >> 1);
        let (id, business_id) = (process.id(), self.business_id(number));
        let (amount, customer) = (random % 1_000, random >> 44);
        let city = CITIES[(random >> 12) as usize % CITIES.len()];
        let channel = CHANNELS[(random >> 20) as usize % CHANNELS.len()];
        let (order, email) = (order_id(number), email(number));
        format!(
            r#"{{"processDefinitionId":"{id}","businessId":"{business_id}","variables":{{"orderId":"{order}","sequence":{number},"amount":{amount},"channel":"{channel}","traceId":"{random:016x}","customer":{{"id":{customer},"email":"{email}","address":{{"city":"{city}"}}}}}}}}"#
        )
    }
}

/// The variable `orderId`. Its width is fixed, so a prefix without the last digit matches ten instances.
pub(super) fn order_id(number: u64) -> String {
    format!("order-{number:010}")
}

/// The variable `customer.email`.
pub(super) fn email(number: u64) -> String {
    format!("customer-{number}@example.com")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_steps_have_every_instance_once() {
        for instances in [20_000, 123_457, 10_000_000] {
            let (plan, mut next) = (Plan { instances, seed: 1 }, 0);
            for hour in 0..HOURS {
                assert_eq!(plan.before(hour), next);
                for step in (0..plan.steps_per_hour()).map(|step| plan.step(hour, step)) {
                    assert_eq!(step.start, next);
                    next = step.end;
                }
            }
            assert_eq!(next, instances);
        }
    }

    #[test]
    fn the_rare_process_is_spread_and_payments_are_a_tenth() {
        let plan = Plan { instances: 20_000, seed: 7 };
        let of = |process| (0..20_000).filter(move |it| plan.scenario(*it).process == process);
        assert_eq!(of(Process::Recall).collect::<Vec<_>>(), [1_000, 5_000, 9_000, 13_000, 17_000]);
        assert_eq!(of(Process::Payment).count(), 2_000);
    }

    #[test]
    fn the_seed_decides_the_variables() {
        let creation = |seed| Plan { instances: 20_000, seed }.creation(42, Process::Order);
        assert_eq!(creation(1), creation(1));
        assert_ne!(creation(1), creation(2));
        let body: serde_json::Value = serde_json::from_str(&creation(1)).unwrap();
        assert_eq!(body["variables"]["customer"]["email"], email(42));
    }
}
