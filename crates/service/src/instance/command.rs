//! The `instance` commands of the operator and the aggregator.

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use ditto_announcement::ContractFlags;
use ditto_config::{ConfigError, OPERATOR_FLAG_VARIABLES};

use super::add::AddOptions;
use super::error::InstanceError;
use super::layout::{CONFIG_DIR, Instance, Role, network_of, read};
use super::migrate::migrate;
use super::service::Service;

#[derive(Subcommand)]
pub enum InstanceCommand {
    /// Write the configuration of a further instance, for another target chain or other keys, with free ports
    Add(Box<AddOptions>),
    /// List this machine's instances: service, target chain and configuration file
    List(ListOptions),
    /// Copy the files that a configuration names for its service. The units run this as root
    #[command(hide = true)]
    Prepare { file: PathBuf },
    /// Write into each configuration what the units of release 0.4 enforced. The package runs this once
    #[command(hide = true)]
    Migrate,
}

#[derive(Args)]
pub struct ListOptions {
    /// Directory of the configuration files
    #[arg(long, default_value = CONFIG_DIR, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// Print only the services' names
    #[arg(long, conflicts_with = "files")]
    services: bool,
    /// Print only the files
    #[arg(long)]
    files: bool,
}

impl InstanceCommand {
    /// Runs the command. `check` loads a file as the node would.
    ///
    /// # Errors
    /// Names the problem and the fix.
    pub fn act(
        &self,
        role: Role,
        check: impl Fn(&Path, &ContractFlags) -> Result<(), ConfigError>,
    ) -> anyhow::Result<()> {
        match self {
            Self::Add(options) => options.add(role, check)?,
            Self::List(options) => list(role, options)?,
            Self::Prepare { file } => {
                let service = Service::current(role).ok_or(InstanceError::NotAService)?;
                let mut layers = read(file)?;
                layers.ignore(&OPERATOR_FLAG_VARIABLES).environment("DITTO_", std::env::vars_os())?;
                service.copy_files(&layers)?;
            }
            Self::Migrate => {
                for instance in Instance::all(role, Path::new(CONFIG_DIR))? {
                    migrate(&instance)?;
                }
            }
        }
        Ok(())
    }
}

fn list(role: Role, options: &ListOptions) -> Result<(), InstanceError> {
    let instances = Instance::all(role, &options.dir)?;
    if instances.is_empty() {
        eprintln!("{} has no {}'s configuration", options.dir.display(), role.name());
    }
    for instance in instances {
        let file = instance.file(&options.dir);
        if options.services {
            println!("{}", instance.service());
        } else if options.files {
            println!("{}", file.display());
        } else {
            // A file that cannot be read is still listed.
            let network = read(&file).ok().and_then(|layers| network_of(&layers));
            let chain = network.map_or("unknown".to_owned(), |(chain, _)| chain);
            println!("{:<28} chain {chain:<9} {}", instance.service(), file.display());
        }
    }
    Ok(())
}
