//! Finds out where secret references end up in the result of an expression (ADR 53).
//!
//! The expression is evaluated twice: with the references, and with a *mask* in place of each. Process data is the same
//! both times, so the results differ exactly where a reference from the model is. A mask differs from its reference in
//! length too, so an expression that measures one is detected.

use std::collections::BTreeSet;

use skep_bpmn::secrets::names_in_text;
use skep_protocol::{SECRET_PREFIX, SecretField, SecretUse};

use super::strings;

/// The ends of a mask: Unicode noncharacters, which are reserved for a program's internal use.
const OPEN: &str = "\u{fdd0}";
const CLOSE: &str = "\u{fdd1}";

/// The mask for the reference to a secret.
pub(crate) fn mask(name: &str) -> String {
    format!("{OPEN}{name}{CLOSE}")
}

/// Masks the references in the strings of a value, and adds their names.
pub(crate) fn mask_all(value: &[u8], names: &mut BTreeSet<String>) -> Vec<u8> {
    let masked = strings::replace(value, &mut |found| {
        let (mut text, mut copied) = (String::new(), 0);
        for (offset, name) in names_in_text(found.text) {
            text.push_str(found.text.get(copied..offset)?);
            text.push_str(&mask(name));
            copied = offset + SECRET_PREFIX.len() + name.len();
            names.insert(name.to_owned());
        }
        found.text.get(copied..).filter(|_| copied > 0).map(|rest| text + rest)
    });
    masked.unwrap_or_else(|| value.to_vec())
}

/// Whether a string in a value could pass for a mask.
pub(crate) fn is_imitated_in(value: &[u8]) -> bool {
    strings::contain(value, OPEN)
}

/// The strings with references. `None`: the results differ in another way, so the expression has transformed one.
pub(crate) fn compare(
    result: &[u8],
    masked: &[u8],
    is_known: impl Fn(&str) -> bool,
) -> Option<Vec<SecretField>> {
    let mut fields = Vec::new();
    if result == masked {
        return Some(fields);
    }
    let unmasked = strings::replace(masked, &mut |found| {
        let (before, masks) = found.text.split_once(OPEN)?;
        let (mut text, mut secrets) = (before.to_owned(), Vec::new());
        for part in masks.split(OPEN) {
            let (name, after) = part.split_once(CLOSE).filter(|(name, _)| is_known(name))?;
            let offset = u32::try_from(text.len()).ok()?;
            secrets.push(SecretUse { name: name.to_owned(), offset });
            text.extend([SECRET_PREFIX, name, after]);
        }
        let path = found.path.to_vec();
        fields.push(SecretField { path, secrets, text: text.clone(), position: 0 });
        Some(text)
    })?;
    (unmasked == result).then_some(fields)
}
