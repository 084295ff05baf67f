//! Limits on what a model file may contain, each with its unit and reason.

/// Bytes of one file. A deployment has to fit into one record, and records end at 4 MiB.
pub const FILE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Nested XML elements. Reading recurses: a sub-process inside another is one level of XML, a boxed
/// expression inside another two.
pub const XML_DEPTH_MAX: u32 = 128;

/// XML nodes of one file: what fits into a file of the allowed size only if it is made of tiny tags.
pub const XML_NODES_MAX: u32 = 500_000;

/// Attributes of one XML element. The XML reader compares each with all others of the element.
pub const XML_ATTRIBUTES_MAX: u32 = 256;

/// Namespace declarations of one file. The XML reader copies the inherited ones at each.
pub const XML_NAMESPACES_MAX: u32 = 10_000;

/// Characters of the id of a process, an element, a flow, a decision or of definitions: ids are keys of
/// the engine's state.
pub const ID_CHARACTERS_MAX: usize = 255;

/// Violations reported for one file; a person reads them, and they travel in one answer.
pub const VIOLATIONS_MAX: usize = 500;

/// Warnings kept for one process or one file of decisions; a person reads them.
pub const FILE_WARNINGS_MAX: usize = 100;

/// Characters of a value or a text shown in a message.
pub const SHOWN_CHARACTERS_MAX: usize = 80;
