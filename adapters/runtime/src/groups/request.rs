//! Converts the core's actions, which contain only ids and template hashes, into requests that a
//! cluster can execute.

use crate::credentials::Credentials;
use evenkeel_api::{companion, pod::OwnerReference};
use evenkeel_core::{
    Config, Controller, ExecutorId, Group, Name,
    fleet::{ActionWrite, Write},
    observed::Refusal,
    output::Action,
};
use evenkeel_port::{
    Request,
    template::{
        CLAIM_PATH, ClaimMount, Extras, PodContext, PodTemplate, Templates, autoscaler_annotations,
        claim_manifest,
    },
};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
};

/// Builds a fleet's cluster requests from its templates and config.
#[derive(Clone, Debug)]
pub struct RequestMaker {
    /// The fleet's name.
    pub fleet: Name,
    /// The fleet's config. Each group's entry determines how its claims are created (CLAIM).
    pub config: Config,
    /// The pod templates of all groups.
    pub templates: Templates,
    /// The claim's mount path in each group's main container. Groups without an entry use
    /// [`CLAIM_PATH`].
    pub claim_paths: BTreeMap<Group, String>,
    /// The sole owner reference set on pods and claims (LIVE-3).
    pub owner: Option<OwnerReference>,
    /// The URL at which executors reach the engine.
    pub url: Option<String>,
}

impl RequestMaker {
    /// Builds the request for `action`.
    ///
    /// # Errors
    /// Fails if there is no template with the action's hash, the group's config has no claims, or
    /// the template function panicked. Nothing has been sent to the cluster in these cases.
    pub fn request(&mut self, action: &Action) -> Result<Request, Refusal> {
        self.build(action, &self.config, &Extras::default())
    }

    /// Builds the request for a write that `controller`'s fleet has decided. `complete` adds what a new
    /// pod needs apart from the controller's settings and its credentials.
    ///
    /// # Errors
    /// Fails like [`request`](Self::request), if `complete` fails, or as an [`ActionWrite`] specifies.
    pub fn for_write(
        &self,
        write: &Write,
        (controller, credentials): (&Controller, &Credentials),
        complete: impl FnOnce(ExecutorId, &Group, &mut Extras) -> Result<(), Refusal>,
    ) -> Result<Request, Refusal> {
        let name = |executor: &ExecutorId| executor.pod_name(&self.fleet);
        Ok(match write {
            Write::Action(write) => {
                let mut extras = extras_for(&write.action, controller);
                if let Action::Create {
                    executor, group, ..
                } = &write.action
                {
                    complete(*executor, group, &mut extras)?;
                    credentials.add_to(&mut extras, &self.fleet, *executor);
                }
                self.for_action(write, controller.config(), &extras)?
            }
            Write::Secret(id, owners) => credentials.secret(&self.fleet, *id, owners),
            Write::Annotate {
                executor,
                uid,
                is_protected,
            } => {
                // The template's own annotations take precedence.
                let state = controller.snapshot().executor(*executor);
                let template = state
                    .and_then(|it| self.template_of(*executor, it.group(), it.template()).ok());
                let template = template.as_ref().map_or(&Value::Null, PodTemplate::value);
                let annotations = autoscaler_annotations(template, *is_protected).into_iter();
                Request::Annotate {
                    name: name(executor),
                    uid: uid.clone(),
                    annotations: annotations
                        .map(|(key, value)| (key.into(), value.map(Into::into)))
                        .collect(),
                }
            }
            Write::Collect {
                executor,
                uid,
                revision,
            } => Request::Delete {
                name: name(executor),
                uid: Some(uid.clone()),
                revision: Some(*revision),
            },
        })
    }

    fn for_action(
        &self,
        write: &ActionWrite,
        config: &Config,
        extras: &Extras,
    ) -> Result<Request, Refusal> {
        let request = match &write.restrict_or {
            Some(refusal) => self
                .restricted(&write.action)
                .ok_or_else(|| refusal.clone())?
                .build(&write.action, config, extras),
            None => self.build(&write.action, config, extras),
        }?;
        // A template can turn Evenkeel's variables off.
        match (
            &request,
            &write.secret_refusal,
            extras.secret_variables.first(),
        ) {
            (Request::Create { manifest, .. }, Some(refusal), Some((_, secret, _)))
                if manifest.contains(&**secret) =>
            {
                Err(refusal.clone())
            }
            _ => Ok(request),
        }
    }

    /// Builds the request for `action`, applying `extras` if it creates a pod. Claims use `config`,
    /// the config under which the action was planned, because `self.config` may be newer.
    pub(crate) fn build(
        &self,
        action: &Action,
        config: &Config,
        extras: &Extras,
    ) -> Result<Request, Refusal> {
        let name = |executor: &ExecutorId| executor.pod_name(&self.fleet);
        Ok(match action {
            Action::Create {
                executor,
                group,
                template,
                claims,
            } => Request::Create {
                name: name(executor),
                manifest: self.pod(*executor, extras, group, *template, claims)?,
            },
            Action::Delete {
                executor,
                uid,
                revision,
            } => Request::Delete {
                name: name(executor),
                uid: uid.clone(),
                revision: *revision,
            },
            Action::MarkFinished { executor, uid } => Request::MarkFinished {
                name: name(executor),
                uid: uid.clone(),
            },
            Action::Resize {
                executor,
                group,
                uid,
                memory,
            } => {
                let template = self.newest_template(*executor, group)?;
                Request::Resize {
                    name: name(executor),
                    uid: uid.clone(),
                    container: template.main_container().into(),
                    // Raise the request by the same amount as the limit. This preserves the pod's
                    // QoS class, which a resize must not change.
                    request: memory.saturating_sub(template.memory_to_spare()),
                    limit: *memory,
                }
            }
            Action::CreateClaim { name, group } => {
                let claims = config.group(group).claims.as_ref();
                let claims = claims.ok_or_else(|| invalid(group, "claims are not configured"))?;
                let template = self.newest_template(ExecutorId::new(1, 1), group).ok();
                let labels = match (&config.group(group).claim_labels, &template) {
                    (labels, Some(template)) if labels.is_empty() => {
                        &companion::labels(std::slice::from_ref(template.value()))
                    }
                    (labels, _) => labels,
                };
                let manifest = claim_manifest(&self.pod_context(group, None), name, claims, labels);
                let manifest = match template {
                    Some(template) => template.complete_claim(manifest),
                    None => manifest,
                };
                let name = name.clone();
                Request::CreateClaim { name, manifest }
            }
            Action::DeleteClaim { name } => Request::DeleteClaim { name: name.clone() },
        })
    }

    /// Returns a copy whose pods meet the `restricted` Pod Security Standard, or `None` if the action
    /// is not a create or its template cannot be restricted.
    fn restricted(&self, action: &Action) -> Option<Self> {
        let Action::Create {
            executor,
            group,
            template,
            ..
        } = action
        else {
            return None;
        };
        self.restricted_template(group, *template, *executor)
    }

    /// Returns a maker with only this template, in its restricted variant, if it has one.
    pub(super) fn restricted_template(
        &self,
        group: &Group,
        hash: u64,
        executor: ExecutorId,
    ) -> Option<Self> {
        let can_restrict = || self.templates.can_restrict(group, hash, executor);
        catch_template_panic(group, executor, can_restrict)
            .ok()?
            .then_some(())?;
        let mut templates = Templates::new();
        let template = self.templates.get_for_group(group, hash)?;
        templates.insert(group.clone(), template.clone());
        templates.set_restricted(true);
        let claim_path = self.claim_paths.get_key_value(group);
        Some(Self {
            fleet: self.fleet.clone(),
            config: Config::default(),
            templates,
            claim_paths: claim_path
                .map(|(k, v)| (k.clone(), v.clone()))
                .into_iter()
                .collect(),
            owner: self.owner.clone(),
            url: self.url.clone(),
        })
    }

    /// Returns the template with this hash, instantiated for `executor`, unless its function panics.
    pub(super) fn template(
        &self,
        group: &Group,
        hash: u64,
        executor: ExecutorId,
    ) -> Option<PodTemplate> {
        let template = self.templates.get_for_group(group, hash)?;
        catch_template_panic(group, executor, || template.of(executor)).ok()
    }

    pub(crate) fn pod(
        &self,
        executor: ExecutorId,
        extras: &Extras,
        group: &Group,
        template: u64,
        claims: &[Name],
    ) -> Result<String, Refusal> {
        let claim = match claims {
            [] => None,
            [claim] => {
                let (claim, path) = (claim.clone(), self.claim_paths.get(group));
                let path = path.map_or(CLAIM_PATH, String::as_str).to_owned();
                Some(ClaimMount { claim, path })
            }
            _ => return Err(invalid(group, "an executor can use only one claim")),
        };
        let context = self.pod_context(group, claim);
        let manifest = catch_template_panic(group, executor, || {
            self.templates
                .manifest_with_extras(&context, template, executor, extras)
        })?;
        manifest.ok_or_else(|| invalid(group, &format!("no template with hash {template:016x}")))
    }

    /// Returns the group's newest template, instantiated for `executor`.
    fn newest_template(&self, executor: ExecutorId, group: &Group) -> Result<PodTemplate, Refusal> {
        let newest_template = self.templates.newest(group);
        let template = newest_template.and_then(|hash| self.templates.get_for_group(group, hash));
        let template = template.ok_or_else(|| invalid(group, "no template is defined"))?;
        catch_template_panic(group, executor, || template.of(executor))
    }

    /// Returns the template that an existing executor was created from. For an adopted executor
    /// whose template is unknown, returns the group's newest.
    fn template_of(
        &self,
        executor: ExecutorId,
        group: &Group,
        hash: u64,
    ) -> Result<PodTemplate, Refusal> {
        match self.templates.get_for_group(group, hash) {
            Some(template) => catch_template_panic(group, executor, || template.of(executor)),
            None => self.newest_template(executor, group),
        }
    }

    fn pod_context(&self, group: &Group, claim: Option<ClaimMount>) -> PodContext {
        PodContext {
            fleet: self.fleet.clone(),
            group: group.clone(),
            owner: self.owner.clone(),
            url: self.url.clone(),
            claim,
        }
    }
}

/// Returns the per-executor settings that `controller` has chosen for a create action, or the
/// defaults for other actions.
fn extras_for(action: &Action, controller: &Controller) -> Extras {
    match action {
        Action::Create {
            executor, group, ..
        } => {
            let more_disk = controller.config().group(group).more_disk;
            let service = controller.config().service(group);
            Extras {
                restart_containers: service.is_some_and(|service| service.restart_containers),
                ..Extras::from_snapshot(controller.snapshot(), *executor, more_disk)
            }
        }
        _ => Extras::default(),
    }
}

fn invalid(group: &Group, reason: &str) -> Refusal {
    Refusal::Invalid(format!("group {group}: {reason}").into())
}

/// Runs `make` and converts a panic into a refusal. A template can be a user-supplied function, and
/// its panic must fail only this executor.
fn catch_template_panic<T>(
    group: &Group,
    executor: ExecutorId,
    make: impl FnOnce() -> T,
) -> Result<T, Refusal> {
    catch_unwind(AssertUnwindSafe(make)).map_err(|_| {
        let reason = format!("the template function panicked for executor {executor}");
        invalid(group, &reason)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::{config::Claims, defaults};
    use serde_json::{Value, json};

    fn maker(resources: Value) -> RequestMaker {
        let container = json!({"name": "main", "image": "i", "resources": resources});
        let template = PodTemplate::from_value(json!({"spec": {"containers": [container]}}));
        let mut templates = Templates::new();
        templates.insert("small", template.expect("template is valid"));
        let mut config = defaults::config();
        let mut group = defaults::group();
        group.claims = Some(Claims {
            bytes: 1 << 30,
            class: None,
            reuse: true,
            wait: false,
        });
        config.groups.insert("small".into(), group);
        RequestMaker {
            fleet: "demo".into(),
            config,
            templates,
            claim_paths: BTreeMap::new(),
            owner: None,
            url: None,
        }
    }

    fn resize(mut maker: RequestMaker, group: &str) -> Result<(u64, u64), Refusal> {
        let request = maker.request(&Action::Resize {
            executor: ExecutorId::new(1, 1),
            group: group.into(),
            uid: "u".into(),
            memory: 5000,
        })?;
        match request {
            Request::Resize {
                request,
                limit,
                container,
                ..
            } if *container == *"main" => Ok((request, limit)),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn resize_preserves_gap_between_request_and_limit() {
        let both = |request: u64, limit: u64| {
            maker(json!({"requests": {"memory": request}, "limits": {"memory": limit}}))
        };
        assert_eq!(resize(both(1000, 1000), "small"), Ok((5000, 5000)));
        assert_eq!(resize(both(1000, 3000), "small"), Ok((3000, 5000)));
        assert_eq!(resize(maker(json!({})), "small"), Ok((5000, 5000)));
        let unknown = Refusal::Invalid("group other: no template is defined".into());
        assert_eq!(resize(both(1, 1), "other"), Err(unknown));
    }

    #[test]
    fn claim_is_mounted_at_the_configured_path() {
        let mut maker = maker(json!({}));
        let template = maker
            .templates
            .newest("small")
            .expect("the group has a template");
        let create = |maker: &mut RequestMaker, claims: Vec<Name>| {
            let action = Action::Create {
                executor: ExecutorId::new(1, 1),
                group: "small".into(),
                template,
                claims,
            };
            match maker.request(&action)? {
                Request::Create { manifest, .. } => {
                    let pod: Value = serde_json::from_str(&manifest).expect("JSON");
                    let main = &pod["spec"]["containers"][0];
                    Ok(main["volumeMounts"][0]["mountPath"].clone())
                }
                other => panic!("{other:?}"),
            }
        };
        let one = || vec!["demo-claim-1-1".into()];
        assert_eq!(create(&mut maker, Vec::new()), Ok(Value::Null));
        assert_eq!(create(&mut maker, one()), Ok("/data".into()));
        maker.claim_paths.insert("small".into(), "/scratch".into());
        assert_eq!(create(&mut maker, one()), Ok("/scratch".into()));
        let two = create(&mut maker, vec!["a".into(), "b".into()]);
        let expected = Refusal::Invalid("group small: an executor can use only one claim".into());
        assert_eq!(two, Err(expected));
    }

    #[test]
    fn claim_is_created_only_if_the_group_uses_claims() {
        let mut maker = maker(json!({}));
        let mut create = |group: &str| {
            maker.request(&Action::CreateClaim {
                name: "demo-claim-1-1".into(),
                group: group.into(),
            })
        };
        assert!(matches!(
            create("small"),
            Ok(Request::CreateClaim { manifest, .. }) if manifest.contains("1Gi")
        ));
        let expected = Refusal::Invalid("group other: claims are not configured".into());
        assert_eq!(create("other"), Err(expected));
    }
}
