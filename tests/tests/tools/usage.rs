//! Tests the measurement of process resource usage.

use evenkeel_tests::usage::Usage;
use std::hint::black_box;

#[test]
fn usage_of_own_process_is_measured() {
    let pid = std::process::id();
    let initial = Usage::of(pid).expect("we run");
    assert!(initial.peak > 100_000);
    let block = black_box(vec![1u8; 64 << 20]);
    let filled = Usage::of(pid).expect("we run");
    let min_bytes = 48 << 20;
    assert!(
        filled.peak > min_bytes && filled.resident > min_bytes,
        "{filled:?} with 64 MiB filled"
    );
    let file = std::fs::File::open("/proc/self/stat").expect("we run");
    assert!(Usage::of(pid).expect("we run").files > 3, "{file:?} is one");
    // This loop only ends if CPU time is counted.
    while Usage::of(pid).expect("we run").cpu < filled.cpu + 0.05 {
        black_box(
            block[..1 << 20]
                .iter()
                .map(|byte| u64::from(*byte))
                .sum::<u64>(),
        );
    }
    assert_eq!(Usage::of(u32::MAX), None);
}
