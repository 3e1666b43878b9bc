//! Checks that no Rust code in the manual escapes the compiler.

#[path = "../pages.rs"]
mod pages;

use pages::{blocks, pages};
use std::{fs, path::Path};

/// The languages of the blocks that are not compiled.
const OTHER_LANGUAGES: [&str; 10] = [
    "console",
    "diff",
    "dockerfile",
    "json",
    "properties",
    "python",
    "sh",
    "text",
    "toml",
    "yaml",
];

/// Returns whether a line of a page is a Rust statement or the start of a Rust item.
fn is_rust(line: &str) -> bool {
    let line = line.trim_start_matches([' ', '>']);
    let keywords = [
        "use ",
        "let ",
        "fn ",
        "async fn ",
        "pub ",
        "impl ",
        "struct ",
    ];
    keywords.iter().any(|word| line.starts_with(word)) && line.ends_with([';', '{', '(', '}'])
}

/// Returns the numbers of the lines that open a block of an unknown language, or that have Rust
/// code outside a `rust` block.
fn escaped_lines(page: &str) -> Vec<usize> {
    let (mut compiled, mut escaped) = (Vec::new(), Vec::new());
    for block in blocks(page) {
        if block.language == "rust" {
            compiled.extend(block.line..block.line + block.code.lines().count());
        } else if !OTHER_LANGUAGES.contains(&&*block.language) {
            escaped.push(block.line - 1);
        }
    }
    let lines = page.lines().zip(1..);
    let lines = lines.filter(|(line, number)| is_rust(line) && !compiled.contains(number));
    escaped.extend(lines.map(|(_, number)| number));
    escaped
}

#[test]
fn all_rust_code_is_in_plain_rust_blocks() {
    for (path, page) in pages() {
        let (path, lines) = (path.display(), escaped_lines(&page));
        assert!(
            lines.is_empty(),
            "{path}, lines {lines:?}: mark each block as `rust` or as one of {OTHER_LANGUAGES:?}"
        );
    }
}

#[test]
fn code_that_would_not_be_compiled_is_detected() {
    for (page, expected) in [
        ("```rust\nfn main() {}\n```\n", None),
        ("1. Step\n\n   ~~~rust\n   fn main() {}\n   ~~~\n", None),
        ("```rust,ignore\nrun()\n```\n", Some(1)),
        ("```rs\nrun()\n```\n", Some(1)),
        ("```\nrun()\n```\n", Some(1)),
        ("```text\nuse evenkeel::Fleet;\n```\n", Some(2)),
        ("Indented:\n\n    let a = 1;\n", Some(3)),
        ("> ```rust\n> fn main() {}\n> ```\n", Some(2)),
    ] {
        assert_eq!(escaped_lines(page), Vec::from_iter(expected), "{page}");
    }
}

#[test]
fn each_rust_block_is_a_module_of_this_crate() {
    let modules = include_str!(concat!(env!("OUT_DIR"), "/snippets.rs"));
    let read = |path| fs::read_to_string(Path::new(path)).expect("the module exists");
    let compiled: Vec<String> = modules.split('"').skip(1).step_by(2).map(read).collect();
    assert!(!compiled.is_empty());
    for (path, page) in pages() {
        for block in blocks(&page).iter().filter(|it| it.language == "rust") {
            let is_block = |code: &String| code.trim_start() == block.code.trim_start();
            let (path, line) = (path.display(), block.line);
            assert!(compiled.iter().any(is_block), "{path}:{line}");
        }
    }
}
