// Written by generate.py. Do not edit.

mod apiserver;
mod bbolt;
mod bench;
mod cel;
mod descriptions;
mod duration;
mod encryption;
mod engine;
mod etcd;
mod fairness;
mod gate;
mod json;
mod jwt;
mod kube;
mod machinery;
mod mainstay;
mod net;
mod podsecurity;
mod proto;
mod raft;
mod resources;
mod runtime;
mod simulation;
mod test_support;
mod tests;
mod tools;
