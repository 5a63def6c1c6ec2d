//! The parser. It is hand-written to reproduce the positions and messages of cel-go's.

mod expected;
mod lexer;
mod macros;
mod member;
mod text;

use self::lexer::{Lexeme, Token};
use crate::ast::{Expression, Kind, Literal};
use crate::error::Issue;
use crate::limits;

/// Binary operators and their functions, from lowest to highest precedence.
const OPERATORS: [&[(&str, &str)]; 5] = [
    &[("||", "_||_")],
    &[("&&", "_&&_")],
    &[
        ("<", "_<_"),
        ("<=", "_<=_"),
        (">=", "_>=_"),
        (">", "_>_"),
        ("==", "_==_"),
        ("!=", "_!=_"),
        ("in", "@in"),
    ],
    &[("+", "_+_"), ("-", "_-_")],
    &[("*", "_*_"), ("/", "_/_"), ("%", "_%_")],
];

/// The precedence and function of an operator.
fn operator(sign: &str) -> Option<(usize, &'static str)> {
    OPERATORS.iter().enumerate().find_map(|(level, operators)| {
        let found = operators.iter().find(|(own, _)| *own == sign);
        found.map(|(_, function)| (level, *function))
    })
}

/// The tree of a source.
pub(crate) fn parse(source: &str, has_bind: bool) -> Result<Expression, Vec<Issue>> {
    parse_with(source, if has_bind { Macros::WithBind } else { Macros::Standard })
}

/// The calls that the parser expands.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Macros {
    Off,
    Standard,
    WithBind,
}

pub(crate) fn parse_with(source: &str, macros: Macros) -> Result<Expression, Vec<Issue>> {
    let size = source.chars().count();
    if size > limits::SOURCE_CHARACTERS {
        let limit = limits::SOURCE_CHARACTERS;
        let message =
            format!("expression code point size exceeds limit: size: {size}, limit {limit}");
        return Err(vec![Issue { position: None, message }]);
    }
    let mut issues = Vec::new();
    let tokens = lexer::tokens(source, &mut issues);
    let mut parser = Parser {
        tokens,
        at: 0,
        issues,
        nesting: 0,
        copied: 0,
        follow: vec![&["<EOF>"]],
        is_recovering: false,
        macros,
    };
    let parsed = parser.expression(&[]).and_then(|tree| parser.end().map(|()| tree));
    match parsed {
        Ok(tree) if parser.issues.is_empty() => Ok(tree),
        _ => Err(parser.issues),
    }
}

/// Aborts parsing after an error that has been reported.
struct Stop;

type Parsed<T> = Result<T, Stop>;

struct Parser<'a> {
    tokens: Vec<Lexeme<'a>>,
    at: usize,
    issues: Vec<Issue>,
    nesting: u32,
    /// Nodes that macros made by copying.
    copied: u32,
    /// For each open bracket, the tokens that may follow an expression in it.
    follow: Vec<&'static [&'static str]>,
    /// The last token was an error, so follow-up errors are suppressed.
    is_recovering: bool,
    macros: Macros,
}

impl<'a> Parser<'a> {
    fn next(&self) -> Lexeme<'a> {
        self.tokens[self.at.min(self.tokens.len() - 1)]
    }

    fn second(&self) -> Lexeme<'a> {
        self.tokens[(self.at + 1).min(self.tokens.len() - 1)]
    }

    fn advance(&mut self) -> Lexeme<'a> {
        mainstay_request::step();
        let next = self.next();
        self.at += 1;
        self.is_recovering = false;
        next
    }

    /// Consumes the next token if it is this one.
    fn accept(&mut self, sign: &'static str) -> Option<u32> {
        let next = self.next();
        (next.token == Token::Sign(sign)).then(|| self.advance().position)
    }

    fn issue(&mut self, position: u32, message: impl Into<String>) {
        self.issues.push(Issue { position: Some(position), message: message.into() });
    }

    fn syntax(&mut self, message: String) {
        let position = self.next().position;
        if !self.is_recovering {
            self.issue(position, format!("Syntax error: {message}"));
        }
        self.is_recovering = true;
    }

    /// Reports an unexpected token, and skips it if the one after it is expected.
    fn unexpected(&mut self, names: &[&str]) -> Parsed<()> {
        let text = self.next().text;
        let listed = expected::listed(names);
        let is_surplus = names.contains(&expected::name(&self.second()).as_str());
        let what =
            if is_surplus && self.next().token != Token::End { "extraneous" } else { "mismatched" };
        self.syntax(format!("{what} input '{text}' expecting {listed}"));
        match what {
            "extraneous" => {
                self.advance();
                Ok(())
            }
            _ => Err(Stop),
        }
    }

    /// Consumes a required token. A missing one is reported and assumed.
    fn expect(&mut self, sign: &'static str) -> Parsed<u32> {
        if let Some(position) = self.accept(sign) {
            return Ok(position);
        }
        let next = self.next();
        let name = expected::name(&next);
        let quoted = format!("'{sign}'");
        let can_follow = match sign {
            ":" => expected::starts_operand(&next),
            _ => self.follow.last().is_some_and(|names| names.contains(&name.as_str())),
        };
        let is_next = self.second().token == Token::Sign(sign);
        if !is_next && can_follow {
            self.syntax(format!("missing {quoted} at '{}'", next.text));
            return Ok(next.position);
        }
        self.unexpected(&[&quoted])?;
        Ok(self.advance().position)
    }

    fn end(&mut self) -> Parsed<()> {
        match self.next().token {
            Token::End => Ok(()),
            _ => self.unexpected(&["<EOF>"]),
        }
    }

    /// Refuses trees that are too deep to be walked.
    fn checked(&mut self, expression: Expression) -> Parsed<Expression> {
        if expression.depth <= limits::DEPTH {
            return Ok(expression);
        }
        let message = "max recursion depth exceeded".to_owned();
        self.issues.push(Issue { position: None, message });
        Err(Stop)
    }

    /// Parses a bracketed expression that one of `follow` must follow.
    fn inside(&mut self, follow: &'static [&'static str]) -> Parsed<Expression> {
        self.follow.push(follow);
        let inner = self.expression(&[]);
        self.follow.pop();
        inner
    }

    /// Parses an expression. `others` are further tokens that error messages list as expected.
    fn expression(&mut self, others: &[&'static str]) -> Parsed<Expression> {
        self.nesting += 1;
        if self.nesting > limits::NESTING {
            let message = format!(
                "expression recursion limit exceeded: {} ({})",
                limits::NESTING,
                limits::OWN_LIMIT
            );
            self.issues.push(Issue { position: None, message });
            return Err(Stop);
        }
        let condition = self.binary(0, others)?;
        let Some(position) = self.accept("?") else {
            self.nesting -= 1;
            return Ok(condition);
        };
        self.follow.push(&["':'"]);
        let yes = self.binary(0, &[])?;
        self.follow.pop();
        self.expect(":")?;
        let no = self.expression(&[])?;
        self.nesting -= 1;
        self.checked(Expression::call(position, "_?_:_", vec![condition, yes, no]))
    }

    /// Parses binary operators of at least this precedence.
    fn binary(&mut self, weakest: usize, others: &[&'static str]) -> Parsed<Expression> {
        let mut left = self.unary(others)?;
        let mut last = "";
        loop {
            let Token::Sign(sign) = self.next().token else { return Ok(left) };
            let found = operator(sign).filter(|(level, _)| *level >= weakest);
            let Some((level, function)) = found else { return Ok(left) };
            let position = self.advance().position;
            let right = self.binary(level + 1, &[])?;
            // A chain of `&&` or `||` becomes one call, which keeps the tree shallow.
            let is_logic = matches!(function, "_||_" | "_&&_") && last == function;
            left = match &mut left.kind {
                Kind::Call(call) if is_logic => {
                    left.depth = left.depth.max(right.depth.saturating_add(1));
                    call.arguments.push(right);
                    left
                }
                _ => Expression::call(position, function, vec![left, right]),
            };
            left = self.checked(left)?;
            last = function;
        }
    }

    fn unary(&mut self, others: &[&'static str]) -> Parsed<Expression> {
        if !expected::starts_operand(&self.next()) {
            match self.unexpected(&expected::operand_or(others)) {
                Ok(()) if expected::starts_operand(&self.next()) => {}
                Ok(()) => return Err(Stop),
                Err(Stop) => return Ok(self.nothing()),
            }
        }
        for (sign, function) in [("!", "!_"), ("-", "-_")] {
            let start = self.at;
            while self.next().token == Token::Sign(sign) {
                self.advance();
            }
            if self.at == start {
                continue;
            }
            if !expected::starts_operand(&self.next()) {
                return self.unary_of_nothing(sign);
            }
            // A single minus is part of the number after it.
            let is_number = matches!(self.next().token, Token::Int | Token::Float);
            if sign == "-" && is_number && self.at == start + 1 {
                self.at -= 1;
            }
            let position = self.tokens[start].position;
            let is_odd = (self.at - start) % 2 == 1;
            let operand = self.member()?;
            return if is_odd {
                self.checked(Expression::call(position, function, vec![operand]))
            } else {
                Ok(operand)
            };
        }
        self.member()
    }

    /// A placeholder for an operand reported as missing.
    fn nothing(&self) -> Expression {
        Expression::literal(self.next().position, Literal::Null)
    }

    /// Reports `!` or `-` without an operand, as cel-go's parser does.
    fn unary_of_nothing(&mut self, sign: &str) -> Parsed<Expression> {
        let next = self.next();
        let names = expected::operand_or(&[]);
        if sign == "!" {
            let listed = expected::listed(&names);
            self.syntax(format!("extraneous input '{}' expecting {listed}", next.text));
            return Ok(self.nothing());
        }
        let before = self.tokens[self.at - 1];
        let text = if next.token == Token::End { "" } else { next.text };
        let space = " ".repeat((next.position - before.position).saturating_sub(1) as usize);
        self.syntax(format!("no viable alternative at input '-{space}{text}'"));
        self.is_recovering = false;
        match self.unexpected(&names) {
            Ok(()) => self.member(),
            Err(Stop) => Ok(self.nothing()),
        }
    }

    fn number(&mut self, is_negative: bool, position: u32) -> Expression {
        let lexeme = self.advance();
        let sign = if is_negative { "-" } else { "" };
        let digits = lexeme.text.trim_end_matches(['u', 'U']);
        let (digits, base) = match digits.strip_prefix("0x") {
            Some(hex) => (hex, 16),
            None => (digits, 10),
        };
        let (literal, what) = match lexeme.token {
            Token::Int => {
                let value = i64::from_str_radix(&format!("{sign}{digits}"), base);
                (value.ok().map(Literal::Int), "int")
            }
            Token::Uint => (u64::from_str_radix(digits, base).ok().map(Literal::Uint), "uint"),
            _ => {
                let value = format!("{sign}{}", lexeme.text).parse::<f64>().ok();
                (value.filter(|value| value.is_finite()).map(Literal::Double), "double")
            }
        };
        if literal.is_none() {
            self.issue(position, format!("invalid {what} literal"));
        }
        Expression::literal(position, literal.unwrap_or(Literal::Null))
    }
}

/// Refuses the names in backticks of a source that has been parsed.
pub(crate) fn refuse_escaped_fields(source: &str) -> Result<(), Vec<Issue>> {
    if !source.contains('`') {
        return Ok(());
    }
    let tokens = lexer::tokens(source, &mut Vec::new());
    let escaped = tokens.iter().filter(|one| one.token == Token::Escaped);
    let issues = Vec::from_iter(escaped.map(|one| Issue {
        position: Some(one.position),
        message: "unsupported syntax: '`'".to_owned(),
    }));
    if issues.is_empty() { Ok(()) } else { Err(issues) }
}
