//! The resource names of files: their file names, as in a deployment of each alone.

use std::collections::BTreeMap;
use std::path::Path;

use super::folder::Found;
use crate::failure::Failure;

/// A unique name for each file. Files with the same name get their path in the folder, or else their whole path.
pub(super) fn unique(files: &[Found]) -> Result<Vec<String>, Failure> {
    let mut names = files.iter().map(|it| plain(&it.path)).collect::<Result<Vec<_>, _>>()?;
    for longer in [in_folder, whole] {
        let mut counts: BTreeMap<String, u32> = BTreeMap::new();
        names.iter().for_each(|name| *counts.entry(name.clone()).or_default() += 1);
        for (name, file) in names.iter_mut().zip(files) {
            if counts.get(name).is_some_and(|count| *count > 1) {
                *name = longer(file);
            }
        }
    }
    Ok(names)
}

/// The last part of a path.
pub(crate) fn plain(path: &Path) -> Result<String, Failure> {
    let name = path.file_name().and_then(|name| name.to_str());
    name.map(str::to_owned)
        .ok_or_else(|| Failure::file("use", path, "its file name is missing or not UTF-8"))
}

fn in_folder(file: &Found) -> String {
    let inside = file.folder.as_ref().and_then(|folder| file.path.strip_prefix(folder).ok());
    inside.unwrap_or(&file.path).to_string_lossy().replace('\\', "/")
}

fn whole(file: &Found) -> String {
    file.path.to_string_lossy().replace('\\', "/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_that_several_have_get_longer() {
        let file = |folder: &str, path: &str| Found {
            path: Path::new(folder).join(path),
            folder: Some(folder.into()),
        };
        let files = [
            file("m", "order.bpmn"),
            file("m", "pay/main.bpmn"),
            file("m", "ship/main.bpmn"),
            file("n", "ship/main.bpmn"),
        ];
        let names = unique(&files).expect("names");
        assert_eq!(names, ["order.bpmn", "pay/main.bpmn", "m/ship/main.bpmn", "n/ship/main.bpmn"]);
    }
}
