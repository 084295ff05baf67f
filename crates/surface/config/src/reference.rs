//! Generates `docs/reference/settings.md` from `reference/head.txt` and the declarations.

use crate::declaration::{BOTH, Declaration, Role};
use crate::settings::ALL;

fn row(setting: &Declaration) -> String {
    let (key, value) = (setting.key, setting.value_name);
    let mut variables: Vec<String> = Vec::new();
    for role in [Role::Broker, Role::Gateway].into_iter().filter(|it| setting.applies_to(*it)) {
        for name in setting.variables(role).map(|name| format!("`{name}`")) {
            if !variables.contains(&name) {
                variables.push(name);
            }
        }
    }
    let name =
        if setting.is_secret() { format!("{key} (secret)") } else { format!("`--{key} {value}`") };
    let command = match setting.roles {
        BOTH => "both",
        _ if setting.applies_to(Role::Broker) => "serve",
        _ => "gateway",
    };
    let (default, help) = (setting.documented_default().unwrap_or_default(), setting.help);
    format!("| {name} | {command} | {default} | {help} | {} |\n", variables.join("<br>"))
}

fn page() -> String {
    let mut page = include_str!("reference/head.txt").to_owned();
    for section in ALL.chunk_by(|a, b| a.section == b.section) {
        page += &format!("\n## {}\n\n", section[0].section);
        page +=
            "| setting | command | default | description | environment |\n|---|---|---|---|---|\n";
        page.extend(section.iter().map(row));
    }
    page
}

#[test]
fn the_reference_page_is_up_to_date() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/reference/settings.md");
    if std::env::var_os("UPDATE_SETTINGS").is_some() {
        std::fs::write(path, page()).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).is_ok_and(|text| text == page()),
        "docs/reference/settings.md is stale; regenerate it with `UPDATE_SETTINGS=1 cargo test -p skep-config`"
    );
}
