//! The command tree. Its grammar is `skep [SUBSYSTEM] VERB NOUN`, so there is an enum of nouns for each verb.
//!
//! `list`, `evaluate` and the subsystems declare their subcommands in their own modules.

use clap::Subcommand;

use super::{
    backup, bench, can, cluster, compat, completion, config, connectors, convert, create, delete,
    demo, deploy, evaluate, exporters, gateway, health, import, instances, job_limits, jobs, lint,
    list, man, messages, migrate, modify, recover, resolve, restore, serve, show, status, test_kit,
    timer, user_tasks, worker,
};
use crate::connection::RestArgs;

/// Every command of the binary.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a broker with an embedded gateway
    Serve(Box<serve::ServeArgs>),
    /// Run a standalone gateway in front of a cluster
    Gateway(Box<gateway::GatewayArgs>),
    /// Run the built-in connectors beside a cluster
    Connectors(Box<connectors::ConnectorsArgs>),
    /// Validate or print the settings of a server
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Run a server with an example order process under load
    Demo(Box<demo::DemoArgs>),
    #[cfg(all(feature = "lab", target_os = "linux"))]
    #[command(flatten)]
    Lab(skep_lab::command::LabCommand),
    /// Scale and rebalance a cluster, and create its certificates
    #[cfg_attr(
        all(feature = "lab", target_os = "linux"),
        command(
            about = "Scale and rebalance a cluster, create its certificates, or run one locally"
        )
    )]
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Show the cluster topology: brokers, partitions and leaders
    Status(status::StatusArgs),
    /// Check the health of the server on this machine or in this container
    Health(health::HealthArgs),
    /// Check whether a user or client has a permission, and show why
    Can(can::CanArgs),
    /// Validate BPMN, DMN and form files offline
    Lint(lint::LintArgs),
    /// Convert BPMN, DMN and form files of Camunda 7 or Operaton
    Convert(convert::ConvertArgs),
    /// Deploy BPMN, DMN and form files, or folders of them
    Deploy(deploy::DeployArgs),
    /// Create a process instance
    #[command(subcommand)]
    Create(Create),
    /// Cancel a process instance
    #[command(subcommand)]
    Cancel(Cancel),
    /// Suspend a process instance
    #[command(subcommand)]
    Suspend(Suspend),
    /// Resume a process instance, an import or a job type
    #[command(subcommand)]
    Resume(Resume),
    /// Activate, terminate or move elements of a process instance
    #[command(subcommand)]
    Modify(Modify),
    /// Migrate a process instance to another process definition
    #[command(subcommand)]
    Migrate(Migrate),
    /// Publish a message
    #[command(subcommand)]
    Publish(Publish),
    /// Broadcast a signal
    #[command(subcommand)]
    Broadcast(Broadcast),
    /// Explain why a message has not correlated, or why limited jobs wait
    #[command(subcommand)]
    Explain(Explain),
    /// Fire a timer now
    #[command(subcommand)]
    Fire(Fire),
    /// Activate jobs, to complete them manually
    #[command(subcommand)]
    Activate(Activate),
    /// Complete a job or a user task
    #[command(subcommand)]
    Complete(Complete),
    /// Fail a job
    #[command(subcommand)]
    Fail(Fail),
    /// Throw a BPMN error from a job
    #[command(subcommand)]
    Throw(Throw),
    /// Set variables, or the concurrency and rate limit of a job type
    #[command(subcommand)]
    Set(Set),
    /// Assign a user task
    #[command(subcommand)]
    Assign(Assign),
    /// List processes, instances, incidents, jobs, user tasks and more
    #[command(subcommand)]
    List(list::ListCommand),
    /// Show a process instance or another entity, by key or business ID
    Show(show::ShowArgs),
    /// Resolve an incident
    #[command(subcommand)]
    Resolve(Resolve),
    /// Evaluate a deployed decision, a DMN file or a FEEL expression
    #[command(subcommand)]
    Evaluate(evaluate::EvaluateCommand),
    /// Update the retries or the timeout of a job, or the due date of a timer
    #[command(subcommand)]
    Update(Update),
    /// Delete a deployed resource, a buffered message or a job limit
    #[command(subcommand)]
    Delete(Delete),
    /// Run a job worker that executes a command for each job
    Worker(worker::WorkerArgs),
    /// Pause the activation of a job type
    #[command(subcommand)]
    Pause(Pause),
    /// Aliases of the commands for job limits
    #[command(subcommand, hide = true)]
    JobLimits(JobLimitsAlias),
    /// Assert, mock, report and measure coverage in tests of processes
    #[command(subcommand)]
    Test(test_kit::TestCommand),
    /// Benchmark a cluster's throughput and latency
    Bench(Box<bench::BenchArgs>),
    /// Run conformance tests against a Skep or Zeebe broker
    #[command(subcommand)]
    Compat(Compat),
    /// List, pause and resume exporters
    Exporters(exporters::ExportersArgs),
    /// Export running process instances with their definitions
    #[command(subcommand)]
    Export(Export),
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

#[derive(Debug, Subcommand)]
pub(crate) enum Create {
    /// Create a process instance
    Instance(create::InstanceArgs),
    /// Run a job worker as zbctl does: the handler is split at spaces and run without a shell
    #[command(after_help = r#"The handler protocol is that of `skep worker`.

Example:
  skep create worker test-worker --handler "echo {\"result\":\"Pong\"}""#)]
    Worker(worker::WorkerArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Cancel {
    /// Cancel a process instance, including the instances that it called
    Instance(instances::CancelArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Suspend {
    /// Suspend a process instance: it makes no progress and its jobs are not activated
    #[command(after_help = "\
Exit codes: 4 no running instance has this key; 5 the instance is already suspended, or has too
many active elements.

Examples:
  skep suspend instance 2251799813685251
  skep list instances --state suspended")]
    Instance(instances::SuspensionArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Pause {
    /// Stop activating the jobs of a type; active ones can finish
    #[command(after_help = "Example:\n  skep pause jobs payment")]
    Jobs(job_limits::TypeArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Resume {
    /// Resume a suspended process instance
    #[command(after_help = "\
Exit codes: 4 no running instance has this key; 5 the instance is not suspended.

Example:
  skep resume instance 2251799813685251")]
    Instance(instances::SuspensionArgs),
    /// Resume the process instances that were imported from a source, and open its start events
    #[command(after_help = "\
Stop the source first: otherwise both run the same instances. It covers all tenants of the caller
unless --tenant names one. After an interruption, run it again.

Example:
  skep resume import old-cluster")]
    Import(import::ResumeImportArgs),
    /// Resume a paused job type; its limit stays
    #[command(after_help = "Example:\n  skep resume jobs payment")]
    Jobs(job_limits::TypeArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Modify {
    /// Activate, terminate or move elements of a running process instance, atomically
    Instance(Box<modify::ModifyArgs>),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Migrate {
    /// Migrate a running process instance to another version or process
    Instance(migrate::MigrateArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Publish {
    /// Publish a message to waiting instances and message start events
    Message(messages::PublishArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Broadcast {
    /// Broadcast a signal to all matching catch events and start events
    Signal(messages::BroadcastArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Explain {
    /// Explain why a buffered message has not correlated
    Message(messages::ExplainArgs),
    /// Show why the jobs of a type wait, for each header value
    #[command(after_help = "\
Exit code 4: the job type has no limit and is not paused.

Example:
  skep explain job-limit payment")]
    JobLimit(job_limits::TypeArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Fire {
    /// Fire a pending timer now
    #[command(after_help = "\
A cycle uses up one repetition, and continues with the one after it.

Exit codes: 4 no pending timer has this key; 5 its instance is suspended, or it has an incident.

Examples:
  skep list timers --instance 2251799813685251
  skep fire timer 2251799813685260")]
    Timer(timer::TimerArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Activate {
    /// Activate jobs of a type; they are locked to this worker until the timeout
    Jobs(jobs::ActivateArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Complete {
    /// Complete an activated job
    Job(jobs::CompleteArgs),
    /// Complete a user task
    #[command(visible_alias = "task")]
    UserTask(user_tasks::CompleteArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Fail {
    /// Fail an activated job; with no retries left it raises an incident
    Job(jobs::FailArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Throw {
    /// Throw a BPMN error from an activated job
    Error(jobs::ThrowArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Set {
    /// Set variables in the scope of a process instance or element instance
    Variables(instances::SetVariablesArgs),
    /// Set or replace the limit of a job type; a pause stays
    JobLimit(job_limits::SetArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Assign {
    /// Assign or unassign a user task
    #[command(visible_alias = "task")]
    UserTask(user_tasks::AssignArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Resolve {
    /// Resolve an incident, which retries the failed step
    Incident(resolve::ResolveArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Update {
    /// Set the retries of a job, usually before its incident is resolved
    Retries(jobs::RetriesArgs),
    /// Set the timeout of an activated job, counted from now
    Timeout(jobs::TimeoutArgs),
    /// Change the due date of a pending timer
    Timer(timer::UpdateTimerArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Delete {
    /// Delete a process definition, decision requirements graph or form
    Resource(delete::ResourceArgs),
    /// Delete buffered messages
    Message(messages::DeleteArgs),
    /// Delete the limit of a job type, and its pause
    #[command(after_help = "Example:\n  skep delete job-limit payment")]
    JobLimit(job_limits::TypeArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Export {
    /// Write the running process instances, definitions, buffered messages and job limits to a file that `skep import` reads
    Instances(import::ExportArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Compat {
    /// Evaluate FEEL test cases on a broker and list unexpected results
    Feel(compat::FeelArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum JobLimitsAlias {
    /// Alias of `skep list job-limits`
    List(RestArgs),
    /// Alias of `skep explain job-limit`
    Show(job_limits::TypeArgs),
    /// Alias of `skep set job-limit`
    Set(job_limits::SetArgs),
    /// Alias of `skep pause jobs`
    Pause(job_limits::TypeArgs),
    /// Alias of `skep resume jobs`
    Resume(job_limits::TypeArgs),
    /// Alias of `skep delete job-limit`
    Delete(job_limits::TypeArgs),
}

impl JobLimitsAlias {
    /// The command that the alias stands for.
    pub(crate) fn command(self) -> Command {
        match self {
            Self::List(rest) => Command::List(list::ListCommand::JobLimits(rest)),
            Self::Show(args) => Command::Explain(Explain::JobLimit(args)),
            Self::Set(args) => Command::Set(Set::JobLimit(args)),
            Self::Pause(args) => Command::Pause(Pause::Jobs(args)),
            Self::Resume(args) => Command::Resume(Resume::Jobs(args)),
            Self::Delete(args) => Command::Delete(Delete::JobLimit(args)),
        }
    }
}
