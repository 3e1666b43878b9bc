//! Tests that the key table matches the types that deserialize a fleet file.

use super::{
    super::{FleetKeys, decode, node, parse},
    *,
};
use std::collections::{BTreeMap, BTreeSet};

/// Maps whose keys the user chooses.
const FREE_FORM_MAPS: [&str; 6] = [
    "groups.NAME.claims.annotations",
    "groups.NAME.claims.labels",
    "groups",
    "groups.NAME.env",
    "groups.NAME.node_selector",
    "groups.NAME.template",
];

/// A builder for a YAML document in flow style.
#[derive(Clone, Debug, Default)]
struct Doc {
    value: Option<String>,
    keys: BTreeMap<String, Doc>,
}

impl Doc {
    fn set(&mut self, path: &str, value: &str) {
        let mut at = self;
        for step in path.split('.').filter(|step| !step.is_empty()) {
            at.value = None;
            at = at.keys.entry(step.to_owned()).or_default();
        }
        (at.keys, at.value) = (BTreeMap::new(), Some(value.to_owned()));
    }

    fn text(&self) -> String {
        match &self.value {
            Some(value) => value.clone(),
            None => {
                let entry = |(key, doc): (&String, &Doc)| format!("{key}: {}", doc.text());
                let entries: Vec<_> = self.keys.iter().map(entry).collect();
                format!("{{{}}}", entries.join(", "))
            }
        }
    }
}

/// Returns a document that sets every key to its example. Examples of nested keys replace the
/// example of their map.
fn full() -> Doc {
    let mut doc = Doc::default();
    for key in all().filter(|key| !key.example.is_empty()) {
        doc.set(key.path, key.example);
    }
    doc
}

/// Returns the names that the document's decode error lists after `marker`.
fn names_in_error(doc: &Doc, marker: &str) -> Option<BTreeSet<String>> {
    let text = doc.text();
    let tree = node::Node::read(&text, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
    let error = decode::<FleetKeys>(&tree, "f").err()?;
    let (_, names) = error.what.split_once(marker)?;
    Some(names.split(", ").map(str::to_owned).collect())
}

#[test]
fn table_lists_exactly_the_accepted_keys() {
    let full = full();
    let text = full.text();
    let tree = node::Node::read(&text, "f").expect("YAML");
    decode::<FleetKeys>(&tree, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
    let mut maps: BTreeSet<&str> = all().map(Key::parent).collect();
    maps.extend(
        all()
            .filter(|key| key.example.starts_with('{'))
            .map(|key| key.path),
    );
    for map in maps {
        if FREE_FORM_MAPS.contains(&map) || !cfg!(feature = "fake") && map == "simulation" {
            continue;
        }
        let mut doc = full.clone();
        doc.set(&format!("{map}.Q"), "1");
        let known = names_in_error(&doc, "valid keys are ")
            .or_else(|| names_in_error(&doc, "is not one of "));
        let known = known.unwrap_or_else(|| panic!("{map} accepts any key"));
        let documented: BTreeSet<String> = all()
            .filter(|key| key.parent() == map && key.path != map)
            .map(|key| key.name().to_owned())
            .collect();
        let accepted = all()
            .filter(|key| key.path == map)
            .map(|key| key.takes)
            .collect::<String>();
        // An enum variant without its own row must appear in the accepted values of its key.
        let (missing, unexpected): (Vec<_>, Vec<_>) = (
            known
                .iter()
                .filter(|key| !documented.contains(*key) && !accepted.contains(&format!("`{key}`")))
                .collect(),
            documented.difference(&known).collect(),
        );
        assert!(
            missing.is_empty(),
            "{map} accepts {missing:?}, which the table does not list"
        );
        assert!(
            unexpected.is_empty(),
            "the table lists {unexpected:?} in {map}, which only accepts {known:?}"
        );
    }
}

#[test]
fn table_lists_every_accepted_value() {
    for key in all().filter(|key| !key.example.is_empty() && !FREE_FORM_MAPS.contains(&key.path)) {
        let mut doc = full();
        doc.set(key.path, "Q");
        for value in names_in_error(&doc, "is not one of ").into_iter().flatten() {
            let takes = key.takes;
            assert!(
                takes.contains(&value),
                "{} also accepts {value}, which the table does not list",
                key.path
            );
        }
    }
}

/// Returns whether the key is deserialized. Without the `fake` feature, the `simulation` section is
/// not.
fn is_read(key: &Key) -> bool {
    cfg!(feature = "fake") || !key.path.starts_with("simulation")
}

/// Returns the smallest file in which `key` has an effect.
fn minimal_doc(key: &Key) -> Doc {
    let mut doc = Doc::default();
    doc.set("fleet", "demo");
    doc.set("groups.NAME.image", "worker:1");
    let needs: &[(&str, &str)] = match key.path.split('.').collect::<Vec<_>>()[..] {
        ["groups", _, "claims", ..] => &[("claims.size", "10Gi")],
        ["groups", _, "resize", ..] => &[("resize", "{}"), ("resources.memory", "4Gi")],
        [
            "groups",
            _,
            "more_memory" | "more_memory_for_all" | "more_memory_steps",
            ..,
        ] => &[("more_memory.max", "8Gi"), ("resources.memory", "4Gi")],
        ["groups", _, "more_disk", ..] => &[("more_disk.max", "8Gi")],
        ["groups", _, "pool_size", ..] => &[
            ("pool", "true"),
            ("pool_size.waiting", "1"),
            ("pool_size.max", "9"),
        ],
        ["groups", _, "report_timeout" | "busy_timeout"] => &[("self_reporting", "true")],
        ["groups", _, "minimum_timeout"] => &[("minimum", "8")],
        _ => &[],
    };
    for (path, value) in needs {
        doc.set(&format!("groups.NAME.{path}"), value);
    }
    if key.path.starts_with("simulation") {
        doc.set("simulation", "{}");
    }
    doc
}

/// Returns the debug output of the document's decoded keys and of the validated file.
fn read(doc: &Doc) -> (String, String) {
    let text = doc.text();
    let tree = node::Node::read(&text, "f").expect("YAML");
    let keys = decode::<FleetKeys>(&tree, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
    let mut file = parse(&text, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
    file.warnings.clear();
    (format!("{keys:?}"), format!("{file:?}"))
}

#[test]
fn documented_defaults_match_actual_defaults() {
    for key in all().filter(|key| is_read(key)) {
        let (Default::Value(default) | Default::Implied(default)) = key.default else {
            continue;
        };
        let without = minimal_doc(key);
        let mut with = without.clone();
        with.set(key.path, default);
        let (without, with) = (read(&without), read(&with));
        assert_eq!(with.1, without.1, "{}", key.path);
        if matches!(key.default, Default::Value(_)) {
            assert_eq!(with.0, without.0, "{}", key.path);
        }
    }
}

#[test]
fn examples_differ_from_defaults() {
    for key in all().filter(|key| !key.example.is_empty() && key.default != Default::Required) {
        // If the enclosing map has an example, that example already covers this key.
        let covers_key = |above: &Key| {
            key.path.starts_with(&format!("{}.", above.path)) && !above.example.is_empty()
        };
        if all().any(covers_key) {
            continue;
        }
        let mut with = minimal_doc(key);
        let without = read(&with);
        match key.path {
            "groups.NAME.template" => {
                with.set("groups.NAME", &format!("{{template: {}}}", key.example))
            }
            "groups.NAME.claims.volume" => {
                let volume = format!("{{name: {}, persistentVolumeClaim: {{}}}}", key.example);
                let spec = format!("{{volumes: [{volume}], containers: [{{name: a, image: i}}]}}");
                let claims = format!("{{size: 10Gi, volume: {}}}", key.example);
                let group = format!("{{template: {{spec: {spec}}}, claims: {claims}}}");
                with.set("groups.NAME", &group);
            }
            path => with.set(path, key.example),
        }
        assert_ne!(read(&with).0, without.0, "{}", key.path);
    }
}

#[test]
fn table_rows_are_unique_and_well_formed() {
    let mut seen = BTreeSet::new();
    for key in all() {
        assert!(seen.insert(key.path), "{} is listed twice", key.path);
        assert!(
            !key.takes.is_empty() && key.meaning.ends_with('.'),
            "{}",
            key.path
        );
        assert!(
            !key.meaning.contains('|') && !key.takes.contains('|'),
            "{}: a table cell must not contain a pipe character",
            key.path
        );
        let known = key.parent().is_empty() || all().any(|above| above.path == key.parent());
        assert!(known, "{} has no parent in the table", key.path);
    }
}

#[test]
fn skeleton_equals_minimal_file_and_has_every_key() {
    let text = skeleton();
    let file = parse(&text, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
    assert!(file.warnings.is_empty(), "{:?}", file.warnings);
    let minimal = "{fleet: demo, groups: {workers: {image: 'worker:2'}}}";
    let minimal = parse(minimal, "f").expect("the minimal file is valid");
    assert_eq!(format!("{file:?}"), format!("{minimal:?}"));
    // Uncomment one block at a time, and check that the file still decodes.
    let lines: Vec<&str> = text.lines().collect();
    let starts_block = |line: &str| {
        line.trim_start()
            .strip_prefix('#')
            .is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_lowercase()))
    };
    let mut blocks = 0;
    for (at, line) in lines
        .iter()
        .enumerate()
        .filter(|(_, line)| starts_block(line))
    {
        blocks += 1;
        let margin = line.len() - line.trim_start().len();
        let in_block = |line: &&&str| {
            line.len() > margin
                && line[..margin].trim().is_empty()
                && line[margin..].starts_with("#  ")
        };
        let end = at + 1 + lines[at + 1..].iter().take_while(in_block).count();
        let mut written: Vec<String> = lines.iter().map(|line| (*line).to_owned()).collect();
        for line in &mut written[at..end] {
            line.remove(margin);
        }
        let text = written.join("\n");
        let tree = node::Node::read(&text, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
        decode::<FleetKeys>(&tree, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
    }
    assert!(blocks > 10, "{blocks}");
    for key in listed() {
        let above = |above: &Key| {
            key.path.starts_with(&format!("{}.", above.path)) && !above.example.is_empty()
        };
        let documented = key.name() == NAME || text.contains(&format!("{}:", key.name()));
        assert!(
            documented || all().any(above),
            "{} is missing from the skeleton",
            key.path
        );
    }
}

#[test]
fn find_matches_path_suffix_and_includes_nested_keys() {
    let paths = |name: &str| find(name).iter().map(|key| key.path).collect::<Vec<_>>();
    assert_eq!(paths("config.max_pending"), ["config.max_pending"]);
    assert_eq!(
        paths("max_pending"),
        ["config.max_pending", "groups.NAME.max_pending"]
    );
    assert_eq!(paths("groups.small.target"), ["groups.NAME.target"]);
    assert_eq!(paths("roll").len(), 9);
    assert!(paths("simulation").len() > 10);
    assert_eq!(paths("simulation"), paths("weather"));
    assert_eq!(paths("max_surge"), ["groups.NAME.roll.max_surge"]);
    assert_eq!(paths("roll.every"), ["groups.NAME.roll.every"]);
    assert!(paths("config.target").is_empty() && paths("small").is_empty() && paths("").is_empty());
    let near = |name: &str| nearest(name).iter().map(|key| key.path).collect::<Vec<_>>();
    assert_eq!(near("config.max_failure")[0], "config.max_failures");
    assert_eq!(
        near("max-pendings")[..2],
        ["config.max_pending", "groups.NAME.max_pending"]
    );
    assert_eq!(
        near("max_concurent_creates")[0],
        "config.max_concurrent_creates"
    );
    assert!(near("failures").contains(&"config.max_failures"));
    assert!(near("qqqqqqqqqqqqqqqqqqqqq").is_empty());
}

#[test]
fn older_names_are_read_like_current_ones() {
    for (path, old) in renamed::KEYS {
        let key = all().find(|key| key.path == path).expect(path);
        if key.example.is_empty() {
            continue;
        }
        let (mut current, mut older) = (minimal_doc(key), minimal_doc(key));
        current.set(path, key.example);
        older.set(&format!("{}.{old}", key.parent()), key.example);
        assert_eq!(read(&older), read(&current), "{path}");
    }
}

#[test]
fn unlisted_keys_are_honored_but_shown_only_by_name() {
    let paths = |name: &str| find(name).iter().map(|key| key.path).collect::<Vec<_>>();
    let pages = markdown() + &simulation_markdown();
    let (skeleton, nested) = (skeleton(), [paths("config"), paths("groups")].concat());
    for path in table::UNLISTED {
        let [key] = find(path)[..] else {
            panic!("{path} is not a key");
        };
        assert!(!pages.contains(path) && !nested.contains(&path), "{path}");
        let mut lines = skeleton
            .lines()
            .map(|line| line.trim_start_matches([' ', '#']));
        let entry = format!("{}: ", key.name());
        assert!(!lines.any(|line| line.starts_with(&entry)), "{path}");
        let mut doc = minimal_doc(key);
        let default = read(&doc).1;
        doc.set(path, key.example);
        assert_ne!(read(&doc).1, default, "{path}");
    }
}

#[test]
fn idle_timeout_auto_equals_the_separate_key() {
    let group = |keys: &str| {
        let text = format!("{{fleet: a, groups: {{a: {{image: i, scale_down: idle, {keys}}}}}}}");
        let file = parse(&text, "f").expect("the file is valid");
        file.config.group("a").clone()
    };
    assert!(group("idle_timeout: auto").auto_idle_timeout);
    assert_eq!(
        group("idle_timeout: auto"),
        group("auto_idle_timeout: true")
    );
    let both = group("idle_timeout: 5m, auto_idle_timeout: true");
    assert!(both.auto_idle_timeout);
    assert_eq!(both.shrink, group("idle_timeout: 5m").shrink);
}
