//! Values in their shortest form.

/// Appends null.
#[inline]
pub fn write_null(out: &mut Vec<u8>) {
    out.push(0xc0);
}

/// Appends a truth value.
#[inline]
pub fn write_boolean(value: bool, out: &mut Vec<u8>) {
    out.push(if value { 0xc3 } else { 0xc2 });
}

/// Appends a whole number.
pub fn write_integer(value: i64, out: &mut Vec<u8>) {
    if let Ok(value) = u64::try_from(value) {
        write_unsigned(value, out);
    } else if value >= -32 {
        out.push(value as u8);
    } else if let Ok(value) = i8::try_from(value) {
        out.extend_from_slice(&[0xd0, value as u8]);
    } else if let Ok(value) = i16::try_from(value) {
        out.push(0xd1);
        out.extend_from_slice(&value.to_be_bytes());
    } else if let Ok(value) = i32::try_from(value) {
        out.push(0xd2);
        out.extend_from_slice(&value.to_be_bytes());
    } else {
        out.push(0xd3);
        out.extend_from_slice(&value.to_be_bytes());
    }
}

/// Appends a whole number that is not negative.
#[inline]
pub fn write_unsigned(value: u64, out: &mut Vec<u8>) {
    if value < 128 {
        out.push(value as u8);
    } else if let Ok(value) = u8::try_from(value) {
        out.extend_from_slice(&[0xcc, value]);
    } else if let Ok(value) = u16::try_from(value) {
        out.push(0xcd);
        out.extend_from_slice(&value.to_be_bytes());
    } else if let Ok(value) = u32::try_from(value) {
        out.push(0xce);
        out.extend_from_slice(&value.to_be_bytes());
    } else {
        out.push(0xcf);
        out.extend_from_slice(&value.to_be_bytes());
    }
}

/// Appends a number as a double.
pub fn write_float(value: f64, out: &mut Vec<u8>) {
    out.push(0xcb);
    out.extend_from_slice(&value.to_be_bytes());
}

/// Appends a text.
#[inline]
pub fn write_text(text: &str, out: &mut Vec<u8>) {
    write_text_length(text.len(), out);
    out.extend_from_slice(text.as_bytes());
}

/// Appends the head of a text of so many bytes, which follow.
#[inline]
pub fn write_text_length(length: usize, out: &mut Vec<u8>) {
    if length < 32 {
        out.push(0xa0 | length as u8);
    } else if let Ok(length) = u8::try_from(length) {
        out.extend_from_slice(&[0xd9, length]);
    } else {
        write_wide(length, 0xda, out);
    }
}

/// Appends the head of an array with so many elements, which follow.
pub fn write_array(count: usize, out: &mut Vec<u8>) {
    write_count(count, 0x90, 0xdc, out);
}

/// Appends the head of a map with so many entries, which follow: a key, a value and so on.
pub fn write_map(count: usize, out: &mut Vec<u8>) {
    write_count(count, 0x80, 0xde, out);
}

/// Writes the head of an array whose elements are there already, behind one byte at `at` that was kept
/// free for it. If that is not enough, they move up.
pub fn fill_array(at: usize, count: usize, out: &mut Vec<u8>) {
    fill_count(at, count, 0x90, 0xdc, out);
}

/// As [`fill_array`] for a map.
pub fn fill_map(at: usize, count: usize, out: &mut Vec<u8>) {
    fill_count(at, count, 0x80, 0xde, out);
}

/// A marker with the count in it up to 15, else `wide` and the count.
fn write_count(count: usize, fix: u8, wide: u8, out: &mut Vec<u8>) {
    if count < 16 { out.push(fix | count as u8) } else { write_wide(count, wide, out) }
}

/// `wide` and 16 bits, or the marker behind it and 32.
fn write_wide(length: usize, wide: u8, out: &mut Vec<u8>) {
    if let Ok(length) = u16::try_from(length) {
        out.push(wide);
        out.extend_from_slice(&length.to_be_bytes());
    } else {
        out.push(wide + 1);
        out.extend_from_slice(&u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes());
    }
}

fn fill_count(at: usize, count: usize, fix: u8, wide: u8, out: &mut Vec<u8>) {
    let Some(kept_free) = out.get_mut(at) else { return };
    if count < 16 {
        *kept_free = fix | count as u8;
    } else if let Ok(count) = u16::try_from(count) {
        let [high, low] = count.to_be_bytes();
        out.splice(at..=at, [wide, high, low]);
    } else {
        let [a, b, c, d] = u32::try_from(count).unwrap_or(u32::MAX).to_be_bytes();
        out.splice(at..=at, [wide + 1, a, b, c, d]);
    }
}
