//! The suite for the e-mail connectors: checks of the `connectors` suite that need GreenMail, and so Java.

use super::{OWN_SERVERS, Places, Suite, toolchains};
use crate::shell::run_quietly;

pub(super) const SUITE: Suite = Suite {
    tools: &["python3", "openssl", "java", "mvn"],
    prepare: |places| {
        toolchains::python_install(&checks(places))?;
        run_quietly(toolchains::maven(places, "compile").arg("dependency:copy-dependencies"))
    },
    run: |places| {
        let mut command = toolchains::python_run(&checks(places));
        command.arg("email").env("GREENMAIL_BUILD", places.made.join("target"));
        command
    },
    server_flags: OWN_SERVERS,
    ..Suite::python("connectors-email")
};

/// With the sources of the `connectors` suite.
fn checks(places: &Places) -> Places {
    let sources = places.sources.with_file_name("connectors");
    Places { sources, made: places.made.clone(), target: places.target.clone() }
}
