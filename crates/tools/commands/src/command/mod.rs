//! The commands. [`tree`] declares their names, and each other module has the arguments and the output of some.

mod announce;
mod backup;
mod bench;
mod can;
pub(crate) mod cluster;
mod compat;
mod completion;
mod config;
mod connectors;
mod convert;
mod create;
mod delete;
mod demo;
mod deploy;
mod evaluate;
mod exporters;
mod gateway;
mod health;
mod import;
mod instances;
mod job_limits;
mod jobs;
mod lint;
mod list;
mod man;
mod messages;
mod migrate;
mod modify;
mod options;
mod recover;
mod resolve;
mod restore;
mod serve;
mod show;
mod status;
mod test_kit;
mod timer;
pub(crate) mod tree;
mod user_tasks;
mod worker;

use futures::FutureExt;
use tokio::runtime::Builder;

use crate::context::Context;
use crate::failure::Failure;

impl tree::Command {
    /// Runs the command and prints its result.
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        use tree::*;
        if matches!(self, Self::Serve(_) | Self::Gateway(_) | Self::Config(_) | Self::Demo(_)) {
            cx.connection.reject_client_flags()?;
        }
        match self {
            Self::Serve(args) => args.run(),
            Self::Gateway(args) => args.run(),
            Self::Connectors(args) => multi_threaded(args.run(&cx.connection)),
            Self::Config(command) => command.run(cx.format),
            Self::Demo(args) => args.run(),
            #[cfg(all(feature = "lab", target_os = "linux"))]
            Self::Lab(command) => command.run(&cx.connection, cx.format),
            Self::Cluster(command) => command.run(cx),
            Self::Status(args) => block_on(args.run(cx)),
            Self::Health(args) => args.run(cx),
            Self::Can(args) => args.run(cx),
            Self::Lint(args) => args.run(cx.format),
            Self::Convert(args) => args.run(cx.format),
            Self::Deploy(args) => block_on(args.run(cx)),
            Self::Create(Create::Instance(args)) => block_on(args.run(cx)),
            Self::Create(Create::Worker(args)) => multi_threaded(args.without_shell().run(cx)),
            Self::Cancel(Cancel::Instance(args)) => block_on(args.run(cx)),
            Self::Suspend(Suspend::Instance(args)) => args.suspend(cx),
            Self::Pause(Pause::Jobs(args)) => args.pause(cx),
            Self::Resume(Resume::Instance(args)) => args.resume(cx),
            Self::Resume(Resume::Import(args)) => args.run(cx),
            Self::Resume(Resume::Jobs(args)) => args.resume(cx),
            Self::Modify(Modify::Instance(args)) => block_on(args.run(cx)),
            Self::Migrate(Migrate::Instance(args)) => block_on(args.run(cx)),
            Self::Publish(Publish::Message(args)) => block_on(args.run(cx)),
            Self::Broadcast(Broadcast::Signal(args)) => block_on(args.run(cx)),
            Self::Explain(Explain::Message(args)) => args.run(cx),
            Self::Explain(Explain::JobLimit(args)) => args.explain(cx),
            Self::Fire(Fire::Timer(args)) => args.fire(cx),
            Self::Activate(Activate::Jobs(args)) => block_on(args.run(cx)),
            Self::Complete(Complete::Job(args)) => block_on(args.run(cx)),
            Self::Complete(Complete::UserTask(args)) => args.run(cx),
            Self::Fail(Fail::Job(args)) => block_on(args.run(cx)),
            Self::Throw(Throw::Error(args)) => block_on(args.run(cx)),
            Self::Set(Set::Variables(args)) => block_on(args.run(cx)),
            Self::Set(Set::JobLimit(args)) => args.run(cx),
            Self::Assign(Assign::UserTask(args)) => args.run(cx),
            Self::List(command) => block_on(command.run(cx)),
            Self::Show(args) => block_on(args.run(cx)),
            Self::Resolve(Resolve::Incident(args)) => block_on(args.run(cx)),
            Self::Evaluate(command) => block_on(command.run(cx)),
            Self::Update(Update::Retries(args)) => block_on(args.run(cx)),
            Self::Update(Update::Timeout(args)) => block_on(args.run(cx)),
            Self::Update(Update::Timer(args)) => args.run(cx),
            Self::Delete(Delete::Resource(args)) => block_on(args.run(cx)),
            Self::Delete(Delete::Message(args)) => args.run(cx),
            Self::Delete(Delete::JobLimit(args)) => args.delete(cx),
            Self::Worker(args) => multi_threaded(args.run(cx)),
            Self::JobLimits(alias) => alias.command().run(cx),
            Self::Test(command) => block_on(command.run(cx)),
            Self::Bench(args) => block_on(args.run(cx)),
            Self::Compat(Compat::Feel(args)) => block_on(args.run(cx)),
            Self::Exporters(args) => args.command().run(cx.format),
            Self::Export(Export::Instances(args)) => args.run(cx),
            Self::Import(args) => args.run(cx),
            Self::Backup(command) => command.run(cx.format),
            Self::Restore(args) => args.run(cx.format),
            Self::Recover(args) => args.run(cx.format),
            Self::Completion(args) => args.run(),
            Self::Man(args) => args.run(cx.format),
        }
    }
}

/// Runs a client command on one thread, which starts faster.
fn block_on(command: impl Future<Output = Result<(), Failure>>) -> Result<(), Failure> {
    // Boxed, so that tokio's `block_on` is compiled once for all commands.
    runtime(Builder::new_current_thread())?.block_on(command.boxed_local())
}

/// Runs a command whose job handlers work in parallel.
fn multi_threaded(command: impl Future<Output = Result<(), Failure>>) -> Result<(), Failure> {
    runtime(Builder::new_multi_thread())?.block_on(command.boxed_local())
}

fn runtime(mut builder: Builder) -> Result<tokio::runtime::Runtime, Failure> {
    let runtime = builder.enable_all().build();
    runtime.map_err(|error| Failure::Local(format!("cannot start the runtime: {error}")))
}
