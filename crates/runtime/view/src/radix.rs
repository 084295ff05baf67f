//! A stable LSD radix sort. For the thousands of rows of a batch, comparisons take several times the instructions.

/// The bits of a key that one pass covers.
const DIGIT_BITS: usize = 11;

const DIGITS: usize = 1 << DIGIT_BITS;

/// Like [`slice::sort_by_key`]. It takes a pass for each digit in which the keys differ.
pub(crate) fn sort_by_key<T: Copy>(items: &mut Vec<T>, key: impl Fn(&T) -> u64) {
    let Some(first) = items.first().filter(|_| items.len() >= DIGITS / 4).map(&key) else {
        return items.sort_by_key(key);
    };
    let differing = items.iter().fold(0, |bits, it| bits | (key(it) ^ first));
    let mut other = items.clone();
    for shift in (0..u64::BITS - differing.leading_zeros()).step_by(DIGIT_BITS) {
        let digit = |item: &T| (key(item) >> shift) as usize % DIGITS;
        let (mut next, mut start) = ([0; DIGITS], 0);
        items.iter().for_each(|item| next[digit(item)] += 1);
        for count in &mut next {
            start += std::mem::replace(count, start);
        }
        for item in items.iter() {
            other[next[digit(item)]] = *item;
            next[digit(item)] += 1;
        }
        std::mem::swap(items, &mut other);
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    #[test]
    fn it_sorts_like_the_standard_library() {
        let mut random = SmallRng::seed_from_u64(1);
        for (count, bits) in [(0, 1), (9, 8), (3_000, 0), (3_000, 11), (3_000, 12), (3_000, 64)] {
            let mut key = || (1 << 51) ^ random.random::<u64>().unbounded_shr(64 - bits);
            let mut items: Vec<(u64, usize)> = (0..count).map(|index| (key(), index)).collect();
            let mut expected = items.clone();
            expected.sort_unstable();
            super::sort_by_key(&mut items, |(key, _)| *key);
            assert_eq!(items, expected, "{count} keys of {bits} bits");
        }
    }
}
