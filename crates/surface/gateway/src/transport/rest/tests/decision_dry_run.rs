//! Dry runs of DMN files.

use super::*;
use crate::limits::DRY_RUN_CASES_MAX;

const FEES: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="g" name="g" namespace="g">
    <decision id="fee" name="Fee"><decisionTable>
        <input><inputExpression><text>total</text></inputExpression></input><output name="fee"/>
        <rule><inputEntry><text>&lt;= 100</text></inputEntry><outputEntry><text>5</text></outputEntry></rule>
        <rule><inputEntry><text>&gt;= 100</text></inputEntry><outputEntry><text>rate</text></outputEntry></rule>
    </decisionTable></decision>
    <decision id="year" name="Year"><literalExpression><text>today().year</text></literalExpression></decision>
    <decision id="long" name="Long"><literalExpression><text>string join(for i in 1..1000 return text)</text></literalExpression></decision>
</definitions>"#;

async fn run(xml: &str, cases: Value) -> (StatusCode, Value) {
    let body = json!({"xml": xml, "cases": cases});
    call(&echo(1).1, "POST", "/v2/decision-definitions/dry-run", Some(body)).await
}

#[tokio::test]
async fn each_case_has_its_output_rules_and_variables() {
    let fee = |variables| json!({"decisionDefinitionId": "fee", "variables": variables});
    let year = json!({"decisionDefinitionId": "year", "evaluationDate": "2011-05-01T00:00:00Z"});
    let totals = [7, 200, 100].map(|total| fee(json!({"total": total, "other": 1})));
    let (status, body) = run(FEES, json!([&totals[..], &[year]].concat())).await;
    assert_eq!(status, 200, "{body}");
    let [small, large, both, year] = &body["results"].as_array().unwrap()[..] else { panic!() };
    let expected = json!({
        "output": "5", "failureMessage": null, "matchedRuleIndexes": [1], "variablesRead": ["total"], "warnings": [],
    });
    assert_eq!(*small, expected);
    assert_eq!(
        (&large["output"], &large["variablesRead"]),
        (&json!("null"), &json!(["rate", "total"]))
    );
    assert!(large["warnings"][0].as_str().unwrap().contains("rate"), "{large}");
    assert!(both["failureMessage"].as_str().unwrap().contains("UNIQUE"), "{both}");
    assert_eq!(year["output"], "2011");
}

#[tokio::test]
async fn bad_input_and_too_much_work_are_rejected_with_the_cause() {
    let fee = json!({"decisionDefinitionId": "fee"});
    let long = json!({"decisionDefinitionId": "long", "variables": {"text": "x".repeat(1_000)}});
    for (xml, cases, expected) in [
        ("<definitions", json!([]), "valid DMN file"),
        (FEES, json!([{"decisionDefinitionId": "tax"}]), "no decision 'tax'"),
        (
            FEES,
            json!([{"decisionDefinitionId": "fee", "evaluationDate": "May"}]),
            "cases[0].evaluationDate",
        ),
        (
            FEES,
            json!([fee, {"decisionDefinitionId": "fee", "variables": [1]}]),
            "cases[1].variables",
        ),
        (FEES, json!(vec![fee; DRY_RUN_CASES_MAX + 1]), "at most 1000 cases"),
        (FEES, json!(vec![long; 20]), "send fewer"),
    ] {
        let (status, problem) = run(xml, cases).await;
        assert_eq!(status, 400, "{expected}");
        assert!(problem["detail"].as_str().unwrap().contains(expected), "{problem}");
    }
}
