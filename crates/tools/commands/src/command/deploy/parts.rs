//! Packs files into deployments within the size limits. Files that depend on each other stay together.

use crate::limits::{DEPLOYMENT_BYTES_MAX, DEPLOYMENT_FILES_MAX};

/// A file to be deployed.
#[derive(Clone, Debug)]
pub(super) struct Piece {
    /// Its index among all files.
    pub(super) file: usize,
    pub(super) bytes: usize,
    /// Indices of the files that it must be deployed with.
    pub(super) needs: Vec<usize>,
}

/// The files of each deployment.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Parts {
    pub(super) parts: Vec<Vec<usize>>,
    /// Groups of dependent files that exceed the limits, with their size in bytes.
    pub(super) too_large: Vec<(Vec<usize>, usize)>,
}

pub(super) fn parts(pieces: &[Piece]) -> Parts {
    let mut result = Parts::default();
    let (mut part, mut part_bytes) = (Vec::new(), 0);
    for group in groups(pieces) {
        let bytes: usize = group.iter().map(|piece| piece.bytes).sum();
        let files: Vec<usize> = group.iter().map(|piece| piece.file).collect();
        if bytes > DEPLOYMENT_BYTES_MAX || files.len() > DEPLOYMENT_FILES_MAX {
            result.too_large.push((files, bytes));
            continue;
        }
        let is_full = part_bytes + bytes > DEPLOYMENT_BYTES_MAX
            || part.len() + files.len() > DEPLOYMENT_FILES_MAX;
        if is_full {
            result.parts.push(std::mem::take(&mut part));
            part_bytes = 0;
        }
        part.extend(files);
        part_bytes += bytes;
    }
    if !part.is_empty() {
        result.parts.push(part);
    }
    result
}

/// The connected components of the dependency graph, ordered by their first file.
fn groups(pieces: &[Piece]) -> Vec<Vec<&Piece>> {
    let mut groups: Vec<Vec<&Piece>> = Vec::new();
    for piece in pieces {
        let belongs = |group: &Vec<&Piece>| {
            group.iter().any(|it| piece.needs.contains(&it.file) || it.needs.contains(&piece.file))
        };
        // Most files need no other.
        let mut together = vec![piece];
        let mut first = None;
        for (at, group) in groups.iter_mut().enumerate() {
            if belongs(group) {
                first.get_or_insert(at);
                together.append(group);
            }
        }
        match first.and_then(|at| groups.get_mut(at)) {
            Some(group) => *group = together,
            None => groups.push(together),
        }
    }
    groups.retain(|group| !group.is_empty());
    groups.iter_mut().for_each(|group| group.sort_by_key(|piece| piece.file));
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    fn piece(file: usize, bytes: usize, needs: &[usize]) -> Piece {
        Piece { file, bytes, needs: needs.to_vec() }
    }

    #[test]
    fn what_fits_is_one_deployment() {
        let all = parts(&[piece(0, 10, &[]), piece(1, 10, &[0]), piece(4, 10, &[])]);
        assert_eq!(all, Parts { parts: vec![vec![0, 1, 4]], too_large: vec![] });
        assert_eq!(parts(&[]), Parts::default());
    }

    #[test]
    fn what_belongs_together_is_not_parted() {
        let half = DEPLOYMENT_BYTES_MAX / 2;
        // The last joins the first two.
        let pieces =
            [piece(0, 5, &[]), piece(1, half, &[]), piece(2, half, &[]), piece(3, 5, &[0, 2])];
        assert_eq!(parts(&pieces).parts, [vec![0, 2, 3], vec![1]]);
        let pieces = [piece(0, half, &[1]), piece(1, half + 2, &[]), piece(2, 1, &[])];
        let expected = Parts { parts: vec![vec![2]], too_large: vec![(vec![0, 1], 2 * half + 2)] };
        assert_eq!(parts(&pieces), expected);
    }

    #[test]
    fn a_deployment_has_only_so_many_files() {
        let pieces: Vec<Piece> = (0..=DEPLOYMENT_FILES_MAX).map(|at| piece(at, 1, &[])).collect();
        let sizes: Vec<usize> = parts(&pieces).parts.iter().map(Vec::len).collect();
        assert_eq!(sizes, [DEPLOYMENT_FILES_MAX, 1]);
    }
}
