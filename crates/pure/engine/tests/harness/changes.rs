//! Commands that change running instances, and how their records are shown.
//!
//! | command | what it does |
//! |---|---|
//! | `modify INSTANCE [begin=a,b] [in=ANCESTOR] [end=a,b] [end-instance=NAME] [move=a:b] [same-scope] [dry-run]` | indented lines are variables: `SCOPE {JSON}`, `- {JSON}` for the instance |
//! | `migrate INSTANCE to="ID v2" [map=a:b,c:c] [dry-run]` | another definition |
//! | `operate cancel\|migrate\|modify\|resolve\|delete on=NAME,NAME [rate=N] ...` | the same for many |
//! | `operate ... selecting`, `append-items on=NAME,NAME`, `start-operation [total=N]`, `abort-operation` | its items arrive in pages |
//! | `suspend-operation`, `resume-operation`, `cancel-operation` | the last one of those |
//! | `evaluate-conditions {JSON} [definition="ID v1"]` | conditional start events |
//! | `suspend INSTANCE`, `resume INSTANCE` | nothing begins in it meanwhile |
//! | `create-listener ID type= on=EVENT,EVENT [retries=] [priority=] [last]`, `update-listener`, `delete-listener` | task listeners of all processes |
//! | `create-cluster-variable NAME [secret] {JSON}`, `update-cluster-variable`, `delete-cluster-variable` | a global cluster variable |
//! | `limit TYPE [active=] [rate= period=MS] [header=]`, `pause-jobs TYPE`, `resume-jobs`, `delete-limit` | job limits |
//! | `create-group ID [name=]`, `update-group`, `delete-group`, `create-tenant ID`, `delete-tenant` | identity data |
//! | `assign-business-id INSTANCE ID` | a name for one that began without |
//! | `forget INSTANCE` | what is kept of one that has ended |
//! | `choose ADHOC a,b [cancel-rest]` | elements of an ad-hoc sub-process |

use skep_protocol::*;

use super::commands::{Arguments, chosen, document, send};
use super::print::{Kind, Names};
use super::world::World;

pub(super) fn run(world: &mut World, arguments: &Arguments<'_>) -> bool {
    let (key, payload) = match arguments.words[0].text.as_str() {
        "modify" => {
            let key = world.names.key(Kind::Element, arguments.subject());
            (key, modify(world, arguments))
        }
        "migrate" => {
            let key = world.names.key(Kind::Element, arguments.subject());
            let record = migration(world, arguments);
            let intent = ProcessInstanceMigrationIntent::Migrate;
            (key, Payload::ProcessInstanceMigration(intent, record))
        }
        "operate" => (NO_KEY, operation(world, arguments)),
        "suspend" | "resume" => {
            let key = world.names.key(Kind::Element, arguments.subject());
            let suspends = arguments.words[0].text == "suspend";
            let intent = if suspends {
                ProcessInstanceIntent::Suspend
            } else {
                ProcessInstanceIntent::Resume
            };
            (key, Payload::ProcessInstance(intent, ProcessInstanceRecord::default()))
        }
        "assign-business-id" => {
            let record = ProcessInstanceBusinessIdRecord {
                business_id: arguments.words[2].text.clone(),
                ..ProcessInstanceBusinessIdRecord::default()
            };
            let intent = ProcessInstanceBusinessIdIntent::Assign;
            let key = world.names.key(Kind::Element, arguments.subject());
            (key, Payload::ProcessInstanceBusinessId(intent, record))
        }
        "forget" => {
            let subject = arguments.subject();
            let key = subject.parse().unwrap_or_else(|_| world.names.key(Kind::Element, subject));
            let record = HistoryDeletionRecord::default();
            (key, Payload::HistoryDeletion(HistoryDeletionIntent::Delete, record))
        }
        "create-listener" => (NO_KEY, listener(GlobalListenerIntent::Create, arguments)),
        "update-listener" => (NO_KEY, listener(GlobalListenerIntent::Update, arguments)),
        "delete-listener" => (NO_KEY, listener(GlobalListenerIntent::Delete, arguments)),
        "create-cluster-variable" => {
            (NO_KEY, cluster_variable(ClusterVariableIntent::Create, arguments))
        }
        "update-cluster-variable" => {
            (NO_KEY, cluster_variable(ClusterVariableIntent::Update, arguments))
        }
        "delete-cluster-variable" => {
            (NO_KEY, cluster_variable(ClusterVariableIntent::Delete, arguments))
        }
        "limit" => (NO_KEY, job_limit(JobLimitIntent::Update, arguments)),
        "pause-jobs" => (NO_KEY, job_limit(JobLimitIntent::Pause, arguments)),
        "resume-jobs" => (NO_KEY, job_limit(JobLimitIntent::Resume, arguments)),
        "delete-limit" => (NO_KEY, job_limit(JobLimitIntent::Delete, arguments)),
        "create-group" => identity(IdentityIntent::Create, EntityType::Group, arguments),
        "update-group" => identity(IdentityIntent::Update, EntityType::Group, arguments),
        "delete-group" => identity(IdentityIntent::Delete, EntityType::Group, arguments),
        "create-tenant" => identity(IdentityIntent::Create, EntityType::Tenant, arguments),
        "delete-tenant" => identity(IdentityIntent::Delete, EntityType::Tenant, arguments),
        "append-items" => selection(world, BatchOperationCreationIntent::Append, arguments),
        "start-operation" => selection(world, BatchOperationCreationIntent::Start, arguments),
        "abort-operation" => selection(world, BatchOperationCreationIntent::Abort, arguments),
        "suspend-operation" => lifecycle(world, BatchOperationLifecycleIntent::Suspend),
        "resume-operation" => lifecycle(world, BatchOperationLifecycleIntent::Resume),
        "cancel-operation" => lifecycle(world, BatchOperationLifecycleIntent::Cancel),
        "evaluate-conditions" => {
            let definition = arguments.get("definition");
            let record = ConditionalEvaluationRecord {
                process_definition_key: definition
                    .map_or(NO_KEY, |name| world.names.key(Kind::Definition, name)),
                variables: arguments.variables(),
                ..ConditionalEvaluationRecord::default()
            };
            (NO_KEY, Payload::ConditionalEvaluation(ConditionalEvaluationIntent::Evaluate, record))
        }
        "choose" => {
            let key = world.names.key(Kind::Element, arguments.subject());
            let ids: Vec<String> = arguments.words[2].text.split(',').map(str::to_owned).collect();
            let record = AdHocSubProcessInstructionRecord {
                activate_elements: chosen(&ids, arguments),
                cancel_remaining_instances: arguments.has("cancel-rest"),
                ..AdHocSubProcessInstructionRecord::default()
            };
            let intent = AdHocSubProcessInstructionIntent::Activate;
            (key, Payload::AdHocSubProcessInstruction(intent, record))
        }
        _ => return false,
    };
    send(world, arguments, Command::new(key, payload));
    true
}

fn identity(intent: IdentityIntent, kind: EntityType, arguments: &Arguments<'_>) -> (Key, Payload) {
    let id = arguments.subject();
    let name = arguments.get("name").unwrap_or(id).to_owned();
    (
        NO_KEY,
        Payload::of_identity(intent, IdentityRecord { name, ..IdentityRecord::entity(kind, id) }),
    )
}

fn cluster_variable(intent: ClusterVariableIntent, arguments: &Arguments<'_>) -> Payload {
    let (name, value) = (arguments.subject().to_owned(), arguments.variables());
    let record = ClusterVariableRecord {
        name,
        value,
        has_secret_references: arguments.has("secret"),
        ..Default::default()
    };
    Payload::ClusterVariable(intent, record)
}

fn job_limit(intent: JobLimitIntent, arguments: &Arguments<'_>) -> Payload {
    let record = JobLimitRecord {
        job_type: arguments.subject().to_owned(),
        max_active: arguments.number("active", 0),
        rate_count: arguments.number("rate", 0),
        rate_period_ms: arguments.number("period", 0),
        header: arguments.text("header"),
        ..JobLimitRecord::default()
    };
    Payload::JobLimit(intent, record)
}

fn permits(names: &Names, value: &JobPermitRecord) -> String {
    let reports = value.reports.iter().map(|it| {
        format!(" {:?}: held={} admitted={} active={}", it.value, it.held, it.admitted, it.active)
    });
    let grants = value
        .grants
        .iter()
        .map(|it| format!(" {:?}: {} to {}", it.value, it.permits, it.partition_id));
    let jobs = value.job_keys.iter().map(|key| format!(" {}", names.name(*key)));
    reports.chain(grants).chain(jobs).collect()
}

fn listener(intent: GlobalListenerIntent, arguments: &Arguments<'_>) -> Payload {
    let record = GlobalListenerRecord {
        id: arguments.subject().to_owned(),
        job_type: arguments.text("type"),
        retries: arguments.number("retries", 3),
        after_non_global: arguments.has("last"),
        priority: arguments.number("priority", 0),
        event_types: arguments.list("on"),
    };
    Payload::GlobalListener(intent, record)
}

fn modify(world: &World, arguments: &Arguments<'_>) -> Payload {
    let intent = ProcessInstanceModificationIntent::Modify;
    Payload::ProcessInstanceModification(intent, modification(world, arguments))
}

fn modification(world: &World, arguments: &Arguments<'_>) -> ProcessInstanceModificationRecord {
    let ancestor_scope_key =
        arguments.get("in").map_or(NO_KEY, |name| world.names.key(Kind::Element, name));
    let variables = arguments.lines.iter().map(|line| {
        let (scope, json) = line.trim().split_once(' ').expect("SCOPE {JSON}");
        let element_id = if scope == "-" { String::new() } else { scope.to_owned() };
        VariableInstruction { element_id, variables: document(json) }
    });
    let variable_instructions: Vec<_> = variables.collect();
    let activate = |element_id: &str| ActivateInstruction {
        element_id: element_id.to_owned(),
        ancestor_scope_key,
        variable_instructions: variable_instructions.clone(),
    };
    let named = |element_id: &str| TerminateInstruction {
        element_id: element_id.to_owned(),
        ..TerminateInstruction::default()
    };
    let mut terminate_instructions: Vec<_> =
        arguments.list("end").iter().map(|id| named(id)).collect();
    terminate_instructions.extend(arguments.list("end-instance").iter().map(|name| {
        TerminateInstruction {
            element_instance_key: world.names.key(Kind::Element, name),
            ..TerminateInstruction::default()
        }
    }));
    let moves = arguments.list("move");
    let moves = moves.iter().map(|one| {
        let (from, to) = one.split_once(':').expect("move=from:to");
        MoveInstruction {
            source: Some(named(from)),
            target: Some(activate(to)),
            infers_ancestor: arguments.has("same-scope"),
        }
    });
    ProcessInstanceModificationRecord {
        activate_instructions: arguments.list("begin").iter().map(|id| activate(id)).collect(),
        terminate_instructions,
        move_instructions: moves.collect(),
        dry_run: arguments.has("dry-run"),
        ..ProcessInstanceModificationRecord::default()
    }
}

fn migration(world: &World, arguments: &Arguments<'_>) -> ProcessInstanceMigrationRecord {
    let mapping = arguments.list("map");
    let mapping = mapping.iter().map(|one| {
        let (from, to) = one.split_once(':').expect("map=from:to");
        MappingInstruction { source_element_id: from.to_owned(), target_element_id: to.to_owned() }
    });
    let target = arguments.get("to").expect("to=\"ID v2\"");
    ProcessInstanceMigrationRecord {
        target_process_definition_key: target
            .parse()
            .unwrap_or_else(|_| world.names.key(Kind::Definition, target)),
        mapping_instructions: mapping.collect(),
        dry_run: arguments.has("dry-run"),
        ..ProcessInstanceMigrationRecord::default()
    }
}

fn operation(world: &World, arguments: &Arguments<'_>) -> Payload {
    let mut record = BatchOperationRecord {
        items_per_second: arguments.number("rate", 0),
        is_selecting: arguments.has("selecting"),
        variables: arguments.variables(),
        ..BatchOperationRecord::default()
    };
    let (kind, of) = match arguments.subject() {
        "cancel" => (BatchOperationType::CancelProcessInstance, Kind::Element),
        "delete" => (BatchOperationType::DeleteProcessInstance, Kind::Element),
        "resolve" => (BatchOperationType::ResolveIncident, Kind::Element),
        "suspend" => (BatchOperationType::SuspendProcessInstance, Kind::Element),
        "resume" => (BatchOperationType::ResumeProcessInstance, Kind::Element),
        "update" => {
            record.job = Some(Box::new(JobRecord {
                retries: arguments.number("retries", 1),
                changes_retries: true,
                ..JobRecord::default()
            }));
            (BatchOperationType::UpdateJob, Kind::Job)
        }
        "modify" => {
            record.modification = Some(Box::new(modification(world, arguments)));
            (BatchOperationType::ModifyProcessInstance, Kind::Element)
        }
        "migrate" => {
            record.migration = Some(Box::new(migration(world, arguments)));
            (BatchOperationType::MigrateProcessInstance, Kind::Element)
        }
        other => panic!("`{other}` is no operation"),
    };
    record.batch_operation_type = kind as i32;
    record.item_keys = items(world, of, arguments);
    Payload::BatchOperationCreation(BatchOperationCreationIntent::Create, record)
}

fn items(world: &World, kind: Kind, arguments: &Arguments<'_>) -> Vec<Key> {
    let names = arguments.list("on");
    names.iter().map(|name| name.parse().unwrap_or_else(|_| world.names.key(kind, name))).collect()
}

fn selection(
    world: &World,
    intent: BatchOperationCreationIntent,
    arguments: &Arguments<'_>,
) -> (Key, Payload) {
    let record = BatchOperationRecord {
        item_keys: items(world, Kind::Element, arguments),
        total_items: arguments.number("total", 0),
        ..last_operation(world)
    };
    (NO_KEY, Payload::BatchOperationCreation(intent, record))
}

fn lifecycle(world: &World, intent: BatchOperationLifecycleIntent) -> (Key, Payload) {
    (NO_KEY, Payload::BatchOperationLifecycle(intent, last_operation(world)))
}

fn last_operation(world: &World) -> BatchOperationRecord {
    let created = |record: &Record| match &record.payload {
        Payload::BatchOperationCreation(BatchOperationCreationIntent::Created, _) => {
            Some(record.key)
        }
        _ => None,
    };
    let batch_operation_key =
        world.logs().flatten().filter_map(created).last().expect("an operation");
    BatchOperationRecord { batch_operation_key, ..BatchOperationRecord::default() }
}

/// What a record about such a change says; none when it is about something else.
pub(super) fn describe(names: &Names, payload: &Payload) -> Option<(String, String)> {
    Some(match payload {
        Payload::ProcessInstanceModification(_, value) => {
            (names.name(value.process_instance_key).to_owned(), String::new())
        }
        Payload::ProcessInstanceMigration(_, value) => {
            let target = names.name(value.target_process_definition_key);
            (names.name(value.process_instance_key).to_owned(), format!(" to {target}"))
        }
        Payload::BatchOperationCreation(_, value)
        | Payload::BatchOperationExecution(_, value)
        | Payload::BatchOperationLifecycle(_, value) => {
            let items: Vec<&str> = value.item_keys.iter().map(|key| names.name(*key)).collect();
            let refused = match value.error_message.as_str() {
                "" => String::new(),
                reason => format!(" refused: \"{}\"", names.replace(reason)),
            };
            let items =
                if items.is_empty() { String::new() } else { format!(" {}", items.join(",")) };
            (names.name(value.batch_operation_key).to_owned(), items + &refused)
        }
        Payload::ProcessInstanceBusinessId(_, value) => {
            (names.name(value.process_instance_key).to_owned(), format!(" {}", value.business_id))
        }
        Payload::DefinitionDrain(_, value) => {
            let name = names.name(value.process_definition_key).to_owned();
            (name, format!(" partition={}", value.partition_id))
        }
        Payload::HistoryDeletion(_, value) => {
            (names.name(value.resource_key).to_owned(), String::new())
        }
        Payload::ClusterVariable(_, value) => (value.name.clone(), String::new()),
        Payload::JobLimit(_, value) => {
            (value.job_type.clone(), if value.is_paused { " paused" } else { "" }.to_owned())
        }
        Payload::JobPermit(_, value) => (value.job_type.clone(), permits(names, value)),
        Payload::Group(_, value) => (value.record.id.clone(), String::new()),
        Payload::Tenant(_, value) => (value.record.id.clone(), String::new()),
        Payload::IdentityIndex(_, value) => {
            let end = if value.is_complete { " complete" } else { "" };
            (String::new(), format!(" entries={}{end}", value.entries.len()))
        }
        Payload::GlobalListener(_, value) => (value.id.clone(), String::new()),
        Payload::ConditionalEvaluation(_, value) => {
            let started = value.started.iter().map(|one| names.name(one.process_instance_key));
            (String::new(), format!(" starts [{}]", started.collect::<Vec<_>>().join(", ")))
        }
        _ => return None,
    })
}
