//! Parses Spark's formats for durations, sizes, numbers and booleans, and splits command lines into
//! words.

use evenkeel::{core::Span, file::Duration};

/// Parses a duration such as `100ms`, `30s` or `5min` into milliseconds. A bare number is
/// multiplied by `unit` milliseconds.
pub fn time(text: &str, unit: u64) -> Result<u64, String> {
    let micros = amount(text, |suffix| {
        Some(match suffix {
            "us" => 1,
            "" => unit * 1000,
            "ms" => 1000,
            "s" => 1_000_000,
            "m" | "min" => 60_000_000,
            "h" => 3_600_000_000,
            "d" => 86_400_000_000,
            _ => return None,
        })
    });
    let invalid = || {
        format!(
            "{text:?} is not a valid duration; Spark expects a whole number with us, ms, s, m, \
             min, h or d, e.g. 30s"
        )
    };
    let millis = micros.and_then(|micros| u64::try_from(micros / 1000).ok());
    millis.ok_or_else(invalid)
}

/// Formats milliseconds as a duration for a fleet file.
pub fn duration(millis: u64) -> String {
    Duration(Span(millis)).to_string()
}

/// Parses a size such as `512m` or `4g` into bytes. A bare number is multiplied by `unit` bytes.
pub fn size(text: &str, unit: u64) -> Result<u64, String> {
    let bytes = amount(text, |suffix| {
        Some(match suffix {
            "" => unit,
            "b" => 1,
            "k" | "kb" => 1 << 10,
            "m" | "mb" => MIB,
            "g" | "gb" => 1 << 30,
            "t" | "tb" => 1 << 40,
            "p" | "pb" => 1 << 50,
            _ => return None,
        })
    });
    let bytes = bytes.and_then(|bytes| u64::try_from(bytes).ok());
    bytes.ok_or_else(|| {
        format!(
            "{text:?} is not a valid size; Spark expects a whole number with b, k, m, g, t or p, \
             e.g. 4g"
        )
    })
}

/// Parses a whole number with a suffix, and multiplies it by the value that `multiplier` returns
/// for the suffix.
fn amount(text: &str, multiplier: impl FnOnce(&str) -> Option<u64>) -> Option<u128> {
    let text = text.trim();
    let end = text.find(|c: char| !c.is_ascii_digit());
    let (number, suffix) = text.split_at(end.unwrap_or(text.len()));
    let number: u64 = number.parse().ok()?;
    Some(u128::from(number) * u128::from(multiplier(&suffix.to_lowercase())?))
}

/// Number of bytes in a mebibyte.
pub const MIB: u64 = 1 << 20;

/// Parses `true` or `false`, ignoring case.
pub fn boolean(text: &str) -> Result<bool, String> {
    match text.to_lowercase().as_str() {
        "true" => Ok(true),
        "false" => Ok(false),
        _ => Err(format!("{text:?} is neither true nor false")),
    }
}

/// Parses a whole number that is at least `min`.
pub fn number(text: &str, min: u64) -> Result<u64, String> {
    let number = text.parse().ok().filter(|number| *number >= min);
    number.ok_or_else(|| format!("{text:?} is not a whole number of at least {min}"))
}

/// Parses a finite, non-negative number.
pub fn factor(text: &str) -> Result<f64, String> {
    let number = text.parse::<f64>().ok();
    let valid = number.filter(|number| number.is_finite() && *number >= 0.0);
    valid.ok_or_else(|| format!("{text:?} is not a non-negative number"))
}

/// Splits Java options the way Spark does: a backslash only escapes the next character inside
/// double quotes.
pub fn java_options(text: &str) -> Vec<String> {
    split(text, '$', |quote, _| quote.is_some())
}

/// Splits text into words the way a shell does.
pub fn shell_words(text: &str) -> Vec<String> {
    marked_words(text, '$')
}

/// Like `shell_words`, but replaces each `$` that the shell would expand with `mark`.
pub fn marked_words(text: &str, mark: char) -> Vec<String> {
    split(text, mark, |quote, next| {
        quote.is_none() || ['"', '\\', '$', '`', '\n'].contains(&next)
    })
}

/// Splits text into words. Outside single quotes, `escapes` decides from the open quote and the
/// next character whether a backslash escapes that character.
fn split(text: &str, mark: char, escapes: impl Fn(Option<char>, char) -> bool) -> Vec<String> {
    let mut words = Vec::new();
    let (mut word, mut quote, mut in_word) = (String::new(), None, false);
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, c) if c.is_whitespace() => {
                if std::mem::take(&mut in_word) {
                    words.push(std::mem::take(&mut word));
                }
                continue;
            }
            (None, '"' | '\'') => quote = Some(c),
            (Some(open), c) if open == c => quote = None,
            (None | Some('"'), '\\') => match chars.next_if(|next| escapes(quote, *next)) {
                // A line continuation.
                Some('\n') => continue,
                escaped => word.push(escaped.unwrap_or(c)),
            },
            (None | Some('"'), '$') => word.push(mark),
            (_, c) => word.push(c),
        }
        in_word = true;
    }
    words.extend(in_word.then_some(word));
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_and_sizes_are_parsed_like_spark() {
        for (text, millis) in [
            ("100ms", 100),
            ("30s", 30_000),
            ("5min", 300_000),
            ("2m", 120_000),
            ("1H", 3_600_000),
            ("1d", 86_400_000),
            ("7", 7000),
            ("1500us", 1),
            ("9223372036854775807ms", 9_223_372_036_854_775_807), // "for ever"
        ] {
            assert_eq!(time(text, 1000), Ok(millis), "{text}");
        }
        for (text, bytes) in [
            ("4g", 4 << 30),
            ("512m", 512 << 20),
            ("1KB", 1024),
            ("2048", 2048 << 20),
            ("1t", 1 << 40),
        ] {
            assert_eq!(size(text, MIB), Ok(bytes), "{text}");
        }
        for text in [
            "",
            "s",
            "-1s",
            "1.5s",
            "1 fortnight",
            "99999999999999999999s",
            "99999999999999999d",
        ] {
            assert!(time(text, 1).is_err(), "{text}");
        }
        for text in ["4.5g", "4gi", "-1", "99999999999p"] {
            assert!(size(text, 1).is_err(), "{text}");
        }
        assert_eq!(duration(90_000), "90s");
    }

    #[test]
    fn words_are_split_like_a_shell() {
        assert_eq!(
            shell_words(r#" -Da=1  "-Db=x y" -Dc='\z'\ 1 "" "#),
            ["-Da=1", "-Db=x y", r"-Dc=\z 1", ""]
        );
        assert_eq!(
            shell_words("a\\\\b \"\\d+ \\\" \\\\ \\$ \\`\" c \\\n  d\\\ne"),
            [r"a\b", r#"\d+ " \ $ `"#, "c", "de"]
        );
        assert!(shell_words("  ").is_empty());
        assert_eq!(
            marked_words(r#"$a '$b' "$c" \$d"#, '?'),
            ["?a", "$b", "?c", "$d"]
        );
    }

    #[test]
    fn java_options_are_split_as_spark_splits_them() {
        assert_eq!(
            java_options(r#"-Da=\d+ -Db='\d $x' "-Dc=\"a\" \\d \d" C:\x\ y"#),
            [r"-Da=\d+", r"-Db=\d $x", r#"-Dc="a" \d d"#, r"C:\x\", "y"]
        );
    }
}
