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

/// Whether `text` begins with `record` as RFC 4180 writes it. The parser guesses at any other use of quotes.
fn is_quoted_well(mut text: &str, record: &[&str]) -> bool {
    record.iter().all(|field| {
        let quoted = format!("\"{}\"", field.replace('"', "\"\""));
        let is_plain = !text.starts_with('"') && !field.contains('"');
        let Some(rest) = text.strip_prefix(if is_plain { field } else { quoted.as_str() }) else {
            return false;
        };
        text = rest.strip_prefix(',').unwrap_or(rest);
        true
    })
}

impl TokenFile {
    /// Parses the file. Errors never include its content.
    pub fn read(text: &str) -> Result<TokenFile, String> {
        let mut users = HashMap::new();
        let mut format = csv::ReaderBuilder::new();
        let mut reader = format.has_headers(false).flexible(true).from_reader(text.as_bytes());
        let mut fields = csv::StringRecord::new();
        while reader.read_record(&mut fields).map_err(|_| "it is not CSV")? {
            let before = text[..reader.position().byte() as usize].trim_end_matches(['\r', '\n']);
            let refuse = |reason: &str| {
                let line = before.lines().flat_map(|line| line.split('\r')).count();
                Err(format!("line {line}: {reason}"))
            };
            let record = Vec::from_iter(&fields);
            if record.iter().any(|field| field.contains(['\r', '\n'])) {
                return refuse("a value has several lines; close its quote");
            }
            let start = fields.position().map_or(0, |position| position.byte() as usize);
            if !is_quoted_well(text[start..].trim_start_matches(['\r', '\n']), &record) {
                return refuse("a quote must enclose a whole value, and is doubled within one");
            }
            let (token, name, uid, rest) = match record[..] {
                [blank] if blank.trim().is_empty() => continue,
                [token, name, uid, ref rest @ ..] => (token, name, uid, rest),
                _ => {
                    return refuse(&format!(
                        "it must have at least 3 columns (token, user name, user uid), found {}; \
                         columns are separated by commas",
                        record.len()
                    ));
                }
            };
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
            let groups = groups.unwrap_or_default();
            let user = User { name: name.into(), uid: uid.into(), groups, ..User::default() };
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_have_users() {
        let text = "t1,alice,u1\nt2,bob,u2,\"dev,ops\"\r\n\n\"t,3\",\"a \"\"b\"\"\",u3,one,\n ";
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
            ("t2,b,2,\"dev\"ops", "line 3: a quote must enclose"),
            ("t2,b,2,dev\"", "line 3: a quote must enclose"),
            ("t2,b\"c,2", "line 3: a quote must enclose"),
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
        for text in ["secret,alice", "secret,a,1,\"x,y", "\"secret,a,b", "t,a,1,\"x\nsecret,b,2\n"]
        {
            let error = TokenFile::read(text).expect_err("a bad line");
            assert!(!error.contains("secret"), "{error}");
        }
        let file = TokenFile::read("secret,a,b").expect("a good line");
        assert!(!format!("{file:?}").contains("secret"));
    }
}
