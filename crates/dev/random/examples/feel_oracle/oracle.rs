//! Runs a case on both engines, and reduces a difference to its smallest cause.

use crate::case::{Case, Comparison, FAILED, REJECTED};
use crate::grammar::Term;
use crate::reference::Reference;
use crate::skep::Skep;
use crate::table::Table;
use crate::{Result, VARIABLES};

pub(crate) struct Oracle {
    reference: Reference,
    skep: Skep,
}

impl Oracle {
    pub(crate) fn new(reference: Reference) -> Result<Oracle> {
        Ok(Oracle { reference, skep: Skep::new(VARIABLES)? })
    }

    /// Replaces the variables of all further cases.
    pub(crate) fn set_variables(&mut self, values: &serde_json::Value) -> Result<()> {
        self.skep = Skep::new(&values.to_string())?;
        self.reference.set_variables(values)
    }

    pub(crate) fn compare(&mut self, case: &Case) -> Result<Comparison> {
        let (reference, skep) = (self.reference.evaluate(case)?, self.skep.evaluate(case)?);
        Ok(Comparison { case: case.to_string(), normalized: case.to_string(), reference, skep })
    }

    pub(crate) fn replay(&mut self, case: &Case) -> Result<Comparison> {
        match case {
            Case::Table(table) => self.check_table(table.clone()),
            other => self.compare(other),
        }
    }

    /// If the term differs, returns the comparison of its innermost operand that differs too, with
    /// named arguments only if they are the cause.
    pub(crate) fn check_term(&mut self, term: &Term) -> Result<Comparison> {
        let comparison = self.compare(&Case::parse(&term.text())?)?;
        if comparison.agrees() {
            return Ok(comparison);
        }
        if let Some(positional) = &term.positional {
            let without_names = self.check_term(positional)?;
            if !without_names.agrees() {
                return Ok(without_names);
            }
        }
        let mut values = Vec::new();
        for operand in &term.operands {
            let inner = self.check_term(operand)?;
            if !inner.agrees() {
                return Ok(inner);
            }
            let has_value = ![FAILED, REJECTED].contains(&inner.skep.as_str());
            values.push(if has_value { inner.skep } else { inner.case });
        }
        Ok(Comparison { normalized: term.text_with(values), ..comparison })
    }

    /// If the table differs, returns the comparison of a minimal table that differs, or that of its
    /// input entry on which the engines disagree whether it matches.
    pub(crate) fn check_table(&mut self, table: Table) -> Result<Comparison> {
        let comparison = self.compare(&Case::Table(table.clone()))?;
        if comparison.agrees() {
            return Ok(comparison);
        }
        for smaller in table.shrunk() {
            if !self.compare(&Case::Table(smaller.clone()))?.agrees() {
                return self.check_table(smaller);
            }
        }
        for entry in table.input_entries() {
            let entry = self.compare(&entry)?;
            let is_mismatch = |outcome: &str| matches!(outcome, "false" | "null");
            let both_mismatch = is_mismatch(&entry.reference) && is_mismatch(&entry.skep);
            if !entry.agrees() && !both_mismatch {
                return Ok(entry);
            }
        }
        Ok(comparison)
    }
}
