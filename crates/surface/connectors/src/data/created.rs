//! The function `createDocument` of result and error expressions.
//!
//! FEEL does no IO, so such an expression is evaluated twice, with the same time and random seed. The first evaluation
//! collects the files. Once they are stored, the second gets their references.

use std::sync::Arc;

use base64::Engine as _;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use parking_lot::Mutex;
use serde_json::Value;
use skep_env::{OsRandom, Random};
use skep_feel::{
    Environment, EvaluationError, Function, NativeFunction, Session, Value as FeelValue,
};

use super::feel::{self, Scope};
use super::file::File;
use crate::limits::{BODY_BYTES_MAX, CREATED_DOCUMENTS_MAX};

pub(crate) const FUNCTION: &str = "createDocument";

const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// The documents that the expressions of one job or event create.
#[derive(Clone)]
pub(crate) struct Created {
    parameters: [Arc<str>; 1],
    environment: Environment,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    /// In the order of the calls.
    files: Vec<File>,
    /// Of the same files, once they are stored.
    references: Option<Vec<Value>>,
    /// The calls of the second evaluation so far.
    repeated: usize,
    /// The first failure. Nothing is stored after one, and every later call has it too.
    error: Option<String>,
}

impl Default for Created {
    fn default() -> Self {
        Self {
            parameters: ["value".into()],
            environment: feel::environment(),
            state: Arc::default(),
        }
    }
}

impl Created {
    /// Adds the function to the scope of an expression.
    pub(crate) fn bind(&self, scope: Scope) -> Scope {
        let function = FeelValue::Function(Function::native(self.clone()));
        scope.with(FUNCTION, function).at(self.environment.clone())
    }

    /// The files of the first evaluation. Those without a name get a UUID.
    pub(crate) fn files(&self) -> Vec<File> {
        let named = |file: &File| match &*file.name {
            "" => File { name: random_name(), ..file.clone() },
            _ => file.clone(),
        };
        self.state.lock().files.iter().map(named).collect()
    }

    /// Starts the second evaluation.
    pub(crate) fn set_references(&self, references: Vec<Value>) {
        self.state.lock().references = Some(references);
    }

    /// Those of the stored documents.
    pub(crate) fn references(&self) -> Vec<Value> {
        self.state.lock().references.clone().unwrap_or_default()
    }

    /// The stored documents whose id a JSON text does not have.
    pub(crate) fn unreferenced(&self, json: &str) -> Vec<Value> {
        let is_absent = |it: &Value| it["documentId"].as_str().is_some_and(|id| !json.contains(id));
        self.references().into_iter().filter(is_absent).collect()
    }
}

impl State {
    fn reference(&mut self, file: File) -> Result<Value, String> {
        let Self { files, references, repeated, .. } = self;
        if let Some(references) = references {
            let stored = references.get(*repeated).filter(|_| files.get(*repeated) == Some(&file));
            *repeated += 1;
            let error = "cannot depend on the reference of another new document";
            return stored.cloned().ok_or_else(|| error.to_owned());
        }
        let bytes: usize = files.iter().chain([&file]).map(|it| it.content.len()).sum();
        if files.len() == CREATED_DOCUMENTS_MAX || bytes > BODY_BYTES_MAX {
            return Err(format!(
                "creates at most {CREATED_DOCUMENTS_MAX} documents with {BODY_BYTES_MAX} bytes in all; select fewer"
            ));
        }
        let preview = file.preview();
        files.push(file);
        Ok(preview)
    }
}

impl NativeFunction for Created {
    fn parameters(&self) -> &[Arc<str>] {
        &self.parameters
    }

    fn call(
        &self,
        arguments: &[FeelValue],
        _: &mut Session<'_>,
    ) -> Result<FeelValue, EvaluationError> {
        let mut state = self.state.lock();
        let reference = match state.error.clone() {
            Some(error) => Err(error),
            None => file_of(arguments.first().unwrap_or(&FeelValue::Null))
                .and_then(|it| state.reference(it)),
        };
        if let Err(error) = &reference {
            state.error = Some(error.clone());
            state.files.clear();
        }
        reference
            .map(|it| feel::from_json(&it))
            .map_err(|cause| EvaluationError::FunctionFailed(format!("{FUNCTION} {cause}")))
    }
}

fn random_name() -> String {
    let random = u128::from(OsRandom.next_u64()) << 64 | u128::from(OsRandom.next_u64());
    uuid::Builder::from_random_bytes(random.to_le_bytes()).into_uuid().to_string()
}

/// From base64, or from a context with it. The name may be empty.
fn file_of(value: &FeelValue) -> Result<File, String> {
    let text = |names: &[&str]| {
        let found =
            names.iter().find_map(|it| value.as_context()?.get(it).filter(|it| !it.is_null()));
        match found {
            None => Ok(None),
            Some(FeelValue::String(text)) => Ok(Some(text)),
            Some(other) => Err(format!("needs text as {}, not a {}", names[0], other.type_name())),
        }
    };
    let content = text(&["content", "data"])?;
    let encoded = value.as_str().or(content.as_deref()).ok_or(
        "needs base64 text, or a context that has it as content or data; check the path to it",
    )?;
    // Mail wraps its lines, and some APIs use the URL-safe alphabet.
    let encoded = encoded.bytes().filter(|it| !it.is_ascii_whitespace()).map(|it| match it {
        b'-' => b'+',
        b'_' => b'/',
        other => other,
    });
    let content = BASE64
        .decode(encoded.collect::<Vec<_>>())
        .map_err(|_| "needs content in base64; encode text with the function `to base64`")?;
    let name = text(&["name", "fileName"])?.unwrap_or_default();
    let given = text(&["contentType"])?.filter(|it| !it.is_empty());
    let media_type = given.as_deref().or(mime_guess::from_path(&*name).first_raw());
    let file = File::new("", media_type.unwrap_or_default(), content.into());
    Ok(File { name: name.replace(['/', '\\'], "_"), ..file })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::data::feel::Feel;

    fn evaluate(text: &str, created: &Created) -> Result<Value, String> {
        Feel::parse("it", text).unwrap().unwrap().evaluate(&created.bind(Scope::default()))
    }

    fn references(count: usize) -> Vec<Value> {
        (0..count).map(|it| json!({"documentId": format!("id-{it}")})).collect()
    }

    #[test]
    fn a_file_has_a_name_and_a_type() {
        let created = Created::default();
        let values = r#"["aGk=", {data: "aG\nk", fileName: "a/b.PDF"}, {content: "-_8", name: "c.txt", contentType: "x/y"}]"#;
        evaluate(&format!("for it in {values} return createDocument(it)"), &created).unwrap();
        let files = created.files();
        let found: Vec<_> = files.iter().map(|it| (&*it.media_type, &*it.content)).collect();
        let expected: [(&str, &[u8]); 3] =
            [("application/octet-stream", b"hi"), ("application/pdf", b"hi"), ("x/y", b"\xfb\xff")];
        assert_eq!(found, expected);
        assert_eq!((files[0].name.len(), &*files[1].name), (36, "a_b.PDF"));
    }

    #[test]
    fn the_second_evaluation_gets_the_references() {
        let text =
            r#"{a: createDocument({data: "", name: uuid()}), b: createDocument("").documentId}.b"#;
        let created = Created::default();
        evaluate(text, &created).unwrap();
        created.set_references(references(created.files().len()));
        assert_eq!(evaluate(text, &created), Ok(json!("id-1")));
        assert_eq!(created.unreferenced("id-1"), references(1));
    }

    #[test]
    fn a_document_cannot_depend_on_another() {
        let text = r#"createDocument({data: "", name: createDocument("").documentId})"#;
        let created = Created::default();
        evaluate(text, &created).unwrap();
        created.set_references(references(2));
        assert!(evaluate(text, &created).unwrap_err().contains("cannot depend"));
    }

    #[test]
    fn a_wrong_argument_is_an_error_and_not_null() {
        for (text, part) in [
            ("createDocument(missing)", "check the path"),
            (r#"createDocument({name: "a"})"#, "check the path"),
            (r#"createDocument("no base64!")"#, "in base64"),
            (r#"createDocument({data: "", name: 1})"#, "text as name"),
            (r#"for i in 1..101 return createDocument("")"#, "at most 100"),
        ] {
            let created = Created::default();
            let error = evaluate(text, &created).unwrap_err();
            assert!(created.files().is_empty());
            created.set_references(Vec::new());
            assert_eq!(evaluate(text, &created), Err(error.clone()));
            assert!(error.contains(part), "{text}: {error}");
        }
    }
}
