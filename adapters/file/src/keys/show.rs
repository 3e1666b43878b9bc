//! Renders the key table as text, Markdown and JSON.

use super::{
    Default, Key, listed, renamed,
    table::{DURATION, QUANTITY},
};
use serde_json::{Value, json};
use std::fmt::Write;

/// Renders keys as text: for each key, its path and rule, followed by indented lines with the
/// accepted values, default and description.
#[must_use]
pub fn text(keys: &[&Key]) -> String {
    let mut out = String::new();
    for key in keys {
        if !out.is_empty() {
            out.push('\n');
        }
        let rule = match key.rule {
            "" => String::new(),
            rule => format!("   {rule}"),
        };
        let default = match key.default {
            Default::Required => "required".to_owned(),
            _ => format!("default: {}", strip_backticks(key.default_text())),
        };
        let (path, takes) = (key.path, strip_backticks(key.takes));
        let meaning = strip_backticks(key.meaning);
        let _ = writeln!(out, "{path}{rule}\n    {takes}; {default}\n    {meaning}");
    }
    out
}

/// Removes Markdown backticks.
pub(super) fn strip_backticks(text: &str) -> String {
    text.replace('`', "")
}

/// Renders keys as a JSON array of objects.
#[must_use]
pub fn json(keys: &[&Key]) -> Value {
    let object = |key: &&Key| {
        json!({
            "name": key.path,
            "rule": key.rule,
            "takes": strip_backticks(key.takes),
            "default": strip_backticks(key.default_text()),
            "required": key.default == Default::Required,
            "example": key.example,
            "meaning": strip_backticks(key.meaning),
        })
    };
    keys.iter().map(object).collect()
}

/// Shortens a key's accepted values for the Markdown table: drops the article, and the examples
/// that the page's introduction already gives.
fn short_type(takes: &str) -> &str {
    let takes = match takes {
        DURATION | QUANTITY => takes.split(':').next().unwrap_or(takes),
        "`true` or `false`" => "boolean",
        _ => takes,
    };
    takes.strip_prefix("a ").unwrap_or(takes)
}

/// Renders the listed keys whose paths start with `prefix` as a Markdown table. An empty `prefix`
/// selects the top-level keys.
fn table(prefix: &str) -> String {
    let mut out = String::from(
        "| key | rule | takes | default | meaning |\n| --- | --- | --- | --- | --- |\n",
    );
    let is_selected = |key: &&Key| match prefix {
        "" => !key.path.contains('.'),
        prefix => key.path.starts_with(prefix),
    };
    for key in listed().filter(is_selected) {
        let default = match key.default {
            Default::Value(text) | Default::Implied(text) => format!("`{text}`"),
            Default::Required => "required".to_owned(),
            _ => key.default_text().to_owned(),
        };
        let (path, rule, takes) = (key.path, key.rule, short_type(key.takes));
        let meaning = key.meaning;
        let _ = writeln!(
            out,
            "| `{path}` | {rule} | {takes} | {default} | {meaning} |"
        );
    }
    out
}

/// Renders the table of docs/reference/simulation.md.
#[must_use]
pub fn simulation_markdown() -> String {
    table("simulation.")
}

/// Renders the page docs/reference/config.md.
#[must_use]
pub fn markdown() -> String {
    let mut out = String::from(HEADER);
    for (title, prefix) in [
        ("The file", ""),
        ("config", "config."),
        ("A group", "groups."),
    ] {
        let _ = write!(out, "\n## {title}\n{}", table(prefix));
    }
    out.push_str(OLDER_NAMES_HEADER);
    let is_listed = |(path, _): &(&str, &str)| listed().any(|key| key.path == *path);
    let keys = renamed::KEYS.into_iter().filter(is_listed);
    for (new, old) in keys.chain(renamed::VALUES) {
        let _ = writeln!(out, "| `{old}` | `{new}` |");
    }
    out
}

const OLDER_NAMES_HEADER: &str = "\
\n## Older names
A file may use an old name, unless the same map also has the new one.

| old | new |
| --- | --- |
";

const HEADER: &str = "\
# The keys of a fleet file

`evenkeel config KEY` explains a key, and `evenkeel config --format yaml` prints a file with all of them. The [rules](rules.md) describe what
depends on them. They also name a few internal settings that this page omits, which a file may set too. The keys of `simulation` have
[their own page](simulation.md).

- Durations are numbers with a unit: `500ms`, `90s`, `10m`, `1.5h`, `1h30m`, `2d`. Quantities are as in Kubernetes: `500m`, `2`, `1Gi`.
- 0 means immediately or none, never \"unlimited\"; where allowed, `never` disables a timeout or interval.
- An edited file takes effect [while the fleet runs](../operating.md#change-a-running-fleet).
- Top-level keys that begin with `x-` are ignored, so they can hold YAML anchors.
- A file may have up to 64 MiB, and 250,000 keys and values with its aliases expanded. A key may have 1 KiB, and a value 1 MiB.
- NAME is a group's name. A nested key applies only if its map is set.

This page is generated from `adapters/file/src/keys/`, and a test compares them. After a change there:

```sh
cargo run -p evenkeel-cli -- config --format markdown > docs/reference/config.md
```
";
