//! Derives a fleet's name from the name of an object.

/// Maximum length of a fleet name.
const MAX_NAME_LEN: usize = 40;

/// Derives a fleet name from any text. Two texts only get the same name if their letters and digits
/// are the same.
pub fn fleet_name(text: &str) -> String {
    let name = slug(text);
    let loses_characters = text.chars().any(|c| !c.is_ascii() && c.is_alphanumeric());
    match loses_characters || name.len() > MAX_NAME_LEN {
        true => with_hash(&name, text),
        false => name,
    }
}

/// Converts text to lowercase ASCII words joined by hyphens, as Kubernetes names require.
fn slug(text: &str) -> String {
    let letters = text.to_lowercase();
    let words = letters.split(|c: char| !c.is_ascii_alphanumeric());
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    words.join("-")
}

/// Appends a hash of `text` to the name, truncating the name to fit.
fn with_hash(name: &str, text: &str) -> String {
    // FNV-1a, which is stable across releases.
    let hash = text.bytes().fold(0x811c_9dc5_u32, |hash, byte| {
        (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
    });
    let suffix = format!("{hash:08x}");
    let name = &name[..name.len().min(MAX_NAME_LEN - 1 - suffix.len())];
    match name.trim_end_matches('-') {
        "" => format!("spark-{suffix}"),
        name => format!("{name}-{suffix}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_valid_and_stay_distinct() {
        assert_eq!(fleet_name("Nightly.ETL (prod)"), "nightly-etl-prod");
        let long = "a".repeat(MAX_NAME_LEN);
        assert_eq!(fleet_name(&long), long);
        let [first, second] = ["1", "2"].map(|suffix| fleet_name(&format!("{long}{suffix}")));
        assert_eq!(first.len(), MAX_NAME_LEN);
        assert_ne!(first, second);
        assert_ne!(fleet_name("aé"), fleet_name("aè"));
    }
}
