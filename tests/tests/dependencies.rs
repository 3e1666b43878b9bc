//! Checks the dependency policy: licenses are compatible with Apache-2.0, the registry is the only
//! source, no dependency needs a newer Rust version, and workspace crates depend only on inner
//! layers.

use cargo_metadata::{Metadata, MetadataCommand, Package};
use spdx::{Expression, ParseMode};
use std::{collections::BTreeMap, process::Command};

/// Licenses that place no burden on users who link the code.
const ALLOWED: [&str; 14] = [
    "0BSD",
    "Apache-2.0",
    "BSD-2-Clause",
    "BSD-3-Clause",
    "BSL-1.0",
    "CC0-1.0",
    "CDLA-Permissive-2.0",
    "ISC",
    "MIT",
    "MPL-2.0",
    // Only used by fuzzing builds.
    "NCSA",
    "Unicode-3.0",
    "Unlicense",
    "Zlib",
];

fn metadata() -> Metadata {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml");
    let offline = vec!["--locked".to_owned()];
    MetadataCommand::new()
        .manifest_path(root)
        .other_options(offline)
        .exec()
        .expect("cargo metadata succeeds")
}

/// Returns why a license expression is not acceptable, or `None` if it is.
fn license_error(license: Option<&str>) -> Option<String> {
    let text = license.unwrap_or_default();
    let Ok(expression) = Expression::parse_mode(text, ParseMode::LAX) else {
        return Some(format!("{text:?} is not a valid license expression"));
    };
    let allowed = expression.evaluate(|requirement| {
        let id = requirement.license.id();
        id.is_some_and(|id| ALLOWED.contains(&id.name))
    });
    (!allowed).then(|| format!("{text:?} is not an allowed license"))
}

#[test]
fn every_license_is_allowed() {
    let refused: Vec<String> = metadata()
        .packages
        .iter()
        .filter_map(|package| {
            Some(format!(
                "{}: {}",
                package.name,
                license_error(package.license.as_deref())?
            ))
        })
        .collect();
    assert!(refused.is_empty(), "{refused:#?}");
}

#[test]
fn disallowed_license_is_detected() {
    assert_eq!(license_error(Some("MIT OR GPL-3.0-only")), None);
    assert_eq!(license_error(Some("Apache-2.0 WITH LLVM-exception")), None);
    for bad in [
        Some("GPL-3.0-only"),
        Some("MIT AND AGPL-3.0-only"),
        Some("whatever"),
        None,
    ] {
        assert!(license_error(bad).is_some(), "{bad:?}");
    }
}

#[test]
fn everything_comes_from_the_registry() {
    let foreign: Vec<String> = metadata()
        .packages
        .iter()
        .filter(|package| {
            !package
                .source
                .as_ref()
                .is_none_or(|source| source.is_crates_io())
        })
        .map(|package| format!("{} from {:?}", package.name, package.source))
        .collect();
    assert!(foreign.is_empty(), "{foreign:#?}");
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
