//! A YAML document as a tree in which every key and value has its source position.

use super::{
    error::{FileError, Position},
    keys::old_name,
    whitespace,
};
use evenkeel_port::template::path::{FieldPath, Step};
use serde::{
    Deserialize, Deserializer,
    de::{Error, MapAccess, SeqAccess, Visitor},
};
use serde_saphyr::{Budget, Location, Options, Spanned, budget::BudgetBreach};
use std::{borrow::Cow, fmt};

/// Maximum nesting depth. No fleet file needs more, and parsing deeper documents could overflow the
/// stack.
const MAX_DEPTH: usize = 32;
/// Maximum size of a key. The longest key in Kubernetes, a label's, has 317 bytes.
const MAX_KEY_BYTES: usize = 1 << 10;
/// Maximum size of a value. By default, Kubernetes stores no object of more than 1.5 MiB.
const MAX_VALUE_BYTES: usize = 1 << 20;

/// A YAML value and its position in the file.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub at: Position,
    /// The byte offset at which the value's text starts.
    offset: usize,
    pub content: Content,
}

/// The value of a node.
#[derive(Clone, Debug)]
pub(super) enum Content {
    Null,
    Bool(bool),
    Unsigned(u64),
    Negative(i64),
    Float(f64),
    Text(String),
    List(Vec<Node>),
    Map(Vec<(Key, Node)>),
}

/// A key of a map.
#[derive(Clone, Debug)]
pub(super) struct Key {
    pub at: Position,
    pub name: String,
}

impl Node {
    /// Wraps this node in a map with the single key `name`.
    pub fn nest_under(self, name: &str) -> Self {
        let (at, name) = (Position::default(), name.to_owned());
        Self {
            at,
            offset: 0,
            content: Content::Map(vec![(Key { at, name }, self)]),
        }
    }

    /// Parses `text`, which must not contain more than one document.
    pub fn read(text: &str, name: &str) -> Result<Self, FileError> {
        let mut documents = Self::read_all(text, name)?.into_iter();
        let mut first = documents.next().unwrap_or(Self {
            at: Position::default(),
            offset: 0,
            content: Content::Null,
        });
        // An empty document has no position, so use the start of the file.
        first.at = first.at.max(Position { line: 1, column: 1 });
        match documents.next() {
            None => Ok(first),
            Some(second) => {
                let message = "found a second YAML document; use one document per file";
                Err(FileError::without_field(name, Some(second.at), message))
            }
        }
    }

    /// Removes the top-level `x-…` extension keys, which users define to hold YAML anchors.
    #[must_use]
    pub fn without_extension_keys(mut self) -> Self {
        if let Content::Map(entries) = &mut self.content {
            entries.retain(|(key, _)| !key.name.starts_with("x-"));
        }
        self
    }

    /// Parses all non-empty documents in `text`. If Unicode spaces break the YAML structure,
    /// retries with ASCII spaces.
    pub fn read_all(text: &str, name: &str) -> Result<Vec<Self>, FileError> {
        let result = Self::parse_documents(text, name);
        let Cow::Owned(normalized) = whitespace::normalize(text) else {
            return result;
        };
        match result {
            Ok(documents)
                if !documents
                    .iter()
                    .any(|document| document.has_hidden_key(text)) =>
            {
                Ok(documents)
            }
            Ok(documents) => Ok(Self::parse_documents(&normalized, name).unwrap_or(documents)),
            Err(_) => Self::parse_documents(&normalized, name),
        }
    }

    /// Returns whether a Unicode space kept the parser from recognizing a key. Such a key is parsed
    /// as part of another key, or as a string that starts on its own line below another key.
    fn has_hidden_key(&self, text: &str) -> bool {
        let begins_a_line = |before: &str| {
            let before = before.trim_end_matches(' ');
            before.is_empty() || before.ends_with(":\n")
        };
        match &self.content {
            Content::Text(string) => {
                whitespace::is_hidden_key(string)
                    && text.get(..self.offset).is_some_and(begins_a_line)
            }
            Content::List(nodes) => nodes.iter().any(|node| node.has_hidden_key(text)),
            Content::Map(entries) => entries.iter().any(|(key, node)| {
                key.name.starts_with(whitespace::is_unicode_space)
                    || whitespace::is_hidden_key(&key.name)
                    || node.has_hidden_key(text)
            }),
            _ => false,
        }
    }

    fn parse_documents(text: &str, name: &str) -> Result<Vec<Self>, FileError> {
        let result = serde_saphyr::from_multiple_with_options(text, options());
        let mut documents: Vec<Self> = result.map_err(|error| {
            let at = error.location().as_ref().and_then(position);
            let line = at.and_then(|at| usize::try_from(at.line).ok());
            let line = line.and_then(|line| text.lines().nth(line.saturating_sub(1)));
            let parser_message = error_message(&error);
            let message =
                paste_hint(line.unwrap_or_default(), &parser_message).unwrap_or(&parser_message);
            FileError::without_field(name, at, message)
        })?;
        documents
            .iter_mut()
            .for_each(|document| document.trim_unicode_spaces(text));
        Ok(documents)
    }

    /// Trims Unicode spaces around unquoted ASCII words. They are invisible leftovers from copy and
    /// paste.
    fn trim_unicode_spaces(&mut self, text: &str) {
        let written = text.get(self.offset..).unwrap_or_default();
        match &mut self.content {
            Content::List(nodes) => nodes
                .iter_mut()
                .for_each(|node| node.trim_unicode_spaces(text)),
            Content::Map(entries) => entries
                .iter_mut()
                .for_each(|(_, node)| node.trim_unicode_spaces(text)),
            Content::Text(value) => {
                let word = value.trim_matches(whitespace::is_unicode_space);
                if word.len() < value.len()
                    && word.bytes().all(|byte| byte.is_ascii_graphic())
                    && written.starts_with(&**value)
                {
                    self.content = Content::Text(word.to_owned());
                }
            }
            _ => {}
        }
    }

    /// Returns whether any map in this tree has the key `name`.
    pub fn has_key(&self, name: &str) -> bool {
        match &self.content {
            Content::Map(entries) => entries
                .iter()
                .any(|(key, child)| key.name == name || child.has_key(name)),
            Content::List(nodes) => nodes.iter().any(|child| child.has_key(name)),
            _ => false,
        }
    }

    /// Returns the position of the field, and its path as written in the file, which may use older
    /// key names. If the field is absent, returns the position of its nearest ancestor.
    pub fn locate(&self, path: &FieldPath) -> (Position, FieldPath) {
        let mut node = self;
        let mut nearest = self.at;
        let mut written = path.clone();
        for step in &mut written.0 {
            let child = match (&node.content, &mut *step) {
                (Content::Map(entries), Step::Key(name)) => {
                    let find_entry = |name: &str| entries.iter().find(|(key, _)| key.name == name);
                    let found = find_entry(name).or_else(|| find_entry(old_name(name)?));
                    found.map(|(key, child)| {
                        name.clone_from(&key.name);
                        (key.at, child)
                    })
                }
                (Content::List(nodes), Step::Index(index)) => {
                    nodes.get(*index).map(|child| (child.at, child))
                }
                _ => None,
            };
            let Some((at, child)) = child else {
                return (nearest, written);
            };
            (nearest, node) = (at, child);
        }
        let at = match &node.content {
            // For a scalar, point at the value. For a list or a map, point at its key.
            Content::List(_) | Content::Map(_) => nearest,
            _ => node.at,
        };
        (at, written)
    }
}

fn options() -> Options {
    let mut budget = Budget::default();
    budget.max_depth = MAX_DEPTH;
    budget.flow_nesting_limit = MAX_DEPTH;
    // Users comment out whole groups, so allow any number of consecutive comments.
    budget.max_buffered_comment_events = usize::MAX;
    // All groups may share one anchor. The expanded size of aliases is limited separately.
    budget.enforce_alias_anchor_ratio = false;
    serde_saphyr::options! {
        budget: Some(budget),
        with_snippet: false,
        // `off` in `lease: off` and `yes` in an environment variable must stay strings.
        strict_booleans: true,
        // Depending on the field, `0400` is an octal number (a file mode) or a string.
        leading_zero_numbers_as_strings: true,
    }
}

/// Returns a better message for common copy-and-paste mistakes: Markdown code fences and tab
/// indentation.
fn paste_hint(line: &str, parser_message: &str) -> Option<&'static str> {
    if line.trim_start().starts_with("```") {
        Some("this line is a Markdown code fence, not YAML; remove it")
    } else if line.starts_with([' ', '\t']) && parser_message.contains("tabs disallowed") {
        Some("YAML does not allow tabs for indentation; replace each tab with two spaces")
    } else {
        None
    }
}

/// Returns the message for a parser error. The position is stripped, because `FileError` reports it
/// separately.
fn error_message(error: &serde_saphyr::Error) -> String {
    let error = error.without_snippet();
    match error {
        serde_saphyr::Error::DuplicateMappingKey { key, .. } => {
            let key = key.as_deref().unwrap_or("in this map");
            format!("duplicate key {key}; remove one of them")
        }
        serde_saphyr::Error::AliasError { error, .. } => error_message(error),
        serde_saphyr::Error::Budget { breach, .. } => breach_message(breach),
        serde_saphyr::Error::AliasReplayLimitExceeded { .. } => TOO_LARGE.to_owned(),
        serde_saphyr::Error::Message { msg, .. } => msg.clone(),
        _ => {
            let text = error.to_string();
            let line = text.lines().next().unwrap_or_default();
            let end = line.rfind(" at line ").unwrap_or(line.len());
            match &line[..end] {
                "recursion limit exceeded" => breach_message(&BudgetBreach::Depth {
                    depth: MAX_DEPTH + 1,
                }),
                problem => format!("invalid YAML: {problem}"),
            }
        }
    }
}

const TOO_LARGE: &str = "the file is too large: with its aliases expanded, it may have 250,000 keys \
                         and values, and 64 MiB of text";

/// Describes a limit of the parser that the file exceeds.
fn breach_message(breach: &BudgetBreach) -> String {
    let (what, found) = match *breach {
        BudgetBreach::Depth { depth } => ("levels of nesting", depth),
        BudgetBreach::Aliases { aliases } => ("aliases", aliases),
        BudgetBreach::Anchors { anchors } => ("anchors", anchors),
        BudgetBreach::Documents { documents } => ("YAML documents", documents),
        BudgetBreach::MergeKeys { merge_keys } => ("merge keys (<<)", merge_keys),
        _ => return TOO_LARGE.to_owned(),
    };
    // The parser stops at the first one above its limit.
    format!("the file has more than {} {what}", found.saturating_sub(1))
}

fn position(location: &Location) -> Option<Position> {
    let (line, column) = (location.line(), location.column());
    (line > 0).then_some(Position { line, column })
}

impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let spanned = Spanned::<Content>::deserialize(deserializer)?;
        let offset = spanned.defined.span().byte_offset();
        Ok(Self {
            at: position(&spanned.referenced).unwrap_or_default(),
            offset: offset
                .and_then(|at| at.try_into().ok())
                .unwrap_or(usize::MAX),
            content: spanned.value,
        })
    }
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let spanned = Spanned::<String>::deserialize(deserializer)?;
        if spanned.value.len() > MAX_KEY_BYTES {
            return Err(Error::custom("this key exceeds the limit of 1 KiB"));
        }
        Ok(Self {
            at: position(&spanned.referenced).unwrap_or_default(),
            name: spanned.value,
        })
    }
}

impl<'de> Deserialize<'de> for Content {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ContentVisitor)
    }
}

struct ContentVisitor;

impl<'de> Visitor<'de> for ContentVisitor {
    type Value = Content;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E: Error>(self) -> Result<Content, E> {
        Ok(Content::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Content, E> {
        Ok(Content::Bool(value))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Content, E> {
        Ok(Content::Negative(value))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Content, E> {
        Ok(Content::Unsigned(value))
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Content, E> {
        Ok(Content::Float(value))
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<Content, E> {
        if value.len() > MAX_VALUE_BYTES {
            return Err(E::custom("this value exceeds the limit of 1 MiB"));
        }
        Ok(Content::Text(value.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Content, A::Error> {
        let mut nodes = Vec::new();
        while let Some(node) = list.next_element()? {
            nodes.push(node);
        }
        Ok(Content::List(nodes))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Content, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = map.next_entry()? {
            entries.push(entry);
        }
        Ok(Content::Map(entries))
    }
}
