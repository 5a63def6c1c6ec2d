//! What an operation on a core's ring belongs to, as the kernel's `user_data`.

/// A descriptor whose events end the core's wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    /// The eventfd through which other threads wake the core.
    Inbox,
    /// The epoll of the signals, and of the listeners that cannot accept on the ring.
    Epoll,
    /// The WAL's ring, if it has its own.
    Log,
}

/// What a socket may have pending on the ring, once each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    /// A receive, or a listener's accept.
    Input,
    /// Reports that a connection has broken, or has room again.
    Poll,
}

/// The numbers are those of sockets, except that of `Disk`, which the WAL chooses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Token {
    Disk(u32),
    Socket(Operation, usize),
    /// A cancellation that has failed.
    Cancel(Operation, usize),
    Send(usize),
    Watch(Source),
    Ignored,
}

impl From<Token> for u64 {
    fn from(token: Token) -> u64 {
        let (kind, number) = match token {
            Token::Disk(number) => (0, number as usize),
            Token::Socket(Operation::Input, number) => (1, number),
            Token::Socket(Operation::Poll, number) => (2, number),
            Token::Cancel(Operation::Input, number) => (3, number),
            Token::Cancel(Operation::Poll, number) => (4, number),
            Token::Send(number) => (5, number),
            Token::Watch(source) => (6, source as usize),
            Token::Ignored => (7, 0),
        };
        kind << 32 | number as u64
    }
}

impl From<u64> for Token {
    fn from(data: u64) -> Token {
        let number = data as u32 as usize;
        match data >> 32 {
            0 => Token::Disk(number as u32),
            1 => Token::Socket(Operation::Input, number),
            2 => Token::Socket(Operation::Poll, number),
            3 => Token::Cancel(Operation::Input, number),
            4 => Token::Cancel(Operation::Poll, number),
            5 => Token::Send(number),
            6 => Token::Watch([Source::Inbox, Source::Epoll, Source::Log][number]),
            _ => Token::Ignored,
        }
    }
}
