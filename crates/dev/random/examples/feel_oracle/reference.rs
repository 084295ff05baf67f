//! The client of the Java driver: one JVM for the whole run.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::Duration;

use serde_json::{Value, json};

use crate::case::Case;
use crate::{NOW_MS, Result, VARIABLES};

/// Longest wait for a response. It includes the start of the JVM on a busy machine.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(120);

/// The highest tier of the JVM's compiler.
#[derive(Clone, Copy)]
pub(crate) enum Jit {
    /// Saves CPU time in a short run.
    Quick = 1,
    /// As in production, for measurements.
    Full = 4,
}

/// The first two save CPU time in a short run. The others fix what the host would decide.
const JVM_OPTIONS: [&str; 6] = [
    "-Xshare:auto",
    "-XX:+UseSerialGC",
    "-Dfile.encoding=UTF-8",
    "-Duser.timezone=UTC",
    "-Duser.language=en",
    "-Duser.country=US",
];

/// The parameter names of each overload, by function name.
pub(crate) type Functions = BTreeMap<String, Vec<Vec<String>>>;

pub(crate) struct Reference {
    jvm: Child,
    requests: ChildStdin,
    responses: Receiver<std::io::Result<String>>,
}

impl Reference {
    pub(crate) fn start(jit: Jit) -> Result<Reference> {
        let java = std::env::var_os("JAVA_HOME")
            .map_or_else(|| "java".into(), |home| Path::new(&home).join("bin/java"));
        let mut jvm = Command::new(java)
            .arg(format!("-XX:TieredStopAtLevel={}", jit as u8))
            .args(JVM_OPTIONS)
            .args(["skep.compat.Driver", &NOW_MS.to_string(), VARIABLES])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| format!("cannot start java: {error}"))?;
        let requests = jvm.stdin.take().ok_or("the driver has no standard input")?;
        let output = BufReader::new(jvm.stdout.take().ok_or("the driver has no standard output")?);
        let (sender, responses) = sync_channel(1);
        std::thread::Builder::new()
            .name("driver-output".into())
            .spawn(move || output.lines().try_for_each(|line| sender.send(line)))?;
        Ok(Reference { jvm, requests, responses })
    }

    /// The built-in functions of feel-scala.
    pub(crate) fn functions(&mut self) -> Result<Functions> {
        Ok(serde_json::from_str(&self.request(&json!({"type": "functions"}))?)?)
    }

    pub(crate) fn evaluate(&mut self, case: &Case) -> Result<String> {
        let request = match case {
            Case::Expression(text) => json!({"type": "expression", "text": text}),
            Case::Tests { input, tests } => json!({"type": "tests", "text": tests, "input": input}),
            Case::Table(table) => json!({"type": "decision", "text": table.to_xml()}),
        };
        let response = self.request(&request).map_err(|error| format!("{error}, for: {case}"))?;
        Ok(serde_json::from_str(&response)?)
    }

    /// Replaces the variables of all further cases.
    pub(crate) fn set_variables(&mut self, values: &Value) -> Result<()> {
        self.request(&json!({"type": "variables", "values": values})).map(drop)
    }

    /// The CPU time of the last evaluation.
    pub(crate) fn cpu_time(&mut self) -> Result<Duration> {
        Ok(Duration::from_nanos(self.request(&json!({"type": "cpuTime"}))?.parse()?))
    }

    fn request(&mut self, request: &Value) -> Result<String> {
        self.requests.write_all(format!("{request}\n").as_bytes())?;
        let response = self.responses.recv_timeout(RESPONSE_TIMEOUT);
        Ok(response.map_err(|error| format!("no response from the Java driver ({error})"))??)
    }
}

impl Drop for Reference {
    fn drop(&mut self) {
        // Both fail only if the JVM has already exited.
        let _ = self.jvm.kill();
        let _ = self.jvm.wait();
    }
}
