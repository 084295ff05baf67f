//! Finds Unicode spaces where the syntax needs an ASCII one. YAML reads them as text, so they cause an obscure error, or
//! silently change the structure.

use std::ops::Range;

use saphyr_parser::{Event, Parser, ScalarStyle};
use skep_text::spaces::{explain, is_unusual};

use crate::position::Position;

/// A line from 1, and a column in characters from 0.
type Place = (usize, usize);

fn is_space(character: char) -> bool {
    character.is_whitespace() || is_unusual(character)
}

/// The first misplaced space, and its explanation. Those within a value or a comment are left alone.
pub(crate) fn misplaced(text: &str) -> Option<(Position, String)> {
    if !text.contains(is_unusual) {
        return None;
    }
    let (literals, error_line) = literals(text);
    let lines = || (1..=error_line.unwrap_or(usize::MAX)).zip(text.lines());
    let syntax = |(number, line): (usize, &str)| {
        let is_literal = |column| {
            let next = literals.partition_point(|it| it.end <= (number, column));
            literals.get(next).is_some_and(|it| it.start <= (number, column))
        };
        let masked = line.chars().enumerate().map(|(at, it)| if is_literal(at) { 'x' } else { it });
        (number, without_comment(masked.collect()))
    };
    let found = lines().map(syntax).find_map(|(number, line)| {
        in_structure(&line).map(|(column, role)| (number, column, line[column], role))
    });
    // Elsewhere it is the cause only if the text is valid without it.
    let (line, column, character, role) = found.or_else(|| {
        error_line?;
        let plain = text.replace(is_unusual, " ");
        Parser::new_from_str(&plain).all(|it| it.is_ok()).then_some(())?;
        lines()
            .map(syntax)
            .filter_map(|(number, line)| {
                let column = line.iter().rposition(|it| is_unusual(*it))?;
                Some((number, column, line[column], "this line has"))
            })
            .last()
    })?;
    Some((Position { line, column: column + 1 }, format!("{role} {}", explain(character)?)))
}

/// The stretches that are certainly text, in order, and the line of the syntax error.
fn literals(text: &str) -> (Vec<Range<Place>>, Option<usize>) {
    let (mut all, mut error_line) = (Vec::new(), None);
    for event in Parser::new_from_str(text) {
        match event {
            Ok((Event::Scalar(_, style, ..), span)) => {
                let [start, end] = [span.start, span.end].map(|it| (it.line(), it.col()));
                // The first line of a plain scalar may be meant as an entry.
                let is_plain = style == ScalarStyle::Plain;
                all.push((if is_plain { (start.0 + 1, 0) } else { start }..end, is_plain));
            }
            Ok(_) => {}
            Err(error) => {
                error_line = Some(error.marker().line());
                break;
            }
        }
    }
    all.retain(|(range, is_plain)| !(range.is_empty() || *is_plain && error_line.is_some()));
    (all.into_iter().map(|(range, _)| range).collect(), error_line)
}

fn without_comment(mut line: Vec<char>) -> Vec<char> {
    let starts = |at: &usize| line[*at] == '#' && (*at == 0 || matches!(line[at - 1], ' ' | '\t'));
    line.truncate((0..line.len()).find(starts).unwrap_or(line.len()));
    line
}

/// The column of an unusual space in the indentation, next to the colon of a key, or before a comment.
fn in_structure(line: &[char]) -> Option<(usize, &'static str)> {
    let precedes_space = |at: usize| line.get(at + 1).is_none_or(|it| is_space(*it));
    let is_indentation =
        |at: &usize| is_space(line[*at]) || (line[*at] == '-' && precedes_space(*at));
    let start = (0..line.len()).take_while(is_indentation).count();
    let colon = (start..line.len()).find(|at| line[*at] == ':' && precedes_space(*at));
    let role = |at: usize| match colon {
        _ if at < start => Some("the indentation has"),
        Some(colon) if at == colon + 1 => Some("the colon is followed by"),
        Some(colon) if at < colon && line[at..colon].iter().all(|it| is_space(*it)) => {
            Some("the key is followed by")
        }
        _ => (line.get(at + 1) == Some(&'#')).then_some("the comment follows"),
    };
    (0..line.len()).filter(|at| is_unusual(line[*at])).find_map(|at| Some((at, role(at)?)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::{Version, read};

    const SPACES: [char; 5] = ['\u{a0}', '\u{2003}', '\u{202f}', '\u{3000}', '\u{200b}'];

    #[test]
    fn a_unicode_space_in_the_syntax_is_named_with_its_position() {
        for (text, position, role) in [
            ("a:_1\n", "1:3", "the colon is followed by"),
            ("a: 1\nb:_2\nc: 3\n", "2:3", "the colon is followed by"),
            ("a:\n  b:_1\n  c:_2\n", "2:5", "the colon is followed by"),
            ("a:_\n  b: 1\n", "1:3", "the colon is followed by"),
            ("\"a\":_1\n", "1:5", "the colon is followed by"),
            ("ä: 1\r\nb_: 2\r\n", "2:2", "the key is followed by"),
            ("a:\n__b: 1\n", "2:1", "the indentation has"),
            ("a:\n  b: 1\n _c: 2\n", "3:2", "the indentation has"),
            ("a:\n  -_x\n  -_y\n", "2:4", "the indentation has"),
            ("a: 1\n_\nb: 2\n", "2:1", "the indentation has"),
            ("a: |\n  x_y\n__z\nb: 1\n", "3:1", "the indentation has"),
            ("a: 1_# one\n", "1:5", "the comment follows"),
            ("a: \"x_y\"_\n", "1:9", "this line has"),
            ("a: _\n  b: 1\n", "1:4", "this line has"),
        ] {
            for space in SPACES {
                let text = text.replace('_', &space.to_string());
                let (at, message) = read(&text, Version::V1_2).expect_err(&text);
                let code = format!("(U+{:04X})", u32::from(space));
                assert!(message.starts_with(role) && message.contains(&code), "{text}: {message}");
                assert_eq!(at.to_string(), position, "{text}");
            }
        }
    }

    #[test]
    fn one_in_a_value_or_a_comment_is_text() {
        let text = "#_a:_b\na: 5_km #_c\nb: Note:_x\nc: 'y\n  _z:_'\nd: |\n  _e:_f\n  -_g\n\"h_\": one\n  two:_3\n";
        let expected = json!({"a": "5_km", "b": "Note:_x", "c": "y _z:_", "d": "_e:_f\n-_g\n", "h_": "one two:_3"});
        let value = read(&text.replace('_', "\u{a0}"), Version::V1_1).expect("YAML").value;
        assert_eq!(value.to_string().replace('\u{a0}', "_"), expected.to_string());
        let (_, message) = read("a: 5\u{a0}km\nb: [\n", Version::V1_2).expect_err("unclosed");
        assert!(!message.contains("U+00A0"), "{message}");
    }
}
