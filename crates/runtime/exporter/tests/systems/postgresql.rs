//! The PostgreSQL exporter against a real server.

use bytes::Bytes;
use skep_exporter::{Built, Kind};
use skep_feed::{DeadLetterAction, DeadLetterRequest, Timelines};
use skep_protocol::{JobIntent, JobRecord, Payload};

use crate::database::{CERTIFICATES, Database};
use crate::log::Log;
use crate::pooler::Pooler;
use crate::{export, exporter, one_of_each, trouble, variable};

const VARIABLES: &str = "SELECT count(*) FROM skep.variable";

fn to(url: &str) -> Built {
    exporter(Kind::PostgreSql, &[("url", url), ("bulk.delay", "0"), ("bulk.size", "2")])
}

fn variables(names: &[&str]) -> Log {
    Log::of(names.iter().map(|name| variable(name, 1)).collect())
}

/// Exports a log, and fails at the first error.
async fn export_cleanly(exporter: Built, log: &Log) {
    assert_eq!(first_error(exporter, log).await, None);
}

/// Exports a log up to its end or the first error.
async fn first_error(exporter: Built, log: &Log) -> Option<String> {
    let run = tokio::spawn(exporter.reader.read(Box::new(log.clone())));
    let error = loop {
        let report = exporter.control.reports().remove(&1).unwrap_or_default();
        if report.last_error.is_some() || report.position == log.last_export_position() {
            break report.last_error.map(|error| error.reason);
        }
        tokio::task::yield_now().await;
    };
    run.abort();
    error
}

#[tokio::test]
async fn every_record_counts_once() {
    let Some(database) = Database::start() else { return };
    let mut payloads = one_of_each();
    payloads.push(variable("last", 10));
    let (log, url) = (Log::of(payloads), database.url("skep"));
    export_cleanly(to(&url), &log).await;
    assert_eq!(database.count(VARIABLES).await, 2);
    assert_eq!(database.count("SELECT count(*) FROM skep.process_instance").await, 1);
    let position =
        database.count("SELECT position FROM skep.positions WHERE partition_id = 1").await;
    assert_eq!(position.cast_unsigned(), log.last_export_position());
    let named = "SELECT key FROM skep.variable WHERE name = 'last' AND intent = 'CREATED'";
    assert_eq!(database.count(named).await, position);

    // A leader that knows of nothing sends everything again, and nothing changes: rows that are gone stay so.
    database.execute("DELETE FROM skep.job").await;
    export_cleanly(to(&url), &log.forgotten()).await;
    assert_eq!(database.count("SELECT count(*) FROM skep.job").await, 0);
}

#[tokio::test]
async fn a_nul_character_is_replaced_wherever_it_is() {
    let Some(database) = Database::start() else { return };
    let job = JobRecord {
        job_type: "a\0b".to_owned(),
        variables: Bytes::from_static(b"\x82\xa2k\0\xa2v\0\xa1t\xa6\\u0000"),
        ..JobRecord::default()
    };
    let log = Log::of(vec![Payload::Job(JobIntent::Completed, job)]);
    export_cleanly(to(&database.url("skep")), &log).await;
    let query = "SELECT count(*) FROM skep.job WHERE type = 'a\u{fffd}b' \
                 AND variables->>'k\u{fffd}' = 'v\u{fffd}' AND variables->>'t' = '\\u0000'";
    assert_eq!(database.count(query).await, 1);
}

#[tokio::test]
async fn records_after_a_restore_arrive_and_another_log_is_an_error() {
    let Some(database) = Database::start() else { return };
    let url = database.url("skep");
    export_cleanly(to(&url), &variables(&["kept", "lost", "lost", "lost"])).await;
    let error = trouble(to(&url), &variables(&["other"])).await;
    assert!(error.contains("up to position 4, which this log has not reached"), "{error}");

    database.execute("UPDATE skep.variable SET created_at = 'epoch'").await;
    let timeline = Timelines::default().branch(1, 1, 1_800_000_000_000);
    export_cleanly(to(&url), &variables(&["kept", "new"]).restored(timeline)).await;
    let new = "SELECT key FROM skep.variable WHERE name = 'new' AND created_at = updated_at";
    assert_eq!(database.count(new).await, 2, "the row of the reused key is replaced as a whole");
}

#[tokio::test]
async fn a_dead_letter_arrives_although_its_position_has_been_passed() {
    let Some(database) = Database::start() else { return };
    let url = database.url("skep");
    export_cleanly(to(&url), &variables(&["a"])).await;
    let reset = "TRUNCATE skep.variable, skep.positions; ALTER TABLE skep.variable ALTER name TYPE varchar(2)";
    database.execute(reset).await;
    let (log, exporter) = (variables(&["long", "a", "longer", "b"]), to(&url));
    let run = tokio::spawn(exporter.reader.read(Box::new(log.clone())));
    log.is_acknowledged().await;
    assert_eq!(database.count(VARIABLES).await, 2);

    database.execute("ALTER TABLE skep.variable ALTER name TYPE text").await;
    let (name, action) = (exporter.name.clone(), DeadLetterAction::Retry);
    let request = DeadLetterRequest { exporter: name, partition: None, position: None, action };
    assert!(exporter.reader.dead_letters(&request).unwrap().contains(r#""count":2"#));
    while exporter.control.reports()[&1].dead_letters > 0 {
        tokio::task::yield_now().await;
    }
    assert_eq!(database.count(VARIABLES).await, 4);
    assert_eq!(database.count("SELECT position FROM skep.positions").await, 4);
    run.abort();
}

#[tokio::test]
async fn a_pooler_may_reset_the_session_after_every_transaction() {
    let Some(database) = Database::start() else { return };
    let Some(pooler) = Pooler::start(&database) else { return };
    export_cleanly(to(&pooler.url), &variables(&["v"; 9])).await;
    assert_eq!(database.count(VARIABLES).await, 9);
}

#[tokio::test]
async fn a_long_report_delays_only_a_missing_column() {
    let Some(database) = Database::start() else { return };
    let url = database.url("skep");
    export_cleanly(to(&url), &variables(&["v"])).await;
    let report = database.session().await;
    report.batch_execute(&format!("BEGIN; {VARIABLES}")).await.unwrap();
    export_cleanly(to(&url), &variables(&["v"; 2])).await;
    report.batch_execute("COMMIT").await.unwrap();

    // The tables of an earlier release.
    database.execute("ALTER TABLE skep.variable DROP name; DROP TABLE skep.form").await;
    report.batch_execute(&format!("BEGIN; {VARIABLES}")).await.unwrap();
    let error = trouble(to(&url), &variables(&["v"; 3])).await;
    assert!(error.contains("needs a new column"), "{error}");
    assert_eq!(database.count(VARIABLES).await, 2, "other readers are not blocked");
    report.batch_execute("COMMIT").await.unwrap();
    assert_eq!(export(to(&url), &variables(&["v"; 3])).await, 0);
    assert_eq!(database.count("SELECT count(name) FROM skep.variable").await, 1);
}

#[tokio::test]
async fn a_role_needs_only_its_schema_or_only_the_rights_to_write() {
    let Some(database) = Database::start() else { return };
    let roles = "CREATE ROLE owner LOGIN; CREATE ROLE writer LOGIN; REVOKE TEMP ON DATABASE postgres FROM PUBLIC";
    database.execute(roles).await;
    let error = trouble(to(&database.url("owner")), &variables(&["v"])).await;
    assert!(error.contains("CREATE SCHEMA skep AUTHORIZATION"), "{error}");
    database.execute("CREATE SCHEMA skep AUTHORIZATION owner").await;
    export_cleanly(to(&database.url("owner")), &variables(&["v"])).await;
    let grants = "GRANT USAGE ON SCHEMA skep TO writer; \
                  GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA skep TO writer";
    database.execute(grants).await;
    export_cleanly(to(&database.url("writer")), &variables(&["v"; 2])).await;
    assert_eq!(database.count(VARIABLES).await, 2);
}

#[tokio::test]
async fn tls_is_negotiated_as_the_url_says() {
    let rules = "hostssl all tls 127.0.0.1/32 scram-sha-256\nhostnossl all plain 127.0.0.1/32 trust\n\
                 host all either 127.0.0.1/32 trust";
    let Some(database) = Database::with_rules(rules) else { return };
    let roles = "CREATE ROLE tls LOGIN SUPERUSER PASSWORD 'word'; CREATE ROLE plain LOGIN SUPERUSER; \
                 CREATE ROLE either LOGIN SUPERUSER";
    database.execute(roles).await;
    let url = |user: &str, parameters: &str| {
        let parameters = parameters.replace("ROOT", &format!("sslrootcert={CERTIFICATES}"));
        // `hostaddr` is connected to, and the host only compared with the certificate.
        let host = if parameters.contains("hostaddr") { "db.invalid" } else { "127.0.0.1" };
        format!("{}?{parameters}", database.url(user).replace("127.0.0.1", host))
    };
    for (user, parameters, expected) in [
        ("tls:word", "", None),
        ("tls:word", "sslmode=allow", None),
        ("tls:word", "channel_binding=require", None),
        ("tls:word", "sslmode=require&ROOT/ca.pem&channel_binding=require", None),
        ("tls:word", "sslmode=verify-ca&ROOT/ca.pem&hostaddr=127.0.0.1", None),
        ("plain", "", None),
        ("tls:word", "sslmode=disable", Some("remove sslmode=disable")),
        ("tls:wrong", "", Some("password authentication failed")),
        ("plain", "sslmode=require&ROOT/ca.pem", Some("no pg_hba.conf entry")),
        ("either", "sslmode=require&ROOT/expired.pem", Some("has an unknown issuer")),
        ("either", "sslmode=verify-ca&ROOT/expired.pem", Some("has an unknown issuer")),
        (
            "either",
            "sslmode=verify-full&ROOT/ca.pem&hostaddr=127.0.0.1",
            Some("not valid for name"),
        ),
    ] {
        let error = first_error(to(&url(user, parameters)), &variables(&["v"])).await;
        match (&error, expected) {
            (Some(error), Some(expected)) if error.contains(expected) => {}
            (None, None) => {}
            _ => panic!("{user} with {parameters:?}: {error:?}"),
        }
    }

    // Where the server allows both, the default is TLS.
    let (log, exporter) = (variables(&["v"]), to(&database.url("either")));
    let run = tokio::spawn(exporter.reader.read(Box::new(log.clone())));
    log.is_acknowledged().await;
    let encrypted = "SELECT count(*) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) \
                     WHERE usename = 'either' AND ssl";
    assert_eq!(database.count(encrypted).await, 1);
    run.abort();

    let (url, file) = (url("either", "sslmode=verify-full"), format!("{CERTIFICATES}/ca.pem"));
    let settings = [("url", &*url), ("ca-file", &*file), ("bulk.delay", "0")];
    export_cleanly(crate::exporter(Kind::PostgreSql, &settings), &variables(&["v"])).await;
}
