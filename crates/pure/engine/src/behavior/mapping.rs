//! Input and output mappings.
//!
//! They are evaluated sequentially, in model order. Each reads its element's variables, overlaid with the results of
//! earlier mappings. Nothing is written until all are evaluated. Only the mapped variables and entries are written,
//! never the other entries that are visible to the element.

use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::model::{Element, Mapping, Value as ModelValue};
use skep_bpmn::secrets::ROOT;
use skep_feel::{Value, Variables};
use skep_protocol::{ErrorType, Feature, Key, SecretField};

use super::variables;
use crate::context::Context;
use crate::model::expression::{self, ScopeVariables};
use crate::model::mapped::{Mapped, Whole};
use crate::model::problem::Outcome;
use crate::model::secrets::{self, Traced, Tracing};

impl Context<'_> {
    /// Evaluates input mappings on the element's scope and sets the results local to it. `again`: what they
    /// set before does not count, so that `x = x + 1` adds 1 however often the activation is tried.
    pub(crate) fn map_inputs(&mut self, element: &Element, scope_key: Key, again: bool) -> Outcome {
        let mappings = element.inputs.as_slice();
        if mappings.is_empty() {
            return Ok(());
        }
        let mut scope = ScopeVariables::new(&self.state, scope_key);
        if again {
            let targets = mappings.iter().filter_map(|mapping| mapping.target.first());
            scope = scope.hiding(targets.map(|name| &**name).collect());
        }
        let (mapped, fields) = self.evaluate_inputs(element, mappings, &scope, scope_key)?;
        let results = mapped.entries().map(|(name, mapped)| result(name, mapped, None));
        let results = results.collect::<Outcome<_>>()?;
        self.record_secret_references(scope_key, fields);
        self.set_local_all(scope_key, results);
        Ok(())
    }

    /// Evaluates the input mappings whose variables an imported element lacks, and returns the names of those.
    pub(crate) fn map_missing_inputs(
        &mut self,
        element: &Element,
        scope_key: Key,
    ) -> Outcome<Vec<String>> {
        let is_missing = |it: &&Mapping| {
            it.target.first().is_some_and(|name| self.state.variable(scope_key, name).is_none())
        };
        let mappings: Vec<Mapping> = element.inputs.iter().filter(is_missing).cloned().collect();
        let scope = ScopeVariables::new(&self.state, scope_key);
        let (mapped, _) = self.evaluate_inputs(element, &mappings, &scope, scope_key)?;
        let results = mapped.entries().map(|(name, mapped)| result(name, mapped, None));
        let results = results.collect::<Outcome<Vec<_>>>()?;
        let names = results.iter().map(|(name, _)| name.clone()).collect();
        self.set_local_all(scope_key, results);
        Ok(names)
    }

    fn evaluate_inputs<'a>(
        &self,
        element: &Element,
        mappings: &'a [Mapping],
        scope: &ScopeVariables<'_>,
        scope_key: Key,
    ) -> Outcome<(Mapped<'a>, Vec<SecretField>)> {
        if self.is_traced(element) {
            return self.trace_inputs(mappings, scope, scope_key);
        }
        let mapped = evaluate_mappings(mappings, scope, |mapping, seen| {
            self.evaluate_source(&mapping.source, scope_key, seen)
        })?;
        Ok((mapped, Vec::new()))
    }

    /// Finds the secret references of an element whose input mappings ran in another engine, and sets no variable. They come
    /// from the model, so an import cannot name other secrets.
    pub(crate) fn find_secret_references(&mut self, element: &Element, scope_key: Key) -> Outcome {
        if !self.is_traced(element) {
            return Ok(());
        }
        let targets = element.inputs.iter().filter_map(|mapping| mapping.target.first());
        let scope = ScopeVariables::new(&self.state, scope_key)
            .hiding(targets.map(|name| &**name).collect());
        let (_, fields) = self.trace_inputs(&element.inputs, &scope, scope_key)?;
        self.record_secret_references(scope_key, fields);
        Ok(())
    }

    /// Evaluates output mappings in the element's scope, and propagates the results starting at its flow scope. A
    /// nested target updates only its own entry of the variable that is visible there.
    pub(crate) fn map_outputs(
        &mut self,
        mappings: &[Mapping],
        scope_key: Key,
        flow_scope_key: Key,
        collection: Option<(String, Bytes)>,
    ) -> Outcome {
        let scope = ScopeVariables::new(&self.state, scope_key).with(collection);
        let mapped = evaluate_mappings(mappings, &scope, |mapping, seen| {
            self.evaluate_source(&mapping.source, scope_key, seen)
        })?;
        let scopes = self.state.scopes(flow_scope_key);
        let results = mapped.entries().map(|(name, mapped)| {
            let outside =
                if mapped.is_whole() { None } else { self.state.find_variable(&scopes, name) };
            result(name, mapped, outside)
        });
        let results = results.collect::<Outcome<_>>()?;
        self.merge(flow_scope_key, results);
        Ok(())
    }

    /// Whether the element's job may get secrets.
    fn is_traced(&self, element: &Element) -> bool {
        element.inputs.iter().any(|mapping| may_have_references(mapping, &[]))
            && self.feature_level >= Feature::SECRETS.level
            && element.kind.has_job()
    }

    /// Evaluates input mappings, and finds the secret references in their results.
    fn trace_inputs<'a>(
        &self,
        mappings: &'a [Mapping],
        scope: &ScopeVariables<'_>,
        scope_key: Key,
    ) -> Outcome<(Mapped<'a>, Vec<SecretField>)> {
        let (mut mapped, mut masked) = (Mapped::default(), Mapped::default());
        let mut fields: Vec<SecretField> = Vec::new();
        for mapping in mappings {
            let seen = Seen { scope, mapped: &mapped, target: &mapping.target };
            let (whole, mask, found) = match &mapping.source {
                ModelValue::Expression(feel)
                    if may_have_references(mapping, &fields) && seen.stored(feel).is_none() =>
                {
                    let with_masks = Seen { scope, mapped: &masked, target: &mapping.target };
                    let tracing = Tracing {
                        masked: &with_masks,
                        earlier: &fields,
                        names: &mapping.secrets,
                        ..seen.tracing()
                    };
                    let Traced { evaluation, masked: mask, fields: found } =
                        tracing.evaluate(feel, &self.feel().environment())?;
                    let found = found.ok_or_else(|| secrets::transformed(feel))?;
                    self.feel().report(feel, &evaluation.warnings, scope_key);
                    (Whole::from(evaluation.value), Whole::from(mask), found)
                }
                source => {
                    let whole = self.evaluate_source(source, scope_key, &seen)?;
                    (whole.clone(), whole, Vec::new())
                }
            };
            let target = || mapping.target.iter().map(|name| &**name);
            fields.retain(|field| field.path.iter().zip(target()).any(|(one, other)| one != other));
            for mut field in found {
                field.path = target().map(str::to_owned).chain(field.path).collect();
                fields.push(field);
            }
            secrets::check_count(&fields)?;
            mapped.put(&mapping.target, whole);
            masked.put(&mapping.target, mask);
        }
        Ok((mapped, fields))
    }

    fn evaluate_source(
        &self,
        source: &ModelValue,
        scope_key: Key,
        seen: &Seen<'_, '_>,
    ) -> Outcome<Whole> {
        let feel = match source {
            ModelValue::Static(text) => {
                return Ok(Whole::from(Value::String(text.as_ref().into())));
            }
            ModelValue::Expression(feel) => feel,
        };
        if let Some(stored) = seen.stored(feel) {
            return Ok(stored);
        }
        let environment = self.feel().environment();
        let evaluation = if secrets::reads_root(feel) {
            seen.tracing().evaluate_without_references(feel, &environment)
        } else {
            expression::evaluate(feel, seen, &environment, ErrorType::IoMappingError)
        };
        let evaluation = evaluation.map_err(|problem| problem.at_scope(scope_key))?;
        self.feel().report(feel, &evaluation.warnings, scope_key);
        Ok(Whole::from(evaluation.value))
    }
}

/// Whether a mapping reads `camunda`, or a variable or entry that has one of the `earlier` references.
fn may_have_references(mapping: &Mapping, earlier: &[SecretField]) -> bool {
    let ModelValue::Expression(feel) = &mapping.source else { return false };
    let is_read = |segment: &String| feel.variables().iter().any(|it| **it == **segment);
    secrets::reads_root(feel) || earlier.iter().flat_map(|it| &it.path).any(is_read)
}

/// Evaluates all mappings into one context.
fn evaluate_mappings<'a>(
    mappings: &'a [Mapping],
    scope: &ScopeVariables<'_>,
    mut evaluate: impl FnMut(&Mapping, &Seen<'_, '_>) -> Outcome<Whole>,
) -> Outcome<Mapped<'a>> {
    let mut mapped = Mapped::default();
    for mapping in mappings {
        let result = evaluate(mapping, &Seen { scope, mapped: &mapped, target: &mapping.target })?;
        mapped.put(&mapping.target, result);
    }
    Ok(mapped)
}

/// The name and final value of a mapped variable.
fn result(name: &str, mapped: &Mapped<'_>, outside: Option<Bytes>) -> Outcome<(String, Bytes)> {
    let value = mapped.put_into(outside);
    variables::check_depth(name, &value, ErrorType::IoMappingError)?;
    Ok((name.to_owned(), value))
}

/// The variables that are visible to one mapping.
struct Seen<'a, 'b> {
    scope: &'a ScopeVariables<'a>,
    /// The results of earlier mappings.
    mapped: &'a Mapped<'b>,
    target: &'a [Arc<str>],
}

impl Seen<'_, '_> {
    fn tracing(&self) -> Tracing<'_> {
        let mut tracing = Tracing::new(self.scope, self, ErrorType::IoMappingError);
        tracing.is_shadowed |= self.mapped.entry(ROOT).is_some();
        tracing
    }

    /// The variable that an expression consists of, as it is stored: neither the digits of a number nor its
    /// sign are lost on the way through FEEL.
    fn stored(&self, feel: &skep_feel::Expression) -> Option<Whole> {
        let [name] = feel.variables() else { return None };
        if feel.text().trim() != &**name || self.mapped.entry(name).is_some() {
            return None;
        }
        Whole::stored(self.scope.stored(name)?)
    }
}

impl Variables for Seen<'_, '_> {
    fn get(&self, name: &str) -> Option<Value> {
        match self.mapped.entry(name) {
            Some(mapped) if mapped.is_whole() => Some(mapped.over(None)),
            Some(mapped) => Some(mapped.over(self.scope.get(name))),
            // An entry beside the target goes by its own name where no variable has it, as in Zeebe.
            None => self.scope.get(name).or_else(|| self.mapped.beside(self.target, name)),
        }
    }
}
