//! The variables that instances start with and that workers return.

use clap::ValueEnum;
use serde_json::{Map, Value, json};

/// How much data an instance carries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Payload {
    /// No variables
    None,
    /// About 500 bytes in 14 variables
    Typical,
    /// About 46.9 KB in one deep object
    Big,
    /// About 46 KB in 770 variables
    Wide,
    /// About 11 KB: a customer and 50 disputed positions
    Realistic,
}

/// Items of the realistic payload. Each is an iteration and a called instance.
pub(crate) const POSITIONS: u32 = 50;

/// Variables of the wide payload.
const WIDE_VARIABLES: u64 = 770;

/// Size of the typical payload, as in published benchmarks of process engines.
#[cfg(test)]
const TYPICAL_BYTES: usize = 538;

/// Size of the big payload, as in published benchmarks of process engines.
const BIG_BYTES: usize = 46_924;

impl Payload {
    /// The JSON object, always the same.
    pub fn json(self) -> String {
        match self {
            Self::None => "{}".into(),
            Self::Typical => typical().to_string(),
            Self::Big => big().to_string(),
            Self::Wide => wide().to_string(),
            Self::Realistic => realistic().to_string(),
        }
    }
}

/// Fourteen variables: eight strings, three booleans, two numbers and one object of three.
fn typical() -> Value {
    json!({
        "var1": identifier(1), "var2": true, "var3": 42, "var4": identifier(4),
        "var5": identifier(5), "var6": false, "var7": identifier(7), "var8": identifier(8),
        "var9": "a plain text that a customer may have typed", "var10": 1.5, "var11": identifier(11), "var12": true,
        "var13": {"street": "Long Lane 12", "city": "Honeyfield on the Hill", "zip": "04711-1234"},
        "var14": "one more text of about fifty letters, as one writes",
    })
}

/// A deterministic string in the form of a UUID.
fn identifier(seed: u64) -> String {
    let a = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    let b = a.rotate_left(29).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    format!(
        "{:08x}-{:04x}-{:04x}-{:04x}-{:012x}",
        (a >> 32) as u32,
        (a >> 16) as u16,
        a as u16,
        (b >> 48) as u16,
        b & 0xFFFF_FFFF_FFFF
    )
}

/// One object, nested four deep, filled until it has the wanted size.
fn big() -> Value {
    let mut groups = Vec::new();
    let mut length = 0;
    while length < BIG_BYTES - 700 {
        let index = groups.len() as u64;
        let items: Vec<Value> = (0..4)
            .map(|item| json!({"id": identifier(index * 4 + item), "amount": item * 17, "open": item % 2 == 0}))
            .collect();
        let group = json!({"name": format!("group {index}"), "owner": {"id": identifier(index), "tags": ["a", "b", "c"]}, "items": items});
        length += group.to_string().len() + 1;
        groups.push(group);
    }
    let mut document = Map::new();
    document.insert("groups".into(), Value::Array(groups));
    let used = json!({"payload": document, "filler": ""}).to_string().len();
    json!({"payload": document, "filler": "x".repeat(BIG_BYTES.saturating_sub(used))})
}

/// Variables of 60 bytes each.
fn wide() -> Value {
    let variable = |index| {
        (format!("variable{index:03}"), Value::from(format!("{}-{index:06}", identifier(index))))
    };
    Value::Object((0..WIDE_VARIABLES).map(variable).collect())
}

/// The variables that `realistic.bpmn` reads.
fn realistic() -> Value {
    let position = |index: u32| {
        json!({
            "id": identifier(u64::from(index)), "index": index, "name": format!("Order {index} at a vendor"),
            "amount": 12.5 + f64::from(index * 7), "currency": "EUR",
            "description": "A charge that the customer does not recognise on the statement of the card",
        })
    };
    json!({
        "customerId": 4711,
        "customer": {
            "firstName": "Ada", "lastName": "Example", "email": "ada@example.com", "phone": "+00 123 456 789",
            "address": "Long Lane 12, Honeyfield on the Hill",
        },
        "disputeDetails": {
            "id": identifier(4711), "amount": 9_550, "positions": (1..=POSITIONS).map(position).collect::<Vec<_>>(),
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_those_of_the_published_benchmarks() {
        assert_eq!(Payload::None.json(), "{}");
        let typical = Payload::Typical.json();
        assert_eq!(typical.len(), TYPICAL_BYTES);
        let value: Value = serde_json::from_str(&typical).expect("JSON");
        assert_eq!(value.as_object().expect("an object").len(), 14);
        assert_eq!(Payload::Big.json().len(), BIG_BYTES);
        assert_eq!(wide().as_object().expect("an object").len(), 770);
        assert_eq!(Payload::Wide.json().len() / 1_000, 46);
        assert_eq!((Payload::Realistic.json().len() + 500) / 1_000, 11);
    }

    #[test]
    fn every_run_sends_the_same_bytes() {
        assert_eq!(Payload::Big.json(), Payload::Big.json());
    }
}
