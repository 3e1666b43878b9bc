//! Extracts the items of a list response as its bytes arrive, so that a whole page is never held in
//! memory.

use super::lines::{MAX_LINE_BYTES, TooLong};

/// A streaming parser for one page of a list.
#[derive(Default)]
pub struct Items {
    /// The bytes of the current, incomplete item.
    item: Vec<u8>,
    /// The page without its items.
    rest: Vec<u8>,
    /// The current nesting depth of objects and arrays.
    depth: usize,
    /// Whether the container at depth 2 is an array. It must then be `items`, because a list has no
    /// other top-level array.
    in_items: bool,
    in_string: bool,
    escaped: bool,
}

impl Items {
    /// Parses a received chunk, and calls `on_item` for each item that it completes.
    ///
    /// # Errors
    /// An item, or the rest of the page, exceeds the size limit.
    pub fn push(&mut self, chunk: &[u8], on_item: &mut dyn FnMut(&[u8])) -> Result<(), TooLong> {
        let mut from = 0;
        for (at, byte) in chunk.iter().enumerate() {
            if self.in_string {
                self.in_string = self.escaped || *byte != b'"';
                self.escaped = !self.escaped && *byte == b'\\';
                continue;
            }
            match byte {
                b'"' => self.in_string = true,
                b'{' | b'[' => {
                    if self.depth == 2 && self.in_items {
                        // Discard the separators between items.
                        from = at;
                    }
                    self.depth += 1;
                    if self.depth == 2 {
                        self.in_items = *byte == b'[';
                        if self.in_items {
                            self.rest.extend_from_slice(&chunk[from..=at]);
                        }
                    }
                }
                b'}' | b']' => {
                    if self.depth == 2 && self.in_items {
                        from = at;
                        self.in_items = false;
                    }
                    self.depth = self.depth.saturating_sub(1);
                    if self.depth == 2 && self.in_items {
                        if self.item.is_empty() {
                            on_item(&chunk[from..=at]);
                        } else {
                            self.item.extend_from_slice(&chunk[from..=at]);
                            on_item(&self.item);
                            self.item.clear();
                        }
                    }
                }
                _ => {}
            }
        }
        match (self.in_items, self.depth) {
            (true, 2) => {}
            (true, _) => self.item.extend_from_slice(&chunk[from..]),
            (false, _) => self.rest.extend_from_slice(&chunk[from..]),
        }
        match self.item.len().max(self.rest.len()) > MAX_LINE_BYTES {
            true => Err(TooLong),
            false => Ok(()),
        }
    }

    /// Returns the page without its items. Call this after the last chunk.
    pub fn rest(&self) -> &[u8] {
        &self.rest
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// Parses `text` in chunks of `size` bytes, and returns the items and the rest of the page.
    fn parse_in_chunks(text: &str, size: usize) -> (Vec<Value>, Value) {
        let (mut items, mut found) = (Items::default(), Vec::new());
        for chunk in text.as_bytes().chunks(size) {
            for chunk in [chunk, &[]] {
                let pushed = items.push(chunk, &mut |item| {
                    found.push(serde_json::from_slice(item).expect("a whole item"));
                });
                pushed.expect("the input should be within the size limit");
            }
        }
        (
            found,
            serde_json::from_slice(items.rest()).expect("the rest"),
        )
    }

    fn page() -> Value {
        let odd = json!({"a\"[{": "}]\\", "b": [[1, {}], {"c": "\\\""}], "d": "ü"});
        json!({
            "apiVersion": "v1",
            "items": [odd, {}, {"metadata": {"name": "p"}}, odd],
            "metadata": {"continue": "{[", "more": [{"x": 1}, []], "resourceVersion": "9"},
        })
    }

    #[test]
    fn result_is_independent_of_chunk_boundaries() {
        let page = page();
        for text in [page.to_string(), format!("{page:#}")] {
            for size in 1..=text.len() {
                let (items, mut rest) = parse_in_chunks(&text, size);
                assert_eq!(rest["items"].take(), json!([]), "{size}");
                rest["items"] = items.into();
                assert_eq!(rest, page, "{size}");
            }
        }
    }

    #[test]
    fn size_limit_applies_per_item() {
        let (chunk, mut items) = (
            format!("{{\"a\":\"{}\"}},", "x".repeat(1 << 20)),
            Items::default(),
        );
        let mut push = |text: &str| items.push(text.as_bytes(), &mut |_| {});
        assert_eq!(push("{\"items\":["), Ok(()));
        assert!((0..64).all(|_| push(&chunk).is_ok()));
        let endless = chunk.trim_end_matches("\"},");
        assert!((0..64).any(|_| push(endless).is_err()));
    }

    #[test]
    fn a_page_may_have_no_items() {
        for text in [
            r#"{"items":null,"metadata":{}}"#,
            r#"{"items":[],"metadata":{}}"#,
        ] {
            let (items, rest) = parse_in_chunks(text, text.len());
            assert_eq!((items.len(), rest.to_string()), (0, text.to_owned()));
        }
    }
}
