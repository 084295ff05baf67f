//! From text to an XML tree.

use roxmltree::{Document, Error, ParsingOptions};

use crate::limits::{FILE_BYTES_MAX, XML_NODES_MAX};
use crate::report::FileKind;
use crate::scan::Scan;
use crate::violation::Violations;

/// Builds the tree. Document type definitions are refused, and so is what goes beyond the limits.
///
/// # Errors
/// The first reason why there is no tree.
pub fn read<'a>(text: &'a str, kind: &FileKind) -> Result<Document<'a>, Violations> {
    if text.len() > FILE_BYTES_MAX {
        let bytes = text.len();
        let reason =
            format!("the file has {bytes} bytes, at most {FILE_BYTES_MAX} are allowed; split it");
        return Err(Violations::of_file(0, reason));
    }
    Scan::new(text, kind).run()?;
    // Patch releases of roxmltree add fields.
    let options =
        ParsingOptions { allow_dtd: false, nodes_limit: XML_NODES_MAX, ..Default::default() };
    Document::parse_with_options(text, options).map_err(|error| {
        let line = error.pos().row;
        let reason = match error {
            Error::DtdDetected => {
                "document type definitions are not allowed; remove the DOCTYPE".to_owned()
            }
            Error::NodesLimitReached => {
                format!("the file has more than {XML_NODES_MAX} XML nodes; split it")
            }
            Error::UnclosedRootNode | Error::UnexpectedEndOfStream => {
                "the file is not well-formed XML: it ends unexpectedly and may be truncated; export or download it again".to_owned()
            }
            other => format!("the file is not well-formed XML: {other}"),
        };
        Violations::of_file(line, reason)
    })
}
