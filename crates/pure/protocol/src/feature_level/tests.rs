use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;

use super::*;
use crate::access::Rights;
use crate::*;

const PINNED: &str = include_str!("pinned.txt");

/// The words of the lines that begin with `kind`, each as `LEVEL NAME WORD`.
fn pinned(kind: &str) -> BTreeSet<String> {
    let mut entries = BTreeSet::new();
    for line in PINNED.lines().filter_map(|line| line.strip_prefix(kind)) {
        let (head, words) = line.split_once(':').unwrap();
        entries.extend(words.split_whitespace().map(|word| format!("{} {word}", head.trim())));
    }
    entries
}

fn assert_pinned(actual: &BTreeSet<String>, pinned: &BTreeSet<String>, advice: &str) {
    let added: Vec<_> = actual.difference(pinned).collect();
    let gone: Vec<_> = pinned.difference(actual).collect();
    assert!(
        added.is_empty() && gone.is_empty(),
        "not in pinned.txt: {added:?}; only there: {gone:?}\n{advice} Then list it in \
         src/feature_level/pinned.txt under a level that is not released yet. See docs/adr/0032-feature-levels.md."
    );
}

#[test]
fn every_record_type_and_intent_has_its_pinned_level() {
    let numbers = (0..=u8::MAX).flat_map(|kind| (0..=u8::MAX).map(move |intent| (kind, intent)));
    let payloads =
        numbers.filter_map(|(kind, intent)| Payload::decode(kind, intent, Bytes::new()).unwrap());
    let entry = |payload: Payload| {
        let level = payload.feature().map_or(FeatureLevel::V1, |it| it.level);
        assert!(level <= FeatureLevel::LATEST);
        let (kind, intent) = (payload.value_type().name(), payload.intent_name());
        format!("{level} {kind} {intent}={}", payload.intent_number())
    };
    let advice = "An earlier release stops at a record that it does not know: give it a level in Payload::feature.";
    assert_pinned(&payloads.map(entry).collect(), &pinned("record "), advice);
}

/// `TYPE NUMBER` for each protobuf tag and each enumeration value in a source file.
fn numbers_in(source: &str) -> Vec<String> {
    let (mut name, mut found) = (None, Vec::new());
    for line in source.lines().map(str::trim).filter(|line| !line.starts_with("//")) {
        if let Some(rest) = line.strip_prefix("pub struct ").or(line.strip_prefix("pub enum ")) {
            // Intents are pinned with their records.
            name = rest.split([' ', '(', '<', ':']).next().filter(|_| !rest.contains(": u8"));
        }
        let tag = line.split_once("tag = \"").and_then(|(_, rest)| rest.split('"').next());
        // rustfmt leaves `records!` alone, so a line may have several.
        let values = line.split(" = ").skip(1).filter_map(|rest| rest.split([',', ' ']).next());
        let numbers = tag.into_iter().chain(values).filter(|it| it.parse::<u32>().is_ok());
        found.extend(numbers.filter_map(|number| Some(format!("{} {number}", name?))));
    }
    found
}

#[test]
fn every_field_and_enumeration_value_is_pinned() {
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/src/value")).unwrap();
    let sources = files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap());
    let actual = sources.flat_map(|source| numbers_in(&source)).collect();
    let without_level = |entry: &String| entry.split_once(' ').unwrap().1.to_owned();
    let advice = "An earlier release ignores a field that it does not know. Unless that is harmless, gate it with \
                  the option `requires`, or where the engine writes it.";
    assert_pinned(&actual, &pinned("fields ").iter().map(without_level).collect(), advice);
}

#[test]
fn fields_that_an_earlier_release_would_ignore_are_features() {
    let features = |command: &Command| command.requested_features().collect::<Vec<_>>();
    let of = |payload| features(&Command::new(NO_KEY, payload));
    let message = |tenant: &str| {
        let record = MessageRecord { tenant_id: tenant.to_owned(), ..Default::default() };
        Payload::Message(MessageIntent::Publish, record)
    };
    assert_eq!([of(message("")), of(message(DEFAULT_TENANT))], [[], []]);
    assert_eq!(of(message("red")), [Feature::TENANTS]);

    let batch = JobBatchRecord { tenant_ids: vec!["red".to_owned()], ..Default::default() };
    assert_eq!(of(Payload::JobBatch(JobBatchIntent::Activate, batch)), [Feature::TENANTS]);
    let incident = IncidentRecord { variables: Bytes::from_static(b"\x81"), ..Default::default() };
    let resolve = Payload::Incident(IncidentIntent::Resolve, incident);
    assert_eq!(of(resolve), [Feature::RESOLUTION_VARIABLES]);

    let import = ProcessInstanceImportRecord { has_leased_job: true, ..Default::default() };
    let import = Payload::ProcessInstanceImport(ProcessInstanceImportIntent::Import, import.into());
    assert_eq!(of(import), [Feature::IMPORT, Feature::v4("importing a leased job")]);

    let plain = Command::new(NO_KEY, message(""));
    let caller = Caller::named("ada").with_rights(Some(Arc::new(Rights::unrestricted())));
    assert_eq!(features(&Command { caller, ..plain.clone() }), [Feature::ACCESS_CONTROL]);
    assert_eq!(features(&Command { purge_id: 1, ..plain }), [Feature::PURGE]);
}

#[test]
fn a_request_needs_the_newest_of_the_gated_fields_that_it_sets() {
    let of = |job| Payload::Job(JobIntent::Complete, job).requested_feature();
    assert_eq!(of(JobRecord::default()), None);
    let job = JobRecord { business_id: "order-7".to_owned(), ..Default::default() };
    assert_eq!(of(job.clone()), Some(Feature::COMPLETION_BUSINESS_ID));
    let job = JobRecord { precondition: Some(Box::default()), ..job };
    assert_eq!(of(job), Some(Feature::EXPECTED_VARIABLES));
}
