//! Completes the commands that messages recommend in backquotes with the connection options of this call, so that they
//! can be copied and reach the same cluster.

use clap::CommandFactory;
pub(crate) use skep_terminal::output::quoted;

use crate::Cli;

/// Options that select a cluster.
const TARGETS: [&str; 4] = ["dir", "management", "address", "rest-address"];

/// Global connection options; none is a secret.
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

/// Global connection switches.
const SWITCHES: [&str; 2] = ["tls", "camunda-env"];

/// Commands that use no gateway, although every command accepts `--address`.
const WITHOUT_ADDRESS: [&str; 11] = [
    "serve",
    "gateway",
    "demo",
    "lint",
    "convert",
    "cluster",
    "chaos",
    "backup",
    "restore",
    "completion",
    "config",
];

/// The text, with the connection options of this call in each recommended command.
pub(crate) fn with_connection(text: &str) -> String {
    if !text.contains("`skep ") {
        return text.to_owned();
    }
    let options = given(std::env::args().skip(1));
    let parts: Vec<String> = text
        .split('`')
        .enumerate()
        .map(|(index, part)| match part.strip_prefix("skep ") {
            Some(command) if index % 2 == 1 => format!("{part}{}", missing(command, &options)),
            _ => part.to_owned(),
        })
        .collect();
    parts.join("`")
}

/// The connection options among these arguments.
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
    let options = TARGETS.iter().chain(&GLOBALS).filter_map(|name| Some((*name, value(name)?)));
    let switches = SWITCHES.iter().filter(|name| arguments.contains(&format!("--{name}")));
    options.chain(switches.map(|name| (*name, String::new()))).collect()
}

/// The options to append to a recommended command.
fn missing(command: &str, options: &[(&str, String)]) -> String {
    options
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
        let options = given(call.iter().map(ToString::to_string));
        #[cfg(all(feature = "lab", target_os = "linux"))]
        assert_eq!(missing("cluster restart broker-0", &options), " --dir '/tmp/my cluster'");
        assert_eq!(missing("cluster restart broker-0 --dir x", &options), "");
        assert_eq!(missing("backup list", &options), " --management a:1");
        let options = given(["status", "--address", "b:2"].iter().map(ToString::to_string));
        assert_eq!(missing("status", &options), " --address b:2");
        assert_eq!(missing("cluster status", &options), "");
        let call = ["status", "--tls", "--username", "ada", "--token", "s3cret"];
        let options = given(call.iter().map(ToString::to_string));
        assert_eq!(missing("backup list", &options), " --username ada --tls");
        assert_eq!(missing("serve", &options), "");
    }
}
