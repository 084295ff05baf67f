//! Lookups in a model that every step needs, without a walk through its tree of ids.

use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementIndex, ElementKind};

/// Buckets for each element: few ids share one.
const BUCKETS_PER_ELEMENT: usize = 4;

/// Derived from one [`Process`], which every method takes again.
#[derive(Debug)]
pub(crate) struct ElementLookup {
    /// By the hash of an id: one of the elements with that hash. The others are found in the tree.
    buckets: Vec<ElementIndex>,
    /// Ordered by id.
    call_activities: Vec<ElementIndex>,
}

impl ElementLookup {
    pub(crate) fn new(process: &Process) -> Self {
        let count = process.elements.len() * BUCKETS_PER_ELEMENT;
        let mut buckets = vec![ElementIndex::PROCESS; count];
        for (id, index) in &process.elements_by_id {
            if let Some(bucket) = buckets.get_mut(bucket_of(id, count)) {
                *bucket = *index;
            }
        }
        let is_call = |index: &ElementIndex| {
            matches!(process.element(*index).kind, ElementKind::CallActivity(_))
        };
        let call_activities = process.elements_by_id.values().copied().filter(is_call).collect();
        Self { buckets, call_activities }
    }

    /// The same as [`Process::find`].
    #[inline]
    pub(crate) fn find<'a>(
        &self,
        process: &'a Process,
        id: &str,
    ) -> Option<(ElementIndex, &'a Element)> {
        let guess = self.buckets.get(bucket_of(id, self.buckets.len()));
        let guess = guess.map(|index| (*index, process.element(*index)));
        guess.filter(|(_, element)| *element.id == *id).or_else(|| process.find(id))
    }

    /// How many call activities have a smaller id than this one.
    pub(crate) fn calls_before(&self, process: &Process, id: &str) -> usize {
        self.call_activities.partition_point(|index| *process.element(*index).id < *id)
    }
}

/// Hashes the length and the first and last eight bytes, which is where ids mostly differ.
#[inline]
fn bucket_of(id: &str, buckets: usize) -> usize {
    /// 2^64 divided by the golden ratio.
    const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;
    let bytes = id.as_bytes();
    let word = match bytes.first_chunk::<8>().zip(bytes.last_chunk::<8>()) {
        Some((first, last)) => {
            u64::from_be_bytes(*first).wrapping_mul(MULTIPLIER) ^ u64::from_be_bytes(*last)
        }
        None => bytes.iter().fold(0_u64, |word, byte| (word << 8) | u64::from(*byte)),
    };
    let hash = word.wrapping_add(bytes.len() as u64).wrapping_mul(MULTIPLIER);
    ((u128::from(hash) * buckets as u128) >> 64) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lookups_agree_with_the_tree_also_where_hashes_collide() {
        let ids = |n: u32| [format!("t{n}"), format!("the_same_{n:02}_at_both_ends")];
        let element = |(at, id): (usize, String)| match at % 3 {
            0 => format!(
                r#"<callActivity id="{id}"><extensionElements><zeebe:calledElement processId="p"/></extensionElements></callActivity>"#
            ),
            _ => format!(r#"<task id="{id}"/>"#),
        };
        let elements: String = (0..30).flat_map(ids).enumerate().map(element).collect();
        let file = format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
                 id="d" targetNamespace="t"><process id="p" isExecutable="true"><startEvent id="s"/>{elements}</process></definitions>"#
        );
        let process = skep_bpmn::parse_deployed(&file).unwrap().remove(0);
        let lookup = ElementLookup::new(&process);
        let mut calls = 0;
        for (id, index) in &process.elements_by_id {
            assert_eq!(lookup.find(&process, id).map(|(index, _)| index), Some(*index), "{id}");
            assert_eq!(lookup.calls_before(&process, id), calls, "{id}");
            calls +=
                usize::from(matches!(process.element(*index).kind, ElementKind::CallActivity(_)));
        }
        assert_eq!(calls, 20);
        for id in ["", "t30", "the_same_30_at_both_ends"] {
            assert!(lookup.find(&process, id).is_none(), "{id}");
        }
    }
}
