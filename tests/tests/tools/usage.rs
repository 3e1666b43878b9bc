//! Tests the measurement of process resource usage.

use evenkeel_tests::usage::Usage;
use std::hint::black_box;

#[test]
fn usage_of_own_process_is_measured() {
    let pid = std::process::id();
    let initial = Usage::of(pid).expect("this process exists");
    assert!(initial.peak > 100_000);
    let block = black_box(vec![1u8; 64 << 20]);
    let filled = Usage::of(pid).expect("this process exists");
    let min_bytes = 48 << 20;
    assert!(
        filled.peak > min_bytes && filled.resident > min_bytes,
        "{filled:?} with 64 MiB filled"
    );
    let file = std::fs::File::open("/proc/self/stat").expect("this process exists");
    assert!(
        Usage::of(pid).expect("this process exists").files > 3,
        "{file:?} must be counted"
    );
    // This loop only ends if CPU time is counted.
    while Usage::of(pid).expect("this process exists").cpu < filled.cpu + 0.05 {
        black_box(
            block[..1 << 20]
                .iter()
                .map(|byte| u64::from(*byte))
                .sum::<u64>(),
        );
    }
    assert_eq!(Usage::of(u32::MAX), None);
}
