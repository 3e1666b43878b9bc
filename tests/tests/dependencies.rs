//! Checks that no dependency needs a newer Rust version, and that workspace crates depend only on
//! inner layers. `deny.toml` restricts the licenses and sources of dependencies.

use cargo_metadata::{Metadata, MetadataCommand, Package};
use std::{
    collections::{BTreeMap, BTreeSet},
    process::Command,
};

fn metadata() -> Metadata {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml");
    let offline = vec!["--locked".to_owned()];
    MetadataCommand::new()
        .manifest_path(root)
        .other_options(offline)
        .exec()
        .expect("cargo metadata succeeds")
}

#[test]
fn no_dependency_exceeds_the_minimum_rust_version() {
    let metadata = metadata();
    let members = metadata.workspace_packages();
    let msrv = members[0]
        .rust_version
        .clone()
        .expect("the workspace sets rust-version");
    for package in &members {
        assert_eq!(
            package.rust_version.as_ref(),
            Some(&msrv),
            "{}",
            package.name
        );
    }
    let newer: Vec<String> = metadata
        .packages
        .iter()
        .filter_map(|package| {
            let needs = package.rust_version.as_ref()?;
            (*needs > msrv).then(|| format!("{} needs {needs}", package.name))
        })
        .collect();
    assert!(newer.is_empty(), "{newer:#?}");
    // The documentation must state the same version.
    let expected = format!("Rust {}.{}", msrv.major, msrv.minor);
    for page in ["README.md", "docs/quick-start.md", "docs/compatibility.md"] {
        let path = format!("{}/../{page}", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(path).expect("the page");
        assert!(
            text.contains(&expected),
            "{page} does not mention {expected}"
        );
    }
}

/// Returns the workspace packages that `package` depends on, excluding dev-dependencies.
fn workspace_dependencies(package: &Package) -> Vec<&str> {
    let linked = package
        .dependencies
        .iter()
        .filter(|dependency| dependency.kind == cargo_metadata::DependencyKind::Normal);
    linked
        .map(|dependency| dependency.name.as_str())
        .filter(|name| name.starts_with("evenkeel"))
        .collect()
}

/// The compiler keeps a crate from using one that its manifest does not list. This test keeps the
/// manifests to the layers of docs/contributing/architecture.md.
#[test]
fn dependencies_point_inwards() {
    let base = "core api port";
    let clusters = format!("{base} store");
    let front_ends = format!("{base} runtime fake process kube kube-events file timeline");
    let allowed = [
        ("core", String::new()),
        ("api", "core".to_owned()),
        ("port", "core api".to_owned()),
        ("runtime kube store", base.to_owned()),
        ("fake backend", clusters.clone()),
        ("process", format!("{clusters} fake")),
        ("kube-events file timeline http", front_ends.clone()),
        ("driver", format!("{front_ends} http")),
        ("operator", format!("{front_ends} http driver")),
        // These take the items that the facade does not export from the crates behind it.
        ("import", "evenkeel api port operator".to_owned()),
        ("sim", "evenkeel api backend fake file runtime".to_owned()),
        ("kernel", String::new()),
        (
            "testing",
            "evenkeel sim port runtime fake kernel".to_owned(),
        ),
        (
            "cli",
            "evenkeel import api driver file operator runtime".to_owned(),
        ),
    ];
    let metadata = metadata();
    for package in metadata.workspace_packages() {
        let is_in_adapters = package.manifest_path.iter().any(|part| part == "adapters");
        let name = package.name.trim_start_matches("evenkeel-");
        let has = |names: &str, name| names.split(' ').any(|listed| listed == name);
        let Some((_, allowed)) = allowed.iter().find(|(names, _)| has(names, name)) else {
            assert!(name == "evenkeel" || !is_in_adapters, "{name} has no layer");
            continue;
        };
        for dependency in workspace_dependencies(package) {
            let dependency = dependency.trim_start_matches("evenkeel-");
            assert!(has(allowed, dependency), "{name} depends on {dependency}");
        }
    }
}

/// Returns every crate in the build of `packages`, with its enabled features.
fn resolved_features(packages: &[&str]) -> BTreeMap<String, BTreeSet<String>> {
    let mut tree = Command::new(env!("CARGO"));
    tree.args([
        "tree",
        "--locked",
        "--edges",
        "normal,build",
        "--prefix",
        "none",
    ]);
    tree.args(["--format", "{p}|{f}"]);
    tree.args(packages.iter().flat_map(|package| ["--package", package]));
    let tree = tree.output().expect("cargo runs");
    let text = String::from_utf8(tree.stdout).expect("text");
    let lines = text.lines().filter_map(|line| line.split_once('|'));
    // A crate that build scripts use too can be built with two sets of features.
    let mut resolved = BTreeMap::<_, BTreeSet<_>>::new();
    for (package, features) in lines {
        let builds = resolved.entry(package.to_owned()).or_default();
        builds.insert(features.replace(" (*)", ""));
    }
    resolved
}

#[test]
fn building_the_simulator_too_rebuilds_no_dependency() {
    let alone = resolved_features(&["evenkeel-cli"]);
    let both = resolved_features(&["evenkeel-cli", "evenkeel-sim"]);
    assert!(alone.len() > 100 && both.len() > alone.len());
    for (package, features) in &alone {
        assert_eq!(both.get(package), Some(features), "{package}");
    }
}

/// The tests of each library crate depend on `evenkeel-deps`.
#[test]
fn testing_one_crate_rebuilds_no_dependency() {
    let alone = resolved_features(&["evenkeel-deps"]);
    let all = resolved_features(&["evenkeel-cli", "evenkeel-shared"]);
    assert!(alone.len() > 100);
    for (package, builds) in &alone {
        assert!(builds.is_subset(&all[package]), "{package}: {builds:?}");
    }
}

/// The README's first program uses only the feature `fake`.
#[test]
fn hello_world_builds_at_most_50_crates() {
    let crates = resolved_features(&["evenkeel-task-cost"]);
    let crates = Vec::from_iter(crates.keys().filter(|it| !it.contains("task-cost")));
    assert!(crates.len() <= 50, "{crates:#?}");
}
