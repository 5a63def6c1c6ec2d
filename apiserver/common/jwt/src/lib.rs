//! JSON Web Tokens (RFC 7519) for both APIs: the compact format and the signing algorithms.
//! Callers choose the algorithm and interpret the claims.

mod algorithm;
mod token;

pub use algorithm::{Algorithm, SigningKey};
pub use token::{Token, encode};
