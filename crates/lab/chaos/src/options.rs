//! Options of a run.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// When the hypothesis is checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HypothesisStrategy {
    /// Before and after the method.
    #[default]
    Default,
    /// Before it only.
    BeforeMethodOnly,
    /// After it only.
    AfterMethodOnly,
    /// Repeatedly while it runs, and only then.
    DuringMethodOnly,
    /// Before, while and after it runs.
    // The Chaos Toolkit still accepts its old misspelling.
    #[serde(rename(serialize = "continuous", deserialize = "continuously"), alias = "continously")]
    Continuously,
    /// Never.
    Skip,
}

impl HypothesisStrategy {
    /// Whether it is checked before the method.
    #[must_use]
    pub fn before(self) -> bool {
        matches!(self, Self::Default | Self::BeforeMethodOnly | Self::Continuously)
    }

    /// Whether it is checked while the method runs.
    #[must_use]
    pub fn during(self) -> bool {
        matches!(self, Self::DuringMethodOnly | Self::Continuously)
    }

    /// Whether it is checked after the method.
    #[must_use]
    pub fn after(self) -> bool {
        matches!(self, Self::Default | Self::AfterMethodOnly | Self::Continuously)
    }
}

/// As the log shows it.
impl fmt::Display for HypothesisStrategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl FromStr for HypothesisStrategy {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::deserialize(Value::from(text))
            .map_err(|_| format!("unknown hypothesis strategy: '{text}'"))
    }
}

/// When the rollbacks run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RollbackStrategy {
    /// Unless the experiment failed or was interrupted.
    #[default]
    Default,
    /// Always.
    Always,
    /// Never.
    Never,
    /// Only when the hypothesis was not met after the method.
    Deviated,
}

impl fmt::Display for RollbackStrategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl FromStr for RollbackStrategy {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::deserialize(Value::from(text))
            .map_err(|_| format!("unknown rollback strategy: '{text}'"))
    }
}

/// The parts that a dry run skips.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Dry {
    /// Probes are not run.
    Probes,
    /// Actions are not run.
    Actions,
    /// Nothing is run.
    Activities,
    /// Pauses are skipped.
    Pause,
}

impl fmt::Display for Dry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// Which failures count towards the outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Mode {
    /// All failures, including tolerances of method probes, actions that report failure, and a hypothesis that was not
    /// met at any time.
    #[default]
    Strict,
    /// Only those that the Chaos Toolkit counts.
    Compat,
}

/// Overrides for the experiment's own values.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Variables {
    /// For `configuration`.
    pub configuration: Map<String, Value>,
    /// For `secrets`.
    pub secrets: Map<String, Value>,
    /// Environment variables, for entries of type `env` and for child processes.
    pub environment: Vec<(String, String)>,
}

/// Options of a run.
#[derive(Debug, Clone)]
pub struct RunOptions {
    /// Which failures count.
    pub mode: Mode,
    /// Whether to validate the experiment first.
    pub validate: bool,
    /// When the hypothesis is checked. Defaults to the experiment's setting.
    pub hypothesis_strategy: Option<HypothesisStrategy>,
    /// When the rollbacks run. Defaults to the experiment's setting.
    pub rollback_strategy: Option<RollbackStrategy>,
    /// Pause between two checks while the method runs, seconds.
    pub hypothesis_frequency: f64,
    /// Whether the first failed check during the method ends the experiment.
    pub fail_fast: bool,
    /// The parts to skip.
    pub dry: Option<Dry>,
    /// Overrides.
    pub variables: Variables,
    /// Whether to verify TLS certificates, unless a provider overrides it.
    pub verify_tls: bool,
}

impl Default for RunOptions {
    fn default() -> Self {
        Self {
            mode: Mode::default(),
            validate: true,
            hypothesis_strategy: None,
            rollback_strategy: None,
            hypothesis_frequency: 1.0,
            fail_fast: false,
            dry: None,
            variables: Variables::default(),
            verify_tls: true,
        }
    }
}
