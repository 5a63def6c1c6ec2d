//! `--token-auth-file`: CSV lines of token, user, UID and groups.

use std::collections::HashMap;

use aws_lc_rs::digest;

use crate::User;

/// Users by token hash. The tokens themselves are not retained.
#[derive(Clone, Default)]
pub struct TokenFile {
    users: HashMap<Vec<u8>, User>,
}

impl std::fmt::Debug for TokenFile {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "TokenFile({} tokens)", self.users.len())
    }
}

fn hash(token: &str) -> Vec<u8> {
    digest::digest(&digest::SHA256, token.as_bytes()).as_ref().to_vec()
}

impl TokenFile {
    /// Parses the file. Errors never include its content.
    pub fn read(text: &str) -> Result<TokenFile, String> {
        let mut users = HashMap::new();
        // Spreadsheets and Windows editors begin a file with a byte order mark.
        for (line, record) in records(text.strip_prefix('\u{feff}').unwrap_or(text))? {
            let [token, name, uid, rest @ ..] = record.as_slice() else {
                return Err(format!(
                    "line {line}: it must have at least 3 columns (token, user name, user uid), \
                     found {}; columns are separated by commas",
                    record.len()
                ));
            };
            let refuse = |reason: &str| Err(format!("line {line}: {reason}"));
            if token.is_empty() {
                return refuse("its token is empty; give one, or delete the line");
            }
            // It would be part of the value.
            if record.iter().flat_map(|field| field.split(',')).any(|value| value != value.trim()) {
                return refuse("a value begins or ends with a space; delete the space");
            }
            if rest.iter().skip(1).any(|field| !field.is_empty()) {
                return refuse("it has more than 4 columns; quote several groups, as in \"a,b\"");
            }
            let groups = rest.first().map(|groups| groups.split(',').map(str::to_owned).collect());
            let (name, uid) = (name.clone(), uid.clone());
            let user = User { name, uid, groups: groups.unwrap_or_default(), ..User::default() };
            if users.insert(hash(token), user).is_some() {
                return refuse("an earlier line has the same token; delete one of them");
            }
        }
        Ok(TokenFile { users })
    }

    pub fn user(&self, token: &str) -> Option<&User> {
        self.users.get(&hash(token))
    }
}

/// Parses CSV (RFC 4180) into records, each with the line that it ends on. Skips blank lines.
fn records(text: &str) -> Result<Vec<(usize, Vec<String>)>, String> {
    let mut records = Vec::new();
    let mut record = Vec::new();
    let mut field = String::new();
    let mut characters = text.chars().peekable();
    let mut quoted = false;
    let mut line = 1;
    while let Some(character) = characters.next() {
        let ends_line =
            character == '\n' || (character == '\r' && characters.peek() != Some(&'\n'));
        match character {
            '"' if quoted && characters.peek() == Some(&'"') => {
                characters.next();
                field.push('"');
            }
            '"' if quoted => {
                quoted = false;
                if !matches!(characters.peek(), None | Some(',' | '\n' | '\r')) {
                    return Err(format!("line {line}: a quote ends before its field does"));
                }
            }
            '"' if field.is_empty() => quoted = true,
            '"' => return Err(format!("line {line}: a quote within a field without quotes")),
            ',' if !quoted => record.push(std::mem::take(&mut field)),
            '\r' if !quoted && characters.peek() == Some(&'\n') => {}
            _ if ends_line && !quoted => {
                let field = std::mem::take(&mut field);
                if !(record.is_empty() && field.trim().is_empty()) {
                    record.push(field);
                    records.push((line, std::mem::take(&mut record)));
                }
            }
            other => field.push(other),
        }
        line += usize::from(ends_line);
    }
    if quoted {
        return Err(format!("line {line}: a quote is not closed"));
    }
    if !(record.is_empty() && field.trim().is_empty()) {
        record.push(field);
        records.push((line, record));
    }
    Ok(records)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_have_users() {
        let text =
            "\u{feff}t1,alice,u1\nt2,bob,u2,\"dev,ops\"\r\n\n\"t,3\",\"a \"\"b\"\"\",u3,one,\n ";
        let file = TokenFile::read(text).expect("good lines");
        let user = |token: &str| file.user(token).cloned().unwrap_or_default();
        assert_eq!(user("t1").name, "alice");
        assert_eq!(user("t1").uid, "u1");
        assert_eq!(user("t2").groups, ["dev", "ops"]);
        assert_eq!(user("t,3").name, "a \"b\"");
        for unknown in ["", "t", "t1 ", "alice"] {
            assert_eq!(file.user(unknown), None, "{unknown}");
        }
    }

    #[test]
    fn mistakes_are_refused_by_line() {
        for (last, expected) in [
            ("t2, b,2", "line 3: a value begins or ends with a space"),
            ("t2,b,2,\"x, y\"", "line 3: a value begins or ends with a space"),
            (",c,3", "line 3: its token is empty"),
            ("t1,d,4", "line 3: an earlier line has the same token"),
            ("t2,e,5,x,y", "line 3: it has more than 4 columns"),
        ] {
            let error =
                TokenFile::read(&format!("t1,a,1,\"x,y\"\r  \r{last}\r\n")).expect_err(last);
            assert!(error.starts_with(expected), "{error}");
        }
        let error = TokenFile::read("t,a,1\nt;b;2").expect_err("semicolons");
        assert!(error.starts_with("line 2: ") && error.ends_with("by commas"), "{error}");
    }

    #[test]
    fn errors_do_not_leak_tokens() {
        for text in ["secret,alice", "secret\"x,a,b", "\"secret,a,b", "\"secret\"x,a,b"] {
            let error = TokenFile::read(text).expect_err("a bad line");
            assert!(!error.contains("secret"), "{error}");
        }
        let file = TokenFile::read("secret,a,b").expect("a good line");
        assert!(!format!("{file:?}").contains("secret"));
    }
}
