//! Self-contained reports of a journal.

mod causes;
mod html;
mod junit;
mod markdown;
mod rows;
mod timeline;

pub use causes::causes;
pub use html::html;
pub use junit::junit;
pub use markdown::markdown;

pub use skep_text::markup::escaped;

#[cfg(test)]
mod tests;
