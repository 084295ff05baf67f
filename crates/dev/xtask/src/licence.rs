//! Licence expressions, as `Cargo.toml` files carry them: whether the licences that we accept satisfy one.

/// Whether one of the choices that `expression` offers needs accepted licences only.
pub(crate) fn is_satisfied(expression: &str, accepted: &dyn Fn(&str) -> bool) -> bool {
    // Lax mode reads the old `MIT/Apache-2.0`. An expression that does not parse is not accepted.
    let Ok(expression) = spdx::Expression::parse_mode(expression, spdx::ParseMode::LAX) else {
        return false;
    };
    // An exception only ever grants more.
    expression.evaluate(|it| accepted(&it.license.to_string()) || accepted(&it.to_string()))
}

#[cfg(test)]
mod tests {
    use super::is_satisfied;

    #[test]
    fn a_choice_needs_one_accepted_licence() {
        let accepted = |licence: &str| ["MIT", "Apache-2.0"].contains(&licence);
        for fine in [
            "MIT",
            "GPL-3.0 OR MIT",
            "MIT/BSL-1.0",
            "(MIT OR ISC) AND Apache-2.0",
            "Apache-2.0 WITH LLVM-exception OR ISC",
            "MIT AND (ISC OR Apache-2.0)",
        ] {
            assert!(is_satisfied(fine, &accepted), "{fine}");
        }
        for refused in ["", "GPL-3.0", "MIT AND ISC", "(MIT", "MIT ISC", "ISC OR (MIT AND GPL-3.0)"]
        {
            assert!(!is_satisfied(refused, &accepted), "{refused}");
        }
    }
}
