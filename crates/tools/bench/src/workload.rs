//! The processes to load a cluster with. Their models are files in `models/bench/`, built in.

use clap::ValueEnum;

use crate::payload::{POSITIONS, Payload};

/// A benchmark process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "snake_case")]
pub enum Workload {
    /// Start, one job, end
    OneTask,
    /// Start, end; awaited with the result
    SimpleProcess,
    /// Start, a timer of one second, end; awaited with the result
    TimerProcess,
    /// Started by a message, one job, end
    MsgOneTask,
    /// Ten jobs in sequence
    TenTasks,
    /// Instances stay active; only creation is measured
    CreateOnly,
    /// A dispute: 153 jobs, 51 messages, a decision and 50 called instances; has its own payload
    Realistic,
}

/// How an instance is started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// By creating it.
    Create,
    /// By creating it with the generator's number, which the instances that it calls inherit.
    CreateNumbered,
    /// By creating it and waiting for its result.
    CreateWithResult,
    /// By publishing a message.
    Publish,
}

impl Start {
    /// Whether a job names its instance by the generator's number instead of a key.
    pub(crate) fn is_numbered(self) -> bool {
        matches!(self, Self::CreateNumbered | Self::Publish)
    }
}

impl Workload {
    /// Names and contents of its files.
    pub fn resources(self) -> &'static [(&'static str, &'static str)] {
        macro_rules! files {
            ($($file:literal),*) => {
                &[$(($file, include_str!(concat!("../../../../models/bench/", $file)))),*]
            };
        }
        match self {
            Self::OneTask => files!("one_task.bpmn"),
            Self::SimpleProcess => files!("simple_process.bpmn"),
            Self::TimerProcess => files!("timer_process.bpmn"),
            Self::MsgOneTask => files!("msg_one_task.bpmn"),
            Self::TenTasks => files!("ten_tasks.bpmn"),
            Self::CreateOnly => files!("waiting.bpmn"),
            Self::Realistic => files!("realistic.bpmn", "realistic.dmn"),
        }
    }

    /// The id of the process that is started.
    pub(crate) fn process_id(self) -> String {
        if self == Self::CreateOnly {
            "bench_waiting".to_owned()
        } else {
            format!("bench_{}", crate::name(&self))
        }
    }

    /// The variables of a new instance and of a job's result, when the user has chosen these.
    pub(crate) fn payloads(self, payload: Payload, result: Payload) -> (Payload, Payload) {
        if self == Self::Realistic {
            (Payload::Realistic, Payload::None)
        } else {
            (payload, result)
        }
    }

    /// How its instances start.
    pub fn start(self) -> Start {
        match self {
            Self::OneTask | Self::TenTasks | Self::CreateOnly => Start::Create,
            Self::SimpleProcess | Self::TimerProcess => Start::CreateWithResult,
            Self::MsgOneTask => Start::Publish,
            Self::Realistic => Start::CreateNumbered,
        }
    }

    /// Jobs that have to be completed for an instance to be complete.
    pub fn jobs_per_instance(self) -> u32 {
        match self {
            Self::OneTask | Self::MsgOneTask => 1,
            Self::TenTasks => 10,
            Self::Realistic => 3 + 3 * POSITIONS,
            Self::SimpleProcess | Self::TimerProcess | Self::CreateOnly => 0,
        }
    }
}

/// Type of the jobs that the generator works on.
pub(crate) const JOB_TYPE: &str = "benchmark-task";

/// Name of the message that starts `msg_one_task`.
pub(crate) const MESSAGE_NAME: &str = "bench-message";

/// Name of the message that a worker publishes for a job of `realistic`.
pub(crate) const REPLY_NAME: &str = "bench-reply";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn models_hold_the_jobs_that_are_waited_for() {
        for workload in Workload::value_variants() {
            let (file, xml) = workload.resources()[0];
            assert!(xml.contains(&format!("process id=\"{}\"", workload.process_id())), "{file}");
            let jobs = xml.matches(&format!("type=\"{JOB_TYPE}\"")).count();
            // Three tasks of `realistic` run for each position, and its reminder is never due.
            let expected =
                if *workload == Workload::Realistic { 7 } else { workload.jobs_per_instance() };
            assert_eq!(jobs, expected as usize, "{file}");
            let published = workload.start() == Start::Publish;
            assert_eq!(xml.contains(MESSAGE_NAME), published, "{file}");
        }
    }

    #[test]
    fn reports_have_the_released_names() {
        let names = Vec::from_iter(Workload::value_variants().iter().map(crate::name));
        assert_eq!(
            names.join(" "),
            "one_task simple_process timer_process msg_one_task ten_tasks create_only realistic"
        );
    }
}
