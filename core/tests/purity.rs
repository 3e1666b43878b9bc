//! Enforces the core's purity: no I/O, clock, randomness, floats, threads or logging, and only
//! dependencies that describe data.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// A banned identifier, an example that violates the ban, and the suggested alternative.
struct Ban {
    word: &'static str,
    example: &'static str,
    instead: &'static str,
}

const fn ban(word: &'static str, example: &'static str, instead: &'static str) -> Ban {
    Ban {
        word,
        example,
        instead,
    }
}

const CLOCK: &str = "the `Time` passed with every input";
const ORDERED: &str = "BTreeMap and BTreeSet, or im's OrdMap and OrdSet";
const INTEGERS: &str = "integers, such as milliseconds or percent";
const REPORT: &str = "a notice, a finding or the status";
const SHELL: &str = "an output that the runtime executes";

const BANS: [Ban; 25] = [
    ban("Instant", "use std::time::Instant;", CLOCK),
    ban("SystemTime", "let t = std::time::SystemTime::now();", CLOCK),
    ban(
        "rand",
        "use rand::Rng;",
        "a value derived from `Config::seed`",
    ),
    ban("HashMap", "let m: HashMap<u8, u8>;", ORDERED),
    ban("HashSet", "use std::collections::{HashSet};", ORDERED),
    ban("f32", "let x = 1 as f32;", INTEGERS),
    ban("f64", "fn f(x: f64) {}", INTEGERS),
    ban("println", "println!(\"here\");", REPORT),
    ban("print", "print!(\"here\");", REPORT),
    ban("eprintln", "eprintln!(\"here\");", REPORT),
    ban("eprint", "eprint!(\"here\");", REPORT),
    ban("dbg", "dbg!(x);", REPORT),
    ban("fs", "std::fs::read(path);", SHELL),
    ban("net", "use std::net::TcpStream;", SHELL),
    ban("env", "use std::{env, fmt};", "a setting in `Config`"),
    ban(
        "thread",
        "std::thread::sleep(d);",
        "a wake-up (`Controller::wake_at`)",
    ),
    ban("process", "std::process::exit(1);", SHELL),
    ban("async", "async fn f() {}", SHELL),
    ban("await", "f().await;", SHELL),
    ban("tokio", "tokio::spawn(f);", SHELL),
    ban("tracing", "tracing::info!(\"x\");", REPORT),
    ban("log", "log::info!(\"x\");", REPORT),
    ban("unsafe", "unsafe { f() }", "safe code"),
    ban("extern", "extern \"C\" fn f() {}", SHELL),
    // The library has no unit tests, so that `cargo test` does not build it a second time.
    ban("cfg", "#[cfg(test)]", "a test in core/tests"),
];

/// The only allowed dependencies, all of which describe data.
const DEPENDENCIES: [&str; 3] = ["im", "serde", "thiserror"];

/// Removes comments and string literals from a line, as well as the permitted compile-time lookup
/// of the crate version.
fn strip_non_code(line: &str) -> String {
    let mut code = String::new();
    let mut in_string = false;
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\\' if in_string => {
                chars.next();
            }
            '"' if code.ends_with('\'') && chars.peek() == Some(&'\'') => code.push(' '),
            '"' => in_string = !in_string,
            '/' if !in_string && chars.peek() == Some(&'/') => break,
            _ if in_string => {}
            _ => code.push(c),
        }
    }
    if line.contains("env!(\"CARGO_PKG_VERSION\")") {
        code = code.replace("env!()", "");
    }
    code
}

/// Returns one message for each violation in a source file.
fn violations(name: &str, text: &str) -> Vec<String> {
    let mut violations = Vec::new();
    if !text.starts_with("//! ") {
        violations.push(format!(
            "{name}: missing a `//!` line that describes the file's purpose"
        ));
    }
    for (number, line) in text.lines().enumerate() {
        let code = strip_non_code(line);
        let words = code.split(|c: char| !c.is_alphanumeric() && c != '_');
        for word in words {
            if let Some(ban) = BANS.iter().find(|ban| ban.word == word) {
                violations.push(format!(
                    "{name}:{}: `{word}` is banned from the core; use {}",
                    number + 1,
                    ban.instead
                ));
            }
        }
    }
    violations
}

/// Returns the violations in `Cargo.toml`: a dependency list that differs from the allowed one, or
/// other tables that could add dependencies.
fn manifest_violations(text: &str) -> Vec<String> {
    let mut violations = Vec::new();
    let mut found = Vec::new();
    let mut table = "";
    for line in text.lines().map(str::trim) {
        if let Some(name) = line.strip_prefix('[') {
            table = name.trim_end_matches(']');
            let adds = table.ends_with("dependencies") || table.contains("dependencies.");
            if adds && table != "dependencies" && table != "dev-dependencies" {
                violations.push(format!(
                    "Cargo.toml: table [{table}] is not allowed in the core; use [dependencies]"
                ));
            }
        } else if table == "dependencies" && !line.is_empty() && !line.starts_with('#') {
            found.push(line.split(['.', '=', ' ']).next().unwrap_or(""));
        }
    }
    found.sort_unstable();
    if found != DEPENDENCIES {
        violations.push(format!(
            "Cargo.toml: depends on {found:?}; use {DEPENDENCIES:?} and nothing else"
        ));
    }
    violations
}

fn collect_sources(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).expect("the directory should be readable") {
        let path = entry.expect("a readable entry").path();
        if path.is_dir() {
            collect_sources(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
}

#[test]
fn core_uses_nothing_banned() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut files = Vec::new();
    collect_sources(&root.join("src"), &mut files);
    assert!(files.len() > 20, "found only {files:?}");
    let mut all =
        manifest_violations(&fs::read_to_string(root.join("Cargo.toml")).expect("a manifest"));
    for path in files {
        let text = fs::read_to_string(&path).expect("a readable source");
        all.extend(violations(&path.display().to_string(), &text));
    }
    assert!(all.is_empty(), "\n{}", all.join("\n"));
}

#[test]
fn each_ban_violation_is_detected() {
    for ban in &BANS {
        let text = format!("//! Fine.\n\n{}\n", ban.example);
        let found = violations("planted.rs", &text);
        assert_eq!(found.len(), 1, "{}: {found:?}", ban.example);
        assert!(
            found[0].starts_with("planted.rs:3: ") && found[0].contains(ban.instead),
            "{found:?}"
        );
    }
}

#[test]
fn comments_and_strings_are_not_violations() {
    let text = concat!(
        "//! Talks of println! and HashMap.\n",
        "/// No `Instant` here.\n",
        "let version = env!(\"CARGO_PKG_VERSION\");\n",
        "let text = \"an \\\" async tokio\"; // dbg!\n",
        "let environment = brand.netted(logged);\n",
    );
    assert_eq!(violations("fine.rs", text), Vec::<String>::new());
}

#[test]
fn missing_module_doc_is_detected() {
    assert_eq!(violations("bare.rs", "use serde;\n").len(), 1);
}

#[test]
fn dependency_changes_are_detected() {
    let good = "[dependencies]\nim.workspace = true\nserde = { version = \"1\" }\nthiserror.workspace = true\n";
    assert!(manifest_violations(good).is_empty());
    assert!(manifest_violations(&format!("{good}\n[dev-dependencies]\nrand = \"0\"\n")).is_empty());
    let more = format!("{good}tokio = \"1\"\n");
    let less = good.replace("thiserror.workspace = true\n", "");
    let other_table = format!("{good}[target.'cfg(unix)'.dependencies]\nlibc = \"0\"\n");
    let dotted = format!("{good}[dependencies.rand]\nversion = \"0\"\n");
    for text in [more, less, other_table, dotted] {
        assert_eq!(manifest_violations(&text).len(), 1, "{text}");
    }
}
