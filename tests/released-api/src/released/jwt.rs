// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_jwt as T_;
    const _: () = { use jwt::{Algorithm, SigningKey, Token, encode}; };
    fn encode(_0: &str, _1: &str, _2: impl FnOnce(&[u8]) -> Option<Vec<u8>>) -> Option<String> { T_::encode(_0, _1, _2) }
};

const _: () = { use jwt::Algorithm as T_;
    fn members_(value: &T_) { members!(value, [T_::Hmac { 0: aws_lc_rs::hmac::Algorithm }, T_::Rsa { 0: &'static dyn aws_lc_rs::signature::VerificationAlgorithm, 1: &'static dyn aws_lc_rs::signature::RsaEncoding }, T_::Ecdsa { 0: &'static dyn aws_lc_rs::signature::VerificationAlgorithm, 1: &'static aws_lc_rs::signature::EcdsaSigningAlgorithm }, T_::Ed25519 {}]) }
    fn named(_0: &str) -> Option<T_> { T_::named(_0) }
    fn traits_() where T_: Clone + Copy + Send + Sync {}
    fn verify(_0: T_, _1: &[u8], _2: &[u8], _3: &[u8]) -> bool { T_::verify(_0, _1, _2, _3) }
};

const _: () = { use jwt::SigningKey as T_;
    fn new(_0: jwt::Algorithm, _1: &rustls::pki_types::PrivateKeyDer<'_>) -> Result<T_, String> { T_::new(_0, _1) }
    fn public_key(_0: &T_) -> Result<Vec<u8>, String> { T_::public_key(_0) }
    fn sign(_0: &T_, _1: &[u8]) -> Option<Vec<u8>> { T_::sign(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use jwt::Token as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { algorithm: String, key_id: String, claims: Vec<u8>, message: &'a [u8], signature: Vec<u8> }]) }
    fn parse<'a>(_0: &'a str) -> Option<T_<'a>> { <T_<'a>>::parse(_0) }
};
