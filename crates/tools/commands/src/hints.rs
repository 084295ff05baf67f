//! Commands that messages recommend, between backquotes: each works as it stands there. Whoever named a cluster or a
//! node in this call finds it named in the recommended one too.

use clap::CommandFactory;
pub(crate) use skep_terminal::output::quoted;

use crate::Cli;

/// Options that say which cluster a command is for.
const PLACES: [&str; 4] = ["dir", "management", "address", "rest-address"];

/// Global options that say how to connect; none is a secret.
const GLOBALS: [&str; 16] = [
    "host",
    "port",
    "ca-cert",
    "client-cert",
    "client-key",
    "server-name",
    "username",
    "password-file",
    "token-file",
    "client-id",
    "client-secret-file",
    "token-url",
    "audience",
    "scope",
    "token-resource",
    "tenant",
];

/// Global switches that say how to connect.
const SWITCHES: [&str; 2] = ["tls", "camunda-env"];

/// Commands that do not ask a gateway, although every command takes `--address`.
const WITHOUT_ADDRESS: [&str; 10] = [
    "serve",
    "gateway",
    "demo",
    "lint",
    "cluster",
    "chaos",
    "backup",
    "restore",
    "completion",
    "config",
];

/// The text, with the places of this call in each recommended command.
pub(crate) fn placed(text: &str) -> String {
    if !text.contains("`skep ") {
        return text.to_owned();
    }
    let places = given(std::env::args().skip(1));
    let parts: Vec<String> = text
        .split('`')
        .enumerate()
        .map(|(index, part)| match part.strip_prefix("skep ") {
            Some(command) if index % 2 == 1 => format!("{part}{}", missing(command, &places)),
            _ => part.to_owned(),
        })
        .collect();
    parts.join("`")
}

/// The places that a call names.
fn given(arguments: impl Iterator<Item = String>) -> Vec<(&'static str, String)> {
    let arguments: Vec<String> = arguments.take_while(|argument| argument != "--").collect();
    let value = |name: &str| {
        let option = format!("--{name}");
        arguments.iter().enumerate().find_map(|(index, argument)| {
            match argument.strip_prefix(&option)? {
                "" => arguments.get(index + 1).cloned(),
                rest => rest.strip_prefix('=').map(str::to_owned),
            }
        })
    };
    let options = PLACES.iter().chain(&GLOBALS).filter_map(|name| Some((*name, value(name)?)));
    let switches = SWITCHES.iter().filter(|name| arguments.contains(&format!("--{name}")));
    options.chain(switches.map(|name| (*name, String::new()))).collect()
}

/// What a recommended command lacks.
fn missing(command: &str, places: &[(&str, String)]) -> String {
    places
        .iter()
        .filter(|(name, _)| takes(command, name) && !command.contains(&format!("--{name}")))
        .map(|(name, value)| match SWITCHES.contains(name) {
            true => format!(" --{name}"),
            false => format!(" --{name} {}", quoted(value)),
        })
        .collect()
}

fn takes(command: &str, option: &str) -> bool {
    let mut words = command.split_whitespace();
    if option == "address" {
        return words.next().is_some_and(|first| !WITHOUT_ADDRESS.contains(&first));
    }
    if GLOBALS.contains(&option) || SWITCHES.contains(&option) {
        return takes(command, "address") || takes(command, "management");
    }
    let mut at = Cli::command();
    while let Some(inner) = words.next().and_then(|word| at.find_subcommand(word).cloned()) {
        at = inner;
    }
    at.get_arguments().any(|argument| argument.get_long() == Some(option))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recommended_command_is_for_the_same_cluster() {
        let call = ["cluster", "kill", "broker-0", "--dir", "/tmp/my cluster", "--management=a:1"];
        let places = given(call.iter().map(ToString::to_string));
        assert_eq!(missing("cluster restart broker-0", &places), " --dir '/tmp/my cluster'");
        assert_eq!(missing("cluster restart broker-0 --dir x", &places), "");
        assert_eq!(missing("backup list", &places), " --management a:1");
        let places = given(["status", "--address", "b:2"].iter().map(ToString::to_string));
        assert_eq!(missing("status", &places), " --address b:2");
        assert_eq!(missing("cluster status", &places), "");
        let call = ["status", "--tls", "--username", "ada", "--token", "s3cret"];
        let places = given(call.iter().map(ToString::to_string));
        assert_eq!(missing("backup list", &places), " --username ada --tls");
        assert_eq!(missing("serve", &places), "");
    }
}
