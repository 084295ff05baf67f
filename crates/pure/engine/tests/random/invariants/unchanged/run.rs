//! One run of a model on one partition, step by step.

use skep_engine::Response;
use skep_protocol::*;
use skep_random::{Chance, Model, decisions};

use super::Work;
use super::effects::Effects;
use super::intervention::Intervention;
use crate::invariants::waiting;
use crate::network::Network;

/// One version of each process of a model.
pub(super) struct Files(pub(super) Vec<String>);

impl Files {
    pub(super) fn of(model: &Model) -> Self {
        Self(model.processes.iter().map(|(_, versions)| versions[0].clone()).collect())
    }
}

pub(super) struct Run<'a> {
    pub(super) files: &'a Files,
    pub(super) network: Network,
    /// Draws the stimuli, and nothing else: both runs have to get the same.
    pub(super) chance: Chance,
    decisions: String,
    effects: Effects,
}

impl<'a> Run<'a> {
    /// Everything is deployed twice, so that each definition has an identical copy.
    pub(super) fn new(files: &'a Files, seed: u64, verbose: bool) -> Self {
        let mut run = Self::empty(files, seed, verbose);
        run.deploy("");
        run.deploy("\n");
        run
    }

    /// Nothing is deployed.
    pub(super) fn empty(files: &'a Files, seed: u64, verbose: bool) -> Self {
        let (mut network, mut chance) = (Network::new(1), Chance::new(seed));
        network.verbose = verbose;
        let decisions = decisions::file(&mut chance);
        Self { files, network, chance, decisions, effects: Effects::default() }
    }

    /// Deploys all files; another suffix makes a new version of each.
    pub(super) fn deploy(&mut self, suffix: &str) {
        let resource =
            |name, text| ResourceRecord { name, content: format!("{text}{suffix}").into() };
        let files = self.files.0.iter().enumerate();
        let mut resources: Vec<_> =
            files.map(|(at, file)| resource(format!("{at}.bpmn"), file)).collect();
        resources.push(resource(decisions::FILE.to_owned(), &self.decisions));
        let record = DeploymentRecord { resources, ..DeploymentRecord::default() };
        self.must(NO_KEY, Payload::Deployment(DeploymentIntent::Create, record));
    }

    /// From now on it has the stimuli and the names of effects of any run with the same active elements.
    pub(super) fn begin_comparison(&mut self, seed: u64) {
        self.chance = Chance::new(seed);
        self.effects = Effects::of_active(self.history());
    }

    /// The effects of the next stimulus, and whether the intervention let a path be overtaken.
    pub(super) fn step(
        &mut self,
        intervention: Option<Intervention>,
        work: &mut Work,
    ) -> (Vec<String>, bool) {
        let mut effects = Vec::new();
        if let Some(intervention) = intervention {
            let begin = self.log().len();
            self.before_step(intervention, work);
            effects = self.effects_from(begin);
            if intervention == Intervention::Migrate {
                // Tokens at joins are deleted and taken again.
                effects.retain(|effect| effect.contains(' '));
            }
        }
        let begin = self.log().len();
        let stimulus = self.stimulus();
        let is_overtaken = match intervention {
            Some(intervention) => self.during_step(intervention, stimulus, work),
            None => {
                self.apply(stimulus);
                false
            }
        };
        effects.extend(self.effects_from(begin));
        let node = self.network.node(1);
        waiting::check(node);
        let waits = waiting::wait_states(&mut node.engine).unwrap_or_default();
        effects.extend(self.effects.at_rest(&waits, node.history.incidents.values()));
        (effects, is_overtaken)
    }

    pub(super) fn effects_from(&mut self, begin: usize) -> Vec<String> {
        let records = &self.network.nodes[0].log[begin..];
        records.iter().filter_map(|record| self.effects.of(record)).collect()
    }

    pub(super) fn log(&self) -> &[Record] {
        &self.network.nodes[0].log
    }

    pub(super) fn history(&self) -> &skep_check::History {
        &self.network.nodes[0].history
    }

    /// Processes a command and all that follows from it; the error is the reason of a rejection.
    pub(super) fn send(&mut self, key: Key, payload: Payload) -> Result<(), String> {
        self.network.answers.clear();
        self.network.request(&mut Chance::new(0), 1, Command::new(key, payload));
        let answer = self.network.answers.pop();
        self.settle();
        match answer {
            Some(Response::Rejected { rejection, .. }) => Err(rejection.reason),
            _ => Ok(()),
        }
    }

    pub(super) fn must(&mut self, key: Key, payload: Payload) {
        self.send(key, payload).unwrap();
    }

    pub(super) fn settle(&mut self) {
        self.network.settle(&mut Chance::new(0));
    }
}
