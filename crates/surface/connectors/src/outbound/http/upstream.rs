//! Upstream calls of the agent and the MCP client: timeouts, and excerpts of responses.

use std::time::Duration;

use http::StatusCode;

use crate::data::feel;
use crate::limits::QUOTE_CHARS_MAX;
use crate::outbound::connector::input::Input;
use crate::secrets::Mask;

/// An ISO 8601 duration; zero selects the default too.
pub(crate) fn timeout(input: &Input, path: &str, default: Duration) -> Result<Duration, String> {
    let given = input.text(path)?.map(|it| feel::duration(&format!("the input '{path}'"), &it));
    Ok(given.transpose()?.filter(|it| !it.is_zero()).unwrap_or(default))
}

/// A status, with its reason phrase if it has one. Anthropic's 529 has none.
pub(crate) fn status_text(status: StatusCode) -> String {
    status.canonical_reason().map_or_else(|| status.as_str().to_owned(), |_| status.to_string())
}

/// The start of a text. It is masked first, because the mask would miss half a secret.
pub(crate) fn quote(text: &str, mask: &Mask) -> String {
    let text = mask.text(text.trim());
    match text.char_indices().nth(QUOTE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}
