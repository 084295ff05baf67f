//! The entities that have zone maps, and what their summaries know about each field.
//!
//! A change here gives the source another fingerprint, and every database then builds its zones again.

use skep_search::FieldKind;

use crate::entity::column::Column;
use crate::entity::{self, Entity};
use crate::limits::{ZONE_FAN_OUT_BITS, ZONE_HASH_BUCKETS, ZONE_KEY_BITS, ZONE_TIME_BITS};

/// An entity with zone maps. Its SQL uses the alias that the entity's queries have, and its lists name fields.
#[derive(Debug)]
pub(crate) struct Source {
    /// Its index in [`SOURCES`].
    pub(crate) number: usize,
    pub(crate) entity: &'static Entity,
    /// The table of its plain rows.
    pub(super) table: &'static str,
    /// The table or view of all its rows.
    pub(crate) rows: &'static str,
    pub(crate) alias: &'static str,
    /// Which of those rows the entity has.
    pub(super) condition: &'static str,
    /// The indexed integer that zones divide.
    pub(crate) key: &'static str,
    /// A unique indexed integer.
    pub(crate) identity: &'static str,
    pub(crate) definition: &'static str,
    state: &'static str,
    pub(crate) ended: &'static str,
    element_id: &'static str,
    /// Fields that follow from the definition and the state.
    pub(crate) constant: &'static [&'static str],
    /// Fields that follow from the definition and the element id.
    pub(crate) by_element: &'static [&'static str],
    /// Fields with a minimum and a maximum.
    bounded: &'static [&'static str],
    /// The one among them that may be personal data, so that no bound may outlive its row.
    erased: Option<&'static str>,
    /// Fields whose values are counted by their hash.
    hashed: &'static [&'static str],
}

/// The positions in [`Source::facts`]. The bounded fields follow the key, and the hashed ones follow those.
pub(super) const DEFINITION: usize = 0;
pub(super) const STATE: usize = 1;
pub(super) const ENDED: usize = 2;
pub(super) const ELEMENT_ID: usize = 3;
pub(super) const INSTANCE: usize = 4;
pub(super) const KIND: usize = 5;
pub(super) const KEY: usize = 6;

pub(crate) const INSTANCES: Source = Source {
    number: 0,
    entity: &entity::PROCESS_INSTANCES,
    table: "process_instance",
    rows: "process_instance",
    alias: "p",
    condition: "1",
    key: "p.key",
    identity: "p.key",
    definition: "p.definition",
    state: "p.state",
    ended: "p.ended",
    element_id: "NULL",
    constant: &[
        "processDefinitionKey",
        "processDefinitionId",
        "processDefinitionName",
        "processDefinitionVersion",
        "processDefinitionVersionTag",
        "state",
        "tenantId",
    ],
    by_element: &[],
    bounded: &["startDate", "endDate", "suspendedDate", "businessId", "parentProcessInstanceKey"],
    erased: Some("businessId"),
    hashed: &[],
};

pub(crate) const ELEMENTS: Source = Source {
    number: 1,
    entity: &entity::ELEMENT_INSTANCES,
    table: "element_instance",
    rows: "all_element",
    alias: "e",
    condition: "1",
    key: "e.key",
    identity: "e.key",
    definition: "e.definition",
    state: "e.state",
    ended: "e.ended",
    element_id: "e.element_id",
    constant: &["processDefinitionKey", "processDefinitionId", "state", "tenantId"],
    by_element: &["elementId", "elementName"],
    bounded: &["startDate", "endDate", "processInstanceKey"],
    erased: None,
    hashed: &["type"],
};

pub(crate) const JOBS: Source = Source {
    number: 2,
    entity: &entity::JOBS,
    table: "job",
    rows: "all_job",
    alias: "j",
    key: "j.key",
    identity: "j.key",
    definition: "j.definition",
    state: "j.state",
    ended: "j.ended",
    element_id: "j.element_id",
    by_element: &["elementId"],
    bounded: &["creationTime", "lastUpdateTime", "endTime", "deadline", "processInstanceKey"],
    hashed: &["type", "kind"],
    ..ELEMENTS
};

const USER_TASKS: Source = Source {
    number: 3,
    entity: &entity::USER_TASKS,
    table: "user_task",
    rows: "user_task",
    alias: "u",
    key: "u.key",
    identity: "u.key",
    definition: "u.definition",
    state: "u.state",
    ended: "u.ended",
    element_id: "u.element_id",
    by_element: &["elementId", "name"],
    bounded: &[
        "creationDate",
        "completionDate",
        "dueDate",
        "followUpDate",
        "priority",
        "processInstanceKey",
    ],
    hashed: &["assignee"],
    ..ELEMENTS
};

const INCIDENTS: Source = Source {
    number: 4,
    entity: &entity::INCIDENTS,
    table: "incident",
    rows: "incident",
    alias: "i",
    key: "i.key",
    identity: "i.key",
    definition: "i.definition",
    state: "i.state",
    ended: "NULL",
    element_id: "i.element_id",
    by_element: &["elementId"],
    bounded: &["creationTime", "errorType", "processInstanceKey"],
    hashed: &["errorType"],
    ..ELEMENTS
};

const DECISIONS: Source = Source {
    number: 5,
    entity: &entity::DECISION_INSTANCES,
    table: "decision_instance",
    rows: "decision_instance",
    key: "i.evaluation",
    identity: "i.rowid",
    definition: "i.decision",
    element_id: "NULL",
    constant: &["decisionDefinitionKey", "state", "tenantId"],
    by_element: &[],
    bounded: &[
        "decisionEvaluationInstanceKey",
        "evaluationDate",
        "decisionDefinitionId",
        "decisionDefinitionName",
        "decisionDefinitionVersion",
        "decisionDefinitionType",
        "decisionRequirementsKey",
        "rootDecisionDefinitionKey",
        "processInstanceKey",
    ],
    hashed: &["processDefinitionKey"],
    ..INCIDENTS
};

const SUBSCRIPTIONS: Source = Source {
    number: 6,
    entity: &entity::MESSAGE_SUBSCRIPTIONS,
    table: "message_subscription",
    rows: "message_subscription",
    alias: "s",
    condition: "(s.kind != 0 OR s.key >> 51 = 1 AND +s.instance = 0)",
    key: "s.key",
    identity: "s.key",
    definition: "s.definition",
    state: "s.state",
    element_id: "s.element_id",
    constant: &[
        "processDefinitionKey",
        "processDefinitionId",
        "processDefinitionName",
        "processDefinitionVersion",
        "messageSubscriptionState",
        "tenantId",
    ],
    by_element: &["elementId", "toolName", "inboundConnectorType"],
    bounded: &["lastUpdatedDate", "messageSubscriptionType"],
    hashed: &["messageName"],
    ..INCIDENTS
};

const CORRELATIONS: Source = Source {
    number: 7,
    entity: &entity::MESSAGE_CORRELATIONS,
    table: "message_correlation",
    rows: "message_correlation",
    alias: "c",
    key: "c.key",
    identity: "c.key",
    definition: "c.definition",
    state: "0",
    element_id: "c.element_id",
    constant: &["processDefinitionKey", "processDefinitionId", "tenantId"],
    bounded: &["correlationTime", "messageKey", "processInstanceKey"],
    hashed: &["messageName"],
    ..INCIDENTS
};

/// In the order of the backfill.
pub(crate) const SOURCES: [&Source; 8] = [
    &INSTANCES,
    &ELEMENTS,
    &JOBS,
    &USER_TASKS,
    &INCIDENTS,
    &DECISIONS,
    &SUBSCRIPTIONS,
    &CORRELATIONS,
];

impl Source {
    /// The source of an entity, if it has zone maps.
    pub(crate) fn of(entity: &Entity) -> Option<&'static Self> {
        SOURCES.into_iter().find(|it| it.entity.name == entity.name)
    }

    /// The number of bounds in a summary. The first is that of the key.
    pub(super) fn bounds(&self) -> usize {
        1 + self.bounded.len()
    }

    /// The index of a field's bound.
    pub(crate) fn bound(&self, column: &Column) -> Option<usize> {
        let listed = self.bounded.iter().position(|it| *it == column.name).map(|index| index + 1);
        listed.or((column.sql == self.key && matches!(column.kind, FieldKind::Key)).then_some(0))
    }

    /// The index of the bound that is kept tight.
    pub(super) fn erased_bound(&self) -> Option<usize> {
        self.bound(self.column(self.erased?))
    }

    /// The index of a field among the hashed ones.
    pub(crate) fn hash_index(&self, column: &Column) -> Option<usize> {
        self.hashed.iter().position(|it| *it == column.name)
    }

    /// Whether each value of a field has a hash bucket to itself, so that the counters are exact.
    pub(crate) fn has_perfect_hash(&self, column: &Column) -> bool {
        let fits = |names: &[&str]| names.len() <= ZONE_HASH_BUCKETS as usize;
        self.hashed == [column.name]
            && matches!(column.kind, FieldKind::Choice(names) if fits(names))
    }

    fn column(&self, name: &str) -> &'static Column {
        let mut columns = self.entity.columns.iter();
        columns.find(|it| it.name == name).expect("a source lists only fields of its entity")
    }

    /// The SQL of what a summary needs to know about a row.
    pub(super) fn facts(&self) -> Vec<String> {
        let [instance, kind] =
            if self.number == ELEMENTS.number { ["e.instance", "e.kind"] } else { ["NULL"; 2] };
        let first =
            [self.definition, self.state, self.ended, self.element_id, instance, kind, self.key];
        let bounded = self.bounded.iter().map(|it| self.column(it).sort_sql());
        let hashed = self.hashed.iter().map(|it| self.column(it).sql.to_owned());
        first.into_iter().map(str::to_owned).chain(bounded).chain(hashed).collect()
    }

    /// A checksum of all that decides what its zones contain.
    pub(super) fn fingerprint(&self) -> u32 {
        let sizes = [ZONE_KEY_BITS, ZONE_TIME_BITS, ZONE_FAN_OUT_BITS, ZONE_HASH_BUCKETS];
        let text = format!("{} {} {sizes:?}", self.facts().join(","), self.condition);
        crc32c::crc32c(text.as_bytes())
    }

    /// The condition that a row in the zone of a leaf belongs to that leaf. Its parameters begin with this number.
    pub(crate) fn leaf_condition(&self, first: usize) -> String {
        let Self { definition, state, ended, .. } = self;
        let [is_definition, is_state, is_open, period] = [0, 1, 2, 3].map(|it| first + it);
        format!(
            "iif(?{is_definition} IS NULL, {definition} IS NULL OR {state} IS NULL, {definition} = ?{is_definition} \
             AND {state} = ?{is_state}) AND +({ended} IS NULL) = ?{is_open} \
             AND (?{period} IS NULL OR {ended} >> {ZONE_TIME_BITS} = ?{period})"
        )
    }
}
