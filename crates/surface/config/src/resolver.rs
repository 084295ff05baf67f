//! Merges the sources by precedence: flags, environment, file keys, Spring Boot properties, data folder, defaults.
//!
//! An error does not end resolution. It is recorded and the setting falls back to its next source, so that one run
//! reports every problem.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fmt::Display;
use std::path::Path;

use skep_object_storage::Variables;

use crate::declaration::{Declaration, Role, Setting};
use crate::file::{SettingsFile, text};
use crate::flags::Flags;
use crate::properties::{Properties, canonical, closest};
use crate::report::{EffectiveValue, Origin, Problem, Report, Source};
use crate::settings::{ALL, SECRETS_ENV_PREFIX, SHARED_CONFIG};
use crate::values::{Kind, Value};
use crate::{access, exporters, protection, redact, spring, tls};

/// `SKEP_` variables that name the file or belong to other commands.
const OTHER_VARIABLES: &[&str] = &[
    "SKEP_ADDRESS",
    // Brokers and standalone gateways may share an environment.
    "SKEP_ADMIN_PASSWORD",
    "SKEP_ADMIN_PASSWORD_FILE",
    "SKEP_CONFIG",
    "SKEP_CLUSTER_DIR",
    // The container image sets it, and also runs standalone gateways.
    "SKEP_DATA_DIR",
    "SKEP_MANAGEMENT",
    "SKEP_KUBE_NAMESPACE",
    "SKEP_KUBE_RELEASE",
    "SKEP_KUBE_CONFIG",
    "SKEP_KUBE_CONTEXT",
    "SKEP_KUBE_POD_ACCESS",
    "SKEP_CHAOS_QUIET",
    "SKEP_CHAOS_RUN",
    "SKEP_CHAOS_SETTLE",
    "SKEP_MUTATION",
];

/// Canonical prefixes of Zeebe and Camunda server settings. Other names may belong to a client in the same environment.
const SERVER_PREFIXES: &[&str] = &[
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
    "CAMUNDASECRETS",
    "CAMUNDASECURITY",
    "CAMUNDASYSTEM",
    "CAMUNDATASKLIST",
];

/// The effective value of each setting of one role, and the problems found so far.
pub(crate) struct Resolver {
    role: Role,
    /// Valid values by key.
    values: BTreeMap<&'static str, (OsString, Origin)>,
    /// Keys whose effective value could not be read.
    invalid: BTreeSet<&'static str>,
    /// The environment over the Spring Boot properties, declared or not.
    pub(crate) properties: Properties,
    /// The variables of object storage providers.
    pub(crate) provider_variables: Variables,
    /// The secrets of connectors in the environment.
    pub(crate) connector_secrets: skep_connectors::Secrets,
    /// The hosts that the environment exempts from a proxy.
    pub(crate) no_proxy: Option<String>,
    /// The cluster's secrets in the environment.
    pub(crate) secrets: skep_secrets::Secrets,
    /// The host name that the environment gives.
    pub(crate) host_name: Option<String>,
    pub(crate) report: Report,
}

impl Resolver {
    /// Reads and validates every source.
    pub(crate) fn load(
        role: Role,
        flags: &Flags,
        environment: &BTreeMap<String, String>,
        file: Option<&Path>,
    ) -> Self {
        let (values, invalid, properties, report) = Default::default();
        let provider_variables = Variables::of(environment);
        let connector_secrets = skep_connectors::Secrets::of_environment(environment);
        let no_proxy = ["no_proxy", "NO_PROXY"]
            .iter()
            .find_map(|name| environment.get(*name).filter(|it| !it.is_empty()).cloned());
        let host_name = environment.get(crate::HOST_NAME_VARIABLE).cloned();
        let mut this = Self {
            role,
            values,
            invalid,
            properties,
            provider_variables,
            connector_secrets,
            no_proxy,
            secrets: skep_secrets::Secrets::default(),
            host_name,
            report,
        };
        this.read_flags(flags);
        let variables = Properties::of_environment(environment);
        this.read_properties(&variables);

        let mut spring = Properties::default();
        let mut is_complete = true;
        let spring_files = spring::files(&variables);
        let others = spring_files.iter().map(|path| (path.as_path(), false));
        for (path, is_own) in file.map(|path| (path, true)).into_iter().chain(others) {
            match SettingsFile::read(path) {
                Ok(mut file) => {
                    this.report.warnings.append(&mut file.warnings);
                    spring = spring.over(spring::take_from(&mut file));
                    if is_own && role == Role::Broker {
                        spring = spring::take_section(&mut file, exporters::SECTION).over(spring);
                    } else if is_own && this.get(&SHARED_CONFIG) {
                        spring::take_section(&mut file, exporters::SECTION);
                    }
                    if is_own {
                        this.read_file(&file);
                    }
                }
                Err(problem) => {
                    this.report.errors.push(problem);
                    is_complete = false;
                }
            }
        }
        spring::expand_placeholders(&mut spring, environment);
        let spring = spring::of_json(&variables, &mut this.report.warnings).over(spring);
        this.read_properties(&spring);
        this.properties = variables.over(spring);
        let prefix = this.get(&SECRETS_ENV_PREFIX);
        this.secrets = skep_secrets::Secrets::of_cluster(&prefix, environment);
        if !is_complete {
            // The unreadable file may set any of these.
            let unset = ALL.iter().map(|it| it.key).filter(|key| !this.values.contains_key(key));
            this.invalid.extend(unset);
        }
        this
    }

    /// Reads some settings of a broker for another command. Errors of the other settings do not matter.
    pub(crate) fn read_part<T>(
        settings: &[&Declaration],
        (flags, environment, file): (&Flags, &BTreeMap<String, String>, Option<&Path>),
        read: impl FnOnce(&mut Self) -> T,
    ) -> Result<T, skep_terminal::failure::Failure> {
        let mut this = Self::load(Role::Broker, flags, environment, file);
        if this.are_valid(settings) {
            this.report.errors.clear();
        }
        let value = read(&mut this);
        this.report.result().map(|()| value)
    }

    fn declarations(&self) -> impl Iterator<Item = &'static Declaration> + use<> {
        let role = self.role;
        ALL.iter().filter(move |setting| setting.applies_to(role))
    }

    fn read_flags(&mut self, flags: &Flags) {
        for setting in ALL {
            if let Some(text) = flags.get(setting.key) {
                self.offer(setting, text, Origin::new(Source::Flag, setting.key));
            }
        }
    }

    fn read_properties(&mut self, properties: &Properties) {
        for setting in self.declarations() {
            for property in setting.variables(self.role).filter_map(|name| properties.get(&name)) {
                self.offer(setting, property.value.as_ref(), property.origin.clone());
            }
        }
    }

    fn read_file(&mut self, file: &SettingsFile) {
        for (key, value) in &file.values {
            let origin = Origin::new(file.source(&format!("/{key}")), key);
            let error = match ALL.iter().find(|setting| setting.key == key) {
                Some(setting) if !setting.applies_to(self.role) && self.get(&SHARED_CONFIG) => {
                    continue;
                }
                Some(setting) if setting.is_secret() => {
                    format!("a secret is not read from the file; set {}", setting.variable())
                }
                Some(setting) => {
                    if let Some(text) = text(value) {
                        self.offer(setting, text.as_ref(), origin);
                    }
                    continue;
                }
                None => {
                    let keys = self.declarations().filter(|it| !it.is_secret()).map(|it| it.key);
                    format!("unknown setting{}", suggestion(key, keys))
                }
            };
            self.report.errors.push(Problem::at(&origin, error));
        }
    }

    /// Validates a value, and takes it unless a source of higher precedence has set one.
    fn offer(&mut self, setting: &Declaration, text: &OsStr, origin: Origin) {
        let shown = shown(setting, text);
        let error = match ((setting.validate)(text), self.role) {
            (_, Role::Broker) if !setting.applies_to(Role::Broker) => {
                "only a standalone gateway has this setting".to_owned()
            }
            (_, Role::Gateway) if !setting.applies_to(Role::Gateway) => {
                "only a broker has this setting".to_owned()
            }
            (Ok(()), _) => {
                self.values.entry(setting.key).or_insert_with(|| (text.to_owned(), origin));
                return;
            }
            (Err(error), _) if shown == text.to_string_lossy() => error,
            // The parser's message would quote the credentials.
            (Err(_), _) => format!("'{shown}' is not a valid {}", setting.value_name),
        };
        if !self.values.contains_key(setting.key) {
            self.invalid.insert(setting.key);
        }
        self.report.errors.push(Problem::at(&origin, error));
    }

    /// Replaces the declared default by one that is known only at run time.
    pub(crate) fn fall_back(&mut self, setting: &Declaration, source: Source, value: impl Display) {
        self.offer(setting, value.to_string().as_ref(), Origin::new(source, setting.key));
    }

    /// Takes the value of a property that is not a plain alias, unless another source has set one.
    pub(crate) fn adopt(&mut self, setting: &Declaration, text: &str, origin: Origin) {
        self.offer(setting, text.as_ref(), origin);
    }

    /// Replaces a value that was set by the one that it stands for, or reports why there is none.
    pub(crate) fn settle(&mut self, setting: &Declaration, value: Result<impl Display, String>) {
        match value {
            Ok(value) => {
                if let Some((text, _)) = self.values.get_mut(setting.key) {
                    *text = value.to_string().into();
                }
            }
            Err(error) => {
                self.reject(&[setting], error);
                self.invalid.insert(setting.key);
            }
        }
    }

    fn text(&self, setting: &Declaration) -> Option<&OsStr> {
        let given = self.values.get(setting.key).map(|(text, _)| text.as_os_str());
        given.or(setting.default.map(OsStr::new))
    }

    /// The effective value.
    pub(crate) fn get<T: Value>(&self, setting: &Setting<T>) -> T {
        let value = self.text(setting).map_or_else(T::unset, |text| T::parse_os(text).ok());
        value.expect("values are validated, and a declaration has a valid default or is an Option")
    }

    /// Where the value was set, unless it is the declared default.
    pub(crate) fn origin(&self, setting: &Declaration) -> Option<&Origin> {
        self.values.get(setting.key).map(|(_, origin)| origin)
    }

    /// Whether a source has a value that is not blank.
    pub(crate) fn is_set(&self, setting: &Declaration) -> bool {
        self.values
            .get(setting.key)
            .is_some_and(|(text, _)| !text.to_string_lossy().trim().is_empty())
    }

    /// Whether the effective values of these settings could be read.
    pub(crate) fn are_valid(&self, settings: &[&Declaration]) -> bool {
        !settings.iter().any(|setting| self.invalid.contains(setting.key))
    }

    /// Records an error about the values of `settings`, at the first one that a user has set. It is dropped if one
    /// of them could not be read, as it would only be a consequence of that error.
    pub(crate) fn reject(&mut self, settings: &[&Declaration], message: impl Display) {
        if self.are_valid(settings) {
            let origins = settings.iter().filter_map(|setting| self.origin(setting));
            let origin = origins.min_by_key(|origin| origin.source >= Source::DataFolder).cloned();
            self.report.errors.push(Problem { origin, message: message.to_string() });
        }
    }

    /// The value of a check of `settings`. Its error is recorded as by [`Self::reject`].
    pub(crate) fn check<T>(
        &mut self,
        settings: &[&Declaration],
        result: Result<T, impl Display>,
    ) -> Option<T> {
        result.map_err(|error| self.reject(settings, error)).ok()
    }

    /// Records a warning about a setting, with its origin unless it has the declared default.
    pub(crate) fn warn(&mut self, setting: &Declaration, message: impl Display) {
        let origin = self.origin(setting).cloned();
        self.report.warnings.push(Problem { origin, message: message.to_string() });
    }

    /// Records a warning about a setting if it is set.
    pub(crate) fn warn_if_set(&mut self, setting: &Declaration, message: impl Display) {
        let warning = self.origin(setting).map(|origin| Problem::at(origin, message));
        self.report.warnings.extend(warning);
    }

    /// Reports the properties that nothing has read, and lists the effective values.
    pub(crate) fn finish(mut self) -> Report {
        self.report_undeclared();
        let effective = |setting: &Declaration| EffectiveValue {
            key: setting.key.to_owned(),
            value: self.text(setting).map(|text| shown(setting, text)),
            origin: (self.origin(setting).cloned())
                .unwrap_or_else(|| Origin::new(Source::Default, setting.key)),
        };
        let declared = self.declarations().filter(|setting| self.are_valid(&[setting]));
        let values: Vec<_> = declared.map(effective).collect();
        self.report.values.splice(..0, values);
        self.report.errors.sort_by(|a, b| a.origin.cmp(&b.origin));
        self.report
    }

    fn report_undeclared(&mut self) {
        let variables: Vec<String> =
            self.declarations().flat_map(|setting| setting.variables(self.role)).collect();
        let variables = || variables.iter().map(String::as_str);
        let mut known: BTreeSet<String> =
            variables().chain(OTHER_VARIABLES.iter().copied()).map(canonical).collect();
        known.extend(skep_terminal::connection::variables().map(canonical));
        let mut ignored = Vec::new();
        let secret_prefix = self.get(&SECRETS_ENV_PREFIX);
        for (name, property) in self.properties.iter().filter(|(name, _)| !known.contains(*name)) {
            let origin = &property.origin;
            let is_secret = matches!(origin.source, Source::Environment)
                && origin.name.starts_with(&secret_prefix);
            if is_secret || crate::identity::owns(name) {
                continue;
            }
            if let Some(error) = tls::unsupported::check(name, &property.value, &self.properties) {
                self.report.errors.extend(error.map(|error| Problem::at(origin, error)));
                continue;
            }
            let is_of_exporter = self.role == Role::Broker && exporters::owns(name);
            if !is_of_exporter && protection::is_demanded(name, property) {
                let hint = suggestion(&origin.name, variables());
                let error = format!(
                    "seems to ask for protection, but is no setting of Skep: correct or remove it{hint}"
                );
                self.report.errors.push(Problem::at(origin, error));
            } else if let Some(error) = access::unsupported(name, property, self) {
                self.report.errors.push(Problem::at(origin, error));
            } else if name.starts_with("SKEP") {
                let hint = suggestion(&origin.name, variables());
                let warning = Problem::at(origin, format!("unknown setting, ignored{hint}"));
                self.report.warnings.push(warning);
            } else if SERVER_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
                let hint = closest(&origin.name, variables());
                let hint = hint.map(|it| format!(" (did you mean {it}?)")).unwrap_or_default();
                ignored.push(match origin.source {
                    Source::Environment => format!("{}{hint}", origin.name),
                    _ => format!("{origin}{hint}"),
                });
            }
        }
        if !ignored.is_empty() {
            let names = ignored.join(", ");
            let warning =
                format!("these settings have no equivalent in Skep and are ignored: {names}");
            self.report.warnings.push(Problem::general(warning));
        }
    }
}

fn suggestion<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> String {
    closest(name, known).map(|it| format!("; did you mean {it}?")).unwrap_or_default()
}

/// A value as it may be printed.
fn shown(setting: &Declaration, text: &OsStr) -> String {
    match (setting.kind, bool::parse_os(text)) {
        (Kind::Secret, _) => redact::MASK.to_owned(),
        (Kind::Switch, Ok(is_on)) => is_on.to_string(),
        _ => redact::credentials(&text.to_string_lossy()),
    }
}
