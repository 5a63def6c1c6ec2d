//! What an operation on a core's ring belongs to, as the kernel's `user_data`.

/// A descriptor whose events end the core's wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    /// The eventfd through which other threads wake the core.
    Inbox,
    /// The epoll of the listeners, the signals and the sockets that are full.
    Epoll,
    /// The WAL's ring, if it has its own.
    Log,
}

/// The numbers are those of sockets, except that of `Disk`, which the WAL chooses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Token {
    Disk(u32),
    Receive(usize),
    /// The cancellation of a receive.
    Cancel(usize),
    Send(usize),
    Watch(Source),
    Ignored,
}

impl From<Token> for u64 {
    fn from(token: Token) -> u64 {
        let (kind, number) = match token {
            Token::Disk(number) => (0, number as usize),
            Token::Receive(number) => (1, number),
            Token::Cancel(number) => (2, number),
            Token::Send(number) => (3, number),
            Token::Watch(source) => (4, source as usize),
            Token::Ignored => (5, 0),
        };
        kind << 32 | number as u64
    }
}

impl From<u64> for Token {
    fn from(data: u64) -> Token {
        let number = data as u32 as usize;
        match data >> 32 {
            0 => Token::Disk(number as u32),
            1 => Token::Receive(number),
            2 => Token::Cancel(number),
            3 => Token::Send(number),
            4 => Token::Watch([Source::Inbox, Source::Epoll, Source::Log][number]),
            _ => Token::Ignored,
        }
    }
}
