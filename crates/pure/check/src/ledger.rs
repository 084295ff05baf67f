//! What clients were told, and whether all of it can be true: the judge of a run that sees a cluster only from outside.
//!
//! A client has wishes. Each is a number, and stands for one process instance with one job. What was acknowledged has to
//! be done once, what was refused never, and what got no answer at most once. There is no clock: what the ledger was told
//! before a call began came first.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use crate::check::Violation;
use crate::check::names::{ACKNOWLEDGED, DUPLICATES, JOBS, REFUSED};

/// How a call ended, as its client sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// It happened.
    Acknowledged,
    /// It did not happen, because what it is about is not there.
    NotFound,
    /// It certainly did not happen.
    Refused,
    /// Nobody knows.
    InDoubt,
}

#[derive(Debug, Default)]
struct Wish {
    answer: Option<Answer>,
    /// The instance that stands for it.
    instance: Option<i64>,
    /// The job that stands for it.
    job: Option<i64>,
    /// Its job is over.
    is_done: bool,
}

impl Wish {
    fn is_refused(&self) -> bool {
        matches!(self.answer, Some(Answer::Refused | Answer::NotFound))
    }
}

#[derive(Debug, Default)]
struct Job {
    /// The wish that it stands for.
    wish: u64,
    /// A completion was acknowledged.
    is_completed: bool,
    /// A completion may have happened or not.
    is_in_doubt: bool,
    /// Completions that are under way.
    under_way: u32,
    /// When it was known to be over: completed, or gone.
    over_at: Option<u64>,
}

/// See the module.
#[derive(Debug, Default)]
pub struct Ledger {
    last: u64,
    moment: u64,
    wishes: BTreeMap<u64, Wish>,
    jobs: BTreeMap<i64, Job>,
    /// Wishes that have no answer yet, or were acknowledged and are not done.
    open: BTreeSet<u64>,
    account: Account,
}

/// What the ledger was told in a while.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// Wishes that were acknowledged.
    pub acknowledged: u64,
    /// Wishes that were refused.
    pub refused: u64,
    /// Wishes that got no answer.
    pub unanswered: u64,
    /// Completions that were acknowledged.
    pub completed: u64,
    /// Wishes that were acknowledged and are not done.
    pub lost: u64,
    /// Every broken promise, by the names that all checkers have for them.
    pub findings: Vec<Violation>,
}

impl Account {
    fn find(&mut self, checker: &'static str, what: String) {
        self.findings.push(Violation { checker, what });
    }
}

impl Ledger {
    /// The number of a new wish.
    pub fn ask(&mut self) -> u64 {
        self.last += 1;
        self.open.insert(self.last);
        self.wishes.insert(self.last, Wish::default());
        self.last
    }

    /// A wish was answered, perhaps with the key of its instance.
    pub fn answered(&mut self, number: u64, answer: Answer, instance: Option<i64>) {
        let Some(wish) = self.wishes.get_mut(&number) else { return };
        wish.answer = Some(answer);
        if answer != Answer::Acknowledged || wish.is_done {
            self.open.remove(&number);
        }
        match answer {
            Answer::Acknowledged => self.account.acknowledged += 1,
            Answer::Refused | Answer::NotFound => self.account.refused += 1,
            Answer::InDoubt => self.account.unanswered += 1,
        }
        if let (true, Some(job)) = (wish.is_refused(), wish.job) {
            self.account.find(REFUSED, format!("request {number} was rejected, but has job {job}"));
        }
        if let Some(instance) = instance {
            self.belongs(number, instance);
        }
    }

    /// A wish has one instance.
    fn belongs(&mut self, number: u64, instance: i64) {
        let Some(wish) = self.wishes.get_mut(&number) else { return };
        if let Some(other) = wish.instance.replace(instance).filter(|other| *other != instance) {
            let what = format!("request {number} created two instances: {other} and {instance}");
            self.account.find(DUPLICATES, what);
        }
    }

    /// The moment before a call that may hand out jobs.
    pub fn moment(&mut self) -> u64 {
        self.moment += 1;
        self.moment
    }

    /// The job of a wish was handed out by a call that began at this moment.
    pub fn delivered(&mut self, began: u64, number: u64, instance: i64, job: i64) {
        let Some(wish) = self.wishes.get_mut(&number) else {
            let what = format!("job {job} belongs to request {number}, which was never sent");
            return self.account.find(REFUSED, what);
        };
        match wish.job.replace(job) {
            Some(other) if other != job => {
                let what =
                    format!("request {number} was executed twice: by jobs {other} and {job}");
                self.account.find(DUPLICATES, what);
            }
            None if wish.is_refused() => {
                self.account
                    .find(REFUSED, format!("request {number} was rejected, but has job {job}"));
            }
            _ => {}
        }
        let known = self.jobs.entry(job).or_default();
        known.wish = number;
        if known.over_at.is_some_and(|over_at| over_at < began) {
            let what =
                format!("job {job} of request {number} was activated again after its completion");
            self.account.find(JOBS, what);
        }
        self.belongs(number, instance);
    }

    /// The completion of a job is sent.
    pub fn completing(&mut self, job: i64) {
        self.jobs.entry(job).or_default().under_way += 1;
    }

    /// The completion of a job was answered.
    pub fn completed(&mut self, job: i64, answer: Answer) {
        let now = self.moment();
        let known = self.jobs.entry(job).or_default();
        known.under_way = known.under_way.saturating_sub(1);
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
                if !known.is_completed && !known.is_in_doubt && known.under_way == 0 {
                    let what = format!(
                        "job {job} was activated and no longer exists, but no worker completed it"
                    );
                    self.account.find(JOBS, what);
                }
            }
        }
        known.over_at.get_or_insert(now);
        if let Some(wish) = self.wishes.get_mut(&known.wish) {
            wish.is_done = true;
            if wish.answer.is_some() {
                self.open.remove(&known.wish);
            }
        }
    }

    /// How many wishes have no answer yet, or were acknowledged and are not done.
    #[must_use]
    pub fn open(&self) -> usize {
        self.open.len()
    }

    /// Jobs that may have been completed or not: only another completion tells.
    #[must_use]
    pub fn doubtful_jobs(&self) -> Vec<i64> {
        let doubtful = self.jobs.iter().filter(|(_, job)| job.is_in_doubt && job.over_at.is_none());
        doubtful.map(|(key, _)| *key).collect()
    }

    /// Instances that were acknowledged and have to be over.
    #[must_use]
    pub fn finished_instances(&self) -> Vec<i64> {
        let finished = self.wishes.iter().filter(|(number, wish)| {
            wish.answer == Some(Answer::Acknowledged) && !self.open.contains(number)
        });
        finished.filter_map(|(_, wish)| wish.instance).collect()
    }

    /// Takes down what somebody found in another way.
    pub fn report(&mut self, checker: &'static str, what: String) {
        self.account.find(checker, what);
    }

    /// How far the run is, in one line.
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

    /// What was told since the last time; what was acknowledged and is not done by now is lost. Wishes are kept: the job
    /// of one that is done must not come again.
    pub fn take(&mut self) -> Account {
        let mut account = mem::take(&mut self.account);
        let is_answered =
            |number: &u64| self.wishes.get(number).is_some_and(|wish| wish.answer.is_some());
        let (lost, asking): (Vec<u64>, Vec<u64>) =
            mem::take(&mut self.open).into_iter().partition(is_answered);
        self.open = asking.into_iter().collect();
        for number in lost {
            account.lost += 1;
            account.find(
                ACKNOWLEDGED,
                format!("request {number} was acknowledged, but was not executed"),
            );
            // Once is enough.
            self.wishes.remove(&number);
        }
        account
    }
}

#[cfg(test)]
mod tests {
    use super::{Account, Answer, Ledger};

    /// A ledger with a wish that was acknowledged, whose job 20 was handed out.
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
        let under_way = ledger.ask();
        let account = ledger.take();
        assert_eq!(account.lost, 1);
        assert!(account.findings[0].what.contains("was not executed"), "{account:?}");
        assert_eq!(ledger.take(), Account::default());
        ledger.answered(under_way, Answer::Acknowledged, None);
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
