//! Flags over environment over files: the same for every server.

use std::collections::BTreeMap;
use std::path::Path;
use std::str::FromStr;

use serde_json::Value;

use super::exporters::ExporterSettings;
use super::file::SettingsFile;
use super::names::{Setting, Settings, near, plain};
use super::{exporters, protection, spring};
use skep_terminal::failure::Failure;

/// Variables with our prefix that belong to other commands, or name the file.
const OTHER_VARIABLES: &[&str] = &[
    "SKEP_ADDRESS",
    "SKEP_TOKEN",
    "SKEP_CONFIG",
    "SKEP_CLUSTER_DIR",
    "SKEP_MANAGEMENT",
    "SKEP_CHAOS_QUIET",
    "SKEP_CHAOS_RUN",
    "SKEP_CHAOS_SETTLE",
    "SKEP_MUTATION",
];

/// How the names of the field's settings begin that are for a server. Others are for clients, which may well be at
/// home in the same environment.
const OF_SERVERS: &[&str] = &[
    "ZEEBEBROKER",
    "ZEEBEGATEWAY",
    "ZEEBELOG",
    "CAMUNDAAPI",
    "CAMUNDABACKUP",
    "CAMUNDACLUSTER",
    "CAMUNDADATA",
    "CAMUNDALOG",
    "CAMUNDAMONITORING",
    "CAMUNDAOPERATE",
    "CAMUNDAPROCESSING",
    "CAMUNDASECURITY",
    "CAMUNDASYSTEM",
    "CAMUNDATASKLIST",
];

/// The token is no line of a file that people show each other.
const NOT_IN_FILES: &str = "chaos-token";

/// Options of a server, each of them optional.
pub(super) trait Options: Clone + Default {
    /// Environment variable and option it sets. Later rows win.
    const ENVIRONMENT: &'static [(&'static str, &'static str)];

    /// Whether such a server has exporters.
    const HAS_EXPORTERS: bool = false;

    /// Sets an option from text.
    ///
    /// # Errors
    /// What the text should have been.
    fn set(&mut self, option: &str, text: &str) -> Result<(), String>;
}

/// Flags, environment and files, the first of which wins.
pub(super) struct Layers<O> {
    options: [O; 4],
    said: Settings,
}

impl<O: Options> Layers<O> {
    /// # Errors
    /// When a value does not fit its option, or something asks for protection that is not there; the error names where
    /// it came from.
    pub(super) fn read(
        flags: &O,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Result<Self, Failure> {
        let variables = Settings::of_environment(environment);
        let (own, mut foreign) = match file {
            Some(file) => of_file(file)?,
            None => (O::default(), Settings::default()),
        };
        for file in spring::files(&variables) {
            let settings = spring::take_from(&mut SettingsFile::read(&file)?);
            foreign = foreign.over(&settings);
        }
        spring::fill_in(&mut foreign, environment);
        let foreign = spring::of_json(&variables).over(&foreign);
        let said = variables.over(&foreign);
        let is_known =
            |name: &str| is_option::<O>(name) || (O::HAS_EXPORTERS && exporters::has(name));
        protection::check(&said, is_known)?;
        let options = [flags.clone(), of_settings(&variables)?, own, of_settings(&foreign)?];
        Ok(Self { options, said })
    }

    /// The value of an option, unless no layer has one.
    pub(super) fn get<T>(&self, option: impl Fn(&O) -> &Option<T>) -> Option<T>
    where
        T: Clone,
    {
        self.options.iter().find_map(|layer| option(layer).clone())
    }

    /// A setting that is no option, under its name in the environment.
    pub(super) fn said(&self, name: &str) -> Option<&Setting> {
        self.said.get(name)
    }

    /// Takes the exporters out, with what there is to remark.
    pub(super) fn take_exporters(
        &mut self,
        remarks: &mut Vec<String>,
    ) -> Result<Vec<ExporterSettings>, Failure> {
        exporters::take_from(&mut self.said, remarks)
    }

    /// What was said and does nothing, a sentence each.
    pub(super) fn remarks(&self) -> Vec<String> {
        let idle = self.said.iter().filter(|(name, setting)| {
            !is_option::<O>(name) && protection::wish(name, setting, &self.said).is_none()
        });
        let mut remarks = Vec::new();
        let mut foreign = Vec::new();
        for (name, setting) in idle {
            let meant = near(&setting.name, O::ENVIRONMENT.iter().map(|(variable, _)| *variable));
            if name.starts_with("SKEP") {
                let hint = meant.map_or(String::new(), |meant| format!("; do you mean {meant}?"));
                let place = setting.place();
                remarks.push(format!("{place} does nothing: no option has that name{hint}"));
            } else if OF_SERVERS.iter().any(|beginning| name.starts_with(beginning)) {
                let hint = meant.map_or(String::new(), |meant| format!(" (do you mean {meant}?)"));
                foreign.push(format!("{}{hint}", setting.name));
            }
        }
        if !foreign.is_empty() {
            let names = foreign.join(", ");
            remarks.push(format!(
                "these settings have no counterpart in Skep and do nothing: {names}"
            ));
        }
        remarks
    }
}

/// Whether a name, without spelling, is that of an option, or of something that other commands read.
fn is_option<O: Options>(name: &str) -> bool {
    let options = O::ENVIRONMENT.iter().map(|(variable, _)| variable);
    options.chain(OTHER_VARIABLES).any(|known| plain(known) == name)
}

fn of_settings<O: Options>(settings: &Settings) -> Result<O, Failure> {
    let mut options = O::default();
    for (variable, option) in O::ENVIRONMENT {
        if let Some(setting) = settings.get(variable) {
            options
                .set(option, &setting.value)
                .map_err(|error| Failure::Usage(format!("{}: {error}", setting.place())))?;
        }
    }
    Ok(options)
}

/// Our own options in a file, and the settings of Spring in it.
fn of_file<O: Options>(path: &Path) -> Result<(O, Settings), Failure> {
    let mut file = SettingsFile::read(path)?;
    let mut foreign = spring::take_from(&mut file);
    if O::HAS_EXPORTERS {
        foreign = spring::take_section(&mut file, exporters::SECTION).over(&foreign);
    }
    let mut options = O::default();
    for (name, value) in &file.values {
        let known =
            || O::ENVIRONMENT.iter().map(|(_, option)| *option).filter(|it| *it != NOT_IN_FILES);
        let done = if known().any(|option| option == name) {
            text(value).map_or(Ok(()), |text| options.set(name, &text))
        } else {
            let hint = near(name, known()).map_or_else(
                || "; --help shows them all".to_owned(),
                |meant| format!("; do you mean {meant}?"),
            );
            Err(format!("no option has that name{hint}"))
        };
        done.map_err(|error| {
            let place = file.place(&format!("/{name}"));
            Failure::Usage(format!("configuration file {place}: {name}: {error}"))
        })?;
    }
    Ok((options, foreign))
}

/// A value of a file as the same option has it in the environment; none when there is no value.
fn text(value: &Value) -> Option<String> {
    Some(match value {
        Value::Null => return None,
        Value::String(text) => text.clone(),
        // YAML reads off as a truth.
        Value::Bool(truth) => (if *truth { "on" } else { "off" }).to_owned(),
        Value::Array(items) => items.iter().filter_map(text).collect::<Vec<_>>().join(","),
        Value::Object(fields) => {
            let pairs =
                fields.iter().filter_map(|(name, value)| Some(format!("{name}={}", text(value)?)));
            pairs.collect::<Vec<_>>().join(",")
        }
        Value::Number(number) => number.to_string(),
    })
}

/// The value of an option as text has it.
pub(super) fn parse<T: FromStr<Err: std::fmt::Display>>(text: &str) -> Result<Option<T>, String> {
    text.parse().map(Some).map_err(|error| format!("'{text}': {error}"))
}

/// A switch as text has it.
pub(super) fn parse_switch(text: &str) -> Result<Option<bool>, String> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "on" | "yes" | "1" => Ok(Some(true)),
        "false" | "off" | "no" | "0" => Ok(Some(false)),
        _ => Err(format!("'{text}' is neither true nor false")),
    }
}
