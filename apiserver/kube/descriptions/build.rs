//! Extracts the descriptions from k8s-openapi's generated schemas, so that the server carries only
//! the text. The file has three NUL-terminated columns: type, field (empty for the type) and text.

#[cfg(feature = "explain-docs")]
#[path = "build/extract.rs"]
mod extract;

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=build");
    #[cfg(feature = "explain-docs")]
    let table = extract::table();
    #[cfg(not(feature = "explain-docs"))]
    let table = "";
    let directory = std::env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    std::fs::write(std::path::Path::new(&directory).join("descriptions"), table)
}
