//! The lists of expected tokens in syntax errors.

use super::lexer::{Lexeme, Token};

/// Names of tokens in the order of messages.
const ORDER: [&str; 23] = [
    "'['",
    "']'",
    "'{'",
    "'}'",
    "'('",
    "')'",
    "'.'",
    "','",
    "'-'",
    "'!'",
    "'?'",
    "'true'",
    "'false'",
    "'null'",
    "NUM_FLOAT",
    "NUM_INT",
    "NUM_UINT",
    "STRING",
    "BYTES",
    "IDENTIFIER",
    "ESC_IDENTIFIER",
    "':'",
    "<EOF>",
];
/// What an operand begins with.
const OPERAND: [&str; 15] = [
    "'['",
    "'{'",
    "'('",
    "'.'",
    "'-'",
    "'!'",
    "'true'",
    "'false'",
    "'null'",
    "NUM_FLOAT",
    "NUM_INT",
    "NUM_UINT",
    "STRING",
    "BYTES",
    "IDENTIFIER",
];

/// The name of a token in messages.
pub(super) fn name(lexeme: &Lexeme<'_>) -> String {
    match lexeme.token {
        Token::Sign(sign) => format!("'{sign}'"),
        Token::Identifier => "IDENTIFIER".to_owned(),
        Token::Escaped => "ESC_IDENTIFIER".to_owned(),
        Token::Int => "NUM_INT".to_owned(),
        Token::Uint => "NUM_UINT".to_owned(),
        Token::Float => "NUM_FLOAT".to_owned(),
        Token::String => "STRING".to_owned(),
        Token::Bytes => "BYTES".to_owned(),
        Token::End => "<EOF>".to_owned(),
    }
}

pub(super) fn starts_operand(lexeme: &Lexeme<'_>) -> bool {
    OPERAND.contains(&name(lexeme).as_str())
}

/// An operand, or one of some other tokens.
pub(super) fn operand_or(others: &[&'static str]) -> Vec<&'static str> {
    let mut all: Vec<&str> = OPERAND.iter().chain(others).copied().collect();
    all.sort_by_key(|name| ORDER.iter().position(|known| known == name));
    all
}

pub(super) fn listed(names: &[&str]) -> String {
    match names {
        [only] => (*only).to_owned(),
        names => format!("{{{}}}", names.join(", ")),
    }
}
