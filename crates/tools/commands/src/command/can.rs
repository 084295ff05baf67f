//! `skep can USER PERMISSION RESOURCE`: checks a permission and explains the result.

use clap::Args;
use serde_json::json;
use skep_rest_model::identity::PermissionDecision;
use skep_terminal::http::typed;

use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;

/// The exit code of a check that fails.
const EXIT_NO: u8 = 8;

#[derive(Debug, Args)]
#[command(after_help = "\
Asking about somebody else needs the permission AUTHORIZATION:READ.

Exit codes: 0 yes; 8 no.

Examples:
  skep can ada CANCEL_PROCESS_INSTANCE order
  skep can ada RESOURCE:CREATE --tenant sales
  skep can --client billing UPDATE_PROCESS_INSTANCE invoice")]
pub(crate) struct CanArgs {
    /// Username, or client ID with --client
    user: String,

    /// Permission type, or RESOURCE_TYPE:PERMISSION_TYPE if several resource types have it
    permission: String,

    /// Resource ID, such as a process ID; for USER_TASK, a property such as assignee
    #[arg(default_value = "*")]
    resource: String,

    /// USER is a client ID
    #[arg(long)]
    client: bool,

    /// Also check the membership in this tenant
    #[arg(long, value_name = "ID")]
    tenant: Option<String>,

    /// Group that the token would name, instead of the stored groups; repeatable
    #[arg(long = "group", value_name = "ID")]
    groups: Option<Vec<String>>,

    #[command(flatten)]
    rest: RestArgs,
}

impl CanArgs {
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        let mut body = json!({
            "permission": self.permission,
            "resourceId": self.resource,
            "tenantId": self.tenant,
            "groups": self.groups,
        });
        body[if self.client { "clientId" } else { "username" }] = self.user.into();
        let result = cx.rest(&self.rest)?.send("POST", "/v2/authorizations/check", Some(&body))?;
        let PermissionDecision { allowed: is_allowed, reasons, .. } = typed(&result)?;
        let mut text = if is_allowed { "yes" } else { "no" }.to_owned();
        for reason in reasons {
            text += &format!("\n  {reason}");
        }
        cx.format.done(&text, &result)?;
        if is_allowed { Ok(()) } else { Err(Failure::Said(EXIT_NO)) }
    }
}
