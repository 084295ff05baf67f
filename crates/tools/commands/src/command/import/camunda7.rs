//! `skep import --from camunda7`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use skep_import::{BinaryVariables, Camunda7Options, Camunda7Source, Selection, VariableMapping};

use super::{ImportArgs, cluster, display};
use crate::context::Context;
use crate::failure::Failure;

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Binary {
    /// Reject their instances
    Block,
    /// Import them as Base64 text
    Base64,
    /// Leave them out
    Omit,
}

#[derive(Debug, Args)]
#[command(next_help_heading = "Importing from Camunda 7")]
pub(super) struct Camunda7Args {
    /// Folder with the converted models; they are deployed with the source's version numbers [default: the models in the cluster]
    #[arg(long, value_name = "FOLDER", requires = "from", conflicts_with = "identity")]
    models: Option<PathBuf>,

    /// What becomes of bytes, files and serialized objects of your own Java classes [default: block]
    #[arg(long, value_enum, value_name = "ACTION", requires = "from", conflicts_with = "identity")]
    binary_variables: Option<Binary>,

    /// Replace a variable with the result of a FEEL expression, in which `value` is its value in the source; repeatable
    #[arg(long, value_name = "NAME=FEEL", requires = "from", conflicts_with = "identity")]
    map_variable: Vec<VariableMapping>,
}

impl Camunda7Args {
    pub(super) fn is_given(&self) -> bool {
        self.models.is_some() || self.binary_variables.is_some() || !self.map_variable.is_empty()
    }
}

impl ImportArgs {
    pub(super) fn read_camunda7(
        &self,
        url: &str,
        name: String,
        selection: Selection,
        cx: &Context,
    ) -> Result<(), Failure> {
        if self.identity.identity {
            return self.read_identity(self.remote.remote(url, &cx.connection)?, cx);
        }
        let options = Camunda7Options {
            name,
            selection,
            models: self.camunda7.models.clone(),
            tenant_id: cx.connection.tenant(),
            mappings: self.camunda7.map_variable.clone(),
            binary_variables: match self.camunda7.binary_variables {
                None | Some(Binary::Block) => BinaryVariables::Block,
                Some(Binary::Base64) => BinaryVariables::Base64,
                Some(Binary::Omit) => BinaryVariables::Omit,
            },
        };
        let (server, timeout) = (self.remote.server(url)?, cx.connection.options().request_timeout);
        let cluster = cluster(&self.rest, &cx.connection)?;
        let mut source = Camunda7Source::open(server, timeout, &cluster, options)?;
        display::warn(source.notes());
        self.read(&mut source, cx)
    }
}
