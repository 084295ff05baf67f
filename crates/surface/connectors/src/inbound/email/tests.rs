//! Polls of a scripted mail server, against a cluster that gives scripted responses.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use http::{Request, StatusCode};
use parking_lot::Mutex;
use serde_json::{Value, json};
use skep_bpmn::connectors::Inbound;
use tokio::sync::watch;

use super::plan::{self, Key, Plan};
use super::poll::{Memory, Poll};
use super::schedule::Scheduler;
use crate::cluster::api::Transport;
use crate::failure::Failure;
use crate::inbound::listener::{Definition, Listener};
use crate::inbound::mailbox::check;
use crate::limits::MAIL_BYTES_MAX;
use crate::mail::IMAP;
use crate::mail::testing::{self, LOGIN, RECONNECT, Script, message};
use crate::shared::Shared;

#[derive(Default)]
struct Cluster {
    responses: Mutex<VecDeque<(u16, Value)>>,
    requests: Mutex<Vec<Value>>,
    /// The connector state, which outlasts a runtime.
    state: Arc<Mutex<BTreeMap<String, Value>>>,
}

impl Cluster {
    fn swap(&self, request: &Value) -> Value {
        let (mut state, id) = (self.state.lock(), request["id"].to_string());
        let stored = state.entry(id).or_default();
        if *stored == request["expected"] {
            *stored = request["value"].clone();
        }
        json!({"value": stored.clone()})
    }

    fn receipts(&self) -> usize {
        self.state.lock().values().filter(|it| !it.is_null()).count()
    }

    /// Makes the receipts older than any time to live.
    fn age_receipts(&self) {
        for text in self.state.lock().values_mut().filter(|it| !it.is_null()) {
            let mut receipt: Value = serde_json::from_str(text.as_str().unwrap()).unwrap();
            receipt["timeMs"] = json!(1_000_000);
            *text = receipt.to_string().into();
        }
    }
}

#[async_trait::async_trait]
impl Transport for Cluster {
    async fn send(
        &self,
        request: Request<Bytes>,
        _: usize,
    ) -> Result<Option<(StatusCode, Bytes)>, String> {
        let json: Value = serde_json::from_slice(request.body()).unwrap();
        if request.uri().path().ends_with("/swap") {
            return Ok(Some((StatusCode::OK, self.swap(&json).to_string().into())));
        }
        self.requests.lock().push(json);
        let (status, body) = self.responses.lock().pop_front().unwrap();
        Ok(Some((StatusCode::from_u16(status).unwrap(), body.to_string().into())))
    }
}

fn accepted() -> (u16, Value) {
    (200, json!({"messageKey": "9"}))
}

fn found(has_item: bool) -> (u16, Value) {
    let items = if has_item { json!([{}]) } else { json!([]) };
    (200, json!({"items": items, "page": {"totalItems": 0}}))
}

/// The responses to the delivery of a mail to a message start event.
fn started() -> [(u16, Value); 3] {
    [found(false), accepted(), found(true)]
}

fn duplicate() -> (u16, Value) {
    (409, json!({"title": "ALREADY_EXISTS"}))
}

fn inbound(port: u16, more: &[(&str, &str)]) -> Inbound {
    let port = port.to_string();
    let properties = [
        ("data.imapConfig.imapHost", "127.0.0.1"),
        (IMAP.port, &port),
        (IMAP.encryption, "NONE"),
        ("authentication.username", "ada"),
        ("authentication.password", "secret"),
        ("resultExpression", "={subject: subject, at: receivedDateTime}"),
    ];
    let properties = properties.iter().chain(more).map(|it| (it.0.to_owned(), it.1.to_owned()));
    let (message_name, properties) = (Some("mail".to_owned()), BTreeMap::from_iter(properties));
    Inbound { starts_instance: true, message_name, properties }
}

struct Runtime {
    cluster: Arc<Cluster>,
    scheduler: Scheduler,
    key: Key,
    plan: Arc<Plan>,
    memory: Memory,
}

impl Runtime {
    fn new(inbound: Inbound, responses: &[(u16, Value)]) -> Self {
        Self::on(Cluster::default(), inbound, responses)
    }

    /// Another runtime for the same connector state.
    fn restarted(&self, inbound: Inbound, responses: &[(u16, Value)]) -> Self {
        Self::on(
            Cluster { state: self.cluster.state.clone(), ..Cluster::default() },
            inbound,
            responses,
        )
    }

    fn on(cluster: Cluster, inbound: Inbound, responses: &[(u16, Value)]) -> Self {
        let cluster = Arc::new(cluster);
        cluster.responses.lock().extend(responses.iter().cloned());
        let shared = Shared::new(testing::settings(), cluster.clone());
        let definition = Definition {
            process_definition_key: "1".to_owned(),
            process_definition_id: "p".to_owned(),
            tenant_id: "red".to_owned(),
            version: 1,
        };
        let (element_id, health) = ("start".to_owned(), watch::Sender::default());
        let listener = Listener {
            definition,
            element_id,
            path: None,
            inbound,
            health,
            credential: None.into(),
        };
        let (key, plan) =
            plan::build(&shared, &[(Arc::new(listener), true)]).drain().next().unwrap();
        let scheduler = Scheduler::new(shared, Arc::default());
        Self { cluster, scheduler, key, plan, memory: Memory::default() }
    }

    async fn poll(&mut self) -> Result<(), Failure> {
        let mut poll = Poll::open(&self.scheduler, &self.key, &mut self.memory).await?;
        for uid in poll.queue(&self.plan).await? {
            poll.process(&self.plan, uid).await?;
        }
        Ok(())
    }

    fn requests(&self) -> Vec<Value> {
        self.cluster.requests.lock().clone()
    }
}

/// A command and the responses to it; the last is its status.
type Exchange = (String, Vec<String>);

fn search(uids: &str) -> Exchange {
    ("UID SEARCH UNDELETED UNSEEN".into(), vec![format!("* SEARCH {uids}"), "OK".into()])
}

fn summary(uid: u32, size: usize) -> Exchange {
    let data = format!("FLAGS () RFC822.SIZE {size} INTERNALDATE \" 1-Jan-2030 01:00:00 +0100\"");
    let responses = vec![format!("* 1 FETCH (UID {uid} {data})"), "OK".into()];
    (format!("UID FETCH {uid} (UID FLAGS RFC822.SIZE INTERNALDATE)"), responses)
}

fn download(uid: u32) -> [Exchange; 2] {
    let response = format!("* 1 FETCH (UID {uid} BODY[] {{15}}\r\nSubject: {uid}\r\n\r\n\0)");
    let command = format!("UID FETCH {uid} (UID BODY.PEEK[])");
    [summary(uid, 15), (command, vec![response, "OK".into()])]
}

fn mark(uid: u32, status: &str) -> Exchange {
    (format!("UID STORE {uid} +FLAGS.SILENT (\\Seen)"), vec![status.into()])
}

/// A server for these polls.
async fn server(polls: &[Vec<Exchange>]) -> Script {
    let select =
        ("SELECT \"INBOX\"".to_owned(), vec!["* OK [UIDVALIDITY 7] ok".into(), "OK".into()]);
    let session = |exchanges: &Vec<Exchange>| {
        let mut lines: Vec<String> = LOGIN.iter().map(ToString::to_string).collect();
        for (tag, (command, responses)) in (3..).zip([&select].into_iter().chain(exchanges)) {
            let (status, data) = responses.split_last().unwrap();
            lines.push(format!("C s{tag} {command}"));
            lines.extend(data.iter().map(|it| format!("S {it}")));
            lines.push(format!("S s{tag} {status}"));
        }
        lines
    };
    let lines = polls.iter().map(session).collect::<Vec<_>>().join(&RECONNECT.to_owned());
    Script::start(&lines.iter().map(String::as_str).collect::<Vec<_>>()).await
}

#[tokio::test]
async fn a_mail_is_marked_only_after_its_commit_and_repeats_its_id_after_a_restart() {
    let unmarked = [&[search("1")][..], &download(1)].concat();
    let script = server(&[unmarked.clone(), [unmarked, vec![mark(1, "OK")]].concat()]).await;
    let inbound = inbound(script.account.port, &[("messageTtl", "PT0S")]);
    let mut first = Runtime::new(inbound.clone(), &[found(false), (504, json!({}))]);
    assert!(message(first.poll().await).contains("UID 1"));
    let mut second = Runtime::new(inbound, &[found(false), duplicate(), found(true)]);
    second.poll().await.unwrap();
    script.finish().await;
    assert_eq!(first.requests()[1], second.requests()[1]);
    let request = &first.requests()[1];
    assert_eq!(request["businessId"], request["messageId"]);
    assert_eq!(request["variables"], json!({"subject": "1", "at": "2030-01-01T00:00:00Z"}));
    assert!(request["messageId"].as_str().unwrap().starts_with("email-"));
    assert!(request["timeToLive"].as_u64() > Some(0));
}

#[tokio::test]
async fn nothing_more_is_delivered_while_a_mark_fails() {
    let script = server(&[
        [&[search("1 2")][..], &download(1), &[mark(1, "NO quota")]].concat(),
        vec![search("1 2"), mark(1, "NO quota")],
        [&[search("1 2"), mark(1, "OK")][..], &download(2), &[mark(2, "OK")]].concat(),
    ])
    .await;
    let mut runtime =
        Runtime::new(inbound(script.account.port, &[]), &[started(), started()].concat());
    for _ in 0..2 {
        assert!(message(runtime.poll().await).contains("NO quota"));
    }
    runtime.poll().await.unwrap();
    script.finish().await;
    assert_ne!(runtime.requests()[1]["messageId"], runtime.requests()[4]["messageId"]);
}

#[tokio::test]
async fn oversized_rejected_and_unmatched_mails_stay_and_block_nothing() {
    let start = [search("1 2 3 4"), summary(1, MAIL_BYTES_MAX + 1)];
    let first = [&start[..], &download(2), &download(3), &download(4), &[mark(4, "OK")]].concat();
    let script = server(&[first, vec![search("1 2 3")], vec![search("3")]]).await;
    let inbound = inbound(script.account.port, &[("activationCondition", "=subject != \"3\"")]);
    let responses = [&[found(false), (413, json!({}))][..], &started()].concat();
    let mut runtime = Runtime::new(inbound, &responses);
    for _ in 0..2 {
        runtime.poll().await.unwrap();
        let problem = runtime.memory.problem().unwrap();
        assert!(problem.contains("UID 1 and 1 more: the mail exceeds"), "{problem}");
    }
    runtime.poll().await.unwrap();
    assert_eq!(runtime.memory.problem(), None);
    script.finish().await;
}

#[tokio::test]
async fn a_none_start_event_needs_the_claim_and_no_earlier_instance() {
    for (responses, is_marked) in [
        (vec![accepted(), found(false), accepted()], true),
        (vec![accepted(), found(true)], true),
        (vec![duplicate(), found(true)], true),
        (vec![duplicate(), found(false)], false),
    ] {
        let marks = Vec::from_iter(is_marked.then(|| mark(1, "OK")));
        let script = server(&[[&[search("1")][..], &download(1), &marks].concat()]).await;
        let inbound = Inbound { message_name: None, ..inbound(script.account.port, &[]) };
        let mut runtime = Runtime::new(inbound, &responses);
        runtime.poll().await.unwrap();
        script.finish().await;
        let requests = runtime.requests();
        assert_eq!(requests.len(), responses.len());
        assert!(requests.get(2).is_none_or(|it| it["businessId"] == requests[0]["messageId"]));
    }
}

/// A poll that downloads the first mail, and may mark it.
fn poll_of_one(is_marked: bool) -> Vec<Exchange> {
    let marks = Vec::from_iter(is_marked.then(|| mark(1, "OK")));
    [&[search("1")][..], &download(1), &marks].concat()
}

fn catch_event(port: u16, consumes: &str) -> Inbound {
    let more = [("correlationKeyExpression", "=subject"), ("consumeUnmatchedEvents", consumes)];
    Inbound { starts_instance: false, ..inbound(port, &more) }
}

#[tokio::test]
async fn a_message_start_event_is_marked_once_it_has_an_instance() {
    let delayed = vec![found(false), accepted(), found(false), found(true)];
    for responses in [vec![found(true)], delayed] {
        let script = server(&[poll_of_one(true)]).await;
        let mut runtime = Runtime::new(inbound(script.account.port, &[]), &responses);
        runtime.poll().await.unwrap();
        script.finish().await;
        assert_eq!(runtime.memory.problem(), None);
    }
}

#[tokio::test]
async fn a_message_that_starts_no_instance_is_reported_and_not_repeated() {
    let script = server(&[poll_of_one(false), poll_of_one(false)]).await;
    let mut responses = vec![found(false), accepted()];
    responses.extend(vec![found(false); crate::limits::MAIL_START_PAUSES.len() + 1]);
    let mut runtime = Runtime::new(inbound(script.account.port, &[]), &responses);
    for is_reported in [false, true] {
        runtime.poll().await.unwrap();
        assert_eq!(runtime.memory.problem().is_some(), is_reported);
    }
    script.finish().await;
}

#[tokio::test]
async fn a_mail_is_marked_when_an_instance_takes_its_buffered_message() {
    let polls = [poll_of_one(false), vec![search("1")], vec![search("1"), mark(1, "OK")]];
    let script = server(&polls).await;
    let responses = [accepted(), found(false), found(false), found(true)];
    let mut runtime = Runtime::new(catch_event(script.account.port, "false"), &responses);
    for receipts in [1, 1, 0] {
        runtime.poll().await.unwrap();
        assert_eq!((runtime.cluster.receipts(), runtime.memory.problem()), (receipts, None));
    }
    script.finish().await;
    assert!(runtime.requests()[0]["businessId"].is_null());
    assert_eq!(runtime.requests()[3]["filter"], json!({"messageKey": "9"}));
}

#[tokio::test]
async fn after_a_long_outage_a_message_is_not_published_again() {
    // The response to the first publication, whether an instance has taken a message, and the outcome.
    for (response, is_taken, consumes, problem) in [
        (accepted(), true, "false", None),
        (accepted(), false, "true", None),
        (accepted(), false, "false", Some("within messageTtl")),
        ((504, json!({})), true, "false", Some("may have taken")),
    ] {
        let script = server(&[poll_of_one(false), poll_of_one(problem.is_none())]).await;
        let inbound = catch_event(script.account.port, consumes);
        let mut first = Runtime::new(inbound.clone(), &[response.clone(), found(false)]);
        assert_eq!(first.poll().await.is_ok(), response.0 == 200);
        first.cluster.age_receipts();
        let mut second = first.restarted(inbound, &[found(is_taken)]);
        second.poll().await.unwrap();
        script.finish().await;
        let reported = second.memory.problem().unwrap_or_default();
        assert!(problem.map_or(reported.is_empty(), |it| reported.contains(it)), "{reported}");
        assert!(second.requests().iter().all(|it| it["filter"].is_object()));
    }
}

#[test]
fn a_listener_is_not_served_before_its_first_login() {
    let runtime = Runtime::new(inbound(1, &[]), &[]);
    assert!(runtime.plan.is_unchecked());
    runtime.plan.report(Some("refused"));
    assert!(!runtime.plan.is_unchecked());
}

#[test]
fn settings_that_would_repeat_or_misplace_mails_are_invalid() {
    let (strategy, target) =
        ("data.pollingConfig.handlingStrategy", "data.pollingConfig.targetFolder");
    assert_eq!(check(&inbound(1, &[(IMAP.port, "{{secrets.PORT}}")])), Ok(()));
    let foreign =
        [("inbound.type", "a"), ("deduplicationMode", "AUTO"), ("type", "a"), ("data.a", "")];
    assert_eq!(check(&inbound(1, &foreign)), Ok(()));
    for (more, part) in [
        (&[("data.pollingConfigDiscriminator", "allPollingConfig")][..], "DELETE or MOVE"),
        (&[(strategy, "MOVE")], target),
        (&[(strategy, "MOVE"), (target, "inbox")], "differ"),
        (&[("data.folder", "Orders")], "data.folder is not supported"),
        (&[("data.pollingConfig.strategy", "DELETE")], "not supported"),
        (&[("activationConditon", "=false")], "the most similar is activationCondition"),
        (&[("data.pollingWaitTime", "soon")], "ISO 8601"),
    ] {
        assert!(check(&inbound(1, more)).unwrap_err().contains(part), "{part}");
    }
}
