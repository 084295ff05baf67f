//! Secrets: their sources, and the substitution of `{{secrets.NAME}}`.

mod grants;
mod mask;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::LazyLock;

use regex::Regex;

pub(crate) use self::grants::Grants;
pub(crate) use self::mask::Mask;

const DEFAULT_TENANT: &str = "<default>";

/// The secrets of all tenants. `Debug` shows only their names.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secrets {
    /// By tenant and name.
    variables: BTreeMap<(String, String), String>,
    folder: Option<PathBuf>,
}

impl std::fmt::Debug for Secrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.variables.keys()).entries(&self.folder).finish()
    }
}

impl Secrets {
    /// Takes `SECRET_NAME` for the default tenant, and `SECRET_TENANT__NAME` for another. With one underscore, a tenant
    /// could name the secrets of another.
    #[must_use]
    pub fn of_environment(environment: &BTreeMap<String, String>) -> Self {
        let secret = |(variable, value): (&String, &String)| {
            let name = variable.strip_prefix("SECRET_")?;
            let (tenant, name) = name.rsplit_once("__").unwrap_or((DEFAULT_TENANT, name));
            Some(((tenant.to_owned(), name.to_owned()), value.clone()))
        };
        Self { variables: environment.iter().filter_map(secret).collect(), folder: None }
    }

    /// Adds the files `NAME` and `TENANT/NAME` of a folder. They are read at each use, so they can be rotated.
    #[must_use]
    pub fn with_folder(self, folder: Option<PathBuf>) -> Self {
        Self { folder, ..self }
    }

    fn get(&self, tenant: &str, name: &str) -> Result<Option<String>, String> {
        let variable = self.variables.get(&(tenant.to_owned(), name.to_owned()));
        let value = variable.map_or_else(|| self.read(tenant, name), |it| Ok(Some(it.clone())))?;
        // Editors and `echo` add a line break. An empty secret would make a signature worthless.
        Ok(value.map(|it| it.trim_end_matches(['\r', '\n']).to_owned()).filter(|it| !it.is_empty()))
    }

    fn read(&self, tenant: &str, name: &str) -> Result<Option<String>, String> {
        // `..` and Kubernetes' `..data` are valid tenant ids.
        let folder =
            self.folder.as_ref().filter(|_| !tenant.starts_with('.') && !tenant.is_empty());
        let Some(folder) = folder else { return Ok(None) };
        let path = if tenant == DEFAULT_TENANT {
            folder.join(name)
        } else {
            folder.join(tenant).join(name)
        };
        match std::fs::read(path) {
            Ok(bytes) => skep_text::plain(&bytes)
                .map(|it| Some(it.into_owned()))
                .map_err(|_| format!("the secret '{name}' is not text; save it as UTF-8")),
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::IsADirectory
                ) =>
            {
                Ok(None)
            }
            Err(error) => Err(format!("cannot read the secret '{name}': {error}")),
        }
    }
}

/// `{{secrets.NAME}}`, or the deprecated `secrets.NAME`.
struct Placeholder<'a> {
    range: Range<usize>,
    name: &'a str,
    has_braces: bool,
}

fn placeholders(text: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?-u)\{\{\s*secrets\.(\w[\w.-]*)\s*\}\}|\bsecrets\.(\w+(?:-\w+)*)")
            .expect("a valid pattern")
    });
    PATTERN.captures_iter(text).filter_map(|found| {
        let name = found.get(1).or(found.get(2))?.as_str();
        Some(Placeholder { range: found.get(0)?.range(), name, has_braces: found.get(1).is_some() })
    })
}

/// Substitutes the secrets of one tenant, and remembers their values.
pub(crate) struct Substitution<'a> {
    pub(crate) secrets: &'a Secrets,
    pub(crate) tenant: &'a str,
    pub(crate) mask: &'a mut Mask,
}

impl Substitution<'_> {
    /// Replaces the placeholders whose name `is_granted`, in one pass: a value is never searched for placeholders.
    pub(crate) fn apply(
        &mut self,
        text: &str,
        escape: fn(&str) -> String,
        mut is_granted: impl FnMut(&str) -> Result<bool, String>,
    ) -> Result<String, String> {
        let (mut result, mut end) = (String::new(), 0);
        for Placeholder { range, name, has_braces } in placeholders(text) {
            if !is_granted(name)? {
                continue;
            }
            match self.secrets.get(self.tenant, name)? {
                Some(value) => {
                    self.mask.add(&value);
                    result += &text[end..range.start];
                    result += &escape(&value);
                    end = range.end;
                }
                // As in `https://secrets.example.com`, or `rotate secrets.yaml`.
                None if !has_braces
                    && range.len() < text.len()
                    && name.contains(char::is_lowercase) => {}
                None => return Err(self.missing(name)),
            }
        }
        Ok(result + &text[end..])
    }

    fn missing(&self, name: &str) -> String {
        let [variable, file] = ["__", "/"].map(|separator| match self.tenant {
            DEFAULT_TENANT => name.to_owned(),
            tenant => format!("{tenant}{separator}{name}"),
        });
        if variable.rsplit_once("__").is_some_and(|(_, last)| last != name) {
            return format!(
                "the secret '{name}' is not available, and in SECRET_{variable} the last two underscores end a \
                 tenant id; rename the secret, or add the file {file} to --connectors-secrets-dir"
            );
        }
        format!(
            "the secret '{name}' is not available; set SECRET_{variable} for the connectors, or add the file \
             {file} to --connectors-secrets-dir"
        )
    }
}
