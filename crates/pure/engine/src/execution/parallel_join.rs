//! Parallel joins: the gateway waits for one token on each incoming flow.

use skep_bpmn::model::Element;
use skep_protocol::Key;

use crate::model::definitions::Definition;
use crate::state::State;

/// All of a list in an order that has little to do with its own. Tokens reach a join mostly in the order of
/// its flows: looked at in that order, all that are there already would come before the first that is not,
/// each time.
fn scattered<T>(list: &[T]) -> impl Iterator<Item = &T> {
    let length = list.len();
    // Steps of the golden section spread best. Without a common divisor they come by everything once.
    let mut stride = length * 618 / 1000 + 1;
    while greatest_common_divisor(stride, length) > 1 {
        stride += 1;
    }
    (0..length).filter_map(move |index| list.get(index * stride % length))
}

fn greatest_common_divisor(a: usize, b: usize) -> usize {
    if b == 0 { a } else { greatest_common_divisor(b, a % b) }
}

/// Whether a token waits on each flow of a gateway.
pub(super) fn has_all_tokens(
    state: &State,
    definition: &Definition,
    gateway: &Element,
    scope_key: Key,
) -> bool {
    scattered(&gateway.incoming).all(|flow| {
        definition.process.flow(*flow).is_some_and(|flow| {
            let waiting = (scope_key, gateway.id.to_string(), flow.id.to_string());
            state.flows_taken.contains(&waiting)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::scattered;

    /// A join looks at its flows each time that a token comes. In whatever order the tokens come, all these
    /// looks together grow with the number of flows, not with its square.
    #[test]
    fn a_join_looks_at_few_flows_for_each_token() {
        for count in [1, 2, 3, 10, 100, 618, 1_000, 4_096, 10_000] {
            let flows: Vec<usize> = (0..count).collect();
            let mut all: Vec<usize> = scattered(&flows).copied().collect();
            all.sort_unstable();
            assert_eq!(all, flows);
            let backwards: Vec<usize> = flows.iter().rev().copied().collect();
            for order in [&flows, &backwards] {
                let mut there = vec![false; count];
                let mut looks = 0;
                for token in order {
                    there[*token] = true;
                    looks += scattered(&flows).take_while(|flow| there[**flow]).count() + 1;
                }
                assert!(looks < 20 * count + 20, "{looks} looks for {count} flows");
            }
        }
    }
}
