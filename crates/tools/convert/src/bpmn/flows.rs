//! Sequence flows: their conditions, and the order in which a gateway tries them.

use skep_xml::text_of;

use super::Element;
use crate::xml;

impl Element<'_, '_> {
    pub(super) fn condition(&mut self) {
        let Some(condition) = xml::child(self.node, "conditionExpression") else { return };
        if let Some(feel) = self.condition_feel(condition) {
            self.editor.set_text(condition, &format!("={feel}"));
        }
    }

    /// Camunda 7 tries the flows in the order of the file, and Skep in that of the gateway's `outgoing`.
    pub(super) fn order_flows(&mut self) {
        let listed: Vec<_> = xml::children(self.node, "outgoing").collect();
        let (id, default) = (xml::id(self.node), self.node.attribute("default"));
        let listed: Vec<_> =
            listed.into_iter().filter(|it| Some(text_of(*it).as_str()) != default).collect();
        let flows = self.node.parent().into_iter().flat_map(|it| xml::children(it, "sequenceFlow"));
        let flows = flows.filter(|it| it.attribute("sourceRef") == Some(id)).map(xml::id);
        for (node, flow) in listed.into_iter().zip(flows.filter(|it| Some(*it) != default)) {
            self.editor.set_text(node, flow);
        }
    }
}
