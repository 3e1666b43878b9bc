//! A serde deserializer for the YAML tree, with errors that give the field, its position and a
//! remedy.

use super::{
    error::{FileError, Position},
    keys::{current_name, foreign_key_hint, old_name},
    node::{Content, Key, Node},
    values::exact_integer,
};
use evenkeel_port::template::path::{FieldPath, Step};
use serde::{
    Deserializer,
    de::{
        self, DeserializeSeed, Expected, IntoDeserializer, MapAccess, SeqAccess, Unexpected,
        Visitor,
        value::{MapAccessDeserializer, StrDeserializer},
    },
    forward_to_deserialize_any,
};
use std::fmt;

/// An error in a value, found during deserialization.
#[derive(Debug)]
pub(super) struct DecodeError {
    at: Option<Position>,
    /// The path to the field, innermost step first.
    steps: Vec<Step>,
    message: String,
    /// Whether to look up the position from the field's path, instead of using the position of the
    /// enclosing map.
    locate_by_path: bool,
}

impl DecodeError {
    fn with_position(mut self, at: Position) -> Self {
        self.at.get_or_insert(at);
        self
    }

    fn with_parent(mut self, step: Step) -> Self {
        self.steps.push(step);
        self
    }

    pub fn into_file_error(self, name: &str, tree: &Node) -> FileError {
        let path = FieldPath(self.steps.into_iter().rev().collect());
        let at = match self.locate_by_path {
            true => Some(tree.locate(&path).0),
            false => self.at,
        };
        FileError::new(name, at, path, &self.message)
    }
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for DecodeError {}

impl de::Error for DecodeError {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self {
            at: None,
            steps: Vec::new(),
            message: message.to_string(),
            locate_by_path: false,
        }
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let expected = expected.to_string();
        // Environment variables can hold secrets. Where a string or a collection is expected,
        // report only the type of the value, not the value.
        let may_be_secret = ["a string", "a sequence", "a map"].contains(&&*expected);
        let describe = if may_be_secret {
            describe_type
        } else {
            describe_value
        };
        let expected = match expected.as_str() {
            "a string" => match found {
                Unexpected::Bool(_)
                | Unexpected::Signed(_)
                | Unexpected::Unsigned(_)
                | Unexpected::Float(_) => "a string; put the value in quotes",
                _ => "a string",
            }
            .to_owned(),
            "a sequence" => "a list such as [one, two]".to_owned(),
            "a map" => "a map such as {KEY: value}".to_owned(),
            "a boolean" => "true or false".to_owned(),
            "u8" | "u16" | "u32" | "u64" | "usize" => "a whole number, 0 or more".to_owned(),
            other if other.starts_with("struct ") => "a map of keys and values".to_owned(),
            other => other.to_owned(),
        };
        Self::custom(match found {
            Unexpected::Unit | Unexpected::Option => {
                format!("missing value; expected {expected}")
            }
            found => format!("found {}, expected {expected}", describe(found)),
        })
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::invalid_type(found, expected)
    }

    fn unknown_variant(found: &str, known: &'static [&'static str]) -> Self {
        Self::custom(match suggest(found, known) {
            Some(suggestion) => format!("unknown value {found:?}; did you mean {suggestion}?"),
            None => format!("{found:?} is not one of {}", join_names(known)),
        })
    }

    fn unknown_field(found: &str, known: &'static [&'static str]) -> Self {
        let message = match (foreign_key_hint(found, known), suggest(found, known)) {
            (Some(message), _) => message.to_owned(),
            (None, Some(suggestion)) => format!("did you mean {suggestion}?"),
            (None, None) => format!("valid keys are {}", join_names(known)),
        };
        let message = format!("unknown key; {message}");
        Self::custom(message).with_parent(found.into())
    }

    fn missing_field(field: &'static str) -> Self {
        Self::custom("required key is missing").with_parent(field.into())
    }

    fn duplicate_field(field: &'static str) -> Self {
        let message = match old_name(field) {
            Some(old) => {
                format!("this key and its older name {old} are both set; remove one of them")
            }
            None => "duplicate key; remove one of them".to_owned(),
        };
        let mut error = Self::custom(message).with_parent(field.into());
        error.locate_by_path = true;
        error
    }
}

/// Joins the `known` names with commas, omitting older aliases.
fn join_names(known: &[&str]) -> String {
    let current = known
        .iter()
        .filter(|name| current_name(name, known) == **name);
    current.copied().collect::<Vec<_>>().join(", ")
}

/// Describes an unexpected value as it appears in the file.
fn describe_value(found: Unexpected<'_>) -> String {
    match found {
        Unexpected::Bool(value) => value.to_string(),
        Unexpected::Signed(value) => value.to_string(),
        Unexpected::Unsigned(value) => value.to_string(),
        Unexpected::Float(value) => value.to_string(),
        Unexpected::Str(text) | Unexpected::Other(text) => format!("{text:?}"),
        Unexpected::Seq => "a list".to_owned(),
        Unexpected::Map => "a map".to_owned(),
        other => other.to_string(),
    }
}

/// Describes only the type of an unexpected value.
fn describe_type(found: Unexpected<'_>) -> String {
    match found {
        Unexpected::Bool(_) => "a boolean".to_owned(),
        Unexpected::Signed(_) | Unexpected::Unsigned(_) | Unexpected::Float(_) => {
            "a number".to_owned()
        }
        Unexpected::Str(_) | Unexpected::Other(_) => "a string".to_owned(),
        found => describe_value(found),
    }
}

/// Returns the current name of the known key or value that is closest to `found`.
fn suggest<'a>(found: &str, known: &[&'a str]) -> Option<&'a str> {
    closest(found, known).map(|name| current_name(name, known))
}

/// Returns the entry of `known` with the smallest edit distance to `found`, if it is close enough
/// to be a typo.
pub(super) fn closest<'a>(found: &str, known: &[&'a str]) -> Option<&'a str> {
    let normalized = found.to_lowercase().replace('-', "_");
    known
        .iter()
        // The distance is slow to compute, and much longer text can't be close enough.
        .filter(|name| normalized.chars().nth(2 * name.len()).is_none())
        .map(|name| (strsim::damerau_levenshtein(&normalized, name), *name))
        .filter(|(distance, name)| *distance <= name.len().max(normalized.len()) / 3)
        .min()
        .map(|(_, name)| name)
}

/// Implements the integer methods of `Deserializer` so that they also accept quoted numbers.
macro_rules! numbers {
    ($($name:ident)*) => {$(
        fn $name<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeError> {
            match self.quoted_number() {
                Some(number) => visitor.visit_u64(number).map_err(|error: DecodeError| error.with_position(self.at)),
                None => self.deserialize_any(visitor),
            }
        }
    )*};
}

impl Node {
    /// Returns the integer that this node holds as a string (`"10"`) or as a float (`10.0`).
    fn quoted_number(&self) -> Option<u64> {
        match &self.content {
            Content::Float(value) => {
                exact_integer(*value).and_then(|number| number.try_into().ok())
            }
            Content::Text(text) => {
                let number: u64 = text.parse().ok()?;
                // Reject non-canonical forms: YAML parsers disagree on whether `010` is 8 or 10.
                (number.to_string() == *text).then_some(number)
            }
            _ => None,
        }
    }
}

impl<'de> Deserializer<'de> for &'de Node {
    type Error = DecodeError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeError> {
        match &self.content {
            Content::Null => visitor.visit_unit(),
            Content::Bool(value) => visitor.visit_bool(*value),
            Content::Unsigned(value) => visitor.visit_u64(*value),
            Content::Negative(value) => visitor.visit_i64(*value),
            Content::Float(value) => visitor.visit_f64(*value),
            Content::Text(text) => visitor.visit_borrowed_str(text),
            Content::List(nodes) => visitor.visit_seq(Elements { nodes, index: 0 }),
            Content::Map(entries) => visitor.visit_map(Entries { entries, index: 0 }),
        }
        .map_err(|error| error.with_position(self.at))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeError> {
        match self.content {
            Content::Null => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, DecodeError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, DecodeError> {
        match &self.content {
            Content::Text(text) => visitor.visit_enum(text.as_str().into_deserializer()),
            Content::Map(entries) if entries.len() == 1 => {
                visitor.visit_enum(MapAccessDeserializer::new(Entries { entries, index: 0 }))
            }
            _ => Err(de::Error::custom(format_args!(
                "the value is not one of {}",
                join_names(variants)
            ))),
        }
        .map_err(|error: DecodeError| error.with_position(self.at))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, DecodeError> {
        match self.content {
            // A derived `Deserialize` would accept a list as the struct's fields in order.
            Content::List(_) => {
                let error: DecodeError = de::Error::invalid_type(Unexpected::Seq, &visitor);
                Err(error.with_position(self.at))
            }
            _ => self.deserialize_any(visitor),
        }
    }

    // Spreadsheets and other tools quote every value, including booleans.
    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeError> {
        match &self.content {
            Content::Text(text) if text == "true" || text == "false" => visitor
                .visit_bool(text == "true")
                .map_err(|error: DecodeError| error.with_position(self.at)),
            _ => self.deserialize_any(visitor),
        }
    }

    numbers! {
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64
    }

    forward_to_deserialize_any! {
        i128 u128 f32 f64 char str string bytes byte_buf
        unit unit_struct seq tuple tuple_struct map identifier ignored_any
    }
}

struct Elements<'de> {
    nodes: &'de [Node],
    index: usize,
}

impl<'de> SeqAccess<'de> for Elements<'de> {
    type Error = DecodeError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, DecodeError> {
        let Some(node) = self.nodes.get(self.index) else {
            return Ok(None);
        };
        let index = self.index;
        self.index += 1;
        seed.deserialize(node)
            .map(Some)
            .map_err(|error| error.with_position(node.at).with_parent(index.into()))
    }
}

struct Entries<'de> {
    entries: &'de [(Key, Node)],
    index: usize,
}

impl<'de> MapAccess<'de> for Entries<'de> {
    type Error = DecodeError;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, DecodeError> {
        let Some((key, _)) = self.entries.get(self.index) else {
            return Ok(None);
        };
        let name: StrDeserializer<'de, DecodeError> = key.name.as_str().into_deserializer();
        seed.deserialize(name)
            .map(Some)
            .map_err(|error| error.with_position(key.at))
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(
        &mut self,
        seed: V,
    ) -> Result<V::Value, DecodeError> {
        let Some((key, node)) = self.entries.get(self.index) else {
            return Err(de::Error::custom(
                "a map value was requested after the last key",
            ));
        };
        self.index += 1;
        seed.deserialize(node).map_err(|error| {
            error
                .with_position(node.at)
                .with_parent(key.name.as_str().into())
        })
    }
}
