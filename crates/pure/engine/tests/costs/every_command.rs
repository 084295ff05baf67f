//! Every type of command, on a state of N and 10 N, with arguments of N and 10 N, and after most rows were deleted.

use bytes::Bytes;
use skep_protocol::*;

use crate::harness::world::World;
use crate::harness::world::kind_of;
use crate::meter::{self, Costs, excess, run, total};

const N: usize = 100;

/// Intents that are no events, and that the engine does not process either.
const UNUSED: &[&str] = &[
    "AD_HOC_SUB_PROCESS_INSTRUCTION COMPLETE",
    "JOB CANCEL",
    "MESSAGE EXPIRE",
    "TIMER CANCEL",
    "PROCESS_INSTANCE ACTIVATE_ELEMENT",
    "PROCESS_INSTANCE COMPLETE_ELEMENT",
    "PROCESS_INSTANCE TERMINATE_ELEMENT",
    "PROCESS_INSTANCE_BATCH ACTIVATE",
    "PROCESS_INSTANCE_BATCH TERMINATE",
    "AUTHORIZATION ADD_ENTITY",
    "AUTHORIZATION REMOVE_ENTITY",
    "MAPPING_RULE ADD_ENTITY",
    "MAPPING_RULE REMOVE_ENTITY",
    "PROFILE ADD_ENTITY",
    "PROFILE REMOVE_ENTITY",
    "USER ADD_ENTITY",
    "USER REMOVE_ENTITY",
];

fn send(world: &mut World, payload: Payload) {
    let name = kind_of(&payload);
    world.request(1, Command::new(NO_KEY, payload), &name);
}

fn entity(kind: EntityType, id: &str) -> IdentityRecord {
    let row = IdentityRecord { name: id.into(), ..IdentityRecord::entity(kind, id) };
    match kind {
        EntityType::User => {
            IdentityRecord { password_hash: PasswordHash { phc: "$argon2id$x".into() }, ..row }
        }
        EntityType::MappingRule => {
            IdentityRecord { claim_name: "sub".into(), claim_value: id.into(), ..row }
        }
        EntityType::Authorization => IdentityRecord {
            resource_type: "PROCESS_DEFINITION".into(),
            resource_id: id.into(),
            permission_types: vec!["READ_PROCESS_INSTANCE".into()],
            ..IdentityRecord::entity(kind, "").with_member(EntityType::User, "user0")
        },
        _ => row,
    }
}

fn set_up(world: &mut World, intent: IdentitySetupIntent, prefix: &str, users: usize) {
    let rows = (0..users).map(|n| entity(EntityType::User, &format!("{prefix}{n}"))).collect();
    send(world, Payload::IdentitySetup(intent, IdentitySetupRecord { rows, ..Default::default() }));
}

/// Imports and resumes an instance of `waiting` with so many jobs.
fn import(world: &mut World, jobs: usize) {
    use hierarchy::{Element, Hierarchy, Process};
    let process = Some(Process { id: "waiting".into(), ..Process::default() });
    let mut elements = vec![Element { key: "root".into(), process, ..Element::default() }];
    elements.extend((0..jobs).map(|n| Element {
        key: n.to_string(),
        parent_key: "root".into(),
        element_id: "plain".into(),
        ..Element::default()
    }));
    let value = ProcessInstanceImportRecord {
        source: "old".into(),
        source_key: "root".into(),
        hierarchy: Hierarchy { elements, steps: Vec::new() }.to_bytes(),
        ..ProcessInstanceImportRecord::default()
    };
    for intent in [ProcessInstanceImportIntent::Import, ProcessInstanceImportIntent::Resume] {
        send(world, Payload::ProcessInstanceImport(intent, Box::new(value.clone())));
    }
}

/// Imports and resumes a definition, and imports a message that so many processes have taken.
fn import_others(world: &mut World, processes: usize) {
    let model = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
        <process id="held" isExecutable="true"><startEvent id="s"/></process></definitions>"#;
    let versions = vec![ImportedVersion { id: "held".into(), version: 1, ..Default::default() }];
    let deployment = DeploymentRecord {
        resources: vec![ResourceRecord { name: "held.bpmn".into(), content: model.into() }],
        import: Some(Box::new(DeploymentImport {
            versions,
            source: "other".into(),
            is_dry_run: false,
        })),
        ..Default::default()
    };
    send(world, Payload::Deployment(DeploymentIntent::Create, deployment));
    let resumption = ProcessInstanceImportRecord { source: "other".into(), ..Default::default() };
    send(
        world,
        Payload::ProcessInstanceImport(ProcessInstanceImportIntent::Resume, Box::new(resumption)),
    );
    let message = MessageImportRecord {
        source: "other".into(),
        source_key: "1".into(),
        message: Some(MessageRecord {
            name: "moved".into(),
            deadline_ms: i64::MAX,
            ..Default::default()
        }),
        correlated_process_ids: (0..processes).map(|n| n.to_string()).collect(),
        ..Default::default()
    };
    send(world, Payload::MessageImport(MessageImportIntent::Import, Box::new(message)));
}

/// The commands that scripts do not have.
fn administer(world: &mut World, argument: usize) {
    use EntityType::*;
    use IdentityIntent::*;
    for intent in
        [IdentitySetupIntent::SetUp, IdentitySetupIntent::Bootstrap, IdentitySetupIntent::Reset]
    {
        set_up(world, intent, "admin", 1);
    }
    set_up(world, IdentitySetupIntent::Initialize, "configured", argument);
    for kind in [User, Group, Role, Tenant, MappingRule, Authorization, Profile] {
        let mut row = entity(kind, "new");
        send(world, Payload::of_identity(Create, row.clone()));
        let created = world.logs().flatten().filter_map(|it| it.payload.identity()).last();
        row.id = created.unwrap().1.id.clone();
        for intent in
            [AddEntity, RemoveEntity].into_iter().filter(|_| !kind.member_types().is_empty())
        {
            send(
                world,
                Payload::of_identity(
                    intent,
                    IdentityRecord::entity(kind, "new").with_member(User, "user0"),
                ),
            );
        }
        for intent in [Update, Delete] {
            send(world, Payload::of_identity(intent, row.clone()));
        }
    }
    import(world, argument);
    import_others(world, argument);
    send(world, Payload::Audit(AuditIntent::Record, Box::default()));
    let retention = RetentionRecord { sequence: 1, rules: vec![RetentionRule::default()] };
    send(world, Payload::Retention(RetentionIntent::Update, retention));
    send(world, Payload::Purge(PurgeIntent::Status, PurgeRecord::default()));
}

fn measure(state: usize, argument: usize, is_mostly_deleted: bool) -> Costs {
    let world = &mut meter::world();
    run(world, include_str!("state.txt"), state);
    set_up(world, IdentitySetupIntent::Initialize, "user", state);
    let groups = 3 * skep_engine::limits::IDENTITY_BACKFILL_ENTRIES_MAX + state;
    run(world, "each create-group group$I", groups);
    run(world, "flush\nrestart", 0);
    if is_mostly_deleted {
        run(world, "each cancel waiting#$I\neach delete versioned v$I\njump PT2H", state * 9 / 10);
    }
    // The first round builds the indexes that are kept in memory.
    for round in [1, 2] {
        meter::take();
        run(
            world,
            &include_str!("commands.txt")
                .replace('@', &round.to_string())
                .replace("$LAST", &(state - round).to_string()),
            argument,
        );
    }
    administer(world, argument);
    let mut costs = meter::take();
    run(world, "scale 3\npurge 1", 0);
    for (name, cost) in meter::take() {
        costs.entry(name).or_insert(cost);
    }
    costs
}

fn assert_growth(small: &Costs, large: &Costs, factor: u64) {
    let of_type = |(name, costs): (&String, _)| {
        // A new partition gets a copy of every definition and group.
        let is_copy = ["SCALE BOOTSTRAP", "IDENTITY_INDEX BACKFILL"].contains(&name.as_str());
        let factor = if is_copy { 15 } else { factor };
        excess(name, total(&small[name]), total(costs), factor)
    };
    let excess = Vec::from_iter(large.iter().flat_map(of_type));
    assert!(excess.is_empty(), "{excess:#?}");
}

#[test]
fn every_type_of_command_is_measured() {
    let costs = measure(N, 1, false);
    let numbers = (0..=u8::MAX).flat_map(|kind| (0..=u8::MAX).map(move |intent| (kind, intent)));
    let payloads =
        numbers.filter_map(|(kind, intent)| Payload::decode(kind, intent, Bytes::new()).unwrap());
    let is_event = |intent: &str| {
        ["ED", "ING", "TAKEN", "THROWN", "RESPONSE"].iter().any(|it| intent.ends_with(it))
            || ["TIMED_OUT", "RECURRED_AFTER_BACKOFF", "SCALING_UP", "SCALED_UP"].contains(&intent)
    };
    let mut missing =
        Vec::from_iter(payloads.filter(|it| !is_event(it.intent_name())).map(|it| kind_of(&it)));
    missing.retain(|it| !costs.contains_key(it) && !UNUSED.contains(&it.as_str()));
    assert!(missing.is_empty(), "add these to commands.txt: {missing:#?}");
}

#[test]
fn cost_does_not_grow_with_the_state() {
    assert_growth(&measure(N, 1, false), &measure(10 * N, 1, false), 2);
}

#[test]
fn cost_does_not_grow_with_deleted_rows() {
    assert_growth(&measure(N, 1, true), &measure(10 * N, 1, true), 2);
}

#[test]
fn cost_is_linear_in_the_arguments() {
    assert_growth(&measure(N, N, false), &measure(N, 10 * N, false), 15);
}

#[test]
fn a_backfill_in_slices_reaches_old_and_new_partitions() {
    let (world, count) =
        (&mut meter::world(), 3 * skep_engine::limits::IDENTITY_BACKFILL_ENTRIES_MAX);
    let script = "features level=2\neach create-group id$I name=name$I\nfeatures level=3\nadvance PT1S\nscale 3
deploy order\n  start -> user approve native groups=<<name$I>> -> end
create order partition=2\ncreate order partition=3";
    run(world, script, count);
    let ids = Vec::from_iter((1..=count).map(|n| format!("id{n}")));
    let tasks = world.logs().flatten().filter_map(|record| match &record.payload {
        Payload::UserTask(UserTaskIntent::Created, task) => Some(&task.candidate_groups),
        _ => None,
    });
    assert_eq!(Vec::from_iter(tasks), [&ids, &ids]);
}
