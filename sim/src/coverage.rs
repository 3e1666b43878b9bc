//! The coverage table, which counts how often each rule fired during or within a minute after each
//! kind of fault.

use crate::test_case::Kind;
use evenkeel::core::{
    Output, Span, Time,
    input::{Checkpoint, LeaseResult},
    observed::Input,
    output::{Cause, Notice, Why},
    plan::{Finding, Status, Unmet},
};

macro_rules! rules {
    ($($rule:ident = $name:literal,)*) => {
        /// The rules whose decisions are visible in a controller's inputs and outputs.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[allow(missing_docs, reason = "the rules are described in docs/reference/rules.md")]
        pub enum Rule {
            $($rule,)*
        }

        impl Rule {
            /// All rules.
            pub const ALL: &[Rule] = &[$(Rule::$rule),*];

            /// Returns the rule's name in `docs/reference/rules.md`.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$rule => $name),* }
            }
        }
    };
}

rules! {
    See1 = "SEE-1",
    See2 = "SEE-2",
    See3 = "SEE-3",
    See4 = "SEE-4",
    See5 = "SEE-5",
    Grow1 = "GROW-1",
    Grow2 = "GROW-2",
    Grow3 = "GROW-3",
    Grow4 = "GROW-4",
    Grow5 = "GROW-5",
    Grow6 = "GROW-6",
    Shrink1 = "SHRINK-1",
    Shrink2 = "SHRINK-2",
    Shrink3 = "SHRINK-3",
    Shrink4 = "SHRINK-4",
    Shrink5 = "SHRINK-5",
    End1 = "END-1",
    End2 = "END-2",
    End3 = "END-3",
    End4 = "END-4",
    Fail1 = "FAIL-1",
    Fail2 = "FAIL-2",
    Fail3 = "FAIL-3",
    Live1 = "LIVE-1",
    Live2 = "LIVE-2",
    Live4 = "LIVE-4",
    Roll = "ROLL",
    Claim = "CLAIM",
    Size = "SIZE",
    Spot = "SPOT",
}

/// Number of rules.
const COUNT: usize = Rule::ALL.len();

/// How long after the end of a fault a rule's decision is still attributed to that fault.
const WINDOW: Span = Span::seconds(60);

/// Counts how often each rule fired during or within a minute after each kind of fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Coverage {
    /// Decision counts, indexed by fault kind and then by rule.
    counts: Vec<[u64; COUNT]>,
    /// Number of injections of each fault kind.
    injections: Vec<u64>,
    /// For each fault kind, the time until which decisions are attributed to it.
    active_until: Vec<Time>,
    /// For each fault kind, whether it is active for the whole run.
    permanent: Vec<bool>,
    /// Indexes of the active fault kinds. Expired ones are removed lazily.
    active: Vec<usize>,
}

impl Default for Coverage {
    fn default() -> Self {
        let kinds = Kind::ALL.len();
        Self {
            counts: vec![[0; COUNT]; kinds],
            injections: vec![0; kinds],
            active_until: vec![Time(0); kinds],
            permanent: vec![false; kinds],
            active: Vec::new(),
        }
    }
}

impl Coverage {
    /// Records the injection of a fault that lasts for `duration`.
    pub(crate) fn record_fault(&mut self, now: Time, kind: Kind, duration: Span) {
        let kind = kind as usize;
        self.injections[kind] += 1;
        let active_until = now.after(duration).after(WINDOW);
        self.active_until[kind] = self.active_until[kind].max(active_until);
        self.activate(kind);
    }

    /// Records a fault that is active for the whole run.
    pub fn record_permanent_fault(&mut self, kind: Kind) {
        self.injections[kind as usize] += 1;
        self.permanent[kind as usize] = true;
        self.activate(kind as usize);
    }

    fn activate(&mut self, kind: usize) {
        if !self.active.contains(&kind) {
            self.active.push(kind);
        }
    }

    /// Records the rules that an input exercises. `is_stale` means that the input is older than the
    /// controller's view.
    pub(crate) fn on_input(&mut self, now: Time, input: &Input, is_stale: bool) {
        if is_stale {
            self.record_rule(now, Rule::See2);
        }
        if let Input::Lease(LeaseResult::Held { memory, .. }) = input
            && *memory != Checkpoint::default()
        {
            self.record_rule(now, Rule::Live2);
        }
    }

    pub(crate) fn on_output(&mut self, now: Time, output: &Output) {
        match output {
            Output::Execute { why: reason, .. } => self.record_rule(now, rule_for(*reason)),
            Output::List { .. } | Output::Watch { .. } => self.record_rule(now, Rule::See4),
            Output::Lease(_) => self.record_rule(now, Rule::Live1),
            Output::Notice(notice) => {
                for rule in rules_for_notice(notice) {
                    self.record_rule(now, rule);
                }
            }
            Output::Status(status) => {
                for rule in rules_for_status(status) {
                    self.record_rule(now, rule);
                }
            }
            Output::Finished => self.record_rule(now, Rule::Live4),
            Output::Close { .. } => {}
        }
    }

    fn record_rule(&mut self, now: Time, rule: Rule) {
        let (active_until, permanent) = (&self.active_until, &self.permanent);
        self.active
            .retain(|kind| permanent[*kind] || now < active_until[*kind]);
        for kind in &self.active {
            self.counts[*kind][rule as usize] += 1;
        }
    }

    /// Starts a new run, in which the faults of the previous run are no longer active.
    pub fn start_run(&mut self) {
        self.active.clear();
        self.active_until.fill(Time(0));
        self.permanent.fill(false);
    }

    /// Adds the counts of `other` to this table.
    pub fn add(&mut self, other: &Self) {
        for (row, other_row) in self.counts.iter_mut().zip(&other.counts) {
            for (total, count) in row.iter_mut().zip(other_row) {
                *total += count;
            }
        }
        for (total, count) in self.injections.iter_mut().zip(&other.injections) {
            *total += count;
        }
    }

    /// Returns how often `rule` fired during or within a minute after a fault of this kind.
    #[must_use]
    pub fn count(&self, kind: Kind, rule: Rule) -> u64 {
        self.counts[kind as usize][rule as usize]
    }

    /// Returns how often a fault of this kind was injected.
    #[must_use]
    pub fn injection_count(&self, kind: Kind) -> u64 {
        self.injections[kind as usize]
    }
}

fn rules_for_notice(notice: &Notice) -> Vec<Rule> {
    match notice {
        Notice::Started { .. } => vec![Rule::See1],
        Notice::Drain { why: reason, .. } => vec![rule_for(*reason)],
        Notice::Refuse { .. } => vec![Rule::Shrink3],
        Notice::Lost { cause, .. } => {
            let mut rules = vec![Rule::End1];
            match cause {
                Cause::Missing => rules.push(Rule::End3),
                Cause::Vanished => rules.push(Rule::Grow5),
                Cause::StartTimeout | Cause::StartFailed { .. } => rules.push(Rule::Grow6),
                Cause::CreateRejected { .. } => rules.extend([Rule::Fail3, Rule::Grow3]),
                _ => {}
            }
            if !cause.is_failure() {
                rules.push(Rule::End4);
            }
            rules
        }
        Notice::Raised(finding) | Notice::Cleared(finding) => match finding {
            Finding::MalformedPod(_) | Finding::NodeUnreachable(_) => vec![Rule::See1],
            Finding::RevisionWentBack => vec![Rule::See2],
            Finding::GhostPod(_) | Finding::Superseded | Finding::IllegalState(_) => {
                vec![Rule::See3]
            }
            Finding::UnknownExecutor(_) => vec![Rule::Shrink3],
            Finding::StrayedPod(_) | Finding::Undecodable(_) => vec![Rule::See4],
            Finding::UnknownGroup(_) => vec![Rule::Shrink4],
            Finding::NameTaken(_) => vec![Rule::Grow3],
            Finding::Stuck(_) | Finding::StrayAnswer => vec![Rule::See5],
            Finding::SuspiciousLoss => vec![Rule::Shrink5],
            Finding::Refused { .. } => vec![Rule::Fail3],
            Finding::TargetTooLarge(_) => vec![Rule::Grow2],
            other => unreachable!("the simulator does not know {other:?}"),
        },
        Notice::Halted => vec![Rule::Fail1],
        Notice::Backoff { .. } => vec![Rule::Fail2],
        other => unreachable!("the simulator does not know {other:?}"),
    }
}

fn rules_for_status(status: &Status) -> Vec<Rule> {
    let unmet = status.groups.values().flat_map(|group| &group.unmet);
    let mut rules: Vec<Rule> = unmet
        .filter(|(_, unfilled)| unfilled.executors > 0)
        .filter_map(|(unmet, _)| {
            Some(match unmet {
                Unmet::NoDesired | Unmet::NoLease | Unmet::NotSynced => Rule::Live1,
                Unmet::Suspended => Rule::Shrink4,
                Unmet::Halted => Rule::Fail1,
                Unmet::BackingOff => Rule::Fail2,
                Unmet::NamespaceGone | Unmet::Quota | Unmet::NotPermitted | Unmet::Unreachable => {
                    Rule::Fail3
                }
                Unmet::Throttled | Unmet::Ramp => Rule::Grow4,
                Unmet::PendingCap | Unmet::FleetPendingCap | Unmet::MaxExecutors => Rule::Grow2,
                Unmet::WaitingForTermination => Rule::Grow1,
                Unmet::WaitingForClaim => Rule::Claim,
                Unmet::WaitingForAnswer => Rule::See5,
                Unmet::WaitingForSchedule
                | Unmet::Starting
                | Unmet::WaitingForRegistration
                | Unmet::Excess => return None,
                other => unreachable!("the simulator does not know {other:?}"),
            })
        })
        .collect();
    if status.groups.values().any(|group| group.rolling > 0) {
        rules.push(Rule::Roll);
    }
    rules.sort_unstable();
    rules.dedup();
    rules
}

fn rule_for(reason: Why) -> Rule {
    match reason {
        Why::Grow1 => Rule::Grow1,
        Why::Grow6 => Rule::Grow6,
        Why::Shrink1 => Rule::Shrink1,
        Why::Shrink2 => Rule::Shrink2,
        Why::Shrink4 => Rule::Shrink4,
        Why::End1 => Rule::End1,
        Why::End2 => Rule::End2,
        Why::Live4 => Rule::Live4,
        Why::See3 => Rule::See3,
        Why::Roll => Rule::Roll,
        Why::Claim => Rule::Claim,
        Why::Size => Rule::Size,
        Why::Spot => Rule::Spot,
        other => unreachable!("the simulator does not know {other:?}"),
    }
}
