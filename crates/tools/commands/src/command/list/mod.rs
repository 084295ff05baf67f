//! `skep list`: searches of the current state and of the history.

mod buffered_messages;
mod condition;
mod csv;
mod display;
mod filter;
mod history;
mod incidents;
mod kind;
mod processes;
mod timers;
mod user_tasks;

use clap::Subcommand;

use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;

#[derive(Debug, Subcommand)]
pub(crate) enum ListCommand {
    /// List processes with their latest version and instance counts
    Processes(processes::ProcessesArgs),
    /// List open incidents and their causes
    Incidents(incidents::IncidentsArgs),
    /// List open user tasks
    #[command(visible_alias = "tasks")]
    UserTasks(user_tasks::UserTasksArgs),
    /// List running and ended process instances
    Instances(history::HistoryArgs),
    /// List jobs
    #[command(mut_arg("name", |arg| arg.visible_alias("type")))]
    Jobs(history::HistoryArgs),
    /// List variables with their values
    Variables(history::HistoryArgs),
    /// List every version of the deployed processes
    Definitions(history::HistoryArgs),
    /// List evaluated decisions with their results
    Decisions(history::HistoryArgs),
    /// List message subscriptions, open and correlated; buffered-messages lists published messages
    Messages(history::HistoryArgs),
    /// List published messages whose time to live has not ended
    BufferedMessages(buffered_messages::BufferedMessagesArgs),
    /// List pending timers, the next one first
    Timers(timers::TimersArgs),
    /// List the limited and paused job types, with their active and waiting jobs
    #[command(after_help = "Example:\n  skep list job-limits")]
    JobLimits(RestArgs),
}

impl ListCommand {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        match self {
            Self::Processes(args) => args.run(cx).await,
            Self::Incidents(args) => args.run(cx).await,
            Self::UserTasks(args) => args.run(cx).await,
            Self::BufferedMessages(args) => args.run(cx).await,
            Self::Timers(args) => args.run(cx).await,
            Self::JobLimits(rest) => super::job_limits::list(&rest, cx),
            Self::Instances(args) => args.run(&kind::INSTANCES, cx).await,
            Self::Jobs(args) => args.run(&kind::JOBS, cx).await,
            Self::Variables(args) => args.run(&kind::VARIABLES, cx).await,
            Self::Definitions(args) => args.run(&kind::DEFINITIONS, cx).await,
            Self::Decisions(args) => args.run(&kind::DECISIONS, cx).await,
            Self::Messages(args) => args.run(&kind::MESSAGES, cx).await,
        }
    }
}
