//! The program and the shared libraries that are loaded into this process.
#![allow(unsafe_code)] // dl_iterate_phdr has no safe wrapper.

use std::ffi::{CStr, c_int, c_void};
use std::ops::Range;
use std::slice;

/// The file of the program, even if it has been replaced since.
pub(super) const PROGRAM: &str = "/proc/self/exe";

pub(super) struct Object {
    pub(super) path: String,
    /// What the loader has added to the addresses in the file.
    pub(super) bias: u64,
    pub(super) code: Range<u64>,
    pub(super) code_file_offset: u64,
    /// From `.eh_frame_hdr` to the end of its segment, where `.eh_frame` is too.
    pub(super) unwind_index: &'static [u8],
    /// That whole segment.
    pub(super) unwind_segment: &'static [u8],
}

/// The program first.
pub(super) fn loaded() -> Vec<Object> {
    extern "C" fn visit(info: *mut libc::dl_phdr_info, _: usize, found: *mut c_void) -> c_int {
        // SAFETY: the loader passes a description of its own, and `found` is the vector below.
        unsafe { (*found.cast::<Vec<Object>>()).extend(describe(&*info)) };
        0
    }
    let mut found: Vec<Object> = Vec::new();
    // SAFETY: the vector outlives the call.
    unsafe { libc::dl_iterate_phdr(Some(visit), (&raw mut found).cast()) };
    found
}

/// # Safety
/// `info` must come from the loader.
unsafe fn describe(info: &libc::dl_phdr_info) -> Option<Object> {
    if info.dlpi_phdr.is_null() || info.dlpi_name.is_null() {
        return None;
    }
    // SAFETY: the loader has this many headers there, and the name is a C string.
    let (headers, name) = unsafe {
        (
            slice::from_raw_parts(info.dlpi_phdr, info.dlpi_phnum.into()),
            CStr::from_ptr(info.dlpi_name),
        )
    };
    let bias = info.dlpi_addr;
    let range = |header: &libc::Elf64_Phdr| {
        let start = bias.wrapping_add(header.p_vaddr);
        start..start + header.p_memsz
    };
    let segments = || headers.iter().filter(|header| header.p_type == libc::PT_LOAD);
    let code = segments().find(|header| header.p_flags & libc::PF_X != 0)?;
    let index = headers.iter().find(|header| header.p_type == libc::PT_GNU_EH_FRAME).map(range);
    let unwind = index.and_then(|index| {
        let constant =
            segments().filter(|one| one.p_flags & (libc::PF_R | libc::PF_W) == libc::PF_R);
        let Range { start, end } = constant.map(range).find(|one| one.contains(&index.start))?;
        // SAFETY: the segment is mapped and read-only, and the server never unloads a library.
        let segment = unsafe { slice::from_raw_parts(start as *const u8, (end - start) as usize) };
        Some((&segment[(index.start - start) as usize..], segment))
    });
    let (unwind_index, unwind_segment) = unwind.unwrap_or_default();
    let path = if name.is_empty() { PROGRAM.to_owned() } else { name.to_string_lossy().into() };
    let code_file_offset = code.p_offset;
    let code = range(code);
    Some(Object { path, bias, code, code_file_offset, unwind_index, unwind_segment })
}
