//! Reads and writes the file of a [`TestCase`].

use super::{Cluster, GroupSpec, Happening, Protections, TestCase};
use crate::{
    case_file::{self, ExpectedViolation, FORMAT, ParseError},
    engine::EngineBehavior,
};
use evenkeel::core::{Group, Span, Time, input::Shutdown};
use serde::Deserialize;
use serde_json::{Value, json, value::Serializer};
use std::{collections::BTreeMap, path::Path};

/// Contents of a test case file. `config` only contains the values that differ from the defaults.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
struct File {
    format: u32,
    seed: u64,
    #[serde(default)]
    verdict: Option<ExpectedViolation>,
    lease: bool,
    owner: bool,
    #[serde(default)]
    protections: Protections,
    lasts: Span,
    #[serde(default)]
    config: Value,
    cluster: Cluster,
    groups: BTreeMap<Group, GroupSpec>,
    engine: EngineBehavior,
    #[serde(default)]
    ends: Option<Shutdown>,
    #[serde(default)]
    ends_at: Option<Time>,
    #[serde(default)]
    absurd: bool,
    #[serde(default)]
    happenings: Vec<Happening>,
}

impl TestCase {
    /// Reads the test case at `path`, along with its expected violation if the file records one.
    ///
    /// # Errors
    /// Fails if the file cannot be read or is not a valid test case. The error names the file, the
    /// location and the problem.
    pub fn read(path: &Path) -> Result<(Self, Option<ExpectedViolation>), ParseError> {
        case_file::read(path, Self::parse)
    }

    /// Parses a test case from YAML, along with its expected violation if the text records one.
    ///
    /// # Errors
    /// Fails if the text is not a valid test case.
    pub fn parse(text: &str) -> Result<(Self, Option<ExpectedViolation>), ParseError> {
        case_file::check_target(case_file::MAIN_TARGET, text)?;
        let file: File = case_file::from_yaml(text)?;
        debug_assert_eq!(file.format, FORMAT);
        let config = case_file::config::deserialize(file.config)
            .map_err(|error| ParseError(error.to_string()))?;
        if file.protections.fleet.is_some() && file.groups.len() != 1 {
            return Err(ParseError("a Fleet must have exactly one group".to_owned()));
        }
        let case = Self {
            seed: file.seed,
            config,
            lease: file.lease,
            owner: file.owner,
            protections: file.protections,
            cluster: file.cluster,
            groups: file.groups,
            engine: file.engine,
            lasts: file.lasts,
            happenings: file.happenings,
            ends: file.ends,
            ends_at: file.ends_at,
            absurd: file.absurd,
        };
        Ok((case, file.verdict))
    }

    /// Serializes the test case to YAML, with its expected violation and with `timeline` appended
    /// as comments.
    #[must_use]
    pub fn write(&self, expected: Option<&ExpectedViolation>, timeline: &[String]) -> String {
        let config = case_file::config::serialize(&self.config, Serializer);
        let mut fields = vec![
            ("seed", json!(self.seed)),
            ("lasts", json!(self.lasts)),
            ("lease", json!(self.lease)),
            ("owner", json!(self.owner)),
            ("config", config.unwrap_or_default()),
            ("cluster", json!(self.cluster)),
            ("groups", json!(self.groups)),
            ("engine", json!(self.engine)),
        ];
        let protections = Some(self.protections).filter(|it| *it != Protections::default());
        fields.extend(protections.map(|it| ("protections", json!(it))));
        fields.extend(self.ends.map(|shutdown| ("ends", json!(shutdown))));
        fields.extend(self.ends_at.map(|at| ("ends-at", json!(at))));
        fields.extend(self.absurd.then_some(("absurd", json!(true))));
        fields.push(("happenings", json!(self.happenings)));
        case_file::write(expected, fields, timeline)
    }
}
