//! Searches in user tasks, what they see, and expressions over that.

use skep_engine::read::{Alternative, Evaluated, Evaluation, UserTask, UserTaskField};

use super::*;

/// Its priority is the variable `n`; from 5 on a second group may do it.
const REVIEW: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <process id="review" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="f1" sourceRef="start" targetRef="look"/>
    <userTask id="look" name="Look at it"><extensionElements>
      <zeebe:userTask/>
      <zeebe:assignmentDefinition candidateGroups="=if n &lt; 5 then [&quot;a&quot;] else [&quot;a&quot;, &quot;b&quot;]"/>
      <zeebe:priorityDefinition priority="=n"/>
      <zeebe:ioMapping><zeebe:input source="=n * 2" target="x"/></zeebe:ioMapping>
    </extensionElements></userTask>
  </process>
</definitions>"#;

/// `{n, x: 9}` as MessagePack.
fn variables(n: u8) -> [u8; 7] {
    [0x82, 0xa1, b'n', n, 0xa1, b'x', 9]
}

fn tasks(engine: &mut Engine, search: Search) -> Page<UserTask> {
    let question = StateQuery::UserTasks(search);
    let StateResult::UserTasks(all) = ask(engine, &question, usize::MAX) else { panic!("tasks") };
    for rows_max in [1, 7] {
        assert_eq!(ask(engine, &question, rows_max), StateResult::UserTasks(all.clone()));
    }
    all
}

fn is(field: UserTaskField, test: Test, operand: impl Into<Value>) -> Condition {
    let operands = vec![operand.into()];
    Condition { field: field as i32, test: test as i32, operands, ..Condition::default() }
}

fn priorities(found: &Page<UserTask>) -> Vec<i32> {
    found.rows.iter().map(|row| row.record.priority).collect()
}

#[test]
fn user_tasks_are_found_by_what_they_are_and_what_they_see() {
    let mut run = Run::with(REVIEW);
    let instances: Vec<Key> =
        (0..20).map(|n| run.create_with("review", 0, &variables(n))).collect();
    let order = |field: UserTaskField, descending| Order { field: field as i32, descending };
    let urgent_first = Search {
        order: vec![order(UserTaskField::Priority, true), order(UserTaskField::UserTaskKey, false)],
        limit: 3,
        count_max: 100,
        ..Search::default()
    };
    let mut search = |conditions, any| {
        tasks(&mut run.engine, Search { conditions, any, ..urgent_first.clone() })
    };

    let of_group = is(UserTaskField::CandidateGroup, Test::In, "b");
    let found = search(vec![of_group.clone()], vec![]);
    assert_eq!((priorities(&found), found.total, found.more), (vec![19, 18, 17], 15, true));
    let first = &found.rows[0];
    assert_eq!(
        (first.name.as_str(), first.process_name.as_str(), first.state.as_str()),
        ("Look at it", "review", "CREATED")
    );
    let found = search(vec![is(UserTaskField::CandidateGroup, Test::NotIn, "b")], vec![]);
    assert_eq!((priorities(&found), found.total), (vec![4, 3, 2], 5));

    let named = is(UserTaskField::Name, Test::Like, "Look*");
    let low = is(UserTaskField::Priority, Test::Below, 10);
    assert_eq!(search(vec![named.clone(), low], vec![]).total, 10);
    let seven = Condition {
        variable: "n".to_owned(),
        ..is(UserTaskField::InstanceVariable, Test::In, "7")
    };
    assert_eq!(priorities(&search(vec![seven], vec![])), [7]);
    let doubled =
        Condition { variable: "x".to_owned(), ..is(UserTaskField::LocalVariable, Test::In, "12") };
    let either = vec![
        Alternative { conditions: vec![doubled] },
        Alternative { conditions: vec![named, is(UserTaskField::Priority, Test::In, 11)] },
    ];
    assert_eq!(priorities(&search(vec![of_group], either)), [11, 6]);
    let instance = instances[12].cast_signed();
    let of_instance = is(UserTaskField::ProcessInstanceKey, Test::In, instance);
    assert_eq!(priorities(&search(vec![of_instance], vec![])), [12]);
}

#[test]
fn an_expression_sees_the_variables_around_a_task() {
    let mut run = Run::with(REVIEW);
    let instance = run.create_with("review", 0, &variables(21));
    let scope_key = tasks(&mut run.engine, Search { limit: 1, ..Search::default() }).rows[0]
        .record
        .element_instance_key;

    let mut evaluate = |expression: &str, scope_key| {
        let evaluation = Evaluation {
            expression: expression.to_owned(),
            scope_key,
            variables: Bytes::from_static(&[0x81, 0xa1, b'n', 1]),
            ..Evaluation::default()
        };
        match ask(&mut run.engine, &StateQuery::Evaluation(evaluation), 1) {
            StateResult::Evaluation(evaluated) => evaluated,
            other => panic!("{other:?}"),
        }
    };
    let value = |value| Evaluated {
        has_scope: true,
        value: Bytes::copy_from_slice(&[value]),
        ..Evaluated::default()
    };
    assert_eq!(evaluate("n + x", scope_key), value(43), "what is given comes first");
    assert_eq!(evaluate("n + x", instance), value(10));
    let alone = evaluate("n + x", NO_KEY);
    assert_eq!((alone.value.as_ref(), alone.warnings.is_empty()), (&[0xc0_u8] as &[u8], false));
    assert!(!evaluate("n", instance + 1_000).has_scope);
    assert!(evaluate("n +", instance).failure.contains("n +"));
    let endless = evaluate("count(for i in 1..100000000 return i)", NO_KEY);
    assert!(!endless.failure.is_empty(), "the work of an expression has a limit");
}
