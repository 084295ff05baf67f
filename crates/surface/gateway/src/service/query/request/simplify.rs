//! Rewrites `$or` into an equivalent filter that is not tested once for each alternative.

use skep_search::{Alternative, Condition, Test};

/// Moves what all alternatives have in common to `conditions`, and gives the alternatives that remain.
pub(super) fn alternatives(
    mut any: Vec<Alternative>,
    conditions: &mut Vec<Condition>,
) -> Vec<Alternative> {
    let mut common = any.first().map(|it| it.conditions.clone()).unwrap_or_default();
    common.retain(|condition| any.iter().all(|it| it.conditions.contains(condition)));
    for alternative in &mut any {
        alternative.conditions.retain(|condition| !common.contains(condition));
    }
    conditions.append(&mut common);
    // An empty alternative always holds.
    if any.iter().any(|it| it.conditions.is_empty()) {
        return Vec::new();
    }
    let mut any = merged(any);
    if let [only] = any.as_mut_slice() {
        conditions.append(&mut only.conditions);
        any.clear();
    }
    any
}

/// Alternatives that only name values or patterns of the same field become one list, so that a row is read once.
fn merged(alternatives: Vec<Alternative>) -> Vec<Alternative> {
    let (mut merged, mut lists) = (Vec::new(), Vec::<Condition>::new());
    for mut alternative in alternatives {
        match alternative.conditions.as_mut_slice() {
            [only] if matches!(only.value_test(), Test::In | Test::Like) => {
                let is_same = |list: &&mut Condition| {
                    list.field == only.field
                        && list.variable == only.variable
                        && list.value_test() == only.value_test()
                };
                match lists.iter_mut().find(is_same) {
                    Some(list) => list.operands.append(&mut only.operands),
                    None => lists.append(&mut alternative.conditions),
                }
            }
            _ => merged.push(alternative),
        }
    }
    lists.iter_mut().for_each(Condition::sort_operands);
    merged.extend(lists.into_iter().map(|list| Alternative { conditions: vec![list] }));
    merged
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};
    use skep_search::{Cell, Search};

    use super::*;

    #[test]
    fn the_same_rows_match() {
        let mut random = SmallRng::seed_from_u64(1);
        for _ in 0..2_000 {
            let mut any = vec![Alternative::default(); random.random_range(0..4)];
            for alternative in &mut any {
                for _ in 0..random.random_range(0..4) {
                    let test = [Test::In, Test::In, Test::Like, Test::Like, Test::NotIn]
                        [random.random_range(0..5)];
                    let value = random.random_range(0..3_i64);
                    alternative.conditions.push(Condition {
                        field: random.random_range(0..2),
                        test: test.into(),
                        operands: vec![if test == Test::Like {
                            format!("{value}*").as_str().into()
                        } else {
                            value.into()
                        }],
                        ..Condition::default()
                    });
                }
            }
            let mut simple = Search::default();
            simple.any = alternatives(any.clone(), &mut simple.conditions);
            let written = Search { any, ..Search::default() };
            for row in 0..9 {
                let holds = |it: &Condition| {
                    it.holds(Cell::Number(if it.field == 0 { row / 3 } else { row % 3 }))
                };
                assert_eq!(simple.is_met(holds), written.is_met(holds), "{written:?}");
            }
        }
    }
}
