//! Searches as CSV.

use super::engine::Engine;
use super::*;
use crate::limits::{CSV_PAGE_VALUES, CSV_VARIABLES_MAX};
use crate::transport::console::Console;

const PROCESS: &str = r#"<process id="p" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="a" sourceRef="start" targetRef="pay"/>
    <serviceTask id="pay"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
    </process>"#;

/// What a search answers to somebody who wants CSV: status, kind, name of the file, text.
async fn csv(router: &Router, path: &str, body: Value) -> (u16, String, String, String) {
    let request = Request::post(path)
        .header("accept", "text/csv")
        .header("content-type", "application/json")
        .body(axum::body::Body::from(body.to_string()));
    let response = router.clone().oneshot(request.unwrap()).await.unwrap();
    let header = |name| {
        let value: Option<&http::HeaderValue> = response.headers().get(name);
        value.map(|value| value.to_str().unwrap().to_owned()).unwrap_or_default()
    };
    let (kind, file) = (header("content-type"), header("content-disposition"));
    let status = response.status().as_u16();
    let bytes = response.into_body().collect().await.unwrap().to_bytes();
    (status, kind, file, String::from_utf8(bytes.to_vec()).unwrap())
}

#[tokio::test]
async fn a_list_is_whole_and_has_a_column_for_each_field() {
    let engine = Engine::with(PROCESS).await;
    for number in 0..7 {
        engine.create(json!({"variables": {"formula": "=1+1", "number": number}})).await;
    }
    let body = json!({"sort": [{"field": "name"}, {"field": "variableKey"}]});
    let (status, kind, file, text) = csv(&engine.router, "/v2/variables/search", body).await;
    assert_eq!((status, kind.as_str()), (200, "text/csv; charset=utf-8"));
    assert_eq!(file, "attachment; filename=\"variables.csv\"");
    let lines: Vec<&str> = text.strip_prefix('\u{feff}').unwrap().split("\r\n").collect();
    assert!(lines[0].starts_with("variableKey,name,value,isTruncated,scopeKey,"), "{text}");
    assert_eq!((lines.len(), lines[15]), (16, ""), "{text}");
    // A value is JSON, and begins with a quote.
    assert!(lines[1].contains(",formula,\"\"\"=1+1\"\"\",false,"), "{text}");

    let limited = json!({"page": {"limit": 3, "from": 1}});
    let (_, _, _, text) = csv(&engine.router, "/v2/process-instances/search", limited).await;
    assert_eq!(text.lines().count(), 4, "{text}");
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_long_list_comes_page_by_page() {
    let broker = Arc::new(FakeBroker::echo(1));
    let rows = |numbers: std::ops::Range<i64>| skep_view::ViewResponse {
        rows: numbers
            .map(|number| skep_view::Found {
                place: vec![number.into()],
                json: json!({"jobKey": number.to_string(), "type": "a,b"}).to_string(),
            })
            .collect(),
        total: 3,
        ..skep_view::ViewResponse::default()
    };
    broker.found.lock().insert(1, rows(0..2));
    let request = Request::post("/v2/jobs/search").header("accept", "text/csv");
    let request = request.body(axum::body::Body::empty()).unwrap();
    let response = router(broker.gateway()).oneshot(request).await.unwrap();
    let mut body = response.into_body();
    let mut next = async || {
        let frame = body.frame().await?.unwrap();
        Some(String::from_utf8(frame.into_data().unwrap().to_vec()).unwrap())
    };
    assert_eq!(next().await.as_deref(), Some("\u{feff}jobKey,type\r\n"));
    assert_eq!(next().await.as_deref(), Some("0,\"a,b\"\r\n1,\"a,b\"\r\n"));
    // The next page is asked for when somebody reads on.
    broker.found.lock().insert(1, rows(2..3));
    assert_eq!(next().await.as_deref(), Some("2,\"a,b\"\r\n"));
    broker.found.lock().insert(1, rows(3..3));
    assert_eq!(next().await, None);
}

#[tokio::test]
async fn what_is_refused_is_a_problem_for_everybody() {
    let engine = Engine::with(PROCESS).await;
    for (path, body, expected) in [
        ("/v2/jobs/search", json!({"filter": {"colour": "red"}}), "colour"),
        ("/v2/jobs/search", json!({"page": {"limit": "x"}}), "page.limit"),
        ("/v2/jobs/search", json!({"page": {"before": "x"}}), "page.after"),
        ("/v2/jobs/search", json!([]), "object"),
    ] {
        let (status, kind, _, text) = csv(&engine.router, path, body.clone()).await;
        assert_eq!((status, kind.as_str()), (400, "application/problem+json"), "{body}: {text}");
        assert!(text.contains(expected), "{body}: {text}");
    }
    let (status, ..) = csv(&engine.router, "/v2/messages/publication", json!({})).await;
    assert_eq!(status, 406);
    engine.broker.shutdown().await;
}

/// The cells of the variable columns, with their header.
fn variable_cells(text: &str) -> Vec<Vec<String>> {
    let mut reader = ::csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes());
    let rows: Vec<_> = reader.records().map(Result::unwrap).collect();
    let first = rows[0].iter().position(|it| it.starts_with("variables.")).unwrap();
    rows.iter().map(|row| row.iter().skip(first).map(str::to_owned).collect()).collect()
}

#[tokio::test]
async fn variables_are_columns_with_exact_and_whole_values() {
    let engine = Engine::with(PROCESS).await;
    let long = "ä".repeat(20_000);
    for variables in [
        json!({"id": 9_007_199_254_740_993_i64, "a&b": "=1,2", "other": 1}),
        json!({"id": null, "a&b": long}),
        json!({"id": -1.5, "a&b": {"x": ["y"]}}),
        json!({}),
    ] {
        engine.create(json!({"variables": variables})).await;
    }
    let (job, _) = engine.job("pay", false).await;
    let local =
        format!("/v2/element-instances/{}/variables", job["elementInstanceKey"].as_str().unwrap());
    let body = json!({"variables": {"id": "local"}, "local": true});
    assert_eq!(call(&engine.router, "PUT", &local, Some(body)).await.0, 204);

    let query = "variable=id&variable=a%26b&variable=id";
    let (.., text) =
        csv(&engine.router, &format!("/v2/process-instances/search?{query}"), json!({})).await;
    assert_eq!(
        variable_cells(&text),
        [
            ["variables.id", "variables.a&b"],
            ["9007199254740993", "'=1,2"],
            ["", &long],
            ["-1.5", r#"{"x":["y"]}"#],
            ["", ""],
        ]
    );
    let console = crate::transport::console::router(
        engine.gateway.clone(),
        Console::default(),
        layered_router(engine.gateway.clone()),
    );
    let link = Request::get(format!("/console/api/csv/process-instances?{query}"));
    let linked =
        conforming(console).oneshot(link.body(axum::body::Body::empty()).unwrap()).await.unwrap();
    assert_eq!(linked.into_body().collect().await.unwrap().to_bytes(), text);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn every_page_has_its_variables_and_columns_are_limited() {
    let engine = Engine::with(PROCESS).await;
    let rows = CSV_PAGE_VALUES / CSV_VARIABLES_MAX + 1;
    for number in 0..rows {
        engine.create(json!({"variables": {"v0": number}})).await;
    }
    let columns =
        |count| (0..count).map(|it| format!("variable=v{it}")).collect::<Vec<_>>().join("&");
    let path = format!("/v2/process-instances/search?{}", columns(CSV_VARIABLES_MAX));
    let (.., text) = csv(&engine.router, &path, json!({})).await;
    let numbers: Vec<usize> =
        variable_cells(&text)[1..].iter().map(|it| it[0].parse().unwrap()).collect();
    assert_eq!(numbers, (0..rows).collect::<Vec<_>>());
    for (list, query, expected) in [
        ("process-instances", columns(CSV_VARIABLES_MAX + 1), "at most 50 variable columns"),
        ("process-instances", "variable=".to_owned(), "blank"),
        ("jobs", columns(1), "only /v2/process-instances/search"),
    ] {
        let (status, .., text) =
            csv(&engine.router, &format!("/v2/{list}/search?{query}"), json!({})).await;
        assert!(status == 400 && text.contains(expected), "{status} {text}");
    }
    engine.broker.shutdown().await;
}
