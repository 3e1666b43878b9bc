//! The crate's documentation describes its Cargo features.

#[test]
fn documented_features_match_the_manifest() {
    let manifest = include_str!("../Cargo.toml").lines();
    let table = manifest.skip_while(|line| *line != "[features]").skip(1);
    let mut declared: Vec<_> = table
        .take_while(|line| !line.starts_with('['))
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| Some(line.split_once(" = ")?.0))
        .filter(|name| *name != "default")
        .collect();
    let mut documented: Vec<_> = include_str!("../src/lib.rs")
        .lines()
        .filter_map(|line| Some(line.strip_prefix("//! | `")?.split_once('`')?.0))
        .collect();
    declared.sort_unstable();
    documented.sort_unstable();
    assert!(declared.contains(&"fake"), "{declared:?}");
    assert_eq!(documented, declared);
}
