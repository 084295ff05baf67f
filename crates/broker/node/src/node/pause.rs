//! An operator's pause of this broker's processing or exporting.
//!
//! Each pause is a marker file in the data folder, so it survives a restart, and a resume needs no free space.

use std::io;

use skep_broker_api::{BrokerError, Refusal};
use skep_data_folder::DataFolder;
use skep_env::{blocking, read_file, replace_file};

use crate::node::NodeState;

/// What can be paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    Processing,
    Exporting,
}

impl Activity {
    pub(super) const ALL: [Self; 2] = [Self::Processing, Self::Exporting];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Processing => "processing",
            Self::Exporting => "exporting",
        }
    }

    fn marker(self) -> String {
        format!("{}.paused", self.name())
    }

    fn remedy(self) -> &'static str {
        match self {
            Self::Processing => "resume it with POST /actuator/partitions/resumeProcessing",
            Self::Exporting => "resume it with POST /actuator/partitions/resumeExporting",
        }
    }

    fn store(self, data: &DataFolder, is_paused: bool) -> io::Result<()> {
        if is_paused {
            return replace_file(&*data.disk, &data.folder, &self.marker(), &[]);
        }
        match data.disk.remove(&data.folder.join(self.marker())) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => data.disk.sync_dir(&data.folder),
        }
    }
}

impl NodeState {
    /// Applies the stored pauses. Call it before the first replica starts.
    pub(super) fn restore_pauses(&self, data: &DataFolder) -> Result<(), BrokerError> {
        for activity in Activity::ALL {
            let path = data.folder.join(activity.marker());
            let marker = read_file(&*data.disk, &path).map_err(|error| {
                let path = path.display();
                BrokerError::internal(format!("cannot read {path}: {error}; check the disk"))
            })?;
            if marker.is_some() {
                self.apply_pause(activity, true);
            }
        }
        Ok(())
    }

    /// Stores a pause or its end durably, then applies it. A standalone gateway has nothing to pause.
    pub(super) fn set_paused(&self, activity: Activity, is_paused: bool) -> Result<(), Refusal> {
        if self.layout.node_id.is_none() {
            return Ok(());
        }
        // The lock keeps concurrent requests in the same order on disk and in memory.
        let parts = self.parts()?;
        let data = &parts.data;
        blocking(|| activity.store(data, is_paused)).map_err(|error| {
            Refusal::unavailable(format!(
                "{} was not {}: cannot {} {}: {error}; check the disk, and repeat the request",
                activity.name(),
                if is_paused { "paused" } else { "resumed" },
                if is_paused { "write" } else { "delete" },
                data.folder.join(activity.marker()).display(),
            ))
        })?;
        self.apply_pause(activity, is_paused);
        Ok(())
    }

    pub(super) fn is_paused(&self, activity: Activity) -> bool {
        match activity {
            Activity::Processing => self.registry.is_paused(),
            Activity::Exporting => self.exporting.borrow().is_paused,
        }
    }

    fn apply_pause(&self, activity: Activity, is_paused: bool) {
        if self.is_paused(activity) == is_paused {
            return;
        }
        match activity {
            Activity::Processing => self.registry.set_paused(is_paused),
            Activity::Exporting => self.exporting.send_modify(|here| here.is_paused = is_paused),
        }
        let (name, remedy) = (activity.name(), activity.remedy());
        if is_paused {
            tracing::warn!("{name} is paused on this broker, also across restarts; {remedy}");
        } else {
            tracing::info!("{name} is resumed on this broker");
        }
    }
}
