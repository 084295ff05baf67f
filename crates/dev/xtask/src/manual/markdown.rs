//! Links and heading anchors of a Markdown page.

use std::collections::BTreeSet;
use std::ops::Range;

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};

/// A link or an image whose destination is in the repository.
pub(crate) struct Link {
    /// The destination as written.
    pub(crate) destination: String,
    /// The bytes of the whole link in its page.
    pub(crate) span: Range<usize>,
}

impl Link {
    /// The destination's path below the root, or `None` if it leaves the repository.
    pub(crate) fn target(&self, page: &str) -> Option<String> {
        let path = self.destination.split('#').next().unwrap_or_default();
        if path.is_empty() {
            return Some(page.to_owned());
        }
        let mut parts: Vec<&str> = page.split('/').collect();
        parts.pop();
        for part in path.trim_end_matches('/').split('/') {
            match part {
                "" => return None,
                "." => {}
                ".." => {
                    parts.pop()?;
                }
                name => parts.push(name),
            }
        }
        Some(parts.join("/"))
    }

    pub(crate) fn anchor(&self) -> Option<&str> {
        self.destination.split_once('#').map(|(_, anchor)| anchor)
    }
}

fn parser(text: &str) -> Parser<'_> {
    Parser::new_ext(text, Options::ENABLE_TABLES)
}

/// The page's links and images, without those to external addresses.
pub(crate) fn links(text: &str) -> Vec<Link> {
    let link = |(event, span)| match event {
        Event::Start(
            Tag::Link { link_type, dest_url, .. } | Tag::Image { link_type, dest_url, .. },
        ) if link_type != LinkType::Email && !dest_url.contains(':') => {
            Some(Link { destination: dest_url.into_string(), span })
        }
        _ => None,
    };
    parser(text).into_offset_iter().filter_map(link).collect()
}

/// The anchors of the page's headings. A repeated heading gets `-1`, `-2` and so on.
pub(crate) fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut heading = String::new();
    for event in parser(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(part) | Event::Code(part) => heading.push_str(&part),
            Event::End(TagEnd::Heading(_)) => {
                let first = slug(&heading);
                let (mut anchor, mut repeats) = (first.clone(), 0);
                while !anchors.insert(anchor) {
                    repeats += 1;
                    anchor = format!("{first}-{repeats}");
                }
            }
            _ => {}
        }
    }
    anchors
}

/// The anchor that GitHub and mdBook derive from a heading.
pub(crate) fn slug(heading: &str) -> String {
    let is_kept = |letter: &char| letter.is_alphanumeric() || matches!(letter, '-' | '_');
    heading.to_lowercase().replace(' ', "-").chars().filter(is_kept).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headings_become_anchors() {
        let text = "# A node's `cluster.json`\n## Limits\n```sh\n# comment\n```\n## Limits\n";
        assert_eq!(Vec::from_iter(anchors(text)), ["a-nodes-clusterjson", "limits", "limits-1"]);
    }

    #[test]
    fn targets_are_relative_to_the_page() {
        let text =
            "[a](../b.md#c) ![d](e/) [f](#g) [h](../../../i) [j](/k) [l](https://m) `[n](o)`";
        let targets: Vec<_> = links(text).iter().map(|it| it.target("x/y/page.md")).collect();
        let targets: Vec<_> = targets.iter().map(Option::as_deref).collect();
        assert_eq!(targets, [Some("x/b.md"), Some("x/y/e"), Some("x/y/page.md"), None, None]);
    }
}
