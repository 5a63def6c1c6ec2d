//! The same requests to kube-apiserver and to Mainstay, live or recorded.

mod differential;
mod recorded;
