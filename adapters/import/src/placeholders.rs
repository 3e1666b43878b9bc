//! Finds placeholders that a template engine, `envsubst` or the user should have filled in.

use evenkeel::template::FieldPath;
use serde_json::Value;

/// What a string may legitimately contain.
#[derive(Clone, Copy, PartialEq)]
enum Context {
    /// A name, an image or a similar value that nothing expands.
    Literal,
    /// An environment variable or an annotation, which may hold another program's template.
    FreeText,
    /// A command, which a shell may expand.
    Command,
}

/// Returns each field of a fleet file that has a placeholder, with a message that names it.
pub fn find(fleet: &Value) -> Vec<(String, String)> {
    let mut found = Vec::new();
    visit(fleet, &FieldPath::default(), Context::Literal, &mut found);
    found
}

/// Returns a message that names the placeholder in a name or a number, if it has one.
pub fn describe(value: &Value) -> Option<String> {
    first_placeholder(value.as_str()?, Context::Literal).map(message)
}

fn message(placeholder: &str) -> String {
    format!("{placeholder} is an unfilled placeholder; replace it")
}

fn visit(value: &Value, path: &FieldPath, context: Context, found: &mut Vec<(String, String)>) {
    match value {
        Value::String(text) => {
            if let Some(placeholder) = first_placeholder(text, context) {
                found.push((path.to_string(), message(placeholder)));
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                visit(item, &path.then(index), context, found);
            }
        }
        Value::Object(map) => {
            for (key, item) in map {
                let context = match key.as_str() {
                    "command" | "args" => Context::Command,
                    "value" | "annotations" => Context::FreeText,
                    _ => context,
                };
                visit(item, &path.then(key.as_str()), context, found);
            }
        }
        _ => {}
    }
}

fn first_placeholder(text: &str, context: Context) -> Option<&str> {
    let is_literal = context == Context::Literal;
    // Kubernetes only expands `$(NAME)`. Text with spaces may be a script that is run later.
    let is_never_expanded =
        is_literal || context == Context::FreeText && !text.contains(char::is_whitespace);
    text.match_indices(['{', '<', '$']).find_map(|(start, _)| {
        let rest = &text[start..];
        let between = |open: &str, close: &str| {
            let (name, _) = rest.strip_prefix(open)?.split_once(close)?;
            Some((&rest[..open.len() + name.len() + close.len()], name.trim()))
        };
        if let Some((whole, name)) = between("{{", "}}") {
            (is_literal || is_constant(name) || name.starts_with(".Values.")).then_some(whole)
        } else if let Some((whole, name)) = between("<", ">") {
            let is_words = name.contains(['-', '_']) && name.chars().all(is_name_char);
            (is_literal || is_constant(name) || is_words && is_never_expanded).then_some(whole)
        } else if let Some((whole, name)) = between("${", "}") {
            (is_literal || is_never_expanded && is_constant(name)).then_some(whole)
        } else {
            let name = rest.strip_prefix('$')?;
            let name = name.split(|c| c == '-' || !is_name_char(c)).next()?;
            // In free text, a dollar sign after other characters may be part of a password.
            let is_candidate = is_literal || is_never_expanded && start == 0;
            (is_candidate && is_constant(name)).then(|| &rest[..=name.len()])
        }
    })
}

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-')
}

/// Returns whether the name is written like `S3_BUCKET`.
fn is_constant(name: &str) -> bool {
    name.len() > 1
        && name.starts_with(|c: char| c.is_ascii_uppercase())
        && name
            .chars()
            .all(|c| is_name_char(c) && !c.is_ascii_lowercase())
}
