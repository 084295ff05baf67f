//! A copy-on-write part of a row.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use bytes::{Buf, BufMut};
use prost::encoding::{DecodeContext, WireType};
use prost::{DecodeError, Message};

/// A copy-on-write message with the encoding of `T`. A command reads and updates the same few rows dozens of times.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shared<T>(Arc<T>);

impl<T: Clone> Shared<T> {
    pub(crate) fn into_owned(self) -> T {
        Arc::unwrap_or_clone(self.0)
    }

    /// Whether it has no clone.
    pub(crate) fn is_unique(&self) -> bool {
        Arc::strong_count(&self.0) == 1
    }
}

impl<T> From<T> for Shared<T> {
    fn from(message: T) -> Self {
        Self(Arc::new(message))
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Clone> DerefMut for Shared<T> {
    fn deref_mut(&mut self) -> &mut T {
        Arc::make_mut(&mut self.0)
    }
}

impl<T: PartialEq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: Message + Clone> Message for Shared<T> {
    fn encode_raw(&self, buffer: &mut impl BufMut) {
        self.0.encode_raw(buffer);
    }

    fn merge_field(
        &mut self,
        tag: u32,
        wire_type: WireType,
        buffer: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        self.deref_mut().merge_field(tag, wire_type, buffer, context)
    }

    fn encoded_len(&self) -> usize {
        self.0.encoded_len()
    }

    fn clear(&mut self) {
        self.deref_mut().clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_leaves_clones_alone_and_is_encoded() {
        let before = Shared::from("a".to_owned());
        assert_eq!(before.encoded_len(), 3);
        let mut after = before.clone();
        after.push('b');
        assert_eq!((before.as_str(), after.encoded_len()), ("a", 4));
        assert_eq!(after.encode_to_vec(), "ab".to_owned().encode_to_vec());
        assert_eq!(Shared::decode(after.encode_to_vec().as_slice()), Ok(after));
    }
}
