//! A user as reviews describe it.

use mainstay_credentials::User;
use mainstay_json::{Value, json};

/// A user as a `UserInfo`.
pub fn user_info(user: &User) -> Value {
    let mut info = json!({"username": user.name, "groups": user.groups});
    if !user.uid.is_empty() {
        info["uid"] = user.uid.as_str().into();
    }
    if !user.extra.is_empty() {
        info["extra"] = json!(user.extra);
    }
    info
}
