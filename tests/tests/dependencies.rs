//! Checks that no dependency needs a newer Rust version, and that workspace crates depend only on
//! inner layers. `deny.toml` restricts the licenses and sources of dependencies.

use cargo_metadata::{Metadata, MetadataCommand, Package};
use std::{collections::BTreeMap, process::Command};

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

#[test]
fn dependencies_point_inwards() {
    let metadata = metadata();
    let dependencies_of = |name: &str| {
        let package = metadata
            .packages
            .iter()
            .find(|package| package.name.as_str() == name);
        workspace_dependencies(package.expect("a workspace package"))
    };
    assert_eq!(dependencies_of("evenkeel-core"), Vec::<&str>::new());
    assert_eq!(dependencies_of("evenkeel-api"), ["evenkeel-core"]);
    assert_eq!(
        dependencies_of("evenkeel"),
        ["evenkeel-api", "evenkeel-core"]
    );
    assert_eq!(dependencies_of("evenkeel-import"), ["evenkeel"]);
    assert_eq!(
        dependencies_of("evenkeel-cli"),
        ["evenkeel", "evenkeel-import"]
    );
    assert_eq!(dependencies_of("evenkeel-sim"), ["evenkeel"]);
}

/// Returns every crate in the build of `packages`, with its enabled features.
fn resolved_features(packages: &[&str]) -> BTreeMap<String, String> {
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
    lines
        .map(|(package, features)| (package.to_owned(), features.replace(" (*)", "")))
        .collect()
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
