//! The connector that sends a message.

use super::{Declaration, choice, expression, group, text};

#[rustfmt::skip]
pub(crate) const SETTINGS: Declaration = &[
    group("Message", "", &[
        text("messageName", "Message name").required(),
        text("correlationKey", "Correlation key"),
        expression("variables", "Variables"),
    ]),
    group("Message", "correlationType.", &[
        choice("type", "Delivery", &["publish", "correlate"]),
        text("timeToLive", "Time to live, such as PT1H").when("type", &["publish"]),
        text("messageId", "Message ID").when("type", &["publish"]),
    ]),
];
