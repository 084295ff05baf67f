//! `skep list ...`: what needs attention, and what happened.

mod buffered_messages;
mod condition;
mod csv;
mod display;
mod history;
mod incidents;
mod kind;
mod narrow;
mod place;
mod processes;
mod timers;
mod user_tasks;

use clap::Subcommand;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;

#[derive(Debug, Subcommand)]
pub(crate) enum ListCommand {
    /// List processes with their latest version and instance counts
    Processes(processes::ProcessesArgs),
    /// List open incidents and their causes
    Incidents(incidents::IncidentsArgs),
    /// List open user tasks
    UserTasks(user_tasks::UserTasksArgs),
    /// List running and ended process instances
    Instances(history::HistoryArgs),
    /// List jobs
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
}

impl ListCommand {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        match self {
            Self::Processes(args) => args.run(connection, format).await,
            Self::Incidents(args) => args.run(connection, format).await,
            Self::UserTasks(args) => args.run(connection, format).await,
            Self::BufferedMessages(args) => args.run(connection, format).await,
            Self::Timers(args) => args.run(connection, format).await,
            Self::Instances(args) => args.run(&kind::INSTANCES, connection, format).await,
            Self::Jobs(args) => args.run(&kind::JOBS, connection, format).await,
            Self::Variables(args) => args.run(&kind::VARIABLES, connection, format).await,
            Self::Definitions(args) => args.run(&kind::DEFINITIONS, connection, format).await,
            Self::Decisions(args) => args.run(&kind::DECISIONS, connection, format).await,
            Self::Messages(args) => args.run(&kind::MESSAGES, connection, format).await,
        }
    }
}
