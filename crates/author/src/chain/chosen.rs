//! A workflow on the command line: its number, or its author's name for it.

use std::str::FromStr;

use anyhow::{Context, bail};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::options::Options;

use crate::chain::index::{self, Publication};
use crate::chain::network::Network;
use crate::model::manifest::session_of;
use crate::system::PROGRAM;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Chosen {
    Number(WorkflowId),
    Name(String),
}

impl std::fmt::Display for Chosen {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Number(id) => write!(formatter, "{id}"),
            Self::Name(name) => write!(formatter, "{name:?}"),
        }
    }
}

impl FromStr for Chosen {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.is_empty() {
            return Err("write the workflow's number, as `workflow list` prints it, or its name".into());
        }
        if !text.bytes().all(|byte| byte.is_ascii_digit()) {
            return Ok(Self::Name(text.to_owned()));
        }
        text.parse().map(Self::Number).map_err(|_| "no workflow has such a large number".into())
    }
}

impl Chosen {
    /// The workflow's number. A name is looked for among the workflows of the account in the network's file.
    ///
    /// # Errors
    /// When no workflow, or more than one, has the name.
    pub(crate) async fn id(&self, network: &Network) -> anyhow::Result<WorkflowId> {
        let name = match self {
            Self::Number(id) => return Ok(*id),
            Self::Name(name) => name,
        };
        let account = network.account.with_context(|| {
            format!(
                "whose workflow is {name:?}? By its name it is found in its own directory, or with `--network DIRECTORY`. Elsewhere, write its \
                 number: `{PROGRAM} list --account ADDRESS` prints it"
            )
        })?;
        let all = index::from_state(network, account).await?;
        let named: Vec<&Publication> = all.iter().filter(|one| self.is(one.id, &one.workflow)).collect();
        let open: Vec<&Publication> = named.iter().copied().filter(|one| !one.cancelled).collect();
        match (open.as_slice(), named.last()) {
            ([one], _) => Ok(one.id),
            // The last version of a cancelled workflow.
            ([], Some(last)) => Ok(last.id),
            ([], None) => bail!(
                "account {account} has published no workflow with the name {name:?}: `{PROGRAM} list{}` prints the numbers \
                 and names",
                network.flags
            ),
            (several, _) => {
                let ids: Vec<String> = several.iter().map(|one| one.id.to_string()).collect();
                bail!("{name:?} is the name of workflows {}: write the number of the one that is meant", ids.join(", "))
            }
        }
    }

    /// Whether this is the workflow. Not every publication has a name, but the session key is derived
    /// from the name.
    #[must_use]
    pub(crate) fn is(&self, id: WorkflowId, workflow: &WorkflowRegistry::Workflow) -> bool {
        match self {
            Self::Number(number) => *number == id,
            Self::Name(name) => {
                let options = std::str::from_utf8(&workflow.args).ok().and_then(|args| Options::read(args).ok());
                let published = options.map(|options| options.name).filter(|name| !name.is_empty());
                match published {
                    Some(published) => published == *name,
                    None => workflow.sessionKey == session_of(workflow.account, name),
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::twice;

    #[test]
    fn a_workflow_is_chosen_by_its_number_or_name() {
        let chosen = |text: &str| text.parse::<Chosen>();
        assert_eq!(chosen("5"), Ok(Chosen::Number(5)));
        assert_eq!(chosen("savings"), Ok(Chosen::Name("savings".into())));
        assert!(chosen("").is_err() && chosen("99999999999999999999").is_err());
        let mut workflow = twice().workflow;
        assert!(chosen("5").unwrap().is(5, &workflow) && !chosen("5").unwrap().is(6, &workflow));
        assert!(!chosen("savings").unwrap().is(5, &workflow));
        workflow.sessionKey = session_of(workflow.account, "savings");
        assert!(chosen("savings").unwrap().is(5, &workflow));
        workflow.args = br#"{"$ditto":{"name":"rent"}}"#.to_vec().into();
        assert!(chosen("rent").unwrap().is(5, &workflow) && !chosen("savings").unwrap().is(5, &workflow));
    }
}
