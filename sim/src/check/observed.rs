//! Records the controller's output since the previous expectation and compares it with an `expect`
//! step.

use super::file::Expect;
use super::values::{CausePattern, GroupedIds, Id};
use evenkeel::core::{ExecutorId, Group, Name, Span, output::Cause};
use std::collections::{BTreeMap, BTreeSet};

/// The controller's output since the previous expectation, by kind.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    pub create: BTreeMap<ExecutorId, Group>,
    pub delete: BTreeSet<ExecutorId>,
    pub drain: BTreeSet<ExecutorId>,
    pub deadline: BTreeMap<ExecutorId, Span>,
    pub lose: BTreeMap<ExecutorId, Cause>,
    pub refuse: BTreeSet<ExecutorId>,
    pub label: BTreeSet<ExecutorId>,
    pub resize: BTreeMap<ExecutorId, u64>,
    pub more_memory: BTreeMap<ExecutorId, u64>,
    pub more_disk: BTreeMap<ExecutorId, u32>,
    pub create_claim: BTreeSet<Name>,
    pub reuse_claim: BTreeMap<ExecutorId, Name>,
    pub delete_claim: BTreeSet<Name>,
    pub avoid: BTreeSet<String>,
    pub fallback: BTreeMap<ExecutorId, u64>,
    pub restore: BTreeSet<ExecutorId>,
    pub halt: bool,
    pub list: u64,
    pub watch: u64,
    pub finding: BTreeSet<String>,
}

/// Options for comparing the observed output with an expectation.
#[derive(Clone, Copy, Debug)]
pub struct CompareOptions {
    /// The incarnation that bare executor numbers refer to.
    pub incarnation: u32,
    /// Whether to ignore kinds that the expectation does not list (`expect_within`).
    pub ignore_unlisted: bool,
    /// Whether to compare the number of list and watch requests even if the expectation omits them.
    pub counts_lists_and_watches: bool,
}

impl Observed {
    /// Returns one message for each kind of output that differs from `expected`.
    pub fn mismatches(&self, expected: &Expect, options: CompareOptions) -> Vec<String> {
        let mut mismatches = Vec::new();
        let name = |id: &ExecutorId| format_id(*id, options.incarnation);
        let mut ids = |kind: &str, expected: &Option<Vec<Id>>, actual: &BTreeSet<ExecutorId>| {
            if expected.is_none() && options.ignore_unlisted {
                return;
            }
            let wanted: BTreeSet<ExecutorId> = expected
                .iter()
                .flatten()
                .map(|id| id.resolve(options.incarnation))
                .collect();
            if wanted != *actual {
                let list = |ids: &BTreeSet<ExecutorId>| {
                    ids.iter().map(name).collect::<Vec<_>>().join(", ")
                };
                mismatches.push(format!(
                    "{kind}: expected [{}], got [{}]",
                    list(&wanted),
                    list(actual)
                ));
            }
        };
        ids("delete", &expected.delete, &self.delete);
        ids("drain", &expected.drain, &self.drain);
        ids("refuse", &expected.refuse, &self.refuse);
        ids("label", &expected.label, &self.label);
        if let Some(text) = self.create_mismatch(expected.create.as_ref(), options) {
            mismatches.insert(0, text);
        }
        if expected.lose.is_some() || !options.ignore_unlisted {
            let wanted: BTreeMap<ExecutorId, &CausePattern> = expected
                .lose
                .iter()
                .flat_map(|lose| &lose.0)
                .map(|(id, cause)| (id.resolve(options.incarnation), cause))
                .collect();
            let same = wanted.len() == self.lose.len()
                && wanted.iter().all(|(id, cause)| {
                    self.lose
                        .get(id)
                        .is_some_and(|got| cause_matches(cause, got))
                });
            if !same {
                let wanted = wanted
                    .iter()
                    .map(|(id, cause)| format!("{}: {}", name(id), format_cause_pattern(cause)));
                let got = self
                    .lose
                    .iter()
                    .map(|(id, cause)| format!("{}: {}", name(id), format_cause(cause)));
                mismatches.push(format!(
                    "lose: expected {{{}}}, got {{{}}}",
                    wanted.collect::<Vec<_>>().join(", "),
                    got.collect::<Vec<_>>().join(", ")
                ));
            }
        }
        for (kind, expected, actual) in [
            ("resize", &expected.resize, &self.resize),
            ("more_memory", &expected.more_memory, &self.more_memory),
        ] {
            let sizes = expected.as_ref().map(|sizes| {
                let sizes = sizes.0.iter();
                sizes
                    .map(|(id, bytes)| (id.resolve(options.incarnation), bytes.0))
                    .collect::<BTreeMap<_, _>>()
            });
            compare(&mut mismatches, kind, sizes, actual, options);
        }
        let percents = expected.more_disk.as_ref().map(|percents| {
            let percents = percents.0.iter();
            percents
                .map(|(id, percent)| (id.resolve(options.incarnation), *percent))
                .collect::<BTreeMap<_, _>>()
        });
        compare(
            &mut mismatches,
            "more_disk",
            percents,
            &self.more_disk,
            options,
        );
        let reused = expected.reuse_claim.as_ref().map(|claims| {
            let claims = claims.0.iter();
            claims
                .map(|(id, claim)| (id.resolve(options.incarnation), Name::from(claim.as_str())))
                .collect::<BTreeMap<_, _>>()
        });
        compare(
            &mut mismatches,
            "reuse_claim",
            reused,
            &self.reuse_claim,
            options,
        );
        compare(
            &mut mismatches,
            "create_claim",
            expected.create_claim,
            &(self.create_claim.len() as u64),
            options,
        );
        // Deletions of unused claims are compared only if the expectation lists them.
        if expected.delete_claim.is_some() {
            let deleted = self.delete_claim.len() as u64;
            compare(
                &mut mismatches,
                "delete_claim",
                expected.delete_claim,
                &deleted,
                options,
            );
        }
        if expected.avoid.is_some() {
            let expected = expected.avoid.clone();
            compare(&mut mismatches, "avoid", expected, &self.avoid, options);
        }
        if let Some(expected) = &expected.deadline {
            let expected = expected.0.iter();
            let expected = expected.map(|(id, time)| (id.resolve(options.incarnation), time.0));
            let expected = Some(expected.collect());
            compare(
                &mut mismatches,
                "deadline",
                expected,
                &self.deadline,
                options,
            );
        }
        if let Some(expected) = &expected.restore {
            let expected = expected.iter().map(|id| id.resolve(options.incarnation));
            let expected = Some(expected.collect());
            compare(&mut mismatches, "restore", expected, &self.restore, options);
        }
        if let Some(expected) = &expected.fallback {
            let expected = expected.0.iter();
            let expected = expected.map(|(id, nth)| (id.resolve(options.incarnation), *nth));
            let expected = Some(expected.collect());
            compare(
                &mut mismatches,
                "fallback",
                expected,
                &self.fallback,
                options,
            );
        }
        compare(
            &mut mismatches,
            "finding",
            expected.finding.clone(),
            &self.finding,
            options,
        );
        let halt = expected.halt.as_ref().map(|_| true);
        compare(&mut mismatches, "halt", halt, &self.halt, options);
        if options.counts_lists_and_watches || expected.list.is_some() {
            compare(&mut mismatches, "list", expected.list, &self.list, options);
        }
        if options.counts_lists_and_watches || expected.watch.is_some() {
            compare(
                &mut mismatches,
                "watch",
                expected.watch,
                &self.watch,
                options,
            );
        }
        mismatches
    }

    fn create_mismatch(
        &self,
        expected: Option<&GroupedIds>,
        options: CompareOptions,
    ) -> Option<String> {
        let resolve_ids = |ids: &[Id]| {
            ids.iter()
                .map(|id| id.resolve(options.incarnation))
                .collect::<BTreeSet<_>>()
        };
        let list = |ids: &BTreeSet<ExecutorId>| {
            let names: Vec<String> = ids
                .iter()
                .map(|id| format_id(*id, options.incarnation))
                .collect();
            format!("[{}]", names.join(", "))
        };
        let created: BTreeSet<ExecutorId> = self.create.keys().copied().collect();
        match expected {
            None if options.ignore_unlisted => None,
            None => (!created.is_empty())
                .then(|| format!("create: expected [], got {}", list(&created))),
            Some(GroupedIds::All(ids)) => {
                let wanted = resolve_ids(ids);
                (wanted != created)
                    .then(|| format!("create: expected {}, got {}", list(&wanted), list(&created)))
            }
            Some(GroupedIds::ByGroup(groups)) => {
                let mut got = BTreeMap::<&Group, BTreeSet<ExecutorId>>::new();
                for (id, group) in &self.create {
                    got.entry(group).or_default().insert(*id);
                }
                let wanted = groups.iter().filter(|(_, ids)| !ids.is_empty());
                let wanted: BTreeMap<&Group, BTreeSet<ExecutorId>> = wanted
                    .map(|(group, ids)| (group, resolve_ids(ids)))
                    .collect();
                let format_groups = |by_group: &BTreeMap<&Group, BTreeSet<ExecutorId>>| {
                    let groups = by_group
                        .iter()
                        .map(|(group, ids)| format!("{group}: {}", list(ids)));
                    groups.collect::<Vec<_>>().join(", ")
                };
                (wanted != got).then(|| {
                    format!(
                        "create: expected {{{}}}, got {{{}}}",
                        format_groups(&wanted),
                        format_groups(&got)
                    )
                })
            }
        }
    }
}

fn compare<T: Default + PartialEq + std::fmt::Debug>(
    mismatches: &mut Vec<String>,
    kind: &str,
    expected: Option<T>,
    actual: &T,
    options: CompareOptions,
) {
    if expected.is_none() && options.ignore_unlisted {
        return;
    }
    let wanted = expected.unwrap_or_default();
    if wanted != *actual {
        mismatches.push(format!("{kind}: expected {wanted:?}, got {actual:?}"));
    }
}

/// Formats an executor ID as a scenario file would write it while `incarnation` is running.
pub fn format_id(id: ExecutorId, incarnation: u32) -> String {
    if id.incarnation == incarnation {
        id.sequence.to_string()
    } else {
        format!("\"{id}\"")
    }
}

fn cause_matches(expected: &CausePattern, got: &Cause) -> bool {
    let detail = match got {
        Cause::AppFailed { exit_code } => {
            expected.reason.is_none()
                && expected
                    .exit_code
                    .is_none_or(|code| Some(code) == *exit_code)
        }
        Cause::StartFailed { reason }
        | Cause::CreateRejected { reason }
        | Cause::Unhealthy { reason } => {
            expected.exit_code.is_none()
                && expected
                    .reason
                    .as_deref()
                    .is_none_or(|expected_reason| expected_reason == &**reason)
        }
        _ => expected.exit_code.is_none() && expected.reason.is_none(),
    };
    expected.name == got.name() && detail
}

fn format_cause_pattern(cause: &CausePattern) -> String {
    match (cause.exit_code, &cause.reason) {
        (Some(code), _) => format!("{{{}: {{exit_code: {code}}}}}", cause.name),
        (_, Some(reason)) => format!("{{{}: {{reason: {reason}}}}}", cause.name),
        (None, None) => cause.name.clone(),
    }
}

/// Formats a cause and its details in scenario file syntax.
pub fn format_cause(cause: &Cause) -> String {
    format_cause_pattern(&match cause {
        Cause::AppFailed { exit_code } => CausePattern {
            name: cause.name().to_owned(),
            exit_code: *exit_code,
            reason: None,
        },
        Cause::StartFailed { reason }
        | Cause::CreateRejected { reason }
        | Cause::Unhealthy { reason } => CausePattern {
            name: cause.name().to_owned(),
            exit_code: None,
            reason: Some(reason.to_string()),
        },
        _ => CausePattern {
            name: cause.name().to_owned(),
            exit_code: None,
            reason: None,
        },
    })
}
