//! Splits the models of a folder into projects: subfolders that define the same ids are deployed apart, and so are the
//! versions of a model that an import takes, such as `order@3.bpmn`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path};

use super::{ModelFile, validate};

/// Checks the files again by project, if there are several. Returns the number of projects.
pub(crate) fn separate(files: &mut Vec<ModelFile>) -> usize {
    let conflicts = files.iter().flat_map(|file| {
        let others = file.trial.conflicts.iter().filter_map(|other| files.get(*other));
        others.map(|other| common_depth(&file.path, &other.path))
    });
    let Some(depth) = conflicts.flatten().min() else { return separate_versions(files) };
    let mut projects: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for file in files.drain(..) {
        let folder: Vec<_> =
            folders(&file.path).take(depth + 1).map(|it| it.as_os_str().to_owned()).collect();
        let entry = (file.resource.content.to_vec(), file.path, file.resource.name);
        projects.entry(folder).or_default().push(entry);
    }
    let mut count = 0;
    for project in projects.into_values() {
        let mut project = validate(project);
        count += separate(&mut project);
        files.append(&mut project);
    }
    files.sort_by(|one, other| one.path.cmp(&other.path));
    count
}

/// Checks each version of a model with the files that conflict with no other. Returns the number of deployments.
fn separate_versions(files: &mut [ModelFile]) -> usize {
    let is_version = |at: usize| {
        let stem = files[at]
            .path
            .file_name()
            .and_then(|it| it.to_str()?.rsplit_once('@')?.1.split_once('.'));
        stem.is_some_and(|it| it.0.parse::<u32>().is_ok())
    };
    let pairs = files
        .iter()
        .enumerate()
        .flat_map(|(at, file)| file.trial.conflicts.iter().map(move |other| [at, *other]));
    let versions: BTreeSet<usize> =
        pairs.filter(|pair| pair.iter().any(|at| is_version(*at))).flatten().collect();
    for version in &versions {
        let members: Vec<usize> =
            (0..files.len()).filter(|at| at == version || !versions.contains(at)).collect();
        let entry = |file: &ModelFile| {
            (file.resource.content.to_vec(), file.path.clone(), file.resource.name.clone())
        };
        let checked = validate(members.iter().map(|at| entry(&files[*at])).collect());
        members.into_iter().zip(checked).for_each(|(at, file)| files[at] = file);
    }
    versions.len().max(1)
}

fn folders(file: &Path) -> impl Iterator<Item = Component<'_>> {
    file.parent().into_iter().flat_map(Path::components)
}

/// How many folders two paths share; `None` if the files are in the same one.
fn common_depth(one: &Path, other: &Path) -> Option<usize> {
    let shared = folders(one).zip(folders(other)).take_while(|(one, other)| one == other).count();
    (one.parent() != other.parent()).then_some(shared)
}
