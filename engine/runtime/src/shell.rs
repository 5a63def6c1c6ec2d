//! Command lines: those that we print for a shell, and this process's own.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;

/// `word` as one word of a shell command. A plain word stays as it is.
#[must_use]
pub fn quoted(word: impl AsRef<OsStr>) -> String {
    let bytes = word.as_ref().as_bytes();
    if bytes.is_empty() {
        return "''".to_owned();
    }
    let quoter = shlex::Quoter::new().allow_nul(true);
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        match chunk.valid() {
            plain if is_plain(plain) => text.push_str(plain),
            other => text.push_str(&quoter.quote(other).expect("only a NUL can be refused")),
        }
        for byte in chunk.invalid() {
            text.push_str(&format!(r#""$(printf '\{byte:03o}')""#));
        }
    }
    text
}

/// `shlex` would also quote `--flag=a,b`, which no shell needs. zsh expands a leading `=`.
fn is_plain(text: &str) -> bool {
    !text.starts_with('=')
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_=./:,@%+".contains(&byte))
}

/// Overwrites every occurrence of `secret` in this process's arguments with `x`, because every
/// user of the machine can read them. `std::env::args` returns the changed arguments afterwards.
///
/// # Errors
/// An argument has the secret, and `/proc/self` does not let the process change it.
pub fn hide_argument(secret: &str) -> io::Result<()> {
    let secret = secret.as_bytes();
    let mut offsets = Vec::new();
    let mut start = 0;
    for argument in std::env::args_os().filter(|_| !secret.is_empty()) {
        let windows = argument.as_bytes().windows(secret.len()).enumerate();
        offsets.extend(windows.filter(|(_, window)| *window == secret).map(|(at, _)| start + at));
        start += argument.len() + 1;
    }
    if offsets.is_empty() {
        return Ok(());
    }
    // The kernel's list is longer than ours if the dynamic loader was run as the program.
    let address = end_of_arguments()?.checked_sub(start as u64).ok_or_else(no_address)?;
    let memory = fs::File::options().read(true).write(true).open("/proc/self/mem")?;
    // An emulator can report the address of other arguments than the program's.
    let mut found = vec![0; secret.len()];
    for &offset in &offsets {
        memory.read_exact_at(&mut found, address + offset as u64)?;
        if found != secret {
            return Err(no_address());
        }
    }
    found.fill(b'x');
    offsets.iter().try_for_each(|&offset| memory.write_all_at(&found, address + offset as u64))
}

/// `arg_end`, which is field 49 of proc_pid_stat(5). Field 2, the name, can have any character.
fn end_of_arguments() -> io::Result<u64> {
    let stat = fs::read("/proc/self/stat")?;
    let stat = String::from_utf8_lossy(&stat);
    let field = stat.rsplit_once(')').and_then(|(_, rest)| rest.split_whitespace().nth(49 - 3));
    field.and_then(|field| field.parse().ok()).ok_or_else(no_address)
}

fn no_address() -> io::Error {
    io::Error::other("/proc/self/stat does not have the address of the arguments")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn plain_words_stay_unquoted() {
        for word in ["/var/lib/mainstay", "--peers=a=https://a:2380,b=https://b:2380"] {
            assert_eq!(quoted(word), word);
        }
        assert_eq!(quoted("/my data"), "'/my data'");
    }

    #[test]
    fn a_shell_reads_each_word_back() {
        let words: [&[u8]; 6] = [
            b"",
            b"/it's my data",
            b"$HOME `id` \"a\" \\ !",
            b"~/*",
            b"a\nb",
            b"\xff \xc3\xa9\xfe",
        ];
        for word in words {
            let script = format!("printf '<%s>' {} end", quoted(OsStr::from_bytes(word)));
            let output = Command::new("sh").args(["-c", &script]).output().unwrap();
            assert_eq!(output.stdout, [b"<", word, b"><end>"].concat(), "{script}");
        }
    }

    #[test]
    fn a_secret_leaves_the_process_list() {
        const SECRET: &str = "s3cret";
        if !std::env::args().any(|argument| argument.contains(SECRET)) {
            hide_argument(SECRET).unwrap();
            // The harness takes the further arguments as names of tests.
            let output = Command::new(std::env::current_exe().unwrap())
                .args(["a_secret_leaves_the_process_list", "t=s3cret,s3cret", "a=b", SECRET])
                .output()
                .unwrap();
            let report = String::from_utf8_lossy(&output.stdout);
            assert!(output.status.success() && report.contains("1 passed"), "{report}");
            return;
        }
        hide_argument("").unwrap();
        hide_argument(SECRET).unwrap();
        let listed = fs::read_to_string("/proc/self/cmdline").unwrap();
        assert!(listed.ends_with("\0t=xxxxxx,xxxxxx\0a=b\0xxxxxx\0"), "{listed:?}");
    }
}
