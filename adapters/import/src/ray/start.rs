//! Builds the `ray start` command of a worker, as KubeRay does.

use crate::input::{Field, to_text};
use evenkeel::api::quantity::Quantity;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The options of `ray start`, without the leading dashes.
pub type Options = BTreeMap<String, String>;

pub const AGENT_PORT: &str = "dashboard-agent-listen-port";
pub const METRICS_PORT: u16 = 8080;
pub const TPU: &str = "google.com/tpu";

/// The accelerators other than GPUs, each with its name in Ray.
const ACCELERATORS: [(&str, &str); 2] =
    [("aws.amazon.com/neuroncore", "neuron_cores"), (TPU, "TPU")];

/// The options that take `true` or `false` as a value. All other boolean options are switches.
const BOOLEAN_VALUES: [&str; 3] = ["log-color", "include-dashboard", "include-log-monitor"];

/// Returns the options for a worker group. The group's `resources` and `labels` override its
/// `rayStartParams`, which override what follows from the container's `resources`.
pub fn options(group: &Field<'_>, resources: &Value, address: &str) -> Options {
    let given = group.get("rayStartParams").text_entries().into_iter();
    let mut options: Options = given.map(|(key, value)| (key.to_owned(), value)).collect();
    apply_group_resources(&group.get("resources"), &mut options);
    let labels = group.get("labels").text_entries().into_iter();
    let labels: Vec<_> = labels
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    if !labels.is_empty() {
        options.insert("labels".to_owned(), labels.join(","));
    }
    options.insert("block".to_owned(), "true".to_owned());
    let limits = &resources["limits"];
    let devices = limits.as_object().into_iter().flatten();
    let mut gpus = devices.filter(|(name, _)| is_gpu(name));
    let cpus = count(&limits["cpu"]).or_else(|| count(&resources["requests"]["cpu"]));
    for (key, default) in [
        ("address", Some(address.to_owned())),
        ("metrics-export-port", Some(METRICS_PORT.to_string())),
        (AGENT_PORT, Some("52365".to_owned())),
        ("num-cpus", cpus),
        ("memory", count(&limits["memory"])),
        ("num-gpus", gpus.find_map(|(_, amount)| count(amount))),
    ] {
        if let Some(default) = default {
            options.entry(key.to_owned()).or_insert(default);
        }
    }
    add_accelerator(group, limits, &mut options);
    options
}

/// Formats the command for a shell.
pub fn command(options: &Options) -> String {
    let mut command = "ray start".to_owned();
    for (key, value) in options {
        let is_switch = !BOOLEAN_VALUES.contains(&key.as_str());
        match value.to_lowercase().as_str() {
            "true" if is_switch => command.push_str(&format!(" --{key}")),
            "false" if is_switch => {}
            _ => command.push_str(&format!(" --{key}={value}")),
        }
    }
    command
}

fn apply_group_resources(resources: &Field<'_>, options: &mut Options) {
    let mut custom = Map::new();
    for (name, field) in resources.entries() {
        let Some(amount) = field.text().and_then(|text| text.parse::<Quantity>().ok()) else {
            field.unsupported("not a valid quantity");
            continue;
        };
        let option = match name.to_lowercase().as_str() {
            "cpu" => "num-cpus",
            "memory" => "memory",
            name if is_gpu(name) => "num-gpus",
            _ => {
                custom.insert(name.to_owned(), to_number(amount));
                continue;
            }
        };
        options.insert(option.to_owned(), amount.whole().to_string());
    }
    if !custom.is_empty() {
        set_custom_resources(options, custom);
    }
}

/// Adds the container's accelerator to the custom resources, unless they already have one.
fn add_accelerator(group: &Field<'_>, limits: &Value, options: &mut Options) {
    let mut accelerators = ACCELERATORS.iter();
    let found = accelerators.find_map(|(key, name)| Some((*name, quantity(&limits[*key])?)));
    let Some((name, amount)) = found else { return };
    let given = options.get("resources").map_or("{}", String::as_str);
    let given = given
        .trim_matches(['\'', '"', '`', ' '])
        .replace("\\\"", "\"");
    let Ok(mut custom) = serde_json::from_str::<Map<String, Value>>(&given) else {
        let reason = format!("not a JSON object, so the resource {name} cannot be added");
        return group.at("rayStartParams.resources").report(&reason);
    };
    if ACCELERATORS
        .iter()
        .all(|(_, name)| !custom.contains_key(*name))
    {
        custom.insert(name.to_owned(), to_number(amount));
        set_custom_resources(options, custom);
    }
}

fn set_custom_resources(options: &mut Options, custom: Map<String, Value>) {
    options.insert("resources".to_owned(), format!("'{}'", Value::from(custom)));
}

fn is_gpu(resource: &str) -> bool {
    resource.ends_with("gpu") || resource.starts_with("nvidia.com/mig-")
}

/// Parses a quantity. Returns `None` for 0, which KubeRay treats as unset.
fn quantity(value: &Value) -> Option<Quantity> {
    let quantity: Quantity = to_text(value)?.parse().ok()?;
    (quantity.milli() > 0).then_some(quantity)
}

/// Returns a quantity rounded up to a whole number.
fn count(value: &Value) -> Option<String> {
    Some(quantity(value)?.whole().to_string())
}

fn to_number(amount: Quantity) -> Value {
    match u64::try_from(amount.whole()) {
        Ok(whole) if amount.milli() % 1000 == 0 => whole.into(),
        _ => (amount.milli() as f64 / 1000.0).into(),
    }
}
