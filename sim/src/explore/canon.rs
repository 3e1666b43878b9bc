//! What a state is, but for when it was reached: a fingerprint that is the same where nothing that follows can differ.
//!
//! Moments count as distances to now, and beyond the longest deadline all distances are the same. The numbers of actions
//! and requests count by their rank: each is only ever compared with others of its kind. A revision is of the pod that
//! changed then, and is only ever compared with others of that pod, and with those of listings: it counts by its rank
//! among the former, and between the latter. How far watches have come is only ever compared with what comes later.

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

/// The fingerprint of that value at `now`; distances of more than `cap` milliseconds are all the same. `owner` says which
/// pod changed at a revision.
pub fn fingerprint(
    value: &impl Serialize,
    now: Time,
    cap: u64,
    owner: &dyn Fn(u64) -> u64,
) -> u128 {
    thread_local! {
        // Millions are taken in a row, of about the same length.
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
            unreachable!("everything has a fingerprint: {reason}")
        }
        buffer.fill_placeholders();
        xxh3_128(&buffer.bytes)
    })
}

/// A value, written down: first with gaps for the numbers of which only their order matters, which is known at its end.
#[derive(Default)]
struct Buffer {
    bytes: Vec<u8>,
    placeholders: Vec<Placeholder>,
    numbers: Numbers,
}

/// Eight bytes that are still to be written.
struct Placeholder {
    at: usize,
    number: Number,
}

/// A number that counts by its rank.
#[derive(Clone, Copy)]
enum Number {
    Action(u64),
    Request(u64),
    /// A revision of a pod.
    Revision {
        owner: u64,
        number: u64,
    },
    /// A revision of none.
    Bound(u64),
}

impl Buffer {
    fn clear(&mut self) {
        self.bytes.clear();
        self.placeholders.clear();
        self.numbers.clear();
    }

    fn write_u64(&mut self, number: u64) {
        // Most are small, and a number's length tells it from others.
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

    /// Fills the gaps.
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

/// The numbers of a state that only their order matters of.
#[derive(Default)]
struct Numbers {
    actions: Vec<u64>,
    requests: Vec<u64>,
    /// Revisions of listings.
    listed: Vec<u64>,
    /// Of those, the ones to come.
    pending: Vec<u64>,
    /// Those, and others that are of no pod: up to where things were shown.
    bounds: Vec<u64>,
    /// Other revisions: each with the pod that changed.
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

    /// What counts of a revision of that pod's.
    fn revision(&self, owner: u64, number: u64) -> u64 {
        let first = self.revisions.partition_point(|(pod, _)| *pod < owner);
        let own = self
            .revisions
            .partition_point(|other| *other < (owner, number));
        // A listing shows all up to its revision. That it is that very one counts only until it is applied.
        let is_pending = self.pending.binary_search(&number).is_ok();
        (own - first) as u64 | rank(&self.listed, number) << 24 | u64::from(is_pending) << 48
    }
}

fn rank(numbers: &[u64], number: u64) -> u64 {
    numbers.partition_point(|other| *other < number) as u64
}

/// What a number is.
#[derive(Clone, Copy)]
enum Kind {
    Plain,
    Time,
    Revision,
    Action,
    Request,
}

/// Goes through a value and writes it down.
struct Canonicalizer<'a> {
    now: Time,
    cap: u64,
    kind: Kind,
    /// What revisions are here.
    role: RevisionRole,
    owner: &'a dyn Fn(u64) -> u64,
    buffer: &'a mut Buffer,
}

/// Kinds by the names of the core's types.
fn kind(name: &str) -> Kind {
    match name {
        "Time" | "Moment" => Kind::Time,
        "Revision" => Kind::Revision,
        "ActionId" => Kind::Action,
        "RequestId" => Kind::Request,
        _ => Kind::Plain,
    }
}

/// What a revision is of.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RevisionRole {
    /// Of a pod, as it was then.
    Pod,
    /// Of a listing that was applied.
    Listing,
    /// Of a listing on its way, or the next.
    PendingList,
    /// Of neither: how far something has come.
    Progress,
}

/// Structs with fields that [`place`] knows.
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

/// What revisions in that field are of, where they are not of a pod.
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

/// What is written goes there as it is.
struct ByteWriter<'a>(&'a mut Vec<u8>);

impl Write for ByteWriter<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.extend_from_slice(text.as_bytes());
        Ok(())
    }
}

/// No value fails.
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
        // Its length comes after it: what it is of tells it from others.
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

/// All that is made of several values is written value by value.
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

/// The fields of a struct; of which, where it has revisions that are not of a pod.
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
        // The knobs are the same in all states.
        if key == "config" {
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
