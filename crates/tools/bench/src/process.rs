//! CPU time and memory of processes, from `/proc`.

pub(crate) use skep_env::usage::Usage;
use skep_terminal::failure::Failure;

/// A process or a thread, by its folder in `/proc`.
#[derive(Clone)]
pub(crate) struct Measured(String);

impl Measured {
    pub(crate) fn process(pid: u32) -> Self {
        Self(pid.to_string())
    }

    pub(crate) fn this_thread() -> Option<Self> {
        Some(Self(std::fs::read_link("/proc/thread-self").ok()?.to_str()?.to_owned()))
    }
}

/// The usage of all of these.
pub(crate) fn usage(all: &[Measured]) -> Result<Usage, Failure> {
    let mut sum = Usage::default();
    for Measured(pid) in all {
        let usage = Usage::of(pid).ok_or_else(|| {
            Failure::Usage(format!("cannot read /proc/{pid}: is there a process {pid}?"))
        })?;
        sum.cpu_us += usage.cpu_us;
        sum.rss_kb += usage.rss_kb;
        sum.rss_peak_kb += usage.rss_peak_kb;
    }
    Ok(sum)
}

/// The CPU time of this thread, which generates all the load, and the memory of its process.
pub(crate) fn own_usage() -> Usage {
    Usage::of("thread-self").unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_that_is_not_there_is_named() {
        assert!(own_usage().rss_kb > 0);
        let Err(Failure::Usage(message)) = usage(&[Measured::process(u32::MAX)]) else {
            panic!("refused")
        };
        assert!(message.contains(&u32::MAX.to_string()));
    }
}
