//! Offline validation: runs the checks of a deployment on an empty engine.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_bpmn::Violation;
use skep_bpmn::analysis::Analysis;
use skep_protocol::{Command, DeploymentIntent, DeploymentRecord, NO_KEY, Payload, ResourceRecord};

use super::refusal::{Reason, Refusal};
use super::resources::{self, Resources};
use super::{form_lint, references};
use crate::context::{Context, DEPLOYMENT_PARTITION, Input, Outcome, Partition, Settings};
use crate::state::NoBacking;
use crate::state::backing::Backing;

/// The validation result of one file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trial {
    /// Validation errors; empty if the file is valid.
    pub refusals: Vec<Violation>,
    /// Warnings about probable mistakes; only for valid files.
    pub warnings: Vec<Violation>,
    /// Indexes of the files that must be in the same deployment: its imports, and its references with deployment
    /// binding.
    pub needs: Vec<usize>,
    /// Ids that it references with deployment binding, and that no other file defines.
    pub missing: Vec<String>,
    /// Places of the files that define one of its ids too.
    pub conflicts: Vec<usize>,
}

/// Tries a deployment of these files as of a time; what it would say about each, in their order. That something is
/// too large only together with other files is not said: they can be deployed one after the other.
#[must_use]
pub fn try_deployment(files: &[ResourceRecord], now_ms: i64) -> Vec<Trial> {
    let mut trials = vec![Trial::default(); files.len()];
    let settings = Settings { partition_id: DEPLOYMENT_PARTITION, partitions: 1 };
    let backing: Arc<dyn Backing> = Arc::new(NoBacking);
    let Ok(mut partition) = Partition::new(settings, &backing) else { return trials };
    let value = DeploymentRecord { resources: files.to_vec(), ..DeploymentRecord::default() };
    let command = Command::new(NO_KEY, Payload::Deployment(DeploymentIntent::Create, value));
    let mut outcome = Outcome::default();
    let context = Context::new(
        &mut partition,
        Input { command: &command, request: None, now_ms },
        &mut outcome,
    );
    let (resources, refusals) = resources::read(&context, files);
    let place = |file: &ResourceRecord| files.iter().position(|other| std::ptr::eq(file, other));
    for refusal in with_both_sides(refusals) {
        let Some(trial) = refusal.file.and_then(place).and_then(|at| trials.get_mut(at)) else {
            continue;
        };
        if let Reason::SameId { other, .. } = &refusal.reason {
            trial.conflicts.extend(place(other));
        }
        trial.refusals.extend(refusal.into_violations());
    }
    for Told { file, warnings, needs, missing } in told_by(&resources) {
        let Some(trial) = place(file).and_then(|at| trials.get_mut(at)) else { continue };
        trial.needs.extend(needs.into_iter().filter_map(place));
        trial.missing.extend(missing);
        if trial.refusals.is_empty() {
            trial.warnings.extend_from_slice(warnings);
        }
    }
    // A real deployment leaves the analysis to the gateway: it must not delay the partition.
    let by_id: BTreeMap<&str, _> =
        resources.processes.iter().map(|(_, it)| (&*it.id, it)).collect();
    for processes in resources.processes.chunk_by(|one, other| std::ptr::eq(one.0, other.0)) {
        let mut analysis = Analysis::default();
        for (file, process) in processes {
            let Some(trial) = place(file).and_then(|at| trials.get_mut(at)) else { continue };
            if trial.refusals.is_empty() {
                trial.warnings.extend(analysis.warnings(process, &|id| by_id.get(id).copied()));
            }
        }
    }
    for form in &resources.forms {
        let Some(trial) = place(form.resource).and_then(|at| trials.get_mut(at)) else { continue };
        if trial.refusals.is_empty() {
            trial.warnings.extend(form_lint::warning(&form.resource.content));
        }
    }
    trials
}

/// Two files with the same id are wrong together: each is told about the other.
fn with_both_sides(refusals: Vec<Refusal<'_>>) -> Vec<Refusal<'_>> {
    let mirrored: Vec<_> = refusals
        .iter()
        .filter_map(|refusal| match (&refusal.reason, refusal.file) {
            (Reason::SameId { what, id, other }, Some(file)) => {
                Some(Refusal::of(other, Reason::SameId { what, id: id.clone(), other: file }))
            }
            _ => None,
        })
        .collect();
    refusals.into_iter().chain(mirrored).collect()
}

/// The warnings and dependencies of one model.
struct Told<'a> {
    file: &'a ResourceRecord,
    warnings: &'a [Violation],
    needs: Vec<&'a ResourceRecord>,
    missing: Vec<String>,
}

/// The warnings of each model, and the files that it needs.
fn told_by<'a>(resources: &'a Resources<'a>) -> Vec<Told<'a>> {
    let mut defined: BTreeMap<&str, Vec<&ResourceRecord>> = BTreeMap::new();
    let mut define = |id: &'a str, file| defined.entry(id).or_default().push(file);
    for (file, process) in &resources.processes {
        define(&process.id, *file);
    }
    for graph in &resources.graphs {
        graph.model.decisions().iter().for_each(|decision| define(&decision.id, graph.resource));
    }
    for named in resources.forms.iter().chain(&resources.others) {
        define(&named.id, named.resource);
    }
    let of_processes = resources.processes.iter().map(|(file, process)| {
        let ids: Vec<&str> = references::to_own_deployment(process).into_iter().flatten().collect();
        let needs = ids.iter().filter_map(|id| defined.get(id)).flatten().copied().collect();
        let missing = ids.iter().filter(|id| !defined.contains_key(*id));
        let missing = missing.map(ToString::to_string).collect();
        Told { file, warnings: &process.warnings, needs, missing }
    });
    let of_graphs = resources.graphs.iter().map(|graph| Told {
        file: graph.resource,
        warnings: &graph.warnings,
        needs: graph.imports.clone(),
        missing: Vec::new(),
    });
    of_processes.chain(of_graphs).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(name: &str, content: &str) -> ResourceRecord {
        ResourceRecord { name: name.to_owned(), content: content.to_owned().into() }
    }

    fn process(id: &str, inside: &str) -> String {
        format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
            <process id="{id}" isExecutable="true">{inside}</process></definitions>"#
        )
    }

    const START: &str = r#"<startEvent id="s"/>"#;

    #[test]
    fn files_with_the_same_id_are_each_told_about_the_other() {
        let order = process("order", START);
        let trials = try_deployment(&[file("a.bpmn", &order), file("b.bpmn", &order)], 0);
        for (trial, other) in trials.iter().zip(["'b.bpmn'", "'a.bpmn'"]) {
            let [violation] = trial.refusals.as_slice() else { panic!("one each: {trials:?}") };
            assert!(violation.reason.ends_with(other), "{violation}");
        }
    }

    #[test]
    fn a_timer_that_needs_variables_is_refused_with_its_element() {
        let timer = r#"<startEvent id="s" name="Each day"><timerEventDefinition><timeCycle>=every</timeCycle></timerEventDefinition></startEvent>"#;
        let trials = try_deployment(&[file("a.bpmn", &process("a", timer))], 0);
        let [violation] = trials[0].refusals.as_slice() else { panic!("one: {trials:?}") };
        assert_eq!(
            (violation.element_id.as_str(), violation.element_name.as_str()),
            ("s", "Each day")
        );
    }

    #[test]
    fn what_is_bound_to_its_deployment_is_needed() {
        let call = |binding: &str| {
            format!(
                r#"{START}<sequenceFlow id="f" sourceRef="s" targetRef="c"/><callActivity id="c"><extensionElements>
                <z:calledElement processId="child" bindingType="{binding}"/></extensionElements></callActivity>"#
            )
        };
        let files = |binding| {
            [
                file("child.bpmn", &process("child", START)),
                file("form.form", r#"{"id": "child"}"#),
                file("parent.bpmn", &process("parent", &call(binding))),
            ]
        };
        let trials = try_deployment(&files("deployment"), 0);
        assert_eq!(trials[2], Trial { needs: vec![0, 1], ..Trial::default() });
        assert_eq!(try_deployment(&files("latest"), 0)[2], Trial::default());
        let alone = try_deployment(&files("deployment")[2..], 0);
        assert_eq!(alone[0], Trial { missing: vec!["child".to_owned()], ..Trial::default() });
    }

    #[test]
    fn the_paths_below_camunda_are_checked_in_decisions() {
        let trial = |feel: &str| {
            let decision = format!(
                r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="g" name="G" namespace="n">
                <decision id="d" name="D"><literalExpression><text>{feel}</text></literalExpression></decision>
                </definitions>"#
            );
            try_deployment(&[file("g.dmn", &decision)], 0).remove(0)
        };
        let has = |findings: &[Violation], text: &str| {
            findings.iter().any(|it| it.line == 2 && it.reason.contains(text))
        };
        assert!(has(&trial("camunda.secrets.A").refusals, "is a secret reference"));
        assert!(has(&trial("camunda.var.env.a").warnings, "`camunda.var.env.a` is unknown"));
        let known = trial(r#"[camunda.vars.env.a, "camunda.secrets.A"]"#);
        assert!(known.refusals.is_empty() && !has(&known.warnings, "evaluates to null"));
    }

    #[test]
    fn a_deadlock_is_a_warning() {
        let inside = r#"<startEvent id="s"/><parallelGateway id="join"/><task id="again"/>
            <sequenceFlow id="f" sourceRef="s" targetRef="join"/><sequenceFlow id="g" sourceRef="join" targetRef="again"/>
            <sequenceFlow id="h" sourceRef="again" targetRef="join"/>"#;
        let trials = try_deployment(&[file("a.bpmn", &process("a", inside))], 0);
        assert_eq!(trials[0].refusals, []);
        let is_deadlock =
            |it: &Violation| it.element_id == "join" && it.reason.contains("never fire");
        assert!(trials[0].warnings.iter().any(is_deadlock), "{trials:?}");
    }

    #[test]
    fn a_model_that_can_be_deployed_has_its_warnings() {
        let lost = process("p", &format!(r#"{START}<task id="lost"/>"#));
        let trials = try_deployment(&[file("lost.bpmn", &lost), file("page.bpmn", "<html/>")], 0);
        assert_eq!(trials[0].warnings[0].element_id, "lost");
        assert_eq!((trials[0].refusals.len(), trials[1].refusals.len()), (0, 1));
    }
}
