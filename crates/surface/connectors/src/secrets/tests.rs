use serde_json::{Value, json};

use super::*;

const DEFAULT_TENANT: &str = "<default>";

fn secrets() -> Secrets {
    let variables = [
        ("SECRET_A", "alpha"),
        ("SECRET_B", "{{secrets.A}}"),
        ("SECRET_red__A", "red\r\n"),
        ("SECRET_E", ""),
        ("HOME", "h"),
    ];
    Secrets::of_environment(
        &variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
    )
}

fn substituted(mappings: &[(&str, &str)], mut input: Value) -> Result<Value, String> {
    let mappings: Vec<_> = mappings
        .iter()
        .map(|(target, source)| ((*target).to_owned(), (*source).to_owned()))
        .collect();
    let mut substitution =
        Substitution { secrets: &secrets(), tenant: DEFAULT_TENANT, mask: &mut Mask::default() };
    Grants::of(&mappings).apply(&mut input, &mut substitution).map(|()| input)
}

const A: &str = "{{secrets.A}}";

#[test]
fn a_secret_goes_only_into_the_fields_where_the_model_has_it() {
    let body = r#"={key: "{{secrets.A}}", copy: {to: key}, note: note, user: "auth" + auth.user + note,
        list: ["{{secrets.A}}"]}"#;
    let mappings = [
        ("auth.token", A),
        ("auth.user", "ada"),
        ("url", r#"="https://a.test/" + auth.token"#),
        ("body", body),
        ("headers", r#"={key: "{{secrets.A}}"}"#),
        ("headers.note", "=note"),
    ];
    let input = |it: &str| {
        json!({
            "auth": {"token": it, "user": A}, "url": format!("https://a.test/{it}"), "unmapped": A,
            "body": {"key": it, "copy": {"to": it}, "note": A, "user": A, "list": [it]}, "headers": {"note": A, "key": it},
        })
    };
    assert_eq!(substituted(&mappings, input(A)), Ok(input("alpha")));
    let repeated =
        substituted(&[("url", r#"="{{secrets.A}}" + note"#)], json!({"url": A.repeat(2)}));
    assert!(repeated.unwrap_err().contains("more secret placeholders"));
    assert_eq!(
        substituted(&[("a.b", A), ("a", "=data")], json!({"a": {"b": A}})),
        Ok(json!({"a": {"b": A}}))
    );
}

#[test]
fn a_key_a_condition_or_an_untaken_branch_grants_nothing() {
    for (source, body) in [
        ("=[{text: label, url: link}]", json!([{"text": A, "url": A}])),
        ("=for url in links return {url: url}", json!([{"url": A}])),
        (r#"=if c then {key: "{{secrets.A}}"} else {text: note}"#, json!({"text": A})),
        ("=if url = null then null else notes[to = url]", json!([A])),
        ("=auth.user + auth.missing + note", json!(A)),
    ] {
        let mappings =
            [("url", A), ("auth", r#"={user: "ada", key: "{{secrets.A}}"}"#), ("body", source)];
        let input = |url| json!({"url": url, "body": body});
        assert_eq!(substituted(&mappings, input(A)), Ok(input("alpha")), "{source}");
    }
}

#[test]
fn placeholders_have_two_forms_and_are_replaced_once() {
    let one =
        |text: &str| substituted(&[("x", text)], json!({"x": text})).map(|it| it["x"].clone());
    assert_eq!(
        one("{{ secrets.A }}, secrets.A, {{secrets.B}}"),
        Ok(json!("alpha, alpha, {{secrets.A}}"))
    );
    assert_eq!(one("https://secrets.example.com"), Ok(json!("https://secrets.example.com")));
    for prose in
        ["rotate secrets.yaml", "Renew `secrets.C`.", "secrets.C: expired", "更新secrets.C"]
    {
        assert_eq!(one(prose), Ok(json!(prose)));
    }
    let migrated = substituted(&[("x", A)], json!({"x": "{{secrets.OLD}}"}));
    assert!(migrated.unwrap_err().contains("after a migration"));
    assert!(one("{{secrets.red__A}}").unwrap_err().contains("rename the secret, or add the file"));
    for missing in [
        "secrets.C",
        "Bearer secrets.C",
        "SSWS secrets.C",
        "/a?key=secrets.C",
        "{{secrets.HOME}}",
        "{{secrets.E}}",
    ] {
        assert!(one(missing).unwrap_err().contains("is not available; set SECRET_"), "{missing}");
    }
}

#[test]
fn a_sentence_may_mention_a_secret_that_exists() {
    let one = |name: &str, text: &str| substituted(&[(name, text)], json!({name: text})).unwrap();
    for prose in [
        "Rotate secrets.A",
        "secrets.A has expired",
        "Renew `secrets.A`.",
        r#"Is "secrets.A" still valid?"#,
        "<p>Renew secrets.A</p>",
        r#"{"title": "Renew secrets.A"}"#,
        "更新secrets.A",
    ] {
        assert_eq!(one("body", prose)["body"], prose);
    }
    for (name, value) in [
        ("body", "secrets.A"),
        ("body", "Bearer secrets.A"),
        ("body", "https://a.test/secrets.A?key=secrets.A"),
        ("body", "Data Source=db;Password=secrets.A"),
        ("body", "login secrets.A:secrets.A"),
        ("body", "note: two words\nkey: secrets.A\nmore text"),
        ("body", r#"{"note": "two words", "key": "secrets.A", "to": "b"}"#),
        ("body", "<a>two words</a><key>secrets.A</key>"),
        ("Authorization", "Splunk secrets.A"),
        ("headers", r#"{"Authorization": "Splunk secrets.A"}"#),
    ] {
        assert_eq!(one(name, value)[name], value.replace("secrets.A", "alpha"));
    }
}

#[test]
fn a_mention_grants_nothing_to_process_data() {
    for body in [format!("Renew secrets.A for {A}"), "Renew secrets.A=secrets.A".to_owned()] {
        let input = json!({"body": body});
        assert_eq!(
            substituted(&[("body", r#"="Renew secrets.A" + note"#)], input.clone()),
            Ok(input)
        );
    }
}

#[test]
fn the_expression_of_a_listener_may_mention_a_secret() {
    let mut substitution =
        Substitution { secrets: &secrets(), tenant: DEFAULT_TENANT, mask: &mut Mask::default() };
    let source = |it: &str| format!(r#"if a then "{it}" else "secrets.A has expired""#);
    assert_eq!(substitution.apply_to_expression(&source("secrets.A")), Ok(source("alpha")));
}

#[test]
fn only_the_model_calls_functions() {
    let call = json!({"camunda.function.type": "base64", "params": ["x"]});
    let mappings = [("body", r#"={a: {"camunda.function.type": "base64", params: [x]}, b: data}"#)];
    assert!(substituted(&mappings, json!({"body": {"a": call}})).is_ok());
    assert!(substituted(&mappings, json!({"body": {"b": call}})).unwrap_err().contains("'body.b'"));
}

#[test]
fn a_loop_repeats_the_calls_and_secrets_of_the_model_but_not_of_its_data() {
    let body = r#"=for it in all return {"camunda.function.type": "base64", params: [it, "{{secrets.A}}"]}"#;
    let input = |data: Value, key: &str| {
        let item = |it: Value| json!({"camunda.function.type": "base64", "params": [it, key]});
        json!({"body": [item(data), item(json!("b"))]})
    };
    assert_eq!(
        substituted(&[("body", body)], input(json!("a"), A)),
        Ok(input(json!("a"), "alpha"))
    );
    for data in [json!(A), json!({"camunda.function.type": "base64"})] {
        assert!(substituted(&[("body", body)], input(data, A)).is_err());
    }
}

#[test]
fn a_loop_may_be_joined_filtered_or_copied_but_not_mixed_with_data() {
    const LOOP: &str = r#"(for it in all return {key: "{{secrets.A}}", to: it})"#;
    let input = |key: &str| json!({"body": {"files": vec![json!({"key": key, "to": "b"}); 3]}});
    let result = |source: &str| {
        let (earlier, body) =
            (format!("={LOOP}"), format!("={{{}}}", source.replace("LOOP", LOOP)));
        substituted(&[("earlier", &earlier), ("body", &body)], input(A))
    };
    for source in [
        "files: if c then LOOP else []",
        "files: concatenate(LOOP, LOOP)",
        r#"files: append(LOOP, {key: "{{secrets.A}}"})"#,
        "files: flatten(for group in groups return LOOP)",
        "files: flatten([LOOP, LOOP])",
        "files: sublist(reverse(LOOP), 2)",
        "files: LOOP[to != null]",
        "files: earlier",
        "own: LOOP, files: own",
    ] {
        assert_eq!(result(source), Ok(input("alpha")), "{source}");
    }
    for source in [
        "concatenate(LOOP, data)",
        "append(LOOP, data)",
        "flatten([LOOP, data])",
        "concatenate(earlier, data)",
    ] {
        assert!(
            result(&format!("files: {source}")).unwrap_err().contains("more secret"),
            "{source}"
        );
    }
}

#[test]
fn a_tenant_reads_only_its_own_variables_and_files() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir(folder.path().join("red")).unwrap();
    std::fs::write(folder.path().join("F"), "\u{feff}default\r\n").unwrap();
    std::fs::write(folder.path().join("red/G"), "of red").unwrap();
    let secrets = secrets().with_folder(Some(folder.path().to_owned()));
    let of = |tenant| {
        ["A", "F", "G", "red"]
            .map(|name| secrets.own.get(tenant, name).unwrap().unwrap_or_default())
    };
    assert_eq!(of(DEFAULT_TENANT), ["alpha", "default", "", ""]);
    assert_eq!(of("red"), ["red", "", "of red", ""]);
    assert_eq!([of("."), of("blue")], [[""; 4]; 2]);
    assert!(!format!("{secrets:?}").contains("alpha"));
}

#[test]
fn each_syntax_reads_only_its_own_store() {
    let variables = [("C_A", "of cluster"), ("C_ONLY", "only")];
    let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let secrets = secrets().with_cluster(Store::of_cluster("C_", &variables.into()));
    let mut substitution =
        Substitution { secrets: &secrets, tenant: DEFAULT_TENANT, mask: &mut Mask::default() };
    let both = "{{secrets.A}}, {{camunda.secrets.A}}, camunda.secrets.A";
    let mut of_model = |text| substitution.apply_to_model(text);
    assert_eq!(of_model(both).unwrap(), "alpha, of cluster, of cluster");
    assert!(of_model("{{secrets.ONLY}}").unwrap_err().contains("set SECRET_ONLY for"));
    assert!(of_model("{{camunda.secrets.B}}").unwrap_err().contains("set C_B for"));

    let of_job = substitution.apply(both, str::to_owned, |_| Ok(true));
    assert_eq!(of_job.unwrap(), "alpha, {{camunda.secrets.A}}, camunda.secrets.A");
}

#[test]
fn the_mask_finds_a_secret_however_it_is_escaped() {
    let mut mask = Mask::default();
    for secret in ["p/ä s\"&+X", "eu", "12345678"] {
        mask.add(secret);
    }
    for echo in [
        "p/ä s\"&+X",
        "p%2F%c3%A4+s%22%26%2BX",
        "p/ä%20s\"%26+X",
        r#"p\/\u00e4 s\"\u0026+X"#,
        "p/&#228; s&quot;&amp;+X",
        "cC/DpCBzIiYrWA==",
    ] {
        assert_eq!(mask.text(&format!("ü{echo}z")), "ü***z", "{echo}");
    }
    for longer in ["MTIzNDU2Nzgh", "ITEyMzQ1Njc4IQ==", "ISExMjM0NTY3OCE="] {
        assert!(mask.text(longer).contains("***"), "{longer}");
    }
    assert_eq!(
        mask.value(json!({"12345678": [12_345_678, 1, "eu", "queue"]})),
        json!({"***": ["***", 1, "***", "queue"]})
    );
}
