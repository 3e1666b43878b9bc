//! The keys of a group.

use super::{
    check::Diagnostic,
    fallback::FallbackKeys,
    keys::keys,
    values::{
        Amount, Bound, Bytes, Duration, Factor, IdleTimeout, OrNever, QuantityText, at_least_one,
        count, number, target, tasks,
    },
};
use evenkeel_api::labels;
use evenkeel_core::{
    Span,
    config::{
        Claims, GroupConfig, MemoryStep, PoolSize, Replace, Resize, ResourceIncrease, Roll,
        RollPolicy, SelfReporting, Shrink,
    },
    defaults,
    input::DesiredGroup,
};
use evenkeel_port::template::{
    CLAIM_PATH, FieldPath, PodTemplate, ShortResources, ShortTemplate, TemplateError,
};
use serde::{Deserialize, Deserializer, de::Error};
use serde_json::Value;
use std::collections::BTreeMap;

keys! {
    /// The keys of a group. Omitted keys have their defaults. Later versions may add fields, so
    /// start from [`Default`] to build one by hand.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    #[serde(default, deny_unknown_fields, expecting = "a map of the group's keys, such as {target: 3, image: worker:1}")]
    GroupKeys for GroupConfig = defaults::group(), at "groups.NAME." {
        /// Desired number of executors, until the engine changes it.
        #[serde(deserialize_with = "target")]
        target: u64 | "GROW-1" | "a whole number up to 2^30" | "`0`" | "3",
        /// Highest expected target; determines the default `max_failures`.
        #[serde(deserialize_with = "number")]
        maximum: Option<u64> | "FAIL-1" | "a whole number, at least `target`" | "`pool_size.max`, else the largest target so far" | "10",
        /// Maximum executors that are requested, created or pending.
        max_pending: Bound => max_pending | "GROW-2" | "BOUND" | "`none`" | "5",
        /// Whether a terminating executor is replaced immediately or after it exits.
        replace: Replace => replace | "GROW-1" | "`at_once` or `after_termination`" | "`at_once`" | "after_termination",
        /// `idle`: a lower target removes the executors that are reported idle. `manual`: only the
        /// engine removes running executors, except in pools and self-reporting groups.
        #[serde(alias = "shrink")]
        scale_down: Option<ScaleDown> | "SHRINK-2" | "`idle` or `manual`" | "implied `idle`" | "manual",
        /// How long an executor must be idle before a lower target removes it. `auto` derives that
        /// from the executors' startup time.
        idle_timeout: Option<IdleTimeout> | "SHRINK-2" | "a duration, or `auto`" | "`60s`; `0s` in a pool or a self-reporting group without `scale_down: idle`" | "5m",
        /// Like `idle_timeout: auto`, but `idle_timeout` applies until a startup time is known.
        auto_idle_timeout: bool | "SHRINK-2" | "SWITCH" | "`false`" | "true",
        /// Whether a lower target prefers idle executors that empty a node, and keeps the last one.
        consolidate: bool => consolidate | "SHRINK-2" | "SWITCH" | "`false`" | "true",
        /// Whether executors are replaced ahead of an announced disruption.
        #[serde(alias = "before_loss")]
        replace_before_disruption: bool => before_loss | "SPOT" | "SWITCH" | "`true`" | "false",
        /// Rolling replacement of running executors.
        roll: RollKeys | "ROLL" | "a map" | "" | "",
        /// A persistent volume claim for each executor.
        claims: Option<ClaimKeys> | "CLAIM" | "a map" | "no claims" | "",
        /// Increases the memory of running executors in place.
        resize: Option<ResizeKeys> | "SIZE" | "a map" | "executors stay as they are" | "",
        /// Pod overrides, tried in order when new executors stay unscheduled for `after` or are
        /// repeatedly reclaimed. `null` removes a label.
        fallbacks: Vec<FallbackKeys> | "NEXT" | "a list of maps: `after` (5m), `node_selector`, `tolerations`, `resources`, `template`" | "nothing else" | "[{after: 2m, node_selector: {capacity: on-demand}}]",
        /// Whether fallback executors are replaced once preferred nodes are available again.
        replace_fallbacks: bool => replace_fallbacks | "NEXT" | "SWITCH" | "`false`" | "true",
        /// Whether waiting in a queue, such as Kueue's, also triggers a fallback.
        fallbacks_when_queued: bool => fallbacks_when_queued | "NEXT" | "SWITCH" | "`false`" | "true",
        /// Replaces a longer `after` while more executors are being evicted than stay, or while a probe
        /// is the only executor.
        fallbacks_urgent_after: OrNever => fallbacks_urgent_after | "NEXT" | "a duration, not 0, or `never`" | "`never`" | "15s",
        /// Ready executors that the group needs to work.
        #[serde(deserialize_with = "number")]
        minimum: Option<u64> | "GANG" | "NUMBER" | "no minimum" | "8",
        /// After this long below `minimum`, all executors are released and recreated later.
        minimum_timeout: Option<Duration> | "GANG" | "a duration, not 0" | "implied `10m`" | "5m",
        /// Gives new executors more memory after an `oom_killed` failure.
        more_memory: Option<MoreKeys> | "MORE" | "a map" | "what the template says" | "",
        /// Whether that size also applies to other templates, and in place to running executors.
        more_memory_for_all: bool => more_memory_for_all | "MORE" | "SWITCH" | "`false`" | "true",
        /// How long a larger executor waits for a node, before the group returns to the last size that
        /// worked. With `never`, it does not return, even if the pod is rejected.
        more_memory_timeout: OrNever => more_memory_timeout | "MORE" | "a duration, not 0, or `never`" | "`5m`" | "2m",
        /// Sizes that the engine asks for. New executors get at least the largest one that works, and
        /// the variables of the largest one that they reach.
        more_memory_steps: Vec<MemoryStepKeys> | "MORE" | "a list of maps: `memory`, `env`" | "no steps" | "[{memory: 6Gi, env: {HEAP: 4g}}]",
        /// Gives new executors more disk after an `own_disk_limit` failure.
        more_disk: Option<MoreKeys> | "MORE" | "a map" | "what the template says" | "",
        /// Cost per executor-hour, in any currency. With 0, only time is counted.
        price: Amount => price | "COST" | "a number, or `none`" | "`none`" | "0.25",
        /// Whether executors wait for a client to hire them. Lowering the target removes waiting
        /// executors.
        pool: bool => pool | "POOL" | "SWITCH" | "`false`" | "true",
        /// With `pool`, makes the target follow the demand. Replaces `target`.
        pool_size: Option<PoolSizeKeys> | "POOL" | "a map" | "the size is `target`" | "",
        /// With `pool`, the time after which a hired executor is deleted.
        max_hire: OrNever => max_hire | "POOL" | "a duration, not 0, or `never`" | "`never`" | "8h",
        /// Whether workers report on themselves. A lower target or a rollout then spares busy ones.
        self_reporting: bool | "WORK" | "SWITCH" | "`false`" | "true",
        /// With `self_reporting`, an older `idle` report counts as busy.
        report_timeout: Option<Duration> | "WORK" | "a duration, not 0" | "implied `30s`" | "1m",
        /// With `self_reporting`, how long a lower target, a rollout or an eviction from a Fleet waits for a chosen worker.
        busy_timeout: Option<OrNever> | "WORK" | "OR_NEVER" | "implied `never`" | "6h",
        /// With `cluster: process`, whether each executor starts in its own temporary directory. A
        /// pool's executors always do.
        own_folder: bool | "" | "SWITCH" | "`false`" | "true",
        /// With `cluster: process`, the driver's variables that a process inherits in addition to
        /// `PATH`, `HOME`, `USER`, `LANG`, `TMPDIR` and `TZ`.
        inherit_env: InheritEnv | "" | "`all`, or a list of names" | "`all`; in a pool, `[]`" | "[PYTHONPATH]",
        /// The image of the only container, `executor`.
        image: Option<String> | "" | "TEXT" | "`template` instead" | "worker:2",
        /// The command, run without a shell. Use `$(NAME)` for a variable's value.
        command: Vec<String> | "" | "LIST" | "the image's entry point" | "[worker]",
        /// The command's arguments.
        args: Vec<String> | "" | "LIST" | "none" | "[--fast]",
        /// Environment variables. With `cluster: process`, a value may use `${NAME}` or `$(NAME)` for
        /// an inherited variable.
        env: BTreeMap<String, String> | "" | "a map from names to text" | "what Evenkeel sets: `EVENKEEL_FLEET`, `EVENKEEL_GROUP`, `EVENKEEL_EXECUTOR_ID`, `EVENKEEL_EXECUTOR_NUMBER`" | "{LEVEL: info}",
        /// Working directory. With `cluster: process`, relative to the fleet file's directory.
        working_dir: Option<String> | "" | "a path" | "the image's own; with `cluster: process`, the driver's" | "/srv/app",
        /// Time between SIGTERM and SIGKILL.
        grace_period: Option<Duration> | "" | "a duration of whole seconds" | "Kubernetes' own: 30s" | "2m",
        /// CPU and memory per executor.
        resources: ResourceKeys | "" | "a map" | "" | "",
        /// Required node labels.
        node_selector: BTreeMap<String, String> | "" | "a map from names to text" | "any node" | "{capacity: spot}",
        /// The pod's tolerations.
        tolerations: Vec<Value> | "" | "a list of Kubernetes' tolerations" | "none" | "[{key: spot, operator: Exists}]",
        /// Whether pods meet the `restricted` Pod Security Standard; root images then fail with
        /// `CreateContainerConfigError`. With `false`, they do only where the namespace requires
        /// it.
        restricted: bool | "" | "SWITCH" | "`false`" | "true",
        /// Like `restricted`, but allows root. Without either key, root is allowed with more
        /// privileges.
        run_as_root: bool | "" | "SWITCH" | "`false`" | "true",
        /// This text is replaced by the executor's number in all string values of the pod template.
        number_placeholder: Option<String> | "" | "TEXT" | "nothing is replaced" | "EXECUTOR_NUMBER",
        /// Whether containers get the `EVENKEEL_*` variables, which pools and self-reporting workers
        /// need.
        inject_env: bool = true | "" | "SWITCH" | "`true`" | "false",
        /// A full pod template, instead of `image`, `command`, `args`, `env`, `working_dir`,
        /// `grace_period`, `resources`, `node_selector`, `tolerations`, `restricted` and
        /// `run_as_root`.
        template: Option<Value> | "" | "a PodTemplateSpec, or a whole Pod" | "made from `image` and the other keys" | "{spec: {containers: [{name: executor, image: worker:2}]}}",
    }
}

/// The placeholder image of an executor that runs as a process.
const NO_IMAGE: &str = "none";

/// Sets the placeholder image on every container that has no image, since processes don't need one.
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

/// The CPU and memory of an executor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map such as {cpu: 500m, memory: 1Gi}"
)]
pub struct ResourceKeys {
    /// The CPU request. It sets no limit.
    pub cpu: Option<QuantityText>,
    /// The CPU limit, if any.
    pub cpu_limit: Option<QuantityText>,
    /// The memory request, which is also the limit.
    pub memory: Option<QuantityText>,
}

impl ResourceKeys {
    /// Applies `cpu_limit` to the template, if it is set.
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
    /// ROLL: rolling replacement of running executors.
    #[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
    #[serde(default, deny_unknown_fields, expecting = "a map such as {every: 1h, policy: oldest}")]
    RollKeys for Roll = defaults::group().roll, at "groups.NAME.roll." {
        /// Interval between replacements, even if the template is unchanged.
        every: OrNever => every | "ROLL" | "a duration, not 0, or `never`" | "`never`" | "24h",
        /// Maximum executors above the target. 0 requires `max_unavailable`.
        #[serde(alias = "at_once", deserialize_with = "count")]
        max_surge: u32 => at_once | "ROLL" | "a whole number" | "`1`" | "2",
        /// Maximum executors below the target, for groups without spare quota or capacity.
        #[serde(deserialize_with = "count")]
        max_unavailable: u32 => max_unavailable | "ROLL" | "a whole number" | "`0`" | "1",
        /// Whether a replacement counts only once its pod is Ready.
        wait_for_ready: bool => wait_for_ready | "ROLL" | "SWITCH" | "`true`" | "false",
        /// Time without progress after which a rollout is reported as stalled.
        progress_timeout: OrNever => progress_timeout | "ROLL" | "a duration, not 0, or `never`" | "`10m`" | "2m",
        /// Replacement order. `outlier` picks executors over two standard deviations above the
        /// mean, else the highest.
        policy: RollPolicy => policy | "ROLL" | "`lowest_id`, `oldest`, `{highest: METRIC}` or `{outlier: METRIC}`" | "`oldest`" | "lowest_id",
        /// `every` skips executors whose `tasks` metric is lower.
        #[serde(deserialize_with = "tasks")]
        min_tasks: i64 => min_tasks | "ROLL" | "a whole number" | "`0`" | "100",
        /// Whether executors with an outdated template are replaced without waiting for `every`.
        on_change: bool => on_change | "ROLL" | "SWITCH" | "`true`" | "false",
    }
}

/// CLAIM: the persistent volume claim that each executor uses.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map such as {size: 10Gi, storage_class: fast}"
)]
pub struct ClaimKeys {
    /// The requested storage size.
    pub size: Bytes,
    /// The storage class. Defaults to the cluster's default class.
    #[serde(default, alias = "class")]
    pub storage_class: Option<String>,
    /// The mount path in the main container, unless the template mounts the volume `evenkeel-claim`
    /// itself. Defaults to `/data`.
    #[serde(default = "default_mount_path", alias = "path")]
    pub mount_path: String,
    /// Whether a free claim is reused instead of deleted. Defaults to `true`.
    #[serde(default = "default_true")]
    pub reuse: bool,
    /// Whether executors wait for a free claim, so that the group never has more claims than its
    /// target. Defaults to `false`.
    #[serde(default)]
    pub wait: bool,
    /// Whether free claims that are too small or of another storage class are kept instead of
    /// deleted. Defaults to `false`.
    #[serde(default)]
    pub keep_unusable: bool,
    /// Additional labels for new claims.
    #[serde(default)]
    pub labels: BTreeMap<String, String>,
    /// Annotations for new claims.
    #[serde(default)]
    pub annotations: BTreeMap<String, String>,
    /// The access mode of new claims. Defaults to `ReadWriteOnce`.
    #[serde(default)]
    pub access_mode: Option<String>,
    /// The template's `persistentVolumeClaim` volume that refers to the executor's claim. By
    /// default, the volume `evenkeel-claim` is added.
    #[serde(default)]
    pub volume: Option<String>,
    /// The pod's `fsGroup`, which makes the volume writable for a user other than root.
    #[serde(default)]
    pub fs_group: Option<u32>,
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
            class: self.storage_class.as_deref().map(Into::into),
            reuse: self.reuse,
            wait: self.wait,
        }
    }
}

/// SIZE: when the memory of a running executor is increased in place.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map such as {threshold: 90, percent: 10, max: 8Gi}"
)]
pub struct ResizeKeys {
    /// An executor is resized when its `memory` metric exceeds this percentage of its limit.
    /// Defaults to 90; at least 1.
    #[serde(deserialize_with = "at_least_one")]
    pub threshold: u32,
    /// The percentage by which the memory is increased. Defaults to 10; at least 1.
    #[serde(deserialize_with = "at_least_one")]
    pub percent: u32,
    /// The maximum memory limit. Unlimited by default.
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

/// MORE: how much more memory or disk new executors get after an executor has run out of it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map such as {factor: 1.5, max: 16Gi}"
)]
pub struct MoreKeys {
    /// The multiplier for the failed executor's limit. Defaults to 1.5; must be greater than 1.
    #[serde(default)]
    pub factor: Factor,
    /// The maximum limit.
    pub max: Bytes,
}

impl MoreKeys {
    fn config(&self) -> ResourceIncrease {
        ResourceIncrease {
            percent: self.factor.0,
            max: self.max.0,
        }
    }
}

/// MORE: a memory size that the engine asks for.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map such as {memory: 6Gi, env: {HEAP: 4g}}"
)]
#[non_exhaustive]
pub struct MemoryStepKeys {
    /// The memory limit.
    pub memory: Bytes,
    /// The main container's environment variables at this size.
    #[serde(default)]
    pub env: BTreeMap<String, String>,
}

/// POOL: the size of a pool that follows the demand.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map such as {waiting: 4, max: 50}")]
#[non_exhaustive]
pub struct PoolSizeKeys {
    /// The number of executors to keep waiting, in addition to the hired ones.
    #[serde(deserialize_with = "target")]
    pub waiting: u64,
    /// Maximum number of executors in all.
    #[serde(deserialize_with = "target")]
    pub max: u64,
}

/// The driver's environment variables that a process inherits in addition to `PATH`, `HOME`, `USER`,
/// `LANG`, `TMPDIR` and `TZ`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum InheritEnv {
    /// None in a pool, whose executors may serve other users, and otherwise all.
    #[default]
    Auto,
    /// All variables, except for Evenkeel's own.
    All,
    /// The named variables, if they are set.
    Names(Vec<String>),
}

impl<'de> Deserialize<'de> for InheritEnv {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let expects = "all, or a list of names such as [PYTHONPATH]";
        let value = Value::deserialize(deserializer)?;
        let names = match &value {
            Value::Array(names) => names,
            Value::String(text) if text == "all" => return Ok(Self::All),
            _ => return Err(D::Error::custom(format!("expected {expects}"))),
        };
        let parsed = names.iter().map(|name| match name.as_str() {
            Some(name) if !name.is_empty() && !name.contains([',', '=']) => Ok(name.to_owned()),
            Some(name) => Err(D::Error::custom(format!(
                "{:?} is not a valid environment variable name",
                name.split_inclusive('=').next().unwrap_or_default()
            ))),
            // Don't echo the item: it may contain a secret value.
            None => Err(D::Error::custom(
                "each item must be just a variable name, such as PYTHONPATH",
            )),
        });
        parsed.collect::<Result<_, _>>().map(Self::Names)
    }
}

/// SHRINK-2: how running executors are removed when a group scales down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ScaleDown {
    /// Only the engine removes them, by naming each executor.
    #[serde(alias = "asked")]
    Manual,
    /// Lowering the target also removes idle executors.
    Idle,
}

impl GroupKeys {
    /// The default of `report_timeout`.
    const REPORT_TIMEOUT: Span = Span::seconds(30);

    /// Returns the core's [`GroupConfig`] without the fallbacks, which
    /// [`fallbacks_of`](Self::fallbacks_of) provides.
    #[must_use]
    pub fn config(&self) -> GroupConfig {
        let is_auto = self.auto_idle_timeout || self.idle_timeout == Some(IdleTimeout::Auto);
        let is_manual = self.scale_down == Some(ScaleDown::Manual);
        let reports_itself = self.pool || self.self_reporting;
        let timeout = match self.idle_timeout {
            Some(IdleTimeout::Fixed(timeout)) if !is_manual => timeout,
            _ if reports_itself && self.scale_down != Some(ScaleDown::Idle) => Span(0),
            _ => defaults::IDLE_TIMEOUT,
        };
        GroupConfig {
            shrink: match is_manual && !reports_itself {
                true => Shrink::Asked,
                false => Shrink::Idle { timeout },
            },
            auto_idle_timeout: is_auto && !is_manual,
            consolidate: self.consolidate && !is_manual,
            roll: self.roll.settings(),
            claims: self.claims.as_ref().map(ClaimKeys::config),
            claim_labels: self
                .claims
                .as_ref()
                .map(|claims| claims.labels.clone())
                .unwrap_or_default(),
            keep_unusable_claims: self
                .claims
                .as_ref()
                .is_some_and(|claims| claims.keep_unusable),
            resize: self.resize.as_ref().map(ResizeKeys::config),
            minimum: self.core_minimum(),
            pool_size: (self.pool_size.as_ref()).map(|size| PoolSize::new(size.waiting, size.max)),
            more_memory: self.more_memory.as_ref().map(MoreKeys::config),
            more_memory_steps: (self.more_memory_steps.iter())
                .map(|step| MemoryStep::new(step.memory.0, step.env.clone()))
                .collect(),
            more_disk: self.more_disk.as_ref().map(MoreKeys::config),
            self_reporting: self.self_reporting.then(|| {
                SelfReporting::new(
                    self.report_timeout
                        .map_or(Self::REPORT_TIMEOUT, |span| span.0),
                    self.busy_timeout.and_then(|span| span.0),
                )
            }),
            ..self.settings()
        }
    }

    /// Returns the group's initial desired state. `template` is the hash of its pod template.
    #[must_use]
    pub fn desired(&self, template: u64) -> DesiredGroup {
        let size = self.pool_size.as_ref();
        DesiredGroup {
            target: size.map_or(self.target, |size| size.waiting),
            maximum: self.maximum.or(size.map(|size| size.max)),
            template,
        }
    }

    /// Builds the group's pod template. Returns `None` if neither `template` nor `image` is set.
    ///
    /// # Errors
    /// Returns an error if the template is invalid.
    pub fn pod_template(&self) -> Option<Result<PodTemplate, TemplateError>> {
        if let Some(template) = &self.template {
            let template = PodTemplate::from_value(template.clone());
            return Some(template.map(|template| self.with_fs_group(template)));
        }
        let template = self.short_template(self.image.clone()?);
        Some(template.map(|template| self.with_fs_group(template)))
    }

    /// Applies `claims.fs_group` to the template, if that key is set.
    pub(super) fn with_fs_group(&self, template: PodTemplate) -> PodTemplate {
        match self.claims.as_ref().and_then(|claims| claims.fs_group) {
            Some(id) => template.with_fs_group(id),
            None => template,
        }
    }

    /// Applies the keys that control how pods and claims are built from the template. `path` is the
    /// group's path.
    pub(super) fn with_options(
        &self,
        mut template: PodTemplate,
        path: &FieldPath,
    ) -> Result<PodTemplate, Diagnostic> {
        if let Some(placeholder) = &self.number_placeholder {
            template = template.with_number_placeholder(placeholder);
        }
        if !self.inject_env {
            template = template.without_injected_env();
        }
        let Some(claims) = &self.claims else {
            return Ok(template);
        };
        if let Some(volume) = &claims.volume {
            template = template.with_claim_volume(volume).ok_or_else(|| {
                let message =
                    format!("the template has no persistentVolumeClaim volume named {volume:?}");
                (path.then("claims").then("volume"), message)
            })?;
        }
        Ok(template.with_claim_fields(&claims.annotations, claims.access_mode.as_deref()))
    }

    /// Builds the template for `cluster: process`, which needs no image. Returns `None` if neither
    /// `template` nor `command` is set.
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
            InheritEnv::Auto => None,
            InheritEnv::All => Some("all".to_owned()),
            InheritEnv::Names(names) => Some(names.join(",")),
        };
        template.map(|template| {
            let mut template = template?;
            if self.own_folder {
                template = template.annotated(labels::OWN_FOLDER, "true");
            }
            if let Some(inherits) = &inherits {
                template = template.annotated(labels::INHERIT_ENV, inherits);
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

    /// Returns the keys of the short form (the alternative to `template`) that are set.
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
