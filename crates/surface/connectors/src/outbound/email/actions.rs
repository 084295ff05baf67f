//! The actions on an IMAP mailbox: list, search, read, delete and move.

use serde_json::{Value, json};

use crate::failure::Failure;
use crate::limits::{MAIL_FETCH_BATCH, MAIL_LIST_DEFAULT, RESULT_BYTES_MAX};
use crate::mail::{Command, Received, Session, Summary, is_same_folder};
use crate::outbound::connector::Call;
use crate::outbound::connector::input::{Input, invalid};

const DISCRIMINATOR: &str = "data.imapActionDiscriminator";

pub(super) struct Action {
    folder: String,
    kind: Kind,
}

enum Kind {
    List { count: usize, order: Order },
    Search(Command),
    Read { id: String },
    Delete { id: String },
    Move { id: String, target: String },
}

#[derive(Clone, Copy)]
struct Order {
    key: fn(&Summary) -> Option<i64>,
    is_descending: bool,
}

const BY_UID: Order = Order { key: |_| None, is_descending: false };

fn path(name: &str) -> String {
    format!("data.imapAction.{name}")
}

impl Action {
    pub(super) fn read(input: &Input) -> Result<Self, String> {
        let id = || input.required(&path("messageId"));
        // The inputs of each action; the first is its folder.
        let (own, kind): (&[&str], _) = match input.required(DISCRIMINATOR)?.as_str() {
            "listEmailsImap" => {
                (&["listEmailsFolder", "maxToBeRead", "sortField", "sortOrder"], list(input)?)
            }
            "searchEmailsImap" => {
                let criteria = criteria(Command::new(" "), &input.context(&path("criteria"))?)?;
                (&["searchEmailFolder", "criteria"], Kind::Search(criteria))
            }
            "readEmailImap" => (&["readEmailFolder", "messageId"], Kind::Read { id: id()? }),
            "deleteEmailImap" => (&["deleteEmailFolder", "messageId"], Kind::Delete { id: id()? }),
            "moveEmailImap" => {
                let kind = Kind::Move { id: id()?, target: input.required(&path("toFolder"))? };
                (&["fromFolder", "messageId", "toFolder"], kind)
            }
            _ => {
                let all = "listEmailsImap, searchEmailsImap, readEmailImap, deleteEmailImap or moveEmailImap";
                return Err(invalid(DISCRIMINATOR, all));
            }
        };
        // The folder of another action would silently mean INBOX, and its criteria all mails.
        let mut names =
            input.get("data.imapAction").as_object().into_iter().flat_map(|it| it.keys());
        if let Some(name) =
            names.find(|it| !own.contains(&it.as_str()) && !input.get(&path(it)).is_null())
        {
            return Err(format!(
                "this action has no input '{}', only {}",
                path(name),
                own.join(", ")
            ));
        }
        Ok(Self { folder: input.text(&path(own[0]))?.unwrap_or_else(|| "INBOX".into()), kind })
    }

    pub(super) async fn run(
        self,
        call: &Call<'_>,
        session: &mut Session,
    ) -> Result<Value, Failure> {
        let folder = session.folder(&self.folder).await?;
        if matches!(self.kind, Kind::Delete { .. } | Kind::Move { .. }) {
            session.select(&folder).await?;
        } else {
            session.examine(&folder).await?;
        }
        match self.kind {
            Kind::List { count, order } => {
                let mails = first(session, Command::new(""), count, order).await?;
                let item = |it: Summary| json!({"messageId": it.message_id, "fromAddress": it.from, "subject": it.subject, "size": it.size});
                Ok(mails.into_iter().map(item).collect())
            }
            Kind::Search(criteria) => {
                let mails = first(session, criteria, usize::MAX, BY_UID).await?;
                let item = |it: Summary| json!({"messageId": it.message_id, "subject": it.subject});
                Ok(mails.into_iter().map(item).collect())
            }
            Kind::Read { id } => read(call, session, &id).await,
            Kind::Delete { id } => {
                let mail = find(session, &id).await?;
                if let Some(mail) = &mail {
                    session.delete(mail.uid).await?;
                }
                Ok(json!({"deleted": mail.is_some(), "messageId": id}))
            }
            Kind::Move { id, target } => {
                match find(session, &id).await? {
                    Some(_) if is_same_folder(&self.folder, &target) => {}
                    Some(mail) => {
                        let target = session.target_folder(&target).await?;
                        session.move_to(mail.uid, &target).await?;
                    }
                    None => expect_moved(session, &id, &target).await?,
                }
                Ok(json!({"messageId": id, "from": self.folder, "to": target}))
            }
        }
    }
}

fn list(input: &Input) -> Result<Kind, String> {
    let text = |name| input.text(&path(name)).map(|it| it.map(|it| it.trim().to_uppercase()));
    let count = text("maxToBeRead")?.map_or(Ok(MAIL_LIST_DEFAULT), |it| it.parse());
    let key: fn(&Summary) -> Option<i64> = match text("sortField")?.as_deref() {
        None | Some("SENT_DATE") => |it| it.sent.or(it.received.map(|it| it.as_second())),
        Some("RECEIVED_DATE") => |it| it.received.map(|it| it.as_second()),
        Some("SIZE") => |it| i64::try_from(it.size).ok(),
        Some(_) => return Err(invalid(&path("sortField"), "SENT_DATE, RECEIVED_DATE or SIZE")),
    };
    let is_descending = match text("sortOrder")?.as_deref() {
        None | Some("ASC") => false,
        Some("DESC") => true,
        Some(_) => return Err(invalid(&path("sortOrder"), "ASC or DESC")),
    };
    let count = count.map_err(|_| invalid(&path("maxToBeRead"), "a number of mails"))?;
    Ok(Kind::List { count, order: Order { key, is_descending } })
}

/// Appends `{field, value}` or `{operator, criteria}` as one search key.
fn criteria(mut command: Command, criterion: &Value) -> Result<Command, String> {
    let malformed = || {
        let expected = "{field: FROM, SUBJECT or BODY, value: TEXT}, or {operator: AND or OR, criteria: [...]}";
        invalid(&path("criteria"), expected)
    };
    let word = |name: &str| criterion[name].as_str().map(str::to_uppercase);
    let Some(operator) = word("operator") else {
        let field = word("field");
        let field = ["FROM", "SUBJECT", "BODY"].into_iter().find(|it| field.as_deref() == Some(it));
        let value = Some(&criterion["value"]).filter(|it| it.is_string() || it.is_number());
        let (field, value) = field.zip(value).ok_or_else(malformed)?;
        return Ok(command.syntax(field).text(&crate::data::media::plain(value)));
    };
    let all = criterion["criteria"].as_array().and_then(|it| it.split_last());
    let ((last, others), (open, prefix, close)) = match (all, operator.as_str()) {
        (Some(all), "AND") => (all, ("(", "", ")")),
        // IMAP's OR takes two keys.
        (Some(all), "OR") => (all, ("", "OR ", "")),
        _ => return Err(malformed()),
    };
    command = command.syntax(open);
    for other in others {
        command = criteria(command.syntax(prefix), other)?.syntax(" ");
    }
    Ok(criteria(command, last)?.syntax(close))
}

/// The first of the matching mails. Only those are held in memory.
async fn first(
    session: &mut Session,
    criteria: Command,
    count: usize,
    order: Order,
) -> Result<Vec<Summary>, Failure> {
    let mut mails = Vec::new();
    for uids in session.search(criteria).await?.chunks(MAIL_FETCH_BATCH) {
        mails.extend(session.summaries(uids).await?);
        mails.sort_by(|a, b| {
            let ordering = ((order.key)(a), a.uid).cmp(&((order.key)(b), b.uid));
            if order.is_descending { ordering.reverse() } else { ordering }
        });
        mails.truncate(count);
        let texts = mails.iter().flat_map(|it| [&it.message_id, &it.from, &it.subject]);
        if texts.map(|it| it.as_ref().map_or(1, String::len)).sum::<usize>() > RESULT_BYTES_MAX {
            return Err(
                format!("the list exceeds {RESULT_BYTES_MAX} bytes; request fewer mails").into()
            );
        }
    }
    Ok(mails)
}

/// The oldest mail with this id, with or without its angle brackets. The server matches any part of an id.
async fn find(session: &mut Session, id: &str) -> Result<Option<Summary>, Failure> {
    fn bare(id: &str) -> &str {
        id.trim().trim_matches(['<', '>'])
    }
    let criteria = Command::new(" HEADER Message-ID").text(bare(id));
    let mut mails = first(session, criteria, usize::MAX, BY_UID).await?.into_iter();
    Ok(mails.find(|it| it.message_id.as_deref().map(bare) == Some(bare(id))))
}

fn not_found() -> Failure {
    Failure::retryable("EMAIL_NOT_FOUND", "the folder has no mail with this messageId")
}

async fn read(call: &Call<'_>, session: &mut Session, id: &str) -> Result<Value, Failure> {
    let summary = find(session, id).await?.ok_or_else(not_found)?;
    let source = session.download(&summary).await?.ok_or_else(not_found)?;
    let (mut mail, job) = (Received::parse(&summary, source).await?, call.job);
    mail.store_attachments(&call.api(), &job.tenant_id, &job.document_metadata()).await?;
    Ok(mail.json)
}

/// A repeated job finds its mail in the target.
async fn expect_moved(session: &mut Session, id: &str, target: &str) -> Result<(), Failure> {
    let target = session.folder(target).await?;
    if !session.exists(&target).await? {
        return Err(not_found());
    }
    session.examine(&target).await?;
    find(session, id).await?.map(drop).ok_or_else(not_found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mail::testing::{LOGIN, Script, egress};

    fn action(name: &str, inputs: Value) -> Result<Action, String> {
        Action::read(&Input(
            json!({"data": {"imapActionDiscriminator": name, "imapAction": inputs}}),
        ))
    }

    #[test]
    fn invalid_inputs_are_named() {
        for (name, inputs, part) in [
            ("deleteEmailImap", json!({"messageId": "a", "folder": "Old"}), "deleteEmailFolder"),
            ("moveEmailImap", json!({"messageId": "a"}), "toFolder"),
            ("listEmailsImap", json!({"criteria": {"field": "FROM"}}), "no input"),
            ("listEmailsImap", json!({"maxToBeRead": -1}), "maxToBeRead"),
            ("searchEmailsImap", json!({"criteria": {"field": "ALL", "value": "a"}}), "criteria"),
            (
                "searchEmailsImap",
                json!({"criteria": {"operator": "OR", "criteria": []}}),
                "criteria",
            ),
            ("listEmailsPop3", json!({}), DISCRIMINATOR),
        ] {
            assert!(action(name, inputs).err().unwrap().contains(part), "{part}");
        }
    }

    #[tokio::test]
    async fn criteria_nest_and_an_id_matches_only_as_a_whole() {
        let fetch = "C s5 UID FETCH 1,2 (UID FLAGS RFC822.SIZE INTERNALDATE BODY.PEEK[HEADER.FIELDS (MESSAGE-ID FROM SUBJECT DATE)])";
        let lines = [
            r#"C s3 UID SEARCH UNDELETED (FROM "a" OR BODY "b" OR BODY "c" SUBJECT "7")"#,
            "S s3 OK",
            r#"C s4 UID SEARCH UNDELETED HEADER Message-ID "1@a""#,
            "S * SEARCH 1 2",
            "S s4 OK",
            fetch,
            "S * 1 FETCH (UID 1 BODY[HEADER.FIELDS (MESSAGE-ID)] {20}\r\nMessage-ID: <11@a>\r\n)",
            r"S * 1 FETCH (UID 1 FLAGS (\Seen))",
            "S * 2 FETCH (UID 2 BODY[HEADER.FIELDS (MESSAGE-ID)] {19}\r\nMessage-ID: <1@a>\r\n)",
            "S s5 OK",
        ];
        let script = Script::start(&[LOGIN, &lines].concat()).await;
        let mut session = Session::open(&egress(), &script.account).await.unwrap();
        let key = |field, value: Value| json!({"field": field, "value": value});
        let any = [key("BODY", json!("b")), key("body", json!("c")), key("SUBJECT", json!(7))];
        let all = [key("FROM", json!("a")), json!({"operator": "OR", "criteria": any})];
        let criteria = criteria(Command::new(" "), &json!({"operator": "AND", "criteria": all}));
        assert!(session.search(criteria.unwrap()).await.unwrap().is_empty());
        assert_eq!(find(&mut session, "<1@a>").await.unwrap().unwrap().uid, 2);
        drop(session);
        script.finish().await;
    }
}
