//! The commands, one file each, and the table that runs them.

mod activate;
mod announce;
mod assign;
mod backup;
mod backup_stopped;
mod backup_store;
mod backup_verify;
mod bench;
mod broadcast;
mod buffered_message;
mod can;
mod cancel;
mod compat;
mod complete;
mod completion;
mod config;
mod connectors;
mod create;
mod delete;
mod demo;
mod deploy;
mod evaluate;
mod exporters;
mod fail;
mod gateway;
mod health;
mod import;
mod job_limits;
mod lint;
mod list;
mod man;
mod migrate;
mod modify;
mod publish;
mod recover;
mod resolve;
mod restore;
mod serve;
mod set;
mod show;
mod status;
mod suspend;
mod tenants;
mod throw;
mod timer;
mod update;
mod worker;

use clap::Subcommand;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;

/// Every command of the binary.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a broker with an embedded gateway
    Serve(Box<serve::ServeArgs>),
    /// Run a standalone gateway in front of a cluster
    Gateway(Box<gateway::GatewayArgs>),
    /// Run the built-in connectors beside a cluster: REST, webhook, send message, e-mail, AI agent and MCP client
    Connectors(Box<connectors::ConnectorsArgs>),
    /// Validate or print the settings of a server
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Run a server with an example order process under load
    Demo(Box<demo::DemoArgs>),
    #[cfg(all(feature = "lab", target_os = "linux"))]
    #[command(flatten)]
    Lab(skep_lab::command::LabCommand),
    /// Show the cluster topology: brokers, partitions and leaders
    Status(status::StatusArgs),
    /// Check the health of the server on this machine or in this container
    Health(health::HealthArgs),
    /// Check whether a user or client has a permission, and show why
    Can(can::CanArgs),
    /// Validate BPMN, DMN and form files offline
    Lint(lint::LintArgs),
    /// Deploy BPMN, DMN and form files, or folders of them
    Deploy(deploy::DeployArgs),
    /// Create a process instance
    #[command(subcommand)]
    Create(create::CreateCommand),
    /// Cancel a process instance
    #[command(subcommand)]
    Cancel(cancel::CancelCommand),
    /// Suspend a process instance
    #[command(subcommand)]
    Suspend(suspend::SuspendCommand),
    /// Resume a suspended process instance, or those of an import
    #[command(subcommand)]
    Resume(suspend::ResumeCommand),
    /// Activate, terminate or move elements of a process instance
    #[command(subcommand)]
    Modify(modify::ModifyCommand),
    /// Migrate a process instance to another process definition
    #[command(subcommand)]
    Migrate(migrate::MigrateCommand),
    /// Publish a message
    #[command(subcommand)]
    Publish(publish::PublishCommand),
    /// Broadcast a signal
    #[command(subcommand)]
    Broadcast(broadcast::BroadcastCommand),
    /// Explain why a buffered message has not correlated
    #[command(subcommand)]
    Explain(buffered_message::ExplainCommand),
    /// Fire a timer now
    #[command(subcommand)]
    Fire(timer::FireCommand),
    /// Activate jobs, to complete them manually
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
    /// List processes, instances, incidents, jobs, user tasks and more
    #[command(subcommand)]
    List(list::ListCommand),
    /// Show a process instance or another entity, by key or business ID
    Show(show::ShowArgs),
    /// Resolve an incident
    #[command(subcommand)]
    Resolve(resolve::ResolveCommand),
    /// Evaluate a deployed decision, a DMN file or a FEEL expression
    #[command(subcommand)]
    Evaluate(evaluate::EvaluateCommand),
    /// Update the retries or the timeout of a job, or the due date of a timer
    #[command(subcommand)]
    Update(update::UpdateCommand),
    /// Delete a deployed resource or a buffered message
    #[command(subcommand)]
    Delete(delete::DeleteCommand),
    /// Run a job worker that executes a command for each job
    Worker(worker::WorkerArgs),
    /// Limit the concurrency and rate of a job type, or pause it
    #[command(subcommand)]
    JobLimits(job_limits::JobLimitsCommand),
    /// Benchmark a cluster's throughput and latency
    Bench(Box<bench::BenchArgs>),
    /// Run conformance tests against a Skep or Zeebe broker
    #[command(subcommand)]
    Compat(compat::CompatCommand),
    /// Inspect, pause and resume exporters
    Exporters(exporters::ExportersArgs),
    /// Export running process instances with their definitions
    #[command(subcommand)]
    Export(import::ExportCommand),
    /// Import running process instances with their definitions
    Import(import::ImportArgs),
    /// Create, list, verify and delete backups
    #[command(subcommand)]
    Backup(backup::BackupCommand),
    /// Restore a node's data folder from a backup
    Restore(Box<restore::RestoreArgs>),
    /// Force a cluster that has lost its quorum to continue with the surviving brokers
    Recover(recover::RecoverArgs),
    /// Print a shell completion script
    Completion(completion::CompletionArgs),
    /// Write the man pages of all commands
    Man(man::ManArgs),
}

impl Command {
    /// Runs the command to its end.
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        if matches!(self, Self::Serve(_) | Self::Gateway(_) | Self::Config(_) | Self::Demo(_)) {
            connection.reject_client_flags()?;
        }
        match self {
            Self::Serve(args) => args.run(),
            Self::Gateway(args) => args.run(),
            Self::Config(command) => command.run(format),
            Self::Demo(args) => args.run(),
            Self::Completion(args) => args.run(),
            Self::Man(args) => args.run(format),
            Self::Health(_) if connection.address_flag().is_some() => Err(Failure::Usage(
                "`skep health` probes the server on this machine, and takes no address; use `skep status` for others"
                    .to_owned(),
            )),
            Self::Health(args) => args.run(format),
            Self::Lint(args) => args.run(format),
            Self::Restore(args) => args.run(format),
            Self::Recover(args) => args.run(format),
            Self::Exporters(args) => args.run(format),
            Self::Backup(command) => command.run(format),
            #[cfg(all(feature = "lab", target_os = "linux"))]
            Self::Lab(command) => command.run(connection, format),
            worker @ (Self::Worker(_) | Self::Connectors(_) | Self::Create(create::CreateCommand::Worker(_))) => {
                worker_runtime()?.block_on(worker.call(connection, format))
            }
            verb => client_runtime()?.block_on(verb.call(connection, format)),
        }
    }

    /// Runs a verb: one connection, one call, one answer.
    async fn call(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        match self {
            Self::Status(args) => args.run(connection, format).await,
            Self::Can(args) => args.run(connection, format),
            Self::Deploy(args) => args.run(connection, format).await,
            Self::Create(command) => command.run(connection, format).await,
            Self::Cancel(command) => command.run(connection, format).await,
            Self::Suspend(command) => command.run(connection, format),
            Self::Resume(command) => command.run(connection, format),
            Self::Export(command) => command.run(connection, format),
            Self::Import(args) => args.run(connection, format),
            Self::Modify(command) => command.run(connection, format).await,
            Self::Migrate(command) => command.run(connection, format).await,
            Self::Publish(command) => command.run(connection, format).await,
            Self::Broadcast(command) => command.run(connection, format).await,
            Self::Explain(command) => command.run(connection, format),
            Self::Fire(command) => command.run(connection, format),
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
            Self::JobLimits(command) => command.run(connection, format),
            Self::Connectors(args) => args.run(connection).await,
            Self::Bench(args) => args.run(connection, format).await,
            Self::Compat(command) => command.run(connection, format).await,
            Self::Serve(args) => args.run(),
            Self::Gateway(args) => args.run(),
            Self::Config(command) => command.run(format),
            Self::Demo(args) => args.run(),
            Self::Completion(args) => args.run(),
            Self::Man(args) => args.run(format),
            Self::Health(args) => args.run(format),
            Self::Lint(args) => args.run(format),
            Self::Restore(args) => args.run(format),
            Self::Recover(args) => args.run(format),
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
