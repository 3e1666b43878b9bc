//! Kubernetes quantities: `500m`, `1Gi`, `0.5`, `1e3`.

use std::{fmt, str::FromStr};

/// An amount of a resource, stored in billionths of its unit, the same precision as in Kubernetes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Quantity {
    nano: i128,
}

/// The error returned when a string is not a valid quantity.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a valid quantity; expected a number with an optional unit, such as 500m, 2 or \
     1Gi"
)]
pub struct ParseQuantityError(String);

const NANO: i128 = 1_000_000_000;
/// Decimal suffixes, starting at a billionth. Each is 1000 times the previous one.
const DECIMAL: [&str; 10] = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
/// Binary suffixes, starting at 1024. Each is 1024 times the previous one.
const BINARY: [&str; 6] = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

impl Quantity {
    /// Creates a quantity from a number of whole units.
    #[must_use]
    pub const fn units(units: u64) -> Self {
        Self {
            nano: units as i128 * NANO,
        }
    }

    /// Returns the amount in thousandths, rounded up, such as millicores of `cpu`.
    #[must_use]
    pub fn milli(self) -> i128 {
        self.in_units_of(NANO / 1000)
    }

    /// Returns the amount in whole units, rounded up, such as bytes of `memory`.
    #[must_use]
    pub fn whole(self) -> i128 {
        self.in_units_of(NANO)
    }

    /// Returns the amount in bytes, rounded up, or `None` if it is negative or exceeds `u64`.
    #[must_use]
    pub fn bytes(self) -> Option<u64> {
        u64::try_from(self.whole()).ok()
    }

    /// Returns `true` if the amount is negative, which is invalid for any resource.
    #[must_use]
    pub fn is_negative(self) -> bool {
        self.nano < 0
    }

    fn in_units_of(self, unit: i128) -> i128 {
        let (whole, rest) = (self.nano.div_euclid(unit), self.nano.rem_euclid(unit));
        whole + i128::from(rest > 0)
    }
}

/// Returns the quantity in the canonical form of Kubernetes: `1024Mi` becomes `1Gi`, and `0.5`
/// becomes `500m`.
///
/// # Errors
/// `text` is not a valid quantity.
pub fn canonical(text: &str) -> Result<String, ParseQuantityError> {
    let Quantity { nano } = text.parse()?;
    if text.ends_with('i') && nano.abs() >= 1024 * NANO && nano % NANO == 0 {
        let sign = if nano < 0 { "-" } else { "" };
        let bytes = u64::try_from(nano.abs() / NANO);
        return Ok(bytes.map_or_else(
            |_| text.to_owned(),
            |bytes| format!("{sign}{}", binary(bytes)),
        ));
    }
    let sizes = (0..).map(|power| 1000_i128.pow(power));
    let units = DECIMAL.iter().zip(sizes);
    let whole = units.filter(|(_, size)| nano != 0 && nano % size == 0);
    Ok(whole.last().map_or_else(
        || "0".to_owned(),
        |(unit, size)| format!("{}{unit}", nano / size),
    ))
}

/// Formats a number of bytes as Kubernetes does, in the largest binary unit that divides it evenly.
#[must_use]
pub fn binary(bytes: u64) -> String {
    match bytes.trailing_zeros() as usize / 10 {
        times @ 1.. if bytes > 0 => format!("{}{}", bytes >> (10 * times), BINARY[times - 1]),
        _ => bytes.to_string(),
    }
}

impl FromStr for Quantity {
    type Err = ParseQuantityError;

    fn from_str(text: &str) -> Result<Self, ParseQuantityError> {
        parse(text).ok_or_else(|| ParseQuantityError(text.to_owned()))
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.nano % NANO {
            0 => write!(f, "{}", self.nano / NANO),
            _ => write!(f, "{}m", self.milli()),
        }
    }
}

fn parse(text: &str) -> Option<Quantity> {
    let (negative, rest) = match text.as_bytes().first()? {
        b'-' => (true, &text[1..]),
        b'+' => (false, &text[1..]),
        _ => (false, text),
    };
    let end = rest
        .find(|c: char| !c.is_ascii_digit() && c != '.')
        .unwrap_or(rest.len());
    let (number, unit) = rest.split_at(end);
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if whole.is_empty() && fraction.is_empty() || fraction.contains('.') {
        return None;
    }
    let digits = format!("{whole}{fraction}");
    let mantissa = digits.parse::<i128>().ok()?;
    let (multiplier, exponent) = scale(unit)?;
    let power = exponent - i32::try_from(fraction.len()).ok()? + 9;
    let scaled = mantissa.checked_mul(multiplier)?;
    let nano = if mantissa == 0 {
        0
    } else if power >= 0 {
        scaled.checked_mul(10i128.checked_pow(power.unsigned_abs())?)?
    } else {
        // Round anything finer than a billionth up, as Kubernetes does.
        10i128
            .checked_pow(power.unsigned_abs())
            .map_or(1, |divisor| {
                scaled / divisor + i128::from(scaled % divisor > 0)
            })
    };
    Some(Quantity {
        nano: if negative { -nano } else { nano },
    })
}

/// Parses a suffix into a multiplier and a power of ten.
fn scale(unit: &str) -> Option<(i128, i32)> {
    let index_in = |units: &[&str]| {
        let mut indexed = units.iter().zip(0..);
        indexed.find_map(|(suffix, index)| (*suffix == unit).then_some(index))
    };
    if let Some(index) = index_in(&DECIMAL) {
        return Some((1, 3 * index - 9));
    }
    if let Some(index) = index_in(&BINARY) {
        return Some((1024 << (10 * index), 0));
    }
    let exponent = unit.strip_prefix(['e', 'E'])?.parse().ok()?;
    // Larger exponents could not be represented anyway.
    (-64..=64).contains(&exponent).then_some((1, exponent))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_are_read_as_kubernetes_reads_them() {
        for (text, milli) in [
            ("0", 0),
            ("500m", 500),
            ("0.5", 500),
            (".5", 500),
            ("2.", 2000),
            ("+1", 1000),
            ("-1", -1000),
            ("1e3", 1_000_000),
            ("1E-1", 100),
            ("1k", 1_000_000),
            ("1Ki", 1_024_000),
            ("1.5Ki", 1_536_000),
            ("1n", 1),
            ("0.0000000000001", 1),
        ] {
            assert_eq!(
                text.parse::<Quantity>().map(Quantity::milli),
                Ok(milli),
                "{text}"
            );
        }
        assert_eq!("16Ei".parse::<Quantity>().map(Quantity::whole), Ok(1 << 64));
    }

    #[test]
    fn invalid_quantities_are_rejected() {
        for text in [
            "", "-", ".", "1.2.3", "1 Gi", "1gi", "Gi", "1e", "1e99", "0x10", "500 m", "much",
        ] {
            assert!(text.parse::<Quantity>().is_err(), "{text}");
        }
    }

    #[test]
    fn bytes_are_written_in_the_largest_unit_that_fits() {
        for (bytes, text) in [
            (0, "0"),
            (1000, "1000"),
            (1024, "1Ki"),
            (1536 << 20, "1536Mi"),
            (10 << 30, "10Gi"),
            (1 << 63, "8Ei"),
            ((1 << 30) + 1, "1073741825"),
        ] {
            assert_eq!(binary(bytes), text);
            assert_eq!(
                text.parse::<Quantity>().ok().and_then(Quantity::bytes),
                Some(bytes)
            );
        }
    }

    #[test]
    fn equal_amounts_have_one_canonical_form() {
        for (text, expected) in [
            ("1024Mi", "1Gi"),
            ("0Mi", "0"),
            ("-1Mi", "-1Mi"),
            ("1Ki", "1Ki"),
            ("0.5", "500m"),
            ("1000m", "1"),
            ("1500M", "1500M"),
            ("2000000", "2M"),
            ("0.5Ki", "512"),
        ] {
            assert_eq!(canonical(text).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn quantities_are_ordered_across_units() {
        let read = |text: &str| text.parse::<Quantity>().expect("a quantity");
        assert!(read("1G") < read("1Gi"));
        assert_eq!(read("1000m"), read("1"));
    }
}
