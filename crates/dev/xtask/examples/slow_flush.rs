//! A library for `LD_PRELOAD` that adds 2 ms to every flush, as on a cloud disk. `cargo xtask bench` compiles it with `rustc`
//! alone, so it has no dependencies.
#![cfg(target_os = "linux")]
#![allow(unsafe_code, reason = "it replaces functions of the C library")]
#![allow(clippy::disallowed_methods, reason = "the delay is its purpose")]

use std::ffi::{CStr, c_char, c_int, c_void};
use std::time::Duration;

const DELAY: Duration = Duration::from_millis(2);

/// Makes `dlsym` find the definition that this library hides.
const RTLD_NEXT: *mut c_void = std::ptr::without_provenance_mut(usize::MAX);

unsafe extern "C" {
    fn dlsym(handle: *mut c_void, name: *const c_char) -> Option<extern "C" fn(c_int) -> c_int>;
}

fn delayed(name: &CStr, descriptor: c_int) -> c_int {
    // Before the call, so that its `errno` stays.
    std::thread::sleep(DELAY);
    // SAFETY: `name` ends with a zero, and both functions that it can name have this signature.
    let flush = unsafe { dlsym(RTLD_NEXT, name.as_ptr()) };
    flush.map_or(-1, |flush| flush(descriptor))
}

#[unsafe(no_mangle)]
extern "C" fn fsync(descriptor: c_int) -> c_int {
    delayed(c"fsync", descriptor)
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(descriptor: c_int) -> c_int {
    delayed(c"fdatasync", descriptor)
}
