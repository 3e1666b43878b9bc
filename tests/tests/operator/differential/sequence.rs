//! Generates what users and the cluster do to a workload.

use crate::restrictions::Policy;
use fastrand::Rng;
use serde_json::{Value, json};

/// How the pods of a template behave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Quality {
    Good,
    NeverReady,
    Crashes,
    ImageMissing,
}

impl Quality {
    pub const ALL: [Self; 4] = [
        Self::Good,
        Self::NeverReady,
        Self::Crashes,
        Self::ImageMissing,
    ];
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    Scale(u64),
    Release(Quality),
    Rollback,
    /// A container of a Ready pod exits: the worker, or else its sidecar.
    Crash {
        worker: bool,
        exit_code: i32,
    },
    /// A Ready pod fails its readiness probe until [`Step::Heal`].
    Unready,
    /// This many Ready pods are deleted.
    Delete(usize),
    /// A node with this many Ready pods is lost. They are evicted at the next step.
    LoseNode(usize),
    /// The nodes have room for this many more pods than are scheduled now.
    FillNodes(usize),
    /// The node with all running pods is drained. A Fleet with `surviveDrains` moves its pods itself.
    DrainNode,
    /// After [`Step::Heal`], the workload is deleted, and applied again this many milliseconds later.
    Reapply(u64),
    /// All objects of the workload are lost, and restored from a backup.
    Restore,
    Heal,
}

/// What happens to the operator during a step. It is down until the step has been applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Incident {
    Outage,
    /// The next operator runs in another namespace, with another token key and the same URL.
    Move,
    /// The installation is deleted, and created again.
    Uninstall,
}

/// Draws the incident of each step in a batch. The first step, which starts the pods, has none.
pub fn incidents(batch: u64, length: usize) -> Vec<Option<Incident>> {
    let mut incidents = [Incident::Outage, Incident::Move, Incident::Uninstall]
        .map(Some)
        .to_vec();
    incidents.resize(length, None);
    Rng::with_seed(batch).shuffle(&mut incidents);
    incidents.insert(0, None);
    incidents
}

/// Lower seeds have no probes, for which each wave must wait until the operator's next poll.
const FIRST_PROBED_SEED: u64 = 100;

/// The restrictions of the namespaces, and the Fleet's options.
#[derive(Clone, Copy, Debug)]
pub struct Extras {
    pub policy: Option<Policy>,
    pub secret_quota: Option<u32>,
    pub is_probed: bool,
    pub survives_drains: bool,
}

impl Extras {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::with_seed(!seed);
        let policies = [
            None,
            None,
            Some(Policy::NoSecretVariables),
            Some(Policy::NeedsLabel),
        ];
        Self {
            policy: policies[rng.usize(..4)],
            secret_quota: (rng.u8(..3) == 0).then(|| rng.u32(..8)),
            is_probed: rng.u8(..3) == 0 && seed >= FIRST_PROBED_SEED,
            survives_drains: rng.bool(),
        }
    }

    /// Returns whether the Fleet needs `workerIdentity: PodAddress`. A quota on Secrets always does,
    /// because no controller frees it here.
    pub fn restricts_secrets(self) -> bool {
        self.secret_quota.is_some() || matches!(self.policy, Some(Policy::NoSecretVariables))
    }
}

/// The choices of one seed.
pub struct Sequence {
    pub replicas: u64,
    pub max_surge: Value,
    pub max_unavailable: Value,
    pub has_sidecar: bool,
    pub workers_report: bool,
    pub extras: Extras,
    /// Each step, with the number of times that the kubelet starts pods before the next step. `None`
    /// means until nothing changes.
    pub steps: Vec<(Step, Option<usize>)>,
}

impl Sequence {
    /// Generates `length` steps, between a first one that starts the pods and two that repair
    /// everything. Even seeds use no percentages, which version 0.1 lacks.
    pub fn new(seed: u64, length: usize) -> Self {
        let mut rng = Rng::with_seed(seed);
        let limits = match seed % 2 {
            0 => json!([[1, 0], [2, 1], [0, 1], [3, 0]]),
            _ => json!([["25%", "25%"], ["25%", 0], ["100%", 0], [0, "50%"]]),
        };
        let limits = &limits[rng.usize(..4)];
        let mut steps = vec![(Step::Heal, None)];
        for _ in 0..length {
            let waves = (rng.u8(..4) == 0).then(|| rng.usize(..3));
            let step = random_step(&mut rng);
            // A Fleet may adopt its pods, so the next step would hit pods that only it has running.
            steps.push((step, waves.filter(|_| !matches!(step, Step::Reapply(_)))));
        }
        steps.extend([(Step::Heal, None), (Step::Release(Quality::Good), None)]);
        Self {
            replicas: rng.u64(1..=5),
            max_surge: limits[0].clone(),
            max_unavailable: limits[1].clone(),
            has_sidecar: rng.bool(),
            workers_report: rng.u8(..4) > 0,
            extras: Extras::new(seed),
            steps,
        }
    }

    /// Returns how many of `replicas` pods a rollout must keep available.
    pub fn min_available(&self, replicas: u64) -> u64 {
        let unavailable = match self.max_unavailable.as_str() {
            Some(text) => {
                replicas
                    * text
                        .trim_end_matches('%')
                        .parse::<u64>()
                        .expect("a percentage")
                    / 100
            }
            None => self.max_unavailable.as_u64().expect("a number"),
        };
        // Without a surge, a rollout could not begin.
        replicas.saturating_sub(unavailable.max((self.max_surge == 0).into()))
    }
}

fn random_step(rng: &mut Rng) -> Step {
    match rng.u8(..18) {
        0..4 => Step::Scale(rng.u64(..=6)),
        4..6 => Step::Release(Quality::Good),
        6..8 => Step::Release(Quality::ALL[rng.usize(1..4)]),
        8 => Step::Rollback,
        9 => Step::Crash {
            worker: rng.bool(),
            exit_code: [0, 1, 137][rng.usize(..3)],
        },
        10 => Step::Unready,
        11 => Step::Delete(rng.usize(1..=3)),
        12 => Step::DrainNode,
        13 => Step::LoseNode(rng.usize(1..=2)),
        14 => Step::FillNodes(rng.usize(..2)),
        15 => Step::Reapply([0, 1000][rng.usize(..2)]),
        16 => Step::Restore,
        _ => Step::Heal,
    }
}
