//! Restricted queries over rows that the tests write directly.

use std::sync::atomic::{AtomicU64, Ordering};

use prost::Message;
use skep_protocol::access::{PermissionType, Rights};
use skep_protocol::{DEFAULT_TENANT, permission};
use skep_search::{Condition, Order, Search, Value};

use super::*;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::entity::access::{READ_INSTANCE, READ_TASK};
use crate::entity::{self, Entity};
use crate::error::ViewError;
use crate::partition::Partition;
use crate::request::{SearchQuery, StatisticQuery, ViewQuery, ViewRequest, ViewResponse};

fn partition(rows: &str) -> Partition {
    let database = Database::in_memory().unwrap();
    database.transact(|it| it.execute_batch(rows)).unwrap();
    let partition = Partition::new(1, database).unwrap();
    partition.write(&Batch::default(), Watermark::default()).unwrap();
    partition
}

fn rights(permission: Permission, ids: Ids) -> Rights {
    let tenants = Ids::from_iter([DEFAULT_TENANT]);
    Rights { tenants, permissions: [(permission, ids)].into(), ..Rights::default() }
}

fn asked(question: ViewQuery, rights: Option<&Rights>) -> ViewRequest {
    let question = match rights.cloned() {
        Some(rights) => ViewQuery::Restricted(Box::new(Restricted {
            rights,
            question: Some(question),
            ..Restricted::default()
        })),
        None => question,
    };
    ViewRequest { position: 0, question: Some(question) }
}

/// The first page, as the gateway requests it.
fn page(entity: &Entity, filter: &[(&str, Value)], newest: Option<&str>) -> SearchQuery {
    let number = |name: &str| entity.fields().iter().find(|it| it.name == name).unwrap().number;
    let condition = |(name, value): &(&str, Value)| Condition {
        field: number(name),
        operands: vec![value.clone()],
        ..Condition::default()
    };
    let newest = newest.map(|name| Order { field: number(name), descending: true });
    let search = Search {
        conditions: filter.iter().map(condition).collect(),
        order: newest.into_iter().chain([Order::default()]).collect(),
        limit: 100,
        count_max: 10_001,
        ..Search::default()
    };
    SearchQuery { entity: entity.name.to_owned(), search, values: 0 }
}

fn keys(partition: &Partition, entity: &Entity, rights: &Rights) -> Vec<Key> {
    let query = asked(ViewQuery::Keys(page(entity, &[], None)), Some(rights));
    let mut keys = partition.execute(&query, None).unwrap().keys;
    keys.sort_unstable();
    keys
}

#[test]
fn task_properties_select_the_same_tasks_as_in_the_engine() {
    let tasks: Vec<(Key, &str, Vec<String>, Vec<String>)> = (0..8)
        .map(|bits: Key| {
            let pick = |bit: Key, own| if bits & bit == 0 { "evening" } else { own };
            (
                10 + bits,
                pick(1, "eve"),
                vec![pick(2, "eve").to_owned()],
                vec![pick(4, "sales").to_owned()],
            )
        })
        .collect();
    let mut rows = "INSERT INTO process_definition (key, id) VALUES (1, 'p'), (2, 'p');
        INSERT INTO definition_tenant VALUES (2, 'red');"
        .to_owned();
    for (key, assignee, users, groups) in &tasks {
        let values = format!("'{assignee}', '{users:?}', '{groups:?}'");
        rows +=
            "INSERT INTO user_task (key, definition, assignee, candidate_users, candidate_groups) ";
        rows += &format!(
            "VALUES ({key}, 1, {values}), ({key} + 100, 2, {values}), ({key} + 200, NULL, {values});"
        );
    }
    let partition = partition(&rows);
    let one = ["assignee", "candidateUsers", "candidateGroups"].map(|it| Ids::from_iter([it]));
    for properties in one.into_iter().chain([
        Ids::None,
        Ids::All,
        Ids::from_iter(["assignee", "candidateGroups"]),
    ]) {
        for username in [Some("eve".into()), None] {
            let groups = Ids::from_iter(["sales", "it's"]);
            let rights = Rights {
                username,
                groups,
                ..rights(permission!(UserTask: Read), properties.clone())
            };
            let allowed = tasks.iter().filter(|(_, assignee, users, groups)| {
                rights.allows_task(PermissionType::Read, assignee, users, groups)
            });
            let expected: Vec<Key> = allowed.map(|task| task.0).collect();
            assert_eq!(keys(&partition, &entity::USER_TASKS, &rights), expected, "{rights:?}");
        }
    }
}

#[test]
fn new_and_deleted_definitions_keep_their_instances_readable() {
    let partition = partition("");
    let rights = rights(READ_INSTANCE, Ids::from_iter(["p"]));
    for (key, tenant, expected) in
        [(1, "", vec![101]), (2, "red", vec![101]), (3, "", vec![101, 103])]
    {
        let mut batch = Batch::default();
        batch.set_tenant(key, tenant);
        let row = batch.process_definitions.entry(key).or_default();
        (row.id, row.state) =
            (Some("p".to_owned()), Some(entity::state::DefinitionState::Deleted.number()));
        batch.process_instances.row(100 + key).definition = Some(key);
        partition.write(&batch, Watermark::default()).unwrap();
        assert_eq!(keys(&partition, &entity::PROCESS_INSTANCES, &rights), expected);
    }
}

#[test]
fn one_activation_counts_in_the_tenant_of_each_job() {
    let partition = partition(
        "INSERT INTO definition_tenant VALUES (2, 'red'); INSERT INTO job (key, definition) VALUES (11, 1), (12, 2), (13, 2);",
    );
    let mut batch = Batch::default();
    batch.counters.activated("pay", 5, "worker", &[11, 12, 13]);
    partition.write(&batch, Watermark::default()).unwrap();
    for (tenant, activated) in [(DEFAULT_TENANT, 1), ("red", 2)] {
        let rights = Rights { tenants: Ids::from_iter([tenant]), ..Rights::unrestricted() };
        let counted = StatisticQuery {
            statistic: crate::statistic::JOB_WORKERS.name.to_owned(),
            ..StatisticQuery::default()
        };
        let groups = partition
            .execute(&asked(ViewQuery::Count(counted), Some(&rights)), None)
            .unwrap()
            .groups;
        assert_eq!((groups.len(), groups[0].number(1)), (1, activated));
    }
}

#[test]
fn a_query_that_cannot_be_restricted_is_rejected() {
    let (partition, all) = (partition(""), Rights::unrestricted());
    let run = |question| partition.execute(&asked(question, Some(&all)), None);
    let nested =
        asked(ViewQuery::Keys(page(&entity::JOBS, &[], None)), Some(&all)).question.unwrap();
    for question in [ViewQuery::Changes(0), ViewQuery::Usage(0), ViewQuery::Inventory(()), nested] {
        assert!(matches!(run(question), Err(ViewError::Unknown)));
    }
    let by_total = page(&entity::BATCH_OPERATIONS, &[("total", Value::from(3))], None);
    assert!(matches!(run(ViewQuery::Search(by_total)), Err(ViewError::Restricted("total"))));
}

#[test]
fn an_earlier_release_finds_no_query_in_a_restricted_one() {
    #[derive(Clone, PartialEq, Message)]
    struct Earlier {
        #[prost(oneof = "ViewQuery", tags = "2, 3, 10, 11, 12, 20, 21, 22")]
        question: Option<ViewQuery>,
    }
    let rights = rights(READ_INSTANCE, Ids::from_iter(["p"]));
    let query = asked(ViewQuery::Search(page(&entity::JOBS, &[], None)), Some(&rights));
    assert_eq!(Earlier::decode(&*query.encode_to_vec()).unwrap().question, None);
    assert_eq!(ViewRequest::decode(&*query.encode_to_vec()).unwrap(), query);
}

/// Instances of 1 250 processes, every tenth active, each with a job, a task and a variable.
fn history(instances: usize) -> Partition {
    partition(&format!(
        "CREATE TEMP TABLE n AS WITH RECURSIVE n (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM n WHERE n < {instances})
            SELECT n, 10000 + 4 * n AS key, 1 + n % 1250 AS definition, n % 11 != 0 AS has_ended FROM n;
        INSERT INTO process_definition (key, id, name, version, state) SELECT n, 'process-' || n, 'Name', 1, 0 FROM n WHERE n <= 1250;
        INSERT INTO process_instance (key, definition, parent, root, business_id, state, started, ended)
            SELECT key, definition, 0, key, 'order-' || n, has_ended, n, nullif(has_ended, 0) FROM n;
        INSERT INTO job (key, instance, definition, job_type, state, ended)
            SELECT key + 1, key, definition, 'pay', has_ended, nullif(has_ended, 0) FROM n;
        INSERT INTO user_task (key, instance, definition, state, ended)
            SELECT key + 2, key, definition, 1 + 4 * has_ended, nullif(has_ended, 0) FROM n;
        INSERT INTO variable_row SELECT key + 3, 3, NULL, 'amount', n FROM n;
        INSERT INTO variable_name SELECT key, 'amount' FROM process_definition;"
    ))
}

/// Typical searches, each by an administrator and by a user with rights on 1 000 processes.
fn searches() -> Vec<(&'static str, [ViewRequest; 2])> {
    let ids: Ids = (1..=1_000).map(|number| format!("process-{number}")).collect();
    let mut user = rights(READ_INSTANCE, ids.clone());
    user.permissions.insert(READ_TASK, ids);
    let instances = &entity::PROCESS_INSTANCES;
    let searches = [
        ("instances", page(instances, &[], None)),
        ("instances, newest first", page(instances, &[], Some("startDate"))),
        ("active instances", page(instances, &[("state", "ACTIVE".into())], Some("startDate"))),
        (
            "instances of a process",
            page(instances, &[("processDefinitionId", "process-7".into())], None),
        ),
        ("instance by business id", page(instances, &[("businessId", "order-7".into())], None)),
        ("open tasks", page(&entity::USER_TASKS, &[("state", "CREATED".into())], Some("priority"))),
        ("jobs", page(&entity::JOBS, &[], None)),
        ("variables by name", page(&entity::VARIABLES, &[("name", "amount".into())], None)),
    ];
    let both = |search: SearchQuery| {
        [None, Some(&user)].map(|it| asked(ViewQuery::Search(search.clone()), it))
    };
    searches.into_iter().map(|(name, search)| (name, both(search))).collect()
}

fn steps(partition: &Partition, query: &ViewRequest) -> (ViewResponse, u64) {
    let steps = Arc::new(AtomicU64::new(0));
    (partition.execute(query, Some(steps.clone())).unwrap(), steps.load(Ordering::Relaxed))
}

#[test]
fn rights_on_many_processes_keep_the_query_plan() {
    let partition = history(20_000);
    // The first restricted query loads the catalog.
    keys(&partition, &entity::JOBS, &Rights::default());
    for (name, [admin, user]) in searches() {
        let ((all, base), (own, restricted)) =
            (steps(&partition, &admin), steps(&partition, &user));
        assert!(own.total > 0 && own.total <= all.total, "{name}");
        // The check of a row takes a few steps. A lost index takes many times as many.
        assert!(
            restricted <= 4 * base,
            "{name}: {restricted} steps, and {base} without a restriction"
        );
    }
}
