//! Spaces that look like plain ones and are none: editors, chats and web pages put them into what is copied from there.

use std::borrow::Cow;

/// The text with plain spaces where YAML tells its structure by them: at the beginning of a line, after a dash or a colon, and at the end.
/// What stands within a value or in quotes stays as it is. It is for a text that can't be read otherwise: in a good one, all of them may be
/// meant.
pub(super) fn normalize(text: &str) -> Cow<'_, str> {
    if !text.contains(is_unicode_space) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let end = line
            .trim_end_matches(|c: char| c == '\n' || c == ' ' || is_unicode_space(c))
            .len();
        let (mut in_structure, mut in_flow, mut in_value) = (true, false, false);
        for (at, c) in line.char_indices() {
            in_structure = match c {
                // Within quotes, all is a value.
                '"' | '\'' => {
                    out.push_str(&line[at..]);
                    break;
                }
                c if (in_structure || at >= end) && is_unicode_space(c) => {
                    if !is_zero_width(c) {
                        out.push(' ');
                    }
                    continue;
                }
                ' ' | '\n' => in_structure,
                '-' => in_structure,
                '{' | '[' if in_structure => {
                    in_flow = true;
                    true
                }
                // Later ones are of a text, where it is no map in braces.
                ':' => in_flow || !std::mem::replace(&mut in_value, true),
                ',' => in_flow,
                _ => false,
            };
            out.push(c);
        }
    }
    Cow::Owned(out)
}

/// Whether this was read as one text for such a space: a key and its value.
pub(super) fn is_hidden_key(text: &str) -> bool {
    let value = text.split_once(':');
    value.is_some_and(|(key, value)| value.starts_with(is_unicode_space) && !key.contains(' '))
}

pub(super) fn is_unicode_space(c: char) -> bool {
    is_zero_width(c)
        || matches!(
            c,
            '\u{a0}' | '\u{1680}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}'
        )
}

/// Without a width.
fn is_zero_width(c: char) -> bool {
    matches!(c, '\u{200b}'..='\u{200d}' | '\u{2060}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_structural_spaces_are_normalized() {
        for (text, expected) in [
            ("a: b", "a: b"),
            ("a:\u{a0}b\n\u{a0}\u{a0}c: d\u{a0}\n", "a: b\n  c: d \n"),
            ("-\u{a0}a:\u{3000}1", "- a: 1"),
            ("a: {b:\u{a0}1,\u{a0}c: 2}", "a: {b: 1, c: 2}"),
            ("a: 5\u{a0}\u{20ac}\n", "a: 5\u{a0}\u{20ac}\n"),
            ("a: b:\u{a0}c,\u{a0}d", "a: b:\u{a0}c,\u{a0}d"),
            ("a: \"x:\u{a0}y\"\n", "a: \"x:\u{a0}y\"\n"),
            ("\u{200b}a: b", "a: b"),
        ] {
            assert_eq!(normalize(text), expected, "{text:?}");
        }
    }
}
