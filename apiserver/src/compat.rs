//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod serve {
    use crate::cli::{ApiserverFlags, ServeFlags, StoreFlags};
    use crate::serve::{self, ServeError};

    /// `mainstay store`: the etcd API only.
    pub fn store(flags: &StoreFlags) -> Result<(), ServeError> {
        serve::run_store(&flags.clone().into_config())
    }

    /// `mainstay serve`: the etcd and Kubernetes APIs.
    pub fn serve(flags: &ServeFlags) -> Result<(), ServeError> {
        serve::serve_with(&flags.clone().into_config(), None)
    }

    /// `mainstay apiserver`: the Kubernetes API only.
    pub fn apiserver(flags: &ApiserverFlags) -> Result<(), ServeError> {
        serve::run_apiserver(&flags.clone().into_config())
    }
}

pub(crate) mod root {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod duration {
        pub use mainstay_duration::parse;
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod etcd {
        pub use mainstay_etcd::{
            AuthOptions, ETCD_CLUSTER_VERSION, ETCD_MINOR_VERSION, ETCD_VERSION,
            EtcdServer as Door, EtcdServerOptions as DoorOptions, Kind, Method,
            json_of_response as json_of_answer, request_of_json,
        };
        pub mod alarm {
            pub use mainstay_etcd::alarm::{Alarms, Quota};
        }
        pub mod auto_compaction {
            pub use mainstay_etcd::auto_compaction::{Mode, Retention, run};
        }
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod kube {
        pub use mainstay_kube::{Kube, KubeOptions};
        pub mod admission {
            pub use mainstay_kube::admission::{
                Deletion, Settings, admit_unstored as pass_by, bind, check_create, check_delete,
                check_update, connect, create, delete, evict,
                ignores_heartbeats as ignores_renewals, update,
            };
            pub mod extension {
                pub use mainstay_kube::admission::extension::{Extensions, GROUP};
                pub mod attributes {
                    pub use mainstay_kube::admission::extension::attributes::{
                        Attributes, NAMESPACES, Objects, Operation, VersionedObjects as Shown,
                    };
                }
                pub mod conditions {
                    pub use mainstay_kube::admission::extension::conditions::Conditions;
                }
                pub mod expressions {
                    pub use mainstay_resources::expressions::{
                        CelEnvironment as Language, Expression, ExpressionError as Problem,
                        ResultType as Wanted,
                    };
                }
                pub mod follow {
                    pub use mainstay_kube::admission::extension::sync::run;
                }
                pub mod matching {
                    pub use mainstay_kube::admission::extension::matching::Matching;
                }
                pub mod options {
                    pub use mainstay_kube::admission::extension::options::{
                        of_connection, of_deletion, of_write,
                    };
                }
                pub mod reinvocation {
                    pub use mainstay_kube::admission::extension::reinvocation::{
                        Reinvocation, Rounds,
                    };
                }
                pub mod scene {
                    pub use mainstay_kube::admission::extension::activation::{
                        Activation as Scene, Inputs as Facts,
                    };
                }
            }
            pub mod plugins {
                pub use mainstay_kube::admission::plugins::{Enabled, Plugin};
            }
            pub mod pod_groups {}
            pub mod policy {
                pub mod definition {
                    pub use mainstay_kube::admission::policy::definition::{
                        Action, Binding, Bound, Mutation, ParamKind, ParamRef, Policy, Validation,
                        bind,
                    };
                }
                pub mod mutating {
                    pub use mainstay_kube::admission::policy::mutating::run;
                }
                pub mod type_check {
                    pub use mainstay_kube::admission::policy::type_check::warnings;
                }
                pub mod validating {
                    pub use mainstay_kube::admission::policy::validating::run;
                }
            }
            pub mod quota {
                pub use mainstay_kube::admission::quota::recount;
                pub mod charges {
                    pub use mainstay_kube::admission::quota::charges::{Charge, Charges};
                }
            }
            pub mod settings {
                pub use mainstay_kube::admission::settings::Settings;
            }
            pub mod webhook {
                pub mod hook {
                    pub use mainstay_kube::admission::webhook::hook::{Hook, Kind, ReviewVersion};
                }
                pub mod measures {
                    pub use mainstay_kube::admission::webhook::metrics::render;
                }
                pub mod mutating {
                    pub use mainstay_kube::admission::webhook::mutating::run;
                }
                pub mod validating {
                    pub use mainstay_kube::admission::webhook::validating::run;
                }
            }
        }
        pub mod aggregation {
            pub use mainstay_kube::aggregation::{
                AggregationOptions, Described, GROUP, PLURAL, Remote, Remotes, Table, find, follow,
                group_priority, metrics as measures, run_controller, serve,
            };
        }
        pub mod answer {
            pub use mainstay_kube::response::{
                AUDIT_ID, GzipStream, HttpResponse as Answer, accepts_gzip,
                add_no_cache as not_to_be_kept, add_warnings, document, encoded, error, nothing,
                page_not_found, streamed, text,
            };
        }
        pub mod audit {
            pub use mainstay_kube::audit::{AuditContext as Trail, Auditor};
            pub mod event {
                pub use mainstay_kube::audit::event::{
                    Constraint, Event, Person, Reference, Status, timestamp,
                };
            }
            pub mod log {
                pub use mainstay_kube::audit::log::{Log, Settings};
            }
            pub mod policy {
                pub use mainstay_kube::audit::policy::{Level, Policy, Ruling, Stage};
            }
            pub mod trail {
                pub use mainstay_kube::audit::context::AuditContext as Trail;
            }
            pub mod waiting {
                pub use mainstay_kube::audit::waiting::{Settings, Waiter, Waiting};
            }
            pub mod webhook {
                pub use mainstay_kube::audit::webhook::Webhook;
            }
            pub mod written {
                pub use mainstay_kube::audit::written::{Mode, Written};
            }
        }
        pub mod authn {
            pub use mainstay_kube::authn::{
                Authentication, Authorities as Vouchers, MASTERS_GROUP, SERVICE_ACCOUNT_PREFIX,
                Settings, User, impersonated,
            };
            pub mod accounts {}
            pub mod bearer {
                pub use mainstay_kube::authn::bearer::{Authenticated as Known, refusal};
            }
            pub mod configuration {
                pub use mainstay_kube::authn::configuration::{read, reload as follow};
            }
            pub mod settings {
                pub use mainstay_kube::authn::settings::{Anonymous, FrontProxy, Settings};
            }
            pub mod token_request {
                pub use mainstay_kube::authn::token_request::request_token;
            }
            pub mod token_review {
                pub use mainstay_kube::authn::token_review::review_token;
            }
            pub mod webhook {
                pub use mainstay_kube::authn::webhook::TokenWebhook;
            }
        }
        pub mod authz {
            pub use mainstay_kube::authz::{
                Attributes, Decision, Settings, authorize, bootstrap_objects, decide, decide_on,
                judge,
            };
            pub mod authorizers {
                pub use mainstay_kube::authz::authorizers::{
                    Authorizer, Authorizers, Decision, Listing, Verdict, all_of, decide,
                    decide_at_once, decide_on, list,
                };
            }
            pub mod configuration {
                pub use mainstay_kube::authz::configuration::{read, reload as follow, reviewer};
            }
            pub mod escalation {
                pub use mainstay_kube::authz::escalation::check;
            }
            pub mod follow {
                pub use mainstay_kube::authz::sync::{GROUP, run};
            }
            pub mod impersonation {
                pub use mainstay_kube::authz::impersonation::become_user;
            }
            pub mod node {
                pub use mainstay_kube::authz::node::{authorize, node_of};
            }
            pub mod rbac {
                pub use mainstay_kube::authz::rbac::{Grant, Policy};
            }
            pub mod reconcile {
                pub use mainstay_kube::authz::reconcile::{Step, step};
            }
            pub mod reviews {
                pub use mainstay_kube::authz::reviews::{review, user_info};
            }
            pub mod webhook {
                pub use mainstay_kube::authz::webhook::Webhook;
            }
        }
        pub mod bootstrap {
            pub use mainstay_kube::bootstrap::run;
        }
        pub mod browsers {
            pub use mainstay_kube::cors::{CorsPolicy as Browsers, CorsRequest as Asked};
        }
        pub mod callout {
            pub use mainstay_kube::callout::{Callee, ServiceAddress as Place, resolve};
        }
        pub mod chain {
            pub use mainstay_kube::chain::{RequestContext as Call, serve};
        }
        pub mod codec {
            pub use mainstay_json::DecodeError;
            pub use mainstay_machinery::codec::{
                Decoded, Format, ObjectError, TypeMeta, api_version, decode_node, decode_object,
                decode_tree, forget_empty, normalize, type_meta,
            };
            pub mod cbor {
                pub use mainstay_machinery::codec::cbor::{
                    PREFIX, encode, encode_watch_event, parse,
                };
            }
            pub mod json {
                pub use mainstay_json::parser::{
                    Parser, Skipped, Tree, glance, glance_at_text, may_mention, parse, parse_value,
                };
            }
            pub mod json_text {
                pub use mainstay_machinery::codec::json_text::{write, write_any};
            }
            pub mod limits {
                pub use mainstay_machinery::codec::limits::{
                    DEPTH, ERROR_HEX_BYTES as SHOWN_BYTES, STRICT_ERRORS,
                    TEMPLATE_BYTES as STENCIL_BYTES, TEMPLATES as STENCILS, YAML_COPIED_BYTES,
                    YAML_NODES,
                };
            }
            pub mod node {
                pub use mainstay_json::node::{Node, number};
            }
            pub mod protobuf {
                pub use mainstay_machinery::codec::protobuf::{
                    EncodingTemplates as Stencils, Envelope, ListEncoder, PREFIX, decode_message,
                    enclose, encode_message, encode_object, encode_watch_event, open, transcode,
                };
                pub mod heartbeat {
                    pub use mainstay_machinery::codec::protobuf::heartbeat::{
                        Echo, Parts, Sent, parts,
                    };
                }
            }
            pub mod yaml {
                pub use mainstay_machinery::codec::yaml::{Document, parse, parse_untyped};
            }
            pub mod yaml_text {
                pub use mainstay_machinery::codec::yaml_text::write;
            }
        }
        pub mod compaction {
            pub use mainstay_kube::compaction::run;
        }
        pub mod controllers {
            pub use mainstay_kube::controllers::{ControllerOptions, while_leading};
            pub mod accounts {}
            pub mod aggregation {}
            pub mod certificates {}
            pub mod desk {
                pub use mainstay_kube::controllers::manager::{
                    ControllerManager as Desk, Next, run,
                };
            }
            pub mod elsewhere {}
            pub mod finished {}
            pub mod garbage {
                pub mod graph {
                    pub use mainstay_kube::controllers::garbage::graph::{Check as Look, Graph};
                }
            }
            pub mod lead {
                pub use mainstay_kube::controllers::leader_election::Lead;
            }
            pub mod names {
                pub use mainstay_kube::controllers::names::{
                    Controller, Selected, unavailable as asked_in_vain,
                };
            }
            pub mod namespace {
                pub mod conditions {
                    pub use mainstay_kube::controllers::namespace::conditions::Remaining;
                }
            }
            pub mod pods {}
            pub mod policies {}
            pub mod protection {}
            pub mod queue {
                pub use mainstay_kube::controllers::queue::{Queue, Task};
            }
            pub mod quotas {}
            pub mod seen {
                pub use mainstay_kube::controllers::event::{
                    Metadata, OwnerReference, WatchEvent as Seen, may_have,
                };
            }
            pub mod tokens {}
            pub mod write {
                pub use mainstay_kube::controllers::write::{
                    MANAGER, context, create, delete, now, target, target_of_key, update,
                };
            }
        }
        pub mod crd {
            pub use mainstay_kube::crd::{
                CLEANUP_FINALIZER, CustomType, GROUP, PLURAL, Row, ScalePaths, decode,
            };
            pub mod cel {
                pub use mainstay_kube::crd::cel::Rules;
                pub mod checks {
                    pub use mainstay_kube::crd::cel::checks::{expressions, texts};
                }
                pub mod correlation {
                    pub use mainstay_kube::crd::cel::correlation::{OldElements, Pair};
                }
                pub mod evaluate {
                    pub use mainstay_kube::crd::cel::evaluate::{Outcome, evaluate};
                }
            }
            pub mod columns {
                pub use mainstay_kube::crd::columns::{Column, cells, definitions};
            }
            pub mod conversion {
                pub use mainstay_kube::crd::conversion::Conversion;
            }
            pub mod defaults {
                pub use mainstay_kube::crd::defaults::{apply, drop_nulls, has_any};
            }
            pub mod definition {
                pub use mainstay_kube::crd::definition::{
                    by_preference, is_true, marked_for_deletion, rows, strategy,
                };
            }
            pub mod follow {
                pub use mainstay_kube::crd::informer::run;
            }
            pub mod formats {
                pub use mainstay_kube::crd::formats::warnings;
            }
            pub mod json_path {
                pub use mainstay_kube::crd::json_path::JsonPath;
            }
            pub mod names {
                pub use mainstay_kube::crd::names::status;
            }
            pub mod prune {
                pub use mainstay_kube::crd::prune::prune;
            }
            pub mod rules {
                pub use mainstay_kube::crd::rules::{change, definition};
            }
            pub mod schema {
                pub use mainstay_kube::crd::schema::{CustomSchema, Packed};
            }
            pub mod validate {
                pub use mainstay_kube::crd::validate::{Patterns, lists, validate};
            }
        }
        pub mod deadline {
            pub use mainstay_kube::deadline::of;
        }
        pub mod detached {
            pub use mainstay_kube::detached::detach as part;
        }
        pub mod discovery {
            pub use mainstay_kube::discovery::{
                AGGREGATED_CONTENT_TYPE, Discovery, Document, KUBERNETES_VERSION,
            };
            pub mod openapi {
                pub use mainstay_descriptions::field_description;
                pub use mainstay_kube::discovery::openapi::{
                    CustomOpenApi, Form, OpenApi, SWAGGER_PROTOBUF_TYPES,
                };
            }
        }
        pub mod dispatch {
            #[allow(deprecated)]
            pub use mainstay_kube::dispatch::{dispatch, heartbeat};
        }
        pub mod documents {
            pub use mainstay_kube::documents::serve;
        }
        pub mod encoding {
            #[allow(deprecated)]
            pub use mainstay_kube::encoding::{
                BodyFormat, cbor_patch_as_json, decode_delete_options, decode_patch_yaml,
                decode_stored_protobuf, decode_value, enclose, enclose_metadata, encode_value,
                has_protobuf, list_encoder, metadata_list_encoder, stored_as_protobuf,
                stored_message, stored_metadata_message,
            };
            pub use mainstay_machinery::codec::{canonicalize, canonicalize_to_store};
        }
        pub mod fairness {
            pub use mainstay_kube::fairness::{Configured, Fairness, Held, Turn, is_long_running};
            pub mod bootstrap {
                pub use mainstay_kube::fairness::bootstrap::{ensure, keep};
                pub use mainstay_resources::flow_control_defaults::{
                    Named, is_mandatory, levels, schemas,
                };
            }
            pub mod counts {
                pub use mainstay_kube::fairness::counts::{
                    FlowCounts, Histogram, LENGTHS, SEATS, SECONDS, WATCHERS,
                };
            }
            pub mod dump {
                pub use mainstay_kube::fairness::dump::page;
            }
            pub mod estimate {
                pub use mainstay_kube::fairness::estimate::{keep_counting, seats, watched};
            }
            pub mod follow {
                pub use mainstay_kube::fairness::controller::{GROUP, LEVELS, SCHEMAS, run};
            }
            pub mod in_flight {
                pub use mainstay_kube::fairness::in_flight::InFlight;
            }
            pub mod level {
                pub use mainstay_kube::fairness::level::{Detail, Level, Pass, Schema};
            }
            pub mod measures {
                pub use mainstay_kube::fairness::metrics::render;
            }
            pub mod report {
                pub use mainstay_kube::fairness::report::{
                    LevelReport, QueueReport, Report, Reports, RequestReport,
                };
            }
            pub mod shared {
                pub use mainstay_kube::fairness::shared::{
                    CorePart, Counted, Loan, Settings, Shared, SharedLevel, Watched, Watchers,
                };
            }
        }
        pub mod follow {
            pub use mainstay_kube::informer::{Event as Change, Names, read_all, run};
        }
        pub mod gates {
            pub use mainstay_machinery::gates::{Gate, Gates, is_on};
        }
        pub mod health {
            pub use mainstay_kube::health::{Check, Facts, Report, report, storage_works};
        }
        pub mod limits {
            pub use mainstay_machinery::limits::{
                ANNOTATION_BYTES, AUDIT_FLUSH_TIMEOUT as AUDIT_FAREWELL, AUDIT_WAITING_BYTES,
                BODY_BYTES, BOOKMARK_INTERVAL, BY_NODE_FEW, BY_NODE_IDLE_TIMEOUT as BY_NODE_KEPT,
                BY_NODE_TIMEOUT_MS as BY_NODE_PATIENCE_MS, BY_NODE_WAITERS as BY_NODE_QUESTIONS,
                CACHED_LENGTHS as KEPT_LENGTHS, CACHED_MESSAGE_BYTES as KEPT_MESSAGE_BYTES,
                CACHED_OBJECT_BYTES as KEPT_OBJECT_BYTES, CHECKED_PODS, CHECKED_PODS_MS,
                CONTROLLER_TASKS, CONTROLLER_WORKERS as CONTROLLER_HANDS, CONVERSION_BYTES,
                DATA_BYTES, DISRUPTED_PODS, DRAINED_BYTES, FEED_BYTES, FEED_CHANGES,
                FEED_IDLE_INTERVAL as FEED_REST, FEED_SLICE, FRESHNESS_WAIT, GENERATE_NAME_TRIES,
                GZIP_MIN_BYTES, HEALTH_BOOTSTRAP_WAIT as HEALTH_PATIENCE, HEARTBEAT_BYTES,
                JSON_DEPTH, LEASE_OBJECTS, LEASE_REUSE_SECONDS, LIST_AHEAD_BYTES, LIST_CHUNK_BYTES,
                LIST_CHUNK_RECORDS, LIST_DECODED_AT_ONCE, MEASURED_SERIES, RELATED_OBJECTS,
                REMOTE_PROGRESS_INTERVAL, REMOTE_READ_TRIES, REMOTE_RETRY_INTERVAL,
                REMOTE_TIMEOUT as REMOTE_PATIENCE, REMOTE_WATCH_TRIES, REVIEWED_TOKENS,
                SELECTOR_BYTES, UPDATE_TRIES, VALIDATED_OBJECTS as VOUCHED_OBJECTS,
                VERIFIED_TOKENS, WATCH_BATCH_BYTES, WATCH_SECONDS_MAX,
                WEBHOOK_DECISIONS as WEBHOOK_ANSWERS, WEBHOOK_REDIRECTS,
                WEBHOOK_RESPONSE_BYTES as WEBHOOK_ANSWER_BYTES, WRITES_IN_FLIGHT,
                WRITTEN_OBJECT_BYTES,
            };
        }
        pub mod lists {
            pub use mainstay_kube::lists::{
                Style, deleted, list, one, saved, scale, stored, unstored,
            };
        }
        pub mod measures {
            pub use mainstay_kube::metrics::{
                Labels, Running, heartbeat, indexed_list, record_response as answered, render,
            };
        }
        pub mod object {
            pub use mainstay_machinery::object::{
                Object, at, copy_field, default, default_text, finalizers, integer_at,
                is_being_deleted, labels, list, list_at, map, map_mut, meta_text, metadata,
                metadata_mut, name, namespace, same, text, text_at, uid,
            };
        }
        pub mod outside {
            pub use mainstay_kube::external::{ReviewCache as Remembered, Reviewer};
            pub mod follow_file {
                pub use mainstay_kube::external::file_reload::run;
            }
        }
        pub mod patch {
            pub use mainstay_machinery::patch::{go_value, repeated_keys};
            pub mod apply {
                pub use mainstay_machinery::patch::apply::{
                    ApplyError, Conflict, Conflicts, FieldFilter, FieldSet, Operation, PathElement,
                    Request, apply, check_managed_fields, decode_fields_v1, empty_object,
                    encode_fields_v1, keep_times_when_unchanged, manager_of_user_agent,
                    merge_unowned, same_but_for_times, update_managed_fields,
                };
            }
            pub mod depth {
                pub use mainstay_machinery::patch::depth::nests_at_most;
            }
            pub mod json {
                pub use mainstay_machinery::patch::json::{
                    JsonPatchError, UNPROCESSABLE_MESSAGE, apply,
                };
            }
            pub mod limits {
                pub use mainstay_machinery::patch::limits::{
                    MAX_ANNOTATION_BYTES, MAX_APPLY_PROBLEMS, MAX_JSON_PATCH_COPY_BYTES,
                    MAX_JSON_PATCH_DEPTH, MAX_JSON_PATCH_OPERATIONS, MAX_JSON_PATCH_WORK,
                    MAX_MANAGER_BYTES, MAX_OWNED_DEPTH, MAX_PATCH_DEPTH, MAX_UPDATE_MANAGERS,
                };
            }
            pub mod merge {
                pub use mainstay_machinery::patch::merge::{MergePatchError, apply, diff};
            }
            pub mod strategic {
                pub use mainstay_machinery::patch::strategic::{
                    StrategicError, apply, conversion_problem,
                };
            }
        }
        pub mod proxy {
            pub use mainstay_kube::proxy::{
                KubeletOptions, Kubelets, ProxyRequest as Asked, RESPONSE_TIMEOUT as PATIENCE,
                Upstream, forward, is_connection, needs_create, serve,
            };
            pub mod html {
                pub use mainstay_kube::proxy::html::{HtmlLinks, TAG_BYTES};
            }
        }
        pub mod registry {
            pub use mainstay_kube::registry::{
                FastUpdate as Renewal, ObjectCache as Kept, Registry, Target,
                ValidatedRevisions as Vouched, storage_error,
            };
            pub use mainstay_machinery::object::into_object;
            pub mod by_node {
                pub use mainstay_kube::registry::by_node::ByNode;
            }
            pub mod catalog {
                pub use mainstay_kube::registry::catalog::{Catalog, Entry, group_version};
            }
            pub mod context {
                pub use mainstay_kube::random::Random;
                pub use mainstay_kube::registry::context::{Annotation, Warnings, WriteContext};
                pub use mainstay_machinery::clock::{Now, parse_time};
            }
            pub mod create {
                pub use mainstay_kube::registry::create::check_namespace;
            }
            pub mod delete {
                pub use mainstay_kube::registry::delete::{Deleted, success_status};
            }
            pub mod list {
                pub use mainstay_kube::registry::list::{ListHead, ListReader};
            }
            pub mod managed {
                pub use mainstay_kube::registry::managed::{apply, track_request, track_update};
            }
            pub mod metadata {
                pub use mainstay_kube::registry::new_object::{
                    fill_new, generated_name, validate_new, wipe_new,
                };
                pub use mainstay_machinery::metadata::{
                    FOREGROUND_FINALIZER, MetadataRules, ORPHAN_FINALIZER, annotations, carry_over,
                    dedup_owner_references, finalizer_warnings, known_finalizers, labels, validate,
                    validate_update,
                };
            }
            pub mod names {
                pub use mainstay_machinery::names::{
                    NameRule, config_key, dns_1035_label, dns_label, dns_subdomain, label_value,
                    masked_trailing_dash, path_segment, qualified_name, relaxed_subdomain,
                    wildcard_subdomain,
                };
            }
            pub mod patch {
                pub use mainstay_kube::registry::patch::PatchKind;
            }
            pub mod scale {
                pub use mainstay_kube::registry::scale::{scale_of, set_replicas};
            }
            pub mod seen {
                pub use mainstay_kube::registry::selectable::SelectableFields as Seen;
            }
            pub mod selection {
                pub use mainstay_kube::registry::selection::Selection;
            }
            pub mod update {
                pub use mainstay_kube::registry::update::Saved;
            }
        }
        pub mod request {
            pub mod field_selector {
                pub use mainstay_machinery::request::field_selector::{
                    FieldRequirement, FieldSelector,
                };
            }
            pub mod label_selector {
                pub use mainstay_machinery::request::label_selector::LabelSelector;
            }
            pub mod negotiation {
                pub use mainstay_machinery::request::negotiation::{
                    CBOR, Encoding, MetaVersion, Offer, Representation, Shape, bodies, negotiate,
                };
            }
            pub mod options {
                pub use mainstay_machinery::request::options::{
                    DeleteOptions, FieldValidation, ListOptions, Propagation, VersionMatch,
                    WriteOptions, parse_version, read_resource_version,
                };
            }
            pub mod path {
                pub use mainstay_machinery::request::path::{RequestInfo, parse, percent_decode};
            }
            pub mod query {
                pub use mainstay_machinery::request::query::Query;
            }
        }
        pub mod resources {
            pub use mainstay_kube::allocator::PortRange;
            pub use mainstay_kube::registry::strategy::{strategy, strategy_of};
            pub use mainstay_resources::{
                Strategy, quality_of_service, selector_matches, selector_text, stamp_phase,
            };
            pub mod address_range {
                pub use mainstay_resources::address_range::{
                    AddressRange, AddressRangeError, ServiceRanges, family_of,
                };
            }
            pub mod admin_access {
                pub use mainstay_kube::registry::admin_access::check;
            }
            pub mod allocate {
                pub use mainstay_kube::allocator::{
                    other_ranges, prepare, ranges_of, taken_addresses,
                };
                #[allow(deprecated)]
                pub use mainstay_kube::released_allocator::{
                    Allocated, after_delete, after_update, for_create, for_update, give_back,
                };
            }
            pub mod app_armor {
                pub use mainstay_resources::app_armor::annotations_to_fields;
            }
            pub mod autoscalers {
                pub use mainstay_resources::autoscalers::{CARRIED, to_v2};
            }
            pub mod certificates {
                pub use mainstay_resources::certificates::{approve, are_of, check, set_status};
            }
            pub mod convert {
                pub use mainstay_resources::convert::convert;
            }
            pub mod fields {
                pub use mainstay_resources::fields::{is_plain, text, value};
            }
            pub mod immutable {
                pub use mainstay_resources::immutable::check;
            }
            pub mod previews {
                pub mod older_devices {
                    pub use mainstay_resources::prerelease::older_devices::{
                        from_v1, strategy_of_version, to_v1,
                    };
                }
            }
            pub mod rules {
                pub use mainstay_resources::validation::attach;
                pub mod access {
                    pub use mainstay_resources::validation::rbac::{
                        binding_change, cluster_role, cluster_role_binding, role, role_binding,
                    };
                }
                pub mod addresses {
                    pub use mainstay_resources::validation::addresses::{
                        ADDRESS, lenient_address, lenient_range, lies_within, parse_leniently,
                        range_warnings, reachable, strict_address, strict_range, warning,
                    };
                }
                pub mod admission {
                    pub use mainstay_resources::validation::admission::{
                        mutating_binding, mutating_policy, validating_binding, validating_policy,
                        webhook_port, webhooks,
                    };
                }
                pub mod annotations {
                    pub use mainstay_resources::validation::annotations::{
                        APP_ARMOR, MIRROR, SECCOMP_OF_CONTAINER, SECCOMP_OF_POD, agree_with_fields,
                        change, pod,
                    };
                }
                pub mod autoscaling {
                    pub use mainstay_resources::validation::autoscaling::{
                        change, new_autoscaler, status,
                    };
                }
                pub mod batch {
                    pub use mainstay_resources::validation::batch::{
                        cron_job, job, job_change, new_cron_job,
                    };
                }
                pub mod certificates {
                    pub use mainstay_resources::validation::certificates::{
                        api_service, request, signer_name,
                    };
                }
                pub mod cluster {
                    pub use mainstay_resources::validation::cluster::{
                        disruption_budget, lease, namespace, new_node, node_change, priority_class,
                        priority_class_change, runtime_class,
                    };
                }
                pub mod common {
                    pub use mainstay_resources::validation::common::{
                        IMMUTABLE, NEGATIVE, NOT_POSITIVE, amount, amount_or_percentage,
                        at_most_100_percent as at_most_all, descending_path, domain_prefixed_path,
                        environment_name, file_mode, header_name, immutable,
                        immutable_formatted as immutable_shown, listed, named, named_if_set,
                        no_backsteps, non_negative, non_negative_quantity, one_of, one_of_if_set,
                        percentage, port_name, port_number, port_number_or_name, positive,
                        qualified_domain, quantity, required, required_name, required_value, sign,
                        unreserved_path, within,
                    };
                }
                pub mod compute {
                    pub use mainstay_resources::validation::compute::{
                        amount, container_requirements, container_resource, is_extended, is_whole,
                        overhead, pod_requirements, resource_name,
                    };
                }
                pub mod containers {
                    pub use mainstay_resources::validation::containers::{
                        PROTOCOLS, Pod, all_containers, containers, ephemeral_containers,
                        init_containers,
                    };
                }
                pub mod cron {
                    pub use mainstay_resources::validation::cron::check;
                }
                pub mod devices {
                    pub use mainstay_resources::validation::devices::{
                        claim, claim_change, claim_status, class, slice, slice_change, template,
                        template_change,
                    };
                }
                pub mod discovery {
                    pub use mainstay_resources::validation::discovery::{
                        endpoints, slice, slice_change, slice_endpoints,
                    };
                }
                pub mod environment {
                    pub use mainstay_resources::validation::environment::{
                        env_from as bundles, field_of_file, resource_field, variables,
                    };
                }
                pub mod events {
                    pub use mainstay_resources::validation::events::{
                        core_event, event, event_change, new_event,
                    };
                }
                pub mod flowcontrol {
                    pub use mainstay_resources::validation::flowcontrol::{level, schema};
                }
                pub mod job_status {
                    pub use mainstay_resources::validation::job_status::{
                        change, count_indexes, is_true,
                    };
                }
                pub mod networking {
                    pub use mainstay_resources::validation::networking::{
                        address, address_name, family, ingress, ingress_class, ingress_status,
                        new_ingress, policy, service_ranges, service_ranges_change,
                    };
                }
                pub mod place {
                    pub use mainstay_resources::validation::field_ref::{
                        Errors, FieldRef as Place,
                    };
                }
                pub mod pod_change {
                    pub use mainstay_resources::validation::pod_update::{
                        change, ephemeral_change, resize, status,
                    };
                }
                pub mod pods {
                    pub use mainstay_resources::validation::pods::{
                        Owner, labels_of_template, new_pod, pod, restarted, shown_labels, template,
                    };
                }
                pub mod quotas {
                    pub use mainstay_resources::validation::quotas::{
                        amounts, limit_range, quota, quota_change,
                    };
                }
                pub mod scheduling {
                    pub use mainstay_resources::validation::scheduling::{
                        TAINT_EFFECTS, affinity, spread, taints, tolerations,
                    };
                }
                pub mod security {
                    pub use mainstay_resources::validation::security::{
                        container, pod, refuse_privileged,
                    };
                }
                pub mod selectors {
                    pub use mainstay_resources::validation::selectors::{
                        annotations, is_invalid as is_broken, label_selector, labels, matches,
                        node_selector, node_term, requirement_of_any_operator, selects_everything,
                        template_metadata,
                    };
                }
                pub mod services {
                    pub use mainstay_resources::validation::services::{
                        cluster_addresses, host_name, service, service_change, status,
                    };
                }
                pub mod sources {
                    pub use mainstay_resources::validation::sources::{
                        LONG_PORTAL, Owner, is_long_portal, source,
                    };
                }
                pub mod stateful {
                    pub use mainstay_resources::validation::stateful::{change, new_stateful_set};
                }
                pub mod statuses {
                    pub use mainstay_resources::validation::statuses::{
                        certificate_request, conditions, rule,
                    };
                }
                pub mod storage {
                    pub use mainstay_resources::validation::storage::{
                        attachment, attachment_change, attributes_class, capacity, capacity_change,
                        claim, claim_change, claim_spec, class, csi_driver, csi_driver_change,
                        csi_node, csi_node_change, driver_name, node_resources, volume,
                        volume_change,
                    };
                }
                pub mod volumes {
                    pub use mainstay_resources::validation::volumes::Volumes;
                }
                pub mod windows {
                    pub use mainstay_resources::validation::windows::{
                        host_processes, options, system,
                    };
                }
                pub mod workloads {
                    pub use mainstay_resources::validation::workloads::{
                        controller_revision, daemon_set, deployment, matching_labels,
                        new_controller_revision, replica_set, replication_controller, selector,
                        selector_change,
                    };
                }
            }
            pub mod warnings {
                pub use mainstay_kube::registry::strategy::{
                    status_warnings as of_status, warnings as of,
                };
            }
        }
        pub mod schema {
            pub use mainstay_machinery::schema::{
                Field, FieldKind, GroupVersionKind, ListKind, Names, Resource,
                RuntimeConfig as Choice, Schema, SchemaOr, Subresource, TableError, TypeDef,
                TypeId, quantity,
            };
            pub mod timestamp {
                pub use mainstay_machinery::schema::timestamp::{Precision, Timestamp};
            }
        }
        pub mod server {
            pub use mainstay_kube::server::{Kube, KubeOptions};
        }
        pub mod shape {
            pub use mainstay_kube::shape::{
                IncludeObject, ShapeContext, Subject, inner_annotations, partial, shape_item,
                shape_list, shape_object,
            };
        }
        pub mod shown {
            pub use mainstay_machinery::go_format::{difference, read, text};
        }
        pub mod slices {
            pub use mainstay_kube::slices::{Slice, Slices};
        }
        pub mod status {
            pub use mainstay_machinery::status::{
                ApiError, FieldError, FieldErrorKind, Named, Status, quoted,
            };
        }
        pub mod storage {
            pub use mainstay_kube::storage::{
                Change, ChangeStream, Changes, LocalFuture, Page, Storage, StorageError, Stored,
                Write, Written,
            };
            pub mod continue_token {
                pub use mainstay_kube::storage::continue_token::ContinueToken;
            }
            pub mod embedded {
                pub use mainstay_kube::storage::embedded::Embedded;
            }
            pub mod encryption {
                pub use mainstay_kube::storage::encryption::{Encrypted, Encryption};
                pub mod reload {
                    pub use mainstay_kube::storage::encryption::reload::{Configured, run};
                }
            }
            pub mod keys {
                pub use mainstay_kube::storage::keys::{
                    COMPACT_REVISION_KEY, ROOT, directory, namespace_of, object,
                };
            }
            pub mod memory {
                pub use mainstay_kube::storage::memory::Memory;
            }
            pub mod parted {
                pub use mainstay_kube::storage::prefix_router::PrefixRouter as Parted;
            }
            pub mod remote {
                pub use mainstay_kube::storage::remote::Remote;
            }
            pub mod value {
                pub use mainstay_machinery::value::{
                    PROTOBUF_PREFIX, Splice, ValueError, decode, encode, set_revision, write_json,
                };
            }
        }
        pub mod table {
            pub use mainstay_resources::table::{
                age, age_of_time, cells, column_definitions, conditions, duration_text,
                has_own_order, sort,
            };
        }
        pub mod terms {
            pub use mainstay_kube::options::{RegistryOptions as Choices, ServingOptions as Terms};
        }
        pub mod watch {
            pub use mainstay_kube::watch::{Feed, Feeds, Interest, WatchRequest, open};
        }
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod log {
        pub use mainstay_net::log::{set_level, write};
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod membership {
        pub use mainstay_etcd::membership::{
            InitialCluster, cluster_id, existing_cluster, member_id, new_cluster,
            parse_initial_cluster, peer_url, peer_urls,
        };
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod metrics {
        pub use mainstay_etcd::metrics::{
            CONTENT_TYPE, CallGuard, CoreMetrics, Counter, Gauge, ServerMetrics, of_core, render,
            server,
        };
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod net {
        pub use mainstay_net::{
            Bounds, BoxError, BoxedBody, ConnectionInfo, GoAway as ConnectAnew, RequestBody, Server,
        };
        pub mod body {
            pub use mainstay_net::body::{
                BoxError, BoxedBody, CollectError, GoAway as ConnectAnew, RequestBody, collect,
            };
        }
        pub mod bounds {
            pub use mainstay_net::bounds::Bounds;
        }
        pub mod client {
            pub use mainstay_net::client::{
                Bounds, Calls, Client, ClientError, Failure, ResponseBody as AnswerBody, Route,
                TlsFiles, TlsOptions, TlsPaths, Upgrade,
            };
        }
        pub mod grpc {
            pub use mainstay_net::grpc::{
                Code, Head, Messages, PREFIX_BYTES, Replies, Status, call_unix as ask_unix, decode,
                encode, encode_with, field, frame, is_grpc, method_not_allowed, parse_timeout,
                read_response as answer, refuse, request, stream, too_busy, unary, unknown_outcome,
                write_response as answer_change,
            };
        }
        pub mod held {
            pub use mainstay_net::held::{Held, Pressure, default_budget, pressure, set_budget};
        }
        pub mod http {
            pub use mainstay_net::http::{
                ConnectionError, ConnectionInfo, Memory, Protocol, Server,
            };
        }
        pub mod http2 {
            pub use mainstay_net::http2::{
                Connection, ErrorCode, Event, Fault, PREFACE, ReceivedBody, StreamKey,
            };
            pub mod client {
                pub use mainstay_net::http2::client::{Call, Response as Answer};
            }
            pub mod connection {
                pub use mainstay_net::http2::connection::{Connection, Event, Extra};
            }
            pub mod driver {
                pub use mainstay_net::http2::driver::{DriveError, World, serve};
            }
            pub mod error {
                pub use mainstay_net::http2::error::{ErrorCode, Fault};
            }
        }
        pub mod limits {
            pub use mainstay_net::limits::{
                ACCEPT_RETRY, BODY_BYTES, BODY_PACE, BODY_PACE_BYTES, CHECK_INTERVAL,
                CLIENT_CONFIGURATIONS, CLIENT_CONNECTION_BYTES, CLIENT_PING_INTERVAL,
                CLIENT_PING_TIMEOUT, CLIENT_STREAM_BYTES, CONNECTION_BYTES,
                CONNECTION_OUTPUT_BYTES, CONNECTION_WINDOW_BYTES, CONNECTIONS, CONTINUATION_FRAMES,
                CONTROL_FRAMES, DIAL_TIMEOUT, FETCH_TIMEOUT, FETCHED_BYTES,
                FILE_CHECK_INTERVAL_MS as FILE_LOOK_MS, FILE_TIME_GRAIN, FIRST_BYTES_TIMEOUT,
                FIRST_HEAD_TIMEOUT, FRAME_CHECKS, HEADER_CHECKS, HEADER_LIST_BYTES, HELD_BYTES,
                HELD_BYTES_ALWAYS, HELD_BYTES_MIN, HELD_PIECE_BYTES, HTTP1_HEADER_BYTES,
                IDLE_PING_MS, IDLE_TIMEOUT, KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT, LINGER,
                LINGER_BYTES, PASSED_BYTES, PEER_CONNECT_TIMEOUT, PENDING_BYTES,
                PENDING_BYTES_FREE, PENDING_BYTES_MOVING, PING_STRIKES, POOL_SWEEP_INTERVAL,
                POOLED_CONNECTIONS, POOLED_PER_SERVER, POOLED_READY_TIMEOUT, PRODUCED_BYTES,
                PROGRESS_BYTES, PROGRESS_SHARE, READ_BYTES, RECEIVED_BYTES_PER_CORE,
                REFUSAL_LOG_MS, REFUSAL_TIMEOUT, REFUSALS_PER_CORE, RENEWAL_CHECKS, RESETS,
                SENT_MESSAGE_BYTES, SHUTDOWN_GRACE, SMALL_DATA_BYTES, STALLED_CHECKS, STREAM_BYTES,
                STREAM_SEND_BUFFER_BYTES, STREAM_WINDOW_BYTES, STREAMS_ALWAYS,
                STREAMS_PER_CONNECTION, TIMER_TICK, TINY_DATA_BYTES, TLS_HANDSHAKE_TIMEOUT,
                WRITE_RETRY, WRITE_RETRY_MAX,
            };
        }
        pub mod listener {
            pub use mainstay_net::listener::{ConnectionLimiter as Gate, PortError, serve};
        }
        pub mod peers {
            pub use mainstay_net::peers::{PeerNetworkError, PeerTlsOptions, network};
        }
        pub mod raw {
            pub use mainstay_net::raw::{Duplex, RawStream, Takeover, pass_on};
        }
        pub mod tls {
            pub use mainstay_net::tls::{
                Acceptor, AllowedNames, AnyCertificate, CipherName, Files, Make, Material, Named,
                NamedFiles, Reloading, Rules, TlsError, TlsPolicy, Version, authorities,
                certificates, client_config, common_name, server_config,
            };
        }
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod open_files {
        pub use mainstay_net::open_files::raise_limit;
    }
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod pki {
        pub use mainstay_net::pki::{Files, PROXY_CLIENT, Pki, PkiError, Request, Shared, prepare};
        pub mod pod_request {
            pub use mainstay_resources::prerelease::pod_request::{
                Leaf, NOT_PROVEN, check, issued, prove,
            };
        }
        pub mod signing {
            pub use mainstay_net::pki::signing::{
                RequestError, RequestedIdentity as Asked, Signer, requested as asked,
            };
        }
    }
}

/// A program that calls `kube::Kube::new` itself gets the store's metrics without asking for them.
#[used]
#[allow(unsafe_code)]
// SAFETY: the section holds pointers to `extern "C"` functions, and this one only stores a pointer.
#[unsafe(link_section = ".init_array")]
static SET_STORE_PAGE: extern "C" fn() = {
    extern "C" fn set() {
        mainstay_kube::metrics::set_store_page(mainstay_etcd::metrics::render);
    }
    set
};
