//! Converts BPMN, DMN and form files of Camunda 7 and its forks, such as Operaton (ADR 80).
//!
//! It edits the text of a file (`editor`), so everything that it does not convert stays byte for byte. `bpmn`, `dmn` and
//! `form` have the rules, and `workers` lists the job types of a result.
//!
//! This crate never guesses: what has no exact counterpart gets a `skep.todo` property, or stays in a form that a
//! deployment rejects. It does no IO.
#![forbid(unsafe_code)]

mod bpmn;
mod dmn;
mod editor;
mod form;
mod workers;
mod xml;

use std::collections::BTreeMap;
use std::path::PathBuf;

use self::editor::Editor;
pub use self::workers::Worker;

/// A model file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// Its path, relative to the folder of the models.
    pub path: PathBuf,
    /// Its bytes.
    pub content: Vec<u8>,
}

/// The result for a folder.
#[derive(Debug, Default)]
pub struct Conversion {
    /// Every given file, and the forms that were generated. A file that is not of Camunda 7, or is invalid, is unchanged.
    pub files: Vec<File>,
    /// The jobs of the converted processes.
    pub workers: Vec<Worker>,
    /// The settings that have no effect in Skep and were removed, each with its count.
    pub removed: BTreeMap<String, usize>,
}

/// What a process needs to know about the other files. `None` stands for definitions that disagree.
#[derive(Default)]
struct Catalog {
    decisions: BTreeMap<String, Option<dmn::Shape>>,
    /// The id of each form, by its file name.
    forms: BTreeMap<String, Option<String>>,
}

fn register<T: PartialEq>(all: &mut BTreeMap<String, Option<T>>, key: String, value: T) {
    match all.get_mut(&key) {
        Some(known) => _ = known.take_if(|known| *known != value),
        None => _ = all.insert(key, Some(value)),
    }
}

/// Converts the files of one application together.
#[must_use]
pub fn convert(files: &[File]) -> Conversion {
    let (mut catalog, mut conversion) = (Catalog::default(), Conversion::default());
    // Processes come last, because they refer to the others.
    let (processes, others): (Vec<_>, Vec<_>) = files.iter().partition(|it| has_ending(it, "bpmn"));
    for file in others.into_iter().chain(processes) {
        let converted = match has_ending(file, "form") {
            true => form::convert(file, &mut catalog),
            false => convert_xml(file, &mut catalog, &mut conversion),
        };
        let content = converted.map_or_else(|| file.content.clone(), String::into_bytes);
        conversion.files.push(File { path: file.path.clone(), content });
    }
    conversion.files.sort_by(|one, other| one.path.cmp(&other.path));
    conversion
}

fn has_ending(file: &File, ending: &str) -> bool {
    file.path.extension().is_some_and(|it| it.eq_ignore_ascii_case(ending))
}

fn convert_xml(file: &File, catalog: &mut Catalog, conversion: &mut Conversion) -> Option<String> {
    let text = skep_text::xml(&file.content).ok()?;
    let document = xml::read(&text)?;
    let root = document.root_element();
    let is_process = root.has_tag_name((xml::BPMN, "definitions"));
    if !is_process {
        root.tag_name().namespace().filter(|it| it.contains("/spec/DMN/"))?;
        dmn::shapes(root).for_each(|(id, it)| register(&mut catalog.decisions, id.to_owned(), it));
    }
    if xml::is_camunda_8(root) {
        return None;
    }
    let mut editor = Editor::new(&text, root);
    if is_process {
        conversion.files.extend(bpmn::convert(&mut editor, catalog, &file.path));
    } else {
        dmn::convert(&mut editor);
    }
    let converted = editor.finish(&mut conversion.removed);
    conversion.workers.extend(workers::of(&file.path, &converted));
    Some(converted)
}
