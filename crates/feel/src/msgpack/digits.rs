//! Numbers that are no integers of 64 bits are kept as doubles. An amount or an account must not come back with
//! other last digits than it was sent with.

/// Digits by which every double can be told from its neighbours: programs that write doubles write no more.
const DOUBLE_DIGITS: usize = 17;

/// Digits of the longest double.
const DOUBLE_DIGITS_MAX: usize = 767;

/// The magnitude from which a double does not have every integer: 2^53.
const WHOLE_DIGITS_LOST_FROM: f64 = 9_007_199_254_740_992.0;

/// Whether a JSON number changes its whole digits when it is stored as `double`, the value that it parses to. A
/// fraction may be rounded, as that of a division has to be, but whole digits may be an id.
#[must_use]
pub fn loses_digits(number: &str, double: f64) -> bool {
    double.abs() >= WHOLE_DIGITS_LOST_FROM && !are_kept(number, double)
}

/// Whether a double has all digits of the JSON number that it was read from. Up to 17 are taken for those of a
/// double.
fn are_kept(number: &str, double: f64) -> bool {
    if number.len() <= DOUBLE_DIGITS {
        return true;
    }
    let digits = digits_of(number);
    let digits = digits.trim_matches('0');
    digits.len() <= DOUBLE_DIGITS
        || (digits.len() <= DOUBLE_DIGITS_MAX
            && digits_of(&format!("{double:.*e}", digits.len() - 1)) == digits)
}

/// The digits of a number before its exponent.
fn digits_of(number: &str) -> String {
    let end = number.find(['e', 'E']).unwrap_or(number.len());
    number.chars().take(end).filter(char::is_ascii_digit).collect()
}
