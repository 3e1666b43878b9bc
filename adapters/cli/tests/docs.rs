//! Checks the pages in docs/: links resolve, each rule has a section, enum variants are fully
//! listed, and code samples match their source files.

use evenkeel::{
    api::labels,
    core::{
        output::Cause,
        plan::{Finding, Problem, Reason, Unmet},
    },
};
use serde::{Serialize, de::DeserializeOwned};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// The rules, in the order of the design.
const RULES: [&str; 41] = [
    "SEE-1", "SEE-2", "SEE-3", "SEE-4", "SEE-5", "GROW-1", "GROW-2", "GROW-3", "GROW-4", "GROW-5",
    "GROW-6", "GROW-7", "GROW-8", "SHRINK-1", "SHRINK-2", "SHRINK-3", "SHRINK-4", "SHRINK-5",
    "END-1", "END-2", "END-3", "END-4", "FAIL-1", "FAIL-2", "FAIL-3", "LIVE-1", "LIVE-2", "LIVE-3",
    "LIVE-4", "ROLL", "CLAIM", "SIZE", "MORE", "SPOT", "NEXT", "GANG", "COST", "POOL", "WORK",
    "SERVICE", "MOVE",
];

/// The runbook's links in the alerts that users have copied from any release.
const RELEASED_LINKS: &[&str] = &[
    "docs/operating.md",
    "docs/operating.md#backing_off",
    "docs/operating.md#change-a-running-fleet",
    "docs/operating.md#excess",
    "docs/operating.md#executors-are-lost",
    "docs/operating.md#findings",
    "docs/operating.md#halted",
    "docs/operating.md#no_lease",
    "docs/operating.md#the-driver-does-not-answer",
    "docs/operating.md#the-first-minute",
    "docs/operating.md#why-a-group-is-not-at-its-target",
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn page(name: &str) -> String {
    fs::read_to_string(root().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Returns each second-level heading with the text below it.
fn sections(text: &str) -> Vec<(&str, &str)> {
    let parts = text.split("\n## ").skip(1);
    parts
        .map(|part| part.split_once('\n').unwrap_or((part, "")))
        .collect()
}

/// Returns the paths of the pages below docs/, relative to it, except for the summary.
fn pages() -> BTreeSet<String> {
    let (mut pages, mut directories) = (BTreeSet::new(), vec![String::new()]);
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(root().join("docs").join(&directory)).expect("a directory") {
            let entry = entry.expect("an entry");
            let name = format!("{directory}{}", entry.file_name().display());
            if entry.path().is_dir() {
                directories.push(name + "/");
            } else if name.ends_with(".md") && name != "SUMMARY.md" {
                pages.insert(name);
            }
        }
    }
    pages
}

/// Returns the paths of the README and of all pages, relative to the repository.
fn manual() -> impl Iterator<Item = String> {
    let docs = pages().into_iter().map(|name| format!("docs/{name}"));
    docs.chain(["README.md".into(), "docs/SUMMARY.md".into()])
}

/// Returns the link anchor of a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.to_lowercase();
    let kept = kept
        .chars()
        .filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

/// Returns the link anchors of all headings of a page.
fn anchors(text: &str) -> Vec<String> {
    let headings = text.lines().filter(|line| line.starts_with("##"));
    headings
        .map(|line| anchor(line.trim_start_matches('#').trim_start()))
        .collect()
}

#[test]
fn every_link_resolves() {
    for name in manual() {
        let text = page(&name);
        let dir = root().join(&name);
        let dir = dir.parent().expect("a directory");
        for link in text.split("](").skip(1) {
            let target = link.split(')').next().unwrap_or_default();
            let (file, heading) = target.split_once('#').unwrap_or((target, ""));
            if target.contains("://") {
                continue;
            }
            let path = dir.join(file);
            assert!(
                path.exists(),
                "{name} links to {target}, but the file does not exist"
            );
            if heading.is_empty() {
                continue;
            }
            let known_anchors = match file {
                "" => anchors(&text),
                _ => anchors(&fs::read_to_string(path).expect("text")),
            };
            assert!(
                known_anchors.iter().any(|anchor| anchor == heading),
                "{name} links to {target}, but the only anchors are {known_anchors:?}"
            );
        }
    }
}

#[test]
fn each_page_is_in_the_summary_once() {
    let summary = page("docs/SUMMARY.md");
    let links = summary.split("](").skip(1);
    let mut linked: Vec<_> = links.filter_map(|link| link.split(')').next()).collect();
    linked.sort_unstable();
    let pages = pages();
    assert_eq!(linked, Vec::from_iter(&pages));
}

#[test]
fn links_that_releases_print_still_resolve() {
    for link in RELEASED_LINKS {
        let (name, heading) = link.split_once('#').unwrap_or((link, ""));
        let known_anchors = anchors(&page(name));
        assert!(
            heading.is_empty() || known_anchors.iter().any(|anchor| anchor == heading),
            "a release prints {link}, but the page has no such heading"
        );
    }
}

/// Returns a page's code blocks: the source file named in the comment above the block, and the
/// text.
fn code(text: &str) -> Vec<(Option<&str>, &str)> {
    let mut found = Vec::new();
    let mut rest = text;
    while let Some((above, below)) = rest.split_once("\n```") {
        let (block, after) = below.split_once("\n```").expect("the code block is closed");
        let (_, block) = block.split_once('\n').expect("a line");
        let comment = above.lines().last().and_then(|line| {
            let line = line.strip_prefix("<!-- ")?;
            line.strip_suffix(" -->")
        });
        found.push((comment, block));
        rest = after;
    }
    found
}

#[test]
fn code_on_a_page_is_in_its_file() {
    let lines = |text: &str| -> Vec<String> {
        let indent = text.lines().filter(|line| !line.trim().is_empty());
        let indent = indent
            .map(|line| line.len() - line.trim_start().len())
            .min();
        let lines = text
            .lines()
            .map(|line| line.get(indent.unwrap_or(0)..).unwrap_or_default());
        lines.map(str::to_owned).collect()
    };
    for name in manual() {
        let text = page(&name);
        for (file, block) in code(&text) {
            let Some(file) = file else { continue };
            let source = page(file);
            // A page may show a test that fails, which its source file expects.
            let is_shown = |line: &&str| !line.starts_with("#[should_panic");
            let source: Vec<&str> = source.lines().filter(is_shown).collect();
            let block = lines(block);
            let mut windows = source.windows(block.len());
            assert!(
                windows.any(|window| lines(&window.join("\n")) == block),
                "{name}: this code block is not in {file}:\n{}",
                block.join("\n")
            );
        }
    }
}

#[test]
fn each_rule_has_its_section_in_order() {
    let text = page("docs/reference/rules.md");
    let sections = sections(&text);
    let ((last, _), rules) = sections.split_last().expect("a section");
    assert_eq!(*last, "Causes");
    let named = rules.iter();
    let named = named.map(|(heading, _)| heading.split(' ').next().unwrap_or_default());
    assert_eq!(named.collect::<Vec<_>>(), RULES);
    for (heading, body) in rules {
        let mut from = 0;
        for part in ["**Rule.**", "**Why.**", "**Scenarios.**"] {
            let at = body[from..].find(part);
            from += at.unwrap_or_else(|| panic!("{heading}: {part} is missing or out of order"));
        }
        assert!(
            body[from..].contains("](../../tests/scenarios/"),
            "{heading} links no scenario"
        );
    }
}

/// Returns the serialized variant names of the enum `T`, taken from serde's error message.
fn variant_names<T: DeserializeOwned>() -> BTreeSet<String> {
    let error = serde_json::from_str::<T>("\"?\"")
        .err()
        .expect("an unknown variant is rejected");
    let text = error.to_string();
    let (_, list) = text.split_once(", expected ").expect("a list");
    let variant_names = list.split('`').skip(1).step_by(2);
    variant_names.map(str::to_owned).collect()
}

#[test]
fn list_of_causes_is_complete() {
    let text = page("docs/reference/rules.md");
    let (_, body) = text.split_once("\n## Causes\n").expect("a section");
    let rows = body
        .lines()
        .filter_map(|line| line.strip_prefix("| `")?.split('`').next());
    let documented: BTreeSet<String> = rows.map(str::to_owned).collect();
    assert_eq!(documented, variant_names::<Cause>());
}

#[test]
fn each_rule_that_a_key_names_is_a_rule() {
    for key in evenkeel::file::keys::all() {
        for rule in key.rule.split(", ").filter(|rule| !rule.is_empty()) {
            assert!(RULES.contains(&rule), "{}: {rule}", key.path);
        }
    }
}

#[test]
fn causes_are_failures_where_the_page_says_so() {
    let text = page("docs/reference/rules.md");
    let (_, body) = text.split_once("\n## Causes\n").expect("a section");
    for cause in variant_names::<Cause>() {
        let row = body
            .lines()
            .find(|line| line.starts_with(&format!("| `{cause}`")))
            .expect("a row");
        let details = r#"{"exit_code": 1, "reason": "x"}"#;
        let read = serde_json::from_str::<Cause>(&format!("\"{cause}\""))
            .or_else(|_| serde_json::from_str(&format!("{{\"{cause}\": {details}}}")));
        let failure = read.expect("a cause").is_failure();
        assert!(
            row.contains(if failure { "| yes |" } else { "| no |" }),
            "{row}"
        );
    }
}

#[test]
fn the_runbook_has_a_section_for_each_reason_and_finding() {
    let text = page("docs/operating.md");
    let sections = anchors(&text);
    for variant in variant_names::<Unmet>().union(&variant_names::<Finding>()) {
        let count = sections.iter().filter(|anchor| *anchor == variant).count();
        assert_eq!(count, 1, "sections of {variant} in docs/operating.md");
    }
}

/// A reason that is reported under another key of `unmet` must be in the section of that key.
#[test]
fn the_runbook_explains_each_precise_reason() {
    fn name(value: impl Serialize) -> String {
        let name = serde_json::to_string(&value).expect("a variant");
        name.replace('"', "`")
    }
    let text = page("docs/operating.md");
    let is_explained = |reason: &&Reason| match reason.unmet() {
        None => text.contains(&name(reason)),
        Some(unmet) => {
            let mut sections = text.split("\n### ");
            let section = sections.find(|section| section.starts_with(&name(unmet)));
            let section = section.and_then(|section| section.split("\n## ").next());
            section.is_some_and(|section| section.contains(&name(reason)))
        }
    };
    let missing = Reason::ALL.iter().filter(|reason| !is_explained(reason));
    let missing: Vec<_> = missing.map(name).collect();
    assert!(missing.is_empty(), "docs/operating.md lacks {missing:?}");
}

/// Asserts that the runbook's section with this heading names each of `names`.
fn assert_in_runbook(heading: &str, names: &BTreeSet<String>) {
    let text = page("docs/operating.md");
    let section = sections(&text).into_iter().find(|it| it.0 == heading);
    let (_, body) = section.expect("the runbook has the section");
    let is_missing = |name: &&String| !body.contains(&format!("`{name}`"));
    let missing: Vec<_> = names.iter().filter(is_missing).collect();
    assert!(!names.is_empty(), "found no names for {heading:?}");
    assert!(missing.is_empty(), "{heading:?} lacks {missing:?}");
}

/// Returns the one-word string literals of a source file in adapters/, without those of its tests.
fn word_literals(file: &str) -> Vec<String> {
    let source = page(&format!("adapters/{file}"));
    let source = source.split("#[cfg(test)]").next().unwrap_or_default();
    let is_letter = |c: char| c.is_ascii_alphabetic() || c == '_';
    let is_word = |part: &&str| !part.is_empty() && part.chars().all(is_letter);
    let words = source.split('"').filter(is_word);
    words.map(str::to_owned).collect()
}

/// `BlockedReason` accepts unknown names, so serde's error can't list its variants.
#[test]
fn the_runbook_explains_each_reason_of_a_blocked_group() {
    let source = page("adapters/runtime/src/status.rs");
    let (_, rest) = source.split_once("enum BlockedReason {").expect("the enum");
    let (body, _) = rest.split_once("\n}").expect("the end of the enum");
    let mut names = BTreeSet::new();
    for line in body.lines().map(str::trim) {
        if line.starts_with(char::is_uppercase) && line != "Unknown," {
            let mut name = String::new();
            for letter in line.trim_end_matches(',').chars() {
                if letter.is_uppercase() && !name.is_empty() {
                    name.push('_');
                }
                name.push(letter.to_ascii_lowercase());
            }
            names.insert(name);
        }
    }
    assert_in_runbook("A group is blocked", &names);
}

/// The operator writes the types and the reasons of conditions as literals in CamelCase.
#[test]
fn the_runbook_explains_each_reason_of_a_fleet_condition() {
    let files = [
        "operator/src/status.rs",
        "../core/src/operator/conditions.rs",
        "../core/src/operator/protection.rs",
        "operator/src/workload/conflicts.rs",
        "operator/src/workload/mod.rs",
        "operator/src/workload/status.rs",
    ];
    // These are the values of a condition's status, the type and the reasons of Events, and the
    // names in Kubernetes' objects.
    let others = [
        "Deployment",
        "HorizontalPodAutoscaler",
        "Recreate",
        "ScaledObject",
        "True",
        "False",
        "Normal",
        "NoDrainProtection",
        "DeploymentScaled",
        "DeploymentScaleFailed",
    ];
    let mut names: BTreeSet<_> = files.into_iter().flat_map(word_literals).collect();
    names.retain(|name| name.starts_with(char::is_uppercase) && !others.contains(&name.as_str()));
    assert_in_runbook("Conditions of a Fleet resource", &names);
}

/// The adapters add problems to those of the core, and name them with literals in snake case.
#[test]
fn the_runbook_explains_each_problem() {
    let files = [
        "driver/src/api/access.rs",
        "driver/src/updates.rs",
        "http/src/users.rs",
        "operator/src/client.rs",
    ];
    let mut names: BTreeSet<_> = files.into_iter().flat_map(word_literals).collect();
    names.retain(|name| name.contains('_'));
    names.extend(variant_names::<Problem>());
    assert_in_runbook("Problems in the status", &names);
}

/// Returns all metric names in `text`.
fn metrics(text: &str) -> BTreeSet<&str> {
    let parts = text.split(|c: char| !c.is_ascii_lowercase() && c != '_' && c != ':');
    // A path such as `evenkeel_core::Time` names a crate.
    parts
        .filter(|part| part.starts_with("evenkeel_") && !part.contains("::"))
        .collect()
}

#[test]
fn each_metric_is_documented() {
    let meter = page("adapters/runtime/src/reporting/meter.rs");
    let served = [
        "driver/src/spool",
        "http/src/api_problems",
        "http/src/pool_metrics",
        "operator/src/metrics",
        "operator/src/worker_api",
    ];
    let served = served
        .map(|name| page(&format!("adapters/{name}.rs")))
        .concat();
    let exported: BTreeSet<&str> = metrics(&meter).union(&metrics(&served)).copied().collect();
    let (documented, compatibility) = (page("docs/operating.md"), page("docs/compatibility.md"));
    let documented: BTreeSet<&str> = metrics(&documented)
        .union(&metrics(&compatibility))
        .copied()
        .collect();
    assert_eq!(documented, exported);
}

#[test]
fn each_alert_links_to_its_section() {
    let text = page("examples/prometheus/alerts.yaml");
    let sections = anchors(&page("docs/operating.md"));
    let links = text.split("docs/operating.md#").skip(1);
    let links: Vec<_> = links.filter_map(|link| link.lines().next()).collect();
    assert_eq!(links.len(), text.matches("- alert: ").count());
    for link in links {
        assert!(sections.iter().any(|anchor| anchor == link), "{link}");
    }
}

#[test]
fn alerts_fire_when_they_should() {
    let test = root().join("examples/prometheus/alerts.test.yaml");
    let promtool = Command::new("promtool")
        .args(["test", "rules"])
        .arg(test)
        .output();
    let Ok(output) = promtool else {
        return crate::skip::skip("promtool is not installed");
    };
    assert!(
        output.status.success(),
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}

#[test]
fn each_checked_release_is_listed_with_its_commit() {
    let script = page(".ci/release-parts/released.sh");
    let (_, list) = script.split_once("\nfor commit in ").expect("a loop");
    let (list, _) = list.split_once(';').expect("the end of the list");
    let commits: Vec<_> = list.split_whitespace().collect();
    assert!(!commits.is_empty());
    for name in ["docs/compatibility.md", "docs/CHANGELOG.md"] {
        let text = page(name);
        for commit in &commits {
            assert!(text.contains(&format!("`{commit}`")), "{name}: {commit}");
        }
    }
}

#[test]
fn labels_are_in_the_compatibility_page() {
    let text = page("docs/compatibility.md");
    for label in [
        labels::FLEET,
        labels::GROUP,
        labels::EXECUTOR,
        labels::TEMPLATE,
        labels::FINISHED,
        labels::ROLLED,
        labels::MANAGED_BY.0,
        labels::CLAIM_VOLUME,
    ] {
        assert!(text.contains(&format!("`{label}`")), "{label}");
    }
}
