//! Which listeners get the mails of which mailbox.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use crate::inbound::listener::correlation::Correlation;
use crate::inbound::listener::routes::Route;
use crate::inbound::listener::{Health, Listener};
use crate::inbound::mailbox::{Mailbox, Settings};
use crate::secrets::Mask;
use crate::shared::Shared;

/// A tenant, and one of its mailboxes.
pub(super) type Key = (String, Mailbox);

pub(super) type Plans = HashMap<Key, Arc<Plan>>;

/// The listeners of one mailbox.
pub(super) struct Plan {
    /// The shortest of theirs.
    pub(super) interval: Duration,
    /// One for each process.
    pub(super) routes: Vec<Route>,
    members: Vec<Member>,
    /// Has their secrets.
    pub(super) mask: Mask,
}

struct Member {
    listener: Arc<Listener>,
    is_latest: bool,
    correlation: Correlation,
}

/// From the listeners of all versions in the order of their deployment, each with whether its version is the latest.
/// Invalid ones are left out; discovery reports them.
pub(super) fn build(shared: &Shared, listeners: &[(Arc<Listener>, bool)]) -> Plans {
    let mut plans = HashMap::<Key, Plan>::new();
    for (listener, is_latest) in listeners.iter().filter(|it| it.1 || !it.0.inbound.starts_instance)
    {
        let Ok(Settings { mailbox, interval, correlation }) =
            Settings::of(shared, listener, &mut Mask::default())
        else {
            continue;
        };
        let new =
            || Plan { interval, routes: Vec::new(), members: Vec::new(), mask: Mask::default() };
        let plan =
            plans.entry((listener.definition.tenant_id.clone(), mailbox)).or_insert_with(new);
        let _ = Settings::of(shared, listener, &mut plan.mask);
        plan.members.push(Member {
            listener: listener.clone(),
            is_latest: *is_latest,
            correlation,
        });
        // Older versions set the interval only while no latest one listens.
        let is_first_latest = plan.members.iter().filter(|it| it.is_latest).count() == 1;
        if *is_latest && (is_first_latest || interval < plan.interval) {
            plan.interval = interval;
        }
    }
    for plan in plans.values_mut() {
        let mut processes = BTreeMap::<_, Vec<_>>::new();
        for Member { listener, is_latest, .. } in &plan.members {
            let versions = processes.entry(&listener.definition.process_definition_id).or_default();
            versions.push((listener.clone(), *is_latest));
        }
        plan.routes = processes.into_values().map(Route::of_process).collect();
    }
    plans.into_iter().map(|(key, plan)| (key, Arc::new(plan))).collect()
}

impl Plan {
    pub(super) fn correlation(&self, listener: &Listener) -> Option<&Correlation> {
        let member = self.members.iter().rfind(|it| std::ptr::eq(&*it.listener, listener));
        member.map(|it| &it.correlation)
    }

    /// Changes with every deployment or deletion that concerns this mailbox.
    pub(super) fn versions(&self) -> Vec<(String, bool)> {
        let key = |it: &Member| it.listener.definition.process_definition_key.clone();
        self.members.iter().map(|it| (key(it), it.is_latest)).collect()
    }

    pub(super) fn is_unchecked(&self) -> bool {
        self.members.iter().any(|it| *it.listener.health.borrow() == Health::Unchecked)
    }

    /// Shows at new listeners that the folder is open, because a poll of a backlog takes long.
    pub(super) fn confirm(&self) {
        for Member { listener, .. } in &self.members {
            let is_unchecked = *listener.health.borrow() == Health::Unchecked;
            if is_unchecked {
                listener.health.send_replace(Health::Checked(None));
            }
        }
    }

    /// Shows the outcome of a poll at every listener, and logs a change.
    pub(super) fn report(&self, problem: Option<&str>) {
        let problem = problem.map(|it| self.mask.text(it));
        let mut has_changed = false;
        for Member { listener, .. } in &self.members {
            has_changed |= match listener.health.send_replace(Health::Checked(problem.clone())) {
                Health::Unchecked => problem.is_some(),
                Health::Checked(before) => before != problem,
            };
        }
        let Some(member) = self.members.last().filter(|_| has_changed) else { return };
        let definition = &member.listener.definition;
        let (tenant, process) = (&definition.tenant_id, &definition.process_definition_id);
        match problem {
            Some(cause) => {
                tracing::warn!(tenant, process, cause, "an e-mail listener has a problem")
            }
            None => tracing::info!(tenant, process, "an e-mail listener has recovered"),
        }
    }
}
