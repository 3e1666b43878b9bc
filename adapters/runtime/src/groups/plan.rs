//! Builds a sample of each request that a fleet makes, with the code that builds the real ones.

use super::{desired::DesiredState, request::RequestMaker};
use crate::credentials::Credentials;
use evenkeel_api::{expiry::anchor_name, owner::Owner, pod::OwnerReference};
use evenkeel_core::{
    ActionId, Controller, ExecutorId, Group, ID_PART_MAX, Name, Time, Uid,
    fleet::{ActionWrite, Lifetime, SecretId, Write},
    observed::Refusal,
    output::{Action, Why},
};
use evenkeel_port::{
    Request,
    admission::{Plan, Planned, Samples},
    template::Extras,
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

/// The maximum number of templates from which other objects are derived.
const MAX_SAMPLES: usize = 8;
/// The UID of an object that does not exist yet.
const NO_UID: &str = "00000000-0000-0000-0000-000000000000";

impl RequestMaker {
    /// Returns a pod for each of the first distinct templates, followed by its restricted variant.
    pub(crate) fn samples(&self) -> Vec<Value> {
        let mut seen = BTreeSet::new();
        let distinct = self
            .templates
            .groups()
            .filter(|(_, hash)| seen.insert(*hash));
        let (executor, mut samples) = (ExecutorId::new(1, 1), Vec::new());
        for (group, hash) in distinct.take(MAX_SAMPLES) {
            let restricted = self.restricted_template(group, hash, executor);
            for maker in std::iter::once(self).chain(&restricted) {
                let pod = maker.pod(executor, &Extras::default(), group, hash, &[]);
                samples.extend(pod.ok().and_then(|pod| pod.parse::<Value>().ok()));
            }
        }
        samples.dedup();
        samples
    }
}

/// A copy of what a plan is built from, so that template functions run without a lock held.
pub(crate) struct PlanSource {
    requests: Arc<RequestMaker>,
    /// Each group's template and target.
    groups: Vec<(Group, u64, u64)>,
    lifetime: Lifetime,
    credentials: Credentials,
    /// The time limit of an operation on the Lease, or `None` if the fleet takes no lease.
    lease_timeout: Option<Duration>,
}

impl PlanSource {
    pub fn new(
        desired: &DesiredState,
        credentials: Credentials,
        lease_timeout: Option<Duration>,
    ) -> Self {
        let groups = desired.groups.iter().map(|(group, it)| {
            let target = it.target.min(it.maximum.unwrap_or(u64::MAX));
            (group.clone(), it.template, target)
        });
        Self {
            requests: desired.requests.clone(),
            groups: groups.collect(),
            lifetime: desired.policy().lifetime(),
            credentials,
            lease_timeout,
        }
    }

    pub fn samples(&self) -> Samples {
        let requests = self.requests.clone();
        Arc::new(move || requests.samples())
    }

    pub fn build(mut self) -> Plan {
        let expires = self.lifetime == Lifetime::Driver;
        // A policy may refuse a pod without an owner.
        if expires && self.requests.owner.is_none() {
            let anchor = OwnerReference {
                api_version: "coordination.k8s.io/v1".to_owned(),
                kind: "Lease".to_owned(),
                name: anchor_name(&self.requests.fleet),
                uid: NO_UID.to_owned(),
            };
            Arc::make_mut(&mut self.requests).owner = Some(anchor);
        }
        let (config, fleet) = (self.requests.config.clone(), self.requests.fleet.clone());
        let mut planner = Planner {
            source: &self,
            controller: Controller::new(config, fleet),
            planned: BTreeMap::new(),
        };
        planner.add_all();
        let config = &self.requests.config;
        Plan {
            requests: planner.planned.into_values().collect(),
            samples: self.samples(),
            request_timeout: Duration::from_millis(config.growing.request_timeout.0),
            lease_timeout: self.lease_timeout,
            expires,
            owner: match self.lifetime {
                Lifetime::Owner(owner) => Some(Owner::Object {
                    api_version: Some(owner.api_version),
                    kind: owner.kind,
                    name: owner.name,
                }),
                _ => None,
            },
            resolves_owner: false,
        }
    }
}

struct Planner<'a> {
    source: &'a PlanSource,
    controller: Controller,
    /// The requests by kind and by content.
    planned: BTreeMap<(&'static str, String), Planned>,
}

impl Planner<'_> {
    fn add_all(&mut self) {
        let (source, uid) = (self.source, Uid::from(NO_UID));
        // No real executor has this id.
        let executor = ExecutorId::new(1, ID_PART_MAX);
        let claim = Name::from(format!("{}-claim-{executor}", source.requests.fleet));
        let delete = Action::Delete {
            executor,
            uid: None,
            revision: None,
        };
        self.add(action(delete), String::new(), None);
        // A change of a pod's owner needs the same permission, whatever the config says.
        let mark = Action::MarkFinished {
            executor,
            uid: uid.clone(),
        };
        self.add(action(mark), String::new(), None);
        let secret = Write::Secret(SecretId::of(executor), Vec::new());
        if source.credentials.need_secrets() {
            self.add(secret.clone(), String::new(), None);
        }
        for (group, template, target) in &source.groups {
            let config = source.requests.config.group(group);
            let claims = Vec::from_iter(config.claims.as_ref().map(|_| claim.clone()));
            let fallbacks = config.fallbacks.iter().map(|it| it.template).enumerate();
            let fallbacks = fallbacks.map(|(index, template)| (Some(index), template, 0));
            for (fallback, template, target) in
                [(None, *template, *target)].into_iter().chain(fallbacks)
            {
                let Some(pod) = source.requests.template(group, template, executor) else {
                    continue;
                };
                let (path, can_restrict) = (
                    source.requests.claim_paths.get(group),
                    pod.where_restricted().is_some(),
                );
                let variant = format!(
                    "{fallback:?} {can_restrict} {claims:?} {path:?} {}",
                    pod.value()
                );
                let create = action(Action::Create {
                    executor,
                    group: group.clone(),
                    template,
                    claims: claims.clone(),
                });
                if let Some(planned) = self.add(create, variant.clone(), Some((group, target))) {
                    planned.fallback = fallback;
                }
                if fallback.is_some() {
                    continue;
                }
                if source.credentials.need_secrets() && pod.injects_env() {
                    self.add(secret.clone(), String::new(), Some((group, target)));
                }
                if config.claims.is_some() {
                    let (name, group_name) = (claim.clone(), group.clone());
                    let create = action(Action::CreateClaim {
                        name,
                        group: group_name,
                    });
                    let variant =
                        format!("{variant} {:?} {:?}", config.claims, config.claim_labels);
                    self.add(create, variant, Some((group, target)));
                    let delete = Action::DeleteClaim {
                        name: claim.clone(),
                    };
                    self.add(action(delete), String::new(), None);
                }
            }
            if config.resize.is_some() || config.more_memory_for_all {
                let resize = Action::Resize {
                    executor,
                    group: group.clone(),
                    uid: uid.clone(),
                    memory: 0,
                };
                self.add(action(resize), String::new(), None);
            }
        }
    }

    /// Adds a write unless the plan has this variant of it, and notes the executors that depend on it.
    fn add(
        &mut self,
        write: Write,
        variant: String,
        group: Option<(&Group, u64)>,
    ) -> Option<&mut Planned> {
        let key = (kind(&write), variant);
        if !self.planned.contains_key(&key) {
            let restricted = match &write {
                Write::Action(it) if matches!(it.action, Action::Create { .. }) => {
                    let restrict_or = Some(Refusal::TooLate);
                    self.request(&Write::Action(ActionWrite {
                        restrict_or,
                        ..it.clone()
                    }))
                }
                _ => None,
            };
            let planned = Planned {
                request: self.request(&write)?,
                restricted,
                groups: Vec::new(),
                fallback: None,
            };
            self.planned.insert(key.clone(), planned);
        }
        let planned = self.planned.get_mut(&key)?;
        planned
            .groups
            .extend(group.map(|(group, target)| (group.clone(), target)));
        Some(planned)
    }

    fn request(&self, write: &Write) -> Option<Request> {
        let context = (&self.controller, &self.source.credentials);
        let request = self
            .source
            .requests
            .for_write(write, context, |_, _, extras| {
                extras.protect_from_autoscalers = self.controller.config().shrinking.protect_busy;
                Ok(())
            });
        request.ok()
    }
}

fn action(action: Action) -> Write {
    Write::Action(ActionWrite {
        id: ActionId(0),
        not_after: Time::NEVER,
        action,
        why: Why::Grow1,
        is_replacement: false,
        restrict_or: None,
        secret_refusal: None,
    })
}

/// Returns the kind of request that a write becomes. The match has no wildcard, because a new kind
/// also belongs in [`Planner::add_all`].
fn kind(write: &Write) -> &'static str {
    match write {
        Write::Action(write) => match write.action {
            Action::Create { .. } => "create pod",
            Action::Delete { .. } => "delete pod",
            Action::MarkFinished { .. } => "patch pod",
            Action::Resize { .. } => "resize pod",
            Action::CreateClaim { .. } => "create claim",
            Action::DeleteClaim { .. } => "delete claim",
        },
        Write::Secret(..) => "create secret",
        Write::Annotate { .. } => "patch pod",
        Write::Collect { .. } => "delete pod",
    }
}
