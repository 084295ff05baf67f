//! VARIABLE.

use skep_feel::msgpack::append_json;
use skep_protocol::{Key, VariableIntent, VariableRecord};

use crate::batch::Batch;
use crate::variables::Identity;

pub(super) fn fold(batch: &mut Batch, key: Key, intent: VariableIntent, value: &VariableRecord) {
    let (instance, scope) = (value.process_instance_key, value.scope_key);
    let identity = Identity { key, instance, scope, is_update: intent == VariableIntent::Updated };
    batch.bytes += batch.variables.add(identity, &value.name, |json| {
        let start = json.len();
        if append_json(&value.value, json).is_err() {
            json.truncate(start);
            json.push_str("null");
        }
    });
}
