//! Checks that no two modules of the runtime import each other, directly or through other modules.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

/// The segments of a path, such as `["pool", "steps"]`.
type Path = Vec<String>;

/// The paths in a module's code, without those in comments and tests.
#[derive(Default)]
struct Module {
    used: Vec<Path>,
    reexported: Vec<Path>,
}

fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Adds the paths of the path or use tree at the start of `text`, and returns the remaining text.
fn parse_tree<'a>(text: &'a str, prefix: &[String], paths: &mut Vec<Path>) -> &'a str {
    let mut text = text.trim_start();
    if text.starts_with('{') {
        while !text.starts_with('}') {
            text = parse_tree(&text[1..], prefix, paths);
            text = &text[text.find([',', '}']).expect("the list ends")..];
        }
        return &text[1..];
    }
    let (name, rest) = text.split_at(text.find(|c| !is_word(c)).unwrap_or(text.len()));
    let path = [prefix, &[name.to_owned()]].concat();
    if let Some(rest) = rest.strip_prefix("::") {
        return parse_tree(rest, &path, paths);
    }
    if !name.is_empty() || rest.starts_with('*') {
        paths.push(path);
    }
    rest
}

fn parse_module(source: &str) -> Module {
    let lines = source.lines().take_while(|it| !it.ends_with("mod tests {"));
    let lines = lines.filter(|line| !line.trim_start().starts_with("//"));
    let code = lines.collect::<Vec<_>>().join("\n");
    let (mut module, mut text) = (Module::default(), code.as_str());
    while let Some(start) = text.find(is_word) {
        text = match text[start..].strip_prefix("pub use ") {
            Some(tree) => parse_tree(tree, &[], &mut module.reexported),
            None => parse_tree(&text[start..], &[], &mut module.used),
        };
    }
    module
}

fn read_modules(directory: &std::path::Path, parent: &[String], all: &mut BTreeMap<Path, Module>) {
    for entry in fs::read_dir(directory).expect("the directory is readable") {
        let file = entry.expect("the entry is readable").path();
        let name = file.file_stem().expect("the entry has a name");
        let name = name.to_string_lossy().into_owned();
        let path = match name.as_str() {
            "tests" => continue,
            "lib" | "mod" => parent.to_vec(),
            _ => [parent, &[name]].concat(),
        };
        if file.is_dir() {
            read_modules(&file, &path, all);
        } else {
            let source = fs::read_to_string(file).expect("the file is readable");
            all.insert(path, parse_module(&source));
        }
    }
}

/// Returns the module that `path` refers to in the module `from`. A path into another crate yields
/// `from` itself.
fn resolve(from: &[String], path: &[String], all: &BTreeMap<Path, Module>) -> Path {
    let mut module = from.to_vec();
    for name in path {
        let child = [&module[..], std::slice::from_ref(name)].concat();
        match name.as_str() {
            "crate" => module.clear(),
            "super" => drop(module.pop()),
            "self" => {}
            _ if all.contains_key(&child) => module = child,
            _ if module.is_empty() => {
                let mut exports = all[&module].reexported.iter();
                let export = exports.find(|export| export.last() == Some(name));
                return export.map_or(module, |export| resolve(&[], export, all));
            }
            _ => break,
        }
    }
    module
}

#[test]
fn no_two_modules_import_each_other() {
    let mut all = BTreeMap::new();
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/src");
    read_modules(root.as_ref(), &[], &mut all);
    let mut imports = BTreeSet::new();
    for (from, module) in all.iter().filter(|(from, _)| !from.is_empty()) {
        // A re-export is an import only if the module also uses the item.
        let is_used = |export: &&Path| module.used.iter().any(|it| it.first() == export.last());
        let paths = module.reexported.iter().filter(is_used).chain(&module.used);
        for path in paths.filter(|path| path.len() > 1) {
            let to = resolve(from, path, &all);
            // An import from `a::x` to `b::y` counts as one from `a` to `b`.
            let depth = from.iter().zip(&to).take_while(|(a, b)| a == b).count() + 1;
            let [from, to] = [from, &to].map(|it| it[..depth.min(it.len())].join("::"));
            imports.extend((from != to).then_some((from, to)));
        }
    }
    assert!(imports.contains(&("builder".into(), "handle".into())));
    // Remove imports at the ends of chains until only cycles and the paths between them remain.
    loop {
        let count = imports.len();
        let (sources, targets): (BTreeSet<_>, BTreeSet<_>) = imports.iter().cloned().unzip();
        imports.retain(|(from, to)| targets.contains(from) && sources.contains(to));
        if imports.len() == count {
            break;
        }
    }
    assert!(imports.is_empty(), "these imports form cycles: {imports:?}");
}
