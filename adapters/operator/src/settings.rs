//! Translates between a Fleet's spec and a fleet file.
//!
//! Only the keys in [`ALLOWED`] are copied. A Fleet therefore cannot choose its cluster, namespace,
//! owner or lease, even if the server stores fields that the schema does not have.

use super::{
    Context, credentials::Identity, drains::nodes, pods::Pods, probe::Probe, workload::PAUSED,
};
use evenkeel_core::{
    Span,
    observed::UrlId,
    operator::{self, Method},
    service::{Amount, Service},
};
use evenkeel_driver::settings::Settings;
use evenkeel_file::{self as file, FileError, keys, keys::Key};
use evenkeel_port::template::PodTemplate;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Map, Value, json};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

/// The name of a Fleet's only group.
pub const GROUP: &str = "workers";

const PROTECT_BUSY: &str = "config.protect_busy";

/// The fleet-file keys that a Fleet may set, besides `target` and `template`.
const ALLOWED: [&str; 8] = [
    "groups.NAME.busy_timeout",
    "groups.NAME.max_pending",
    "groups.NAME.roll.every",
    "groups.NAME.roll.max_surge",
    "groups.NAME.roll.max_unavailable",
    "groups.NAME.roll.progress_timeout",
    PROTECT_BUSY,
    "config.start_timeout",
];

/// Without this annotation, Argo CD shows a pod that never restarts as progressing. It is part of
/// every template's hash.
const ARGO_ANNOTATION: &str = "argocd.argoproj.io/ignore-restart-policy";
/// One fleet's share of the concurrent writes of the shared connection.
const MAX_CONCURRENT_CREATES: u32 = 16;

/// An allowed key, with its location in both formats.
pub(super) struct Setting {
    pub key: &'static Key,
    /// The path below `spec`, such as `roll`, `maxSurge`.
    pub in_spec: Vec<String>,
    /// The path in a fleet file, such as `groups`, `workers`, `roll`, `max_surge`.
    in_file: Vec<String>,
}

pub(super) fn settings() -> impl Iterator<Item = Setting> {
    let allowed = keys::all().filter(|key| ALLOWED.contains(&key.path));
    allowed.map(|key| {
        let path = key.path.replace(keys::NAME, GROUP);
        let in_file: Vec<String> = path.split('.').map(str::to_owned).collect();
        let below = &in_file[if in_file[0] == "config" { 1 } else { 2 }..];
        let in_spec = below.iter().map(|name| camel_case(name)).collect();
        Setting {
            key,
            in_spec,
            in_file,
        }
    })
}

/// Converts `max_surge` to `maxSurge`.
fn camel_case(name: &str) -> String {
    let (first, rest) = name.split_once('_').unwrap_or((name, ""));
    format!("{first}{}", pascal_case(rest))
}

/// Converts `backing_off` to `BackingOff`.
pub(super) fn pascal_case(name: &str) -> String {
    let capitalize = |word: &str| {
        let (initial, rest) = word.split_at(word.len().min(1));
        initial.to_uppercase() + rest
    };
    name.split('_').map(capitalize).collect()
}

/// Replaces the names of fleet-file keys in a message with the names that a Fleet uses.
pub(super) fn with_spec_names(text: &str) -> String {
    let mut text = text.to_owned();
    for setting in settings() {
        if let Some((old, new)) = setting.in_file.last().zip(setting.in_spec.last()) {
            text = text.replace(old, new);
        }
    }
    text
}

fn get<'a>(value: &'a Value, path: &[String]) -> &'a Value {
    path.iter().fold(value, |value, step| &value[step])
}

fn set(value: &mut Value, path: &[String], new: Value) {
    *path.iter().fold(value, |value, step| &mut value[step]) = new;
}

/// A validated spec.
#[derive(Clone)]
pub(super) struct Spec {
    pub settings: Settings,
    pub probe: Option<Probe>,
    pub identity: Option<Identity>,
    pub survives_drains: bool,
    pub drains_on_sigterm: bool,
    /// The state machine enforces these limits, because the controller's timers end with it.
    busy_timeout: Option<Span>,
    eviction_timeout: Option<Span>,
    /// A spec as JSON that has only the settings with which the workers drain.
    pub for_drains: String,
    /// The template that replaces lost outdated workers during a rollout.
    pub previous_template: Option<PodTemplate>,
}

impl Spec {
    /// Validates a Fleet's spec. The error names the field and the problem.
    pub fn parse(metadata: &ObjectMeta, spec: &Value) -> Result<Self, String> {
        let service = parse_service(spec)?;
        if spec["template"]["spec"]["restartPolicy"] == "OnFailure" {
            return Err("spec.template.spec.restartPolicy: expected Always or Never".to_owned());
        }
        // Spread the relists of many fleets over five minutes.
        let uid = metadata.uid.as_deref().unwrap_or_default();
        let spread = uid
            .bytes()
            .fold(0, |sum, byte| (sum * 31 + u32::from(byte)) % 300);
        let mut file = json!({
            "fleet": metadata.name.as_deref().unwrap_or_default(),
            "cluster": "kube",
            "shutdown": "leave",
            "config": {
                // As in a Deployment, a pod that cannot start stays to show why.
                "start_timeout": "never",
                "container_error_timeout": "never",
                // These concern only pods that don't restart their containers.
                "check_all_containers": true,
                "backoff_first": "2s",
                "backoff_max": "30s",
                "quota_retry": "2s",
                "quota_retry_max": "30s",
                "drain_timeout": "never",
                // An operator of another namespace waits this long. A shorter time costs more renewals.
                "lease_duration": "60s",
                "max_concurrent_creates": MAX_CONCURRENT_CREATES,
                "relist_every": format!("{}s", 300 + spread),
            },
            "groups": {GROUP: {
                "target": spec.get("replicas").filter(|it| !it.is_null()).unwrap_or(&json!(1)),
                "template": pod_template(spec["template"].clone()),
                "self_reporting": true,
            }},
        });
        for setting in settings() {
            let value = get(spec, &setting.in_spec);
            if !value.is_null() {
                set(&mut file, &setting.in_file, value.clone());
            }
        }
        resolve_percentages(&mut file["groups"][GROUP], &service);
        let probe = Some(&spec["probe"]).filter(|probe| !probe.is_null());
        let identity = serde_json::from_value(spec["workerIdentity"].clone());
        let parsed = file::parse_with_keys(&file.to_string(), "", None);
        let (mut file, keys) = parsed.map_err(|error| describe(&error))?;
        let workers = file
            .config
            .groups
            .get_mut(GROUP)
            .and_then(|it| it.self_reporting.as_mut());
        let busy_timeout = workers.and_then(|it| it.busy_timeout.take());
        let pod = json!({"restartPolicy": spec["template"]["spec"]["restartPolicy"].as_str().unwrap_or("Always"),
            "containers": [{"name": "none", "image": "none"}]});
        let mut for_drains = json!({"template": {"spec": pod}});
        for key in ["busyTimeout", "evictionTimeout", "surviveDrains"] {
            for_drains[key] = spec[key].clone();
        }
        let mut spec = Self {
            settings: Settings::new(file, keys, |_| true),
            probe: (probe.map(|it| Probe::parse(it, &spec["template"]))).transpose()?,
            identity: identity.map_err(|error| format!("spec.workerIdentity: {error}"))?,
            survives_drains: spec["surviveDrains"] == true,
            drains_on_sigterm: parse_drain_by(spec)?,
            busy_timeout,
            eviction_timeout: parse_eviction_timeout(&spec["evictionTimeout"])?,
            for_drains: for_drains.to_string(),
            previous_template: None,
        };
        spec.change_service(|unset| *unset = service);
        Ok(spec)
    }

    /// Sets the spec from before the current rollout.
    pub fn with_previous(mut self, previous: Option<Self>) -> Self {
        let hash = previous.as_ref().map(Self::template);
        self.change_service(|service| service.previous_template = hash);
        self.previous_template = previous.map(|it| it.settings.file.groups[GROUP].template.clone());
        self
    }

    fn change_service(&mut self, change: impl FnOnce(&mut Service)) {
        let group = self.settings.file.config.groups.get_mut(GROUP);
        if let Some(workers) = group.and_then(|group| group.self_reporting.as_mut()) {
            change(workers.service.get_or_insert_default());
        }
    }

    /// Returns the hash of the current template.
    pub fn template(&self) -> u64 {
        self.settings.file.groups[GROUP].desired().template
    }

    pub fn method(&self, context: &Context) -> Method {
        match context.webhook {
            Some(_) => Method::Webhook,
            None if context.options.standing_budgets || self.survives_drains => {
                Method::StandingBudget
            }
            None => Method::None,
        }
    }

    /// Returns the input of the Fleet's state machine.
    pub fn for_operator(&self, Pods { context, fleet, .. }: &Pods) -> operator::Spec {
        let (file, hasher) = (
            &self.settings.file,
            BuildHasherDefault::<DefaultHasher>::new(),
        );
        operator::Spec {
            template: self.template(),
            previous_template: self.previous_template.as_ref().map(PodTemplate::hash),
            probe: (self.probe.as_ref()).map(|probe| hasher.hash_one(json!(probe).to_string())),
            drains_on_sigterm: self.drains_on_sigterm,
            busy_timeout: self.busy_timeout,
            eviction_timeout: self.eviction_timeout,
            max_eviction_timeout: context.options.max_eviction_timeout,
            method: self.method(context),
            ignores_marks: nodes::ignores_marks(file.groups[GROUP].template.value()),
            protects_busy: file.config.shrinking.protect_busy,
            url: context.url_of(fleet).as_deref().map(UrlId::of),
        }
    }

    /// Returns the hashes of the current and the previous template.
    pub fn templates(&self) -> impl Iterator<Item = u64> + use<> {
        let previous = self.previous_template.as_ref().map(PodTemplate::hash);
        previous.into_iter().chain([self.template()])
    }

    /// Describes the first misspelled or mistyped field of the template.
    pub fn pod_mistake(&self) -> Option<String> {
        let mut warnings = self.settings.file.warnings.iter();
        warnings.find(|it| it.is_pod_mistake()).map(describe)
    }
}

impl Setting {
    /// Returns whether the key exists only for stored Fleets.
    pub fn is_deprecated(&self) -> bool {
        self.key.path == PROTECT_BUSY
    }

    /// Returns whether a Fleet also accepts a percentage for this key.
    pub fn is_amount(&self) -> bool {
        matches!(
            self.in_spec.last().map(String::as_str),
            Some("maxSurge" | "maxUnavailable")
        )
    }
}

fn parse_eviction_timeout(value: &Value) -> Result<Option<Span>, String> {
    if value.is_null() || value == "never" {
        return Ok(None);
    }
    let parsed = file::Duration::parse(value.as_str().unwrap_or_default());
    (parsed.map(|it| Some(it.0))).map_err(|error| format!("spec.evictionTimeout: {error}"))
}

/// Returns whether SIGTERM is the drain request.
fn parse_drain_by(spec: &Value) -> Result<bool, String> {
    let error = match &spec["drainBy"] {
        value if value.is_null() || value == "Request" => return Ok(false),
        value if value != "SIGTERM" => "expected Request or SIGTERM",
        _ if spec["probe"]["drain"].is_null() => return Ok(true),
        _ => "SIGTERM cannot be combined with probe.drain",
    };
    Err(format!("spec.drainBy: {error}"))
}

/// Reads the fields that a fleet file does not have.
fn parse_service(spec: &Value) -> Result<Service, String> {
    let (mut service, roll) = (Service::default(), &spec["roll"]);
    // As in a Deployment, a rollout makes its own room.
    service.max_unavailable = Amount::Percent(25);
    for (name, amount) in [
        ("maxSurge", &mut service.max_surge),
        ("maxUnavailable", &mut service.max_unavailable),
        ("maxDraining", &mut service.max_draining),
    ] {
        let count = roll[name].as_u64().and_then(|count| count.try_into().ok());
        let percent = roll[name]
            .as_str()
            .and_then(|it| it.strip_suffix('%')?.parse().ok());
        match count.map(Amount::Count).or(percent.map(Amount::Percent)) {
            Some(parsed) => *amount = parsed,
            None if roll[name].is_null() => {}
            None if name == "maxDraining" && roll[name] == "none" => {
                *amount = Amount::Count(u32::MAX);
            }
            None => {
                let expected = match name {
                    "maxDraining" => "expected a whole number, a percentage such as 200%, or none",
                    _ => "expected a whole number, or a percentage such as 25%",
                };
                return Err(format!("spec.roll.{name}: {expected}"));
            }
        }
    }
    service.wait_for_reports = roll["waitForReports"] != false;
    service.paused = spec[PAUSED] == true;
    let min_ready = spec["minReadySeconds"].as_u64().unwrap_or(0);
    service.min_ready = Span(min_ready.saturating_mul(1000));
    service.restart_containers = spec["template"]["spec"]["restartPolicy"] != "Never";
    Ok(service)
}

/// Replaces the percentages in a group's `roll` with numbers, which a fleet file needs. These limits
/// apply only to `roll.every`. A percentage allows one worker there, unless it allows a rollout none.
fn resolve_percentages(group: &mut Value, service: &Service) {
    let target = group["target"].as_u64().unwrap_or(1).max(1);
    let Some(roll) = group.get_mut("roll") else {
        return;
    };
    if let Amount::Percent(_) = service.max_unavailable {
        roll["max_unavailable"] = service.unavailable(target).min(1).into();
    } else if roll["max_surge"].is_string() {
        // With a surge of 0%, a worker has to go first.
        roll["max_unavailable"] = service.unavailable(target).into();
    }
    if roll["max_surge"].is_string() {
        roll["max_surge"] = service.surge(target).min(1).into();
    }
}

/// Adapts a template that may have been copied from a Deployment.
fn pod_template(mut template: Value) -> Value {
    if let Some(Value::Object(spec)) = template.get_mut("spec") {
        spec.retain(|key, value| key != "restartPolicy" || value != "Always");
    }
    // A Deployment ignores this name too.
    if let Some(Value::Object(metadata)) = template.get_mut("metadata") {
        metadata.retain(|key, _| key != "name");
    }
    let mut map = template.as_object_mut();
    for key in ["metadata", "annotations"] {
        map = map.and_then(|map| {
            let value = map.entry(key).or_insert(Value::Null);
            if value.is_null() {
                *value = json!({});
            }
            value.as_object_mut()
        });
    }
    if let Some(annotations) = map {
        annotations.entry(ARGO_ANNOTATION).or_insert("true".into());
    }
    template
}

fn describe(error: &FileError) -> String {
    let (field, group) = (error.field.to_string(), format!("groups.{GROUP}"));
    let field = field.strip_prefix(&group).or(field.strip_prefix("config"));
    let field = match field {
        Some(".target") => "spec.replicas".to_owned(),
        Some(field) => format!("spec{field}"),
        None => "metadata.name".to_owned(),
    };
    with_spec_names(&format!("{field}: {}", error.what))
}

/// Converts a fleet file whose only group is [`GROUP`] into the spec of a Fleet. Also returns the
/// paths of the keys that a Fleet does not have.
#[must_use]
pub fn spec_from_file(file: &Value) -> (Value, Vec<String>) {
    let group = &file["groups"][GROUP];
    let mut spec = json!({"replicas": group["target"], "template": group["template"]});
    let in_group = |key: &str| format!("groups.{GROUP}.{key}");
    let mut handled = vec![in_group("target"), in_group("template")];
    handled.extend(["fleet", "cluster", "namespace", "config.engine"].map(str::to_owned));
    // The webhook protects busy workers without a setting.
    handled.push(PROTECT_BUSY.to_owned());
    for setting in settings().filter(|setting| !setting.is_deprecated()) {
        let value = get(file, &setting.in_file);
        if !value.is_null() {
            set(&mut spec, &setting.in_spec, value.clone());
            handled.push(setting.in_file.join("."));
        }
    }
    let mut omitted = Vec::new();
    if let Value::Object(root) = file {
        collect_unhandled("", root, &handled, &mut omitted);
    }
    (spec, omitted)
}

fn collect_unhandled(
    prefix: &str,
    map: &Map<String, Value>,
    handled: &[String],
    omitted: &mut Vec<String>,
) {
    for (key, value) in map {
        let path = format!("{prefix}{key}");
        match value {
            _ if handled.contains(&path) => {}
            Value::Object(map) => collect_unhandled(&format!("{path}."), map, handled, omitted),
            _ => omitted.push(path),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_file::ClusterKind;

    fn parse(extra: Value) -> Result<Spec, String> {
        let pod = json!({"restartPolicy": "Always", "containers": [{"name": "w", "image": "w:1"}]});
        let mut spec = json!({"replicas": 3, "template": {"spec": pod}});
        for (key, value) in extra.as_object().into_iter().flatten() {
            spec[key] = value.clone();
        }
        let metadata = serde_json::from_value(json!({"name": "tasks"})).expect("metadata");
        Spec::parse(&metadata, &spec)
    }

    /// A different hash would replace all running workers at an upgrade.
    #[test]
    fn template_has_the_hash_that_version_0_1_computed() {
        assert_eq!(
            parse(json!({})).expect("valid").template(),
            0xb6ad_6b89_b64d_cb3d
        );
    }

    #[test]
    fn way_of_draining_replaces_no_worker() {
        let fields =
            json!({"drainBy": "SIGTERM", "protectBusy": true, "roll": {"maxDraining": "none"}});
        let spec = parse(fields).expect("valid");
        assert_eq!(spec.template(), parse(json!({})).expect("valid").template());
        let service = spec.settings.file.config.service(GROUP).expect("a service");
        assert!(spec.drains_on_sigterm && service.draining(1) > 1_000_000);
    }

    #[test]
    fn every_allowed_key_is_in_the_table_and_takes_effect() {
        assert_eq!(settings().count(), ALLOWED.len());
        let plain = parse(json!({})).expect("a Deployment's template is valid");
        for setting in settings() {
            let mut spec = json!({});
            let example = file::from_yaml(setting.key.example, "").expect("YAML");
            set(&mut spec, &setting.in_spec, example);
            let effect = |spec: &Spec| (spec.settings.file.config.clone(), spec.busy_timeout);
            let spec = parse(spec).expect(setting.key.path);
            assert_ne!(effect(&spec), effect(&plain), "{}", setting.key.path);
        }
    }

    #[test]
    fn periodic_replacements_stay_within_percentages() {
        for (replicas, surge, unavailable, expected) in [
            (8, json!("25%"), json!("25%"), (1, 1)),
            (2, json!("25%"), json!("25%"), (1, 0)),
            (0, json!("25%"), json!("25%"), (1, 0)),
            (8, json!(2), json!("0%"), (2, 0)),
            (8, json!("0%"), json!(3), (0, 3)),
            (8, json!("0%"), json!(0), (0, 1)),
            (2, json!(0), json!("25%"), (0, 1)),
        ] {
            let limits = json!({"every": "1h", "maxSurge": surge, "maxUnavailable": unavailable});
            let spec = parse(json!({"replicas": replicas, "roll": limits})).unwrap();
            let roll = &spec.settings.file.config.groups[GROUP].roll;
            let actual = (roll.at_once, roll.max_unavailable);
            assert_eq!(actual, expected, "{replicas} replicas, {limits}");
        }
    }

    #[test]
    fn other_keys_have_no_effect() {
        let spec = json!({"cluster": "process", "namespace": "other", "owner": "none",
            "lease": "off", "config": {"lease": "off"}, "command": ["sh"], "simulation": {},
            "leaseFile": "/tmp/lease", "events": false, "strictFields": false, "podNamePrefix": "other",
            "claims": {"size": "1Gi"}, "pool": true});
        let settings = parse(spec).expect("valid").settings;
        let plain = parse(json!({})).expect("valid").settings;
        assert_eq!(format!("{settings:?}"), format!("{plain:?}"));
        let file = settings.file;
        assert_eq!((file.cluster, file.lease), (ClusterKind::Kube, true));
        assert!(file.namespace.is_none() && file.owner.is_none() && file.fault_profile().is_none());
    }

    #[test]
    fn errors_name_the_field_of_the_fleet() {
        let foreign = json!({"metadata": {"namespace": "other"},
            "spec": {"containers": [{"name": "w", "image": "w:1"}]}});
        for (spec, field) in [
            (json!({"replicas": -1}), "spec.replicas: "),
            (json!({"startTimeout": "soon"}), "spec.startTimeout: "),
            (json!({"roll": {"maxSurge": "x"}}), "spec.roll.maxSurge: "),
            (
                json!({"roll": {"maxSurge": "none"}}),
                "spec.roll.maxSurge: ",
            ),
            (
                json!({"roll": {"maxDraining": "off"}}),
                "spec.roll.maxDraining: ",
            ),
            (json!({"drainBy": "sigterm"}), "spec.drainBy: "),
            (json!({"evictionTimeout": "soon"}), "spec.evictionTimeout: "),
            (
                json!({"drainBy": "SIGTERM", "probe": {"port": 80, "drain": {"path": "/"}}}),
                "spec.drainBy: ",
            ),
            (json!({"template": {"metadata": 5}}), "spec.template"),
            (json!({"template": foreign}), "spec.template.metadata."),
            (json!({"probe": {"port": 0}}), "spec.probe"),
        ] {
            let error = parse(spec).err().expect(field);
            assert!(error.starts_with(field), "{error}");
        }
    }
}
