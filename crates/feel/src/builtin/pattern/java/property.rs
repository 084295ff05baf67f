//! Predefined classes: `\d` and its like, and the names in `\p{...}`. The tables map them to `regex-syntax`.

use super::{Flags, Parsed, invalid, unsupported};
use crate::builtin::pattern::blocks::block_ignoring_case;
use crate::builtin::pattern::syntax::{Class, class_of, range};
use crate::builtin::pattern::xpath::CATEGORIES;

const UNICODE_WORD: &str = r"[\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_Control}]";
const CASED: &str = r"[\p{Lowercase}\p{Uppercase}\p{Lt}]";

/// Name, ASCII class, and Unicode class.
const POSIX: [(&str, &str, &str); 12] = [
    ("Alnum", "[0-9A-Za-z]", r"[\p{Alphabetic}\p{Nd}]"),
    ("Alpha", "[A-Za-z]", r"\p{Alphabetic}"),
    ("Blank", r"[ \t]", r"[\p{Zs}\t]"),
    ("Cntrl", r"[\x00-\x1f\x7f]", r"\p{Cc}"),
    ("Digit", "[0-9]", r"\p{Nd}"),
    ("Graph", "[!-~]", r"[^\p{Z}\p{Cc}\p{Cn}]"),
    ("Lower", "[a-z]", r"\p{Lowercase}"),
    ("Print", "[ -~]", r"[^\p{Zl}\p{Zp}\p{Cc}\p{Cn}]"),
    ("Punct", "[[:punct:]]", r"\p{P}"),
    ("Space", r"[ \t-\r]", r"\p{White_Space}"),
    ("Upper", "[A-Z]", r"\p{Uppercase}"),
    ("XDigit", "[0-9A-Fa-f]", r"[\p{Nd}\p{Hex_Digit}]"),
];

/// The names after `Is`, in any case.
const BINARY_PROPERTIES: [(&str, &str); 24] = [
    ("Alphabetic", r"\p{Alphabetic}"),
    ("Assigned", r"\P{Cn}"),
    ("Control", r"\p{Cc}"),
    ("Emoji", r"\p{Emoji}"),
    ("Emoji_Component", r"\p{Emoji_Component}"),
    ("Emoji_Modifier", r"\p{Emoji_Modifier}"),
    ("Emoji_Modifier_Base", r"\p{Emoji_Modifier_Base}"),
    ("Emoji_Presentation", r"\p{Emoji_Presentation}"),
    ("Extended_Pictographic", r"\p{Extended_Pictographic}"),
    ("Hex_Digit", r"[\p{Nd}\p{Hex_Digit}]"),
    ("HexDigit", r"[\p{Nd}\p{Hex_Digit}]"),
    ("Ideographic", r"\p{Ideographic}"),
    ("Join_Control", r"\p{Join_Control}"),
    ("JoinControl", r"\p{Join_Control}"),
    ("Letter", r"\p{L}"),
    ("Lowercase", r"\p{Lowercase}"),
    ("Noncharacter_Code_Point", r"\p{Noncharacter_Code_Point}"),
    ("NoncharacterCodePoint", r"\p{Noncharacter_Code_Point}"),
    ("Punctuation", r"\p{P}"),
    ("Titlecase", r"\p{Lt}"),
    ("Uppercase", r"\p{Uppercase}"),
    ("White_Space", r"\p{White_Space}"),
    ("WhiteSpace", r"\p{White_Space}"),
    ("Word", UNICODE_WORD),
];

/// The names that stand where a general category does.
const OTHER_CATEGORIES: [(&str, &str); 19] = [
    ("ASCII", r"[\x00-\x7f]"),
    ("Cs", "[a&&b]"),
    ("L1", r"[\x00-\xff]"),
    ("LC", r"\p{LC}"),
    ("LD", r"[\p{L}\p{Nd}]"),
    ("all", r"[\s\S]"),
    ("javaAlphabetic", r"\p{Alphabetic}"),
    ("javaDefined", r"\P{Cn}"),
    ("javaDigit", r"\p{Nd}"),
    ("javaISOControl", r"\p{Cc}"),
    ("javaIdeographic", r"\p{Ideographic}"),
    ("javaLetter", r"\p{L}"),
    ("javaLetterOrDigit", r"[\p{L}\p{Nd}]"),
    ("javaLowerCase", r"\p{Lowercase}"),
    ("javaMirrored", r"\p{Bidi_Mirrored}"),
    ("javaSpaceChar", r"\p{Z}"),
    ("javaTitleCase", r"\p{Lt}"),
    ("javaUpperCase", r"\p{Uppercase}"),
    ("javaWhitespace", r"[[\p{Z}\t-\r\x1c-\x1f]--[\xa0\u2007\u202f]]"),
];

/// The class of `\d`, `\h`, `\s`, `\v` or `\w`.
pub(super) fn shorthand(letter: char, is_unicode: bool) -> Option<Class> {
    let text = match (letter, is_unicode) {
        ('d', false) => "[0-9]",
        ('d', true) => r"\p{Nd}",
        ('s', false) => r"[ \t-\r]",
        ('s', true) => r"\p{White_Space}",
        ('w', false) => "[0-9A-Za-z_]",
        ('w', true) => UNICODE_WORD,
        ('h', _) => r"[\t\p{Zs}\u180e]",
        ('v', _) => r"[\n-\r\x85\u2028\u2029]",
        _ => return None,
    };
    class_of(text, false)
}

/// The class of `\p{name}`.
pub(super) fn class(name: &str, flags: Flags) -> Parsed<Class> {
    let ignores_case = flags.has('i');
    let found = if let Some((key, value)) = name.split_once('=') {
        match key.to_ascii_lowercase().as_str() {
            "sc" | "script" => script(value),
            "blk" | "block" => return block(value),
            "gc" | "general_category" => category(value, ignores_case),
            _ => None,
        }
    } else if let Some(name) = name.strip_prefix("In") {
        return block(name);
    } else if let Some(name) = name.strip_prefix("Is") {
        let binary = BINARY_PROPERTIES.iter().find(|it| it.0.eq_ignore_ascii_case(name));
        (binary.and_then(|(_, text)| cased(text, ignores_case)))
            .or_else(|| unicode_posix(name, ignores_case))
            .or_else(|| category(name, ignores_case))
            .or_else(|| script(name))
    } else {
        let posix = unicode_posix(name, ignores_case).filter(|_| flags.has('U'));
        posix.or_else(|| category(name, ignores_case))
    };
    match found {
        Some(class) => Ok(class),
        None if name.starts_with("java") && name.contains("Identifier") => {
            unsupported(format!(r"\p{{{name}}}"))
        }
        None => invalid(format!(
            "'{name}' is no character property; a script needs a prefix, as in IsLatin"
        )),
    }
}

/// With the flag `i`, the class of one case has the letters of all cases.
fn cased(text: &str, ignores_case: bool) -> Option<Class> {
    let text = match text {
        r"\p{Lowercase}" | r"\p{Uppercase}" | r"\p{Lt}" if ignores_case => CASED,
        "[a-z]" | "[A-Z]" if ignores_case => "[A-Za-z]",
        _ => text,
    };
    class_of(text, false)
}

fn unicode_posix(name: &str, ignores_case: bool) -> Option<Class> {
    let (.., text) = POSIX.iter().find(|it| it.0.eq_ignore_ascii_case(name))?;
    cased(text, ignores_case)
}

fn category(name: &str, ignores_case: bool) -> Option<Class> {
    let posix = POSIX.iter().map(|(name, text, _)| (*name, *text));
    match posix.chain(OTHER_CATEGORIES).find(|it| it.0 == name) {
        Some((_, text)) => cased(text, ignores_case),
        None if ignores_case && matches!(name, "Lu" | "Ll" | "Lt") => class_of(r"\p{LC}", false),
        None if CATEGORIES.contains(&name) => class_of(&format!(r"\p{{gc={name}}}"), false),
        None => None,
    }
}

fn script(name: &str) -> Option<Class> {
    let is_name = name.chars().all(|it| it.is_ascii_alphabetic() || it == '_');
    is_name.then(|| class_of(&format!(r"\p{{sc={name}}}"), false)).flatten()
}

fn block(name: &str) -> Parsed<Class> {
    let bounds = block_ignoring_case(name)
        .and_then(|(first, last)| char::from_u32(first).zip(char::from_u32(last)));
    match bounds {
        Some((first, last)) => Ok(range(first, last)),
        None => unsupported(format!("the Unicode block '{name}'")),
    }
}
