//! Collects changes to the nodes of an XML file, and applies them to its text.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use roxmltree::Attribute;
use skep_bpmn::TODO_PROPERTY;
use skep_xml::{Node, ZEEBE};

use crate::xml::{self, MODELER, PLATFORM, Zeebe, is_camunda_7};

/// Nodes and attributes are identified by their byte offsets.
pub(crate) struct Editor<'a> {
    text: &'a str,
    pub(crate) root: Node<'a>,
    edits: Vec<(Range<usize>, String)>,
    removed: BTreeSet<usize>,
    /// The extension elements that stay, and have a to-do of their own.
    kept: BTreeSet<usize>,
    added: BTreeMap<usize, (Node<'a>, Vec<Zeebe>)>,
    renamed: BTreeMap<usize, &'static str>,
    dropped: Vec<&'a str>,
}

impl<'a> Editor<'a> {
    pub(crate) fn new(text: &'a str, root: Node<'a>) -> Self {
        let (edits, removed, kept, added, renamed, dropped) = Default::default();
        Self { text, root, edits, removed, kept, added, renamed, dropped }
    }

    /// Removes an attribute of Camunda 7, and returns its value unless that is blank.
    pub(crate) fn take(&mut self, node: Node<'a>, name: &str) -> Option<&'a str> {
        let found = node.attributes().find(|it| is_camunda_7(it.namespace()) && it.name() == name);
        self.take_attribute(found?)
    }

    /// As [`Self::take`], for an attribute without a namespace.
    pub(crate) fn take_standard(&mut self, node: Node<'a>, name: &str) -> Option<&'a str> {
        self.take_attribute(node.attribute_node(name)?)
    }

    fn take_attribute(&mut self, attribute: Attribute<'a, 'a>) -> Option<&'a str> {
        self.cut(attribute.range());
        Some(attribute.value()).filter(|it| !it.trim().is_empty())
    }

    /// Removes a setting that has no effect in Skep, and counts it for the report.
    pub(crate) fn drop_attribute(&mut self, node: Node<'a>, name: &'static str) {
        let value = self.take(node, name);
        self.dropped.extend(value.map(|_| name));
    }

    /// As [`Self::drop_attribute`], for an extension element.
    pub(crate) fn drop_element(&mut self, node: Node<'a>) {
        self.remove(node);
        self.dropped.push(xml::name(node));
    }

    pub(crate) fn remove(&mut self, node: Node<'a>) {
        self.cut(node.range());
    }

    /// Removes a container whose children are all removed. Otherwise those that stay must have a to-do.
    pub(crate) fn remove_if_emptied(&mut self, node: Node<'a>) {
        if self.is_emptied(node) {
            self.remove(node)
        } else {
            _ = self.kept.insert(node.range().start)
        }
    }

    pub(crate) fn is_removed(&self, node: Node<'a>) -> bool {
        self.removed.contains(&node.range().start)
    }

    fn is_emptied(&self, node: Node<'a>) -> bool {
        let mut content = node.children().filter(|it| it.is_element() || it.is_comment());
        content.all(|it| self.is_removed(it))
    }

    /// Removes a range with the white space before it.
    fn cut(&mut self, range: Range<usize>) {
        self.removed.insert(range.start);
        self.edits.push((self.trimmed(range.start)..range.end, String::new()));
    }

    pub(crate) fn set_attribute(&mut self, node: Node<'a>, name: &str, value: &str) {
        if let Some(attribute) = node.attribute_node(name).filter(|it| it.value() != value) {
            let text = format!("{name}=\"{}\"", xml::escaped_attribute(value));
            self.edits.push((attribute.range(), text));
        }
    }

    /// Replaces the content of an element.
    pub(crate) fn set_text(&mut self, node: Node<'a>, text: &str) {
        let (escaped, prefix, name) = (xml::escaped_text(text), self.prefix(node), xml::name(node));
        let edit = match self.end_tag(node) {
            _ if skep_xml::text_of(node) == text => return,
            Some(end) => (self.start_tag_end(node)..end, escaped),
            None => (
                self.attributes_end(node)..node.range().end,
                format!(">{escaped}</{prefix}{name}>"),
            ),
        };
        self.edits.push(edit);
    }

    /// Changes the local name of an element.
    pub(crate) fn rename(&mut self, node: Node<'a>, name: &'static str) {
        let prefix = self.prefix(node).len();
        let starts = [Some(node.range().start + 1), self.end_tag(node).map(|at| at + 2)];
        for start in starts.into_iter().flatten().map(|at| at + prefix) {
            self.edits.push((start..start + xml::name(node).len(), name.to_owned()));
        }
        self.renamed.insert(node.range().start, name);
    }

    /// Adds an extension element, or merges it into the added one of its name.
    pub(crate) fn add(&mut self, host: Node<'a>, element: Zeebe) {
        let (_, all) = self.added.entry(host.range().start).or_insert((host, Vec::new()));
        match all.iter_mut().find(|it| it.name == element.name) {
            Some(known) => known.merge(element),
            None => all.push(element),
        }
    }

    pub(crate) fn add_unless_empty(&mut self, host: Node<'a>, element: Zeebe) {
        if !element.is_empty() {
            self.add(host, element);
        }
    }

    /// Leaves a decision to a person. Until they delete the property, the file cannot be deployed.
    pub(crate) fn todo(&mut self, host: Node<'a>, text: impl Into<String>) {
        let property = Zeebe::new("property").with("name", TODO_PROPERTY).with("value", text);
        self.add(host, Zeebe::new("properties").containing([property]));
    }

    /// As [`Self::todo`], about an extension element that stays.
    pub(crate) fn keep(&mut self, host: Node<'a>, node: Node<'a>, text: impl Into<String>) {
        self.kept.insert(node.range().start);
        self.todo(host, text);
    }

    /// The names of the attributes and extension elements of Camunda 7 on a node that no rule has handled.
    pub(crate) fn leftovers(&self, node: Node<'a>) -> Vec<&'a str> {
        let is_open = |at: usize| !self.removed.contains(&at) && !self.kept.contains(&at);
        if node.ancestors().any(|it| self.is_removed(it)) {
            return Vec::new();
        }
        let attributes = node.attributes().filter(|it| is_camunda_7(it.namespace()));
        let attributes = attributes.filter(|it| is_open(it.range().start)).map(|it| it.name());
        let elements = node.children().filter(|it| is_camunda_7(it.tag_name().namespace()));
        attributes.chain(elements.filter(|it| is_open(it.range().start)).map(xml::name)).collect()
    }

    /// The new text. Adds the settings that were dropped to `removed`.
    pub(crate) fn finish(mut self, removed: &mut BTreeMap<String, usize>) -> String {
        self.dropped.iter().for_each(|name| *removed.entry((*name).to_owned()).or_default() += 1);
        for list in self.root.descendants().filter(|it| xml::name(*it) == "extensionElements") {
            let is_extended =
                list.parent().is_some_and(|it| self.added.contains_key(&it.range().start));
            let is_unneeded = if is_extended {
                self.end_tag(list).is_none()
            } else {
                list.first_element_child().is_some() && self.is_emptied(list)
            };
            if is_unneeded {
                self.remove(list);
            }
        }
        self.declare();
        for (host, elements) in std::mem::take(&mut self.added).into_values() {
            self.insert(host, &elements);
        }
        // An insertion comes before a removal at its offset, and a removal hides the edits inside it.
        self.edits.sort_by_key(|(range, _)| (range.start, !range.is_empty(), Reverse(range.end)));
        let (mut out, mut at) = (String::new(), 0);
        for (range, text) in &self.edits {
            if range.start >= at {
                out += &self.text[at..range.start];
                out += text;
                at = range.end;
            }
        }
        out + &self.text[at..]
    }

    /// Updates the encoding, the namespaces and the Modeler's platform.
    fn declare(&mut self) {
        let (root, text) = (self.root, self.text);
        let declaration = text.strip_prefix("<?xml").and_then(|it| it.split_once("?>"));
        let encoding =
            declaration.and_then(|_| self.declaration(0..root.range().start, "encoding"));
        if let Some(range) =
            encoding.filter(|it| !text[it.clone()].to_lowercase().contains("utf-8"))
        {
            self.edits.push((range, "encoding=\"UTF-8\"".to_owned()));
        }
        let tag = root.range().start..self.start_tag_end(root);
        let is_present = |at: usize| !self.removed.contains(&at);
        let is_used = root.descendants().any(|node| {
            let mut attributes = node.attributes().filter(|it| is_camunda_7(it.namespace()));
            (is_camunda_7(node.tag_name().namespace())
                || attributes.any(|it| is_present(it.range().start)))
                && node.ancestors().all(|it| is_present(it.range().start))
        });
        let unused = root.namespaces().filter(|it| !is_used && is_camunda_7(Some(it.uri())));
        for prefix in unused.filter_map(|it| it.name()) {
            if let Some(range) = self.declaration(tag.clone(), &format!("xmlns:{prefix}")) {
                self.cut(range);
            }
        }
        let mut added = String::new();
        if !self.added.is_empty() && root.lookup_prefix(ZEEBE).is_none() {
            added += &format!(" xmlns:zeebe=\"{ZEEBE}\"");
        }
        let modeler = root.lookup_prefix(MODELER).unwrap_or_else(|| {
            added += &format!(" xmlns:modeler=\"{MODELER}\"");
            "modeler"
        });
        for (name, value) in
            [("executionPlatform", PLATFORM.0), ("executionPlatformVersion", PLATFORM.1)]
        {
            let attribute = format!("{modeler}:{name}=\"{value}\"");
            match root.attribute_node((MODELER, name)) {
                Some(old) => self.edits.push((old.range(), attribute)),
                None => added += &format!(" {attribute}"),
            }
        }
        let end = self.attributes_end(root);
        self.edits.push((end..end, added));
    }

    /// The range of `name="..."`, for what the parser does not report as an attribute.
    fn declaration(&self, within: Range<usize>, name: &str) -> Option<Range<usize>> {
        let part = &self.text[within.clone()];
        part.match_indices(name).find_map(|(at, _)| {
            let value = part[at + name.len()..].trim_start().strip_prefix('=')?.trim_start();
            let quote = value.chars().next().filter(|it| "\"'".contains(*it))?;
            let rest = value[1..].split_once(quote)?.1;
            Some(within.start + at..within.end - rest.len())
        })
    }

    /// Writes extension elements, with the indentation of their host.
    fn insert(&mut self, host: Node<'a>, elements: &[Zeebe]) {
        let line = self.line_break(host);
        let first = self.root.first_element_child().map_or("", |it| self.line_break(it));
        let step = if line.is_empty() { "" } else { first.trim_start_matches(['\r', '\n']) };
        let (mut text, zeebe) = (String::new(), self.root.lookup_prefix(ZEEBE).unwrap_or("zeebe"));
        elements
            .iter()
            .for_each(|it| it.write(&mut text, zeebe, &format!("{line}{step}{step}"), step));
        if let Some(end) = xml::children(host, "extensionElements").find_map(|it| self.end_tag(it))
        {
            let at = self.trimmed(end);
            return self.edits.push((at..at, text));
        }
        let prefix = self.prefix(host);
        let list = format!(
            "{line}{step}<{prefix}extensionElements>{text}{line}{step}</{prefix}extensionElements>"
        );
        if self.end_tag(host).is_none() {
            let name = self.renamed.get(&host.range().start).copied().unwrap_or(xml::name(host));
            let range = self.attributes_end(host)..host.range().end;
            return self.edits.push((range, format!(">{list}{line}</{prefix}{name}>")));
        }
        // The schemas put it after these.
        let before = xml::children(host, "documentation").chain(xml::children(host, "description"));
        let at = before.last().map_or_else(|| self.start_tag_end(host), |it| it.range().end);
        self.edits.push((at..at, list));
    }

    /// The line break and indentation before a node; empty if it does not start a line.
    fn line_break(&self, node: Node<'a>) -> &'a str {
        let space = &self.text[self.trimmed(node.range().start)..node.range().start];
        let last = space.rfind('\n').map(|at| at - usize::from(space[..at].ends_with('\r')));
        last.map_or("", |at| &space[at..])
    }

    /// The start of the white space before an offset.
    fn trimmed(&self, at: usize) -> usize {
        self.text[..at].trim_end_matches([' ', '\t', '\r', '\n']).len()
    }

    /// The prefix of an element's name, with its colon.
    fn prefix(&self, node: Node<'a>) -> &'a str {
        let tag = &self.text[node.range().start + 1..];
        let end = tag.find(|it: char| it.is_whitespace() || "/>".contains(it)).unwrap_or_default();
        &tag[..end.saturating_sub(xml::name(node).len())]
    }

    /// The offset after the start tag.
    fn start_tag_end(&self, node: Node<'a>) -> usize {
        let mut quote = None;
        let is_end = |byte: u8| {
            match quote {
                Some(it) if it == byte => quote = None,
                None if matches!(byte, b'"' | b'\'') => quote = Some(byte),
                _ => {}
            }
            quote.is_none() && byte == b'>'
        };
        node.range().start + self.text[node.range()].bytes().position(is_end).map_or(0, |at| at + 1)
    }

    fn attributes_end(&self, node: Node<'a>) -> usize {
        self.trimmed(self.start_tag_end(node) - if self.end_tag(node).is_some() { 1 } else { 2 })
    }

    /// The offset of the end tag; `None` for `<a/>`.
    fn end_tag(&self, node: Node<'a>) -> Option<usize> {
        let text = &self.text[node.range()];
        (!text.ends_with("/>")).then(|| Some(node.range().start + text.rfind("</")?))?
    }
}
