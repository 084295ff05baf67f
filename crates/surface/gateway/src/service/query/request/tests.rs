use serde_json::json;
use skep_search::{Cell, Row};

use super::*;

const FIELDS: &[Field] = &[
    Field::new("key", 0, Kind::Key),
    Field::new("name", 1, Kind::Text),
    Field::new("message", 2, Kind::Prose),
    Field::new("kind", 3, Kind::Choice(&["ONE", "TWO"])),
    Field::new("since", 4, Kind::Time),
];

struct Thing;

impl Row for Thing {
    fn cell(&self, field: i32) -> Cell<'_> {
        match field {
            0 => Cell::Number(2_251_799_813_685_249),
            1 => Cell::Text("order"),
            2 => Cell::Text("No more retries left, said pay()"),
            3 => Cell::Text("ONE"),
            _ => Cell::Number(1_700_000_000_000),
        }
    }
}

fn read(body: Value) -> Query {
    Query::read(&body, FIELDS, 1).unwrap()
}

fn refused(body: Value) -> String {
    Query::read(&body, FIELDS, 1).err().expect("refused").message
}

#[test]
fn filters_mean_what_the_contract_says() {
    for (filter, holds) in [
        (json!({"key": "2251799813685249"}), true),
        (json!({"key": 2_251_799_813_685_249_i64}), true),
        (json!({"key": {"$in": ["1", "2251799813685249"]}}), true),
        (json!({"key": {"$notIn": ["2251799813685249"]}}), false),
        (json!({"name": {"$like": "or*", "$neq": "orders"}}), true),
        (json!({"name": {"$like": "or?"}}), false),
        (json!({"message": "more RETRIES"}), true),
        (json!({"message": {"$like": "retr*"}}), true),
        (json!({"message": {"$neq": "retries"}}), false),
        (json!({"kind": "one"}), true),
        (json!({"kind": {"$exists": false}}), false),
        (
            json!({"since": {"$gte": "2023-11-14T22:13:20Z", "$lt": "2023-11-14T23:13:21+01:00"}}),
            true,
        ),
        (json!({"since": {"$gt": "2023-11-14T22:13:20.000Z"}}), false),
        (json!({"name": null}), true),
    ] {
        let query = read(json!({ "filter": filter }));
        let all = query.conditions.iter().all(|it| it.holds(Thing.cell(it.field)));
        assert_eq!(all, holds, "{filter}");
    }
}

#[test]
fn everything_that_is_not_understood_is_named_at_once() {
    let problems = refused(json!({
        "filter": {"colour": "red", "kind": "three", "key": {"$gt": "1"}, "since": "today", "name": {"$in": "a"}},
        "sort": [{"field": "message"}, {"field": "name", "order": "up"}],
        "page": {"limit": 10_001, "offset": 3},
        "size": 4,
    }));
    for part in
        ["colour", "three", "$gt", "today", "an array", "message", "UP", "10001", "offset", "size"]
    {
        assert!(problems.contains(part), "{part}: {problems}");
    }
    assert!(refused(json!([])).contains("object"));
}

#[test]
fn the_key_ends_every_order_and_cursors_belong_to_one() {
    let by_name = json!([{"field": "name", "order": "desc"}]);
    let query = read(json!({"sort": by_name}));
    assert_eq!(
        query.order.iter().map(|it| (it.field, it.descending)).collect::<Vec<_>>(),
        [(1, true), (0, false)]
    );
    assert_eq!(query.page, PageRequest { limit: 100, start: Start::Offset(0) });

    let cursor = cursor::write(&query.order, vec![Thing.cell(1).into(), Thing.cell(0).into()]);
    assert!(cursor.len() <= 300 && cursor.len().is_multiple_of(4));
    let next = read(json!({"sort": by_name, "page": {"after": cursor, "limit": 5}}));
    assert_eq!(next.page.start, Start::After(vec!["order".into(), 2_251_799_813_685_249.into()]));
    assert!(refused(json!({"page": {"after": cursor}})).contains("different sort order"));
    assert!(refused(json!({"page": {"before": "Zm9v"}})).contains("not a valid cursor"));
    let both = json!({"sort": by_name, "page": {"after": cursor, "before": cursor}});
    assert!(refused(both).contains("only one"));
    assert!(refused(json!({"page": {"from": 9_950}})).contains("endCursor"));
}
