//! Imports volumes, secrets, claims and the local directories for shuffle data.

use super::{
    conf::{Conf, ImportError},
    document::Document,
    pod::PodPaths,
    units,
};
use evenkeel::{api::claim::VOLUME, file::QuantityText};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const VOLUMES: &str = "spark.kubernetes.executor.volumes.";
const LOCAL: &str = "spark-local-dir-";

/// Adds all volumes to the pod. An `OnDemand` claim becomes the group's `claims`.
pub fn add_volumes(conf: &Conf, doc: &mut Document, paths: &PodPaths) -> Result<(), ImportError> {
    for (key, secret, mount) in conf.with_prefix("spark.kubernetes.executor.secrets.") {
        let name = format!("{secret}-volume");
        let volume = json!({"name": name, "secret": {"secretName": secret}});
        add_volume(doc, paths, volume, json!({"mountPath": mount}), &key);
    }
    let mut volume_names = BTreeSet::new();
    for (key, rest, _) in conf.with_prefix(VOLUMES) {
        if rest.starts_with("label.") || rest.starts_with("annotation.") {
            conf.mark_unsupported(&key, "labels and annotations on claims are not supported");
            continue;
        }
        let mut steps = rest.splitn(3, '.').map(str::to_owned);
        let (Some(kind), Some(name), Some(_)) = (steps.next(), steps.next(), steps.next()) else {
            return Err(conf.invalid(&key, "expected TYPE.NAME.OPTION"));
        };
        volume_names.insert((kind, name));
    }
    let (mut has_claim, mut claimed) = (false, Vec::new());
    let mut taken: BTreeMap<String, String> = BTreeMap::new();
    for (kind, name) in volume_names {
        let key = format!("{VOLUMES}{kind}.{name}");
        let volume = Volume { conf, key };
        let path = volume.required("mount.path")?;
        if let Some(other) = taken.insert(path.clone(), name.clone()) {
            let message =
                format!("{other} is also mounted at {path}; give each volume its own path");
            return Err(conf.invalid(&volume.key("mount.path"), &message));
        }
        if kind == "persistentVolumeClaim" && volume.is_on_demand()? {
            if has_claim {
                volume.mark_unsupported("only one on-demand claim per executor is supported");
            } else if volume.import_claim(&path, doc, paths)? {
                has_claim = true;
                rename_claim_mounts(doc, paths, &name, volume.mount(&path)?);
                claimed.extend(name.starts_with(LOCAL).then_some(path));
            }
            continue;
        }
        let mut source = volume.source(&kind)?;
        source["name"] = name.into();
        let mount = volume.mount(&path)?;
        volume.report_unused_options();
        if kind == "persistentVolumeClaim" {
            for option in ["options.storageClass", "options.sizeLimit"] {
                let reason = "a named claim must already exist; it is not created";
                conf.mark_unsupported(&volume.key(option), reason);
            }
        }
        add_volume(doc, paths, source, mount, &volume.key);
    }
    set_local_dirs(conf, doc, paths, claimed)
}

fn add_volume(doc: &mut Document, paths: &PodPaths, volume: Value, mut mount: Value, key: &str) {
    mount["name"] = volume["name"].clone();
    doc.upsert_named(&paths.spec.then("volumes"), volume, key);
    doc.push(&paths.main.then("volumeMounts"), mount, "");
}

/// Sets the directories that executors spill to: the volumes named `spark-local-dir-…`, or else an
/// `emptyDir` for each configured directory.
fn set_local_dirs(
    conf: &Conf,
    doc: &mut Document,
    paths: &PodPaths,
    claimed: Vec<String>,
) -> Result<(), ImportError> {
    let mounts = doc.list(&paths.main.then("volumeMounts")).iter();
    let named = mounts.filter(|item| {
        item["name"]
            .as_str()
            .is_some_and(|item| item.starts_with(LOCAL))
    });
    let named = named.filter_map(|item| item["mountPath"].as_str().map(str::to_owned));
    let mut dirs: Vec<String> = named.chain(claimed).collect();
    let mut origin = format!("volumes named {LOCAL}…");
    if dirs.is_empty() {
        let default = || ("/var/data/spark".to_owned(), "as Spark sets it");
        let (text, key) = conf.first(["spark.local.dir"]).unwrap_or_else(default);
        origin = key.to_owned();
        dirs = text.split(',').map(|dir| dir.trim().to_owned()).collect();
        let in_memory = "spark.kubernetes.local.dirs.tmpfs";
        let (medium, key) = match conf.read(in_memory, units::boolean)? {
            Some(true) => (json!({"medium": "Memory"}), in_memory),
            _ => (json!({}), key),
        };
        for (dir, index) in dirs.iter().zip(1..) {
            let volume = json!({"name": format!("{LOCAL}{index}"), "emptyDir": medium});
            add_volume(doc, paths, volume, json!({"mountPath": dir}), key);
        }
    }
    let dirs = dirs.join(",");
    doc.set_env(&paths.main, "SPARK_LOCAL_DIRS", &dirs, &origin);
    Ok(())
}

/// The options that make up a container's volume mount.
const MOUNT: [&str; 4] = [
    "mount.path",
    "mount.subPath",
    "mount.subPathExpr",
    "mount.readOnly",
];

/// Renames the mounts that refer to the executor's claim by its Spark name, because Evenkeel names
/// that volume differently.
fn rename_claim_mounts(doc: &mut Document, paths: &PodPaths, name: &str, mut mount: Value) {
    let mut found = mount.as_object().is_some_and(|mount| mount.len() > 1);
    for key in ["initContainers", "containers"] {
        let list = paths.spec.then(key);
        for container in 0..doc.list(&list).len() {
            let mounts = list.then(container).then("volumeMounts");
            for index in 0..doc.list(&mounts).len() {
                let name_path = mounts.then(index).then("name");
                if doc.get(&name_path).is_some_and(|mounted| mounted == name) {
                    doc.set(&name_path, VOLUME, &format!("the claim {name}"));
                    found = true;
                }
            }
        }
    }
    // Once any container mounts the claim explicitly, Evenkeel adds no mount itself, so the main
    // container needs one too.
    let mounts = paths.main.then("volumeMounts");
    let is_main_mount =
        |item: &Value| item["name"] == VOLUME && item["mountPath"] == mount["mountPath"];
    if found && !doc.list(&mounts).iter().any(is_main_mount) {
        mount["name"] = VOLUME.into();
        doc.push(&mounts, mount, "");
    }
}

/// One volume defined in the settings.
struct Volume<'a> {
    conf: &'a Conf,
    /// The common prefix of the volume's keys.
    key: String,
}

impl Volume<'_> {
    fn key(&self, option: &str) -> String {
        format!("{}.{option}", self.key)
    }

    /// Returns the full key, the suffix and the value of each of the volume's settings.
    fn options(&self) -> Vec<(String, String, String)> {
        self.conf.with_prefix(&self.key(""))
    }

    fn get(&self, option: &str) -> Option<String> {
        self.conf.get(&self.key(option))
    }

    /// Returns an error about this volume.
    fn invalid(&self, message: &str) -> ImportError {
        let first = self.options().into_iter().next();
        let (key, ..) = first.unwrap_or_default();
        self.conf.invalid(&key, message)
    }

    fn required(&self, option: &str) -> Result<String, ImportError> {
        self.get(option).ok_or_else(|| {
            let key = self.key(option);
            self.invalid(&format!("{key} is not set, and Spark requires it"))
        })
    }

    fn mark_unsupported(&self, reason: &str) {
        for (key, ..) in self.options() {
            self.conf.mark_unsupported(&key, reason);
        }
    }

    fn read_only(&self) -> Result<bool, ImportError> {
        let configured = self
            .conf
            .read(&self.key("mount.readOnly"), units::boolean)?;
        Ok(configured.unwrap_or(false))
    }

    /// Returns the volume mount for the executor's container.
    fn mount(&self, path: &str) -> Result<Value, ImportError> {
        let mut mount = json!({"mountPath": path});
        for field in ["subPath", "subPathExpr"] {
            if let Some(configured) = self.get(&format!("mount.{field}")) {
                mount[field] = configured.into();
            }
        }
        if self.read_only()? {
            mount["readOnly"] = true.into();
        }
        Ok(mount)
    }

    /// Returns whether Spark would create a claim for each executor.
    fn is_on_demand(&self) -> Result<bool, ImportError> {
        let claim = self.required("options.claimName")?;
        Ok(claim.contains("OnDemand") || claim.contains("SPARK_EXECUTOR_ID"))
    }

    /// Imports the volume as the group's `claims`. Returns `false` if it has no size.
    fn import_claim(
        &self,
        path: &str,
        doc: &mut Document,
        paths: &PodPaths,
    ) -> Result<bool, ImportError> {
        let claims = paths.group.then("claims");
        let key = self.key("options.sizeLimit");
        let Some(size) = self.get("options.sizeLimit") else {
            self.mark_unsupported("a claim requires a size; set options.sizeLimit");
            return Ok(false);
        };
        let bytes = QuantityText(size.clone()).bytes();
        bytes.map_err(|message| self.conf.invalid(&key, &message))?;
        doc.set(&claims.then("size"), size, &key);
        let key = self.key("options.storageClass");
        doc.set_if_some(&claims.then("storage_class"), self.conf.get(&key), &key);
        doc.set(&claims.then("mount_path"), path, &self.key("mount.path"));
        let switch = |key: &str| self.conf.read(key, units::boolean);
        let mut reused = true;
        for key in [
            "spark.kubernetes.driver.ownPersistentVolumeClaim",
            "spark.kubernetes.driver.reusePersistentVolumeClaim",
        ] {
            if switch(key)? == Some(false) {
                doc.set(&claims.then("reuse"), false, key);
                reused = false;
            }
        }
        let wait = "spark.kubernetes.driver.waitToReusePersistentVolumeClaim";
        match switch(wait)? {
            Some(true) if !reused => {
                let reason = "has no effect if claims are not reused";
                self.conf.mark_unsupported(wait, reason);
            }
            value => doc.set_if_some(&claims.then("wait"), value, wait),
        }
        self.report_unused_options();
        Ok(true)
    }

    /// Returns the volume source for the pod spec.
    fn source(&self, kind: &str) -> Result<Value, ImportError> {
        Ok(match kind {
            "hostPath" => {
                let kind = self.get("options.type").unwrap_or_default();
                json!({"hostPath": {"path": self.required("options.path")?, "type": kind}})
            }
            "nfs" => {
                json!({"nfs": {"path": self.required("options.path")?, "server": self.required("options.server")?}})
            }
            "persistentVolumeClaim" => json!({"persistentVolumeClaim": {
                "claimName": self.required("options.claimName")?, "readOnly": self.read_only()?
            }}),
            "emptyDir" => {
                let mut source = json!({});
                for field in ["medium", "sizeLimit"] {
                    if let Some(configured) = self.get(&format!("options.{field}")) {
                        source[field] = configured.into();
                    }
                }
                json!({"emptyDir": source})
            }
            "csi" => {
                let driver = self.required("options.driver")?;
                let attributes = self.options().into_iter().filter_map(|(_, option, value)| {
                    let name = option.strip_prefix("options.")?;
                    (name != "driver").then(|| (name.to_owned(), value.into()))
                });
                json!({"csi": {"driver": driver, "volumeAttributes": Value::Object(attributes.collect())}})
            }
            other => {
                let message = format!("{other:?} is not a volume type that Spark supports");
                return Err(self.invalid(&message));
            }
        })
    }

    /// Records the options that were not imported.
    fn report_unused_options(&self) {
        for (key, option, _) in self.options() {
            if !MOUNT.contains(&&*option) && !option.starts_with("options.") {
                let reason = "no equivalent; add it to the template";
                self.conf.mark_unsupported(&key, reason);
            }
        }
    }
}
