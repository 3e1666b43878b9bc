//! Finds the samples of one metric in Prometheus's text format.

/// A metric's name with some labels. A selector and a sample write them alike.
#[derive(Debug, PartialEq)]
pub(super) struct Series<'a> {
    name: &'a str,
    /// The values keep their escapes.
    labels: Vec<(&'a str, &'a str)>,
}

/// The meaning of one line of a page for a selector.
pub(super) enum Line {
    Match(f64),
    /// The line `# TYPE NAME gauge` for the selector's name.
    Declaration,
    /// A sample with the selector's name that lacks one of its labels.
    OtherLabels,
    /// Any other comment, or an empty line.
    Comment,
    Other,
}

fn split_name(text: &str) -> Option<(&str, &str)> {
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c != ':');
    let (name, rest) = text.split_at(end.unwrap_or(text.len()));
    (!name.is_empty()).then(|| (name, rest.trim_start()))
}

fn split_quoted(text: &str) -> Option<(&str, &str)> {
    let (text, mut is_escaped) = (text.strip_prefix('"')?, false);
    let end = text.bytes().position(|byte| {
        let is_end = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        is_end
    })?;
    Some((&text[..end], &text[end + 1..]))
}

impl<'a> Series<'a> {
    /// Parses a selector such as `tasks{state="running"}`.
    pub fn parse(selector: &'a str) -> Option<Self> {
        let (series, rest) = Self::split(selector)?;
        rest.trim().is_empty().then_some(series)
    }

    fn split(text: &'a str) -> Option<(Self, &'a str)> {
        let (name, mut rest) = split_name(text.trim_start())?;
        let mut labels = Vec::new();
        if let Some(mut inner) = rest.strip_prefix('{') {
            rest = loop {
                inner = inner.trim_start_matches([' ', '\t', ',']);
                if let Some(rest) = inner.strip_prefix('}') {
                    break rest;
                }
                let (label, after) = split_name(inner)?;
                let (value, after) = split_quoted(after.strip_prefix('=')?.trim_start())?;
                labels.push((label, value));
                inner = after;
            };
        }
        Some((Self { name, labels }, rest))
    }

    pub fn classify(&self, line: &str) -> Line {
        let line = line.trim();
        match self.value_in(line) {
            Some(value) => Line::Match(value),
            None if line
                .split_whitespace()
                .eq(["#", "TYPE", self.name, "gauge"]) =>
            {
                Line::Declaration
            }
            None if line.is_empty() || line.starts_with('#') => Line::Comment,
            None if split_name(line).is_some_and(|(name, _)| name == self.name) => {
                Line::OtherLabels
            }
            None => Line::Other,
        }
    }

    /// Returns the value of a line that this selector matches. An unreadable one is NaN.
    fn value_in(&self, line: &str) -> Option<f64> {
        if split_name(line.trim_start())?.0 != self.name {
            return None;
        }
        let Some((sample, rest)) = Series::split(line) else {
            return Some(f64::NAN);
        };
        let value = rest.split_whitespace().next().map(str::parse);
        let matches = self.labels.iter().all(|it| sample.labels.contains(it));
        matches.then(|| value.and_then(Result::ok).unwrap_or(f64::NAN))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selector_matches_samples_with_its_name_and_labels() {
        let selector = Series::parse(r#"vllm:tasks{ state = "running" }"#).expect("a selector");
        for (line, expected) in [
            (r#"vllm:tasks{state="running"} 2"#, "Some(2.0)"),
            (
                r#"vllm:tasks{a="}\\\" 1",state="running",} 0e0 17"#,
                "Some(0.0)",
            ),
            ("vllm:tasks{state=\"running\"} 1.0\r", "Some(1.0)"),
            (r#"vllm:tasks{state="running"} many"#, "Some(NaN)"),
            (r#"vllm:tasks{state="running"#, "Some(NaN)"),
            (r#"vllm:tasks{state="queued"} 2"#, "None"),
            (r#"vllm:tasks_total{state="running"} 2"#, "None"),
            ("vllm:tasks 2", "None"),
            ("# TYPE vllm:tasks gauge", "None"),
        ] {
            assert_eq!(format!("{:?}", selector.value_in(line)), expected, "{line}");
        }
        for text in [
            "",
            "sum(a)",
            "a > 0",
            "a{b=c}",
            r#"a{b=~"c"}"#,
            r#"a{b!="c"}"#,
        ] {
            assert_eq!(Series::parse(text), None, "{text}");
        }
    }
}
