//! Renders the key table as a commented fleet file to start from.

use super::{Default, Key, NAME, all, renamed::with_current_values, show::strip_backticks};
use std::fmt::Write;

/// The name of the skeleton's only group.
const GROUP: &str = "workers";

/// Returns a fleet file that contains every key. Keys with a default are set to it and optional
/// keys without one are commented out, so the file is equivalent to a minimal one. A comment above
/// each key gives its rule, description and accepted values.
#[must_use]
pub fn skeleton() -> String {
    let mut out = String::from(HEADER);
    write_keys(&mut out, "", 0, None);
    out
}

const HEADER: &str = "\
# A fleet file with every key, made by `evenkeel config --format yaml`. Those that are written out are at their defaults,
# and may be left out; those behind a # have none, or go with others only. fleet, groups and an image or a template must
# be given.
";

/// Writes the keys of the map at `parent`. `comment_depth` is the depth of the ancestor that is
/// commented out, if any.
fn write_keys(out: &mut String, parent: &str, depth: usize, comment_depth: Option<usize>) {
    for key in all().filter(|key| key.parent() == parent && key.path != parent) {
        let is_leaf = !key.example.is_empty();
        // A group needs either `image` or `template`; the skeleton sets `image`.
        let active_value = match key.default {
            Default::Value(text) => Some(text),
            Default::Required => Some(key.example),
            // An empty map would parse as null, so write the map only if one of its keys has a
            // default.
            Default::Below => all()
                .any(|child| {
                    child.parent() == key.path && matches!(child.default, Default::Value(_))
                })
                .then_some(""),
            Default::Words(_) if key.name() == "image" => Some(key.example),
            Default::Implied(_) | Default::Words(_) => None,
        };
        let comment_depth = comment_depth.or(active_value.is_none().then_some(depth));
        let (margin, indent) = (
            comment_depth.unwrap_or(depth),
            depth - comment_depth.unwrap_or(depth),
        );
        let (margin, indent) = ("  ".repeat(margin), "  ".repeat(indent));
        let comment_marker = if comment_depth.is_some() { "#" } else { "" };
        if depth == 0 {
            out.push('\n');
        }
        let prose_marker = if indent.is_empty() {
            ""
        } else {
            comment_marker
        };
        let comment = key_comment(key, active_value.map_or("", |_| key.example));
        let _ = writeln!(out, "{margin}{prose_marker}{indent}# {comment}");
        let path = key.standard_path();
        let name = match path.rsplit('.').next() {
            Some(NAME) | None => GROUP,
            Some(name) => name,
        };
        let colon = if is_leaf { ": " } else { ":" };
        let value = with_current_values(active_value.unwrap_or(key.example));
        let _ = writeln!(out, "{margin}{comment_marker}{indent}{name}{colon}{value}");
        if !is_leaf {
            write_keys(out, key.path, depth + 1, comment_depth);
        }
    }
}

/// Returns the comment above a key: its rule, description and accepted values, plus its default if
/// the value shown is not the default.
fn key_comment(key: &Key, example: &str) -> String {
    let rule = match key.rule {
        "" => String::new(),
        rule => format!("{rule}: "),
    };
    let takes = match key.takes {
        "a map" => String::new(),
        takes => format!(" ({takes})"),
    };
    let default = match key.default {
        Default::Implied(text) | Default::Words(text) => format!(" Default: {text}."),
        Default::Value(_) if example.starts_with('{') => format!(" Or: {example}."),
        _ => String::new(),
    };
    let takes = with_current_values(&format!("{takes}{default}"));
    strip_backticks(&format!("{rule}{}{takes}", key.meaning))
}
