//! `cargo xtask aarch64-test`: cross-compiles for Linux on aarch64, and tests under qemu-user.

use crate::shell::{self, Outcome};
use crate::{suite, system_test, workspace};

const TARGET: &str = "aarch64-unknown-linux-gnu";

const LINKER: &str = "aarch64-linux-gnu-gcc";

/// The emulator, with the folder of Debian's libraries for the target.
const QEMU: [&str; 3] = ["qemu-aarch64", "-L", "/usr/aarch64-linux-gnu"];

/// Folders of the crates whose tests start no other program for the target, which would need `binfmt_misc`.
const EMULATED: [&str; 5] =
    ["crates/pure", "crates/feel", "crates/dmn", "crates/runtime", "crates/broker"];

/// Arguments of `cargo xtask aarch64-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only the quick tests of this crate, such as skep-storage; may be given several times
    #[arg(long, value_name = "CRATE")]
    only: Vec<String>,
}

/// Moves a data folder between both architectures, and runs the quick tests.
pub(crate) fn run(options: &Options) -> Outcome {
    if ![LINKER, QEMU[0]].iter().all(|it| shell::is_installed(it, "--version")) {
        return Err(format!(
            "it needs a cross compiler and an emulator; run `apt-get install gcc-aarch64-linux-gnu \
             libc6-dev-arm64-cross qemu-user` and `rustup target add {TARGET}`"
        ));
    }
    let root = workspace::root();
    let mut crates = workspace::metadata()?.packages;
    crates.retain(|it| EMULATED.iter().any(|dir| it.manifest_path.starts_with(root.join(dir))));
    if let Some(name) = options.only.iter().find(|name| crates.iter().all(|it| it.name != **name)) {
        return Err(format!("{name} is no crate in {}", EMULATED.join(", ")));
    }
    crates.retain(|it| options.only.is_empty() || options.only.contains(&it.name));

    let cargo_test = || {
        let mut command = shell::cargo(&root);
        command.env("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER", LINKER);
        // The tests of `skep-cli` bring the server, with the same features of all dependencies.
        command.args(["test", "--locked", "--target", TARGET, "--package", "skep-cli"]);
        command.args(crates.iter().flat_map(|it| ["--package", &it.name]));
        command
    };
    shell::run(cargo_test().args(["--test", "cli", "--no-run"]))?;
    move_data_folder()?;
    let folders: Vec<_> = crates.iter().filter_map(|it| it.manifest_path.parent()).collect();
    suite::run_emulated(cargo_test(), &QEMU, &folders)
}

/// Runs the system test `architectures`.
fn move_data_folder() -> Outcome {
    let server = workspace::target()?.join(TARGET).join("debug/skep");
    let mut command = system_test::command();
    command.args(["--", "--ignored", "--nocapture", "architectures::"]);
    shell::run(command.env("SKEP_EMULATOR", QEMU.join(" ")).env("SKEP_EMULATED_BINARY", server))
}
