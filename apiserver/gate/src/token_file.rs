//! `--token-auth-file`: CSV lines of token, user, UID and groups.

use std::collections::HashMap;

use aws_lc_rs::digest;

use crate::User;

/// Users by token hash. The tokens themselves are not retained.
#[derive(Default)]
pub struct TokenFile(HashMap<Vec<u8>, User>);

impl std::fmt::Debug for TokenFile {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "TokenFile({} tokens)", self.0.len())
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
        for record in records(text.strip_prefix('\u{feff}').unwrap_or(text))? {
            let [token, name, uid, rest @ ..] = record.as_slice() else {
                return Err(format!(
                    "it must have at least 3 columns (token, user name, user uid), found {}",
                    record.len()
                ));
            };
            if token.is_empty() {
                continue;
            }
            let groups = rest.first().map(|groups| groups.split(',').map(str::to_owned).collect());
            let (name, uid) = (name.clone(), uid.clone());
            let user = User { name, uid, groups: groups.unwrap_or_default(), ..User::default() };
            users.insert(hash(token), user);
        }
        Ok(TokenFile(users))
    }

    pub fn user(&self, token: &str) -> Option<&User> {
        self.0.get(&hash(token))
    }
}

/// Parses CSV (RFC 4180).
fn records(text: &str) -> Result<Vec<Vec<String>>, String> {
    let mut records = Vec::new();
    let mut record = Vec::new();
    let mut field = String::new();
    let mut characters = text.chars().peekable();
    let mut quoted = false;
    let mut line = 1;
    while let Some(character) = characters.next() {
        line += usize::from(character == '\n');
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
            '\n' if !quoted => {
                if !(record.is_empty() && field.is_empty()) {
                    record.push(std::mem::take(&mut field));
                    records.push(std::mem::take(&mut record));
                }
            }
            other => field.push(other),
        }
    }
    if quoted {
        return Err(format!("line {line}: a quote has no end"));
    }
    if !(record.is_empty() && field.is_empty()) {
        record.push(field);
        records.push(record);
    }
    Ok(records)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_have_users() {
        let text =
            "\u{feff}t1,alice,u1\nt2,bob,u2,\"dev,ops\"\r\n\n\"t,3\",\"a \"\"b\"\"\",u3,one\n,x,y";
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
    fn errors_do_not_leak_tokens() {
        for text in ["secret,alice", "secret\"x,a,b", "\"secret,a,b", "\"secret\"x,a,b"] {
            let error = TokenFile::read(text).expect_err("a bad line");
            assert!(!error.contains("secret"), "{error}");
        }
        let file = TokenFile::read("secret,a,b").expect("a good line");
        assert!(!format!("{file:?}").contains("secret"));
    }
}
