//! Tests that input past a limit is refused with a short message that names the limit.

use super::*;

fn refusal(rest: &str) -> String {
    let text = format!("fleet: demo\ngroups: {{a: {{image: i}}}}\n{rest}");
    parse(&text, "f").expect_err("past a limit").to_string()
}

#[test]
fn each_limit_is_named() {
    let long = "k".repeat(5 << 20);
    let tenfold = |level: usize| {
        let aliases = vec![format!("*a{}", level - 1); 10].join(",");
        format!("x-{level}: &a{level} [{aliases}]\n")
    };
    let expanding = format!("x-0: &a0 x\n{}", String::from_iter((1..9).map(tenfold)));
    for (text, expected) in [
        (
            format!("? {long}\n: 1"),
            "this key exceeds the limit of 1 KiB",
        ),
        (
            format!("x-a: {long}"),
            "this value exceeds the limit of 1 MiB",
        ),
        (
            format!("x-a: [{}]", "1,".repeat(250_000)),
            "250,000 keys and values",
        ),
        (expanding, "250,000 keys and values"),
        (
            format!("x-a:\n{}1", "- ".repeat(40)),
            "more than 32 levels of nesting",
        ),
        (
            format!("x-a: {}", "[".repeat(40)),
            "more than 32 levels of nesting",
        ),
        ("---\na: 1\n".repeat(2000), "more than 1024 YAML documents"),
        (
            "simulation: {nodes: 4000000000}".to_owned(),
            "the limit of 100,000 nodes",
        ),
        (
            "simulation: {evictions: 1001/s}".to_owned(),
            "the limit of 1000/s",
        ),
    ] {
        let message = refusal(&text);
        assert!(message.contains(expected), "{expected}: {message}");
        assert!(
            message.starts_with("f:") && message.len() < 200,
            "{message}"
        );
    }
}

#[test]
fn a_long_value_is_not_quoted_in_full() {
    let message = refusal(&format!("config: {{engine: {}}}", "é".repeat(400_000)));
    assert!(message.chars().count() < 2100);
    assert!(message.contains("é…é") && message.contains("is not one of"));
}
