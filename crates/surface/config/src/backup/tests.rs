//! No test here sends a request.

use std::time::Duration;

use super::*;
use crate::tests::{environment, file, flags};
use crate::values::Value;
use crate::{ServerConfig, inspect};

fn resolve(line: &str, variables: &[(&str, &str)], yaml: &str) -> Result<ServerConfig, String> {
    let file = file(&format!("view: true\n{yaml}"));
    ServerConfig::resolve(&flags(line), &environment(variables), Some(file.path()))
        .map_err(|it| it.text())
}

fn bucket(config: &ServerConfig) -> &StoreConfig {
    match &config.backup.location {
        Some(BackupLocation::Bucket(bucket)) => bucket,
        other => panic!("{other:?}"),
    }
}

#[test]
fn zeebe_s3_settings_are_read_under_each_prefix_and_their_secrets_stay_hidden() {
    for prefix in
        ["ZEEBE_BROKER_DATA_BACKUP", "CAMUNDA_DATA_BACKUP", "CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP"]
    {
        let named = [
            ("STORE", "s3"),
            ("S3_BUCKETNAME", "b"),
            ("S3_BASEPATH", "prod/eu"),
            ("S3_ENDPOINT", "https://s3.test"),
            ("S3_REGION", "eu-1"),
            ("S3_ACCESSKEY", "hush-id"),
            ("S3_SECRETKEY", "hush-key"),
            ("S3_FORCEPATHSTYLEACCESS", "true"),
            ("S3_COMPRESSION", "zstd"),
            ("S3_MAXCONCURRENTCONNECTIONS", "9"),
        ]
        .map(|(name, value)| (format!("{prefix}_{name}"), value));
        let variables = named.each_ref().map(|(name, value)| (name.as_str(), *value));
        let config = resolve("", &variables, "").unwrap();
        let store = bucket(&config);
        assert_eq!(store.url.to_string(), "s3://b/prod/eu");
        assert_eq!(
            (store.endpoint.as_deref(), store.region.as_deref()),
            (Some("https://s3.test"), Some("eu-1"))
        );
        assert_eq!(
            (store.path_style, store.variables.get("AWS_SECRET_ACCESS_KEY")),
            (Some(true), Some("hush-key"))
        );
        let warnings: Vec<_> = config.common.warnings.iter().map(ToString::to_string).collect();
        assert!(warnings.len() == 2 && warnings[0].contains("not compress"), "{warnings:?}");
        assert!(
            warnings[1].ends_with(&format!("ignored: {prefix}_S3_MAXCONCURRENTCONNECTIONS")),
            "{warnings:?}"
        );
        let report = inspect(Role::Broker, &flags(""), &environment(&variables), None);
        assert!(!format!("{config:?}{report:?}").contains("hush"));
    }
}

#[test]
fn gcs_azure_and_the_schedule_are_read_from_yaml() {
    let gcs = "zeebe.broker.data.backup:\n  store: GCS\n  gcs: {bucketName: b, basePath: p, host: 'gcs.test', auth: none}\n";
    let config = resolve("", &[], gcs).unwrap();
    let store = bucket(&config);
    assert_eq!(
        (store.url.to_string().as_str(), store.endpoint.as_deref()),
        ("gs://b/p", Some("https://gcs.test"))
    );
    let azure = "camunda.data.primary-storage.backup:\n  store: AZURE\n  schedule: PT5M\n  retention.window: P7D\n  \
                 azure: {base-path: c, endpoint: 'https://a.blob.test', sas-token: {type: SERVICE, value: 'sig=x'}}\n";
    let config = resolve("", &[], azure).unwrap();
    assert_eq!(bucket(&config).url.to_string(), "az://c");
    assert_eq!(bucket(&config).variables.get("AZURE_STORAGE_SAS_TOKEN"), Some("sig=x"));
    assert_eq!(config.backup.schedule, Schedule::every(Duration::from_secs(300)).ok());
    assert_eq!(config.backup.retention, Retention::parse("7d").ok());
    assert_eq!(config.common.warnings, []);
}

#[test]
fn one_store_is_chosen_and_the_other_is_reported() {
    let zeebe =
        [("ZEEBE_BROKER_DATA_BACKUP_STORE", "S3"), ("ZEEBE_BROKER_DATA_BACKUP_S3_BUCKETNAME", "b")];
    for (line, variables, yaml, is_folder) in [
        ("--backup-dir /a", &[("SKEP_BACKUP_URL", "s3://b")][..], "", true),
        ("--backup-url s3://b", &[("SKEP_BACKUP_DIR", "/a")], "", false),
        ("", &zeebe, "backup-dir: /a", true),
        ("", &zeebe, "zeebe.broker.data.backup.filesystem.basePath: /a", false),
    ] {
        let config = resolve(line, variables, yaml).unwrap();
        assert_eq!(
            matches!(config.backup.location, Some(BackupLocation::Folder(_))),
            is_folder,
            "{line}{yaml}"
        );
        assert!(config.common.warnings[0].message.starts_with("ignored"), "{line}{yaml}");
    }
}

#[test]
fn an_unusable_combination_is_rejected() {
    for (line, variables, cause) in [
        ("--backup-dir /a --backup-url s3://b", &[][..], "one backup store"),
        ("--backup-dir s3://b", &[], "object storage is --backup-url"),
        ("--backup-url s3://b --in-memory", &[], "in-memory"),
        ("--backup-url s3://b --backup-timeout 0s", &[], "longer than 0s"),
        ("--backup-url s3://b --backup-endpoint http://a:hush@h", &[], "has credentials"),
        ("--backup-url s3://a:hush@b", &[], "not a valid URL"),
        ("--backup-schedule 1h", &[], "needs a backup store"),
        ("--backup-retention 3", &[], "needs a backup store"),
    ] {
        let error = resolve(line, variables, "").unwrap_err();
        assert!(error.contains(cause) && !error.contains("hush"), "{line}: {error}");
    }
}

#[test]
fn zeebe_settings_that_earlier_releases_ignored_do_not_prevent_the_start() {
    let bucket = "store: S3, s3: {bucketName: b";
    for (line, settings, cause) in [
        ("", "store: S3".to_owned(), "S3_BUCKETNAME"),
        ("", "store: FILESYSTEM".to_owned(), "FILESYSTEM_BASEPATH"),
        ("", "store: FTP".to_owned(), "expected NONE"),
        ("", format!("{bucket}, endpoint: 'http://a:hush@h'}}"), "has credentials"),
        ("--in-memory", format!("{bucket}}}"), "in-memory"),
        ("--in-memory", "filesystem: {basePath: /a}".to_owned(), "in-memory"),
    ] {
        let config =
            resolve(line, &[], &format!("zeebe.broker.data.backup: {{{settings}}}")).unwrap();
        let warnings = format!("{:?}", config.common.warnings);
        assert!(warnings.contains(cause) && !warnings.contains("hush"), "{warnings}");
        assert_eq!(config.backup.location, None, "{settings}");
    }
}

#[test]
fn a_camunda_retention_without_a_schedule_deletes_nothing() {
    let window = [("CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_RETENTION_WINDOW", "P7D")];
    let config = resolve("--backup-dir /a", &window, "").unwrap();
    assert_eq!(config.backup.retention, None);
    assert!(config.common.warnings[0].message.contains("without a schedule"));
}

#[test]
fn a_retention_is_a_count_an_age_or_both() {
    let read =
        |text| Retention::parse(text).map(|it| (it.count.get(), it.age.map(|age| age.as_secs())));
    assert_eq!(read("7"), Ok((7, None)));
    assert_eq!(read("PT1H"), Ok((1, Some(3_600))));
    assert_eq!(read("1d, 3"), Ok((3, Some(86_400))));
    for text in ["", "0", "0s", "-1", "1,2", "1d,2d", "P1M", "-P1D", "7 days"] {
        assert!(read(text).is_err(), "{text}");
    }
}

#[test]
fn a_restore_ignores_invalid_settings_of_other_parts() {
    let variables = environment(&[
        ("SKEP_REST_PORT", "x"),
        ("SKEP_BACKUP_SCHEDULE", "x"),
        ("SKEP_BACKUP_DIR", "/a"),
    ]);
    let found = BackupLocation::resolve(&StoreOptions::default(), &variables, None).unwrap();
    assert_eq!(found, Some(BackupLocation::Folder("/a".into())));

    let flags = StoreOptions::default().or(&BACKUP_DIR, "/b");
    let variables = environment(&[("ZEEBE_BROKER_DATA_BACKUP_STORE", "FTP")]);
    let found = BackupLocation::resolve(&flags, &variables, Some(Path::new("/missing"))).unwrap();
    assert_eq!(found, Some(BackupLocation::Folder("/b".into())));
}

#[test]
fn continuous_backup_is_read_under_its_camunda_name_and_needs_a_store() {
    let yaml =
        "camunda.data.primary-storage.backup:\n  continuous: true\n  checkpoint-interval: PT30S\n";
    let backup = resolve("--backup-dir /share", &[], yaml).unwrap().backup;
    let interval = Duration::from_secs(30);
    assert_eq!(backup.archiving, Some(Archiving { interval, is_continuous: true }));
    assert_eq!(backup.schedule, Schedule::cron("@daily").ok());
    assert_eq!(resolve("", &[], yaml).unwrap().backup.archiving, None);
    assert!(resolve("--backup-continuous", &[], "").unwrap_err().contains("needs a backup store"));
    let error =
        resolve("--backup-dir /share --backup-checkpoint-interval 0s", &[], "").unwrap_err();
    assert!(error.contains("at least 1s"), "{error}");
}
