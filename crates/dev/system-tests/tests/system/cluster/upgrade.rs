//! A rolling upgrade from the previous release under load, with rollbacks: `cargo xtask upgrade-test`.

mod checks;
mod sink;

use crate::cluster::load::Load;
use crate::cluster::nodes::Cluster;
use crate::cluster::report::Report;
use crate::cluster::settings::{self, Settings};
use crate::cluster::{CALM, finish, work};
use checks::{Api, expect};
use serde_json::json;
use sink::Sink;
use skep_protocol::FeatureLevel;
use skep_system_tests::poll;
use std::path::PathBuf;

/// What a node is restarted as.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Release {
    Previous,
    Present,
    /// The present one with `--max-feature-level` at the level of the previous one.
    Held,
}

/// The feature level of the present release.
fn present_level() -> u64 {
    FeatureLevel::LATEST.number().into()
}

/// Each step: its name, the node, its release, and whether the feature level has risen afterwards.
const STEPS: [(&str, &str, Release, bool); 11] = [
    ("restart without an upgrade", "broker-2", Release::Previous, false),
    ("upgrade", "broker-0", Release::Present, false),
    ("upgrade", "broker-1", Release::Present, false),
    ("upgrade", "gateway-0", Release::Present, false),
    ("roll back", "broker-0", Release::Previous, false),
    ("upgrade", "broker-0", Release::Present, false),
    ("upgrade and hold", "broker-2", Release::Held, false),
    ("upgrade", "gateway-1", Release::Present, false),
    ("roll back", "broker-1", Release::Previous, false),
    ("upgrade", "broker-1", Release::Present, false),
    ("release the hold of", "broker-2", Release::Present, true),
];

/// Offset of the exporter's sink from the base port, above the ports of the nodes.
const SINK_PORT: u64 = 90;

struct Upgrade<'a> {
    settings: &'a Settings,
    previous: PathBuf,
    previous_level: u64,
    cluster: Cluster,
    /// A node of the present release, once there is one.
    upgraded: Option<&'static str>,
    /// Groups that were requested so far.
    groups: u32,
}

pub(crate) fn run(settings: &Settings) -> Result<(), String> {
    let previous = settings::text("FROM_BINARY").ok_or("run it as `cargo xtask upgrade-test`")?;
    let base_port = settings::number("BASE_PORT");
    let sink = Sink::start(base_port.map_or(0, |port| port + SINK_PORT))?;
    let config = settings.folder.join("exporter.yaml");
    let exporter = format!("exporters:\n  test:\n    type: webhook\n    url: {}\n", sink.url);
    std::fs::write(&config, exporter).map_err(|error| error.to_string())?;
    let mut options = Vec::from_iter(base_port.map(|port| format!("--base-port={port}")));
    options.extend(["--".to_owned(), format!("--config={}", config.display())]);
    let folder = settings.folder.join("upgrade");
    let cluster = Cluster::start_from(previous.as_ref(), settings, &folder, &options)?;
    let previous_level = Api::of(&cluster, "broker-0")?.supported_feature_level()?;
    expect(previous_level <= present_level(), || {
        format!("{previous} supports feature level {previous_level}, so it is a later release")
    })?;
    println!("from feature level {previous_level} to {}", present_level());
    let previous = previous.into();
    let mut upgrade =
        Upgrade { settings, previous, previous_level, cluster, upgraded: None, groups: 0 };

    let (runtime, mut report) = (work::runtime(), Report::new(settings));
    let load = runtime.block_on(Load::start(&upgrade.cluster, settings.rate_per_s));
    std::thread::sleep(CALM);
    for (verb, node, release, has_risen) in STEPS {
        let (name, before) = (format!("{verb} {node}"), load.counts());
        println!("{name}");
        let began = load.clock.now_us();
        let done = upgrade.restart(node, release).and_then(|()| {
            // Every partition has a leader of each release at some time.
            upgrade.cluster.run(&["rebalance"])?;
            std::thread::sleep(2 * CALM);
            upgrade.check_level(if has_risen { present_level() } else { previous_level })?;
            let finished = load.ledger.lock().finished_instances();
            checks::history_of(&upgrade.cluster, node, &finished)
        });
        done.unwrap_or_else(|problem| panic!("{name}: {problem}; see {}", folder.display()));
        report.fault(
            &name,
            &load,
            before,
            &(began..load.clock.now_us()),
            upgrade.cluster.partitions(),
        );
    }
    let finished = finish(&upgrade.cluster, load, &runtime, &mut report);
    let outcomes = [
        checks::replicas_are_equal(&upgrade.cluster),
        checks::histories_and_export(&upgrade.cluster, &finished, &sink),
        checks::logs_are_clean(&upgrade.cluster),
        if previous_level == present_level() {
            upgrade.previous_release_still_starts()
        } else {
            upgrade.previous_release_is_refused()
        },
    ];
    report.violations.extend(outcomes.into_iter().filter_map(Result::err));
    let gap_ms = report.longest_gap_ms();
    if settings::number("GAP_MAX_MS").is_some_and(|max| gap_ms > max) {
        report.violations.push(format!("a partition accepted nothing for {gap_ms} ms"));
    }
    println!("{}\nlongest gap of a partition: {gap_ms} ms", report.table());
    assert!(
        report.violations.is_empty(),
        "{}\nsee {}",
        report.violations.join("\n"),
        folder.display()
    );
    Ok(())
}

impl Upgrade<'_> {
    fn restart(&mut self, node: &'static str, release: Release) -> Result<(), String> {
        let is_previous = release == Release::Previous;
        let binary = if is_previous { &self.previous } else { &self.settings.binary };
        let level = self.previous_level.to_string();
        let hold = (release == Release::Held).then_some(("SKEP_MAX_FEATURE_LEVEL", level.as_str()));
        let binary = format!("--binary={}", binary.display());
        self.cluster.run_with(&["restart", node, &binary, "--wait=120"], hold.as_slice())?;
        self.cluster.wait_until_it_serves(self.settings.heal_max)?;
        // It stays upgraded once it is, and is connected to every broker.
        if !is_previous && self.upgraded != Some("gateway-0") {
            self.upgraded = Some(node);
        }
        Ok(())
    }

    /// An upgraded node reports this level, and accepts a record type of level 2 from that level on.
    fn check_level(&mut self, level: u64) -> Result<(), String> {
        let Some(node) = self.upgraded else { return Ok(()) };
        let api = Api::of(&self.cluster, node)?;
        let mut status = json!(null);
        let reached = poll::until(self.settings.heal_max, poll::PAUSE, || {
            status = api.actuator("upgrade")?;
            Ok((status["featureLevel"] == level).then_some(()))
        })?;
        reached.ok_or_else(|| {
            format!("expected feature level {level}, but {node} reports {status}")
        })?;
        // A busy machine can cost partition 1 its leader. Each attempt has its own id, in case one was applied.
        let response = poll::until(self.settings.heal_max, poll::PAUSE, || {
            self.groups += 1;
            let id = format!("group-{}", self.groups);
            let response = api.post("/v2/groups", &json!({"groupId": id, "name": id}))?;
            Ok(Some(response).filter(|(code, _)| *code < 503))
        })?;
        let (code, body) = response.ok_or("partition 1 does not respond")?;
        let is_expected = match level {
            1 => code == 409 && body.to_string().contains("needs feature level 2"),
            _ => code == 201,
        };
        expect(is_expected, || format!("creating a group at level {level} gives {code}: {body}"))
    }

    /// Without a new feature level, a node can be rolled back at any time.
    fn previous_release_still_starts(&mut self) -> Result<(), String> {
        self.restart("broker-0", Release::Previous)?;
        checks::replicas_are_equal(&self.cluster)
    }

    /// At the present level the previous release gets neither a data folder nor a link.
    fn previous_release_is_refused(&mut self) -> Result<(), String> {
        let refused = |outcome: Result<(), String>, words: &str| match outcome {
            Err(message) if message.contains(words) => Ok(()),
            other => Err(format!("the previous release was not refused with '{words}': {other:?}")),
        };
        let level = format!("feature level {}", present_level());
        refused(self.restart("broker-0", Release::Previous), &level)?;
        let wiped = self.cluster.run(&["wipe", "broker-0", "--wait=60"]).map(drop);
        refused(wiped, "can no longer be rolled back")?;
        self.restart("broker-0", Release::Present)?;
        checks::replicas_are_equal(&self.cluster)
    }
}
