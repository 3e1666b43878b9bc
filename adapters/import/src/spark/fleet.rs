//! Builds the fleet file for the settings of a Spark application.

use super::{
    conf::{Conf, ImportError},
    document::{Document, path},
    pod,
    units::{self, duration},
};
use evenkeel::template::FieldPath;
use serde_json::{Value, json};

const BATCH: &str = "spark.kubernetes.allocation.batch";
const BACKOFF: &str = "spark.kubernetes.allocation.executor.backoff";

/// Builds the document. With `keep_ramp`, creates use Spark's fixed batches instead of the
/// concurrency limiter.
pub fn build_document(conf: &Conf, keep_ramp: bool) -> Result<Document, ImportError> {
    let mut doc = Document::default();
    let (name, origin) = name_and_origin(conf);
    doc.set(&path("fleet"), name, &origin);
    doc.set(&path("cluster"), "kube", "");
    let key = "spark.kubernetes.namespace";
    doc.set_if_some(&path("namespace"), conf.get(key), key);
    set_fleet_config(conf, keep_ramp, &mut doc)?;
    let group = path("groups.executors");
    set_scaling(conf, &group, &mut doc)?;
    set_roll_and_resize(conf, &group, &mut doc)?;
    pod::build_pod(conf, &mut doc, &group)?;
    Ok(doc)
}

/// Returns the application's name and the key that sets it.
pub fn given_name(conf: &Conf) -> Option<(String, &'static str)> {
    let keys = ["spark.kubernetes.executor.podNamePrefix", "spark.app.name"];
    let given = conf.first(keys);
    given.filter(|(text, _)| text.chars().any(char::is_alphanumeric))
}

/// Returns the fleet's name and a comment about its origin.
fn name_and_origin(conf: &Conf) -> (String, String) {
    let Some((text, origin)) = given_name(conf) else {
        let origin = "a hash of the settings, because they do not name the application";
        return (with_hash("spark", &conf.text()), origin.to_owned());
    };
    let name = fleet_name(&text);
    let note = match name == slug(&text) {
        true => "",
        false => "; the hash distinguishes it from similar names",
    };
    (name, format!("{origin}{note}"))
}

/// Maximum length of a fleet name.
const MAX_NAME_LEN: usize = 40;

/// Derives a fleet name from any text. Two texts only get the same name if their letters and digits
/// are the same.
pub fn fleet_name(text: &str) -> String {
    let name = slug(text);
    let loses_characters = text.chars().any(|c| !c.is_ascii() && c.is_alphanumeric());
    match loses_characters || name.len() > MAX_NAME_LEN {
        true => with_hash(&name, text),
        false => name,
    }
}

/// Converts text to lowercase ASCII words joined by hyphens, as Kubernetes names require.
fn slug(text: &str) -> String {
    let letters = text.to_lowercase();
    let words = letters.split(|c: char| !c.is_ascii_alphanumeric());
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    words.join("-")
}

/// Appends a hash of `text` to the name, truncating the name to fit.
fn with_hash(name: &str, text: &str) -> String {
    // FNV-1a, which is stable across releases.
    let hash = text.bytes().fold(0x811c_9dc5_u32, |hash, byte| {
        (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
    });
    let suffix = format!("{hash:08x}");
    let name = &name[..name.len().min(MAX_NAME_LEN - 1 - suffix.len())];
    match name.trim_end_matches('-') {
        "" => format!("spark-{suffix}"),
        name => format!("{name}-{suffix}"),
    }
}

/// The value of a setting converted for a fleet file, or a parse error.
type Converted = Result<Value, String>;

fn millis(text: &str) -> Converted {
    Ok(duration(units::time(text, 1)?).into())
}

fn seconds(text: &str) -> Converted {
    Ok(duration(units::time(text, 1000)?).into())
}

fn number(text: &str) -> Converted {
    Ok(units::number(text, 0)?.into())
}

/// Converts a limit. Spark's `Int.MaxValue` means no limit.
fn bound(text: &str) -> Converted {
    Ok(match units::number(text, 1)? {
        max @ 0..2_147_483_647 => max.into(),
        _ => "none".into(),
    })
}

/// Converts a duration for which zero or a negative value means forever.
fn window(text: &str) -> Converted {
    if text.starts_with('-') || units::time(text, 1)? == 0 {
        return Ok("never".into());
    }
    millis(text)
}

fn set_fleet_config(conf: &Conf, keep_ramp: bool, doc: &mut Document) -> Result<(), ImportError> {
    let config = path("config");
    let key = "spark.kubernetes.driver.pod.name";
    let owner = conf.get(key).map(|pod| json!({"kind": "Pod", "name": pod}));
    doc.set_if_some(&config.then("owner"), owner, key);
    let time = |key: &str| conf.read(key, |text| units::time(text, 1));
    let (size_key, delay_key) = (format!("{BATCH}.size"), format!("{BATCH}.delay"));
    let key = "spark.kubernetes.allocation.executor.timeout";
    if let Some(timeout) = time(key)? {
        let min = time(&delay_key)?.unwrap_or(1000).saturating_mul(5);
        let origin = match min > timeout {
            true => format!("5 x {delay_key}, which exceeds {key}"),
            false => key.to_owned(),
        };
        let max = duration(timeout.max(min));
        doc.set(&config.then("start_timeout"), max, &origin);
    }
    if keep_ramp {
        let size = conf.read(&size_key, |text| units::number(text, 1))?;
        let every = duration(time(&delay_key)?.unwrap_or(1000));
        let ramp = json!({"fixed": {"size": size.unwrap_or(20), "every": every}});
        let origin = "size, .delay; the defaults are 20 and 1s, as in Spark 4.2";
        doc.set(&config.then("ramp"), ramp, &format!("{BATCH}.{origin}"));
    } else {
        let reason = "pods are created as fast as the API server accepts them; use --keep-ramp to keep \
             the batches";
        conf.mark_unneeded(&size_key, reason);
        conf.mark_unneeded(&delay_key, reason);
    }
    let mut carry =
        |field: &str, key: &str, read: fn(&str) -> Converted| -> Result<(), ImportError> {
            doc.set_if_some(&config.then(field), conf.read(key, read)?, key);
            Ok(())
        };
    let key = "spark.kubernetes.allocation.maxPendingPods";
    carry("max_pending", key, bound)?;
    let key = "spark.executor.decommission.forceKillTimeout";
    carry("drain_timeout", key, seconds)?;
    let key = "spark.kubernetes.executor.deleteOnTermination";
    carry("keep_finished", key, |text| {
        Ok((!units::boolean(text)?).into())
    })?;
    let key = "spark.kubernetes.executor.checkAllContainers";
    let switch = |text: &str| Ok(units::boolean(text)?.into());
    carry("check_all_containers", key, switch)?;
    let key = "spark.kubernetes.executor.missingPodDetectDelta";
    carry("missing_pod_timeout", key, millis)?;
    carry("max_failures", "spark.executor.maxNumFailures", number)?;
    let key = "spark.executor.failuresValidityInterval";
    carry("failure_window", key, window)?;
    let enabled = format!("{BACKOFF}.enabled");
    if conf.read(&enabled, units::boolean)? == Some(false) {
        conf.mark_unsupported(
            &enabled,
            "backoff cannot be disabled; it only applies to startup failures, and retries with \
             one probe at a time",
        );
    }
    let key = format!("{BACKOFF}.failureThreshold");
    let count = |text: &str| Ok(units::number(text, 1)?.into());
    carry("backoff_after", &key, count)?;
    let key = format!("{BACKOFF}.failureInterval");
    carry("backoff_window", &key, millis)?;
    let key = format!("{BACKOFF}.initialDelay");
    carry("backoff_first", &key, millis)?;
    let key = format!("{BACKOFF}.maxBackoffDelay");
    carry("backoff_max", &key, millis)
}

/// Sets the group's target, limits and scale-down policy.
fn set_scaling(conf: &Conf, group: &FieldPath, doc: &mut Document) -> Result<(), ImportError> {
    let number = |key: &str| conf.read(key, |text| units::number(text, 0));
    let instances = number("spark.executor.instances")?;
    let dynamic = "spark.dynamicAllocation.enabled";
    if conf.read(dynamic, units::boolean)? == Some(true) {
        let min = number("spark.dynamicAllocation.minExecutors")?.unwrap_or(0);
        let initial = number("spark.dynamicAllocation.initialExecutors")?.unwrap_or(min);
        let target = initial.max(min).max(instances.unwrap_or(0));
        let origin = "the largest of spark.dynamicAllocation.minExecutors, .initialExecutors and \
             spark.executor.instances";
        doc.set(&group.then("target"), target, origin);
        let key = "spark.dynamicAllocation.maxExecutors";
        let max = |text: &str| match text.to_lowercase().as_str() {
            "infinity" => Ok(u64::MAX),
            _ => units::number(text, 0),
        };
        let max = conf.read(key, max)?.filter(|max| *max < 2_147_483_647);
        if let Some(max) = max.filter(|max| *max < target) {
            let message = format!("{max} is less than the initial number of executors ({target})");
            return Err(conf.invalid(key, &message));
        }
        doc.set_if_some(&group.then("maximum"), max, key);
        doc.set(&group.then("scale_down"), "idle", dynamic);
        let key = "spark.dynamicAllocation.executorIdleTimeout";
        doc.set_if_some(&group.then("idle_timeout"), conf.read(key, seconds)?, key);
    } else {
        let (target, origin) = match instances {
            Some(instances) => (instances, "spark.executor.instances"),
            None => (2, "Spark's default"),
        };
        doc.set(&group.then("target"), target, origin);
        doc.set(&group.then("maximum"), target, origin);
    }
    let key = "spark.kubernetes.allocation.maxPendingPodsPerRp";
    doc.set_if_some(&group.then("max_pending"), conf.read(key, bound)?, key);
    let key = "spark.kubernetes.allocation.pods.allocator";
    if conf.get(key).is_some_and(|allocator| allocator != "direct") {
        conf.mark_unsupported(
            key,
            "pods are always created directly: a StatefulSet or Deployment chooses which pods to \
             delete, and could delete busy executors",
        );
    }
    Ok(())
}

/// Sets the group's rollout and resize settings.
fn set_roll_and_resize(
    conf: &Conf,
    group: &FieldPath,
    doc: &mut Document,
) -> Result<(), ImportError> {
    let every = |key: &str| {
        let every = conf.read(key, |text| units::time(text, 1000))?;
        Ok(every.filter(|every| *every > 0))
    };
    let key = "spark.kubernetes.executor.rollInterval";
    if let Some(every) = every(key)? {
        let roll = group.then("roll");
        doc.set(&roll.then("every"), duration(every), key);
        let (policy, origin) = policy(conf, "spark.kubernetes.executor.rollPolicy")?;
        doc.set(&roll.then("policy"), policy, origin);
        let key = "spark.kubernetes.executor.minTasksPerExecutorBeforeRolling";
        doc.set_if_some(&roll.then("min_tasks"), conf.read(key, number)?, key);
    }
    let interval = "spark.kubernetes.executor.resizeInterval";
    if every(interval)?.is_some() {
        let resize = group.then("resize");
        for (field, spark_key, default) in [
            ("threshold", "resizeThreshold", 90),
            ("percent", "resizeFactor", 10),
        ] {
            let key = format!("spark.kubernetes.executor.{spark_key}");
            let (percent, origin) = match conf.read(&key, percent)? {
                Some(percent) => (percent, &*key),
                None => (default, interval),
            };
            doc.set(&resize.then(field), percent, origin);
        }
    }
    Ok(())
}

/// Converts a fraction of an executor's memory to a percentage.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the value is clamped to 0..=10000"
)]
fn percent(text: &str) -> Result<u64, String> {
    Ok((units::factor(text)? * 100.0).round().min(10_000.0) as u64)
}

fn policy(conf: &Conf, key: &'static str) -> Result<(Value, &'static str), ImportError> {
    const METRICS: &str = "TOTAL_GC_TIME TOTAL_DURATION AVERAGE_DURATION FAILED_TASKS PEAK_JVM_ONHEAP_MEMORY \
        PEAK_JVM_OFFHEAP_MEMORY TOTAL_SHUFFLE_WRITE DISK_USED";
    let outlier = json!({"outlier": "total_duration"});
    let Some(given) = conf.get(key).map(|given| given.to_uppercase()) else {
        return Ok((outlier, "OUTLIER, Spark's default; uses only one metric"));
    };
    let policy = match given.as_str() {
        "ID" => "lowest_id".into(),
        "ADD_TIME" => "oldest".into(),
        "OUTLIER" => {
            conf.mark_unsupported(
                key,
                "outliers are detected by total duration only, not by eight metrics in turn",
            );
            outlier
        }
        "OUTLIER_NO_FALLBACK" => {
            conf.mark_unsupported(
                key,
                "if there is no outlier, the executor with the highest value is replaced, \
                 whereas Spark replaces none",
            );
            outlier
        }
        metric if METRICS.split(' ').any(|known| known == metric) => {
            json!({"highest": metric.to_lowercase()})
        }
        other => {
            return Err(conf.invalid(key, &format!("{other:?} is not a valid Spark roll policy")));
        }
    };
    Ok((policy, key))
}
