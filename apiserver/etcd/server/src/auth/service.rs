//! The Auth service: users, roles, permissions and logins.

use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use mainstay_engine::StoreError;
use mainstay_engine::auth_version::AuthVersion;
use mainstay_net::grpc::Status;
use mainstay_proto::ResponseHeader;
use mainstay_proto::auth::{
    self as proto, AuthDisableRequest, AuthEnableRequest, AuthStatusRequest, AuthStatusResponse,
    AuthenticateRequest, AuthenticateResponse,
};
use mainstay_runtime::{run_blocking, timer};

use super::document;
use super::guard::Caller;
use super::required::{RequiredPermissions, Who};
use super::state::AuthState;
use crate::errors::{self, EtcdError, from_store};
use crate::{Authorized, EtcdServer, limits};

/// Login retries when the password changes during verification.
const LOGIN_ATTEMPTS: usize = 8;

fn header(server: &EtcdServer) -> Option<ResponseHeader> {
    Some(server.header(server.store.revision()))
}

/// Applies a change to the latest auth state with compare-and-swap, if the caller is root in that
/// state. Every core sees it once it is committed.
async fn change(
    server: &EtcdServer,
    caller: &Caller,
    apply: impl Fn(&mut AuthState) -> Result<(), EtcdError>,
) -> Result<Option<ResponseHeader>, Status> {
    let changing = timer::wait_timeout(limits::AUTH_CHANGE_QUEUE_WAIT, server.auth.changing.lock());
    let _changing = changing.await.ok_or(errors::TOO_MANY_REQUESTS)?;
    for _ in 0..limits::AUTH_CHANGE_ATTEMPTS {
        let newest = server.auth.newest().await?;
        let view = &newest.view;
        if view.state.enabled {
            let identity = server.auth.identify(caller, view)?;
            view.check(identity.as_ref(), &RequiredPermissions::who(Who::Root))?;
        }
        let mut state = view.state.clone();
        apply(&mut state)?;
        if state == view.state {
            return Ok(header(server));
        }
        let content = document::encode(&state);
        // A new version sends the requests of other members back, so only a lost right makes one.
        let version = if state.allows_all_of(&view.state) {
            newest.version
        } else {
            AuthVersion::of(Some(&content))
        };
        if content.len() > limits::AUTH_DOCUMENT_BYTES
            && newest.content.as_ref().is_none_or(|before| before.len() < content.len())
        {
            return Err(errors::AUTH_TOO_LARGE.into());
        }
        match server
            .store
            .swap_document(document::NAME, newest.content, version.attach(&content))
            .await
        {
            Ok(()) => return Ok(header(server)),
            Err(StoreError::DocumentChanged) => timer::sleep(limits::AUTH_CHANGE_WAIT).await,
            Err(error) => return Err(from_store(error)),
        }
    }
    Err(errors::TOO_MANY_REQUESTS.into())
}

pub(crate) async fn status(
    server: Authorized,
    _request: AuthStatusRequest,
) -> Result<AuthStatusResponse, Status> {
    let view = server.auth.view().await?;
    let AuthState { enabled, revision, .. } = view.state;
    Ok(AuthStatusResponse { header: header(&server), enabled, auth_revision: revision })
}

/// Issues a token for a valid password.
pub(crate) async fn authenticate(
    server: Authorized,
    request: AuthenticateRequest,
) -> Result<AuthenticateResponse, Status> {
    let options = server.auth.options.clone();
    for _ in 0..LOGIN_ATTEMPTS {
        let view = server.auth.view().await?;
        let user = match view.state.password_of(&request.name) {
            Ok(user) => Some(user),
            Err(errors::AUTH_FAILED) => None,
            Err(error) => return Err(error.into()),
        };
        let hashed = user.map(|user| user.password.clone());
        if !options.passwords.matches(request.password.clone(), hashed).await? {
            return Err(errors::AUTH_FAILED.into());
        }
        // Verification is slow. If the password changed meanwhile, a new token would be valid for a
        // password that was not verified.
        let newest = server.auth.view().await?;
        let since = |state: &AuthState| {
            let user = state.users.get(&request.name).map(|user| user.password_revision);
            (user, state.tokens_since, state.enabled)
        };
        if since(&newest.state) != since(&view.state) {
            continue;
        }
        let batch = if options.is_clustered {
            options.tokens.share_login(&server.server.store).await?
        } else {
            None
        };
        let name = request.name.clone();
        let revision = newest.state.revision;
        let token = run_blocking(move || options.tokens.make(&name, revision, batch)).await;
        let token = token.map_err(|_| errors::TOO_MANY_REQUESTS)??;
        return Ok(AuthenticateResponse { header: header(&server), token });
    }
    Err(errors::TOO_MANY_REQUESTS.into())
}

/// The request's base64 hash, or the hash of its password.
async fn hashed(server: &EtcdServer, password: String, hash: &str) -> Result<Bytes, Status> {
    if password.is_empty() && !hash.is_empty() {
        let hash = BASE64.decode(hash).map_err(|_| errors::NO_PASSWORD_USER)?;
        return Ok(hash.into());
    }
    Ok(server.auth.options.passwords.hash(password).await?)
}

/// An empty password is valid, unless the options say `no_password`.
pub(crate) async fn user_add(
    server: Authorized,
    caller: Rc<Caller>,
    request: proto::AuthUserAddRequest,
) -> Result<proto::AuthUserAddResponse, Status> {
    let proto::AuthUserAddRequest { name, password, options, hashed_password } = request;
    let password = if options.is_some_and(|options| options.no_password) {
        None
    } else {
        Some(hashed(&server, password, &hashed_password).await?)
    };
    let header = change(&server, &caller, |state| state.add_user(&name, password.as_ref())).await?;
    Ok(proto::AuthUserAddResponse { header })
}

/// As in etcd, an empty new password disables password logins.
pub(crate) async fn user_change_password(
    server: Authorized,
    caller: Rc<Caller>,
    request: proto::AuthUserChangePasswordRequest,
) -> Result<proto::AuthUserChangePasswordResponse, Status> {
    let proto::AuthUserChangePasswordRequest { name, password, hashed_password } = request;
    let password = if password.is_empty() && hashed_password.is_empty() {
        Bytes::new()
    } else {
        hashed(&server, password, &hashed_password).await?
    };
    let header = change(&server, &caller, |state| state.change_password(&name, &password)).await?;
    Ok(proto::AuthUserChangePasswordResponse { header })
}

pub(crate) async fn user_get(
    server: Authorized,
    request: proto::AuthUserGetRequest,
) -> Result<proto::AuthUserGetResponse, Status> {
    let roles = server.auth.view().await?.state.roles_of(&request.name)?;
    Ok(proto::AuthUserGetResponse { header: header(&server), roles })
}

pub(crate) async fn user_list(
    server: Authorized,
    _request: proto::AuthUserListRequest,
) -> Result<proto::AuthUserListResponse, Status> {
    let users = server.auth.view().await?.state.users.keys().cloned().collect();
    Ok(proto::AuthUserListResponse { header: header(&server), users })
}

pub(crate) async fn role_get(
    server: Authorized,
    request: proto::AuthRoleGetRequest,
) -> Result<proto::AuthRoleGetResponse, Status> {
    let permissions = server.auth.view().await?.state.permissions_of(&request.role)?;
    Ok(proto::AuthRoleGetResponse { header: header(&server), permissions })
}

pub(crate) async fn role_list(
    server: Authorized,
    _request: proto::AuthRoleListRequest,
) -> Result<proto::AuthRoleListResponse, Status> {
    let roles = server.auth.view().await?.state.roles.keys().cloned().collect();
    Ok(proto::AuthRoleListResponse { header: header(&server), roles })
}

/// Defines methods that make one change to the state.
macro_rules! changes {
    ($($name:ident($request:ty) -> $response:ident: |$state:ident, $argument:ident| $apply:expr;)*) => {$(
        pub(crate) async fn $name(
            server: Authorized,
            caller: Rc<Caller>,
            $argument: $request,
        ) -> Result<proto::$response, Status> {
            let header = change(&server, &caller, |$state| $apply).await?;
            Ok(proto::$response { header })
        }
    )*};
}

changes! {
    enable(AuthEnableRequest) -> AuthEnableResponse: |state, _request| state.enable();
    disable(AuthDisableRequest) -> AuthDisableResponse: |state, _request| {
        state.disable();
        Ok(())
    };
    user_delete(proto::AuthUserDeleteRequest) -> AuthUserDeleteResponse:
        |state, request| state.delete_user(&request.name);
    user_grant_role(proto::AuthUserGrantRoleRequest) -> AuthUserGrantRoleResponse:
        |state, request| state.grant_role(&request.user, &request.role);
    user_revoke_role(proto::AuthUserRevokeRoleRequest) -> AuthUserRevokeRoleResponse:
        |state, request| state.revoke_role(&request.name, &request.role);
    role_add(proto::AuthRoleAddRequest) -> AuthRoleAddResponse:
        |state, request| state.add_role(&request.name);
    role_delete(proto::AuthRoleDeleteRequest) -> AuthRoleDeleteResponse:
        |state, request| state.delete_role(&request.role);
    role_grant_permission(proto::AuthRoleGrantPermissionRequest)
        -> AuthRoleGrantPermissionResponse:
        |state, request| state.grant_permission(&request.name, request.permission.as_ref());
    role_revoke_permission(proto::AuthRoleRevokePermissionRequest)
        -> AuthRoleRevokePermissionResponse:
        |state, request| state.revoke_permission(&request.role, &request.key, &request.range_end);
}
