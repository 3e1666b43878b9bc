//! Writes each Rust block of the manual to a file, and declares those files as modules.

mod pages;

use std::{env, error::Error, fmt::Write, fs, path::PathBuf};

fn main() -> Result<(), Box<dyn Error>> {
    for source in pages::SOURCES {
        println!("cargo::rerun-if-changed=../../{source}");
    }
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let mut modules = String::new();
    for (page, text) in pages::pages() {
        let dir = out.join(&page);
        // A module that the page no longer prints must not be found.
        if dir.exists() {
            fs::remove_dir_all(&dir)?;
        }
        let blocks = pages::blocks(&text).into_iter();
        for block in blocks.filter(|block| block.language == "rust") {
            let module = tutorial_module(&text, block.line);
            let name = module.map_or_else(|| format!("line_{}", block.line), str::to_owned);
            let path = dir.join(format!("{name}.rs"));
            fs::create_dir_all(&dir)?;
            // With these empty lines, the compiler reports the page's line numbers.
            fs::write(&path, "\n".repeat(block.line - 1) + &block.code)?;
            // The test harness compiles the tests inside a constant, but doesn't run them.
            writeln!(
                modules,
                "const _: () = {{ #[path = {path:?}] mod {name}; }};"
            )?;
            // A tutorial's files refer to each other as `crate::NAME`.
            if text.contains(&format!("use crate::{name}")) {
                writeln!(modules, "#[path = {path:?}] mod {name};")?;
            }
        }
    }
    Ok(fs::write(out.join("snippets.rs"), modules)?)
}

/// Returns `NAME` if a tutorial saves the block at `line` as the module `src/NAME.rs`.
fn tutorial_module(page: &str, line: usize) -> Option<&str> {
    let above: Vec<&str> = page.lines().take(line - 2).collect();
    let comments = above.into_iter().rev();
    let mut comments = comments.take_while(|line| line.starts_with("<!--"));
    let file = comments.find_map(|line| line.strip_prefix("<!--tutorial: file src/"))?;
    file.strip_suffix(".rs -->").filter(|name| *name != "main")
}
