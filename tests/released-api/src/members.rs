//! The members of the released types.

macro_rules! fields {
    ($type:ty: $($name:ident)*) => { const _: fn(&$type) = |value| { $(let _ = &value.$name;)* }; };
}
macro_rules! variants {
    ($type:path: $($name:ident)*) => { const _: () = { use $type as ReleasedEnum; use ReleasedEnum::{$($name),*}; }; };
}
/// Like `fields` and `variants`, and also fails if the type has gained a member.
macro_rules! all_fields {
    ($type:path: $($name:ident)*) => { const _: fn($type) = |value| { let $type { $($name: _),* } = value; }; };
}
macro_rules! all_variants {
    ($type:path: $($name:ident)*) => { const _: fn($type) = |value| { use $type as ReleasedEnum; match value { $(ReleasedEnum::$name { .. })|* => {} } }; };
}
macro_rules! methods {
    ($type:ty: $($name:ident)*) => { const _: fn() = || { $(let _ = <$type>::$name;)* }; };
}

methods!(mainstay_apiserver::cli::AddressRange: first);
fields!(mainstay_apiserver::cli::AddressRange: network prefix);
fields!(mainstay_apiserver::cli::AdmissionFlags: enable_admission_plugins disable_admission_plugins
    admission_control_config_file default_not_ready_toleration_seconds
    default_unreachable_toleration_seconds);
fields!(mainstay_apiserver::cli::AggregationFlags: proxy_client_cert_file proxy_client_key_file
    egress_selector_config_file enable_aggregator_routing aggregator_reject_forwarding_redirect);
fields!(mainstay_apiserver::cli::ApiserverFlags: etcd_servers etcd_servers_overrides etcd_cafile
    etcd_certfile etcd_keyfile serve);
fields!(mainstay_apiserver::cli::AuditFlags: audit_policy_file audit_log_path audit_log_format
    audit_log_mode audit_log_batch_buffer_size audit_log_maxsize audit_log_maxbackup
    audit_log_maxage audit_log_compress audit_log_truncate_enabled audit_log_truncate_max_event_size
    audit_webhook_config_file audit_webhook_mode audit_webhook_version
    audit_webhook_batch_buffer_size audit_webhook_batch_max_size audit_webhook_batch_max_wait
    audit_webhook_batch_throttle_enable audit_webhook_batch_throttle_qps
    audit_webhook_batch_throttle_burst audit_webhook_truncate_enabled
    audit_webhook_truncate_max_event_size audit_webhook_truncate_max_batch_size
    audit_webhook_initial_backoff);
fields!(mainstay_apiserver::cli::AuthenticationFlags: anonymous_auth api_audiences
    enable_bootstrap_token_auth token_auth_file service_account_issuer
    service_account_signing_key_file service_account_key_file service_account_jwks_uri
    service_account_max_token_expiration service_account_extend_token_expiration front_proxy
    providers);
methods!(mainstay_apiserver::cli::AuthorizationFlags: check);
fields!(mainstay_apiserver::cli::AuthorizationFlags: authorization_mode authorization_policy_file
    authorization_config authorization_webhook_config_file authorization_webhook_version
    authorization_webhook_cache_authorized_ttl authorization_webhook_cache_unauthorized_ttl);
methods!(mainstay_apiserver::cli::BoundFlags: of_etcd of_kubernetes held_bytes);
fields!(mainstay_apiserver::cli::BoundFlags: max_connections max_concurrent_streams max_held_bytes
    max_request_bytes grpc_keepalive_min_time grpc_keepalive_interval grpc_keepalive_timeout);
methods!(mainstay_apiserver::cli::Cli: read full_command);
fields!(mainstay_apiserver::cli::Cli: command serve);
methods!(mainstay_apiserver::cli::ClusterFlags: ask_for_company peer_listeners check options
    initial);
fields!(mainstay_apiserver::cli::ClusterFlags: listen_peer_urls initial_advertise_peer_urls
    initial_cluster initial_cluster_state initial_cluster_token force_new_cluster heartbeat_interval
    election_timeout pre_vote strict_reconfig_check max_learners peer_tls);
variants!(mainstay_apiserver::cli::ClusterState: New Existing);
variants!(mainstay_apiserver::cli::Command: Serve Store Apiserver);
fields!(mainstay_apiserver::cli::EncryptionFlags: encryption_provider_config
    encryption_provider_config_automatic_reload);
methods!(mainstay_apiserver::cli::EtcdFlags: retention quota);
all_fields!(mainstay_apiserver::cli::EtcdFlags: auto_compaction_mode auto_compaction_retention
    quota_backend_bytes max_txn_ops listen_metrics_urls without_effect);
fields!(mainstay_apiserver::cli::FrontProxyFlags: requestheader_client_ca_file
    requestheader_allowed_names requestheader_username_headers requestheader_uid_headers
    requestheader_group_headers requestheader_extra_headers_prefix);
fields!(mainstay_apiserver::cli::KubeletFlags: kubelet_client_certificate kubelet_client_key
    kubelet_certificate_authority kubelet_preferred_address_types kubelet_port kubelet_timeout);
all_fields!(mainstay_apiserver::cli::KubernetesFlags: allow_privileged service_node_port_range event_ttl
    etcd_compaction_interval tls_sni_cert_key kubernetes_service_node_port external_hostname
    disable_http2_serving etcd_prefix without_effect);
variants!(mainstay_apiserver::cli::ListenAddress: Tcp Unix);
methods!(mainstay_apiserver::cli::ListenUrl: tcp);
fields!(mainstay_apiserver::cli::ListenUrl: tls address);
variants!(mainstay_apiserver::cli::LogLevel: Error Warn Info Debug);
variants!(mainstay_apiserver::cli::Mode: Node Rbac Abac AlwaysAllow AlwaysDeny Webhook);
fields!(mainstay_apiserver::cli::NamedCertificate: certificate key names);
fields!(mainstay_apiserver::cli::PeerTlsFlags: peer_cert_file peer_key_file peer_client_cert_file
    peer_client_key_file peer_trusted_ca_file peer_client_cert_auth peer_auto_tls peer_crl_file
    peer_cert_allowed_cn peer_cert_allowed_hostname peer_skip_client_san_verification);
fields!(mainstay_apiserver::cli::ProviderFlags: authentication_config oidc_issuer_url oidc_client_id
    oidc_ca_file oidc_username_claim oidc_username_prefix oidc_groups_claim oidc_groups_prefix
    oidc_signing_algs oidc_required_claim authentication_token_webhook_config_file
    authentication_token_webhook_version authentication_token_webhook_cache_ttl);
fields!(mainstay_apiserver::cli::RequestFlags: enable_priority_and_fairness max_requests_inflight
    max_mutating_requests_inflight request_timeout min_request_timeout goaway_chance
    shutdown_delay_duration shutdown_send_retry_after cors_allowed_origins
    strict_transport_security_directives);
all_fields!(mainstay_apiserver::cli::ServeFlags: store bind_address advertise_address secure_port
    tls_cert_file tls_private_key_file client_ca_file service_cluster_ip_range runtime_config
    kubernetes admission kubelet authentication authorization aggregation requests audit encryption
    controllers);
fields!(mainstay_apiserver::cli::ServersOverride: group resource servers);
all_fields!(mainstay_apiserver::cli::StoreFlags: data_dir name listen_client_urls advertise_client_urls
    listen_client_http_urls unix_socket_mode tls bounds watch_progress_notify_interval auth_token
    auth_token_ttl bcrypt_cost cores durability log_level feature_gates cluster etcd);
methods!(mainstay_apiserver::cli::TlsFlags: asks_for_certificates allowed_names policy);
fields!(mainstay_apiserver::cli::TlsFlags: cert_file key_file auto_tls trusted_ca_file
    client_cert_auth client_crl_file client_cert_allowed_cn client_cert_allowed_hostname
    cipher_suites tls_min_version tls_max_version);
methods!(mainstay_apiserver::etcd::AuthOptions: new);
methods!(mainstay_apiserver::etcd::Door: new handle monitor);
fields!(mainstay_apiserver::etcd::DoorOptions: name client_urls peer_urls election progress_interval
    transaction_operations alarms request_bytes auth);
methods!(mainstay_apiserver::etcd::Kind: label);
variants!(mainstay_apiserver::etcd::Kind: Unary ServerStream BidiStream);
methods!(mainstay_apiserver::etcd::alarm::Alarms: new load follow watch_quota);
methods!(mainstay_apiserver::etcd::alarm::Quota: of_flag bytes);
variants!(mainstay_apiserver::etcd::auto_compaction::Mode: Periodic Revision);
methods!(mainstay_apiserver::etcd::auto_compaction::Retention: parse);
variants!(mainstay_apiserver::etcd::auto_compaction::Retention: Time Revisions);
methods!(mainstay_apiserver::kube::Kube: new on remotes remote discovery custom_open_api
    start_following finish start_background wait_for_bootstrap is_bootstrapped_within
    is_bootstrapped);
fields!(mainstay_apiserver::kube::Kube: registry kubelets authentication options store shutdown
    writes_in_flight fairness);
fields!(mainstay_apiserver::kube::KubeOptions: advertise_address service_addresses choices
    told_to_others authentication controllers authorization admission kubelets aggregation
    aggregated terms fairness audit encryption bootstrapped);
fields!(mainstay_apiserver::kube::admission::Deletion: user notes of_collection);
methods!(mainstay_apiserver::kube::admission::Settings: read);
fields!(mainstay_apiserver::kube::admission::Settings: enabled not_ready_seconds unreachable_seconds
    pod_security charges);
methods!(mainstay_apiserver::kube::admission::extension::Extensions: expect changes_nothing
    refuses_nothing ignore change check);
methods!(mainstay_apiserver::kube::admission::extension::attributes::Attributes: new is_of_namespace
    namespace kind_in equivalents shown_name namespace_object namespace_labels show convert
    read_changed request);
fields!(mainstay_apiserver::kube::admission::extension::attributes::Attributes: registry operation
    target name user notes dry_run options);
fields!(mainstay_apiserver::kube::admission::extension::attributes::Objects: new old);
methods!(mainstay_apiserver::kube::admission::extension::attributes::Operation: name);
variants!(mainstay_apiserver::kube::admission::extension::attributes::Operation: Create Update
    Delete Connect);
fields!(mainstay_apiserver::kube::admission::extension::attributes::Shown: entry new old);
methods!(mainstay_apiserver::kube::admission::extension::conditions::Conditions: read is_empty
    hold);
methods!(mainstay_apiserver::kube::admission::extension::expressions::Expression: text problem
    program);
methods!(mainstay_apiserver::kube::admission::extension::expressions::Language: of_webhook typed
    of_policy without_variables without_authorizer with_patches add_variable compile);
variants!(mainstay_apiserver::kube::admission::extension::expressions::Problem: Failed OutOfBudget);
variants!(mainstay_apiserver::kube::admission::extension::expressions::Wanted: Anything Bool Text
    TextOrNull Object Patches);
methods!(mainstay_apiserver::kube::admission::extension::matching::Matching: of_webhook of_policy
    entry selects);
methods!(mainstay_apiserver::kube::admission::extension::reinvocation::Reinvocation: begin_second
    changed called is_due end);
fields!(mainstay_apiserver::kube::admission::extension::reinvocation::Rounds: is_second wants_second
    webhooks policies);
methods!(mainstay_apiserver::kube::admission::extension::scene::Facts: new);
fields!(mainstay_apiserver::kube::admission::extension::scene::Facts: object);
methods!(mainstay_apiserver::kube::admission::extension::scene::Scene: new evaluate);
methods!(mainstay_apiserver::kube::admission::plugins::Enabled: select in_order
    has_no_more_than_default has);
methods!(mainstay_apiserver::kube::admission::plugins::Plugin: named);
methods!(mainstay_apiserver::kube::admission::policy::definition::Action: name);
variants!(mainstay_apiserver::kube::admission::policy::definition::Action: Deny Warn Audit);
methods!(mainstay_apiserver::kube::admission::policy::definition::Binding: read);
fields!(mainstay_apiserver::kube::admission::policy::definition::Binding: name matching params
    actions);
fields!(mainstay_apiserver::kube::admission::policy::definition::Bound: policy bindings);
variants!(mainstay_apiserver::kube::admission::policy::definition::Mutation: Apply JsonPatch);
fields!(mainstay_apiserver::kube::admission::policy::definition::ParamKind: api_version kind);
fields!(mainstay_apiserver::kube::admission::policy::definition::ParamRef: name namespace selector
    denies_without);
methods!(mainstay_apiserver::kube::admission::policy::definition::Policy: read);
fields!(mainstay_apiserver::kube::admission::policy::definition::Policy: name matching params
    fails_open conditions variables validations annotations mutations is_reinvoked);
fields!(mainstay_apiserver::kube::admission::policy::definition::Validation: rule message
    message_expression reason);
methods!(mainstay_apiserver::kube::admission::quota::charges::Charges: expect_others wrote is_quiet
    begin settled);
methods!(mainstay_apiserver::kube::admission::webhook::hook::Hook: read_all);
fields!(mainstay_apiserver::kube::admission::webhook::hook::Hook: configuration name id callee
    matching conditions fails_open takes_dry_runs timeout version is_reinvoked);
variants!(mainstay_apiserver::kube::admission::webhook::hook::Kind: Mutating Validating);
variants!(mainstay_apiserver::kube::admission::webhook::hook::ReviewVersion: V1 V1Beta1);
fields!(mainstay_apiserver::kube::aggregation::AggregationOptions: tls to_endpoints
    tells_redirects);
fields!(mainstay_apiserver::kube::aggregation::Described: resources open_api);
fields!(mainstay_apiserver::kube::aggregation::Remote: name group version group_priority
    version_priority namespace service port tls is_available described);
methods!(mainstay_apiserver::kube::aggregation::Table: generation remotes);
methods!(mainstay_apiserver::kube::answer::GzipStream: new push finish);
methods!(mainstay_apiserver::kube::audit::Auditor: render);
fields!(mainstay_apiserver::kube::audit::Auditor: policy log webhook logged_bytes sent_bytes);
methods!(mainstay_apiserver::kube::audit::Trail: is_kept begin impersonated decided sent finish);
fields!(mainstay_apiserver::kube::audit::event::Constraint: impersonation_constraint);
methods!(mainstay_apiserver::kube::audit::event::Event: line short_line);
fields!(mainstay_apiserver::kube::audit::event::Event: kind api_version level audit_id stage
    request_uri verb user impersonated_user authentication_metadata source_addresses user_agent
    object_ref response_status request_object response_object request_received_timestamp
    stage_timestamp annotations);
methods!(mainstay_apiserver::kube::audit::event::Person: of);
fields!(mainstay_apiserver::kube::audit::event::Reference: resource namespace name uid api_group
    api_version resource_version subresource);
methods!(mainstay_apiserver::kube::audit::event::Status: code of);
methods!(mainstay_apiserver::kube::audit::log::Log: open send write);
fields!(mainstay_apiserver::kube::audit::log::Log: mode lost);
fields!(mainstay_apiserver::kube::audit::log::Settings: path mode most_bytes backups days compress
    waiting);
methods!(mainstay_apiserver::kube::audit::policy::Level: text);
variants!(mainstay_apiserver::kube::audit::policy::Level: None Metadata Request RequestResponse);
methods!(mainstay_apiserver::kube::audit::policy::Policy: read ruling);
fields!(mainstay_apiserver::kube::audit::policy::Ruling: level omitted omit_managed_fields);
methods!(mainstay_apiserver::kube::audit::policy::Stage: text);
variants!(mainstay_apiserver::kube::audit::policy::Stage: RequestReceived ResponseStarted
    ResponseComplete Panic);
fields!(mainstay_apiserver::kube::audit::waiting::Settings: mode events bytes batch_events
    batch_bytes longest_wait rate);
fields!(mainstay_apiserver::kube::audit::waiting::Waiter: line written);
methods!(mainstay_apiserver::kube::audit::waiting::Waiting: new push is_due take);
methods!(mainstay_apiserver::kube::audit::webhook::Webhook: read send write run finish);
fields!(mainstay_apiserver::kube::audit::webhook::Webhook: mode lost);
variants!(mainstay_apiserver::kube::audit::written::Mode: Batch Blocking BlockingStrict);
methods!(mainstay_apiserver::kube::audit::written::Written: tell wait);
methods!(mainstay_apiserver::kube::authn::Authentication: new believe user user_of_token);
fields!(mainstay_apiserver::kube::authn::Authentication: settings);
fields!(mainstay_apiserver::kube::authn::Settings: issuer token_seconds_max extends_tokens keys_url
    token_file bootstrap_tokens front_proxy providers configuration webhook anonymous);
methods!(mainstay_apiserver::kube::authn::Vouchers: make);
fields!(mainstay_apiserver::kube::authn::bearer::Known: user audiences);
methods!(mainstay_apiserver::kube::authn::settings::Anonymous: allows);
fields!(mainstay_apiserver::kube::authn::settings::Anonymous: enabled paths);
fields!(mainstay_apiserver::kube::authn::settings::FrontProxy: headers allowed_names authorities
    client_authorities);
fields!(mainstay_apiserver::kube::authn::webhook::TokenWebhook: reviewer version kept_for);
methods!(mainstay_apiserver::kube::authz::Attributes: of);
fields!(mainstay_apiserver::kube::authz::Attributes: verb group version resource subresource name
    namespace path fields labels);
methods!(mainstay_apiserver::kube::authz::Decision: is_allowed why);
fields!(mainstay_apiserver::kube::authz::Decision: verdict reason error);
fields!(mainstay_apiserver::kube::authz::Settings: authorizers file policies);
variants!(mainstay_apiserver::kube::authz::authorizers::Authorizer: Node Rbac Abac AlwaysAllow
    AlwaysDeny Webhook);
methods!(mainstay_apiserver::kube::authz::authorizers::Authorizers: new replace);
fields!(mainstay_apiserver::kube::authz::authorizers::Listing: rules incomplete errors);
variants!(mainstay_apiserver::kube::authz::authorizers::Verdict: Allow Deny NoOpinion);
methods!(mainstay_apiserver::kube::authz::rbac::Grant: reason);
fields!(mainstay_apiserver::kube::authz::rbac::Grant: rule);
methods!(mainstay_apiserver::kube::authz::rbac::Policy: put remove retain visit allows rules_of
    rules_of_role rules_selected);
variants!(mainstay_apiserver::kube::authz::reconcile::Step: Nothing Update Replace);
fields!(mainstay_apiserver::kube::authz::webhook::Webhook: name reviewer version allowed_for
    refused_for on_failure conditions);
variants!(mainstay_apiserver::kube::browsers::Asked: Beforehand Really);
methods!(mainstay_apiserver::kube::browsers::Browsers: new tell);
methods!(mainstay_apiserver::kube::callout::Callee: read ask);
variants!(mainstay_apiserver::kube::callout::Place: Address Host);
methods!(mainstay_apiserver::kube::chain::Call: header accept representation);
fields!(mainstay_apiserver::kube::chain::Call: head info query warnings turn trail phase);
methods!(mainstay_apiserver::kube::codec::Decoded: strict_problem warnings);
fields!(mainstay_apiserver::kube::codec::Decoded: value strict_errors);
variants!(mainstay_apiserver::kube::codec::Format: Json Yaml Protobuf Cbor);
variants!(mainstay_apiserver::kube::codec::ObjectError: Unrecognized CannotBeHandled);
fields!(mainstay_apiserver::kube::codec::TypeMeta: api_version kind);
methods!(mainstay_apiserver::kube::codec::json::Parser: behind is_at_end opens goes_on key key_is
    is_text text accepts_null boolean whole_number skip);
fields!(mainstay_apiserver::kube::codec::json::Skipped: json is_compact);
methods!(mainstay_apiserver::kube::codec::node::Node: from_value into_value member word);
variants!(mainstay_apiserver::kube::codec::node::Node: Null Boolean Number String List Object);
fields!(mainstay_apiserver::kube::codec::protobuf::Envelope: meta raw);
methods!(mainstay_apiserver::kube::codec::protobuf::ListEncoder: message put_item item_bytes
    around);
fields!(mainstay_apiserver::kube::codec::protobuf::ListEncoder: schema item_type type_meta);
methods!(mainstay_apiserver::kube::codec::protobuf::Stencils: new transcode);
methods!(mainstay_apiserver::kube::codec::protobuf::heartbeat::Echo: at);
fields!(mainstay_apiserver::kube::codec::protobuf::heartbeat::Parts: revision renewed managed sent);
methods!(mainstay_apiserver::kube::codec::protobuf::heartbeat::Sent: echo);
methods!(mainstay_apiserver::kube::codec::yaml::Document: strict_error);
fields!(mainstay_apiserver::kube::codec::yaml::Document: node duplicates);
fields!(mainstay_apiserver::kube::controllers::ControllerOptions: selected root_certificate signer
    authentication);
all_fields!(mainstay_apiserver::kube::controllers::desk::Desk: registry options queue graph
    empty_since_ms quotas elsewhere_until_ms);
variants!(mainstay_apiserver::kube::controllers::desk::Next: Done Again);
methods!(mainstay_apiserver::kube::controllers::garbage::graph::Graph: knows is_empty put remove
    owner dependents_of any_waits blocking);
variants!(mainstay_apiserver::kube::controllers::garbage::graph::Look: Owner Dependent Leaving);
methods!(mainstay_apiserver::kube::controllers::lead::Lead: is_held hold);
methods!(mainstay_apiserver::kube::controllers::names::Selected: read has is_empty);
methods!(mainstay_apiserver::kube::controllers::namespace::conditions::Remaining: is_nothing tell);
fields!(mainstay_apiserver::kube::controllers::namespace::conditions::Remaining: objects finalizers
    errors);
methods!(mainstay_apiserver::kube::controllers::queue::Queue: new add take next_due_ms succeeded
    failed take_overflow is_empty);
fields!(mainstay_apiserver::kube::controllers::queue::Task: controller about);
methods!(mainstay_apiserver::kube::controllers::seen::Metadata: read of owners is_leaving
    has_finalizer);
fields!(mainstay_apiserver::kube::controllers::seen::Metadata: uid owner_references finalizers
    deletion_timestamp);
fields!(mainstay_apiserver::kube::controllers::seen::OwnerReference: api_version kind name uid
    block_owner_deletion);
methods!(mainstay_apiserver::kube::controllers::seen::Seen: read is_gone namespace new_object
    old_object may_have_had may_be_leaving);
fields!(mainstay_apiserver::kube::controllers::seen::Seen: key resource about new old);
methods!(mainstay_apiserver::kube::crd::CustomType: complete validate validate_status check_rules);
fields!(mainstay_apiserver::kube::crd::CustomType: kind schema columns deprecation scale has_status
    is_terminating has_defaults conversion);
fields!(mainstay_apiserver::kube::crd::Row: resource custom);
fields!(mainstay_apiserver::kube::crd::ScalePaths: replicas status_replicas selector);
methods!(mainstay_apiserver::kube::crd::cel::correlation::OldElements: new of);
methods!(mainstay_apiserver::kube::crd::cel::correlation::Pair: field element is_unchanged);
fields!(mainstay_apiserver::kube::crd::cel::correlation::Pair: new old schema);
fields!(mainstay_apiserver::kube::crd::cel::evaluate::Outcome: errors warnings);
methods!(mainstay_apiserver::kube::crd::conversion::Conversion: read convert);
methods!(mainstay_apiserver::kube::crd::json_path::JsonPath: parse text fields find find_all);
methods!(mainstay_apiserver::kube::crd::schema::CustomSchema: new packed value types patterns
    rules);
methods!(mainstay_apiserver::kube::crd::schema::Packed: new is unpack);
methods!(mainstay_apiserver::kube::discovery::Discovery: new after document aggregated
    with_remotes);
methods!(mainstay_apiserver::kube::discovery::Document: json new compressed hash);
fields!(mainstay_apiserver::kube::discovery::Document: bytes etag);
methods!(mainstay_apiserver::kube::discovery::openapi::CustomOpenApi: with_remotes hashes hash
    document swagger);
variants!(mainstay_apiserver::kube::discovery::openapi::Form: Json Protobuf);
methods!(mainstay_apiserver::kube::discovery::openapi::OpenApi: builtin new index document hash
    swagger);
methods!(mainstay_apiserver::kube::encoding::BodyFormat: of_content_type);
variants!(mainstay_apiserver::kube::encoding::BodyFormat: Json Yaml Protobuf Cbor);
methods!(mainstay_apiserver::kube::fairness::Fairness: new admit configure keep_up reports
    keep_counting answer_questions);
fields!(mainstay_apiserver::kube::fairness::Fairness: shared);
methods!(mainstay_apiserver::kube::fairness::Held: begun);
methods!(mainstay_apiserver::kube::fairness::Turn: take add_headers);
methods!(mainstay_apiserver::kube::fairness::counts::FlowCounts: refuse all_refused merge);
fields!(mainstay_apiserver::kube::fairness::counts::FlowCounts: dispatched refused seats
    queue_length watchers waited executed waiting waiting_seats executing executing_seats);
methods!(mainstay_apiserver::kube::fairness::in_flight::InFlight: begin);
fields!(mainstay_apiserver::kube::fairness::level::Detail: schema user call);
methods!(mainstay_apiserver::kube::fairness::level::Level: new configure look publish_demand);
fields!(mainstay_apiserver::kube::fairness::level::Level: name uid spec bounds quiescing queues
    retry shared);
methods!(mainstay_apiserver::kube::fairness::level::Pass: ask waits wait);
fields!(mainstay_apiserver::kube::fairness::level::Schema: name uid spec level counts);
fields!(mainstay_apiserver::kube::fairness::report::LevelReport: name quiescing idle waiting
    executing seats_in_use bounds limit loan queues requests flows);
fields!(mainstay_apiserver::kube::fairness::report::QueueReport: waiting executing seats_in_use
    next_start waiting_seats waiting_work);
methods!(mainstay_apiserver::kube::fairness::report::Reports: gather asked answer);
fields!(mainstay_apiserver::kube::fairness::report::RequestReport: schema queue place distinguisher
    arrived begun first_seats last_seats lingers_us details);
methods!(mainstay_apiserver::kube::fairness::shared::CorePart: publish observe);
fields!(mainstay_apiserver::kube::fairness::shared::Loan: demand target fair_part);
methods!(mainstay_apiserver::kube::fairness::shared::Settings: seats);
fields!(mainstay_apiserver::kube::fairness::shared::Settings: priorities reads writes);
methods!(mainstay_apiserver::kube::fairness::shared::Shared: new join cores level size set_sizes
    lend);
fields!(mainstay_apiserver::kube::fairness::shared::Shared: settings watchers reports reading
    writing);
methods!(mainstay_apiserver::kube::fairness::shared::SharedLevel: join limit begin_with loan
    part_of);
fields!(mainstay_apiserver::kube::fairness::shared::Watched: group resource namespace name);
methods!(mainstay_apiserver::kube::fairness::shared::Watchers: count interested);
variants!(mainstay_apiserver::kube::follow::Change: Found Only Set Removed);
methods!(mainstay_apiserver::kube::gates::Gates: parse choose);
methods!(mainstay_apiserver::kube::health::Check: elsewhere);
methods!(mainstay_apiserver::kube::health::Facts: checks);
fields!(mainstay_apiserver::kube::health::Facts: stopping bootstrapped storage_works);
fields!(mainstay_apiserver::kube::health::Report: code text);
fields!(mainstay_apiserver::kube::lists::Style: representation include gzip now);
methods!(mainstay_apiserver::kube::measures::Labels: of);
fields!(mainstay_apiserver::kube::measures::Labels: verb group version resource subresource scope
    dry_run);
methods!(mainstay_apiserver::kube::measures::Running: short watch);
methods!(mainstay_apiserver::kube::outside::Reviewer: new with_first_delay ask tell);
variants!(mainstay_apiserver::kube::patch::apply::ApplyError: Conflicts BadRequest Internal);
methods!(mainstay_apiserver::kube::patch::apply::Conflict: CAUSE cause_message);
fields!(mainstay_apiserver::kube::patch::apply::Conflict: manager path);
methods!(mainstay_apiserver::kube::patch::apply::Conflicts: list);
methods!(mainstay_apiserver::kube::patch::apply::FieldFilter: except_fields);
variants!(mainstay_apiserver::kube::patch::apply::FieldFilter: All Except);
methods!(mainstay_apiserver::kube::patch::apply::FieldSet: of_fields is_empty insert contains merge
    intersection subtract subtract_recursively paths);
variants!(mainstay_apiserver::kube::patch::apply::Operation: Apply Update);
variants!(mainstay_apiserver::kube::patch::apply::PathElement: Field Key Value Index);
fields!(mainstay_apiserver::kube::patch::apply::Request: schema type_id api_version manager
    subresource now filter);
methods!(mainstay_apiserver::kube::patch::json::JsonPatchError: is_failed_test);
variants!(mainstay_apiserver::kube::patch::json::JsonPatchError: Decode TooManyOperations
    DoesNotApply);
variants!(mainstay_apiserver::kube::patch::merge::MergePatchError: NotAnObject TooDeep Null);
variants!(mainstay_apiserver::kube::patch::strategic::StrategicError: BadRequest Unprocessable
    Internal);
fields!(mainstay_apiserver::kube::proxy::Asked: kube call connection target);
fields!(mainstay_apiserver::kube::proxy::KubeletOptions: tls address_types port);
methods!(mainstay_apiserver::kube::proxy::Kubelets: new);
fields!(mainstay_apiserver::kube::proxy::Upstream: scheme authority route path query prefix
    must_upgrade identity patience);
fields!(mainstay_apiserver::kube::registry::Kept: lengths);
methods!(mainstay_apiserver::kube::registry::Registry: load find decode decode_value bind create
    create_tracked delete delete_asking write_over delete_collection evict message look_at remember
    recall patch apply get_stored wait_for recognize renew_by_patch renew store_renewal get_scale
    update_scale patch_scale update bring_to_version encode convert);
fields!(mainstay_apiserver::kube::registry::Registry: storage catalog random service_addresses
    choices policy admission extensions client authorizers vouched kept feeds by_node slices);
methods!(mainstay_apiserver::kube::registry::Target: key resource not_found);
fields!(mainstay_apiserver::kube::registry::Target: entry namespace name subresource);
methods!(mainstay_apiserver::kube::registry::Vouched: has vouch);
methods!(mainstay_apiserver::kube::registry::by_node::ByNode: new list);
methods!(mainstay_apiserver::kube::registry::catalog::Catalog: new entry find equivalents entries
    all has_builtin_group has_group set_definition remove_definition definitions custom_of
    generation);
fields!(mainstay_apiserver::kube::registry::catalog::Catalog: schema);
methods!(mainstay_apiserver::kube::registry::catalog::Entry: serves_as_stored conversion
    stored_api_version schema decode_body decode_tree canonicalize key directory completed
    canonicalize_to_store named_resource named_kind named_kind_of gvk has_subresource from_stored
    to_stored);
fields!(mainstay_apiserver::kube::registry::catalog::Entry: resource strategy api_version splice
    pulse stencils custom);
fields!(mainstay_apiserver::kube::registry::context::Annotation: value of_request);
methods!(mainstay_apiserver::kube::registry::context::Now: new seconds seconds_after unix_seconds);
methods!(mainstay_apiserver::kube::registry::context::Random: fill below uuid uuid_letters
    name_suffix);
methods!(mainstay_apiserver::kube::registry::context::Warnings: take take_annotations absorb);
fields!(mainstay_apiserver::kube::registry::context::WriteContext: options field_manager now
    warnings user);
variants!(mainstay_apiserver::kube::registry::delete::Deleted: Gone Marked);
fields!(mainstay_apiserver::kube::registry::list::ListHead: revision continue_token remaining);
methods!(mainstay_apiserver::kube::registry::list::ListReader: open revision head next_chunk);
variants!(mainstay_apiserver::kube::registry::metadata::MetadataRules: Strict Plain None);
methods!(mainstay_apiserver::kube::registry::patch::PatchKind: of_content_type);
variants!(mainstay_apiserver::kube::registry::patch::PatchKind: Json Merge Strategic Apply);
methods!(mainstay_apiserver::kube::registry::seen::Seen: new of labels field has object for_shape);
fields!(mainstay_apiserver::kube::registry::seen::Seen: value);
methods!(mainstay_apiserver::kube::registry::selection::Selection: new selects_all matches_stored
    matches exact_field exact_label matches_object);
fields!(mainstay_apiserver::kube::registry::update::Saved: object created stored);
fields!(mainstay_apiserver::kube::request::field_selector::FieldRequirement: field equal value);
methods!(mainstay_apiserver::kube::request::field_selector::FieldSelector: parse is_empty
    requirements exact);
methods!(mainstay_apiserver::kube::request::label_selector::LabelSelector: parse is_empty exact
    matches_value to_requirements);
methods!(mainstay_apiserver::kube::request::negotiation::Encoding: content_type
    stream_content_type);
variants!(mainstay_apiserver::kube::request::negotiation::Encoding: Json Yaml Protobuf Cbor);
methods!(mainstay_apiserver::kube::request::negotiation::MetaVersion: group_version);
variants!(mainstay_apiserver::kube::request::negotiation::MetaVersion: V1 V1Beta1);
variants!(mainstay_apiserver::kube::request::negotiation::Offer: Resource Custom Watch Document);
fields!(mainstay_apiserver::kube::request::negotiation::Representation: encoding shape pretty);
variants!(mainstay_apiserver::kube::request::negotiation::Shape: Object Table PartialMetadata);
methods!(mainstay_apiserver::kube::request::options::DeleteOptions: from_query from_body);
fields!(mainstay_apiserver::kube::request::options::DeleteOptions: grace_period_seconds uid
    resource_version propagation dry_run);
variants!(mainstay_apiserver::kube::request::options::FieldValidation: Ignore Warn Strict);
methods!(mainstay_apiserver::kube::request::options::ListOptions: read);
fields!(mainstay_apiserver::kube::request::options::ListOptions: labels fields limit continue_token
    resource_version version_match timeout_seconds allow_bookmarks send_initial_events);
variants!(mainstay_apiserver::kube::request::options::Propagation: Orphan Background Foreground);
variants!(mainstay_apiserver::kube::request::options::VersionMatch: Exact NotOlderThan);
methods!(mainstay_apiserver::kube::request::options::WriteOptions: read read_patch
    field_manager_or_agent);
fields!(mainstay_apiserver::kube::request::options::WriteOptions: dry_run field_manager
    field_validation force);
methods!(mainstay_apiserver::kube::request::path::RequestInfo: group_version
    resource_and_subresource);
fields!(mainstay_apiserver::kube::request::path::RequestInfo: verb is_resource group version
    resource subresource namespace name path surplus malformed legacy_watch);
methods!(mainstay_apiserver::kube::request::query::Query: parse get text all integer boolean);
methods!(mainstay_apiserver::kube::resources::PortRange: USUAL);
methods!(mainstay_apiserver::kube::resources::Strategy: has_renewals);
fields!(mainstay_apiserver::kube::resources::Strategy: defaults prepare_create prepare_update
    prepare_status_update prepare_subresource validate validate_new validate_update
    validate_status_update validate_subresource name_rule metadata_rules create_on_update
    unconditional_update generation generation_begins_unset generation_is_fixed generation_counts
    checks_change_last returns_deleted orphans_by_default first_update_writes keeps_status_on_create
    whole_updates grace_seconds renewed renewed_conditions repeated expires);
methods!(mainstay_apiserver::kube::resources::address_range::AddressRange: parse family network
    usable address contains covers);
methods!(mainstay_apiserver::kube::resources::address_range::ServiceRanges: parse iter families);
fields!(mainstay_apiserver::kube::resources::address_range::ServiceRanges: first second);
fields!(mainstay_apiserver::kube::resources::rules::containers::Pod: volumes claims grace_seconds
    restart_policy host_users);
methods!(mainstay_apiserver::kube::resources::rules::place::Place: of path value child below items
    entries texts map is_set is_empty len text number number_or_zero is_true is_false required
    unsupported duplicate not_found too_long too_many);
variants!(mainstay_apiserver::kube::resources::rules::pods::Owner: Pod Template);
variants!(mainstay_apiserver::kube::resources::rules::sources::Owner: Pod Volume);
methods!(mainstay_apiserver::kube::resources::rules::volumes::Volumes: check mounts devices);
methods!(mainstay_apiserver::kube::schema::Choice: parse);
methods!(mainstay_apiserver::kube::schema::Field: is_always_written);
fields!(mainstay_apiserver::kube::schema::Field: json_name kind required by_value always_written
    omitted protobuf protobuf_outer patch_merge_key patch_merge patch_retain_keys);
variants!(mainstay_apiserver::kube::schema::FieldKind: Boolean Int32 Int64 Double String Bytes Time
    MicroTime Quantity IntOrString Any SchemaOr Struct List Map);
fields!(mainstay_apiserver::kube::schema::GroupVersionKind: group version kind);
variants!(mainstay_apiserver::kube::schema::ListKind: Atomic Set Map);
methods!(mainstay_apiserver::kube::schema::Resource: gvk subresource);
fields!(mainstay_apiserver::kube::schema::Resource: group version plural singular kind namespaced
    short_names categories verbs subresources storage_prefix type_id stored_as stored served
    on_request field_selectors);
methods!(mainstay_apiserver::kube::schema::Schema: builtin choose parse new type_named type_of_kind
    type_def types resources resource);
variants!(mainstay_apiserver::kube::schema::SchemaOr: Array Boolean Strings);
fields!(mainstay_apiserver::kube::schema::Subresource: name kind verbs served);
fields!(mainstay_apiserver::kube::schema::TableError: line problem);
methods!(mainstay_apiserver::kube::schema::TypeDef: field place);
fields!(mainstay_apiserver::kube::schema::TypeDef: name fields gvk atomic open names);
variants!(mainstay_apiserver::kube::schema::timestamp::Precision: Seconds Micros);
methods!(mainstay_apiserver::kube::schema::timestamp::Timestamp: parse parse_written writable
    format);
fields!(mainstay_apiserver::kube::schema::timestamp::Timestamp: seconds nanos);
methods!(mainstay_apiserver::kube::shape::IncludeObject: read);
variants!(mainstay_apiserver::kube::shape::IncludeObject: Nothing Metadata Whole);
fields!(mainstay_apiserver::kube::shape::ShapeContext: entry subject now_unix_seconds with_columns
    include);
methods!(mainstay_apiserver::kube::shape::Subject: SCALE of);
fields!(mainstay_apiserver::kube::shape::Subject: group plural);
methods!(mainstay_apiserver::kube::slices::Slices: of_a_core turn);
methods!(mainstay_apiserver::kube::status::ApiError: with_reason status code with_details
    with_continue prefixed internal_error not_found no_such_path already_exists without_a_free_name
    modified conflict forbidden forbidden_path unauthorized method_not_allowed not_acceptable
    unsupported_media_type too_large too_large_version invalid to_value);
methods!(mainstay_apiserver::kube::status::FieldError: is_of_form message);
fields!(mainstay_apiserver::kube::status::FieldError: field);
variants!(mainstay_apiserver::kube::status::FieldErrorKind: Required Invalid NotSupported Forbidden
    Duplicate NotFound TooLong TooMany TypeInvalid Internal);
methods!(mainstay_apiserver::kube::status::Named: qualified);
fields!(mainstay_apiserver::kube::status::Named: group kind);
fields!(mainstay_apiserver::kube::status::Status: code reason message details retry_after_seconds
    continue_token);
fields!(mainstay_apiserver::kube::storage::Change: key revision value previous);
fields!(mainstay_apiserver::kube::storage::Changes: revision changes);
fields!(mainstay_apiserver::kube::storage::Page: revision items remaining);
variants!(mainstay_apiserver::kube::storage::StorageError: Compacted Future Busy Unavailable);
fields!(mainstay_apiserver::kube::storage::Stored: key value revision stale first);
fields!(mainstay_apiserver::kube::storage::Write: key expected_revision value ttl_seconds);
variants!(mainstay_apiserver::kube::storage::Written: Done Lost);
methods!(mainstay_apiserver::kube::storage::continue_token::ContinueToken: encode decode);
fields!(mainstay_apiserver::kube::storage::continue_token::ContinueToken: revision start_key);
methods!(mainstay_apiserver::kube::storage::embedded::Embedded: new);
methods!(mainstay_apiserver::kube::storage::encryption::Encrypted: new);
methods!(mainstay_apiserver::kube::storage::encryption::Encryption: new);
methods!(mainstay_apiserver::kube::storage::encryption::reload::Configured: read health);
fields!(mainstay_apiserver::kube::storage::encryption::reload::Configured: encryption);
methods!(mainstay_apiserver::kube::storage::parted::Parted: new);
methods!(mainstay_apiserver::kube::storage::remote::Remote: new);
methods!(mainstay_apiserver::kube::storage::value::Splice: new rest write);
variants!(mainstay_apiserver::kube::storage::value::ValueError: Malformed Protobuf);
fields!(mainstay_apiserver::kube::terms::Choices: node_ports event_seconds own_node_port);
methods!(mainstay_apiserver::kube::terms::Terms: watch_seconds asks_to_connect_anew);
fields!(mainstay_apiserver::kube::terms::Terms: longest_request shortest_watch_seconds browsers
    connect_anew history);
methods!(mainstay_apiserver::kube::watch::Feed: new join);
fields!(mainstay_apiserver::kube::watch::Feed: entry);
fields!(mainstay_apiserver::kube::watch::Interest: selection directory everywhere);
fields!(mainstay_apiserver::kube::watch::WatchRequest: target options representation include seconds
    phase held);
methods!(mainstay_apiserver::metrics::CallGuard: received sent end);
methods!(mainstay_apiserver::metrics::CoreMetrics: call);
fields!(mainstay_apiserver::metrics::CoreMetrics: range_total put_total delete_total
    transaction_total events_total watch_streams watchers lease_granted_total lease_revoked_total
    lease_renewed_total health_success health_failures);
methods!(mainstay_apiserver::metrics::Counter: add);
methods!(mainstay_apiserver::metrics::Gauge: up);
methods!(mainstay_apiserver::metrics::ServerMetrics: peers count_check set_alarms);
fields!(mainstay_apiserver::metrics::ServerMetrics: quota_bytes auto_compactions compactions
    defragments failed_writes refused_writes failed_read_indexes auth_revision);
fields!(mainstay_apiserver::net::Bounds: streams_per_connection keep_alive_interval
    keep_alive_timeout ping_interval);
methods!(mainstay_apiserver::net::BoxedBody: empty with_trailers whole_bytes);
fields!(mainstay_apiserver::net::ConnectionInfo: peer_address tls peer_certificates protocol
    watchers takeover batching memory);
variants!(mainstay_apiserver::net::RequestBody: Empty Http1 Http2 Made);
methods!(mainstay_apiserver::net::Server: new shutdown);
variants!(mainstay_apiserver::net::body::CollectError: TooLarge Busy Slow Broken);
methods!(mainstay_apiserver::net::client::AnswerBody: collect);
fields!(mainstay_apiserver::net::client::Bounds: timeout answer_bytes redirects);
methods!(mainstay_apiserver::net::client::Calls: new stream);
methods!(mainstay_apiserver::net::client::Client: new fetch send upgrade);
fields!(mainstay_apiserver::net::client::ClientError: method url failure);
variants!(mainstay_apiserver::net::client::Failure: Url NoSuchHost Dial Tls Deadline Closed Broken
    TooLarge Redirects);
fields!(mainstay_apiserver::net::client::Route: address tls);
methods!(mainstay_apiserver::net::client::TlsFiles: new options);
fields!(mainstay_apiserver::net::client::TlsOptions: authorities certificate key server_name
    unverified http2);
methods!(mainstay_apiserver::net::client::TlsPaths: read);
fields!(mainstay_apiserver::net::client::TlsPaths: authorities certificate key);
variants!(mainstay_apiserver::net::client::Upgrade: Switched Answered);
methods!(mainstay_apiserver::net::grpc::Code: ALL);
variants!(mainstay_apiserver::net::grpc::Code: Ok Canceled Unknown InvalidArgument DeadlineExceeded
    NotFound AlreadyExists PermissionDenied ResourceExhausted FailedPrecondition Aborted OutOfRange
    Unimplemented Internal Unavailable DataLoss Unauthenticated);
fields!(mainstay_apiserver::net::grpc::Head: service method timeout);
methods!(mainstay_apiserver::net::grpc::Replies: new next);
fields!(mainstay_apiserver::net::grpc::Status: code message);
methods!(mainstay_apiserver::net::held::Held: received connection set bytes total);
variants!(mainstay_apiserver::net::held::Pressure: Low High Over);
variants!(mainstay_apiserver::net::http::ConnectionError: Silent SlowHead Io Http1 Http2);
variants!(mainstay_apiserver::net::http::Protocol: Http1 Http2);
methods!(mainstay_apiserver::net::http2::Connection: new output is_output_full streams is_finished
    ping set_time leave account needs_checks check keeps receive respond keep send_whole send_data
    send_trailers reset consume has_room can_go_on want_room next_with_room send_pending);
methods!(mainstay_apiserver::net::http2::ErrorCode: NO_ERROR PROTOCOL_ERROR INTERNAL_ERROR
    FLOW_CONTROL_ERROR SETTINGS_TIMEOUT STREAM_CLOSED FRAME_SIZE_ERROR REFUSED_STREAM CANCEL
    COMPRESSION_ERROR CONNECT_ERROR ENHANCE_YOUR_CALM INADEQUATE_SECURITY HTTP_1_1_REQUIRED);
variants!(mainstay_apiserver::net::http2::Event: Request Data Trailers Reset);
fields!(mainstay_apiserver::net::http2::Fault: code reason);
fields!(mainstay_apiserver::net::http2::StreamKey: slot id);
methods!(mainstay_apiserver::net::http2::client::Answer: message);
methods!(mainstay_apiserver::net::http2::client::Call: new begin receive take_answer);
fields!(mainstay_apiserver::net::http2::connection::Extra: content_length date);
variants!(mainstay_apiserver::net::http2::driver::DriveError: Io Fault Silent Stalled);
fields!(mainstay_apiserver::net::http2::driver::World: sleep wall_clock monotonic_ms shutdown
    buffer);
methods!(mainstay_apiserver::net::listener::Gate: new);
methods!(mainstay_apiserver::net::listener::PortError: new);
variants!(mainstay_apiserver::net::peers::PeerNetworkError: NotTcp NoCertificate NoAuthority Tls
    Make);
methods!(mainstay_apiserver::net::peers::PeerTlsOptions: of_flags);
fields!(mainstay_apiserver::net::peers::PeerTlsOptions: certificate key client_certificate
    client_key trusted_ca revoked client_cert_auth auto_tls allowed policy);
methods!(mainstay_apiserver::net::tls::Acceptor: new);
methods!(mainstay_apiserver::net::tls::AllowedNames: is_empty);
fields!(mainstay_apiserver::net::tls::AllowedNames: common_names host_names);
fields!(mainstay_apiserver::net::tls::Files: certificate key named client_authorities revoked);
fields!(mainstay_apiserver::net::tls::Material: certificate key named client_authorities revoked);
fields!(mainstay_apiserver::net::tls::Named: certificate key names);
fields!(mainstay_apiserver::net::tls::NamedFiles: certificate key names);
methods!(mainstay_apiserver::net::tls::Reloading: new);
fields!(mainstay_apiserver::net::tls::Rules: policy client_required allowed without_http2);
variants!(mainstay_apiserver::net::tls::TlsError: File Certificates Key Revoked ClientAuthority
    Server CiphersOfTls13 NoVersion);
fields!(mainstay_apiserver::net::tls::TlsPolicy: least most suites);
variants!(mainstay_apiserver::net::tls::Version: Tls12 Tls13);
fields!(mainstay_apiserver::pki::Files: authority server_certificate server_key
    kubelet_client_certificate kubelet_client_key proxy_client_certificate proxy_client_key);
fields!(mainstay_apiserver::pki::Pki: authority authority_key server_certificate server_key
    service_account_key service_account_public_key kubeconfig files);
variants!(mainstay_apiserver::pki::PkiError: File Make Damaged);
fields!(mainstay_apiserver::pki::Request: data_dir names service_address server_url
    server_authority);
methods!(mainstay_apiserver::pki::Shared: make read write encode decode);
methods!(mainstay_apiserver::pki::pod_request::Leaf: seconds);
fields!(mainstay_apiserver::pki::pod_request::Leaf: not_before not_after);
fields!(mainstay_apiserver::pki::signing::Asked: common_name organizations has_dns_names
    has_addresses has_emails has_uris);
methods!(mainstay_apiserver::pki::signing::Signer: new sign);
all_variants!(mainstay_apiserver::serve::ServeError: Port Pki Tls Store Retention ServiceRange Access
    AuthToken Cluster PeerNetwork Admission FeatureGates RuntimeConfig Controllers Flag Door);
variants!(mainstay_bbolt::Error: Read NoDatabase Page Content Unwritable MissingBucket);
methods!(mainstay_bbolt::etcd::Auth: is_empty);
fields!(mainstay_bbolt::etcd::Auth: enabled revision users roles);
fields!(mainstay_bbolt::etcd::Lease: id ttl remaining_ttl);
fields!(mainstay_bbolt::etcd::Member: id name peer_urls client_urls);
methods!(mainstay_bbolt::etcd::RevisionKey: encode decode);
fields!(mainstay_bbolt::etcd::RevisionKey: main sub tombstone);
fields!(mainstay_bbolt::etcd::message::Role: name permissions);
fields!(mainstay_bbolt::etcd::message::User: name password roles options);
fields!(mainstay_bbolt::etcd::read::Facts: compacted leases auth consistent_index term
    storage_version cluster_version alarms unknown_buckets);
fields!(mainstay_bbolt::etcd::read::Version: place kv);
fields!(mainstay_bbolt::etcd::write::Facts: revision compacted raft_index raft_term leases auth
    members);
methods!(mainstay_bbolt::reader::FileSource: new);
variants!(mainstay_bbolt::reader::Value: Bytes Bucket);
methods!(mainstay_bbolt::writer::Plan: file_bytes);
methods!(mainstay_bbolt::writer::Writer: measure write begin_bucket take_bytes bytes_waiting
    finish);
fields!(mainstay_bench::catchup::measure::Felt: operations latency);
fields!(mainstay_bench::catchup::measure::Outcome: peer live_bytes caught_up_seconds written_bytes
    felt failed points marks);
fields!(mainstay_bench::catchup::measure::Point: seconds p99_ms);
fields!(mainstay_bench::catchup::report::Report: facts peers members keys value_size_bytes rate
    outcomes);
fields!(mainstay_bench::cli::CatchUpOptions: peers members keys value_size clients rate beside
    patience dir output json);
fields!(mainstay_bench::cli::Cli: command);
variants!(mainstay_bench::cli::Command: Etcd Kube Compare Data Failover Catchup Floor Start);
fields!(mainstay_bench::cli::CompareOptions: peers clients workloads kube duration warmup idle
    rounds members dir output json allow_errors load_options);
fields!(mainstay_bench::cli::DataOptions: peers keys value_size clients settle rewrite rewrite_keys
    dir output json);
methods!(mainstay_bench::cli::EtcdOptions: plan);
fields!(mainstay_bench::cli::EtcdOptions: endpoints workload clients connections threads duration
    total warmup rate value_size key_space prefix serializable list limit watchers
    watchers_per_stream no_prepare request_timeout seed interval output);
fields!(mainstay_bench::cli::FailoverOptions: peers members kills every request_timeout settle dir
    output json);
methods!(mainstay_bench::cli::KubeOptions: plan);
fields!(mainstay_bench::cli::KubeOptions: kubeconfig cert_dir mix clients connections threads
    duration warmup rate objects request_timeout seed interval server_pids output);
fields!(mainstay_bench::cli::OutputOptions: json hdr_log percentiles quiet allow_errors);
fields!(mainstay_bench::cli::PeerOptions: etcd_bin mainstay_bin peer);
variants!(mainstay_bench::cli::WorkloadName: Put TxnPut LeaseFlood Range List Watch);
fields!(mainstay_bench::compare::chart::BarGroup: label values);
fields!(mainstay_bench::compare::chart::Curve: name points);
methods!(mainstay_bench::compare::comparison::Comparison: workloads clients cell spread
    spread_of_all curve error_count);
fields!(mainstay_bench::compare::comparison::Comparison: facts peers members began_unix_seconds
    rounds runs);
fields!(mainstay_bench::compare::comparison::CurvePoint: percentile latency_us);
fields!(mainstay_bench::compare::comparison::Metric: title unit more_is_better read);
fields!(mainstay_bench::compare::comparison::PeerFacts: name version command);
fields!(mainstay_bench::compare::comparison::Run: peer workload clients round start_ms
    idle_resident_bytes idle_cpu_percent resident_bytes resident_peak_bytes cpu_us_per_operation
    cpu_cores other_cores written_bytes_per_operation figures);
methods!(mainstay_bench::compare::comparison::Unit: format);
variants!(mainstay_bench::compare::comparison::Unit: PerSecond Microseconds Milliseconds Bytes
    Percent Plain);
methods!(mainstay_bench::compare::facts::Facts: collect);
fields!(mainstay_bench::compare::facts::Facts: processor cores memory_bytes kernel filesystem
    tool_version command);
methods!(mainstay_bench::compare::fleet::Fleet: start size ready_after processes endpoints log_end
    stop leader status kill restart add is_alive);
fields!(mainstay_bench::compare::fleet::Status: member leader revision term);
fields!(mainstay_bench::compare::measure::Request: peer plan round idle members parent);
fields!(mainstay_bench::compare::peer::MemberPlace: name ports cluster state);
methods!(mainstay_bench::compare::peer::Peer: parse locate member_flags flags);
fields!(mainstay_bench::compare::peer::Peer: name kind path arguments store);
variants!(mainstay_bench::compare::peer::PeerKind: Etcd Mainstay KubeApiserver);
methods!(mainstay_bench::compare::scale::LogScale: new position);
fields!(mainstay_bench::compare::scale::LogScale: ticks);
methods!(mainstay_bench::compare::server::ScratchDirectory: create path);
methods!(mainstay_bench::compare::server::Server: start spawn wait_ready process endpoint
    ready_after log_end stop data end);
methods!(mainstay_bench::compare::statistics::Spread: overlaps ratio);
fields!(mainstay_bench::compare::statistics::Spread: median min max);
fields!(mainstay_bench::data::measure::Filled: peer live_bytes fill_seconds cpu_us_per_key
    written_bytes_per_key peak_bytes settled after_stop after_kill);
fields!(mainstay_bench::data::measure::Moment: resident_bytes disk_bytes);
fields!(mainstay_bench::data::measure::Point: seconds resident_bytes rate);
fields!(mainstay_bench::data::measure::Restart: ready_ms cpu_ms moment);
fields!(mainstay_bench::data::measure::Rewritten: peer operations disk_bytes points);
fields!(mainstay_bench::data::report::Report: facts peers keys value_size_bytes rewrite_keys
    rewrite_clients filled rewritten);
fields!(mainstay_bench::failover::measure::Kill: gap_ms first_answer_ms failed back_ms);
fields!(mainstay_bench::failover::measure::Outcome: peer kills undisturbed_ms failures);
fields!(mainstay_bench::failover::prober::Answer: sent answered);
methods!(mainstay_bench::failover::prober::Prober: start take answered_since stop);
fields!(mainstay_bench::failover::prober::Seen: answers failures);
fields!(mainstay_bench::failover::report::Report: facts peers members every_ms outcomes);
fields!(mainstay_bench::floor::FloorOptions: directory);
methods!(mainstay_bench::kube::client::Ask: get);
fields!(mainstay_bench::kube::client::Ask: method path content_type accept gzip body);
methods!(mainstay_bench::kube::client::Client: open link ask call start);
fields!(mainstay_bench::kube::config::Target: endpoint tls certificates);
methods!(mainstay_bench::kube::door::Door: start restart check target processes ready_after log_end
    stop);
methods!(mainstay_bench::kube::mix::Action: READ_PODS);
variants!(mainstay_bench::kube::mix::Action: Lease NodeStatus ConfigMap GetPod ListPods
    CompressedPods PageOfPods PodsOfNode PodsWithLabel TableOfPods MetadataOfPods StreamPods Event
    EventRepeat Pod);
methods!(mainstay_bench::kube::mix::Mix: find BUILT_IN at total has);
fields!(mainstay_bench::kube::mix::Mix: name actions watches_per_node watchers lease_watchers
    protobuf as_nodes);
methods!(mainstay_bench::kube::nodes::Authority: read as_node);
methods!(mainstay_bench::kube::watchers::Watch: open config_maps idle measure);
methods!(mainstay_bench::load::command::Cpu: begin end spent);
methods!(mainstay_bench::load::grpc::CallError: breaks_connection);
variants!(mainstay_bench::load::grpc::CallError: Connect Transport Status Refused Protocol Timeout
    Conflicts);
methods!(mainstay_bench::load::grpc::Channel: open link unary stream);
methods!(mainstay_bench::load::grpc::Endpoint: parse authority);
methods!(mainstay_bench::load::grpc::FrameReader: next);
variants!(mainstay_bench::load::grpc::Method: Range Put Txn Watch Status MemberAdd);
methods!(mainstay_bench::load::link::Link: open ready generation recover);
fields!(mainstay_bench::load::link::Tls: config name);
methods!(mainstay_bench::load::pacer::Pacer: new next drive);
methods!(mainstay_bench::load::pacer::Schedule: intended due);
fields!(mainstay_bench::load::pacer::Schedule: rate thread threads);
methods!(mainstay_bench::load::random::Random: new bits below text);
methods!(mainstay_bench::load::recorder::Measures: success part failure failures add operations
    error_count);
fields!(mainstay_bench::load::recorder::Measures: latencies parts errors conflicts puts);
methods!(mainstay_bench::load::recorder::Recorder: take);
variants!(mainstay_bench::load::run::End: After Total);
variants!(mainstay_bench::load::run::Event: Ready Ended);
methods!(mainstay_bench::load::run::Finished: rate);
fields!(mainstay_bench::load::run::Finished: began_at window window_operations measures unsent
    interrupted);
methods!(mainstay_bench::load::run::Kind: name measures_events);
variants!(mainstay_bench::load::run::Kind: Put TxnPut LeaseFlood Range Watch Kube);
fields!(mainstay_bench::load::run::Plan: endpoints target kind clients connections threads end
    warm_up rate value_size_bytes key_space prefix seed request_timeout interval prepare);
variants!(mainstay_bench::load::run::RunError: Prepare Thread);
methods!(mainstay_bench::load::template::KeyShape: new length placeholder digit_placeholders
    prefix_end);
fields!(mainstay_bench::load::template::KeyShape: prefix digits);
methods!(mainstay_bench::load::template::Template: new render);
methods!(mainstay_bench::load::template::UpdateTemplates: new render);
variants!(mainstay_bench::load::wire::Field: Varint Bytes Fixed);
methods!(mainstay_bench::load::wire::Fields: of);
fields!(mainstay_bench::load::wire::WriteAnswer: revision succeeded current_revision);
methods!(mainstay_bench::load::worker::Context: new next start recorder buffer shared drive);
fields!(mainstay_bench::load::worker::Shared: plan stop issued revisions puts_expected recorders);
fields!(mainstay_bench::load::worker::Start: start deadline);
variants!(mainstay_bench::load::workload::KeyChoice: Random Own);
variants!(mainstay_bench::load::workload::Outcome: Done Conflict);
methods!(mainstay_bench::load::workload::Puts: new);
methods!(mainstay_bench::load::workload::Ranges: new);
methods!(mainstay_bench::load::workload::Updates: new);
fields!(mainstay_bench::proc::Sample: cpu resident_bytes resident_peak_bytes written_bytes);
fields!(mainstay_bench::result::curve::Point: percentile latency_us);
methods!(mainstay_bench::result::figures::Asked: of);
fields!(mainstay_bench::result::figures::Asked: workload endpoints clients connections threads rate
    duration_seconds total warm_up_seconds value_size_bytes key_space watchers list_limit
    serializable);
methods!(mainstay_bench::result::figures::Figures: of error_count);
fields!(mainstay_bench::result::figures::Figures: asked began_unix_seconds window_seconds operations
    operations_per_second latency curve parts errors conflicts puts unsent
    loader_cpu_us_per_operation interrupted);
methods!(mainstay_bench::result::figures::Latencies: of);
fields!(mainstay_bench::result::figures::Latencies: min_us mean_us deviation_us p50_us p90_us p99_us
    p999_us p9999_us max_us);
fields!(mainstay_bench::result::figures::Part: requests latency);
fields!(mainstay_bench::start::StartOptions: mainstay_bin directory leases rounds);
methods!(mainstay_cel::Budget: new left spend);
methods!(mainstay_cel::CompileErrors: is_of_constant issues);
fields!(mainstay_cel::Decision: is_allowed reason error);
methods!(mainstay_cel::Declared: of property elements max_count from_schema);
methods!(mainstay_cel::Environment: new variable declared declared_optional with_bind with_patches);
variants!(mainstay_cel::EvaluationError: Failed CostExceeded BudgetExceeded);
fields!(mainstay_cel::Issue: position message);
methods!(mainstay_cel::Program: of max_cost uses evaluate);
variants!(mainstay_cel::Question: Path Resource);
fields!(mainstay_cel::ResourceQuestion: verb group resource subresource namespace name
    field_selector label_selector);
methods!(mainstay_cel::Structure: name);
methods!(mainstay_cel::Type: list map optional);
variants!(mainstay_cel::Type: Dyn Null Bool Int Uint Double String Bytes Timestamp Duration List Map
    Optional Type Structure Named Error Variable Parameter);
methods!(mainstay_cel::Value: authorizer request_resource list json as_bool as_str to_json);
variants!(mainstay_cel::Value: Null Bool Int Uint Double String Bytes Timestamp Duration List Map
    Optional Type Structure Unknown Ip Cidr Url Quantity Semver Format Authorizer PathCheck
    GroupCheck ResourceCheck Decision);
methods!(mainstay_cel::Variables: new with set);
methods!(mainstay_cel::quantity::Quantity: parse kept is_zero plus minus is_positive to_f64 to_i64
    is_whole compare in_thousandths);
variants!(mainstay_cel::quantity::QuantityError: Format Suffix);
variants!(mainstay_cel::types::Named: Ip Cidr Url Quantity Semver Format Authorizer PathCheck
    GroupCheck ResourceCheck Decision);
methods!(mainstay_cel::value::Key: value);
variants!(mainstay_cel::value::Key: Bool Int Uint String);
methods!(mainstay_cel::value::List: len is_empty get iter values);
methods!(mainstay_cel::value::Made: name fields field);
methods!(mainstay_cel::value::Map: len is_empty get field keys);
variants!(mainstay_cel::value::Map: Json Typed Made Fields);
variants!(mainstay_cel::value::Text: Borrowed Shared);
methods!(mainstay_encryption::cipher::Cipher: aes_gcm aes_cbc secretbox seal open);
variants!(mainstay_encryption::cipher::Cipher: AesGcm AesCbc Secretbox);
methods!(mainstay_encryption::config::EncryptionConfiguration: plan);
fields!(mainstay_encryption::config::EncryptionConfiguration: api_version kind resources);
fields!(mainstay_encryption::config::Key: name secret);
fields!(mainstay_encryption::config::KeysConfiguration: keys);
fields!(mainstay_encryption::config::KmsConfiguration: api_version name cachesize endpoint timeout);
methods!(mainstay_encryption::config::Plan: providers);
fields!(mainstay_encryption::config::Plan: services);
fields!(mainstay_encryption::config::ProviderConfiguration: aesgcm aescbc secretbox identity kms);
fields!(mainstay_encryption::config::ResourceConfiguration: resources providers);
fields!(mainstay_encryption::config::Service: kms path timeout);
methods!(mainstay_encryption::envelope::EncryptedObject: check);
fields!(mainstay_encryption::envelope::EncryptedObject: encrypted_data key_id encrypted_source
    annotations source_kind);
variants!(mainstay_encryption::envelope::SourceKind: Key Seed);
fields!(mainstay_encryption::kms::Encrypted: ciphertext key_id annotations);
methods!(mainstay_encryption::kms::Kms: new health found confirm renew learn);
fields!(mainstay_encryption::kms::Kms: name);
fields!(mainstay_encryption::kms::Question: ciphertext key_id annotations);
variants!(mainstay_encryption::providers::Opened: AsStored Value Asks);
variants!(mainstay_encryption::providers::Provider: Identity Keys Kms);
methods!(mainstay_encryption::providers::Providers: seal open kms);
methods!(mainstay_engine::Record: new tombstone is key value value_bytes create_revision
    mod_revision version lease is_tombstone);
methods!(mainstay_engine::Store: range get hash_kv usage_by_prefix transact compact watch
    lease_grant lease_revoke lease_keep_alive lease_time_to_live leases set_quota_bytes set_corrupt
    live_bytes revision published_revision status cluster_id term member_id leader is_leader
    is_learner leader_changes members change_members update_member move_leader disk_bytes document
    documents_version put_document swap_document);
variants!(mainstay_engine::StoreError: Compacted FutureRevision LeaseNotFound LeaseExists
    TooManyLeases LeaseTtlTooLarge KeyNotFound TooLarge NoSpace Corrupt DocumentChanged
    TooManyRequests HistoryUnreadable Stopped NoLeader NotLeader LeaderChanged TimedOut
    TransferTimedOut MemberNotFound MemberExists PeerUrlExists MemberNotLearner LearnerNotReady
    TooManyLearners NotEnoughStartedMembers UnhealthyCluster BadTransferee RefusedByLearner
    MemberRemoved);
methods!(mainstay_engine::Watcher: created_revision next poll_next synced_revision);
methods!(mainstay_engine::cluster::ClusterOptions: raft_options);
fields!(mainstay_engine::cluster::ClusterOptions: name peer_urls client_urls heartbeat_ms
    election_ms pre_vote strict_reconfig max_learners force_new_cluster initial);
fields!(mainstay_engine::cluster::ClusterStatus: member_id leader term last_index committed_index
    applied_index is_learner);
variants!(mainstay_engine::cluster::Initial: Alone New Join);
variants!(mainstay_engine::cluster::MemberChange: Add Remove Promote);
methods!(mainstay_engine::cluster::MemberInfo: document_name id_of_document encode decode);
fields!(mainstay_engine::cluster::MemberInfo: id name peer_urls client_urls is_learner);
fields!(mainstay_engine::cluster::MemberUpdate: id name peer_urls client_urls);
variants!(mainstay_engine::durability::Class: Memory Replicated Fsync);
methods!(mainstay_engine::durability::Classes: parse is_empty has_replicated of_key);
methods!(mainstay_engine::durations::DurationCounts: and);
fields!(mainstay_engine::durations::DurationCounts: buckets count sum_us);
methods!(mainstay_engine::durations::Durations: new record counts);
methods!(mainstay_engine::effect::Batch: effects revised compacts);
fields!(mainstay_engine::effect::Batch: index term revision_before revision_after items);
fields!(mainstay_engine::effect::Change: record previous);
methods!(mainstay_engine::effect::Control: bytes);
variants!(mainstay_engine::effect::Control: LeaseGrant LeaseRevoke LeaseCheckpoint Compact
    Document);
methods!(mainstay_engine::effect::Deleted: new records bytes records_in into_records);
fields!(mainstay_engine::effect::Deletion: revision deleted);
methods!(mainstay_engine::effect::Effect: bytes_with_previous bytes);
fields!(mainstay_engine::effect::Effect: revision changes);
variants!(mainstay_engine::effect::Item: Effect Deletion Control);
methods!(mainstay_engine::effect::Revised: revision);
variants!(mainstay_engine::effect::Revised: Effect Deletion);
methods!(mainstay_engine::lease::Attachments: set_known apply_control is_known follow keys_after
    any_in);
methods!(mainstay_engine::lease::LeaseTable: set_checkpoint_seconds abandon_grant apply restart
    exists keep_alive begin_revoke abandon_revoke expired next_expiry_ms time ids entries
    entries_behind len is_empty checkpoint_slice);
fields!(mainstay_engine::lease::Renewal: ttl checkpoint);
fields!(mainstay_engine::lease::Time: granted_ttl remaining_ttl);
fields!(mainstay_engine::log::EncodedEntry: term index revision_before revision_after payload);
methods!(mainstay_engine::log::HardState: encode);
fields!(mainstay_engine::log::HardState: term vote commit);
variants!(mainstay_engine::log::LogError: Corrupt Inconsistent MissingSegment NewerFormat Read);
methods!(mainstay_engine::log::append::Appender: new with_terms forget_terms_before at_segment_start
    fits spans replaces begin_replacing change_segment segment offset known_end position place
    place_beginning);
fields!(mainstay_engine::log::append::EntryMeta: revision_before reached);
fields!(mainstay_engine::log::append::FrameMeta: kind payload_length payload_crc entry);
fields!(mainstay_engine::log::decode::DecodeError: offset expected);
methods!(mainstay_engine::log::decode::RawChange: is_deletion version to_record);
fields!(mainstay_engine::log::decode::RawChange: key revision start end);
variants!(mainstay_engine::log::frame::FrameDefect: Short Magic HeaderChecksum Kind
    PayloadChecksum);
fields!(mainstay_engine::log::frame::FrameHeader: kind payload_length previous_crc segment position
    durable_position term index revision_before revision_after);
methods!(mainstay_engine::log::frame::FrameKind: begins_segment is_entry);
variants!(mainstay_engine::log::frame::FrameKind: SegmentStart Entry HardState Membership Restart);
methods!(mainstay_engine::log::frame::ReadHeader: check_payload);
fields!(mainstay_engine::log::frame::ReadHeader: header crc);
methods!(mainstay_engine::log::key_index::Block: decode);
methods!(mainstay_engine::log::key_index::Header: blocks file_bytes decode);
fields!(mainstay_engine::log::key_index::Header: sequence base revision_after log_end entries);
variants!(mainstay_engine::log::key_index::KeyIndexDefect: Short Magic Checksum Stale);
fields!(mainstay_engine::log::key_index::KeyPlace: hash age block);
methods!(mainstay_engine::log::raw::RawBatch: read of index term revision_before revision_after
    into_payload bytes controls hashes to_batch);
variants!(mainstay_engine::log::raw::Step: Change Control);
methods!(mainstay_engine::log::replay::Commitment: has_company);
variants!(mainstay_engine::log::replay::Commitment: EveryEntry HardState);
fields!(mainstay_engine::log::replay::Place: kind segment offset end index term revision_before
    revision_after);
fields!(mainstay_engine::log::replay::Reached: index term revision);
fields!(mainstay_engine::log::replay::Replayed: hard_state reached applied begins_after pending
    terms memberships damaged end cut);
methods!(mainstay_engine::log::replay::Voter: alone);
fields!(mainstay_engine::log::replay::Voter: id incarnation memberships commit);
fields!(mainstay_engine::log::scan::CutTail: file offset reason frames);
fields!(mainstay_engine::log::scan::KnownEnd: position crc);
fields!(mainstay_engine::log::scan::LogEnd: segment offset position crc stale_bytes stale_segments);
fields!(mainstay_engine::log::scan::ScannedFrame: header payload offset is_damaged);
methods!(mainstay_engine::log::segment::Restart: encode decode);
fields!(mainstay_engine::log::segment::Restart: start hard_state membership);
methods!(mainstay_engine::log::segment::SegmentStart: encode decode);
fields!(mainstay_engine::log::segment::SegmentStart: format_version capacity);
methods!(mainstay_engine::log::terms::Terms: new base last runs push extend at truncate compact);
variants!(mainstay_engine::message::Answer: Range Transact HashKv Usage Revision LeaseGranted
    TimeToLive LeaseStatus Leases Document SnapshotSlice Done Members ClusterStatus);
fields!(mainstay_engine::message::Due: visible_at reign confirm);
fields!(mainstay_engine::message::Ended: revision ranges);
fields!(mainstay_engine::message::Gather: job hold attaching ranges leases);
methods!(mainstay_engine::message::Gathered: records);
fields!(mainstay_engine::message::Gathered: newest attached);
variants!(mainstay_engine::message::Message: Evaluate Evaluated Forward Forwarded Effect Committed
    ReadSlice SliceRead Count Counted TakeSlice SliceTaken Gather Gathered Install End Installed
    CompactionDone Replicate Replicated TakeLead StepDown SteppedDown Confirm Confirmed Replace);
fields!(mainstay_engine::message::Replacement: shard reached);
variants!(mainstay_engine::message::Request: Range Transact HashKv Usage Compact LeaseGrant
    LeaseRevoke LeaseKeepAlive LeaseTimeToLive Leases Document PutDocument SnapshotSlice Confirm
    Members ChangeMember UpdateMember MoveLeader ClusterStatus);
fields!(mainstay_engine::message::Slice: range revision after max_keys);
methods!(mainstay_engine::mvcc::Chunk: resolve);
fields!(mainstay_engine::mvcc::Chunk: records unresolved resume_after);
methods!(mainstay_engine::mvcc::CountChunk: resolve);
fields!(mainstay_engine::mvcc::CountChunk: count unresolved resume_from);
fields!(mainstay_engine::mvcc::Evaluation: result changes visible_at);
methods!(mainstay_engine::mvcc::Gathered: add_newest ready);
fields!(mainstay_engine::mvcc::Lookup: key revision);
methods!(mainstay_engine::mvcc::Mvcc: compacted_revision check_compaction floor evict compact
    evict_slice compact_slice usage newest newest_or_tombstone get_at check_revision install restore
    settle rollback newest_in newest_chunk is_larger_than range_chunk settled_chunk count_chunk);
methods!(mainstay_engine::mvcc::Restoring: new has install settle compact finish);
variants!(mainstay_engine::mvcc::Seen: Live Nothing Evicted);
fields!(mainstay_engine::mvcc::Settled: record previous);
fields!(mainstay_engine::mvcc::SettledChunk: entries resume_after);
fields!(mainstay_engine::mvcc::Usage: live_keys live_bytes versions version_bytes);
variants!(mainstay_engine::peer::Event: Opened Message Pong JoinQuestion JoinAnswer);
fields!(mainstay_engine::peer::Hello: identity to least_version newest_version peer_urls);
fields!(mainstay_engine::peer::Identity: cluster_id member_id incarnation name);
fields!(mainstay_engine::peer::JoinAnswer: cluster_id member_id members);
methods!(mainstay_engine::peer::Outbox: connect disconnect is_connected set_heard answered
    open_requests push say is_empty fill);
fields!(mainstay_engine::peer::PeerFacts: identity version peer_urls);
variants!(mainstay_engine::peer::PeerMessage: Raft Request Answer);
fields!(mainstay_engine::peer::PeerUrl: tls host port);
fields!(mainstay_engine::peer::Refusal: reason text);
variants!(mainstay_engine::peer::RefusalReason: Version OtherCluster OtherMember Removed NotReady
    Malformed Other);
methods!(mainstay_engine::peer::Roster: contains has_removed);
methods!(mainstay_engine::peer::Session: dial ask_to_join accept space filled is_within_message
    take_output peer refuse next_event);
methods!(mainstay_engine::peer::SessionError: says_removed);
variants!(mainstay_engine::peer::SessionError: Frame Wire Refused Refusing Unexpected Impostor);
variants!(mainstay_engine::peer::frame::FrameError: Checksum FrameTooLong MessageTooLong Order
    Version NoGreeting);
methods!(mainstay_engine::peer::frame::Kind: ALL number of_number limit);
variants!(mainstay_engine::peer::frame::Kind: Hello Refused Ping Pong JoinQuestion JoinAnswer Raft
    Append Snapshot Request Answer);
methods!(mainstay_engine::peer::frame::Reader: agree space filled is_within_message next_message);
methods!(mainstay_engine::peer::frame::Received: new);
fields!(mainstay_engine::peer::frame::Received: kind version payload);
variants!(mainstay_engine::peer::outbox::Pushed: Queued Dropped Refused);
methods!(mainstay_engine::peer::wire::Encoded: kind length is_begun write_frame);
fields!(mainstay_engine::peer::wire::WireError: kind length what);
methods!(mainstay_engine::reconfiguration::Reconfiguration: of);
fields!(mainstay_engine::reconfiguration::Reconfiguration: strict learners_max);
fields!(mainstay_engine::reconfiguration::Situation: members own_id heard_lately rules);
methods!(mainstay_engine::replica::Heavy: run);
methods!(mainstay_engine::replica::HeavyDone: payload);
fields!(mainstay_engine::replica::Installed: state reached);
methods!(mainstay_engine::replica::Member: is_clustered introduce set_rules new start
    set_lease_checkpoint_seconds sequencer lease_count set_classes waits_for_begun_writes
    skip_what_was_lost members set_initial_members removed_members);
fields!(mainstay_engine::replica::Output: commits messages answers writes peer watchers pump resume
    lookups heavy work compact entries_wanted snapshots_wanted install members);
methods!(mainstay_engine::replica::Replica: new shared hub subscribe unsubscribe shard member
    request receive resume take_interest_rose forget is_quiet pump stop persisted tick compact_slice
    raft_tick peer_lost peer_message written submitted entries_read entries_compacted entry_damaged
    snapshot_part snapshot_unavailable may_compact_log snapshot_installed history_found at_hand
    snapshot_header snapshot_end stop_soon hand_over evaluated work_slice);
fields!(mainstay_engine::replica::Rules: request_timeout_ms election_ms initial_ticks
    strict_reconfig max_learners);
fields!(mainstay_engine::replica::Ticket: core token);
fields!(mainstay_engine::request::Compare: range comparison target);
variants!(mainstay_engine::request::CompareTarget: Version Create Mod Value Lease);
variants!(mainstay_engine::request::Comparison: Equal Greater Less NotEqual);
fields!(mainstay_engine::request::DeleteRange: range previous);
fields!(mainstay_engine::request::Event: record previous);
fields!(mainstay_engine::request::HashKv: hash revision compacted_revision current_revision);
methods!(mainstay_engine::request::KeyRange: prefix contains start overlaps);
variants!(mainstay_engine::request::KeyRange: Single Interval From);
fields!(mainstay_engine::request::LeaseStatus: id granted_ttl remaining_ttl keys);
variants!(mainstay_engine::request::Operation: Range Put DeleteRange Transaction Past);
variants!(mainstay_engine::request::OperationResponse: Range Put DeleteRange Transaction);
fields!(mainstay_engine::request::Past: revision outcome);
fields!(mainstay_engine::request::PrefixUsage: prefix keys bytes);
fields!(mainstay_engine::request::Put: key value lease previous ignore_value ignore_lease);
methods!(mainstay_engine::request::RangeRequest: new);
fields!(mainstay_engine::request::RangeRequest: range revision limit sort keys_only count_only
    min_mod_revision max_mod_revision min_create_revision max_create_revision serializable);
fields!(mainstay_engine::request::RangeResponse: revision records more count);
variants!(mainstay_engine::request::SortDirection: Ascend Descend AscendWithinLimit);
variants!(mainstay_engine::request::SortTarget: Key Version Create Mod Value);
methods!(mainstay_engine::request::Transaction: of);
fields!(mainstay_engine::request::Transaction: compares success failure);
fields!(mainstay_engine::request::TransactionResponse: succeeded responses revision);
fields!(mainstay_engine::request::WatchBatch: revision events);
fields!(mainstay_engine::request::WatchRequest: range start_revision previous no_put no_delete);
methods!(mainstay_engine::restored::Rest: document follow_batch into_lone_member into_member);
fields!(mainstay_engine::restored::Rest: leases documents compacted);
methods!(mainstay_engine::restored::Restart: behind);
fields!(mainstay_engine::restored::Restart: config revision pending);
methods!(mainstay_engine::restored::State: new forget_history_before);
fields!(mainstay_engine::restored::State: shards rest);
fields!(mainstay_engine::runtime::Company: options network metrics);
fields!(mainstay_engine::runtime::Core: number cores store shutdown);
methods!(mainstay_engine::runtime::Opened: tune has_data had_company with_company recover);
fields!(mainstay_engine::runtime::Options: data_dir cores settings);
fields!(mainstay_engine::runtime::Post: number cores shutdown);
methods!(mainstay_engine::runtime::Recovered: abandon);
fields!(mainstay_engine::runtime::Settings: quota_bytes lease_checkpoint_seconds durability);
variants!(mainstay_engine::runtime::StartError: Disk TooManyCores Executor Io Join Bootstrapped
    Removed);
fields!(mainstay_engine::runtime::Tuning: log snapshots);
methods!(mainstay_engine::runtime::disk::DataDirectory: open recover recover_behind snapshots path
    has_members begin_to_have_members is_fresh identity write_identity);
variants!(mainstay_engine::runtime::disk::DiskError: Directory Locked NewerFormat BadFormat
    ForeignDirectory NotEmpty NoSnapshot LogTooShort SnapshotGap NobodyElse NoLog Snapshot Log
    Failed Kernel);
methods!(mainstay_engine::runtime::disk::Draft: add complete);
variants!(mainstay_engine::runtime::disk::Durability: Measured SyncedWrites DataSync);
variants!(mainstay_engine::runtime::disk::EntriesRead: Entries Compacted Damaged Absent);
variants!(mainstay_engine::runtime::disk::HistoryError: Released Damaged);
methods!(mainstay_engine::runtime::disk::HistoryReader: entries entries_blocking mend_blocking
    read_from log_bytes disk_bytes_blocking begins_after_index begins_after read_from_blocking
    look_up set_base look_up_blocking);
fields!(mainstay_engine::runtime::disk::Identity: cluster_id member_id incarnation voters members);
methods!(mainstay_engine::runtime::disk::Incoming: open install_file entries);
methods!(mainstay_engine::runtime::disk::IncomingEntries: next_bunch next_entry);
fields!(mainstay_engine::runtime::disk::Log: writer history replayed warnings durability preferred);
fields!(mainstay_engine::runtime::disk::LogFailure: file offset operation reason out_of_space);
fields!(mainstay_engine::runtime::disk::LogOptions: durability direct_io depth prefer_threads
    first_segment_bytes segment_bytes);
methods!(mainstay_engine::runtime::disk::LogWriter: append append_entry restart append_staged stager
    write_identity hard_state set_hard_state append_hard_state durable wait_blocking begun appended
    durable_now in_flight depth write_us space_warning look_for_space release_before close);
methods!(mainstay_engine::runtime::disk::Outgoing: prepare name snapshot read);
methods!(mainstay_engine::runtime::disk::Partial: open state write file clear);
methods!(mainstay_engine::runtime::disk::Recovery: next_batch next_raw begins_after reached
    bytes_behind progress start);
methods!(mainstay_engine::runtime::disk::SnapshotFile: layout kept);
methods!(mainstay_engine::runtime::disk::SnapshotFolder: newest_first read draft has_members delete
    set_cluster_id cluster_id);
fields!(mainstay_engine::runtime::disk::StagedEntry: term index revision_before revision_after
    payload);
methods!(mainstay_engine::runtime::disk::Stager: stage);
methods!(mainstay_engine::runtime::disk::offline::Batches: next_batch progress);
methods!(mainstay_engine::runtime::disk::offline::Filling: create revision effect control advance
    finish);
methods!(mainstay_engine::runtime::disk::offline::Frames: next_frame progress end cut);
methods!(mainstay_engine::runtime::disk::offline::IdleDirectory: open frames batches identity
    snapshots snapshot);
methods!(mainstay_engine::runtime::disk::offline::Snapshot: layout name leases documents);
methods!(mainstay_engine::runtime::net::Batching: begin);
methods!(mainstay_engine::runtime::net::Listener: tcp unix accept);
methods!(mainstay_engine::runtime::net::Stream: connect peer_address batching);
methods!(mainstay_engine::runtime::net::UnixSocket: bind);
fields!(mainstay_engine::runtime::peers::Incoming: address stream);
variants!(mainstay_engine::runtime::peers::JoinError: Unknown Nobody Executor);
fields!(mainstay_engine::runtime::peers::PeerCounts: id is_active disconnects sent_bytes
    received_bytes sent_failures received_failures round_trips);
methods!(mainstay_engine::runtime::peers::PeerMetrics: counts);
methods!(mainstay_engine::runtime::peers::Peers: start send set_members is_connected stop);
fields!(mainstay_engine::runtime::peers::PlainNetwork: addresses);
methods!(mainstay_engine::runtime::signal::Shutdown: requested is_requested set_delay finish_work
    work is_announced request);
fields!(mainstay_engine::runtime::store::StoreStatus: revision compacted_revision raft_index
    raft_applied_index raft_term cluster_id member_id leader is_learner leader_changes log_bytes
    log_times logged_bytes uncommitted_revisions live_bytes quota_bytes no_space keys watchers
    leases);
fields!(mainstay_engine::sequencer::Append: batch write);
fields!(mainstay_engine::sequencer::Committed: batch tickets);
methods!(mainstay_engine::sequencer::LogEntry: of batch to_entry);
fields!(mainstay_engine::sequencer::LogEntry: index term kind revision_before revision_after payload
    staged);
methods!(mainstay_engine::sequencer::LogWrite: promised);
fields!(mainstay_engine::sequencer::LogWrite: number hard_state entries repairs snapshot_parts);
fields!(mainstay_engine::sequencer::Payload: data staged);
fields!(mainstay_engine::sequencer::Progress: committed durable_bytes);
methods!(mainstay_engine::sequencer::Sequencer: new set_classes classes skip_to has_open_ceiling
    relaxed_batches close_ceiling node campaign may_append in_flight effect deletion control
    has_work pack index_of_write persisted submitted commit is_clustered);
fields!(mainstay_engine::shard::Done: result effect visible_at);
methods!(mainstay_engine::shard::Footprint: of);
fields!(mainstay_engine::shard::Footprint: ranges leases whole_leases);
variants!(mainstay_engine::shard::Outcome: Done Deferred UnknownLease Refused);
methods!(mainstay_engine::shard::Restoring: new finish);
variants!(mainstay_engine::shard::Resumed: Request Frozen);
methods!(mainstay_engine::shard::Shard: mvcc attachments evaluate install restore apply_control
    compact_to settle rollback evict compact_slice freeze freeze_leases release begin_ending
    is_ending end_slice settled_chunk lives count_chunk);
methods!(mainstay_engine::shared::CoreFacts: note);
fields!(mainstay_engine::shared::CoreFacts: keys live_bytes watchers leases);
methods!(mainstay_engine::shared::Shared: new cores skip_to take_revision taken_revision
    committed_revision committed_index committed_term compacted_revision set_committed set_compacted
    documents_version document_changed add_uncommitted remove_uncommitted is_overloaded disk_is_full
    set_disk_is_full quota_bytes set_quota_bytes is_corrupt set_corrupt leader is_leader
    leader_changes member is_learner is_clustered live_bytes no_space set_interested is_interested
    count_logged log_times logged_bytes facts);
fields!(mainstay_engine::snapshot::Document: name content);
methods!(mainstay_engine::snapshot::Encoder: new pending take add_entry add_leases add_documents
    add_membership finish);
fields!(mainstay_engine::snapshot::End: index revision);
methods!(mainstay_engine::snapshot::Header: encode claimed_index decode);
fields!(mainstay_engine::snapshot::Header: index term revision compacted raft_term raft_vote
    raft_commit runs cluster_id);
methods!(mainstay_engine::snapshot::Layout: fingerprint is_foreign blocks blocks_of_runs
    runs_of_shard check);
fields!(mainstay_engine::snapshot::Layout: header footer);
fields!(mainstay_engine::snapshot::LeaseRow: id ttl remaining);
fields!(mainstay_engine::snapshot::Owner: salt cluster_id);
variants!(mainstay_engine::snapshot::Part: Entries Leases Documents);
variants!(mainstay_engine::snapshot::Slice: Entries Leases Documents);
variants!(mainstay_engine::snapshot::SnapshotError: Damaged Unreadable NewerFormat);
variants!(mainstay_engine::snapshot::Step: Take End AwaitDurable Complete);
methods!(mainstay_engine::snapshot::Taking: new header step took end);
methods!(mainstay_engine::snapshot::format::BlockHeader: encode decode);
fields!(mainstay_engine::snapshot::format::BlockHeader: payload_crc previous_crc number kind
    payload_length run);
methods!(mainstay_engine::snapshot::format::BlockKind: number from_number);
variants!(mainstay_engine::snapshot::format::BlockKind: Records Leases Documents Membership
    Directory);
variants!(mainstay_engine::snapshot::format::Defect: Short Magic Newer Checksum Wrong);
methods!(mainstay_engine::snapshot::format::Footer: encode decode);
fields!(mainstay_engine::snapshot::format::Footer: end directory_offset blocks last_crc records
    leases documents live_bytes file_bytes);
methods!(mainstay_engine::snapshot::layout::Block: bytes);
fields!(mainstay_engine::snapshot::layout::Block: offset kind run rows);
fields!(mainstay_engine::snapshot::policy::Kept: index end);
methods!(mainstay_engine::snapshot::policy::Pace: is_due pause);
fields!(mainstay_engine::snapshot::policy::Pace: log_bytes quiet_log_bytes idle_ms
    bytes_per_second);
methods!(mainstay_engine::snapshot::policy::Retention: of);
fields!(mainstay_engine::snapshot::policy::Retention: delete base);
fields!(mainstay_engine::snapshot::policy::Situation: log_bytes live_bytes idle_ms compacted
    newest_end);
methods!(mainstay_engine::snapshot::transfer::EntryHeader: decode with);
fields!(mainstay_engine::snapshot::transfer::EntryHeader: payload_length);
methods!(mainstay_engine::snapshot::transfer::Prologue: encode decode total_bytes);
fields!(mainstay_engine::snapshot::transfer::Prologue: file_bytes entries_bytes);
fields!(mainstay_engine::watch::FromLog: batch previous_missing);
variants!(mainstay_engine::watch::Step: Batch Wait Behind Compacted);
methods!(mainstay_engine::watch::WatchHub: new with_ring_bytes revision ring_begins_after len
    is_empty subscribe unsubscribe publish restart take_gone next deliver_from_log synced_revision);
variants!(mainstay_fairness::classify::About: Resource Path);
methods!(mainstay_fairness::classify::Asked: matches distinguisher);
fields!(mainstay_fairness::classify::Asked: user groups verb about);
fields!(mainstay_fairness::config::Account: namespace name);
variants!(mainstay_fairness::config::Distinguisher: ByUser ByNamespace);
fields!(mainstay_fairness::config::DistinguisherMethod: kind);
fields!(mainstay_fairness::config::ExemptLevel: nominal_concurrency_shares lendable_percent);
fields!(mainstay_fairness::config::FlowSchemaSpec: priority_level_configuration matching_precedence
    distinguisher_method rules);
methods!(mainstay_fairness::config::LevelSpec: is_exempt shares lendable_percent
    borrowing_limit_percent queuing);
variants!(mainstay_fairness::config::LevelSpec: Exempt Limited);
variants!(mainstay_fairness::config::LimitResponse: Reject Queue);
fields!(mainstay_fairness::config::LimitedLevel: nominal_concurrency_shares lendable_percent
    borrowing_limit_percent limit_response);
fields!(mainstay_fairness::config::PathRule: verbs paths);
fields!(mainstay_fairness::config::Queuing: queues hand_size queue_length_limit);
fields!(mainstay_fairness::config::Reference: name);
fields!(mainstay_fairness::config::ResourceRule: verbs api_groups resources cluster_scope
    namespaces);
fields!(mainstay_fairness::config::Rule: subjects resource_rules non_resource_rules);
variants!(mainstay_fairness::config::Subject: User Group ServiceAccount);
methods!(mainstay_fairness::demand::Demand: update);
fields!(mainstay_fairness::demand::Demand: observed smoothed);
methods!(mainstay_fairness::demand::Meter: new set take);
fields!(mainstay_fairness::demand::Observed: duration_us average deviation highest);
fields!(mainstay_fairness::division::Claim: lower upper target);
fields!(mainstay_fairness::division::Part: seats flows);
fields!(mainstay_fairness::estimate::Listing: single limit streamed);
methods!(mainstay_fairness::estimate::Seats: ONE most);
fields!(mainstay_fairness::estimate::Seats: first last lingers_us);
fields!(mainstay_fairness::estimate::Stored: objects bytes);
fields!(mainstay_fairness::levels::Bounds: nominal lower upper widest);
fields!(mainstay_fairness::levels::Lent: seats fair_part);
methods!(mainstay_fairness::levels::Member: target);
fields!(mainstay_fairness::levels::Member: exempt bounds demand);
methods!(mainstay_fairness::queues::Discipline: of);
variants!(mainstay_fairness::queues::Discipline: Exempt Reject Queue);
methods!(mainstay_fairness::queues::Queue: waiting);
fields!(mainstay_fairness::queues::Queue: waiting_seats waiting_work running seats_in_use
    next_start);
methods!(mainstay_fairness::queues::Refusal: ALL text);
variants!(mainstay_fairness::queues::Refusal: QueueFull ConcurrencyLimit TimeOut);
variants!(mainstay_fairness::queues::Verdict: Runs Waits Refused);
methods!(mainstay_fairness::retry::RetryAfter: refused);
methods!(mainstay_gate::User: anonymous server is_in known account_groups);
fields!(mainstay_gate::User: name uid groups extra);
fields!(mainstay_gate::abac::Asked: verb api_group resource namespace path);
methods!(mainstay_gate::abac::Policies: read allow of);
methods!(mainstay_gate::abac::Policy: verbs);
fields!(mainstay_gate::abac::Policy: is_read_only api_group resource namespace path);
fields!(mainstay_gate::configuration::authentication::Configuration: authenticators anonymous);
fields!(mainstay_gate::configuration::authorization::Authorizer: name kind);
variants!(mainstay_gate::configuration::authorization::Kind: Node Rbac Abac AlwaysAllow AlwaysDeny
    Webhook);
fields!(mainstay_gate::configuration::authorization::Webhook: kubeconfig version timeout allowed_for
    refused_for refuses_on_failure conditions);
methods!(mainstay_gate::configuration::problem::Problems: required invalid duplicate not_supported
    too_many other into_result);
fields!(mainstay_gate::distributed::Place: url access_token);
methods!(mainstay_gate::expression::Condition: new source expression holds demand);
methods!(mainstay_gate::expression::Expression: new source evaluate uses_claim);
variants!(mainstay_gate::expression::Subject: Access Claims User);
methods!(mainstay_gate::front_proxy::Headers: user);
fields!(mainstay_gate::front_proxy::Headers: user uid group extra_prefix);
fields!(mainstay_gate::issuer::Claims: content is_legacy audiences);
methods!(mainstay_gate::issuer::Issuer: new name names audiences keys sign read);
variants!(mainstay_gate::jwt::Untimely: Expired NotYet FromTheFuture);
methods!(mainstay_gate::jwt::Unverified: read claimed_issuer key_id verify);
methods!(mainstay_gate::key::PublicKey: from_der verifies algorithm to_jwk);
fields!(mainstay_gate::key::PublicKey: id);
fields!(mainstay_gate::kubeconfig::Endpoint: url authorities server_name unverified certificate key
    authorization);
methods!(mainstay_gate::oidc::Authenticator: is_for groups_claim of_issuer configuration_url verify
    user);
fields!(mainstay_gate::oidc::Authenticator: issuer discovery_url authorities audiences algorithms
    user_name groups uid extra required claim_rules user_rules);
fields!(mainstay_gate::oidc::Claim: name value);
fields!(mainstay_gate::oidc::Extra: key value);
methods!(mainstay_gate::oidc::Source: claim);
variants!(mainstay_gate::oidc::Source: Claim Expression);
methods!(mainstay_gate::signer::Signer: from_pem public_key algorithm sign);
methods!(mainstay_gate::token_file::TokenFile: read user);
methods!(mainstay_json::Entry: or_insert);
methods!(mainstay_json::Map: new with_capacity len is_empty get get_mut get_key_value contains_key
    remove clear iter iter_mut keys values values_mut write);
methods!(mainstay_json::Value: is_null is_boolean is_number is_string is_array is_object as_bool
    as_number as_i64 as_u64 as_f64 as_str as_array as_array_mut as_object as_object_mut pointer
    pointer_mut take write);
variants!(mainstay_json::Value: Null Bool Number String Array Object);
fields!(mainstay_podsecurity::BadLabel: label value why);
methods!(mainstay_podsecurity::Level: parse);
variants!(mainstay_podsecurity::Level: Privileged Baseline Restricted);
methods!(mainstay_podsecurity::LevelVersion: PRIVILEGED);
fields!(mainstay_podsecurity::LevelVersion: level version);
methods!(mainstay_podsecurity::Policy: of_labels is_fully_privileged exemption_warning);
fields!(mainstay_podsecurity::Policy: enforce audit warn);
methods!(mainstay_podsecurity::Version: parse);
variants!(mainstay_podsecurity::Version: Minor Latest);
fields!(mainstay_podsecurity::Violation: reason detail);
fields!(mainstay_proto::Event: kind kv prev_kv);
variants!(mainstay_proto::EventType: Put Delete);
fields!(mainstay_proto::KeyValue: key create_revision mod_revision version value lease);
fields!(mainstay_proto::ResponseHeader: cluster_id member_id revision raft_term);
fields!(mainstay_proto::auth::AuthDisableResponse: header);
fields!(mainstay_proto::auth::AuthEnableResponse: header);
fields!(mainstay_proto::auth::AuthRoleAddRequest: name);
fields!(mainstay_proto::auth::AuthRoleAddResponse: header);
fields!(mainstay_proto::auth::AuthRoleDeleteRequest: role);
fields!(mainstay_proto::auth::AuthRoleDeleteResponse: header);
fields!(mainstay_proto::auth::AuthRoleGetRequest: role);
fields!(mainstay_proto::auth::AuthRoleGetResponse: header permissions);
fields!(mainstay_proto::auth::AuthRoleGrantPermissionRequest: name permission);
fields!(mainstay_proto::auth::AuthRoleGrantPermissionResponse: header);
fields!(mainstay_proto::auth::AuthRoleListResponse: header roles);
fields!(mainstay_proto::auth::AuthRoleRevokePermissionRequest: role key range_end);
fields!(mainstay_proto::auth::AuthRoleRevokePermissionResponse: header);
fields!(mainstay_proto::auth::AuthStatusResponse: header enabled auth_revision);
fields!(mainstay_proto::auth::AuthUserAddRequest: name password options hashed_password);
fields!(mainstay_proto::auth::AuthUserAddResponse: header);
fields!(mainstay_proto::auth::AuthUserChangePasswordRequest: name password hashed_password);
fields!(mainstay_proto::auth::AuthUserChangePasswordResponse: header);
fields!(mainstay_proto::auth::AuthUserDeleteRequest: name);
fields!(mainstay_proto::auth::AuthUserDeleteResponse: header);
fields!(mainstay_proto::auth::AuthUserGetRequest: name);
fields!(mainstay_proto::auth::AuthUserGetResponse: header roles);
fields!(mainstay_proto::auth::AuthUserGrantRoleRequest: user role);
fields!(mainstay_proto::auth::AuthUserGrantRoleResponse: header);
fields!(mainstay_proto::auth::AuthUserListResponse: header users);
fields!(mainstay_proto::auth::AuthUserRevokeRoleRequest: name role);
fields!(mainstay_proto::auth::AuthUserRevokeRoleResponse: header);
fields!(mainstay_proto::auth::AuthenticateRequest: name password);
fields!(mainstay_proto::auth::AuthenticateResponse: header token);
fields!(mainstay_proto::auth::Permission: kind key range_end);
variants!(mainstay_proto::auth::PermissionType: Read Write ReadWrite);
fields!(mainstay_proto::auth::UserAddOptions: no_password);
fields!(mainstay_proto::cluster::Member: id name peer_urls client_urls is_learner);
fields!(mainstay_proto::cluster::MemberAddRequest: peer_urls is_learner);
fields!(mainstay_proto::cluster::MemberAddResponse: header member members);
fields!(mainstay_proto::cluster::MemberListRequest: linearizable);
fields!(mainstay_proto::cluster::MemberListResponse: header members);
fields!(mainstay_proto::cluster::MemberPromoteRequest: id);
fields!(mainstay_proto::cluster::MemberPromoteResponse: header members);
fields!(mainstay_proto::cluster::MemberRemoveRequest: id);
fields!(mainstay_proto::cluster::MemberRemoveResponse: header members);
fields!(mainstay_proto::cluster::MemberUpdateRequest: id peer_urls);
fields!(mainstay_proto::cluster::MemberUpdateResponse: header members);
fields!(mainstay_proto::election::CampaignRequest: name lease value);
fields!(mainstay_proto::election::CampaignResponse: header leader);
fields!(mainstay_proto::election::LeaderKey: name key rev lease);
fields!(mainstay_proto::election::LeaderRequest: name);
fields!(mainstay_proto::election::LeaderResponse: header kv);
fields!(mainstay_proto::election::ProclaimRequest: leader value);
fields!(mainstay_proto::election::ProclaimResponse: header);
fields!(mainstay_proto::election::ResignRequest: leader);
fields!(mainstay_proto::election::ResignResponse: header);
fields!(mainstay_proto::health::HealthCheckRequest: service);
fields!(mainstay_proto::health::HealthCheckResponse: status);
variants!(mainstay_proto::health::ServingStatus: Unknown Serving NotServing ServiceUnknown);
fields!(mainstay_proto::kv::CompactionRequest: revision physical);
fields!(mainstay_proto::kv::CompactionResponse: header);
fields!(mainstay_proto::kv::Compare: result target key target_union range_end);
variants!(mainstay_proto::kv::CompareResult: Equal Greater Less NotEqual);
variants!(mainstay_proto::kv::CompareTarget: Version Create Mod Value Lease);
fields!(mainstay_proto::kv::DeleteRangeRequest: key range_end prev_kv);
fields!(mainstay_proto::kv::DeleteRangeResponse: header deleted prev_kvs);
fields!(mainstay_proto::kv::PutRequest: key value lease prev_kv ignore_value ignore_lease);
fields!(mainstay_proto::kv::PutResponse: header prev_kv);
fields!(mainstay_proto::kv::RangeRequest: key range_end limit revision sort_order sort_target
    serializable keys_only count_only min_mod_revision max_mod_revision min_create_revision
    max_create_revision);
fields!(mainstay_proto::kv::RangeResponse: header kvs more count);
fields!(mainstay_proto::kv::RangeStreamResponse: range_response);
variants!(mainstay_proto::kv::Request: Range Put DeleteRange Txn);
fields!(mainstay_proto::kv::RequestOp: request);
variants!(mainstay_proto::kv::Response: Range Put DeleteRange Txn);
fields!(mainstay_proto::kv::ResponseOp: response);
variants!(mainstay_proto::kv::SortOrder: None Ascend Descend);
variants!(mainstay_proto::kv::SortTarget: Key Version Create Mod Value);
variants!(mainstay_proto::kv::TargetUnion: Version CreateRevision ModRevision Value Lease);
fields!(mainstay_proto::kv::TxnRequest: compare success failure);
fields!(mainstay_proto::kv::TxnResponse: header succeeded responses);
fields!(mainstay_proto::lease::LeaseGrantRequest: ttl id);
fields!(mainstay_proto::lease::LeaseGrantResponse: header id ttl error);
fields!(mainstay_proto::lease::LeaseKeepAliveRequest: id);
fields!(mainstay_proto::lease::LeaseKeepAliveResponse: header id ttl);
fields!(mainstay_proto::lease::LeaseLeasesResponse: header leases);
fields!(mainstay_proto::lease::LeaseRevokeRequest: id);
fields!(mainstay_proto::lease::LeaseRevokeResponse: header);
fields!(mainstay_proto::lease::LeaseStatus: id);
fields!(mainstay_proto::lease::LeaseTimeToLiveRequest: id keys);
fields!(mainstay_proto::lease::LeaseTimeToLiveResponse: header id ttl granted_ttl keys);
fields!(mainstay_proto::lock::LockRequest: name lease);
fields!(mainstay_proto::lock::LockResponse: header key);
fields!(mainstay_proto::lock::UnlockRequest: key);
fields!(mainstay_proto::lock::UnlockResponse: header);
variants!(mainstay_proto::maintenance::AlarmAction: Get Activate Deactivate);
fields!(mainstay_proto::maintenance::AlarmMember: member_id alarm);
fields!(mainstay_proto::maintenance::AlarmRequest: action member_id alarm);
fields!(mainstay_proto::maintenance::AlarmResponse: header alarms);
variants!(mainstay_proto::maintenance::AlarmType: None NoSpace Corrupt);
fields!(mainstay_proto::maintenance::DefragmentResponse: header);
variants!(mainstay_proto::maintenance::DowngradeAction: Validate Enable Cancel);
fields!(mainstay_proto::maintenance::DowngradeInfo: enabled target_version);
fields!(mainstay_proto::maintenance::DowngradeRequest: action version);
fields!(mainstay_proto::maintenance::DowngradeResponse: header version);
fields!(mainstay_proto::maintenance::HashKvRequest: revision);
fields!(mainstay_proto::maintenance::HashKvResponse: header hash compact_revision hash_revision);
fields!(mainstay_proto::maintenance::HashResponse: header hash);
fields!(mainstay_proto::maintenance::MoveLeaderRequest: target_id);
fields!(mainstay_proto::maintenance::MoveLeaderResponse: header);
fields!(mainstay_proto::maintenance::SnapshotResponse: header remaining_bytes blob version);
fields!(mainstay_proto::maintenance::StatusResponse: header version db_size leader raft_index
    raft_term raft_applied_index errors db_size_in_use is_learner storage_version db_size_quota
    downgrade_info);
variants!(mainstay_proto::watch::FilterType: NoPut NoDelete);
fields!(mainstay_proto::watch::WatchCancelRequest: watch_id);
fields!(mainstay_proto::watch::WatchCreateRequest: key range_end start_revision progress_notify
    filters prev_kv watch_id fragment);
fields!(mainstay_proto::watch::WatchRequest: request_union);
variants!(mainstay_proto::watch::WatchRequestUnion: Create Cancel Progress);
fields!(mainstay_proto::watch::WatchResponse: header watch_id created canceled compact_revision
    cancel_reason fragment events);
variants!(mainstay_raft::Body: VoteRequest VoteResponse Append AppendResponse AppendRejected
    Heartbeat HeartbeatResponse TimeoutNow StaleTerm ReadRequest ReadResponse SnapshotPart
    SnapshotResponse RepairRequest RepairResponse);
variants!(mainstay_raft::Change: AddVoter AddLearner Promote Demote Remove);
variants!(mainstay_raft::ChangeError: Propose Pending TermNotStarted Joint NotJoint Exists Unknown
    NotLearner NotCaughtUp NoVoter TooMany);
fields!(mainstay_raft::Config: id voters hard_state last_index last_term incarnation memberships
    base_index base_term terms applied damaged partial_snapshot seed options);
fields!(mainstay_raft::Damage: index term kind);
fields!(mainstay_raft::EntriesWanted: from to max_bytes);
fields!(mainstay_raft::Entry: index term kind data);
variants!(mainstay_raft::EntryKind: Normal Membership);
fields!(mainstay_raft::HardState: term vote commit);
fields!(mainstay_raft::Install: snapshot keeps_tail);
methods!(mainstay_raft::Membership: of_voters is_voter is_learner contains is_joint is_empty
    incarnation members changed left encode decode);
fields!(mainstay_raft::Membership: voters outgoing learners learners_next returning incarnations
    auto_leave);
fields!(mainstay_raft::Message: from to term incarnation body);
methods!(mainstay_raft::Node: campaign suspect_leader transfer_leader give_up_leading new id role
    term is_alone may_propose hard_state leader last_index commit membership former_members
    membership_at term_at tick step propose applied compact peers read_index propose_change
    propose_leave damaged damages entries_read entries_compacted snapshot_part snapshot_unavailable
    snapshot_installed ready written persisted);
fields!(mainstay_raft::Options: election_ticks heartbeat_ticks pre_vote check_quorum lease_reads
    lease_drift_ticks message_bytes entry_bytes inflight_messages inflight_bytes cache_bytes
    uncommitted_entries uncommitted_bytes pending_reads snapshot_part_bytes repairs_at_once);
fields!(mainstay_raft::Peer: state matched next in_flight caught_up);
variants!(mainstay_raft::PeerState: Probe Replicate Snapshot);
variants!(mainstay_raft::ProposeError: NotLeader Transferring TooManyUncommitted);
variants!(mainstay_raft::ReadError: NoLeader TooMany);
fields!(mainstay_raft::ReadState: context index);
fields!(mainstay_raft::Ready: write hard_state entries repairs snapshot_parts commit messages
    entries_wanted snapshots_wanted install reads failed_reads membership);
variants!(mainstay_raft::RepairAnswer: Intact Absent Unknown Compacted);
variants!(mainstay_raft::Role: Follower PreCandidate Candidate Leader);
fields!(mainstay_raft::Snapshot: index term fingerprint membership);
fields!(mainstay_raft::SnapshotPart: snapshot offset data done);
fields!(mainstay_raft::SnapshotWanted: to snapshot offset max_bytes);
variants!(mainstay_raft::StepError: WrongRecipient WrongSender Malformed);
variants!(mainstay_raft::TransferError: NotLeader NotVoter);
variants!(mainstay_raft::Transition: Auto Joint JointUntilLeft);
methods!(mainstay_tests::api::Answer: text json header);
fields!(mainstay_tests::api::Answer: status head body);
methods!(mainstay_tests::api::Connection: get post put create ask begin receive answer);
methods!(mainstay_tests::api::Door: of at connect connect_as);
methods!(mainstay_tests::cluster::Cluster: start kind size network client kubernetes clients data
    is_running start_member start_member_with kill stop pause resume log wait_healthy
    wait_member_healthy status wait_member_id leader leader_other_than roles add_member add_learner
    assert_replicas_equal);
methods!(mainstay_tests::cluster::Kind: under_test is_present);
variants!(mainstay_tests::cluster::Kind: Etcd Mainstay);
methods!(mainstay_tests::cluster::Network: cut cut_both_ways isolate heal delay break_connections);
variants!(mainstay_tests::cluster::Network: Direct Proxies Namespaces);
methods!(mainstay_tests::cluster::Options: three);
fields!(mainstay_tests::cluster::Options: kind members network flags data_of kubernetes);
methods!(mainstay_tests::cluster::SmallDisk: new path fill empty);
variants!(mainstay_tests::cluster::Wanted: Direct Links Proxies);
methods!(mainstay_tests::etcd::Etcd: start start_with_tls stderr stop);
fields!(mainstay_tests::etcd::Etcd: address);
methods!(mainstay_tests::etcdctl::Etcdctl: new with run_with ok fails start);
methods!(mainstay_tests::etcdctl::Running: next);
fields!(mainstay_tests::etcdctl::Said: success stdout stderr);
methods!(mainstay_tests::fuzz::mutate::Random: new below);
methods!(mainstay_tests::grpc::Answer: failure);
fields!(mainstay_tests::grpc::Answer: http_status headers data trailers);
methods!(mainstay_tests::grpc::Client: connect try_connect with_token requiring_leader raw);
fields!(mainstay_tests::grpc::Failure: code message);
fields!(mainstay_tests::history::Asked: outcome failure connection_is_good);
methods!(mainstay_tests::history::Call: writes is_linearizable value);
variants!(mainstay_tests::history::Call: Put PutTwo CompareAndPut Delete Get List);
fields!(mainstay_tests::history::Change: revision key value);
methods!(mainstay_tests::history::Clients: start answered stop);
methods!(mainstay_tests::history::Clock: start now);
fields!(mainstay_tests::history::History: operations changes watched);
methods!(mainstay_tests::history::LeaseHolder: start);
fields!(mainstay_tests::history::LeaseHolder: number ttl_seconds renewed_for grace);
methods!(mainstay_tests::history::LeaseStory: check);
fields!(mainstay_tests::history::LeaseStory: holder renewed renewals gone forgotten);
methods!(mainstay_tests::history::Load: usual);
fields!(mainstay_tests::history::Load: seed clients keys pause timeout padding_bytes);
fields!(mainstay_tests::history::Operation: client member call invoked returned outcome);
variants!(mainstay_tests::history::Outcome: Done Unknown Refused);
fields!(mainstay_tests::history::Pair: key value created modified version);
methods!(mainstay_tests::history::Run: start answered wait_answered put finish);
fields!(mainstay_tests::history::Run: clock);
fields!(mainstay_tests::history::Summary: answered unknown unknown_but_done refused changes
    watchers_resumed reasons longest_gap_ms);
fields!(mainstay_tests::history::Watched: member from changes resumed wrong);
methods!(mainstay_tests::history::Watchers: start finish);
fields!(mainstay_tests::http::HttpAnswer: status head body);
fields!(mainstay_tests::kms::State: key_id healthz encrypted decrypted);
methods!(mainstay_tests::kms::Vault: new state serve);
methods!(mainstay_tests::kube::Answer: json);
fields!(mainstay_tests::kube::Answer: code text);
methods!(mainstay_tests::kube::Caller: nobody with bearer saying);
methods!(mainstay_tests::kube::Door: open read user try_ask ask get create delete address admin
    allow);
fields!(mainstay_tests::kube::Door: server directory authority);
methods!(mainstay_tests::kubectl::Kubectl: new with run_with ok ok_with fails json edit start);
methods!(mainstay_tests::kubectl::Running: line);
fields!(mainstay_tests::kubectl::Said: success stdout stderr);
methods!(mainstay_tests::kubelet::Kubelet: start asked);
fields!(mainstay_tests::kubelet::Kubelet: address);
methods!(mainstay_tests::kubernetes::Api: new get post put merge delete call);
methods!(mainstay_tests::kubernetes::Reply: message);
fields!(mainstay_tests::kubernetes::Reply: status warnings body);
fields!(mainstay_tests::linearizability::History: operations start_revision start seen);
variants!(mainstay_tests::linearizability::Verdict: Linearizable Violation Undecided);
variants!(mainstay_tests::linearizability::history::Action: Get Put Delete EndLease);
fields!(mainstay_tests::linearizability::history::Compare: key order target);
fields!(mainstay_tests::linearizability::history::Done: revision succeeded results);
variants!(mainstay_tests::linearizability::history::Effect: Got Put Deleted);
fields!(mainstay_tests::linearizability::history::Found: revision versions count);
methods!(mainstay_tests::linearizability::history::Keys: all contains);
variants!(mainstay_tests::linearizability::history::Keys: One Range);
fields!(mainstay_tests::linearizability::history::Operation: client invoked request outcome);
variants!(mainstay_tests::linearizability::history::Order: Equal NotEqual Less Greater);
variants!(mainstay_tests::linearizability::history::Outcome: Answered Unknown Refused);
methods!(mainstay_tests::linearizability::history::Read: of);
fields!(mainstay_tests::linearizability::history::Read: keys revision limit count_only
    serializable);
variants!(mainstay_tests::linearizability::history::Request: Read Transact);
methods!(mainstay_tests::linearizability::history::Response: revision wrote);
variants!(mainstay_tests::linearizability::history::Response: Read Transact);
variants!(mainstay_tests::linearizability::history::Seen: Put Deleted);
variants!(mainstay_tests::linearizability::history::Target: Value Version Create Mod Lease);
methods!(mainstay_tests::linearizability::history::Transaction: of);
fields!(mainstay_tests::linearizability::history::Transaction: compares success failure);
fields!(mainstay_tests::linearizability::history::Version: key value create_revision mod_revision
    version lease);
fields!(mainstay_tests::migration::Seen: revision keys leases);
methods!(mainstay_tests::process::Directory: new path);
methods!(mainstay_tests::process::Mainstay: store serve apiserver stderr memory_bytes
    huge_page_bytes is_running signal stop end kill);
fields!(mainstay_tests::process::Mainstay: etcd banner);
methods!(mainstay_tests::proxy::Links: cut delay break_connections heal);
methods!(mainstay_tests::proxy::Proxy: start addresses runs);
methods!(mainstay_tests::raw::Bystander: start assert_fine);
methods!(mainstay_tests::raw::Frame: code text);
fields!(mainstay_tests::raw::Frame: kind flags stream payload);
methods!(mainstay_tests::raw::Raw: connect plain send duplicate next rest);
methods!(mainstay_tests::simulation::Bug: ALL name from_name);
variants!(mainstay_tests::simulation::Bug: AckBeforeSync DropFrameAtRecovery ChecksumIgnored
    ReplaySkipsBatch SnapshotMissesKey SnapshotSliceOld ReleaseTooMuch TailNotWiped RevisionReused
    ProgressAhead EventLost EventTwice WakeLost WrongVersion StaleRead AnswerTooEarly ClockFast
    LeasesForgotten);
methods!(mainstay_tests::simulation::Failure: command);
fields!(mainstay_tests::simulation::Failure: seed requests bug reason);
methods!(mainstay_tests::simulation::Report: rows);
fields!(mainstay_tests::simulation::Report: histories steps simulated_ms operations answers
    transactions old_reads looked_up events hashes leases_ended deletions compactions snapshots
    starts released faults);
methods!(mainstay_tests::simulation::cluster::Bug: ALL name from_name);
variants!(mainstay_tests::simulation::cluster::Bug: AckBeforeSync StaleRead ConfirmSkipped VoteTwice
    TruncationLost ChecksumIgnored ProgressAhead EventLost EventTwice RollbackSkipped AnswerTooEarly
    UncommittedApplied ChangeNotReplicated ForwardedTwice LeaseNotExtended LeasesForgotten
    ComesBackAsItself ReplaySkipsBatch SnapshotMissesKey SnapshotTooEarly InstallationForgotten);
methods!(mainstay_tests::simulation::cluster::Failure: command);
fields!(mainstay_tests::simulation::cluster::Failure: scenario reason);
fields!(mainstay_tests::simulation::cluster::Scenario: seed members bug trace);
fields!(mainstay_tests::simulation::report::Faults: crashes resized lost torn late slow full
    clock_jumps abandoned log_bits snapshot_bits misdirected);
methods!(mainstay_tests::tls::Authority: new sign sign_user revoke);
fields!(mainstay_tests::tls::Authority: pem);
fields!(mainstay_tests::tls::Identity: certificate key);
methods!(mainstay_tests::transcript::Place: run replay);
fields!(mainstay_tests::transcript::Place: folder kubeconfig namespace);
fields!(mainstay_tests::transcript::Step: line command status expected);
fields!(mainstay_tests::watch_history::Event: revision seen previous);
variants!(mainstay_tests::watch_history::Told: Events Progress Again Compacted);
fields!(mainstay_tests::watch_history::Truth: changes start compacted);
fields!(mainstay_tests::watch_history::Watch: keys start_revision previous no_put no_delete told);
variants!(mainstay_tests::webhook::Act: Answer Say Hang Flood);
methods!(mainstay_tests::webhook::Webhook: asked forget);
fields!(mainstay_tests::webhook::Webhook: port authority);
