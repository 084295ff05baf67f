//! `skep evaluate`: a deployed decision, or an expression or a DMN file without a server.

mod decision;
mod dmn;
mod expression;
mod local;
mod trace;

use clap::Subcommand;

use crate::context::Context;
use crate::failure::Failure;

#[derive(Debug, Subcommand)]
pub(crate) enum EvaluateCommand {
    /// Evaluate the latest version of a deployed decision, or one by key
    Decision(decision::DecisionArgs),
    /// Evaluate a FEEL expression offline
    Expression(expression::ExpressionArgs),
    /// Evaluate a decision of a DMN file offline
    Dmn(dmn::DmnArgs),
}

impl EvaluateCommand {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        match self {
            Self::Decision(args) => args.run(cx).await,
            Self::Expression(args) => args.run(cx.format),
            Self::Dmn(args) => args.run(cx.format),
        }
    }
}
