//! How a member joins a cluster with a token: the token, the messages of the join port, the rules of
//! admission, and the client. For Mainstay's own programs; nothing here is a stable interface.

#[doc(hidden)]
pub mod admission;
#[doc(hidden)]
pub mod admitted;
#[doc(hidden)]
pub mod client;
#[doc(hidden)]
pub mod limits;
#[doc(hidden)]
pub mod protocol;
#[doc(hidden)]
pub mod recorded;
#[doc(hidden)]
pub mod restored;
#[doc(hidden)]
pub mod returning;
#[doc(hidden)]
pub mod token;
