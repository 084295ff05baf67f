//! Timers and buffered messages: searches, the commands that change them, and diagnoses.

use skep_engine::read::{
    BufferedMessage, BufferedMessageField, Diagnosis, ReasonCode, Timer, TimerField,
};

use super::*;

const HOUR_MS: i64 = 3_600_000;

const PROCESSES: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <message id="placed" name="placed"/>
  <message id="paid" name="paid"><extensionElements><zeebe:subscription correlationKey='="A-1"'/></extensionElements></message>
  <process id="remind" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="f1" sourceRef="start" targetRef="wait"/><receiveTask id="wait" messageRef="paid"/>
    <boundaryEvent id="tick" attachedToRef="wait" cancelActivity="false">
      <timerEventDefinition><timeCycle>R3/PT1H</timeCycle></timerEventDefinition></boundaryEvent>
    <sequenceFlow id="f2" sourceRef="tick" targetRef="end"/><endEvent id="end"/>
  </process>
  <process id="order" isExecutable="true">
    <startEvent id="byMessage"><messageEventDefinition messageRef="placed"/></startEvent>
    <sequenceFlow id="g1" sourceRef="byMessage" targetRef="check"/><userTask id="check"/>
  </process>
</definitions>"#;

const HOURLY: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">
  <process id="hourly" isExecutable="true"><startEvent id="start">
    <timerEventDefinition><timeCycle>0 0 * * * *</timeCycle></timerEventDefinition></startEvent></process>
</definitions>"#;

/// The result of a query, which must not depend on the size of slices.
fn sliced(run: &mut Run, query: &StateQuery) -> StateResult {
    let whole = ask(&mut run.engine, query, usize::MAX);
    for rows_max in [1, 7] {
        assert_eq!(ask(&mut run.engine, query, rows_max), whole);
    }
    whole
}

fn ascending(fields: &[i32]) -> Search {
    let order = fields.iter().map(|field| Order { field: *field, descending: false }).collect();
    Search { order, limit: 100, ..Search::default() }
}

fn by_due_date() -> Search {
    ascending(&[TimerField::DueDate as i32, TimerField::TimerKey as i32])
}

fn with_key(field: TimerField, key: Key) -> Search {
    let operands = vec![key.cast_signed().into()];
    let condition =
        Condition { field: field as i32, test: Test::In as i32, operands, ..Condition::default() };
    Search { conditions: vec![condition], ..by_due_date() }
}

impl Run {
    fn timers(&mut self, search: Search) -> Vec<Timer> {
        let StateResult::Timers(page) = sliced(self, &StateQuery::Timers(search)) else {
            panic!("timers")
        };
        page.rows
    }

    fn only_timer(&mut self) -> Timer {
        let mut timers = self.timers(by_due_date());
        assert_eq!(timers.len(), 1, "{timers:?}");
        timers.remove(0)
    }

    /// Returns the type of the rejection, if any.
    fn try_process(&mut self, key: Key, payload: Payload) -> Option<RejectionType> {
        let before = self.log.len();
        self.process(key, payload);
        self.log[before..].iter().find_map(|it| Some(it.rejection.as_ref()?.kind))
    }

    fn on_timer(
        &mut self,
        timer: &Timer,
        intent: TimerIntent,
        due_date_ms: i64,
    ) -> Option<RejectionType> {
        let element_instance_key = timer.record.element_instance_key;
        let record = TimerRecord { element_instance_key, due_date_ms, ..TimerRecord::default() };
        self.try_process(timer.key, Payload::Timer(intent, record))
    }

    fn jump_to(&mut self, now_ms: i64) {
        self.now_ms = now_ms;
        for command in self.engine.due(now_ms, &mut Vec::new()) {
            self.process(command.key, command.payload);
        }
    }

    /// Replaces the engine with one that has only replayed the log, as a follower has.
    fn fail_over(&mut self) {
        self.engine = Engine::new(SETTINGS, Arc::new(NoBacking)).unwrap();
        self.engine.replay(&self.log).unwrap();
    }

    fn messages(&mut self) -> Vec<BufferedMessage> {
        let search = ascending(&[BufferedMessageField::MessageKey as i32]);
        let StateResult::BufferedMessages(page) =
            sliced(self, &StateQuery::BufferedMessages(search))
        else {
            panic!("messages")
        };
        page.rows
    }

    /// Returns the key of the message.
    fn publish(&mut self, message: MessageRecord) -> Key {
        assert_eq!(
            self.try_process(NO_KEY, Payload::Message(MessageIntent::Publish, message)),
            None
        );
        self.messages().last().unwrap().key
    }

    fn delete_message(&mut self, key: Key) -> Option<RejectionType> {
        self.try_process(key, Payload::Message(MessageIntent::Delete, MessageRecord::default()))
    }

    fn diagnose(&mut self, key: Key) -> Diagnosis {
        let StateResult::MessageDiagnosis(diagnosis) =
            sliced(self, &StateQuery::MessageDiagnosis(key))
        else {
            panic!("a diagnosis")
        };
        *diagnosis
    }

    /// The only reason on the message's partition, and the instance that it names.
    fn only_reason(&mut self, key: Key) -> (ReasonCode, Key) {
        let reasons = self.diagnose(key).reasons.items;
        let [reason] = reasons.as_slice() else { panic!("{reasons:?}") };
        (reason.code(), reason.examples[0].process_instance_key)
    }

    /// The events of claims with one intent.
    fn claims(&self, event: BusinessIdClaimIntent) -> Vec<BusinessIdClaimRecord> {
        let records = self.log.iter().filter_map(|record| match &record.payload {
            Payload::BusinessIdClaim(intent, claim) if *intent == event => Some(claim.clone()),
            _ => None,
        });
        records.collect()
    }

    fn instances_of(&self, process_id: &str) -> Vec<Key> {
        let started = self.log.iter().filter(|record| {
            matches!(&record.payload, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, it)
                if it.element_id == process_id)
        });
        started.map(|record| record.key).collect()
    }
}

fn message(name: &str, correlation_key: &str) -> MessageRecord {
    MessageRecord {
        name: name.to_owned(),
        correlation_key: correlation_key.to_owned(),
        time_to_live_ms: HOUR_MS,
        ..MessageRecord::default()
    }
}

#[test]
fn a_cycle_keeps_its_schedule_when_one_firing_is_changed() {
    let mut run = Run::with(PROCESSES);
    run.create("remind", 0);
    let (start_ms, first) = (run.now_ms, run.only_timer());
    assert_eq!(run.on_timer(&first, TimerIntent::Update, start_ms + HOUR_MS / 2), None);
    assert_eq!(run.on_timer(&first, TimerIntent::Update, start_ms + 5 * HOUR_MS / 2), None);
    run.fail_over();
    run.jump_to(start_ms + 2 * HOUR_MS);
    let postponed = run.only_timer();
    assert_eq!((postponed.key, postponed.repetitions()), (first.key, 3));
    assert_eq!(postponed.record.original_due_date_ms, Some(start_ms + HOUR_MS));

    run.jump_to(start_ms + 5 * HOUR_MS / 2);
    let second = run.only_timer();
    assert_eq!((second.record.due_date_ms, second.repetitions()), (start_ms + 3 * HOUR_MS, 2));
    assert_eq!(second.record.original_due_date_ms, None);
    assert_eq!(run.on_timer(&first, TimerIntent::Fire, 0), Some(RejectionType::NotFound));

    assert_eq!(run.on_timer(&second, TimerIntent::Fire, 0), None);
    let last = run.only_timer();
    assert_eq!((last.record.due_date_ms, last.repetitions()), (start_ms + 4 * HOUR_MS, 1));
    assert_eq!(run.on_timer(&last, TimerIntent::Fire, 0), None);
    assert!(run.timers(by_due_date()).is_empty());
}

#[test]
fn a_timer_that_is_postponed_while_its_trigger_is_queued_does_not_fire() {
    let mut run = Run::with(PROCESSES);
    run.create("remind", 0);
    let timer = run.only_timer();
    run.now_ms = timer.record.due_date_ms;
    let queued = run.engine.due(run.now_ms, &mut Vec::new());
    assert!(queued.iter().any(|it| it.key == timer.key));
    let later_ms = run.now_ms + HOUR_MS;
    assert_eq!(run.on_timer(&timer, TimerIntent::Update, later_ms), None);
    for command in queued {
        run.process(command.key, command.payload);
    }
    assert_eq!(run.only_timer().key, timer.key);
    run.jump_to(later_ms);
    assert_eq!(run.only_timer().repetitions(), 2);
}

#[test]
fn firing_a_cron_start_event_uses_up_its_next_slot() {
    let mut run = Run::with(HOURLY);
    let timer = run.only_timer();
    assert_eq!((timer.record.due_date_ms, timer.repetitions()), (HOUR_MS, -1));
    assert_eq!(run.on_timer(&timer, TimerIntent::Fire, 0), None);
    assert_eq!(run.only_timer().record.due_date_ms, 2 * HOUR_MS);
    run.jump_to(HOUR_MS);
    assert_eq!(run.instances_of("hourly").len(), 1);
}

#[test]
fn a_page_and_a_lookup_read_few_of_many_timers() {
    const COUNT: usize = 1_000;
    let mut run = Run::with(PROCESSES);
    for _ in 0..COUNT {
        // All have the same due date.
        run.now_ms = 5_000;
        run.create("remind", 0);
    }
    let all = run.timers(Search { limit: 1_000, ..by_due_date() });
    assert_eq!(all.len(), COUNT);
    let middle = &all[COUNT / 2];
    let after = vec![middle.record.due_date_ms.into(), middle.key.cast_signed().into()];
    for (search, expected) in [
        (Search { after, limit: 3, ..by_due_date() }, &all[COUNT / 2 + 1..][..3]),
        (with_key(TimerField::TimerKey, middle.key), std::slice::from_ref(middle)),
        (
            with_key(TimerField::ProcessInstanceKey, middle.record.process_instance_key),
            std::slice::from_ref(middle),
        ),
    ] {
        assert_eq!(run.timers(search.clone()), expected);
        let before = run.engine.rows_read();
        ask(&mut run.engine, &StateQuery::Timers(search.clone()), usize::MAX);
        let rows = run.engine.rows_read() - before;
        assert!(rows < 100, "{rows} rows for {search:?}");
    }
}

#[test]
fn the_commands_wait_for_the_feature_level() {
    let mut run = Run::with(PROCESSES);
    run.create("remind", 0);
    let key = run.publish(message("lost", "k"));
    run.engine.set_feature_level(FeatureLevel::V2);
    let (timer, records) = (run.only_timer(), run.log.len());
    run.on_timer(&timer, TimerIntent::Update, 0);
    run.on_timer(&timer, TimerIntent::Fire, 0);
    run.delete_message(key);
    assert_eq!(run.log.len(), records, "an earlier release could not read even a rejection");
    assert_eq!((run.only_timer(), run.messages().len()), (timer, 1));
}

#[test]
fn a_deleted_message_frees_its_id_and_stays_deleted() {
    let mut run = Run::with(PROCESSES);
    let once = MessageRecord { message_id: "once".to_owned(), ..message("lost", "k") };
    let key = run.publish(once.clone());
    let again = Payload::Message(MessageIntent::Publish, once.clone());
    assert_eq!(run.try_process(NO_KEY, again), Some(RejectionType::AlreadyExists));
    assert_eq!(run.delete_message(key), None);
    run.fail_over();
    assert_eq!(run.delete_message(key), Some(RejectionType::NotFound));
    assert!(run.messages().is_empty());
    assert_eq!(run.diagnose(key).deliveries.message.key, NO_KEY);
    assert_ne!(run.publish(once), key);
}

#[test]
fn a_start_event_names_the_instance_that_blocks_it() {
    let mut run = Run::with(PROCESSES);
    let with_business_id = MessageRecord { business_id: "B".to_owned(), ..message("placed", "") };
    let taken = run.publish(message("placed", "k"));
    run.publish(with_business_id.clone());
    let holders = run.instances_of("order");
    let diagnosis = run.diagnose(taken);
    assert_eq!(diagnosis.deliveries.correlated, ["order"]);
    assert!(diagnosis.reasons.items.is_empty());

    let blocked = [run.publish(message("placed", "k")), run.publish(with_business_id)];
    assert_eq!(run.only_reason(blocked[0]), (ReasonCode::StartBlockedByCorrelationKey, holders[0]));
    assert_eq!(run.only_reason(blocked[1]), (ReasonCode::StartBlockedByBusinessId, holders[1]));
    let misspelled = run.publish(message("Placed ", "k"));
    assert_eq!(run.only_reason(misspelled), (ReasonCode::SimilarName, NO_KEY));

    for (key, holder) in blocked.into_iter().zip(&holders) {
        assert_eq!(run.delete_message(key), None);
        let cancel = Payload::ProcessInstance(ProcessInstanceIntent::Cancel, Default::default());
        assert_eq!(run.try_process(*holder, cancel), None);
    }
    assert_eq!(run.instances_of("order"), holders, "a deleted message starts nothing");
}

#[test]
fn a_message_that_claims_a_business_id_is_explained_and_withdrawn() {
    use BusinessIdClaimIntent as Claim;
    // Partition 2 decides about the id.
    let mut run = Run::on(Settings { partitions: 2, ..SETTINGS }, PROCESSES);
    let claiming =
        |key: &str| MessageRecord { business_id: "a".to_owned(), ..message("placed", key) };
    let (first, second) = (run.publish(claiming("b")), run.publish(message("placed", "b")));
    assert_eq!(run.only_reason(first), (ReasonCode::StartPending, NO_KEY));
    assert_eq!(run.only_reason(second), (ReasonCode::StartBlockedByCorrelationKey, NO_KEY));
    assert_eq!(run.delete_message(first), None);
    assert_eq!(run.diagnose(second).deliveries.correlated, ["order"]);

    let deferred = run.publish(claiming("d"));
    let claims = run.claims(Claim::Requested);
    run.process(NO_KEY, Payload::BusinessIdClaim(Claim::Defer, claims[1].clone()));
    assert_eq!(run.only_reason(deferred), (ReasonCode::StartBlockedByBusinessId, NO_KEY));
    assert_eq!(run.delete_message(deferred), None);
    let released = run.claims(Claim::Releasing).into_iter().map(|it| it.message_key);
    assert_eq!(Vec::from_iter(released), [first, deferred]);

    for claim in claims {
        run.process(NO_KEY, Payload::BusinessIdClaim(Claim::Grant, claim));
    }
    assert_eq!(run.instances_of("order").len(), 1, "a late grant starts nothing");
}

#[test]
fn a_start_event_that_was_deployed_later_has_missed_the_message() {
    let mut run = Run::new();
    let key = run.publish(message("placed", "k"));
    let resource = ResourceRecord { name: "b.bpmn".into(), content: PROCESSES.to_owned().into() };
    let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
    run.process(NO_KEY, Payload::Deployment(DeploymentIntent::Create, deployment));
    assert_eq!(run.only_reason(key), (ReasonCode::StartEventMissed, NO_KEY));
}

#[test]
fn all_subscribers_are_counted_and_a_few_are_named() {
    let mut run = Run::with(PROCESSES);
    let instances: Vec<Key> = (0..20).map(|_| run.create("remind", 0)).collect();
    let key = run.publish(message("paid", "a-1"));
    let query = StateQuery::MessageSubscribers(Box::new(run.diagnose(key).deliveries));
    let StateResult::MessageSubscribers(reasons) = sliced(&mut run, &query) else {
        panic!("subscribers")
    };
    let [reason] = reasons.items.as_slice() else { panic!("{reasons:?}") };
    assert_eq!((reason.code(), reason.count), (ReasonCode::SimilarCorrelationKey, 20));
    let named: Vec<Key> = reason.examples.iter().map(|it| it.process_instance_key).collect();
    assert_eq!(named, instances[..5]);
    assert_eq!(reason.examples[0].differences, ["CASE"]);
}
