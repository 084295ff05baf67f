//! The documentation of an element, which only people read.

use crate::xml::{BPMN_FILE, bpmn_children, is_bpmn, text_of};

/// The documentation of the element with this id in the text of a file; empty if it has none.
#[must_use]
pub fn documentation(xml: &str, element_id: &str) -> String {
    let Ok(document) = skep_xml::read(xml, &BPMN_FILE) else { return String::new() };
    let element = document.descendants().find(|node| node.attribute("id") == Some(element_id));
    let parts = element.into_iter().flat_map(bpmn_children);
    let texts: Vec<_> = parts.filter(|it| is_bpmn(*it, "documentation")).map(text_of).collect();
    texts.join("\n\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_that_of_the_element_itself() {
        let xml = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"><subProcess id="outer">
            <userTask id="check"><documentation>Above 5000 &lt;ask&gt;.</documentation><documentation>Sign.</documentation>
            </userTask></subProcess></definitions>"#;
        assert_eq!(documentation(xml, "check"), "Above 5000 <ask>.\n\nSign.");
        assert_eq!(documentation(xml, "outer"), "");
    }
}
