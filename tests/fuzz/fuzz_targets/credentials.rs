#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| mainstay_tests::fuzz::credentials(bytes));
