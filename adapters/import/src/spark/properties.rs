//! Parses `spark-defaults.conf` as Java properties, the way Spark does.

/// A key, its value, and where it was set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    pub key: String,
    pub value: String,
    /// `FILE:LINE`, or `--set`.
    pub origin: String,
}

impl Setting {
    pub fn new(key: &str, value: &str, origin: &str) -> Self {
        Self {
            key: key.trim().to_owned(),
            value: value.trim().to_owned(),
            origin: origin.to_owned(),
        }
    }
}

/// Parses a properties file. `name` is used for the origin of each setting. Like Spark, this
/// accepts any text.
pub fn read(text: &str, name: &str) -> Vec<Setting> {
    let mut settings = Vec::new();
    let mut lines = text.lines().enumerate();
    while let Some((index, line)) = lines.next() {
        let line = line.trim_start_matches(is_blank);
        if line.is_empty() || line.starts_with(['#', '!']) {
            continue;
        }
        let mut logical_line = line.to_owned();
        // An odd number of trailing backslashes continues the line.
        while is_continued(&logical_line) {
            logical_line.pop();
            match lines.next() {
                Some((_, next_line)) => {
                    logical_line.push_str(next_line.trim_start_matches(is_blank))
                }
                None => break,
            }
        }
        let (key, value) = split_key_value(&logical_line);
        settings.push(Setting {
            key,
            // Spark trims values, although Java does not.
            value: value
                .trim_matches(|c: char| (c <= ' ' || is_blank(c)) && c != '\n' && c != '\r')
                .to_owned(),
            origin: format!("{name}:{}", index + 1),
        });
    }
    settings
}

/// Returns whether a character separates a key from its value. Java only accepts space, tab and
/// form feed. It treats other invisible characters as part of the key, so Spark would silently miss
/// the intended setting.
fn is_blank(c: char) -> bool {
    matches!(c, ' ' | '\t' | '\u{c}')
        || c != '\n' && c != '\r' && (c.is_whitespace() || is_zero_width(c))
}

/// Returns whether a character has zero width.
fn is_zero_width(c: char) -> bool {
    matches!(c, '\u{200b}'..='\u{200d}' | '\u{2060}' | '\u{feff}')
}

fn is_continued(line: &str) -> bool {
    let backslashes = line.len() - line.trim_end_matches('\\').len();
    backslashes % 2 == 1
}

/// Splits a line into its key and value at the first unescaped blank, `=` or `:`.
fn split_key_value(line: &str) -> (String, String) {
    let mut escaped = false;
    let is_separator = |(_, c): &(usize, char)| {
        let end = !escaped && (is_blank(*c) || matches!(c, '=' | ':'));
        escaped = !escaped && *c == '\\';
        end
    };
    let end = line
        .char_indices()
        .find(is_separator)
        .map_or(line.len(), |(index, _)| index);
    let (key, rest) = line.split_at(end);
    let rest = rest.trim_start_matches(is_blank);
    let rest = rest.strip_prefix(['=', ':']).unwrap_or(rest);
    (unescape(key), unescape(rest.trim_start_matches(is_blank)))
}

fn unescape(text: &str) -> String {
    let mut out = String::new();
    let mut units: Vec<u16> = Vec::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let escaped = (c == '\\').then(|| chars.next()).flatten();
        if escaped == Some('u') {
            let digits: String = chars.as_str().chars().take(4).collect();
            if let (4, Ok(unit)) = (digits.len(), u16::from_str_radix(&digits, 16)) {
                units.push(unit);
                chars = chars.as_str()[4..].chars();
                continue;
            }
        }
        flush(&mut units, &mut out);
        match (c, escaped) {
            ('\\', None) => {}
            ('\\', Some('t')) => out.push('\t'),
            ('\\', Some('n')) => out.push('\n'),
            ('\\', Some('r')) => out.push('\r'),
            ('\\', Some('f')) => out.push('\u{c}'),
            ('\\', Some(other)) => out.push(other),
            (plain, _) => out.push(plain),
        }
    }
    flush(&mut units, &mut out);
    out
}

/// Decodes the pending UTF-16 units together, because a character beyond 16 bits is written as two
/// escapes.
fn flush(units: &mut Vec<u16>, out: &mut String) {
    if !units.is_empty() {
        out.push_str(&String::from_utf16_lossy(units));
        units.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pairs(text: &str) -> Vec<(String, String)> {
        let settings = read(text, "f").into_iter();
        settings
            .map(|setting| (setting.key, setting.value))
            .collect()
    }

    #[test]
    fn properties_are_read_as_java_reads_them() {
        for (line, key, value) in [
            ("spark.a   1", "spark.a", "1"),
            ("spark.a=1", "spark.a", "1"),
            ("  spark.a\t=  1  ", "spark.a", "1"),
            ("spark.a: 1", "spark.a", "1"),
            ("spark.a", "spark.a", ""),
            ("spark.a = = 1", "spark.a", "= 1"),
            ("spark.a -Dx=1 -Dy=2", "spark.a", "-Dx=1 -Dy=2"),
            ("spark.a 1 # no comment", "spark.a", "1 # no comment"),
            (r"spark\ a\=b 1", "spark a=b", "1"),
            (r"spark.a a\tb\u0041\\", "spark.a", "a\tbA\\"),
            (r"spark.a \ud83d\ude00\u12", "spark.a", "\u{1f600}u12"),
            (
                "spark.a one,\\\n    two,\\\n\tthree",
                "spark.a",
                "one,two,three",
            ),
            ("spark.a one\\", "spark.a", "one"),
            ("spark.a\u{a0}1", "spark.a", "1"),
            ("\u{a0} spark.a \u{a0}= 1\u{a0}", "spark.a", "1"),
            ("spark.a\u{200b} one\u{a0}two", "spark.a", "one\u{a0}two"),
        ] {
            assert_eq!(pairs(line), [(key.to_owned(), value.to_owned())], "{line}");
        }
        assert!(pairs("# spark.a 1\n! spark.b 2\n\n   \n").is_empty());
        let last = read("# a\nspark.a 1 \\\n 2\nspark.b 3\n", "f").pop();
        assert_eq!(last.map(|last| last.origin).as_deref(), Some("f:4"));
    }
}
