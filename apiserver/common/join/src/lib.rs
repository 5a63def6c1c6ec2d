//! How a member joins a cluster with a token: the token, the messages of the join port, the rules of
//! admission, and the client. For Mainstay's own programs; nothing here is a stable interface.

pub mod admission;
pub mod admitted;
pub mod client;
pub mod limits;
pub mod protocol;
pub mod recorded;
pub mod restored;
pub mod returning;
pub mod token;
