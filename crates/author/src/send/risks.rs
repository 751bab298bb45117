//! Refuses a publication that has a definite mistake, or a known risk of a wrong payment that its author has not accepted.

use std::fmt;

use ditto_evaluator::{Code, Diagnostic};

/// The findings that prevent a publication.
#[derive(Debug)]
pub(crate) struct Refusal {
    pub findings: Vec<Diagnostic>,
}

/// Reads the name of a risk that an author accepts.
pub(crate) fn parse(name: &str) -> Result<Code, String> {
    Code::risks().find(|risk| risk.name() == name).ok_or_else(|| {
        let names = Vec::from_iter(Code::risks().map(Code::name));
        format!("`{name}` is not a risk. The risks are {}", names.join(", "))
    })
}

pub(crate) fn check(findings: &[Diagnostic], accepted: &[Code]) -> Result<(), Refusal> {
    let is_open_risk = |code: Code| code.is_risk() && !accepted.contains(&code);
    let refused = findings.iter().filter(|finding| finding.is_error() || is_open_risk(finding.code));
    let findings = Vec::from_iter(refused.cloned());
    if findings.is_empty() { Ok(()) } else { Err(Refusal { findings }) }
}

impl Refusal {
    /// The names of the risks to accept, each once. `None` if there is also a mistake, which cannot be accepted.
    pub(crate) fn acceptable(&self) -> Option<Vec<&'static str>> {
        if self.findings.iter().any(Diagnostic::is_error) {
            return None;
        }
        let is_found = |risk: &Code| self.findings.iter().any(|finding| finding.code == *risk);
        Some(Code::risks().filter(is_found).map(Code::name).collect())
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for finding in &self.findings {
            writeln!(f, "{}: {finding}", finding.code.name())?;
        }
        f.write_str("Nothing was sent or written")?;
        match self.acceptable() {
            Some(names) => write!(f, ". Correct this or, if it is intended, add `--accept {}`", names.join(",")),
            None => Ok(()),
        }
    }
}

impl std::error::Error for Refusal {}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn each_risk_is_accepted_by_its_own_name() {
        let findings = [
            Code::NoContract.warning("no code"),
            Code::ListIsPublic.warning("public"),
            Code::Duplicate.warning("twin"),
        ];
        let refusal = |accepted: &[Code]| check(&findings, accepted).err().map(|refusal| refusal.to_string());
        assert!(refusal(&[]).unwrap().ends_with("`--accept duplicate,no_contract`"));
        let rest = refusal(&[Code::Duplicate]).unwrap();
        assert!(
            rest.starts_with("no_contract: no code\nNothing") && rest.ends_with("`--accept no_contract`"),
            "{rest}"
        );
        assert_eq!(refusal(&[Code::Duplicate, Code::NoContract]), None);
    }

    #[test]
    fn neither_a_mistake_nor_advice_can_be_accepted() {
        let refusal = check(&[Code::EditPaysAgain.error("keys switch")], &[Code::EditPaysAgain]).unwrap_err();
        assert!(!refusal.to_string().contains("--accept"));
        assert_eq!(parse("no_contract"), Ok(Code::NoContract));
        assert!(parse("list_is_public").unwrap_err().contains("no_contract"));
    }
}
