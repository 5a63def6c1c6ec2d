//! Parses operands: names, literals and brackets, with their selections, calls and indexes.

use super::lexer::{Lexeme, Token};
use super::{Parsed, Parser, Stop, expected, text};
use crate::ast::{Element, Entry, Expression, Field, Kind, Literal, Select, Structure};
use crate::names;

impl Parser<'_> {
    /// An operand with its fields, calls and indexes.
    pub(super) fn member(&mut self) -> Parsed<Expression> {
        let (mut operand, mut path) = self.primary()?;
        loop {
            if self.next().token == Token::Sign("{")
                && let Some(name) = &path
            {
                operand = self.structure(name.clone())?;
                path = None;
            } else if let Some(position) = self.accept("[") {
                operand = self.index(position, operand)?;
                path = None;
            } else if let Some(position) = self.accept(".") {
                operand = self.field(position, operand, &mut path)?;
            } else {
                return Ok(operand);
            }
            operand = self.checked(operand)?;
        }
    }

    fn index(&mut self, position: u32, operand: Expression) -> Parsed<Expression> {
        let is_optional = self.accept("?").is_some();
        self.follow.push(&["']'"]);
        let index = self.expression(if is_optional { &[] } else { &["'?'"] })?;
        self.follow.pop();
        self.expect("]")?;
        let function = if is_optional { "_[?_]" } else { "_[_]" };
        Ok(Expression::call(position, function, vec![operand, index]))
    }

    /// Parses what follows a dot.
    fn field(
        &mut self,
        position: u32,
        operand: Expression,
        path: &mut Option<String>,
    ) -> Parsed<Expression> {
        let is_optional = self.accept("?").is_some();
        let name = self.next();
        match name.token {
            Token::Identifier | Token::Escaped => {}
            _ if is_optional => {
                let text = name.text;
                self.syntax(format!(
                    "mismatched input '{text}' expecting {{IDENTIFIER, ESC_IDENTIFIER}}"
                ));
                self.issue(name.position, "unsupported ident kind");
                return Err(Stop);
            }
            Token::Sign(word @ ("true" | "false" | "null")) => {
                self.syntax(format!("mismatched input '{word}' expecting IDENTIFIER"));
                self.advance();
                return Ok(operand);
            }
            _ => {
                let text = if name.token == Token::End { "" } else { name.text };
                self.syntax(format!("no viable alternative at input '.{text}'"));
                return Ok(operand);
            }
        }
        self.advance();
        let text = name.text.trim_matches('`');
        if is_optional {
            *path = None;
            let field = Expression::literal(name.position, Literal::String(text.into()));
            return Ok(Expression::call(position, "_?._", vec![operand, field]));
        }
        if name.token == Token::Identifier
            && let Some(open) = self.accept("(")
        {
            *path = None;
            let arguments = self.arguments()?;
            return self.call_or_macro(open, text, Some(operand), arguments);
        }
        *path = path.take().map(|path| format!("{path}.{text}"));
        let select = Select { operand, field: text.into(), is_test: false };
        Ok(Expression::new(position, Kind::Select(Box::new(select))))
    }

    /// An operand, and its name if it is one.
    fn primary(&mut self) -> Parsed<(Expression, Option<String>)> {
        let first = self.next();
        let position = first.position;
        let token = first.token;
        let literal = |literal| Ok((Expression::literal(position, literal), None));
        match token {
            Token::Identifier => return self.name("", position),
            Token::Int | Token::Uint | Token::Float => {
                return Ok((self.number(false, position), None));
            }
            _ => {}
        }
        self.advance();
        match token {
            Token::Sign(".") if self.next().token == Token::Identifier => self.name(".", position),
            Token::Sign("-") if matches!(self.next().token, Token::Int | Token::Float) => {
                Ok((self.number(true, position), None))
            }
            Token::Sign("(") => {
                let inner = self.inside(&["')'"])?;
                self.expect(")")?;
                Ok((inner, None))
            }
            Token::Sign("[") => Ok((self.list(position)?, None)),
            Token::Sign("{") => Ok((self.map(position)?, None)),
            Token::Sign("true") => literal(Literal::Bool(true)),
            Token::Sign("false") => literal(Literal::Bool(false)),
            Token::Sign("null") => literal(Literal::Null),
            Token::String => {
                let value = text::text(first.text);
                literal(Literal::String(self.or_issue(position, value).into()))
            }
            Token::Bytes => {
                let value = text::bytes(&first.text[1..]);
                literal(Literal::Bytes(self.or_issue(position, value).into()))
            }
            Token::Sign("-") => {
                let text = self.next().text;
                self.syntax(format!("no viable alternative at input '-{text}'"));
                Err(Stop)
            }
            _ => {
                self.at -= 1;
                self.unexpected(&expected::operand_or(&[]))?;
                Err(Stop)
            }
        }
    }

    fn or_issue<T: Default>(&mut self, position: u32, value: Result<T, &'static str>) -> T {
        value.unwrap_or_else(|problem| {
            self.issue(position, problem);
            T::default()
        })
    }

    /// A variable, or the call of a function. `dot` is a leading one.
    fn name(&mut self, dot: &str, position: u32) -> Parsed<(Expression, Option<String>)> {
        let name = self.advance();
        if names::RESERVED.contains(&name.text) {
            self.issue(position, format!("reserved identifier: {}", name.text));
        }
        let full = format!("{dot}{}", name.text);
        if let Some(open) = self.accept("(") {
            let arguments = self.arguments()?;
            return Ok((self.call_or_macro(open, &full, None, arguments)?, None));
        }
        Ok((Expression::identifier(name.position, &full), Some(full)))
    }

    /// Arguments up to the closing bracket.
    fn arguments(&mut self) -> Parsed<Vec<Expression>> {
        let mut arguments = Vec::new();
        if self.accept(")").is_some() {
            return Ok(arguments);
        }
        self.follow.push(&["')'", "','"]);
        arguments.push(self.expression(&["')'"])?);
        while self.accept(",").is_some() {
            arguments.push(self.expression(&[])?);
        }
        self.follow.pop();
        self.expect(")")?;
        Ok(arguments)
    }

    fn list(&mut self, position: u32) -> Parsed<Expression> {
        let mut elements = Vec::new();
        self.elements("]", "']'", |parser, others| {
            let is_optional = parser.accept("?").is_some();
            parser.follow.push(&["']'", "','"]);
            let value = parser.expression(others)?;
            parser.follow.pop();
            elements.push(Element { value, is_optional });
            Ok(())
        })?;
        Ok(Expression::new(position, Kind::List(elements.into())))
    }

    fn map(&mut self, position: u32) -> Parsed<Expression> {
        let mut entries = Vec::new();
        self.elements("}", "'}'", |parser, others| {
            let is_optional = parser.accept("?").is_some();
            parser.follow.push(&["':'"]);
            let key = parser.expression(others)?;
            parser.follow.pop();
            parser.expect(":")?;
            let value = parser.inside(&["'}'", "','"])?;
            entries.push(Entry { key, value, is_optional });
            Ok(())
        })?;
        Ok(Expression::new(position, Kind::Map(entries.into())))
    }

    /// Parses comma-separated elements, with an optional trailing comma, up to a closing bracket.
    fn elements(
        &mut self,
        close: &'static str,
        close_name: &'static str,
        mut element: impl FnMut(&mut Self, &[&'static str]) -> Parsed<()>,
    ) -> Parsed<()> {
        if self.accept(close).is_some() {
            return Ok(());
        }
        if self.accept(",").is_some() {
            return self.expect(close).map(drop);
        }
        element(self, &[close_name, "','", "'?'"])?;
        loop {
            if self.accept(close).is_some() {
                return Ok(());
            }
            if self.accept(",").is_none() {
                self.unexpected(&[close_name, "','"])?;
                continue;
            }
            let next = self.next();
            if !expected::starts_operand(&next) && next.token != Token::Sign("?") {
                return self.expect(close).map(drop);
            }
            element(self, &[])?;
        }
    }

    /// `Name{field: value}`.
    fn structure(&mut self, name: String) -> Parsed<Expression> {
        let position = self.advance().position;
        let mut fields = Vec::new();
        let starts = |next: &Lexeme<'_>| {
            matches!(next.token, Token::Identifier | Token::Escaped | Token::Sign("?"))
        };
        while starts(&self.next()) {
            let is_optional = self.accept("?").is_some();
            let field = self.advance();
            let name = field.text.trim_matches('`').into();
            let at = self.expect(":")?;
            let value = self.inside(&["'}'", "','"])?;
            fields.push(Field { position: at, name, value, is_optional });
            if self.accept(",").is_some() {
                continue;
            }
            if self.next().token != Token::Sign("}") {
                self.unexpected(&["'}'", "','"])?;
            }
        }
        if fields.is_empty() && self.next().token != Token::Sign("}") {
            let names = ["'}'", "','", "'?'", "IDENTIFIER", "ESC_IDENTIFIER"];
            self.unexpected(&names)?;
        }
        self.expect("}")?;
        let structure = Structure { name: name.into(), fields };
        Ok(Expression::new(position, Kind::Structure(Box::new(structure))))
    }

    fn call_or_macro(
        &mut self,
        position: u32,
        function: &str,
        target: Option<Expression>,
        arguments: Vec<Expression>,
    ) -> Parsed<Expression> {
        let expression = self.expand(position, function, target, arguments)?;
        self.checked(expression)
    }
}
