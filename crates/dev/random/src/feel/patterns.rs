//! Random patterns in Java's syntax, and short texts on which their details matter.

use super::choices::Random;

fn pick<'a>(random: &mut Random, from: &[&'a str]) -> &'a str {
    from[random.below(from.len())]
}

pub fn pattern(random: &mut Random, depth: usize) -> String {
    let term = |random: &mut Random| match random.below(if depth > 0 { 8 } else { 5 }) {
        0 => pick(random, &["^", "$", r"\b", r"\B", "|", "(?<=a)", "(?<!b.)"]).to_owned(),
        1..5 => {
            let class = pick(random, &["a", "b", ".", ".", "[ab]", r"\W"]);
            format!("{class}{}", pick(random, &["", "*", "*", "+", "{2,}", "?", "*?", "*+"]))
        }
        _ => {
            let open = pick(random, &["(", "(?=", "(?=", "(?!", "(?>"]);
            let quantifier = if open == "(" { pick(random, &["", "?", "*", "{2}"]) } else { "" };
            format!("{open}{}){quantifier}", pattern(random, depth - 1))
        }
    };
    (0..=random.below(3)).map(|_| term(random)).collect()
}

pub fn text(random: &mut Random) -> String {
    let characters = ["a", "a", "a", "b", "b", " ", "é", "\n", "\u{301}"];
    (0..random.below(10)).map(|_| pick(random, &characters)).collect()
}
