// SPDX-License-Identifier: Apache-2.0
//! Generates the declarations from the headers of this tree, and names the library to link.
use std::env;
use std::path::Path;
use std::process::Command;

fn library_dir(library: &str) -> Option<String> {
    env::var("BLIXARD_LIB_DIR").ok().or_else(|| {
        let package = format!("lib{library}");
        let found =
            Command::new("pkg-config").args(["--variable=libdir", &package]).output().ok()?;
        found.status.success().then(|| String::from_utf8_lossy(&found.stdout).trim().to_owned())
    })
}

fn main() {
    let out = Path::new(&env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join("api.rs");
    let status = Command::new("python3").arg("generate.py").arg(out).status();
    assert!(status.expect("blixard-sys needs python3").success(), "generate.py failed");

    let has = |feature| env::var_os(format!("CARGO_FEATURE_{feature}")).is_some();
    let library = match (has("SIM"), has("MEMBER")) {
        (true, _) => "blixard-sim",
        (false, true) => "blixard",
        (false, false) => "blixard-client",
    };
    if let Some(dir) = library_dir(library) {
        println!("cargo:rustc-link-search=native={dir}");
    }
    println!("cargo:rustc-link-lib={library}");
    for path in ["generate.py", "tree/bindings/api", "tree/include/blixard"] {
        println!("cargo:rerun-if-changed={path}");
    }
    for name in ["BLIXARD_LIB_DIR", "CC", "PKG_CONFIG_PATH"] {
        println!("cargo:rerun-if-env-changed={name}");
    }
}
