//! The store beneath the API server: embedded, external and encrypted.

mod calls;
mod compressed;
mod corrupt_objects;
mod encryption;
mod local_reads;
mod object_cache;
mod remote_faults;
mod remote_storage;
mod samples;
