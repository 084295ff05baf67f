//! [`Rights`] as a field of a query. They are encoded only if the query goes to another node.

use bytes::{Buf, BufMut};
use prost::encoding::{DecodeContext, WireType};
use prost::{DecodeError, Message};

use super::{Ids, Permission, ResourceType, Rights};

impl Rights {
    /// Whether the caller has these permissions on every resource of every tenant, so that no row needs a check.
    ///
    /// Task properties are ignored: they only add to a permission on processes.
    #[must_use]
    pub fn covers_all(&self, permissions: &[Permission]) -> bool {
        let mut needed = permissions.iter().filter(|it| it.0 != ResourceType::UserTask);
        self.tenants == Ids::All && needed.all(|it| *self.ids(*it) == Ids::All)
    }
}

/// A `BytesValue` of [`Rights::to_bytes`]. Damaged bytes grant nothing.
impl Message for Rights {
    fn encode_raw(&self, buffer: &mut impl BufMut) {
        self.to_bytes().encode_raw(buffer);
    }

    fn merge_field(
        &mut self,
        tag: u32,
        wire_type: WireType,
        buffer: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        let mut bytes = Vec::<u8>::new();
        bytes.merge_field(tag, wire_type, buffer, context)?;
        *self = Self::from_bytes(&bytes).unwrap_or_default();
        Ok(())
    }

    fn encoded_len(&self) -> usize {
        self.to_bytes().encoded_len()
    }

    fn clear(&mut self) {
        *self = Self::default();
    }
}
