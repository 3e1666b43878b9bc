//! Canonical fingerprints of states. Two states get the same fingerprint if their futures cannot
//! differ, regardless of when they were reached.
//!
//! Times are hashed as offsets from now, clamped to the longest timeout. Action and request IDs are
//! hashed by rank, because each is only compared with others of its kind. A pod's revision is only
//! compared with other revisions of that pod and with revisions of lists, so it is hashed by its
//! rank in each of those two sets. The position of a watch is only compared with later revisions.

use evenkeel::core::Time;
use serde::{
    Serialize, Serializer,
    ser::{
        self, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
        SerializeTupleStruct, SerializeTupleVariant,
    },
};
use std::{
    cell::RefCell,
    fmt::{self, Write},
};
use xxhash_rust::xxh3::xxh3_128;

/// Returns the fingerprint of `value` at `now`. Time offsets are clamped to `cap` milliseconds.
/// `owner` maps a revision to the pod that changed at it.
pub fn fingerprint(
    value: &impl Serialize,
    now: Time,
    cap: u64,
    owner: &dyn Fn(u64) -> u64,
) -> u128 {
    thread_local! {
        // Reuse the buffer, because millions of fingerprints of similar length are computed in a
        // row.
        static BUFFER: RefCell<Buffer> = RefCell::default();
    }
    BUFFER.with_borrow_mut(|buffer| {
        buffer.clear();
        let mut serializer = Canonicalizer {
            now,
            cap,
            kind: Kind::Plain,
            role: RevisionRole::Pod,
            owner,
            buffer,
        };
        if let Err(SerializeError(reason)) = value.serialize(&mut serializer) {
            unreachable!("fingerprint serialization cannot fail: {reason}")
        }
        buffer.fill_placeholders();
        xxh3_128(&buffer.bytes)
    })
}

/// The serialized form of a value. Numbers that are hashed by rank get placeholders, which are
/// filled in once all of them are known.
#[derive(Default)]
struct Buffer {
    bytes: Vec<u8>,
    placeholders: Vec<Placeholder>,
    numbers: Numbers,
}

/// An eight-byte placeholder for the rank of a number.
struct Placeholder {
    at: usize,
    number: Number,
}

/// A number that is hashed by its rank.
#[derive(Clone, Copy)]
enum Number {
    Action(u64),
    Request(u64),
    /// A revision of a pod.
    Revision {
        owner: u64,
        number: u64,
    },
    /// A revision that does not belong to a pod.
    Bound(u64),
}

impl Buffer {
    fn clear(&mut self) {
        self.bytes.clear();
        self.placeholders.clear();
        self.numbers.clear();
    }

    fn write_u64(&mut self, number: u64) {
        // Most numbers are small, so write only the significant bytes. The length prefix keeps the
        // encoding unambiguous.
        let bytes = number.to_le_bytes();
        let length = bytes.len() - (number.leading_zeros() / 8) as usize;
        self.bytes.push(length as u8);
        self.bytes.extend_from_slice(&bytes[..length]);
    }

    fn write_placeholder(&mut self, number: Number) {
        let at = self.bytes.len();
        self.placeholders.push(Placeholder { at, number });
        self.bytes.extend_from_slice(&[0; 8]);
    }

    /// Replaces each placeholder with the rank of its number.
    fn fill_placeholders(&mut self) {
        self.numbers.sort();
        for Placeholder { at, number } in &self.placeholders {
            let rank = match *number {
                Number::Action(number) => rank(&self.numbers.actions, number),
                Number::Request(number) => rank(&self.numbers.requests, number),
                Number::Bound(number) => rank(&self.numbers.bounds, number),
                Number::Revision { owner, number } => self.numbers.revision(owner, number),
            };
            self.bytes[*at..*at + 8].copy_from_slice(&rank.to_le_bytes());
        }
    }
}

/// The numbers in a state for which only the relative order matters.
#[derive(Default)]
struct Numbers {
    actions: Vec<u64>,
    requests: Vec<u64>,
    /// Revisions of lists.
    listed: Vec<u64>,
    /// The subset of `listed` whose lists have not been applied yet.
    pending: Vec<u64>,
    /// All revisions that do not belong to a pod: those of lists, and watch positions.
    bounds: Vec<u64>,
    /// Pod revisions, as pairs of pod and revision.
    revisions: Vec<(u64, u64)>,
}

impl Numbers {
    fn number_lists(&mut self) -> [&mut Vec<u64>; 5] {
        [
            &mut self.actions,
            &mut self.requests,
            &mut self.listed,
            &mut self.pending,
            &mut self.bounds,
        ]
    }

    fn clear(&mut self) {
        for numbers in self.number_lists() {
            numbers.clear();
        }
        self.revisions.clear();
    }

    fn sort(&mut self) {
        for numbers in self.number_lists() {
            numbers.sort_unstable();
            numbers.dedup();
        }
        self.revisions.sort_unstable();
        self.revisions.dedup();
    }

    /// Returns the canonical value of a revision of the pod `owner`.
    fn revision(&self, owner: u64, number: u64) -> u64 {
        let first = self.revisions.partition_point(|(pod, _)| *pod < owner);
        let own = self
            .revisions
            .partition_point(|other| *other < (owner, number));
        // A list includes all changes up to its revision. Exact equality with that revision matters
        // only until the list is applied.
        let is_pending = self.pending.binary_search(&number).is_ok();
        (own - first) as u64 | rank(&self.listed, number) << 24 | u64::from(is_pending) << 48
    }
}

fn rank(numbers: &[u64], number: u64) -> u64 {
    numbers.partition_point(|other| *other < number) as u64
}

/// The meaning of the number being serialized.
#[derive(Clone, Copy)]
enum Kind {
    Plain,
    Time,
    Revision,
    Action,
    Request,
}

/// A serializer that writes the canonical form of a value.
struct Canonicalizer<'a> {
    now: Time,
    cap: u64,
    kind: Kind,
    /// The role of revisions in the field being serialized.
    role: RevisionRole,
    owner: &'a dyn Fn(u64) -> u64,
    buffer: &'a mut Buffer,
}

/// Maps the name of a core newtype to the kind of number that it wraps.
fn kind(name: &str) -> Kind {
    match name {
        "Time" | "Moment" => Kind::Time,
        "Revision" => Kind::Revision,
        "ActionId" => Kind::Action,
        "RequestId" => Kind::Request,
        _ => Kind::Plain,
    }
}

/// The role of a revision.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RevisionRole {
    /// The version of a pod.
    Pod,
    /// The revision of a list that has been applied.
    Listing,
    /// The revision of a list that is in flight, or of the next list.
    PendingList,
    /// A progress marker, such as the position of a watch.
    Progress,
}

/// Names of the structs that have fields known to [`revision_role`].
const STRUCTS_WITH_REVISIONS: [&str; 8] = [
    "View",
    "Rollback",
    "ControllerModel",
    "Listing",
    "Ahead",
    "ListWatch",
    "Wire",
    "Cluster",
];

/// Returns the role of revisions in the given struct field, or `None` to inherit the enclosing
/// role.
fn revision_role(struct_name: &str, field: &str) -> Option<RevisionRole> {
    match (struct_name, field) {
        ("View", "complete_to") | ("Rollback", "revision") | ("ControllerModel", "listed") => {
            Some(RevisionRole::Listing)
        }
        ("Listing" | "Ahead", "revision") => Some(RevisionRole::PendingList),
        ("View" | "ControllerModel", "newest" | "floor")
        | ("ListWatch", "from")
        | ("Wire", "shown")
        | ("Cluster", "newest") => Some(RevisionRole::Progress),
        ("Listing", "pods") => Some(RevisionRole::Pod),
        _ => None,
    }
}

impl Canonicalizer<'_> {
    fn write_number(&mut self, write_number: u64) {
        let numbers = &mut self.buffer.numbers;
        let ranked = match self.kind {
            Kind::Plain => return self.buffer.write_u64(write_number),
            Kind::Time if write_number == u64::MAX => return self.write_raw(i64::MAX),
            Kind::Time => {
                return self.write_raw(distance(i128::from(write_number), self.now, self.cap));
            }
            Kind::Action => {
                numbers.actions.push(write_number);
                Number::Action(write_number)
            }
            Kind::Request => {
                numbers.requests.push(write_number);
                Number::Request(write_number)
            }
            Kind::Revision if self.role == RevisionRole::Pod => {
                let owner = (self.owner)(write_number);
                numbers.revisions.push((owner, write_number));
                Number::Revision {
                    owner,
                    number: write_number,
                }
            }
            Kind::Revision => {
                numbers.bounds.push(write_number);
                if self.role != RevisionRole::Progress {
                    numbers.listed.push(write_number);
                }
                if self.role == RevisionRole::PendingList {
                    numbers.pending.push(write_number);
                }
                Number::Bound(write_number)
            }
        };
        self.buffer.write_placeholder(ranked);
    }

    fn write_signed(&mut self, number: i64) {
        self.write_raw(match (self.kind, number) {
            (Kind::Time, i64::MIN | i64::MAX) => number,
            (Kind::Time, _) => distance(i128::from(number), self.now, self.cap),
            _ => number,
        });
    }

    fn write_raw(&mut self, number: i64) {
        self.buffer.write_u64(number.cast_unsigned());
    }

    fn write_bytes(&mut self, write_bytes: &[u8]) {
        self.buffer.write_u64(write_bytes.len() as u64);
        self.buffer.bytes.extend_from_slice(write_bytes);
    }

    fn tag(&mut self, tag: u32) {
        self.buffer.write_u64(tag.into());
    }
}

fn distance(number: i128, now: Time, cap: u64) -> i64 {
    let cap = i128::from(cap);
    let distance = (number - i128::from(now.0)).clamp(-cap, cap);
    i64::try_from(distance).unwrap_or(i64::MAX)
}

/// Adapter that appends formatted text to a byte buffer.
struct ByteWriter<'a>(&'a mut Vec<u8>);

impl Write for ByteWriter<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.extend_from_slice(text.as_bytes());
        Ok(())
    }
}

/// The serializer's error type. It is not expected to occur.
#[derive(Debug)]
struct SerializeError(String);

impl fmt::Display for SerializeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for SerializeError {}

impl ser::Error for SerializeError {
    fn custom<T: fmt::Display>(reason: T) -> Self {
        Self(reason.to_string())
    }
}

type SerializeResult = Result<(), SerializeError>;

impl<'a, 'b> Serializer for &'a mut Canonicalizer<'b> {
    type Ok = ();
    type Error = SerializeError;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Fields<'a, 'b>;
    type SerializeStructVariant = Self;

    fn serialize_bool(self, value: bool) -> SerializeResult {
        self.tag(u32::from(value));
        Ok(())
    }

    fn serialize_i8(self, value: i8) -> SerializeResult {
        self.serialize_i64(value.into())
    }

    fn serialize_i16(self, value: i16) -> SerializeResult {
        self.serialize_i64(value.into())
    }

    fn serialize_i32(self, value: i32) -> SerializeResult {
        self.serialize_i64(value.into())
    }

    fn serialize_i64(self, value: i64) -> SerializeResult {
        self.write_signed(value);
        Ok(())
    }

    fn serialize_u8(self, value: u8) -> SerializeResult {
        self.serialize_u64(value.into())
    }

    fn serialize_u16(self, value: u16) -> SerializeResult {
        self.serialize_u64(value.into())
    }

    fn serialize_u32(self, value: u32) -> SerializeResult {
        self.serialize_u64(value.into())
    }

    fn serialize_u64(self, value: u64) -> SerializeResult {
        self.write_number(value);
        Ok(())
    }

    fn serialize_f32(self, value: f32) -> SerializeResult {
        self.serialize_f64(value.into())
    }

    fn serialize_f64(self, value: f64) -> SerializeResult {
        self.write_bytes(&value.to_bits().to_le_bytes());
        Ok(())
    }

    fn serialize_char(self, value: char) -> SerializeResult {
        self.tag(value.into());
        Ok(())
    }

    fn serialize_str(self, value: &str) -> SerializeResult {
        self.write_bytes(value.as_bytes());
        Ok(())
    }

    fn collect_str<T: fmt::Display + ?Sized>(self, value: &T) -> SerializeResult {
        // The length is known only afterwards, so it follows the text. The value's type keeps the
        // encoding unambiguous.
        let before = self.buffer.bytes.len();
        write!(ByteWriter(&mut self.buffer.bytes), "{value}").map_err(ser::Error::custom)?;
        let length = self.buffer.bytes.len() - before;
        self.buffer.write_u64(length as u64);
        Ok(())
    }

    fn serialize_bytes(self, value: &[u8]) -> SerializeResult {
        self.write_bytes(value);
        Ok(())
    }

    fn serialize_none(self) -> SerializeResult {
        self.tag(0);
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> SerializeResult {
        self.tag(1);
        value.serialize(self)
    }

    fn serialize_unit(self) -> SerializeResult {
        Ok(())
    }

    fn serialize_unit_struct(self, _name: &'static str) -> SerializeResult {
        Ok(())
    }

    fn serialize_unit_variant(
        self,
        _name: &'static str,
        index: u32,
        _variant: &'static str,
    ) -> SerializeResult {
        self.tag(index);
        Ok(())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        value: &T,
    ) -> SerializeResult {
        let before = std::mem::replace(&mut self.kind, kind(name));
        value.serialize(&mut *self)?;
        self.kind = before;
        Ok(())
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _name: &'static str,
        index: u32,
        _variant: &'static str,
        value: &T,
    ) -> SerializeResult {
        self.tag(index);
        value.serialize(self)
    }

    fn serialize_seq(self, length: Option<usize>) -> Result<Self, SerializeError> {
        self.tag(u32::try_from(length.unwrap_or(0)).unwrap_or(u32::MAX));
        Ok(self)
    }

    fn serialize_tuple(self, _length: usize) -> Result<Self, SerializeError> {
        Ok(self)
    }

    fn serialize_tuple_struct(
        self,
        _name: &'static str,
        _length: usize,
    ) -> Result<Self, SerializeError> {
        Ok(self)
    }

    fn serialize_tuple_variant(
        self,
        _name: &'static str,
        index: u32,
        _variant: &'static str,
        _length: usize,
    ) -> Result<Self, SerializeError> {
        self.tag(index);
        Ok(self)
    }

    fn serialize_map(self, length: Option<usize>) -> Result<Self, SerializeError> {
        self.serialize_seq(length)
    }

    fn serialize_struct(
        self,
        name: &'static str,
        _length: usize,
    ) -> Result<Fields<'a, 'b>, SerializeError> {
        Ok(Fields {
            struct_name: STRUCTS_WITH_REVISIONS.contains(&name).then_some(name),
            serializer: self,
        })
    }

    fn serialize_struct_variant(
        self,
        _name: &'static str,
        index: u32,
        _variant: &'static str,
        _length: usize,
    ) -> Result<Self, SerializeError> {
        self.tag(index);
        Ok(self)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// Implements the compound serializer traits by writing each element in turn.
macro_rules! parts {
    ($($of:ident $add:ident),*) => {$(
        impl $of for &mut Canonicalizer<'_> {
            type Ok = ();
            type Error = SerializeError;

            fn $add<T: Serialize + ?Sized>(&mut self, value: &T) -> SerializeResult {
                value.serialize(&mut **self)
            }

            fn end(self) -> SerializeResult {
                Ok(())
            }
        }
    )*};
}

parts!(
    SerializeSeq serialize_element,
    SerializeTuple serialize_element,
    SerializeTupleStruct serialize_field,
    SerializeTupleVariant serialize_field
);

impl SerializeMap for &mut Canonicalizer<'_> {
    type Ok = ();
    type Error = SerializeError;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> SerializeResult {
        key.serialize(&mut **self)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> SerializeResult {
        value.serialize(&mut **self)
    }

    fn end(self) -> SerializeResult {
        Ok(())
    }
}

/// Serializes the fields of a struct. `struct_name` is set if the struct has revisions that do not
/// belong to a pod.
struct Fields<'a, 'b> {
    struct_name: Option<&'static str>,
    serializer: &'a mut Canonicalizer<'b>,
}

impl SerializeStruct for Fields<'_, '_> {
    type Ok = ();
    type Error = SerializeError;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        key: &'static str,
        value: &T,
    ) -> SerializeResult {
        // The config is the same in all states, and the explored cluster has no quota.
        if matches!(key, "config" | "quota_updated_at" | "peak") {
            return Ok(());
        }
        let Some(struct_name) = self.struct_name else {
            return value.serialize(&mut *self.serializer);
        };
        let before = self.serializer.role;
        self.serializer.role = revision_role(struct_name, key).unwrap_or(before);
        value.serialize(&mut *self.serializer)?;
        self.serializer.role = before;
        Ok(())
    }

    fn end(self) -> SerializeResult {
        Ok(())
    }
}

impl SerializeStructVariant for &mut Canonicalizer<'_> {
    type Ok = ();
    type Error = SerializeError;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        _key: &'static str,
        value: &T,
    ) -> SerializeResult {
        value.serialize(&mut **self)
    }

    fn end(self) -> SerializeResult {
        Ok(())
    }
}
