//! Builds `preload/lib.rs` as a shared library, on the target that the kernel supports.

use std::{env, path::Path, process::Command};

fn main() {
    println!("cargo::rerun-if-changed=preload");
    println!("cargo::rustc-check-cfg=cfg(supported)");
    let variable = |name: &str| env::var(name).unwrap_or_default();
    if variable("TARGET") != "x86_64-unknown-linux-gnu" {
        return;
    }
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.args(["preload/lib.rs", "--edition=2024", "--crate-type=cdylib"]);
    rustc.args([
        "--cfg=supported",
        "-O",
        "-Cpanic=abort",
        "-Cstrip=debuginfo",
    ]);
    rustc.args(["--target", &variable("TARGET")]);
    rustc.args(env::var("RUSTC_LINKER").map(|it| format!("-Clinker={it}")));
    rustc.arg("-o");
    rustc.arg(Path::new(&variable("OUT_DIR")).join("preload.so"));
    let status = rustc.status().expect("Cargo names a compiler");
    assert!(status.success(), "preload/lib.rs does not compile");
    println!("cargo::rustc-cfg=supported");
}
