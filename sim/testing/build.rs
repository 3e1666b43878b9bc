//! Builds `preload/lib.rs` as a shared library, on the targets where runs have seeded processes.

use std::{env, path::Path, process::Command};

fn main() {
    println!("cargo::rerun-if-changed=preload");
    println!("cargo::rustc-check-cfg=cfg(seeded)");
    println!("cargo::rustc-check-cfg=cfg(programs)");
    let variable = |name: &str| env::var(name).unwrap_or_default();
    if variable("CARGO_FEATURE_PROGRAMS") == "1" && variable("TARGET") == "x86_64-unknown-linux-gnu"
    {
        println!("cargo::rustc-cfg=programs");
    }
    let is_supported = variable("CARGO_CFG_TARGET_OS") == "linux"
        && variable("CARGO_CFG_TARGET_ENV") == "gnu"
        && matches!(&*variable("CARGO_CFG_TARGET_ARCH"), "x86_64" | "aarch64")
        && !variable("CARGO_CFG_TARGET_FEATURE").contains("crt-static");
    if !is_supported {
        return;
    }
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.args(["preload/lib.rs", "--edition=2024", "--crate-type=cdylib"]);
    rustc.args(["--cfg=seeded", "-O", "-Cpanic=abort", "-Cstrip=symbols"]);
    rustc.args(["--target", &variable("TARGET")]);
    rustc.args(env::var("RUSTC_LINKER").map(|it| format!("-Clinker={it}")));
    rustc.arg("-o");
    rustc.arg(Path::new(&variable("OUT_DIR")).join("preload.so"));
    let status = rustc.status().expect("Cargo names a compiler");
    assert!(status.success(), "preload/lib.rs does not compile");
    println!("cargo::rustc-cfg=seeded");
}
