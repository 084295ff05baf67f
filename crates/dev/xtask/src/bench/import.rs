//! `--import`: the CPU time and the memory of moving waiting instances, beside those of creating them.

use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::brokers::Brokers;
use super::system;
use crate::package::files;
use crate::shell::Outcome;

const MODEL: &str = include_str!("import.xml");

/// The servers' budget. It is small, so that their caches are full after the first tenth.
const MEMORY: &str = "256MB";

/// Clients that create the instances.
const CLIENTS: u64 = 8;

/// An import with its resumption may take this many times the CPU time of the creation.
const CPU_RATIO_MAX: f64 = 10.0;

/// What memory may grow by although it is flat: allocators and caches keep some.
const MEMORY_SLACK_MB: u64 = 32;

/// Pause between two samples of memory.
const POLL: Duration = Duration::from_millis(50);

const TIMEOUT: Duration = Duration::from_secs(600);

/// What one phase has used. Memory is the peak of anonymous memory.
#[derive(Clone, Copy, Default)]
struct Used {
    duration: Duration,
    server_cpu: Duration,
    client_cpu: Duration,
    server_mb: u64,
    client_mb: u64,
}

/// The table, and whether the import is within its bounds.
pub(super) fn run(
    binary: &Path,
    folder: &Path,
    first_port: u16,
    count: u64,
) -> Result<(String, Outcome), String> {
    let folder = folder.join("import");
    files::empty_folder(&folder)?;
    let start = |name: &str| {
        Brokers::start_with(binary, &folder.join(name), first_port, (1, 1), &["--memory", MEMORY])
    };
    let [all, tenth, rest] =
        ["all", "tenth", "rest"].map(|it| folder.join(it).with_extension("ndjson"));
    let [all_text, tenth_text, rest_text] =
        [&all, &tenth, &rest].map(|it| it.display().to_string());

    let source = start("source")?;
    let creation = create(&source, count)?;
    let (export, summary) = skep(binary, &source, &["export", "instances", "--file", &all_text])?;
    expect("exported", &summary["instances"]["exported"], count)?;
    source.stop()?;
    split(&all, count / 10, [tenth.as_path(), rest.as_path()])
        .map_err(|error| format!("cannot split {all_text}: {error}"))?;

    let target = start("target")?;
    let (first, summary) = skep(binary, &target, &["import", &tenth_text])?;
    expect("imported", &summary["instances"]["imported"], count / 10)?;
    let (second, summary) = skep(binary, &target, &["import", &rest_text])?;
    expect("imported", &summary["instances"]["imported"], count - count / 10)?;
    let (verification, summary) = skep(binary, &target, &["import", &all_text, "--verify"])?;
    expect("equal", &summary["instances"]["equal"], count)?;
    let (resumption, summary) = skep(binary, &target, &["resume", "import", "skep"])?;
    expect("resumed", &summary["resumed"], count)?;
    target.stop()?;
    files::empty_folder(&folder)?;

    let cpu: Duration =
        [first, second, resumption].iter().map(|it| it.server_cpu + it.client_cpu).sum();
    let ratio = cpu.div_duration_f64(creation.server_cpu);
    let mut table = format!(
        "{count} instances on one server, --memory {MEMORY}. The import and its resumption, with the client, take \
         {ratio:.2} times the server's CPU time for creating them.\n\n\
         | phase | duration | server CPU | client CPU | server memory | client memory |\n|---|---|---|---|---|---|\n"
    );
    for (name, used) in [
        ("creation", creation),
        ("export", export),
        ("import of a tenth", first),
        ("import of the rest", second),
        ("verification", verification),
        ("resumption", resumption),
    ] {
        let [duration, server, client] =
            [used.duration, used.server_cpu, used.client_cpu].map(|it| it.as_secs_f64());
        let Used { server_mb, client_mb, .. } = used;
        table += &format!(
            "| {name} | {duration:.1} s | {server:.1} s | {client:.1} s | {server_mb} MB | {client_mb} MB |\n"
        );
    }
    let verdict = if ratio >= CPU_RATIO_MAX {
        Err(format!("the import takes {CPU_RATIO_MAX} or more times the CPU time of the creation"))
    } else if second.client_mb > first.client_mb + MEMORY_SLACK_MB {
        Err("the importer's memory grows with the number of instances".to_owned())
    } else if second.server_mb > creation.server_mb.max(first.server_mb) * 5 / 4 + MEMORY_SLACK_MB {
        Err("the server needs more memory to import the instances than to create them".to_owned())
    } else {
        Ok(())
    };
    Ok((table, verdict))
}

fn expect(what: &str, found: &Value, count: u64) -> Outcome {
    if *found == count { Ok(()) } else { Err(format!("{found} instances are {what}, not {count}")) }
}

/// Samples a server until `is_done`, and then until its view has caught up.
fn observe(
    server: &Brokers,
    mut is_done: impl FnMut(&mut Used) -> Result<bool, String>,
) -> Result<Used, String> {
    let (started, before, mut used) = (Instant::now(), server.cpu_time()?, Used::default());
    let (client, search) = (server.client(TIMEOUT), json!({"page": {"limit": 1}}));
    let mut finished = None;
    loop {
        used.server_mb = used.server_mb.max(server.anonymous_mb().unwrap_or_default());
        if finished.is_none() && is_done(&mut used)? {
            finished = Some(Instant::now());
        }
        // A search waits for the view, and may time out while that is far behind.
        match finished.map(|at| (at, client.post("/v2/process-instances/search", &search))) {
            Some((_, Ok(_))) => break,
            Some((at, Err(error))) if at.elapsed() > TIMEOUT => return Err(error),
            _ => sleep(POLL),
        }
    }
    Ok(Used { duration: started.elapsed(), server_cpu: server.cpu_time()? - before, ..used })
}

fn create(server: &Brokers, count: u64) -> Result<Used, String> {
    server.client(TIMEOUT).deploy(std::iter::once(("order.bpmn".to_owned(), MODEL.to_owned())))?;
    scope(|scope| {
        let clients = Vec::from_iter((0..CLIENTS).map(|first| {
            let client = server.client(TIMEOUT);
            scope.spawn(move || {
                (0..count).filter(|n| n % CLIENTS == first).try_for_each(|n| {
                    let variables =
                        json!({"order": format!("o-{n}"), "total": n, "customer": {"name": "Ada"}});
                    let body = json!({"processDefinitionId": "order", "variables": variables});
                    client.post("/v2/process-instances", &body).map(drop)
                })
            })
        }));
        let used = observe(server, |_| Ok(clients.iter().all(|it| it.is_finished())));
        for client in clients {
            client.join().unwrap_or_else(|_| Err("a client panicked".to_owned()))?;
        }
        used
    })
}

/// Runs a command against a server, and returns what both have used and its summary.
fn skep(binary: &Path, server: &Brokers, arguments: &[&str]) -> Result<(Used, Value), String> {
    let failed = |error: &dyn std::fmt::Display| format!("skep {}: {error}", arguments.join(" "));
    let address = format!("127.0.0.1:{}", server.ports().next().map_or(0, |ports| ports.rest));
    let mut command = Command::new(binary);
    command.args(arguments).args(["--output", "json", "--rest-address", &address]);
    let mut child = command.stdout(Stdio::piped()).spawn().map_err(|error| failed(&error))?;
    let in_proc = format!("/proc/{}", child.id());
    let read =
        |name: &str| std::fs::read_to_string(format!("{in_proc}/{name}")).unwrap_or_default();
    let used = observe(server, |used| {
        // Before it is waited for, a process that has ended still has its CPU time.
        let (stat, status) = (read("stat"), read("status"));
        used.client_cpu = system::cpu_time(&stat).unwrap_or(used.client_cpu);
        used.client_mb = used.client_mb.max(system::megabytes(&status, "RssAnon:").unwrap_or(0));
        Ok(child.try_wait().map_err(|error| failed(&error))?.is_some())
    });
    let output = child.wait_with_output().map_err(|error| failed(&error))?;
    if !output.status.success() {
        return Err(failed(&output.status));
    }
    Ok((used?, serde_json::from_slice(&output.stdout).map_err(|error| failed(&error))?))
}

/// Writes the first `count` hierarchies to one file and the others to the second; both get all other entries.
fn split(all: &Path, count: u64, [first, second]: [&Path; 2]) -> std::io::Result<()> {
    let mut parts = [BufWriter::new(File::create(first)?), BufWriter::new(File::create(second)?)];
    let mut hierarchies = 0;
    for line in BufReader::new(File::open(all)?).lines() {
        let line = line?;
        if line.starts_with(r#"{"hierarchy""#) {
            writeln!(parts[usize::from(hierarchies >= count)], "{line}")?;
            hierarchies += 1;
        } else {
            // The last line counts the entries of the whole file.
            let line = if line.starts_with(r#"{"end""#) { r#"{"end":true}"# } else { &line };
            parts.iter_mut().try_for_each(|part| writeln!(part, "{line}"))?;
        }
    }
    parts.iter_mut().try_for_each(Write::flush)
}
