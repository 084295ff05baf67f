//! The size estimate and the feature gate that `records!` derives from the options of a record's fields.

use bytes::Bytes;
use prost::Message;

use crate::{Feature, Header, IdentityValue};

/// The defaults are for a record whose fields have no such option.
pub(crate) trait Derived: Message {
    /// The size of the fields that are `counted`.
    fn counted_bytes(&self) -> usize {
        self.encoded_len()
    }

    /// The feature that a field `requires` when it is set; of several, that of the highest level.
    fn requested_feature(&self) -> Option<Feature> {
        None
    }
}

impl<const TYPE: i32> Derived for IdentityValue<TYPE> {}

/// The bytes of a field's content, without the overhead of an encoding or a container.
pub(crate) trait ContentBytes {
    fn content_bytes(&self) -> usize;
}

impl ContentBytes for String {
    fn content_bytes(&self) -> usize {
        self.len()
    }
}

impl ContentBytes for Bytes {
    fn content_bytes(&self) -> usize {
        self.len()
    }
}

impl ContentBytes for Header {
    fn content_bytes(&self) -> usize {
        self.key.len() + self.value.len()
    }
}

impl<T: ContentBytes> ContentBytes for Vec<T> {
    fn content_bytes(&self) -> usize {
        self.iter().map(T::content_bytes).sum()
    }
}

impl<T: Message> ContentBytes for Option<T> {
    fn content_bytes(&self) -> usize {
        self.as_ref().map_or(0, T::encoded_len)
    }
}
