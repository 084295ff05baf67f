use super::*;

/// Files of some other kind.
const KIND: FileKind = FileKind {
    construct: |node| format!("my:{}", node.tag_name().name()),
    names: &["title", "name"],
    instead_of_nesting: "links",
    order: |(one, _), (other, _)| one.cmp(other),
};

fn reason(text: &str) -> String {
    read(text, &KIND).unwrap_err().to_string()
}

#[test]
fn violations_are_told_in_the_words_of_the_kind() {
    let text =
        "<a>\n<b id='one' name='One'>\n<c/></b><b id='two' title='A\ntitle' name='Two'/></a>";
    let document = read(text, &KIND).unwrap();
    let mut report = Report::new(text, &KIND, Purpose::Deploy);
    let last =
        |name: &'static str| document.descendants().rfind(|node| node.has_tag_name(name)).unwrap();
    report.refuse(last("b"), "is last");
    for _ in 0..2 {
        report.refuse(last("c"), "is inside");
    }
    assert_eq!(
        report.finish().unwrap_err().to_string(),
        "ERROR: element `one` \"One\" (line 3, my:c): is inside\n\
         ERROR: element `two` \"A title\" (line 3, my:b): is last"
    );
}

#[test]
fn what_is_deployed_is_warned_of() {
    let text = "<a id='it'/>";
    let document = read(text, &KIND).unwrap();
    let mut report = Report::new(text, &KIND, Purpose::Run);
    report.refuse_deployment(document.root_element(), "is new");
    let warnings = report.take_warnings();
    assert_eq!(warnings[0].told(), "element `it` (line 1, my:a): is new");
    assert_eq!(report.finish(), Ok(()));
}

#[test]
fn more_violations_than_anybody_reads_are_counted() {
    let text = format!("<a>{}</a>", "<b/>".repeat(limits::VIOLATIONS_MAX + 2));
    let document = read(&text, &KIND).unwrap();
    let mut report = Report::new(&text, &KIND, Purpose::Deploy);
    for node in document.root_element().children() {
        report.refuse(node, "is not wanted");
    }
    let violations = report.finish().unwrap_err().violations;
    assert_eq!(violations.len(), limits::VIOLATIONS_MAX + 1);
    assert_eq!(violations.last().unwrap().reason, "2 more violations are not shown");
}

#[test]
fn trees_have_limits() {
    let depth = limits::XML_DEPTH_MAX as usize;
    assert!(read(&["<a>".repeat(depth), "</a>".repeat(depth)].concat(), &KIND).is_ok());
    assert_eq!(
        reason(&"<a>".repeat(depth + 1)),
        "ERROR: file (line 1): XML elements are nested more than 128 deep; use links instead of nesting"
    );
    assert!(reason("<!DOCTYPE a><a/>").ends_with("remove the DOCTYPE"));
    assert!(reason("<a><b>").contains("it ends unexpectedly"));
}

#[test]
fn the_search_reports_each_back_edge_and_finishes_successors_first() {
    let edges: [&[usize]; 5] = [&[1, 3], &[2], &[1, 3], &[], &[4, 0]];
    let mut cycles = Vec::new();
    let postorder =
        depth_first(5, |node| edges[node].iter().copied(), |it| cycles.push(it.to_vec()));
    assert_eq!(cycles, [vec![1, 2], vec![4]]);
    assert_eq!(postorder, [3, 2, 1, 0, 4]);
}
