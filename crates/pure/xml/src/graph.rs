//! Depth-first search over the references between the elements of a model.

#[derive(Clone, Copy)]
enum Mark {
    New,
    OnPath,
    Done,
}

/// Visits the nodes `0..count`, and returns them in postorder. For each back edge, `on_cycle` gets the path from the
/// edge's target to its source. The search does not recurse, because a model may be a chain of any length.
pub fn depth_first<I: Iterator<Item = usize>>(
    count: usize,
    successors: impl Fn(usize) -> I,
    mut on_cycle: impl FnMut(&[usize]),
) -> Vec<usize> {
    let (mut marks, mut roots) = (vec![Mark::New; count], 0..count);
    let (mut path, mut postorder) = (Vec::new(), Vec::with_capacity(count));
    // The unvisited successors of each node of the path.
    let mut pending: Vec<I> = Vec::new();
    loop {
        let Some(node) = pending.last_mut().map_or_else(|| roots.next(), I::next) else {
            let Some(done) = path.pop() else { return postorder };
            if let Some(mark) = marks.get_mut::<usize>(done) {
                *mark = Mark::Done;
            }
            pending.pop();
            postorder.push(done);
            continue;
        };
        match marks.get_mut(node) {
            Some(mark @ Mark::New) => {
                *mark = Mark::OnPath;
                path.push(node);
                pending.push(successors(node));
            }
            Some(Mark::OnPath) => {
                let start = path.iter().position(|it| *it == node).unwrap_or(0);
                on_cycle(path.split_at(start).1);
            }
            Some(Mark::Done) | None => {}
        }
    }
}
