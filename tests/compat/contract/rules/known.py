"""The rules that Skep does not follow. The suite fails if one of them passes, or an entry matches no rule."""

import re

# The reason, by the name of a rule. `*` matches any text.
KNOWN_DIFFERENCES: dict[str, str] = {
    # Skep behaves differently.
    "batches: * (whatever the * filter)": "the filter applies, so it never selects more than the client asked for",
    "batches: cancellation by keys skips ended instances": "each listed key is an item, and an ended instance fails",
    "events: business id does not affect a catch event (*)": "the instance must have the message's business id",
    "resources: history deletion during the drain is a conflict": "it is accepted",
    "searches: usage metrics of another tenant are empty": "without multi-tenancy, other tenants are rejected",
    "user tasks: update (ignores the assignee)": "it is rejected",
    # Skep accepts more than the contract.
    "protected: backup needs an id (runtime)": "the backup gets a free id",
    "resources: json content is only for rpa": "a generic file is served too",
    "searches: batch filters exclude each other": "both together are accepted",
    "constraint: POST /*/*.tenantId minLength": "an empty id is the default tenant",
    "constraint: POST /process-instances *.tenantId minLength": "an empty id is the default tenant",
    "constraint: *.tenantIds[] minLength": "an empty id is the default tenant",
    "constraint: * /jobs/*.jobLeaseToken minLength": "an empty token is no token",
    "constraint: *.tags uniqueItems": "repeated tags are accepted",
    "constraint: *>.processDefinitionId pattern": "a malformed id is not found",
    "constraint: *>.decisionDefinitionId pattern": "a malformed id is not found",
    "constraint: *.sourceType required": "the type follows from the other field",
    "constraint: *.limits.* required": "each limit is optional",
    "constraint: *.documentReference.camunda.document.type *": "only the id of a document reference is checked",
    "constraint: *.documentReference.storeId required": "only the id of a document reference is checked",
    "constraint: *.documentReference.metadata*": "only the id of a document reference is checked",
}


def matches(pattern: str, name: str) -> bool:
    return re.fullmatch(re.escape(pattern).replace(r"\*", ".*"), name) is not None


def known_difference(name: str) -> str | None:
    return next((reason for pattern, reason in KNOWN_DIFFERENCES.items() if matches(pattern, name)), None)
