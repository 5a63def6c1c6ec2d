# Turns symbols into the patterns of hot-functions.txt, by replacing what changes between builds. Run with `sed -E`.

# In a Rust symbol: each crate's hash, and the back references, which count bytes and so depend on the hashes' lengths.
/(^| )_R/ {
    s/Cs[0-9A-Za-z]+_/Cs*_/g
    s/B[0-9A-Za-z]{0,2}_/B*_/g
}
s/aws_lc_[0-9_]+_/aws_lc_*_/
