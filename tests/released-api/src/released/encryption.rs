// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_encryption as T_;
    const _: () = { use encryption::{Chance, CipherError, cipher, config, envelope, kms, providers, secretbox}; };
    fn Chance<'a>(value: *mut T_::Chance<'a>) -> *mut &'a dyn Fn(&mut [u8]) { value }
};

const _: () = { use encryption::CipherError as T_;
    fn members_(value: &T_) { members!(value, [T_ { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use encryption::cipher as T_;
    const _: () = { use encryption::cipher::{Cipher}; };
};

const _: () = { use encryption::cipher::Cipher as T_;
    fn aes_cbc(_0: &[u8]) -> Result<T_, encryption::CipherError> { T_::aes_cbc(_0) }
    fn aes_gcm(_0: &[u8]) -> Result<T_, encryption::CipherError> { T_::aes_gcm(_0) }
    fn members_(value: &T_) { members!(value, [T_::AesGcm { 0: aws_lc_rs::aead::LessSafeKey }, T_::AesCbc { 0: Vec<u8> }, T_::Secretbox { 0: encryption::secretbox::Secretbox }]) }
    fn open(_0: &T_, _1: &[u8], _2: &[u8]) -> Result<Vec<u8>, encryption::CipherError> { T_::open(_0, _1, _2) }
    fn seal(_0: &T_, _1: &[u8], _2: &[u8], _3: encryption::Chance<'_>, _4: &mut Vec<u8>) { T_::seal(_0, _1, _2, _3, _4) }
    fn secretbox(_0: &[u8]) -> Result<T_, encryption::CipherError> { T_::secretbox(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use encryption::config as T_;
    const _: () = { use encryption::config::{EncryptionConfiguration, IdentityConfiguration, Key, KeysConfiguration, KmsConfiguration, Plan, ProviderConfiguration, ResourceConfiguration, Service}; };
};

const _: () = { use encryption::config::EncryptionConfiguration as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, kind: String, resources: Vec<encryption::config::ResourceConfiguration> }]) }
    fn plan(_0: &T_) -> Result<encryption::config::Plan, String> { T_::plan(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::config::IdentityConfiguration as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::config::Key as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, secret: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::config::KeysConfiguration as T_;
    fn members_(value: &T_) { members!(value, [T_ { keys: Vec<encryption::config::Key> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::config::KmsConfiguration as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, name: String, cachesize: Option<i64>, endpoint: String, timeout: Option<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::config::Plan as T_;
    fn members_(value: &T_) { members!(value, [T_ { services: Vec<encryption::config::Service>; .. }]) }
    fn providers<'this>(_0: &'this T_, _1: &str, _2: &str) -> Option<&'this Arc<encryption::providers::Providers>> { T_::providers(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use encryption::config::ProviderConfiguration as T_;
    fn members_(value: &T_) { members!(value, [T_ { aesgcm: Option<encryption::config::KeysConfiguration>, aescbc: Option<encryption::config::KeysConfiguration>, secretbox: Option<encryption::config::KeysConfiguration>, identity: Option<encryption::config::IdentityConfiguration>, kms: Option<encryption::config::KmsConfiguration> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::config::ResourceConfiguration as T_;
    fn members_(value: &T_) { members!(value, [T_ { resources: Vec<String>, providers: Vec<encryption::config::ProviderConfiguration> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::config::Service as T_;
    fn members_(value: &T_) { members!(value, [T_ { kms: Arc<encryption::kms::Kms>, path: String, timeout: Option<String> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use encryption::envelope as T_;
    const _: () = { use encryption::envelope::{EncryptedObject, SourceKind, check_key_id}; };
    fn check_key_id(_0: &str) -> Result<(), String> { T_::check_key_id(_0) }
};

const _: () = { use encryption::envelope::EncryptedObject as T_;
    fn check(_0: &T_) -> Result<(), encryption::CipherError> { T_::check(_0) }
    fn members_(value: &T_) { members!(value, [T_ { encrypted_data: Vec<u8>, key_id: String, encrypted_source: Vec<u8>, annotations: std::collections::BTreeMap<String, Vec<u8>>, source_kind: i32 }]) }
    fn set_source_kind(_0: &mut T_, _1: encryption::envelope::SourceKind) { T_::set_source_kind(_0, _1) }
    fn source_kind(_0: &T_) -> encryption::envelope::SourceKind { T_::source_kind(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use encryption::envelope::SourceKind as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Key {}, T_::Seed {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use encryption::kms as T_;
    const _: () = { use encryption::kms::{Encrypted, Kms, Question}; };
};

const _: () = { use encryption::kms::Encrypted as T_;
    fn members_(value: &T_) { members!(value, [T_ { ciphertext: Vec<u8>, key_id: String, annotations: std::collections::BTreeMap<String, Vec<u8>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::kms::Kms as T_;
    fn confirm(_0: &T_, _1: &str, _2: u64, _3: encryption::Chance<'_>) -> Option<Vec<u8>> { T_::confirm(_0, _1, _2, _3) }
    fn found(_0: &T_, _1: &Result<(), encryption::CipherError>, _2: u64) { T_::found(_0, _1, _2) }
    fn health(_0: &T_, _1: u64, _2: u64) -> Option<Result<(), encryption::CipherError>> { T_::health(_0, _1, _2) }
    fn learn(_0: &T_, _1: encryption::kms::Question, _2: &[u8]) -> Result<(), encryption::CipherError> { T_::learn(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { name: String; .. }]) }
    fn new(_0: &str) -> T_ { T_::new(_0) }
    fn renew(_0: &T_, _1: &[u8], _2: encryption::kms::Encrypted, _3: u64) -> Result<(), encryption::CipherError> { T_::renew(_0, _1, _2, _3) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use encryption::kms::Question as T_;
    fn members_(value: &T_) { members!(value, [T_ { ciphertext: Vec<u8>, key_id: String, annotations: std::collections::BTreeMap<String, Vec<u8>>; .. }]) }
    fn traits_() where T_: Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use encryption::providers as T_;
    const _: () = { use encryption::providers::{ENCRYPTED, Opened, Provider, Providers}; };
    fn ENCRYPTED() { let _: &[u8] = T_::ENCRYPTED; }
};

const _: () = { use encryption::providers::Opened as T_;
    fn members_(value: &T_) { members!(value, [T_::AsStored { stale: bool }, T_::Value { value: Vec<u8>, stale: bool }, T_::Asks { 0: encryption::kms::Question }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use encryption::providers::Provider as T_;
    fn members_(value: &T_) { members!(value, [T_::Identity {}, T_::Keys { prefix: &'static str, keys: Vec<(String, encryption::cipher::Cipher)> }, T_::Kms { 0: Arc<encryption::kms::Kms> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use encryption::providers::Providers as T_;
    fn kms<'this>(_0: &'this T_, _1: &[u8]) -> Option<&'this Arc<encryption::kms::Kms>> { T_::kms(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { 0: Vec<encryption::providers::Provider> }]) }
    fn open(_0: &T_, _1: &[u8], _2: &[u8]) -> Result<encryption::providers::Opened, encryption::CipherError> { T_::open(_0, _1, _2) }
    fn seal(_0: &T_, _1: &[u8], _2: &[u8], _3: u64, _4: encryption::Chance<'_>) -> Result<Option<Vec<u8>>, encryption::CipherError> { T_::seal(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use encryption::secretbox as T_;
    const _: () = { use encryption::secretbox::{Secretbox}; };
};

const _: () = { use encryption::secretbox::Secretbox as T_;
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use mainstay_encryption as T_;
    const _: () = { use encryption::{CipherError, RandomFill, cipher, config, envelope, kms, providers, secretbox}; };
    fn RandomFill<'a>(value: *mut T_::RandomFill<'a>) -> *mut &'a dyn Fn(&mut [u8]) { value }
};

const _: () = { use encryption::cipher::Cipher as T_;
    fn seal(_0: &T_, _1: &[u8], _2: &[u8], _3: encryption::RandomFill<'_>, _4: &mut Vec<u8>) { T_::seal(_0, _1, _2, _3, _4) }
};

const _: () = { use encryption::kms as T_;
    const _: () = { use encryption::kms::{DecryptRequest, Encrypted, Kms}; };
};

const _: () = { use encryption::kms::DecryptRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { ciphertext: Vec<u8>, key_id: String, annotations: std::collections::BTreeMap<String, Vec<u8>>; .. }]) }
    fn traits_() where T_: Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use encryption::kms::Kms as T_;
    fn confirm(_0: &T_, _1: &str, _2: u64, _3: encryption::RandomFill<'_>) -> Option<Vec<u8>> { T_::confirm(_0, _1, _2, _3) }
    fn learn(_0: &T_, _1: encryption::kms::DecryptRequest, _2: &[u8]) -> Result<(), encryption::CipherError> { T_::learn(_0, _1, _2) }
};

const _: () = { use encryption::providers::Opened as T_;
    fn members_(value: &T_) { members!(value, [T_::AsStored { stale: bool }, T_::Value { value: Vec<u8>, stale: bool }, T_::Asks { 0: encryption::kms::DecryptRequest }]) }
};

const _: () = { use encryption::providers::Providers as T_;
    fn seal(_0: &T_, _1: &[u8], _2: &[u8], _3: u64, _4: encryption::RandomFill<'_>) -> Result<Option<Vec<u8>>, encryption::CipherError> { T_::seal(_0, _1, _2, _3, _4) }
};
