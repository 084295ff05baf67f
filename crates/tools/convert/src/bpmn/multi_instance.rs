//! Multi-instance activities.

use skep_feel::translate;
use skep_xml::{Node, text_of};

use super::{Element, feel};
use crate::xml::{self, Zeebe};

impl<'a> Element<'a, '_> {
    pub(super) fn multi_instance(&mut self, marker: Node<'a>) {
        let [cardinality, input, item] = ["loopCardinality", "loopDataInputRef", "inputDataItem"]
            .map(|it| xml::child(marker, it));
        [cardinality, input, item].into_iter().flatten().for_each(|it| self.editor.remove(it));
        let collection =
            self.editor.take(marker, "collection").map(str::to_owned).or(input.map(text_of));
        let element = self
            .editor
            .take(marker, "elementVariable")
            .or(item.and_then(|it| xml::attribute(it, "name")));
        let source = match (collection, cardinality.map(text_of).filter(|it| !it.is_empty())) {
            (Some(collection), count) => {
                if let Some(count) = count {
                    self.todo(format!("the cardinality `{count}` is dropped for the collection; shorten that if they differ"));
                }
                let text = collection.trim();
                let feel =
                    if translate::has_juel(text) { feel(text) } else { translate::name(text) };
                Some(self.expression("the collection", text, feel))
            }
            (None, Some(count)) => {
                Some(self.expression("the cardinality", &count, repetitions(&count)))
            }
            (None, None) => None,
        };
        let characteristics =
            Zeebe::new("loopCharacteristics").with_some("inputCollection", source);
        self.editor.add_unless_empty(marker, characteristics.with_some("inputElement", element));
        if let Some(condition) = xml::child(marker, "completionCondition")
            && let Some(feel) = Some(text_of(condition))
                .filter(|it| translate::has_juel(it))
                .and_then(|it| translate::from_juel(&it))
        {
            self.editor.set_text(condition, &format!("={feel}"));
        }
    }
}

/// A list of this many items. FEEL's `1..0` counts down.
fn repetitions(count: &str) -> Option<String> {
    let count = if translate::has_juel(count) {
        feel(count)?
    } else {
        count.parse::<u32>().ok()?.to_string()
    };
    Some(match count.parse::<u32>() {
        Ok(0) => "[]".to_owned(),
        Ok(count) => format!("for i in 1..{count} return i"),
        Err(_) => format!(
            "if ({count}) = 0 then [] else for i in 1..assert({count}, ({count}) > 0) return i"
        ),
    })
}
