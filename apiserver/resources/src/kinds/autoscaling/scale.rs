//! Scales, which the `scale` subresource of other kinds reads and writes.
