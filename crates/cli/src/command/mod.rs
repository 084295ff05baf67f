//! The commands, one file each, and the table that runs them.

mod activate;
mod announce;
mod assign;
mod backup;
mod backup_verify;
mod bench;
mod broadcast;
mod cancel;
mod compat;
mod complete;
mod completion;
mod config;
mod create;
mod delete;
mod demo;
mod deploy;
mod evaluate;
mod exporters;
mod fail;
mod gateway;
#[cfg(all(feature = "lab", target_os = "linux"))]
mod lab;
mod lint;
mod list;
mod migrate;
mod modify;
mod publish;
mod resolve;
mod restore;
mod serve;
mod set;
mod show;
mod status;
mod suspend;
mod throw;
mod update;
mod worker;

use clap::Subcommand;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;

/// Every command of the binary.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run the server
    Serve(Box<serve::ServeArgs>),
    /// Run a gateway: a server without data in front of a cluster
    Gateway(Box<gateway::GatewayArgs>),
    /// Validate or print the settings of a server
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Show a server at work: an order process under load, in one command
    Demo(Box<demo::DemoArgs>),
    #[cfg(all(feature = "lab", target_os = "linux"))]
    #[command(flatten)]
    Lab(lab::LabCommand),
    /// Show the brokers, the partitions and who leads them
    Status(status::StatusArgs),
    /// Say without a server what a deployment of files or folders would say
    Lint(lint::LintArgs),
    /// Deploy process, decision and form files, all of them or none, or what is valid of a folder
    Deploy(deploy::DeployArgs),
    /// Start a process instance
    #[command(subcommand)]
    Create(create::CreateCommand),
    /// Cancel a process instance
    #[command(subcommand)]
    Cancel(cancel::CancelCommand),
    /// Suspend a process instance
    #[command(subcommand)]
    Suspend(suspend::SuspendCommand),
    /// Resume a suspended process instance
    #[command(subcommand)]
    Resume(suspend::ResumeCommand),
    /// Change where a running process instance stands
    #[command(subcommand)]
    Modify(modify::ModifyCommand),
    /// Move a running process instance to another process definition
    #[command(subcommand)]
    Migrate(migrate::MigrateCommand),
    /// Publish a message
    #[command(subcommand)]
    Publish(publish::PublishCommand),
    /// Broadcast a signal
    #[command(subcommand)]
    Broadcast(broadcast::BroadcastCommand),
    /// Take jobs, to be completed by hand
    #[command(subcommand)]
    Activate(activate::ActivateCommand),
    /// Complete a job or a user task
    #[command(subcommand)]
    Complete(complete::CompleteCommand),
    /// Fail a job
    #[command(subcommand)]
    Fail(fail::FailCommand),
    /// Throw a BPMN error from a job
    #[command(subcommand)]
    Throw(throw::ThrowCommand),
    /// Set variables of a process instance or element instance
    #[command(subcommand)]
    Set(set::SetCommand),
    /// Assign a user task
    #[command(subcommand)]
    Assign(assign::AssignCommand),
    /// List what needs attention, and what happened: incidents, user tasks, instances, jobs, variables, definitions
    #[command(subcommand)]
    List(list::ListCommand),
    /// Show anything that has a key: an instance with where it stands, why, and its variables
    Show(show::ShowArgs),
    /// Resolve an incident
    #[command(subcommand)]
    Resolve(resolve::ResolveCommand),
    /// Evaluate a decision, or FEEL or a DMN file without a server
    #[command(subcommand)]
    Evaluate(evaluate::EvaluateCommand),
    /// Change the retries or the timeout of a job
    #[command(subcommand)]
    Update(update::UpdateCommand),
    /// Delete a deployed resource
    #[command(subcommand)]
    Delete(delete::DeleteCommand),
    /// Work on jobs: run a command for each
    Worker(worker::WorkerArgs),
    /// Load a cluster and measure what it can do
    Bench(Box<bench::BenchArgs>),
    /// Compare a broker's answers with what Skep promises
    #[command(subcommand)]
    Compat(compat::CompatCommand),
    /// Watch and steer what brings records to other systems
    Exporters(exporters::ExportersArgs),
    /// Take, show and remove backups of a running cluster
    #[command(subcommand)]
    Backup(backup::BackupCommand),
    /// Make a data folder from a backup, before the node is started
    Restore(Box<restore::RestoreArgs>),
    /// Print the completion script of a shell
    Completion(completion::CompletionArgs),
}

impl Command {
    /// Runs the command to its end.
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        match self {
            Self::Serve(args) => args.run(),
            Self::Gateway(args) => args.run(),
            Self::Config(command) => command.run(format),
            Self::Demo(args) => args.run(),
            Self::Completion(args) => args.run(),
            Self::Lint(args) => args.run(format),
            Self::Restore(args) => args.run(format),
            Self::Exporters(args) => args.run(format),
            Self::Backup(command) => command.run(format),
            #[cfg(all(feature = "lab", target_os = "linux"))]
            Self::Lab(command) => command.run(connection, format),
            worker @ (Self::Worker(_) | Self::Create(create::CreateCommand::Worker(_))) => {
                worker_runtime()?.block_on(worker.call(connection, format))
            }
            verb => client_runtime()?.block_on(verb.call(connection, format)),
        }
    }

    /// Runs a verb: one connection, one call, one answer.
    async fn call(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        match self {
            Self::Status(args) => args.run(connection, format).await,
            Self::Deploy(args) => args.run(connection, format).await,
            Self::Create(command) => command.run(connection, format).await,
            Self::Cancel(command) => command.run(connection, format).await,
            Self::Suspend(command) => command.run(connection, format),
            Self::Resume(command) => command.run(connection, format),
            Self::Modify(command) => command.run(connection, format).await,
            Self::Migrate(command) => command.run(connection, format).await,
            Self::Publish(command) => command.run(connection, format).await,
            Self::Broadcast(command) => command.run(connection, format).await,
            Self::Activate(command) => command.run(connection, format).await,
            Self::Complete(command) => command.run(connection, format).await,
            Self::Fail(command) => command.run(connection, format).await,
            Self::Throw(command) => command.run(connection, format).await,
            Self::Set(command) => command.run(connection, format).await,
            Self::Assign(command) => command.run(connection, format).await,
            Self::List(command) => command.run(connection, format).await,
            Self::Show(args) => args.run(connection, format).await,
            Self::Resolve(command) => command.run(connection, format).await,
            Self::Evaluate(command) => command.run(connection, format).await,
            Self::Update(command) => command.run(connection, format).await,
            Self::Delete(command) => command.run(connection, format).await,
            Self::Worker(args) => args.run(connection, format).await,
            Self::Bench(args) => args.run(connection, format).await,
            Self::Compat(command) => command.run(connection, format).await,
            Self::Serve(args) => args.run(),
            Self::Gateway(args) => args.run(),
            Self::Config(command) => command.run(format),
            Self::Demo(args) => args.run(),
            Self::Completion(args) => args.run(),
            Self::Lint(args) => args.run(format),
            Self::Restore(args) => args.run(format),
            Self::Exporters(args) => args.run(format),
            Self::Backup(command) => command.run(format),
            #[cfg(all(feature = "lab", target_os = "linux"))]
            Self::Lab(command) => command.run(connection, format),
        }
    }
}

/// One thread is enough for one call, and starts faster.
fn client_runtime() -> Result<tokio::runtime::Runtime, Failure> {
    runtime(tokio::runtime::Builder::new_current_thread())
}

/// Handlers of jobs run side by side.
fn worker_runtime() -> Result<tokio::runtime::Runtime, Failure> {
    runtime(tokio::runtime::Builder::new_multi_thread())
}

fn runtime(mut builder: tokio::runtime::Builder) -> Result<tokio::runtime::Runtime, Failure> {
    builder
        .enable_all()
        .build()
        .map_err(|error| Failure::Local(format!("cannot start the runtime: {error}")))
}
