//! A black-box checker: records the responses that clients receive and checks that they are consistent.
//!
//! Each request has a number and stands for one process instance with one job. An acknowledged request must take effect
//! exactly once, a refused one never, and an unanswered one at most once. There is no clock: whatever was recorded
//! before a call began happened before that call.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use crate::check::Violation;
use crate::check::names::{ACKNOWLEDGED, DUPLICATES, JOBS, REFUSED};

/// How a call ended, as its client sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// It took effect.
    Acknowledged,
    /// It had no effect, because its subject does not exist.
    NotFound,
    /// It definitely had no effect.
    Refused,
    /// The outcome is unknown.
    InDoubt,
}

#[derive(Debug, Default)]
struct Request {
    answer: Option<Answer>,
    /// Its process instance.
    instance: Option<i64>,
    /// Its job.
    job: Option<i64>,
    /// Its job has ended.
    is_done: bool,
}

impl Request {
    fn is_refused(&self) -> bool {
        matches!(self.answer, Some(Answer::Refused | Answer::NotFound))
    }
}

#[derive(Debug, Default)]
struct Job {
    /// The request that it belongs to.
    request: u64,
    /// A completion was acknowledged.
    is_completed: bool,
    /// A completion has an unknown outcome.
    is_in_doubt: bool,
    /// Completions in flight.
    in_flight: u32,
    /// When it was known to be completed or gone.
    ended_at: Option<u64>,
}

/// The state of all requests and their jobs.
#[derive(Debug, Default)]
pub struct Ledger {
    last: u64,
    moment: u64,
    requests: BTreeMap<u64, Request>,
    jobs: BTreeMap<i64, Job>,
    /// Requests that await a response, or were acknowledged and are not done.
    open: BTreeSet<u64>,
    account: Account,
}

/// The ledger's totals for one period.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// Acknowledged requests.
    pub acknowledged: u64,
    /// Refused requests.
    pub refused: u64,
    /// Requests without a response.
    pub unanswered: u64,
    /// Completions that were acknowledged.
    pub completed: u64,
    /// Acknowledged requests that are not done.
    pub lost: u64,
    /// All violations, under the checkers' names.
    pub findings: Vec<Violation>,
}

impl Account {
    fn find(&mut self, checker: &'static str, what: String) {
        self.findings.push(Violation { checker, what });
    }
}

impl Ledger {
    /// Registers a new request and returns its number.
    pub fn ask(&mut self) -> u64 {
        self.last += 1;
        self.open.insert(self.last);
        self.requests.insert(self.last, Request::default());
        self.last
    }

    /// Records a request's response, with its instance key if known.
    pub fn answered(&mut self, number: u64, answer: Answer, instance: Option<i64>) {
        let Some(request) = self.requests.get_mut(&number) else { return };
        request.answer = Some(answer);
        if answer != Answer::Acknowledged || request.is_done {
            self.open.remove(&number);
        }
        match answer {
            Answer::Acknowledged => self.account.acknowledged += 1,
            Answer::Refused | Answer::NotFound => self.account.refused += 1,
            Answer::InDoubt => self.account.unanswered += 1,
        }
        if let (true, Some(job)) = (request.is_refused(), request.job) {
            self.account.find(REFUSED, format!("request {number} was rejected, but has job {job}"));
        }
        if let Some(instance) = instance {
            self.note_instance(number, instance);
        }
    }

    /// A request must have only one instance.
    fn note_instance(&mut self, number: u64, instance: i64) {
        let Some(request) = self.requests.get_mut(&number) else { return };
        if let Some(other) = request.instance.replace(instance).filter(|other| *other != instance) {
            let what = format!("request {number} created two instances: {other} and {instance}");
            self.account.find(DUPLICATES, what);
        }
    }

    /// The logical time, to be read before a call that may activate jobs.
    pub fn moment(&mut self) -> u64 {
        self.moment += 1;
        self.moment
    }

    /// Records that a request's job was activated by a call that began at this logical time.
    pub fn delivered(&mut self, began: u64, number: u64, instance: i64, job: i64) {
        let Some(request) = self.requests.get_mut(&number) else {
            let what = format!("job {job} belongs to request {number}, which was never sent");
            return self.account.find(REFUSED, what);
        };
        match request.job.replace(job) {
            Some(other) if other != job => {
                let what =
                    format!("request {number} was executed twice: by jobs {other} and {job}");
                self.account.find(DUPLICATES, what);
            }
            None if request.is_refused() => {
                self.account
                    .find(REFUSED, format!("request {number} was rejected, but has job {job}"));
            }
            _ => {}
        }
        let known = self.jobs.entry(job).or_default();
        known.request = number;
        if known.ended_at.is_some_and(|ended_at| ended_at < began) {
            let what =
                format!("job {job} of request {number} was activated again after its completion");
            self.account.find(JOBS, what);
        }
        self.note_instance(number, instance);
    }

    /// Records that a job's completion is being sent.
    pub fn completing(&mut self, job: i64) {
        self.jobs.entry(job).or_default().in_flight += 1;
    }

    /// Records the response to a job's completion.
    pub fn completed(&mut self, job: i64, answer: Answer) {
        let now = self.moment();
        let known = self.jobs.entry(job).or_default();
        known.in_flight = known.in_flight.saturating_sub(1);
        match answer {
            Answer::Refused => return,
            Answer::InDoubt => {
                known.is_in_doubt = true;
                return;
            }
            Answer::Acknowledged => {
                self.account.completed += 1;
                if mem::replace(&mut known.is_completed, true) {
                    self.account.find(JOBS, format!("job {job} was completed twice"));
                }
            }
            Answer::NotFound => {
                if !known.is_completed && !known.is_in_doubt && known.in_flight == 0 {
                    let what = format!(
                        "job {job} was activated and no longer exists, but no worker completed it"
                    );
                    self.account.find(JOBS, what);
                }
            }
        }
        known.ended_at.get_or_insert(now);
        if let Some(request) = self.requests.get_mut(&known.request) {
            request.is_done = true;
            if request.answer.is_some() {
                self.open.remove(&known.request);
            }
        }
    }

    /// The number of requests that await a response, or were acknowledged and are not done.
    #[must_use]
    pub fn open(&self) -> usize {
        self.open.len()
    }

    /// Jobs whose completion has an unknown outcome, which only a retry can resolve.
    #[must_use]
    pub fn doubtful_jobs(&self) -> Vec<i64> {
        let doubtful =
            self.jobs.iter().filter(|(_, job)| job.is_in_doubt && job.ended_at.is_none());
        doubtful.map(|(key, _)| *key).collect()
    }

    /// Acknowledged instances that must have ended.
    #[must_use]
    pub fn finished_instances(&self) -> Vec<i64> {
        let finished = self.requests.iter().filter(|(number, request)| {
            request.answer == Some(Answer::Acknowledged) && !self.open.contains(number)
        });
        finished.filter_map(|(_, request)| request.instance).collect()
    }

    /// Records a violation that was detected elsewhere.
    pub fn report(&mut self, checker: &'static str, what: String) {
        self.account.find(checker, what);
    }

    /// The run's progress in one line.
    #[must_use]
    pub fn summary(&self) -> String {
        let account = &self.account;
        let doubtful = self.jobs.values().filter(|job| job.is_in_doubt).count() as u64;
        format!(
            "{} requests and {} completions acknowledged, {} calls without a response, {} \
             requests open, {} findings",
            account.acknowledged,
            account.completed,
            account.unanswered + doubtful,
            self.open.len(),
            account.findings.len()
        )
    }

    /// The totals since the last call. Acknowledged requests that are not done by now count as lost. Requests are
    /// retained, so that a finished job that reappears is detected.
    pub fn take(&mut self) -> Account {
        let mut account = mem::take(&mut self.account);
        let is_answered = |number: &u64| {
            self.requests.get(number).is_some_and(|request| request.answer.is_some())
        };
        let (lost, unanswered): (Vec<u64>, Vec<u64>) =
            mem::take(&mut self.open).into_iter().partition(is_answered);
        self.open = unanswered.into_iter().collect();
        for number in lost {
            account.lost += 1;
            account.find(
                ACKNOWLEDGED,
                format!("request {number} was acknowledged, but was not executed"),
            );
            // Report each loss only once.
            self.requests.remove(&number);
        }
        account
    }
}

#[cfg(test)]
mod tests {
    use super::{Account, Answer, Ledger};

    /// A ledger with an acknowledged request whose job 20 was activated.
    fn at_work() -> (Ledger, u64) {
        let mut ledger = Ledger::default();
        let number = ledger.ask();
        ledger.answered(number, Answer::Acknowledged, Some(10));
        let began = ledger.moment();
        ledger.delivered(began, number, 10, 20);
        (ledger, number)
    }

    fn complete(ledger: &mut Ledger, answer: Answer) {
        ledger.completing(20);
        ledger.completed(20, answer);
    }

    /// What is found; one finding at most.
    fn found(ledger: &mut Ledger) -> String {
        let findings = ledger.take().findings;
        assert!(findings.len() <= 1, "{findings:?}");
        findings.into_iter().map(|it| it.what).collect()
    }

    #[test]
    fn what_is_acknowledged_is_open_until_it_is_done() {
        let (mut ledger, number) = at_work();
        // A worker that was lost gets it again.
        let began = ledger.moment();
        ledger.delivered(began, number, 10, 20);
        assert_eq!((ledger.open(), ledger.finished_instances()), (1, vec![]));
        complete(&mut ledger, Answer::Acknowledged);
        assert_eq!((ledger.open(), ledger.finished_instances()), (0, vec![10]));
        let account = Account { acknowledged: 1, completed: 1, ..Account::default() };
        assert_eq!(ledger.take(), account);
        assert_eq!(ledger.take(), Account::default());
    }

    #[test]
    fn a_job_may_be_faster_than_the_answer_to_its_wish() {
        let mut ledger = Ledger::default();
        let number = ledger.ask();
        ledger.delivered(0, number, 10, 20);
        complete(&mut ledger, Answer::Acknowledged);
        assert_eq!(ledger.open(), 1, "it has no answer yet");
        ledger.answered(number, Answer::Acknowledged, Some(10));
        assert_eq!((ledger.open(), found(&mut ledger)), (0, String::new()));
    }

    #[test]
    fn what_is_acknowledged_and_not_done_is_lost_once() {
        let (mut ledger, _) = at_work();
        let in_flight = ledger.ask();
        let account = ledger.take();
        assert_eq!(account.lost, 1);
        assert!(account.findings[0].what.contains("was not executed"), "{account:?}");
        assert_eq!(ledger.take(), Account::default());
        ledger.answered(in_flight, Answer::Acknowledged, None);
        assert_eq!(ledger.take().lost, 1);
    }

    #[test]
    fn what_got_no_answer_may_be_done_or_not_but_not_twice() {
        let mut ledger = Ledger::default();
        let numbers = [ledger.ask(), ledger.ask()];
        for number in numbers {
            ledger.answered(number, Answer::InDoubt, None);
        }
        ledger.delivered(0, numbers[0], 10, 20);
        assert_eq!((ledger.open(), found(&mut ledger)), (0, String::new()));
        ledger.delivered(0, numbers[0], 10, 21);
        assert!(found(&mut ledger).contains("executed twice: by jobs 20 and 21"));
        ledger.delivered(0, numbers[0], 11, 21);
        assert!(found(&mut ledger).contains("created two instances: 10 and 11"));
    }

    #[test]
    fn what_was_refused_or_never_asked_for_has_no_job() {
        let mut ledger = Ledger::default();
        let number = ledger.ask();
        ledger.answered(number, Answer::Refused, None);
        ledger.delivered(0, number, 10, 20);
        assert!(found(&mut ledger).contains("was rejected, but has job 20"));
        let number = ledger.ask();
        ledger.delivered(0, number, 11, 21);
        ledger.answered(number, Answer::Refused, None);
        assert!(found(&mut ledger).contains("was rejected, but has job 21"));
        ledger.delivered(0, 99, 12, 22);
        assert!(found(&mut ledger).contains("which was never sent"));
    }

    #[test]
    fn a_completed_job_does_not_come_again_but_may_cross_its_completion() {
        let (mut ledger, number) = at_work();
        let began = ledger.moment();
        complete(&mut ledger, Answer::Acknowledged);
        ledger.delivered(began, number, 10, 20);
        assert_eq!(found(&mut ledger), "");
        let began = ledger.moment();
        ledger.delivered(began, number, 10, 20);
        assert!(found(&mut ledger).contains("was activated again"));
        complete(&mut ledger, Answer::Acknowledged);
        assert!(found(&mut ledger).contains("completed twice"));
    }

    #[test]
    fn a_job_may_be_gone_only_if_somebody_may_have_completed_it() {
        let (mut ledger, _) = at_work();
        complete(&mut ledger, Answer::InDoubt);
        assert_eq!(ledger.doubtful_jobs(), [20], "it may come back");
        complete(&mut ledger, Answer::NotFound);
        assert_eq!((ledger.open(), ledger.doubtful_jobs()), (0, vec![]));
        assert_eq!(found(&mut ledger), "");
        let (mut ledger, _) = at_work();
        complete(&mut ledger, Answer::NotFound);
        assert!(found(&mut ledger).contains("no worker completed it"));
    }
}
