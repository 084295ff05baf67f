//! The e-mail connectors.

use super::{Declaration, Group, choice, expression, group, prose, text};

const ENCRYPTIONS: &[&str] = &["TLS", "SSL", "STARTTLS", "NONE"];
const ACTION: &str = "imapActionDiscriminator";
const LIST: &str = "listEmailsImap";
const SEARCH: &str = "searchEmailsImap";
const READ: &str = "readEmailImap";
const DELETE: &str = "deleteEmailImap";
const MOVE: &str = "moveEmailImap";

#[rustfmt::skip]
const ACCOUNT: Group = group("Account", "authentication.", &[
    choice("type", "Login", &["simple", "noAuth"]),
    text("username", "Username").required().when("type", &["simple"]),
    text("password", "Password").required().when("type", &["simple"]),
]);

#[rustfmt::skip]
const IMAP: Group = group("Server", "data.imapConfig.", &[
    text("imapHost", "IMAP host").required(),
    text("imapPort", "IMAP port").required().or("993"),
    choice("imapCryptographicProtocol", "Encryption", ENCRYPTIONS),
]);

#[rustfmt::skip]
pub(crate) const SETTINGS: Declaration = &[
    group("Server", "", &[choice("protocol", "Protocol", &["smtp", "imap"])]),
    group("Server", "data.smtpConfig.", &[
        text("smtpHost", "SMTP host").required(),
        text("smtpPort", "SMTP port").required().or("587"),
        choice("smtpCryptographicProtocol", "Encryption", ENCRYPTIONS),
    ]).when("protocol", &["smtp"]),
    IMAP.when("protocol", &["imap"]),
    ACCOUNT,
    group("Action", "data.", &[
        choice("smtpActionDiscriminator", "Action", &["sendEmailSmtp"]),
        text("smtpAction.from", "From").required(),
        text("smtpAction.to", "To"),
        text("smtpAction.cc", "Cc"),
        text("smtpAction.bcc", "Bcc"),
        text("smtpAction.subject", "Subject"),
        prose("smtpAction.body", "Text"),
        prose("smtpAction.htmlBody", "HTML"),
        choice("smtpAction.contentType", "Content type", &["", "PLAIN", "HTML", "MULTIPART"]),
        expression("smtpAction.headers", "Headers"),
        expression("smtpAction.attachments", "Attachments"),
    ]).when("protocol", &["smtp"]),
    group("Action", "data.", &[
        choice(ACTION, "Action", &[LIST, SEARCH, READ, DELETE, MOVE]),
        text("imapAction.listEmailsFolder", "Folder").when(ACTION, &[LIST]),
        text("imapAction.maxToBeRead", "Number of mails").when(ACTION, &[LIST]),
        choice("imapAction.sortField", "Sort by", &["SENT_DATE", "RECEIVED_DATE", "SIZE"]).when(ACTION, &[LIST]),
        choice("imapAction.sortOrder", "Order", &["ASC", "DESC"]).when(ACTION, &[LIST]),
        text("imapAction.searchEmailFolder", "Folder").when(ACTION, &[SEARCH]),
        expression("imapAction.criteria", "Criteria").when(ACTION, &[SEARCH]),
        text("imapAction.messageId", "Message ID").required().when(ACTION, &[READ, DELETE, MOVE]),
        text("imapAction.readEmailFolder", "Folder").when(ACTION, &[READ]),
        text("imapAction.deleteEmailFolder", "Folder").when(ACTION, &[DELETE]),
        text("imapAction.fromFolder", "From folder").when(ACTION, &[MOVE]),
        text("imapAction.toFolder", "To folder").required().when(ACTION, &[MOVE]),
    ]).when("protocol", &["imap"]),
];

#[cfg(test)]
#[rustfmt::skip]
pub(super) const LISTENER: Declaration = &[
    IMAP,
    ACCOUNT,
    group("Mailbox", "data.", &[
        text("folderToListen", "Folder"),
        text("pollingWaitTime", "Polling interval, such as PT20S"),
        choice("pollingConfigDiscriminator", "Mails", &["unseenPollingConfig", "allPollingConfig"]),
        choice("pollingConfig.handlingStrategy", "After the delivery", &["READ", "DELETE", "MOVE"]),
        text("pollingConfig.targetFolder", "Target folder").required().when("pollingConfig.handlingStrategy", &["MOVE"]),
    ]),
];
