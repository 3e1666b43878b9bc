//! The keys of a group.

use super::{
    fallback::FallbackKeys,
    keys::keys,
    values::{
        Amount, Bound, Bytes, Duration, Factor, OrNever, QuantityText, at_least_one, number,
        target, tasks,
    },
};
use crate::{
    api::labels,
    defaults,
    template::{CLAIM_PATH, PodTemplate, ShortResources, ShortTemplate, TemplateError},
};
use evenkeel_core::{
    Span,
    config::{Claims, GroupConfig, More, Replace, Resize, Roll, RollPolicy, Shrink},
    input::GroupWish,
};
use serde::{Deserialize, Deserializer, de::Error};
use serde_json::Value;
use std::collections::BTreeMap;

keys! {
    /// The keys of a group, each with its default where it is not given. New ones come with new versions: to build one by hand, begin
    /// with [`Default`].
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    #[serde(default, deny_unknown_fields, expecting = "a map of the group's keys, as {target: 3, image: worker:1}")]
    GroupKeys for GroupConfig = defaults::group(), at "groups.NAME." {
        /// How many executors there should be, until the engine says otherwise.
        #[serde(deserialize_with = "target")]
        target: u64 | "GROW-1" | "a whole number up to 2^30" | "`0`" | "3",
        /// The highest target you expect, for the default of `max_failures`.
        #[serde(deserialize_with = "number")]
        maximum: Option<u64> | "FAIL-1" | "a whole number, at least `target`" | "the largest target so far" | "10",
        /// The most of its executors that are requested, created or pending.
        max_pending: Bound => max_pending | "GROW-2" | "BOUND" | "`none`" | "5",
        /// Whether a leaving executor is replaced at once, or when it has ended.
        replace: Replace => replace | "GROW-1" | "`at_once` or `after_termination`" | "`at_once`" | "after_termination",
        /// Whether running executors leave only when the engine asks, or also, if idle, when the target falls.
        #[serde(rename = "scale_down", alias = "shrink")]
        shrink: ShrinkKey | "SHRINK-2" | "`asked` or `idle`" | "`asked`" | "idle",
        /// With `scale_down: idle`, how long an executor must be idle.
        idle_timeout: Option<Duration> | "SHRINK-2" | "DURATION" | "implied `60s`" | "5m",
        /// Whether an executor that will soon be lost is replaced before that.
        #[serde(rename = "replace_before_disruption", alias = "before_loss")]
        before_loss: bool => before_loss | "SPOT" | "SWITCH" | "`true`" | "false",
        /// When running executors are replaced by new ones.
        roll: RollKeys | "ROLL" | "a map" | "" | "",
        /// A persistent volume claim for each executor.
        claims: Option<ClaimKeys> | "CLAIM" | "a map" | "no claims" | "",
        /// When a running executor gets more memory.
        resize: Option<ResizeKeys> | "SIZE" | "a map" | "executors stay as they are" | "",
        /// Changes to the group's pod, in order, for when new executors get no node for `after`, or are taken back repeatedly. `null` removes a label.
        fallbacks: Vec<FallbackKeys> | "NEXT" | "a list of maps: `after` (5m), `node_selector`, `tolerations`, `resources`, `template`" | "nothing else" | "[{after: 2m, node_selector: {capacity: on-demand}}]",
        /// Whether executors of a fallback are replaced when better nodes are available again.
        replace_fallbacks: bool => replace_fallbacks | "NEXT" | "SWITCH" | "`false`" | "true",
        /// Whether waiting in a queue, such as Kueue's, also leads to a fallback.
        fallbacks_when_queued: bool => fallbacks_when_queued | "NEXT" | "SWITCH" | "`false`" | "true",
        /// With fewer ready executors, the group is useless.
        #[serde(deserialize_with = "number")]
        minimum: Option<u64> | "GANG" | "NUMBER" | "no minimum" | "8",
        /// After this long below `minimum`, all are released, and started again later.
        minimum_timeout: Option<Duration> | "GANG" | "a duration, not 0" | "implied `10m`" | "5m",
        /// What new executors get after one ended as `oom_killed`.
        more_memory: Option<MoreKeys> | "MORE" | "a map" | "what the template says" | "",
        /// What new executors get after one ended as `own_disk_limit`.
        more_disk: Option<MoreKeys> | "MORE" | "a map" | "what the template says" | "",
        /// What an executor costs per hour, in any currency. With 0, only its time is counted.
        price: Amount => price | "COST" | "a number, or `none`" | "`none`" | "0.25",
        /// Whether its executors wait until a program hires them. A lower target then removes those that wait.
        pool: bool => pool | "POOL" | "SWITCH" | "`false`" | "true",
        /// With `cluster: process`, whether each executor starts in a temporary folder of its own.
        own_folder: bool | "" | "SWITCH" | "`false`" | "true",
        /// With `cluster: process`, further variables of the driver that executors get.
        inherit_env: InheritEnv | "" | "`all`, or a list of names" | "`PATH`, `HOME`, `USER`, `LANG`, `TMPDIR` and `TZ`" | "[PYTHONPATH]",
        /// The image of the only container, `executor`.
        image: Option<String> | "" | "TEXT" | "`template` instead" | "worker:2",
        /// The command. No shell reads it: write `$(NAME)` for the value of a variable.
        command: Vec<String> | "" | "LIST" | "the image's entry point" | "[worker]",
        /// Its arguments.
        args: Vec<String> | "" | "LIST" | "none" | "[--fast]",
        /// Environment variables.
        env: BTreeMap<String, String> | "" | "a map from names to text" | "what Evenkeel sets: `EVENKEEL_FLEET`, `EVENKEEL_GROUP`, `EVENKEEL_EXECUTOR_ID`, `EVENKEEL_EXECUTOR_NUMBER`" | "{LEVEL: info}",
        /// The folder it starts in. With `cluster: process`, a relative path starts at the fleet file's folder.
        working_dir: Option<String> | "" | "a path" | "the image's own; with `cluster: process`, the driver's" | "/srv/app",
        /// How long it may take to end after SIGTERM, before it is killed.
        grace_period: Option<Duration> | "" | "a duration of whole seconds" | "Kubernetes' own: 30s" | "2m",
        /// What an executor needs.
        resources: ResourceKeys | "" | "a map" | "" | "",
        /// Labels that its nodes must have.
        node_selector: BTreeMap<String, String> | "" | "a map from names to text" | "any node" | "{capacity: spot}",
        /// Taints that it tolerates.
        tolerations: Vec<Value> | "" | "a list of Kubernetes' tolerations" | "none" | "[{key: spot, operator: Exists}]",
        /// Whether pods meet Pod Security's `restricted`. Images that run as root then end in `CreateContainerConfigError`. With `false`, only namespaces that require it get such pods.
        restricted: bool | "" | "SWITCH" | "`false`" | "true",
        /// As `restricted`, but the image runs as root. Without either key it may too, with more privileges.
        run_as_root: bool | "" | "SWITCH" | "`false`" | "true",
        /// The whole pod, instead of `image`, `command`, `args`, `env`, `working_dir`, `grace_period`, `resources`, `node_selector`, `tolerations`, `restricted` and `run_as_root`.
        template: Option<Value> | "" | "a PodTemplateSpec, or a whole Pod" | "made from `image` and the other keys" | "{spec: {containers: [{name: executor, image: worker:2}]}}",
    }
}

/// What stands for the image of a process.
const NO_IMAGE: &str = "none";

/// That template of a process, whose container may have no image.
fn with_placeholder_images(mut template: Value) -> Value {
    let containers = template.pointer_mut("/spec/containers");
    let containers = containers.and_then(Value::as_array_mut).into_iter();
    for container in containers
        .flatten()
        .filter(|container| container.is_object())
    {
        if container["image"].is_null() {
            container["image"] = NO_IMAGE.into();
        }
    }
    template
}

/// What an executor needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map, as {cpu: 500m, memory: 1Gi}"
)]
pub struct ResourceKeys {
    /// Requested, not limited.
    pub cpu: Option<QuantityText>,
    /// The limit, where there is to be one.
    pub cpu_limit: Option<QuantityText>,
    /// Requested, and the limit.
    pub memory: Option<QuantityText>,
}

impl ResourceKeys {
    /// That template with the limits that not all have.
    pub(super) fn apply_cpu_limit(
        &self,
        template: PodTemplate,
    ) -> Result<PodTemplate, TemplateError> {
        match &self.cpu_limit {
            Some(limit) => template.with_cpu_limit(&limit.0),
            None => Ok(template),
        }
    }

    pub(super) fn to_short_resources(&self) -> ShortResources {
        let text = |quantity: &Option<QuantityText>| quantity.as_ref().map(|text| text.0.clone());
        ShortResources {
            cpu: text(&self.cpu),
            memory: text(&self.memory),
        }
    }
}

keys! {
    /// ROLL: when running executors are replaced by newer ones.
    #[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
    #[serde(default, deny_unknown_fields, expecting = "a map, as {every: 1h, policy: oldest}")]
    RollKeys for Roll = defaults::group().roll, at "groups.NAME.roll." {
        /// How often some are replaced, even if their template is current.
        every: OrNever => every | "ROLL" | "a duration, not 0, or `never`" | "`never`" | "24h",
        /// The most at a time.
        #[serde(rename = "max_surge", alias = "at_once", deserialize_with = "at_least_one")]
        at_once: u32 => at_once | "ROLL" | "a whole number, at least 1" | "`1`" | "2",
        /// Which go first. An outlier is over two standard deviations above the mean, else the highest.
        policy: RollPolicy => policy | "ROLL" | "`lowest_id`, `oldest`, `{highest: METRIC}` or `{outlier: METRIC}`" | "`oldest`" | "lowest_id",
        /// For `every`, the least value of the metric `tasks`.
        #[serde(deserialize_with = "tasks")]
        min_tasks: i64 => min_tasks | "ROLL" | "a whole number" | "`0`" | "100",
        /// Whether executors of an older template are replaced, without waiting for `every`.
        on_change: bool => on_change | "ROLL" | "SWITCH" | "`true`" | "false",
    }
}

/// CLAIM: the persistent volume claim that each executor uses.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map, as {size: 10Gi, storage_class: fast}"
)]
pub struct ClaimKeys {
    /// How large it is.
    pub size: Bytes,
    /// Its storage class. The cluster's default.
    #[serde(default, rename = "storage_class", alias = "class")]
    pub class: Option<String>,
    /// Where the main container finds it, unless the template mounts the volume `evenkeel-claim` for itself. /data.
    #[serde(default = "default_mount_path", rename = "mount_path", alias = "path")]
    pub path: String,
    /// One that is free is used again, or, with false, deleted. true.
    #[serde(default = "default_true")]
    pub reuse: bool,
    /// No claim is made beyond the group's target: an executor waits for one to come free. false.
    #[serde(default)]
    pub wait: bool,
}

fn default_mount_path() -> String {
    CLAIM_PATH.to_owned()
}

fn default_true() -> bool {
    true
}

impl ClaimKeys {
    fn config(&self) -> Claims {
        Claims {
            bytes: self.size.0,
            class: self.class.as_deref().map(Into::into),
            reuse: self.reuse,
            wait: self.wait,
        }
    }
}

/// SIZE: when an executor is given more memory where it runs.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map, as {threshold: 90, percent: 10, max: 8Gi}"
)]
pub struct ResizeKeys {
    /// When its metric `memory` is over so many percent of its limit… 90; at least 1.
    #[serde(deserialize_with = "at_least_one")]
    pub threshold: u32,
    /// …it is given so many percent more… 10; at least 1.
    #[serde(deserialize_with = "at_least_one")]
    pub percent: u32,
    /// …up to this. No bound.
    pub max: Option<Bytes>,
}

impl Default for ResizeKeys {
    fn default() -> Self {
        Self {
            threshold: 90,
            percent: 10,
            max: None,
        }
    }
}

impl ResizeKeys {
    fn config(&self) -> Resize {
        Resize {
            threshold: self.threshold,
            percent: self.percent,
            max: self.max.map(|max| max.0),
        }
    }
}

/// MORE: what executors get that are made after one has run out.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map, as {factor: 1.5, max: 16Gi}")]
pub struct MoreKeys {
    /// So many times what that one had… 1.5; over 1.
    #[serde(default)]
    pub factor: Factor,
    /// …up to this.
    pub max: Bytes,
}

impl MoreKeys {
    fn config(&self) -> More {
        More {
            percent: self.factor.0,
            max: self.max.0,
        }
    }
}

/// What processes have of their driver's environment, beside what all have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InheritEnv {
    /// All of it.
    All,
    /// The variables of these names, where they are set.
    Names(Vec<String>),
}

impl Default for InheritEnv {
    fn default() -> Self {
        Self::Names(Vec::new())
    }
}

impl<'de> Deserialize<'de> for InheritEnv {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let expects = "all, or a list of names, as [PYTHONPATH]";
        let value = Value::deserialize(deserializer)?;
        let names = match &value {
            Value::Array(names) => names,
            Value::String(text) if text == "all" => return Ok(Self::All),
            _ => return Err(D::Error::custom(format!("this is not {expects}"))),
        };
        let parsed = names.iter().map(|name| match name.as_str() {
            Some(name) if !name.is_empty() && !name.contains([',', '=']) => Ok(name.to_owned()),
            Some(name) => Err(D::Error::custom(format!("{name:?} is no variable's name"))),
            // It may have a value that is secret.
            None => Err(D::Error::custom(
                "each is a variable's name alone, as PYTHONPATH",
            )),
        });
        parsed.collect::<Result<_, _>>().map(Self::Names)
    }
}

/// SHRINK-2: who lets running executors go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ShrinkKey {
    /// The engine, one by one.
    #[default]
    #[serde(rename = "manual", alias = "asked")]
    Asked,
    /// A smaller target does, among those that are idle.
    Idle,
}

impl GroupKeys {
    /// The default of `idle_timeout`.
    pub const IDLE_TIMEOUT: Span = Span::seconds(60);

    /// What the core takes, without the fallbacks: [`fallbacks_of`](Self::fallbacks_of) has them.
    #[must_use]
    pub fn config(&self) -> GroupConfig {
        GroupConfig {
            shrink: match self.shrink {
                ShrinkKey::Asked if self.pool => Shrink::Idle { timeout: Span(0) },
                ShrinkKey::Asked => Shrink::Asked,
                ShrinkKey::Idle => Shrink::Idle {
                    timeout: self.idle_timeout.map_or(Self::IDLE_TIMEOUT, |span| span.0),
                },
            },
            roll: self.roll.settings(),
            claims: self.claims.as_ref().map(ClaimKeys::config),
            resize: self.resize.as_ref().map(ResizeKeys::config),
            minimum: self.core_minimum(),
            more_memory: self.more_memory.as_ref().map(MoreKeys::config),
            more_disk: self.more_disk.as_ref().map(MoreKeys::config),
            ..self.settings()
        }
    }

    /// What is wanted of the group at first, with pods from the template of that hash.
    #[must_use]
    pub fn wish(&self, template: u64) -> GroupWish {
        GroupWish {
            target: self.target,
            maximum: self.maximum,
            template,
        }
    }

    /// The template; None where neither `template` nor `image` is given.
    ///
    /// # Errors
    /// It is no good template.
    pub fn pod_template(&self) -> Option<Result<PodTemplate, TemplateError>> {
        if let Some(template) = &self.template {
            return Some(PodTemplate::from_value(template.clone()));
        }
        Some(self.short_template(self.image.clone()?))
    }

    /// The same for a process, which has no image; None where neither `template` nor `command` is given.
    pub(super) fn process_template(&self) -> Option<Result<PodTemplate, TemplateError>> {
        let template = if let Some(template) = &self.template {
            Some(PodTemplate::from_value(with_placeholder_images(
                template.clone(),
            )))
        } else {
            let image = self.image.clone().unwrap_or_else(|| NO_IMAGE.to_owned());
            (!self.command.is_empty()).then(|| self.short_template(image))
        };
        let inherits = match &self.inherit_env {
            InheritEnv::All => "all".to_owned(),
            InheritEnv::Names(names) => names.join(","),
        };
        template.map(|template| {
            let mut template = template?;
            if self.own_folder {
                template = template.annotated(labels::OWN_FOLDER, "true");
            }
            if !inherits.is_empty() {
                template = template.annotated(labels::INHERIT_ENV, &inherits);
            }
            Ok(template)
        })
    }

    fn short_template(&self, image: String) -> Result<PodTemplate, TemplateError> {
        let short = ShortTemplate {
            image,
            command: self.command.clone(),
            args: self.args.clone(),
            env: self.env.clone(),
            resources: self.resources.to_short_resources(),
            run_as_root: self.run_as_root,
        };
        let template = if self.restricted {
            short.restricted()?
        } else {
            short.ordinary()?
        };
        let template = template.with_change(|pod| {
            let spec = &mut pod["spec"];
            if let Some(dir) = &self.working_dir {
                spec["containers"][0]["workingDir"] = dir.as_str().into();
            }
            if let Some(Duration(grace)) = self.grace_period {
                spec["terminationGracePeriodSeconds"] = (grace.0 / 1000).into();
            }
        });
        let labels = self.node_selector.iter();
        let labels = labels.map(|(label, value)| (label.clone(), Some(value.clone())));
        let resources = ShortResources::default();
        let template = template.with_parts(&labels.collect(), &self.tolerations, &resources)?;
        self.resources.apply_cpu_limit(template)
    }

    /// The keys of the short form that are given.
    pub(super) fn short_keys(&self) -> Vec<&'static str> {
        [
            ("image", self.image.is_some()),
            ("command", !self.command.is_empty()),
            ("args", !self.args.is_empty()),
            ("env", !self.env.is_empty()),
            ("working_dir", self.working_dir.is_some()),
            ("grace_period", self.grace_period.is_some()),
            ("resources", self.resources != ResourceKeys::default()),
            ("node_selector", !self.node_selector.is_empty()),
            ("tolerations", !self.tolerations.is_empty()),
            ("restricted", self.restricted),
            ("run_as_root", self.run_as_root),
        ]
        .into_iter()
        .filter_map(|(key, is_set)| is_set.then_some(key))
        .collect()
    }
}
