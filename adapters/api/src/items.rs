//! The items of a list, cut out of its bytes as they arrive: no page is ever in memory as a whole.

use super::lines::{MAX_LINE_BYTES, TooLong};

/// What has come of a page so far.
#[derive(Default)]
pub struct Items {
    /// The item that has begun and not ended.
    item: Vec<u8>,
    /// The page without its items.
    rest: Vec<u8>,
    /// How many objects and arrays are open here.
    depth: usize,
    /// The second of them is an array: the one of the items, as a list has no other there.
    in_items: bool,
    in_string: bool,
    escaped: bool,
}

impl Items {
    /// Takes in what has come, and passes on each item that is whole with it.
    ///
    /// # Errors
    /// An item, or what stands beside them all, is longer than any of an API server.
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
                        // What stands between items is of no use.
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

    /// The page without its items, once all of it has come.
    pub fn rest(&self) -> &[u8] {
        &self.rest
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// What becomes of a text that comes in chunks of that size.
    fn parse_in_chunks(text: &str, size: usize) -> (Vec<Value>, Value) {
        let (mut items, mut found) = (Items::default(), Vec::new());
        for chunk in text.as_bytes().chunks(size) {
            for chunk in [chunk, &[]] {
                let pushed = items.push(chunk, &mut |item| {
                    found.push(serde_json::from_slice(item).expect("a whole item"));
                });
                pushed.expect("short");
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
