//! Generates commands.md from the help text, simulation.md from the key table, and
//! fleet-reference.md from the CustomResourceDefinition. All are in docs/reference. Set
//! `EVENKEEL_WRITE=1` to rewrite the pages instead of checking them.

use crate::kit::{decode_output, evenkeel};
use serde_json::Value;
use std::{env, fmt::Write, fs};

/// Separates a page's introduction, which is edited by hand, from its generated part.
const MARKER: &str = "<!-- The rest of this page is generated. To update it, run: \
    EVENKEEL_WRITE=1 cargo test -p evenkeel-cli --test command docs_generated -->\n";

/// The section of the help that all commands share.
const LOGGING: &str = "Logging options";

/// Compares the part of the page below [`MARKER`] with `generated`, or rewrites it on request.
fn check_page(name: &str, generated: &str) {
    let path = format!("{}/../../docs/reference/{name}", env!("CARGO_MANIFEST_DIR"));
    let page = fs::read_to_string(&path).expect("the page is readable");
    let (introduction, current) = page.split_once(MARKER).expect("the page has the marker");
    if env::var_os("EVENKEEL_WRITE").is_some() {
        let page = [introduction, MARKER, generated].concat();
        return fs::write(path, page).expect("the page is writable");
    }
    assert!(
        current == generated,
        "docs/reference/{name} is out of date:\n{MARKER}"
    );
}

/// Formats plain text, which may contain code spans, as the content of a table cell.
fn cell(text: &str) -> String {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let escape = |(index, part): (usize, &str)| match index % 2 {
        0 => part.replace('*', "\\*").replace('<', "\\<"),
        _ => part.to_owned(),
    };
    let parts: Vec<String> = text.split('`').enumerate().map(escape).collect();
    parts.join("`").replace('|', "\\|")
}

/// The output of `--help`, split into its parts.
struct Help {
    about: String,
    usage: String,
    /// The title and the body of each list of commands, arguments or options.
    sections: Vec<(String, String)>,
}

impl Help {
    /// Reads the help of a subcommand, or of `evenkeel` itself.
    fn read(subcommand: Option<&str>) -> Self {
        let mut command = evenkeel();
        command.args(subcommand).arg("--help");
        command.env_remove("COLUMNS").env("NO_COLOR", "1");
        let (status, text, errors) = decode_output(&command.output().expect("the process runs"));
        assert_eq!(status, 0, "{errors}");
        let (about, rest) = text.split_once("\n\nUsage: ").expect("a usage line");
        let (usage, rest) = rest.split_once("\n\n").expect("a list of options");
        let lists = &rest[..rest.find("Examples:\n").unwrap_or(rest.len())];
        let mut sections: Vec<(String, String)> = Vec::new();
        for line in lists.lines().filter(|line| !line.trim().is_empty()) {
            if line.starts_with(' ') {
                let (_, body) = sections.last_mut().expect("a title comes first");
                let _ = writeln!(body, "{line}");
            } else if let Some(title) = line.strip_suffix(':') {
                sections.push((title.to_owned(), String::new()));
            } else {
                assert_eq!(subcommand, None, "text outside of any section: {line}");
            }
        }
        Self {
            about: cell(about),
            usage: usage.to_owned(),
            sections,
        }
    }

    fn section(&self, title: &str) -> &str {
        let section = self.sections.iter().find(|(other, _)| other == title);
        &section.expect("the section exists").1
    }
}

/// Returns the name and the description of each argument or option in a section, except `--help`.
fn options(body: &str) -> Vec<(&str, String)> {
    const DESCRIPTION_INDENT: &str = "          ";
    let mut rows: Vec<(&str, String)> = Vec::new();
    for line in body.lines() {
        let Some(text) = line.strip_prefix(DESCRIPTION_INDENT) else {
            rows.push((line.trim(), String::new()));
            continue;
        };
        let (_, description) = rows.last_mut().expect("a name comes first");
        let _ = match text.strip_prefix("- ").and_then(|it| it.split_once(':')) {
            Some((value, meaning)) if description.contains("Possible values:") => {
                write!(description, "\n`{value}`: {meaning}")
            }
            _ if text == "Possible values:" => write!(description, "\n{text}"),
            _ => write!(description, " {text}"),
        };
    }
    rows.retain(|(name, _)| *name != "-h, --help");
    rows
}

/// Reads the help of each subcommand.
fn subcommands(main: &Help) -> Vec<Help> {
    let lines = main.section("Commands").lines();
    let names = lines.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    names
        .filter(|name| !matches!(*name, "" | "help"))
        .map(|name| Help::read(Some(name)))
        .collect()
}

#[test]
fn every_command_describes_its_options() {
    let main = Help::read(None);
    for help in subcommands(&main) {
        assert_eq!(help.section(LOGGING), main.section(LOGGING));
        for (_, body) in &help.sections {
            for (name, description) in options(body) {
                let usage = &help.usage;
                assert!(!description.is_empty(), "{usage}: {name}");
            }
        }
    }
}

#[test]
fn commands_page_is_up_to_date() {
    let mut page = "\n| Command | Description |\n| --- | --- |\n".to_owned();
    for help in subcommands(&Help::read(None)) {
        let usage = help.usage.replace(" [OPTIONS]", "");
        let _ = writeln!(page, "| `{usage}` | {} |", help.about);
    }
    page += "\n## The options of `evenkeel run`\n\n| Option | Description |\n| --- | --- |\n";
    for (name, description) in options(Help::read(Some("run")).section("Options")) {
        let lines: Vec<String> = description.lines().map(cell).collect();
        let _ = writeln!(page, "| `{name}` | {} |", lines.join("<br>"));
    }
    check_page("commands.md", &page);
}

/// Describes the type of a field, with the values or the range that its schema allows.
fn field_type(schema: &Value) -> String {
    if let Some(values) = schema["enum"].as_array() {
        let values: Vec<&str> = values.iter().filter_map(Value::as_str).collect();
        return format!("one of `{}`", values.join("`, `"));
    }
    let range = (schema["minimum"].as_f64(), schema["maximum"].as_f64());
    match (schema["type"].as_str(), range) {
        (None, _) if schema["x-kubernetes-int-or-string"] == true => "integer or string".into(),
        (Some("array"), _) => format!("list of {}s", field_type(&schema["items"])),
        (Some("object"), _) if schema["additionalProperties"].is_object() => "map".into(),
        (Some(name), (Some(min), Some(max))) => format!("{name}, {min} to {max}"),
        (Some(name), (Some(min), None)) => format!("{name}, at least {min}"),
        (Some(name), _) => name.into(),
        (None, _) => panic!("the schema has no type: {schema}"),
    }
}

/// Renders a section for the fields of the object at `path`, then one for each nested object.
fn field_sections(path: &str, schema: &Value) -> String {
    let fields = schema["properties"].as_object().expect("an object");
    let mut fields: Vec<(&String, &Value)> = fields.iter().collect();
    fields.sort_by_key(|(name, _)| *name);
    let required = schema["required"].as_array().map_or(&[][..], Vec::as_slice);
    let mut table = format!(
        "\n## {path}\n\n| Field | Type | Default | Description |\n| --- | --- | --- | --- |\n"
    );
    let mut nested = String::new();
    for (name, field) in fields {
        let path = format!("{path}.{name}");
        let Some(description) = field["description"].as_str() else {
            panic!("{path} has no description");
        };
        if description.starts_with("Deprecated") {
            continue;
        }
        let (description, documented_default) =
            (description.rsplit_once("Default: ")).unwrap_or((description, ""));
        let default = match &field["default"] {
            _ if required.iter().any(|other| other == name) => "required".to_owned(),
            Value::Null => cell(documented_default.trim_end_matches('.')),
            Value::String(text) => cell(text),
            value => value.to_string(),
        };
        let object = field.get("items").unwrap_or(field);
        let mut label = format!("`{name}`");
        // Kubernetes documents the fields of a pod template.
        if object.get("properties").is_some() && path != "spec.template" {
            label = format!("[{label}](#{})", path.to_lowercase().replace('.', ""));
            nested += &field_sections(&path, object);
        }
        let (kind, description) = (field_type(field), cell(description));
        let _ = writeln!(table, "| {label} | {kind} | {default} | {description} |");
    }
    let rules = schema["x-kubernetes-validations"].as_array();
    for rule in rules.into_iter().flatten() {
        let message = cell(rule["message"].as_str().expect("a message"));
        let _ = writeln!(table, "\nThe API server enforces this rule: {message}.");
    }
    table + &nested
}

#[test]
fn simulation_page_is_up_to_date() {
    let table = evenkeel::file::keys::simulation_markdown();
    check_page("simulation.md", &format!("\n{table}"));
}

#[test]
fn fleet_reference_is_up_to_date() {
    let definition = evenkeel_operator::definition();
    let fields = &definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"];
    let page = ["spec", "status"].map(|name| field_sections(name, &fields[name]));
    check_page("fleet-reference.md", &page.concat());
}
