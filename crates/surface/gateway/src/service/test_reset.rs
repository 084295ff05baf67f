//! What a purge resets on a test server besides the partitions: identity data, and documents in memory.

use skep_documents::Documents;

use super::Gateway;
use super::identity::IdentitySnapshot;
use crate::error::Result;

/// The state to which a purge returns.
pub(super) struct InitialState {
    identity: IdentitySnapshot,
    /// A store that nothing else uses, and that was empty.
    documents: Option<Documents>,
}

impl Gateway {
    /// From now on a purge returns identity data to its present state, and empties this store.
    ///
    /// # Errors
    /// If the identity data cannot be read.
    pub async fn reset_on_purge(&self, documents: Option<Documents>) -> Result<()> {
        let identity = self.identity_snapshot().await?;
        *self.inner.initial_state.lock().await = Some(InitialState { identity, documents });
        Ok(())
    }

    /// Completes a purge. It has no effect unless [`Gateway::reset_on_purge`] was called. Returns whether identity
    /// data has changed.
    pub(crate) async fn reset_after_purge(&self) -> Result<bool> {
        let mut initial = self.inner.initial_state.lock().await;
        let Some(InitialState { identity, documents }) = &mut *initial else { return Ok(false) };
        if let Some(documents) = documents {
            documents.delete_all()?;
        }
        self.restore_identity(identity).await
    }
}
