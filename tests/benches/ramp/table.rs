//! Formats the results of the scale-ups.

use crate::ramps::{Contender, Ramp};
use std::fmt::Write;

const MIB: f64 = (1u64 << 20) as f64;

/// Formats the result of one scale-up.
pub fn line(ramp: &Ramp) -> String {
    let calls: Vec<_> = ramp
        .calls
        .iter()
        .map(|(call, n)| format!("{n} {call}"))
        .collect();
    format!(
        "{:11} {:6.0} creates/s {:7.2} s of CPU {:7.1} MiB at most {:6.3} writes per pod: {}",
        ramp.contender.name(),
        ramp.rate,
        ramp.usage.cpu,
        mib(ramp.usage.peak),
        ramp.writes_per_pod(),
        calls.join(", ")
    )
}

/// Formats the medians of all scale-ups to `executors`, and compares Evenkeel with the others.
pub fn medians(executors: usize, ramps: &[Ramp]) -> String {
    let median_of = |contender: Contender, number: fn(&Ramp) -> f64| {
        let ramps = ramps.iter();
        let numbers = ramps
            .filter(|ramp| ramp.contender == contender && ramp.executors == executors)
            .map(number);
        median(numbers.collect())
    };
    let rate = |ramp: &Ramp| ramp.rate;
    let cpu = |ramp: &Ramp| ramp.usage.cpu;
    let server_cpu = |ramp: &Ramp| ramp.server_cpu;
    let peak = |ramp: &Ramp| mib(ramp.usage.peak);
    let mut text =
        format!("{executors} executors, medians   creates/s     CPU s  peak MiB  server CPU s\n");
    for contender in Contender::ALL {
        if let (Some(rate), Some(cpu), Some(peak), Some(server)) = (
            median_of(contender, rate),
            median_of(contender, cpu),
            median_of(contender, peak),
            median_of(contender, server_cpu),
        ) {
            let name = contender.name();
            let _ = writeln!(
                text,
                "{name:28} {rate:9.0} {cpu:9.2} {peak:9.1} {server:13.2}"
            );
        }
    }
    let evenkeel = |number| median_of(Contender::Evenkeel, number);
    for (other, number, what) in [
        (Contender::Baseline, rate as fn(&Ramp) -> f64, "creates/s"),
        (Contender::Baseline, cpu, "CPU"),
        (Contender::ClientGo, rate, "creates/s"),
        (Contender::BareLoop, rate, "creates/s"),
        (Contender::BareLoop, cpu, "CPU"),
        (Contender::ReplicaSet, rate, "creates/s"),
    ] {
        if let (Some(ours), Some(theirs)) = (evenkeel(number), median_of(other, number)) {
            let (name, ratio) = (other.name(), ours / theirs);
            let _ = writeln!(text, "evenkeel / {name}, {what}: {ratio:.2}");
        }
    }
    let empty = ramps.iter().find(|ramp| ramp.executors == 0);
    if let (Some(full), Some(empty)) = (evenkeel(peak), empty) {
        let over = (full - peak(empty)) * MIB / 1000.0 / to_float(executors);
        let _ = writeln!(
            text,
            "evenkeel's peak over that of an empty fleet: {over:.2} kB per executor"
        );
    }
    text
}

pub fn median(mut numbers: Vec<f64>) -> Option<f64> {
    numbers.sort_by(f64::total_cmp);
    numbers.get(numbers.len() / 2).copied()
}

fn mib(bytes: u64) -> f64 {
    to_float(usize::try_from(bytes).unwrap_or(usize::MAX)) / MIB
}

#[allow(clippy::cast_precision_loss, reason = "far below 2^52")]
fn to_float(number: usize) -> f64 {
    number as f64
}
