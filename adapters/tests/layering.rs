//! Enforces the layering of this crate. The shell and the cluster adapters meet only at the port:
//! neither depends on the other, directly or through a module that both use.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

const CLUSTER_ADAPTERS: [&str; 4] = ["backend", "fake", "kube", "process"];
/// The adapters that drive or present a fleet. They are built on the shell.
const FRONT_ENDS: [&str; 6] = ["driver", "file", "http", "operator", "page", "reporter"];
/// The shell's types that the crate root re-exports.
const SHELL_EXPORTS: [&str; 5] = ["Event", "Fleet", "FleetBuilder", "Handle", "Running"];
/// Keeps the public path `kube::Reporter`. The adapter itself does not use the reporter.
const REPORTER_EXPORT: &str = "pub use crate::reporter::{EventIntervals, Reporter};";

/// Maps each top-level module to the top-level modules that it refers to.
type Graph = BTreeMap<String, BTreeSet<String>>;

/// Returns `source` without its comment lines and its test module, which may use any layer.
fn production_code(source: &str) -> String {
    let mut code = String::new();
    let mut lines = source.lines().peekable();
    while let Some(line) = lines.next() {
        let is_test_only = line.starts_with("#[cfg(test") || line.starts_with("#[cfg(all(test");
        if is_test_only
            && lines
                .peek()
                .is_some_and(|next| next.ends_with("mod tests {"))
        {
            break;
        }
        if !line.trim_start().starts_with("//") && line != REPORTER_EXPORT {
            code.push_str(line);
        }
    }
    code
}

/// Returns the first segment of each path in a use tree such as `a::b` or `{a::{b, c}, d}`.
fn first_segments(tree: &str) -> Vec<&str> {
    fn identifier(text: &str) -> &str {
        let mut parts = text
            .trim_start()
            .split(|c: char| !c.is_alphanumeric() && c != '_');
        parts.next().unwrap_or_default()
    }
    if !tree.starts_with('{') {
        return vec![identifier(tree)];
    }
    let (mut depth, mut segments) = (0, Vec::new());
    for (index, character) in tree.char_indices() {
        match character {
            '{' => depth += 1,
            '}' if depth == 1 => break,
            '}' => depth -= 1,
            _ => {}
        }
        if depth == 1 && matches!(character, '{' | ',') {
            segments.push(identifier(&tree[index + 1..]));
        }
    }
    segments.retain(|segment| !segment.is_empty());
    segments
}

/// Returns the top-level modules that `source` refers to. `depth` is the number of `super::`
/// segments that lead from its module to the crate root.
fn references(source: &str, depth: usize) -> BTreeSet<String> {
    let code = production_code(source);
    let to_root = "super::".repeat(depth);
    let roots = code
        .match_indices("crate::")
        .chain(code.match_indices(&to_root));
    roots
        .flat_map(|(index, root)| first_segments(&code[index + root.len()..]))
        .map(|name| {
            if SHELL_EXPORTS.contains(&name) {
                "shell"
            } else {
                name
            }
        })
        .map(str::to_owned)
        .collect()
}

fn add_references(path: &Path, depth: usize, found: &mut BTreeSet<String>) {
    let name = path.file_name().and_then(|name| name.to_str());
    let name = name.expect("file name is valid UTF-8");
    if path.is_dir() {
        for entry in fs::read_dir(path).expect("directory is readable") {
            add_references(&entry.expect("entry is readable").path(), depth + 1, found);
        }
    } else if name.ends_with(".rs") && !name.ends_with("tests.rs") {
        let source = fs::read_to_string(path).expect("source is readable");
        found.extend(references(&source, depth - usize::from(name == "mod.rs")));
    }
}

fn module_graph() -> Graph {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut graph = Graph::new();
    for entry in fs::read_dir(src).expect("src is readable") {
        let path = entry.expect("entry is readable").path();
        let module = path
            .file_stem()
            .expect("entry has a name")
            .to_string_lossy();
        add_references(&path, 1, graph.entry(module.into_owned()).or_default());
    }
    graph
}

/// Returns a chain of references from `from` to one of the `forbidden` modules, if there is one.
fn find_chain(graph: &Graph, from: &str, forbidden: &[&str]) -> Option<String> {
    let mut visited = BTreeSet::from([from]);
    let mut pending = vec![(from, from.to_owned())];
    while let Some((module, chain)) = pending.pop() {
        if forbidden.contains(&module) {
            return Some(chain);
        }
        for next in graph.get(module).into_iter().flatten() {
            if visited.insert(next) {
                pending.push((next, format!("{chain} -> {next}")));
            }
        }
    }
    None
}

#[test]
fn shell_depends_on_no_adapter() {
    let graph = module_graph();
    assert!(graph["shell"].contains("port"));
    let adapters = [&CLUSTER_ADAPTERS[..], &FRONT_ENDS].concat();
    assert!(adapters.iter().all(|adapter| graph.contains_key(*adapter)));
    assert_eq!(find_chain(&graph, "shell", &adapters), None);
}

#[test]
fn cluster_adapters_depend_on_the_port_and_not_on_the_shell() {
    let graph = module_graph();
    let forbidden = [&["shell"][..], &FRONT_ENDS].concat();
    for adapter in CLUSTER_ADAPTERS {
        assert!(graph[adapter].contains("port"), "{adapter}");
        assert_eq!(find_chain(&graph, adapter, &forbidden), None);
    }
}

/// A change to the simulation must not change how processes and jobs run in production.
#[test]
fn production_clusters_share_only_the_store_with_the_fake() {
    let graph = module_graph();
    assert!(graph["process"].contains("store") && graph["fake"].contains("store"));
    let simulation = ["fake", "process_testing"];
    assert!(simulation.iter().all(|module| graph.contains_key(*module)));
    assert_eq!(find_chain(&graph, "process", &simulation), None);
    assert_eq!(find_chain(&graph, "backend", &simulation), None);
    assert_eq!(find_chain(&graph, "store", &CLUSTER_ADAPTERS), None);
}

/// The driver combines the other modules, so only the operator may be built on it.
#[test]
fn only_the_operator_depends_on_the_driver() {
    let graph = module_graph();
    assert!(graph["operator"].contains("driver"));
    for module in graph.keys() {
        if !["driver", "operator"].contains(&module.as_str()) {
            assert_eq!(find_chain(&graph, module, &["driver"]), None);
        }
    }
    assert_eq!(find_chain(&graph, "driver", &["operator"]), None);
}

/// A second copy of the wiring would miss the keys that are added to fleet files.
#[test]
fn operator_and_command_leave_starts_and_edits_to_the_driver() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut dirs = vec![root.join("src/operator"), root.join("cli/src/run")];
    while let Some(dir) = dirs.pop() {
        for entry in fs::read_dir(dir).expect("directory is readable") {
            let path = entry.expect("entry is readable").path();
            if path.is_dir() {
                dirs.push(path);
                continue;
            }
            let code = production_code(&fs::read_to_string(&path).expect("source is readable"));
            for call in [
                "Fleet::builder(",
                "Reporter::start(",
                ".set_group(",
                ".amend_group(",
                ".configure(",
            ] {
                assert!(!code.contains(call), "{} calls {call}", path.display());
            }
        }
    }
}

#[test]
fn every_form_of_reference_is_found() {
    let source = "\
use crate::{
    Handle,
    api::{labels, pod::Pod},
    port::Cluster,
};
use super::{super_module, sibling};
use super::super::file::Node;
/// See [`crate::page`].
fn check() -> bool { crate::http::is_local() }
#[cfg(all(test, feature = \"fake\"))]
mod tests {
    use crate::fake::World;
}";
    let found = Vec::from_iter(references(source, 2));
    assert_eq!(found, ["api", "file", "http", "port", "shell"]);
}

#[test]
fn indirect_dependency_is_found() {
    let edges = [("kube", "status"), ("status", "shell"), ("fake", "port")];
    let graph = Graph::from(edges.map(|(from, to)| (from.to_owned(), [to.to_owned()].into())));
    let chain = find_chain(&graph, "kube", &["shell"]);
    assert_eq!(chain.as_deref(), Some("kube -> status -> shell"));
    assert_eq!(find_chain(&graph, "fake", &["shell"]), None);
}
