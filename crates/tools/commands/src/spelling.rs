//! Suggestions for mistyped names.

use crate::limits::NAME_SIMILARITY_MIN;

/// The name that is most like the wanted one, if any is close.
pub(crate) fn closest<'a>(wanted: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let wanted = wanted.to_lowercase();
    let similarity = |name: &str| {
        let name = name.to_lowercase();
        let edits = strsim::normalized_damerau_levenshtein(&wanted, &name);
        let is_part = name.contains(&wanted) || wanted.contains(&name);
        if is_part { edits.max(NAME_SIMILARITY_MIN) } else { edits }
    };
    let rated = names.map(|it| (similarity(it), it));
    let close = rated.filter(|(similarity, _)| *similarity >= NAME_SIMILARITY_MIN);
    close.max_by(|one, other| one.0.total_cmp(&other.0)).map(|(_, name)| name)
}
