//! Workflows as files and as published bytes: manifest, project, policy, limits and documents. Nothing here uses a network.

pub(crate) mod amount;
pub(crate) mod attempts;
pub(crate) mod bundle;
pub(crate) mod calendar;
pub(crate) mod checksum;
pub(crate) mod crossing;
pub(crate) mod curated_steps;
mod declared;
pub(crate) mod decoder;
pub(crate) mod describe;
pub(crate) mod document;
pub(crate) mod due;
pub(crate) mod due_dates;
pub(crate) mod erc20;
pub(crate) mod excerpt;
pub(crate) mod foreign_packages;
pub(crate) mod funding;
pub(crate) mod grant;
pub(crate) mod limits;
pub(crate) mod manifest;
pub(crate) mod outcome;
pub(crate) mod payments;
pub(crate) mod project;
pub(crate) mod publication;
pub(crate) mod restored;
pub(crate) mod same_json;
pub(crate) mod schedule;
pub(crate) mod sentence;
pub(crate) mod session;
pub(crate) mod state;
pub(crate) mod tokens;
pub(crate) mod units;
pub(crate) mod urgency;
pub(crate) mod trouble;

