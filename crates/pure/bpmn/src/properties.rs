//! Properties of elements (`zeebe:property`): nothing runs by them, but people and tools search by them.

use skep_xml::ZEEBE;

use crate::xml::BPMN_FILE;

/// A property of an element.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Property {
    /// The element's id.
    pub element_id: String,
    /// Name.
    pub name: String,
    /// Value.
    pub value: String,
}

/// All properties in the text of a file, in its order; none when it is no XML.
#[must_use]
pub fn properties(xml: &str) -> Vec<Property> {
    let Ok(document) = skep_xml::read(xml, &BPMN_FILE) else { return Vec::new() };
    let found = document.descendants().filter(|node| node.has_tag_name((ZEEBE, "property")));
    found
        .filter_map(|node| {
            // Around it are the list and the extensions of its element.
            let element = node.ancestors().nth(3)?;
            Some(Property {
                element_id: element.attribute("id")?.to_owned(),
                name: node.attribute("name")?.to_owned(),
                value: node.attribute("value").unwrap_or_default().to_owned(),
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn properties_belong_to_the_element_around_their_list() {
        let found = properties(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
                 <receiveTask id="wait"><extensionElements><z:properties id="list"><z:property id="p" name="a" value="1"/>
                 <z:property name="b"/><z:property value="nameless"/></z:properties></extensionElements></receiveTask>
               </definitions>"#,
        );
        let property = |name: &str, value: &str| Property {
            element_id: "wait".to_owned(),
            name: name.to_owned(),
            value: value.to_owned(),
        };
        assert_eq!(found, [property("a", "1"), property("b", "")]);
        assert_eq!(properties("no xml"), []);
    }
}
