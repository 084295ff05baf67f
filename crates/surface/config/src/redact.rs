//! Masks credentials in values and in the messages that quote them.

/// Stands for a secret in output.
pub(crate) const MASK: &str = "***";

const QUOTES: [char; 3] = ['\'', '"', '`'];

/// Masks the user information and the query of a URL. In a list of URLs it masks too much rather than too little,
/// because a password may contain any separator.
pub(crate) fn credentials(text: &str) -> String {
    let (scheme, rest) = text.split_at(text.find("://").map_or(0, |at| at + "://".len()));
    let is_url = !scheme.is_empty();
    let scheme = if scheme.contains(['@', '?']) { MASK } else { scheme };
    let query = rest.find('?').filter(|_| is_url).unwrap_or(rest.len());
    let user = text.rfind('@').filter(|at| is_url || text[..*at].contains(':'));
    let host = user.map_or(0, |at| at.saturating_sub(text.len() - rest.len()));
    let user = if host > 0 { MASK } else { "" };
    let tail = if query < rest.len() { "?***" } else { "" };
    format!("{scheme}{user}{}{tail}", rest.get(host..query).unwrap_or_default())
}

/// Masks the quoted parts of a message that come from `secret`.
pub(crate) fn quotations(message: &str, secret: &str) -> String {
    let mask = |piece: &str| match piece.trim_end_matches(QUOTES) {
        "" => piece.to_owned(),
        text if secret.contains(text) => piece.replacen(text, MASK, 1),
        _ => piece.to_owned(),
    };
    message.split_inclusive(QUOTES).map(mask).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_in_urls_are_masked() {
        for (text, masked) in [
            ("https://ada:pw@example.com/a", "https://***@example.com/a"),
            ("s3://key:a/b,c@d@bucket", "s3://***@bucket"),
            ("https://example.com/a?token=pw", "https://example.com/a?***"),
            ("https://ada:p?w@example.com", "https://***?***"),
            ("ada:pw@example.com:1", "***@example.com:1"),
            ("ada:pw@a,https://b", "***b"),
            ("/home/ada@example.com/what?", "/home/ada@example.com/what?"),
            ("0=a:1,1=b:1", "0=a:1,1=b:1"),
        ] {
            assert_eq!(credentials(text), masked);
        }
    }

    #[test]
    fn quoted_fragments_of_a_secret_are_masked() {
        let masked = quotations("url: 'http://ada:p'w' is invalid", "http://ada:p'w,x@host");
        assert_eq!(masked, "url: '***'***' is invalid");
    }
}
