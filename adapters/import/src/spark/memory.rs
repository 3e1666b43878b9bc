//! Computes the memory of an executor pod the way Spark does.

use super::{
    conf::{Conf, ImportError},
    units::{self, MIB},
};

/// Amounts in MiB.
#[derive(Debug, PartialEq, Eq)]
pub struct Memory {
    /// The Java heap.
    pub heap: u64,
    /// The total that the pod requests.
    pub total: u64,
    /// A breakdown of the total, for the comment in the fleet file.
    pub breakdown: String,
}

/// Adds up the heap, the overhead, off-heap memory and Python memory.
pub fn compute(conf: &Conf) -> Result<Memory, ImportError> {
    let mib = |key: &str, unit: u64| {
        let read = |text: &str| Ok(units::size(text, unit)? / MIB);
        conf.read(key, read)
    };
    let heap = mib("spark.executor.memory", MIB)?.unwrap_or(1024);
    let kind = conf.get("spark.kubernetes.resource.type");
    let python = mib("spark.executor.pyspark.memory", MIB)?;
    // `spark-submit` knows the language from the application's file. Here it can only be inferred
    // from Python-specific settings.
    let files = || conf.get("spark.submit.pyFiles").unwrap_or_default();
    let has_python_settings = || python.is_some() || !files().is_empty();
    let kind = kind.or_else(|| has_python_settings().then(|| "python".to_owned()));
    let factor = conf.read("spark.executor.memoryOverheadFactor", units::factor)?;
    let default_factor = conf.read("spark.kubernetes.memoryOverheadFactor", units::factor)?;
    let jvm = !matches!(kind.as_deref(), Some("python" | "r"));
    let factor = factor
        .or(default_factor)
        .unwrap_or(if jvm { 0.1 } else { 0.4 });
    let min_overhead = mib("spark.executor.minMemoryOverhead", MIB)?.unwrap_or(384);
    let overhead = match mib("spark.executor.memoryOverhead", MIB)? {
        Some(overhead) => overhead,
        // Whole MiB, rounded down, as Spark's own conversion does.
        #[allow(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            clippy::cast_precision_loss,
            reason = "Spark computes this with floats, and `as` saturates"
        )]
        None => ((factor * heap as f64) as u64).max(min_overhead),
    };
    let mut breakdown = format!("spark.executor.memory {heap}Mi, overhead {overhead}Mi");
    let mut total = heap.saturating_add(overhead);
    let mut add = |label: &str, amount: u64| {
        total = total.saturating_add(amount);
        breakdown.push_str(&format!(", {label} {amount}Mi"));
    };
    let off_heap = conf.read("spark.memory.offHeap.enabled", units::boolean)? == Some(true);
    if off_heap && let Some(amount) = mib("spark.memory.offHeap.size", 1)? {
        add("off heap", amount);
    }
    if kind.as_deref() == Some("python")
        && let Some(amount) = python
    {
        add("Python", amount);
    }
    Ok(Memory {
        heap,
        total,
        breakdown,
    })
}

#[cfg(test)]
mod tests {
    use super::{super::properties, *};

    /// Test cases: settings and the expected terms of the total.
    const CASES: &str = r#"
 | 1024 + 384
spark.executor.memory 4g | 4096 + 409
spark.executor.memory 8g; spark.executor.memoryOverheadFactor 0.25 | 8192 + 2048
spark.executor.memory 8g; spark.kubernetes.memoryOverheadFactor 0.25 | 8192 + 2048
spark.executor.memory 8g; spark.kubernetes.memoryOverheadFactor 0.25; spark.executor.memoryOverheadFactor 0.5 | 8192 + 4096
spark.executor.memory 8g; spark.kubernetes.resource.type python | 8192 + 3276
spark.executor.memory 8g; spark.executor.memoryOverhead 100 | 8192 + 100
spark.executor.minMemoryOverhead 1g | 1024 + 1024
spark.executor.memory 2048; spark.executor.pyspark.memory 512m | 2048 + 819 + 512
spark.executor.memory 10g; spark.executor.pyspark.memory 2g; spark.kubernetes.memoryOverheadFactor 0.2 | 10240 + 2048 + 2048
spark.executor.memory 4g; spark.submit.pyFiles jobs.zip | 4096 + 1638
spark.executor.pyspark.memory 512m; spark.kubernetes.resource.type java | 1024 + 384
spark.memory.offHeap.enabled true; spark.memory.offHeap.size 1073741824 | 1024 + 384 + 1024
spark.memory.offHeap.size 1g | 1024 + 384
"#;

    #[test]
    fn memory_matches_spark() {
        for row in CASES.trim_matches('\n').lines() {
            let (text, total) = row.split_once(" | ").expect("two cells");
            let parts = total
                .split(" + ")
                .map(|part| part.parse::<u64>().expect("a number"));
            let (text, total) = (text.replace("; ", "\n"), parts.sum());
            let conf = Conf::new(properties::read(&text, "f"));
            assert_eq!(
                compute(&conf).map(|memory| memory.total),
                Ok(total),
                "{text}"
            );
        }
        let conf = Conf::new(properties::read("\nspark.executor.memory 4.5g", "f"));
        let Err(ImportError(line)) = compute(&conf) else {
            panic!("invalid size was accepted");
        };
        assert!(
            line.starts_with("f:2: spark.executor.memory: \"4.5g\" is not a valid size"),
            "{line}"
        );
    }
}
