//! The released modules and items.

const _: () = { use mainstay_apiserver::{allocator, cli, duration, etcd, kube, log, membership,
    metrics, net, open_files, pki, serve}; };
const _: () = { use mainstay_apiserver::allocator::{Mimalloc}; };
const _: () = { use mainstay_apiserver::cli::{AddressRange, AdmissionFlags, AggregationFlags,
    ApiserverFlags, AuditFlags, AuthenticationFlags, AuthorizationFlags, BoundFlags, Cli,
    ClusterFlags, ClusterState, Command, EncryptionFlags, EtcdFlags, FrontProxyFlags, KubeletFlags,
    KubernetesFlags, ListenAddress, ListenUrl, LogLevel, Mode, NamedCertificate, PeerTlsFlags,
    ProviderFlags, RequestFlags, ServeFlags, ServersOverride, StoreFlags, TlsFlags}; };
const _: () = { use mainstay_apiserver::duration::{parse}; };
const _: () = { use mainstay_apiserver::etcd::{AuthOptions, Door, DoorOptions, ETCD_CLUSTER_VERSION,
    ETCD_MINOR_VERSION, ETCD_VERSION, Kind, Method, alarm, auto_compaction, json_of_answer,
    request_of_json}; };
const _: () = { use mainstay_apiserver::etcd::alarm::{Alarms, Quota}; };
const _: () = { use mainstay_apiserver::etcd::auto_compaction::{Mode, Retention, run}; };
const _: () = { use mainstay_apiserver::kube::{Kube, KubeOptions, admission, aggregation, answer,
    audit, authn, authz, bootstrap, browsers, callout, chain, codec, compaction, controllers, crd,
    deadline, detached, discovery, dispatch, documents, encoding, fairness, follow, gates, health,
    limits, lists, measures, object, outside, patch, proxy, registry, request, resources, schema,
    server, shape, shown, slices, status, storage, table, terms, watch}; };
const _: () = { use mainstay_apiserver::kube::admission::{Deletion, Settings, bind, check_create,
    check_delete, check_update, connect, create, delete, evict, extension, ignores_renewals,
    pass_by, plugins, pod_groups, policy, quota, settings, update, webhook}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::{Extensions, GROUP, attributes,
    conditions, expressions, follow, matching, options, reinvocation, scene}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::attributes::{Attributes,
    NAMESPACES, Objects, Operation, Shown}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::conditions::{Conditions}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::expressions::{Expression,
    Language, Problem, Wanted}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::follow::{run}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::matching::{Matching}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::options::{of_connection,
    of_deletion, of_write}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::reinvocation::{Reinvocation,
    Rounds}; };
const _: () = { use mainstay_apiserver::kube::admission::extension::scene::{Facts, Scene}; };
const _: () = { use mainstay_apiserver::kube::admission::plugins::{Enabled, Plugin}; };
const _: () = { use mainstay_apiserver::kube::admission::policy::{definition, mutating, type_check,
    validating}; };
const _: () = { use mainstay_apiserver::kube::admission::policy::definition::{Action, Binding,
    Bound, Mutation, ParamKind, ParamRef, Policy, Validation, bind}; };
const _: () = { use mainstay_apiserver::kube::admission::policy::mutating::{run}; };
const _: () = { use mainstay_apiserver::kube::admission::policy::type_check::{warnings}; };
const _: () = { use mainstay_apiserver::kube::admission::policy::validating::{run}; };
const _: () = { use mainstay_apiserver::kube::admission::quota::{charges, recount}; };
const _: () = { use mainstay_apiserver::kube::admission::quota::charges::{Charge, Charges}; };
const _: () = { use mainstay_apiserver::kube::admission::settings::{Settings}; };
const _: () = { use mainstay_apiserver::kube::admission::webhook::{hook, measures, mutating,
    validating}; };
const _: () = { use mainstay_apiserver::kube::admission::webhook::hook::{Hook, Kind, ReviewVersion};
    };
const _: () = { use mainstay_apiserver::kube::admission::webhook::measures::{render}; };
const _: () = { use mainstay_apiserver::kube::admission::webhook::mutating::{run}; };
const _: () = { use mainstay_apiserver::kube::admission::webhook::validating::{run}; };
const _: () = { use mainstay_apiserver::kube::aggregation::{AggregationOptions, Described, GROUP,
    PLURAL, Remote, Remotes, Table, find, follow, group_priority, measures, run_controller, serve};
    };
const _: () = { use mainstay_apiserver::kube::answer::{AUDIT_ID, Answer, GzipStream, accepts_gzip,
    add_warnings, document, encoded, error, not_to_be_kept, nothing, page_not_found, streamed,
    text}; };
const _: () = { use mainstay_apiserver::kube::audit::{Auditor, Trail, event, log, policy, trail,
    waiting, webhook, written}; };
const _: () = { use mainstay_apiserver::kube::audit::event::{Constraint, Event, Person, Reference,
    Status, timestamp}; };
const _: () = { use mainstay_apiserver::kube::audit::log::{Log, Settings}; };
const _: () = { use mainstay_apiserver::kube::audit::policy::{Level, Policy, Ruling, Stage}; };
const _: () = { use mainstay_apiserver::kube::audit::trail::{Trail}; };
const _: () = { use mainstay_apiserver::kube::audit::waiting::{Settings, Waiter, Waiting}; };
const _: () = { use mainstay_apiserver::kube::audit::webhook::{Webhook}; };
const _: () = { use mainstay_apiserver::kube::audit::written::{Mode, Written}; };
const _: () = { use mainstay_apiserver::kube::authn::{Authentication, MASTERS_GROUP,
    SERVICE_ACCOUNT_PREFIX, Settings, User, Vouchers, accounts, bearer, configuration, impersonated,
    settings, token_request, token_review, webhook}; };
const _: () = { use mainstay_apiserver::kube::authn::bearer::{Known, refusal}; };
const _: () = { use mainstay_apiserver::kube::authn::configuration::{follow, read}; };
const _: () = { use mainstay_apiserver::kube::authn::settings::{Anonymous, FrontProxy, Settings}; };
const _: () = { use mainstay_apiserver::kube::authn::token_request::{request_token}; };
const _: () = { use mainstay_apiserver::kube::authn::token_review::{review_token}; };
const _: () = { use mainstay_apiserver::kube::authn::webhook::{TokenWebhook}; };
const _: () = { use mainstay_apiserver::kube::authz::{Attributes, Decision, Settings, authorize,
    authorizers, bootstrap_objects, configuration, decide, decide_on, escalation, follow,
    impersonation, judge, node, rbac, reconcile, reviews, webhook}; };
const _: () = { use mainstay_apiserver::kube::authz::authorizers::{Authorizer, Authorizers,
    Decision, Listing, Verdict, all_of, decide, decide_at_once, decide_on, list}; };
const _: () = { use mainstay_apiserver::kube::authz::configuration::{follow, read, reviewer}; };
const _: () = { use mainstay_apiserver::kube::authz::escalation::{check}; };
const _: () = { use mainstay_apiserver::kube::authz::follow::{GROUP, run}; };
const _: () = { use mainstay_apiserver::kube::authz::impersonation::{become_user}; };
const _: () = { use mainstay_apiserver::kube::authz::node::{authorize, node_of}; };
const _: () = { use mainstay_apiserver::kube::authz::rbac::{Grant, Policy}; };
const _: () = { use mainstay_apiserver::kube::authz::reconcile::{Step, step}; };
const _: () = { use mainstay_apiserver::kube::authz::reviews::{review, user_info}; };
const _: () = { use mainstay_apiserver::kube::authz::webhook::{Webhook}; };
const _: () = { use mainstay_apiserver::kube::bootstrap::{run}; };
const _: () = { use mainstay_apiserver::kube::browsers::{Asked, Browsers}; };
const _: () = { use mainstay_apiserver::kube::callout::{Callee, Place, resolve}; };
const _: () = { use mainstay_apiserver::kube::chain::{Call, serve}; };
const _: () = { use mainstay_apiserver::kube::codec::{DecodeError, Decoded, Format, ObjectError,
    TypeMeta, api_version, cbor, decode_node, decode_object, decode_tree, forget_empty, json,
    json_text, limits, node, normalize, protobuf, type_meta, yaml, yaml_text}; };
const _: () = { use mainstay_apiserver::kube::codec::cbor::{PREFIX, encode, encode_watch_event,
    parse}; };
const _: () = { use mainstay_apiserver::kube::codec::json::{Parser, Skipped, Tree, glance,
    glance_at_text, may_mention, parse, parse_value}; };
const _: () = { use mainstay_apiserver::kube::codec::json_text::{write, write_any}; };
const _: () = { use mainstay_apiserver::kube::codec::limits::{DEPTH, SHOWN_BYTES, STENCILS,
    STENCIL_BYTES, STRICT_ERRORS, YAML_COPIED_BYTES, YAML_NODES}; };
const _: () = { use mainstay_apiserver::kube::codec::node::{Node, number}; };
const _: () = { use mainstay_apiserver::kube::codec::protobuf::{Envelope, ListEncoder, PREFIX,
    Stencils, decode_message, enclose, encode_message, encode_object, encode_watch_event, heartbeat,
    open, transcode}; };
const _: () = { use mainstay_apiserver::kube::codec::protobuf::heartbeat::{Echo, Parts, Sent,
    parts}; };
const _: () = { use mainstay_apiserver::kube::codec::yaml::{Document, parse, parse_untyped}; };
const _: () = { use mainstay_apiserver::kube::codec::yaml_text::{write}; };
const _: () = { use mainstay_apiserver::kube::compaction::{run}; };
const _: () = { use mainstay_apiserver::kube::controllers::{ControllerOptions, accounts,
    aggregation, certificates, desk, elsewhere, finished, garbage, lead, names, namespace, pods,
    policies, protection, queue, quotas, seen, tokens, while_leading, write}; };
const _: () = { use mainstay_apiserver::kube::controllers::desk::{Desk, Next, run}; };
const _: () = { use mainstay_apiserver::kube::controllers::garbage::{graph}; };
const _: () = { use mainstay_apiserver::kube::controllers::garbage::graph::{Graph, Look}; };
const _: () = { use mainstay_apiserver::kube::controllers::lead::{Lead}; };
const _: () = { use mainstay_apiserver::kube::controllers::names::{Controller, Selected,
    asked_in_vain}; };
const _: () = { use mainstay_apiserver::kube::controllers::namespace::{conditions}; };
const _: () = { use mainstay_apiserver::kube::controllers::namespace::conditions::{Remaining}; };
const _: () = { use mainstay_apiserver::kube::controllers::queue::{Queue, Task}; };
const _: () = { use mainstay_apiserver::kube::controllers::seen::{Metadata, OwnerReference, Seen,
    may_have}; };
const _: () = { use mainstay_apiserver::kube::controllers::write::{MANAGER, context, create, delete,
    now, target, target_of_key, update}; };
const _: () = { use mainstay_apiserver::kube::crd::{CLEANUP_FINALIZER, CustomType, GROUP, PLURAL,
    Row, ScalePaths, cel, columns, conversion, decode, defaults, definition, follow, formats,
    json_path, names, prune, rules, schema, validate}; };
const _: () = { use mainstay_apiserver::kube::crd::cel::{Rules, checks, correlation, evaluate}; };
const _: () = { use mainstay_apiserver::kube::crd::cel::checks::{expressions, texts}; };
const _: () = { use mainstay_apiserver::kube::crd::cel::correlation::{OldElements, Pair}; };
const _: () = { use mainstay_apiserver::kube::crd::cel::evaluate::{Outcome, evaluate}; };
const _: () = { use mainstay_apiserver::kube::crd::columns::{Column, cells, definitions}; };
const _: () = { use mainstay_apiserver::kube::crd::conversion::{Conversion}; };
const _: () = { use mainstay_apiserver::kube::crd::defaults::{apply, drop_nulls, has_any}; };
const _: () = { use mainstay_apiserver::kube::crd::definition::{by_preference, is_true,
    marked_for_deletion, rows, strategy}; };
const _: () = { use mainstay_apiserver::kube::crd::follow::{run}; };
const _: () = { use mainstay_apiserver::kube::crd::formats::{warnings}; };
const _: () = { use mainstay_apiserver::kube::crd::json_path::{JsonPath}; };
const _: () = { use mainstay_apiserver::kube::crd::names::{status}; };
const _: () = { use mainstay_apiserver::kube::crd::prune::{prune}; };
const _: () = { use mainstay_apiserver::kube::crd::rules::{change, definition}; };
const _: () = { use mainstay_apiserver::kube::crd::schema::{CustomSchema, Packed}; };
const _: () = { use mainstay_apiserver::kube::crd::validate::{Patterns, lists, validate}; };
const _: () = { use mainstay_apiserver::kube::deadline::{of}; };
const _: () = { use mainstay_apiserver::kube::detached::{part}; };
const _: () = { use mainstay_apiserver::kube::discovery::{AGGREGATED_CONTENT_TYPE, Discovery,
    Document, KUBERNETES_VERSION, openapi}; };
const _: () = { use mainstay_apiserver::kube::discovery::openapi::{CustomOpenApi, Form, OpenApi,
    SWAGGER_PROTOBUF_TYPES, field_description}; };
const _: () = { use mainstay_apiserver::kube::dispatch::{dispatch, heartbeat}; };
const _: () = { use mainstay_apiserver::kube::documents::{serve}; };
const _: () = { use mainstay_apiserver::kube::encoding::{BodyFormat, canonicalize,
    canonicalize_to_store, cbor_patch_as_json, decode_delete_options, decode_patch_yaml,
    decode_stored_protobuf, decode_value, enclose, enclose_metadata, encode_value, has_protobuf,
    list_encoder, metadata_list_encoder, stored_as_protobuf, stored_message,
    stored_metadata_message}; };
const _: () = { use mainstay_apiserver::kube::fairness::{Configured, Fairness, Held, Turn,
    bootstrap, counts, dump, estimate, follow, in_flight, is_long_running, level, measures, report,
    shared}; };
const _: () = { use mainstay_apiserver::kube::fairness::bootstrap::{Named, ensure, is_mandatory,
    keep, levels, schemas}; };
const _: () = { use mainstay_apiserver::kube::fairness::counts::{FlowCounts, Histogram, LENGTHS,
    SEATS, SECONDS, WATCHERS}; };
const _: () = { use mainstay_apiserver::kube::fairness::dump::{page}; };
const _: () = { use mainstay_apiserver::kube::fairness::estimate::{keep_counting, seats, watched};
    };
const _: () = { use mainstay_apiserver::kube::fairness::follow::{GROUP, LEVELS, SCHEMAS, run}; };
const _: () = { use mainstay_apiserver::kube::fairness::in_flight::{InFlight}; };
const _: () = { use mainstay_apiserver::kube::fairness::level::{Detail, Level, Pass, Schema}; };
const _: () = { use mainstay_apiserver::kube::fairness::measures::{render}; };
const _: () = { use mainstay_apiserver::kube::fairness::report::{LevelReport, QueueReport, Report,
    Reports, RequestReport}; };
const _: () = { use mainstay_apiserver::kube::fairness::shared::{CorePart, Counted, Loan, Settings,
    Shared, SharedLevel, Watched, Watchers}; };
const _: () = { use mainstay_apiserver::kube::follow::{Change, Names, read_all, run}; };
const _: () = { use mainstay_apiserver::kube::gates::{Gate, Gates, is_on}; };
const _: () = { use mainstay_apiserver::kube::health::{Check, Facts, Report, report, storage_works};
    };
const _: () = { use mainstay_apiserver::kube::limits::{ANNOTATION_BYTES, AUDIT_FAREWELL,
    AUDIT_WAITING_BYTES, BODY_BYTES, BOOKMARK_INTERVAL, BY_NODE_FEW, BY_NODE_KEPT,
    BY_NODE_PATIENCE_MS, BY_NODE_QUESTIONS, CHECKED_PODS, CHECKED_PODS_MS, CONTROLLER_HANDS,
    CONTROLLER_TASKS, CONVERSION_BYTES, DATA_BYTES, DISRUPTED_PODS, DRAINED_BYTES, FEED_BYTES,
    FEED_CHANGES, FEED_REST, FEED_SLICE, FRESHNESS_WAIT, GENERATE_NAME_TRIES, GZIP_MIN_BYTES,
    HEALTH_PATIENCE, HEARTBEAT_BYTES, JSON_DEPTH, KEPT_LENGTHS, KEPT_MESSAGE_BYTES,
    KEPT_OBJECT_BYTES, LEASE_OBJECTS, LEASE_REUSE_SECONDS, LIST_AHEAD_BYTES, LIST_CHUNK_BYTES,
    LIST_CHUNK_RECORDS, LIST_DECODED_AT_ONCE, MEASURED_SERIES, RELATED_OBJECTS, REMOTE_PATIENCE,
    REMOTE_PROGRESS_INTERVAL, REMOTE_READ_TRIES, REMOTE_RETRY_INTERVAL, REMOTE_WATCH_TRIES,
    REVIEWED_TOKENS, SELECTOR_BYTES, UPDATE_TRIES, VERIFIED_TOKENS, VOUCHED_OBJECTS,
    WATCH_BATCH_BYTES, WATCH_SECONDS_MAX, WEBHOOK_ANSWERS, WEBHOOK_ANSWER_BYTES, WEBHOOK_REDIRECTS,
    WRITES_IN_FLIGHT, WRITTEN_OBJECT_BYTES}; };
const _: () = { use mainstay_apiserver::kube::lists::{Style, deleted, list, one, saved, scale,
    stored, unstored}; };
const _: () = { use mainstay_apiserver::kube::measures::{Labels, Running, answered, heartbeat,
    indexed_list, render}; };
const _: () = { use mainstay_apiserver::kube::object::{Object, at, copy_field, default,
    default_text, finalizers, integer_at, is_being_deleted, labels, list, list_at, map, map_mut,
    meta_text, metadata, metadata_mut, name, namespace, same, text, text_at, uid}; };
const _: () = { use mainstay_apiserver::kube::outside::{Remembered, Reviewer, follow_file}; };
const _: () = { use mainstay_apiserver::kube::outside::follow_file::{run}; };
const _: () = { use mainstay_apiserver::kube::patch::{apply, depth, go_value, json, limits, merge,
    repeated_keys, strategic}; };
const _: () = { use mainstay_apiserver::kube::patch::apply::{ApplyError, Conflict, Conflicts,
    FieldFilter, FieldSet, Operation, PathElement, Request, apply, check_managed_fields,
    decode_fields_v1, empty_object, encode_fields_v1, keep_times_when_unchanged,
    manager_of_user_agent, merge_unowned, same_but_for_times, update_managed_fields}; };
const _: () = { use mainstay_apiserver::kube::patch::depth::{nests_at_most}; };
const _: () = { use mainstay_apiserver::kube::patch::json::{JsonPatchError, UNPROCESSABLE_MESSAGE,
    apply}; };
const _: () = { use mainstay_apiserver::kube::patch::limits::{MAX_ANNOTATION_BYTES,
    MAX_APPLY_PROBLEMS, MAX_JSON_PATCH_COPY_BYTES, MAX_JSON_PATCH_DEPTH, MAX_JSON_PATCH_OPERATIONS,
    MAX_JSON_PATCH_WORK, MAX_MANAGER_BYTES, MAX_OWNED_DEPTH, MAX_PATCH_DEPTH, MAX_UPDATE_MANAGERS};
    };
const _: () = { use mainstay_apiserver::kube::patch::merge::{MergePatchError, apply, diff}; };
const _: () = { use mainstay_apiserver::kube::patch::strategic::{StrategicError, apply,
    conversion_problem}; };
const _: () = { use mainstay_apiserver::kube::proxy::{Asked, KubeletOptions, Kubelets, PATIENCE,
    Upstream, forward, html, is_connection, needs_create, serve}; };
const _: () = { use mainstay_apiserver::kube::proxy::html::{HtmlLinks, TAG_BYTES}; };
const _: () = { use mainstay_apiserver::kube::registry::{Kept, Registry, Renewal, Target, Vouched,
    by_node, catalog, context, create, delete, into_object, list, managed, metadata, names, patch,
    scale, seen, selection, storage_error, update}; };
const _: () = { use mainstay_apiserver::kube::registry::by_node::{ByNode}; };
const _: () = { use mainstay_apiserver::kube::registry::catalog::{Catalog, Entry, group_version}; };
const _: () = { use mainstay_apiserver::kube::registry::context::{Annotation, Now, Random, Warnings,
    WriteContext, parse_time}; };
const _: () = { use mainstay_apiserver::kube::registry::create::{check_namespace}; };
const _: () = { use mainstay_apiserver::kube::registry::delete::{Deleted, success_status}; };
const _: () = { use mainstay_apiserver::kube::registry::list::{ListHead, ListReader}; };
const _: () = { use mainstay_apiserver::kube::registry::managed::{apply, track_request,
    track_update}; };
const _: () = { use mainstay_apiserver::kube::registry::metadata::{FOREGROUND_FINALIZER,
    MetadataRules, ORPHAN_FINALIZER, annotations, carry_over, dedup_owner_references, fill_new,
    finalizer_warnings, generated_name, known_finalizers, labels, validate, validate_new,
    validate_update, wipe_new}; };
const _: () = { use mainstay_apiserver::kube::registry::names::{NameRule, config_key,
    dns_1035_label, dns_label, dns_subdomain, label_value, masked_trailing_dash, path_segment,
    qualified_name, relaxed_subdomain, wildcard_subdomain}; };
const _: () = { use mainstay_apiserver::kube::registry::patch::{PatchKind}; };
const _: () = { use mainstay_apiserver::kube::registry::scale::{scale_of, set_replicas}; };
const _: () = { use mainstay_apiserver::kube::registry::seen::{Seen}; };
const _: () = { use mainstay_apiserver::kube::registry::selection::{Selection}; };
const _: () = { use mainstay_apiserver::kube::registry::update::{Saved}; };
const _: () = { use mainstay_apiserver::kube::request::{field_selector, label_selector, negotiation,
    options, path, query}; };
const _: () = { use mainstay_apiserver::kube::request::field_selector::{FieldRequirement,
    FieldSelector}; };
const _: () = { use mainstay_apiserver::kube::request::label_selector::{LabelSelector}; };
const _: () = { use mainstay_apiserver::kube::request::negotiation::{CBOR, Encoding, MetaVersion,
    Offer, Representation, Shape, bodies, negotiate}; };
const _: () = { use mainstay_apiserver::kube::request::options::{DeleteOptions, FieldValidation,
    ListOptions, Propagation, VersionMatch, WriteOptions, parse_version, read_resource_version}; };
const _: () = { use mainstay_apiserver::kube::request::path::{RequestInfo, parse, percent_decode};
    };
const _: () = { use mainstay_apiserver::kube::request::query::{Query}; };
const _: () = { use mainstay_apiserver::kube::resources::{PortRange, Strategy, address_range,
    admin_access, allocate, app_armor, autoscalers, certificates, convert, fields, immutable,
    previews, quality_of_service, rules, selector_matches, selector_text, stamp_phase, strategy,
    strategy_of, warnings}; };
const _: () = { use mainstay_apiserver::kube::resources::address_range::{AddressRange,
    AddressRangeError, ServiceRanges, family_of}; };
const _: () = { use mainstay_apiserver::kube::resources::admin_access::{check}; };
const _: () = { use mainstay_apiserver::kube::resources::allocate::{Allocated, after_delete,
    after_update, for_create, for_update, give_back, other_ranges, prepare, ranges_of,
    taken_addresses}; };
const _: () = { use mainstay_apiserver::kube::resources::app_armor::{annotations_to_fields}; };
const _: () = { use mainstay_apiserver::kube::resources::autoscalers::{CARRIED, to_v2}; };
const _: () = { use mainstay_apiserver::kube::resources::certificates::{approve, are_of, check,
    set_status}; };
const _: () = { use mainstay_apiserver::kube::resources::convert::{convert}; };
const _: () = { use mainstay_apiserver::kube::resources::fields::{is_plain, text, value}; };
const _: () = { use mainstay_apiserver::kube::resources::immutable::{check}; };
const _: () = { use mainstay_apiserver::kube::resources::previews::{older_devices}; };
const _: () = { use mainstay_apiserver::kube::resources::previews::older_devices::{from_v1,
    strategy_of_version, to_v1}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::{access, addresses, admission,
    annotations, attach, autoscaling, batch, certificates, cluster, common, compute, containers,
    cron, devices, discovery, environment, events, flowcontrol, job_status, networking, place,
    pod_change, pods, quotas, scheduling, security, selectors, services, sources, stateful,
    statuses, storage, volumes, windows, workloads}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::access::{binding_change,
    cluster_role, cluster_role_binding, role, role_binding}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::addresses::{ADDRESS,
    lenient_address, lenient_range, lies_within, parse_leniently, range_warnings, reachable,
    strict_address, strict_range, warning}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::admission::{mutating_binding,
    mutating_policy, validating_binding, validating_policy, webhook_port, webhooks}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::annotations::{APP_ARMOR, MIRROR,
    SECCOMP_OF_CONTAINER, SECCOMP_OF_POD, agree_with_fields, change, pod}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::autoscaling::{change,
    new_autoscaler, status}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::batch::{cron_job, job, job_change,
    new_cron_job}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::certificates::{api_service, request,
    signer_name}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::cluster::{disruption_budget, lease,
    namespace, new_node, node_change, priority_class, priority_class_change, runtime_class}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::common::{IMMUTABLE, NEGATIVE,
    NOT_POSITIVE, amount, amount_or_percentage, at_most_all, descending_path, domain_prefixed_path,
    environment_name, file_mode, header_name, immutable, immutable_shown, listed, named,
    named_if_set, no_backsteps, non_negative, non_negative_quantity, one_of, one_of_if_set,
    percentage, port_name, port_number, port_number_or_name, positive, qualified_domain, quantity,
    required, required_name, required_value, sign, unreserved_path, within}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::compute::{amount,
    container_requirements, container_resource, is_extended, is_whole, overhead, pod_requirements,
    resource_name}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::containers::{PROTOCOLS, Pod,
    all_containers, containers, ephemeral_containers, init_containers}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::cron::{check}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::devices::{claim, claim_change,
    claim_status, class, slice, slice_change, template, template_change}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::discovery::{endpoints, slice,
    slice_change, slice_endpoints}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::environment::{bundles,
    field_of_file, resource_field, variables}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::events::{core_event, event,
    event_change, new_event}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::flowcontrol::{level, schema}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::job_status::{change, count_indexes,
    is_true}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::networking::{address, address_name,
    family, ingress, ingress_class, ingress_status, new_ingress, policy, service_ranges,
    service_ranges_change}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::place::{Errors, Place}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::pod_change::{change,
    ephemeral_change, resize, status}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::pods::{Owner, labels_of_template,
    new_pod, pod, restarted, shown_labels, template}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::quotas::{amounts, limit_range,
    quota, quota_change}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::scheduling::{TAINT_EFFECTS,
    affinity, spread, taints, tolerations}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::security::{container, pod,
    refuse_privileged}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::selectors::{annotations, is_broken,
    label_selector, labels, matches, node_selector, node_term, requirement_of_any_operator,
    selects_everything, template_metadata}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::services::{cluster_addresses,
    host_name, service, service_change, status}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::sources::{LONG_PORTAL, Owner,
    is_long_portal, source}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::stateful::{change,
    new_stateful_set}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::statuses::{certificate_request,
    conditions, rule}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::storage::{attachment,
    attachment_change, attributes_class, capacity, capacity_change, claim, claim_change, claim_spec,
    class, csi_driver, csi_driver_change, csi_node, csi_node_change, driver_name, node_resources,
    volume, volume_change}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::volumes::{Volumes}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::windows::{host_processes, options,
    system}; };
const _: () = { use mainstay_apiserver::kube::resources::rules::workloads::{controller_revision,
    daemon_set, deployment, matching_labels, new_controller_revision, replica_set,
    replication_controller, selector, selector_change}; };
const _: () = { use mainstay_apiserver::kube::resources::warnings::{of, of_status}; };
const _: () = { use mainstay_apiserver::kube::schema::{Choice, Field, FieldKind, GroupVersionKind,
    ListKind, Names, Resource, Schema, SchemaOr, Subresource, TableError, TypeDef, TypeId, quantity,
    timestamp}; };
const _: () = { use mainstay_apiserver::kube::schema::timestamp::{Precision, Timestamp}; };
const _: () = { use mainstay_apiserver::kube::server::{Kube, KubeOptions}; };
const _: () = { use mainstay_apiserver::kube::shape::{IncludeObject, ShapeContext, Subject,
    inner_annotations, partial, shape_item, shape_list, shape_object}; };
const _: () = { use mainstay_apiserver::kube::shown::{difference, read, text}; };
const _: () = { use mainstay_apiserver::kube::slices::{Slice, Slices}; };
const _: () = { use mainstay_apiserver::kube::status::{ApiError, FieldError, FieldErrorKind, Named,
    Status, quoted}; };
const _: () = { use mainstay_apiserver::kube::storage::{Change, ChangeStream, Changes, LocalFuture,
    Page, Storage, StorageError, Stored, Write, Written, continue_token, embedded, encryption, keys,
    memory, parted, remote, value}; };
const _: () = { use mainstay_apiserver::kube::storage::continue_token::{ContinueToken}; };
const _: () = { use mainstay_apiserver::kube::storage::embedded::{Embedded}; };
const _: () = { use mainstay_apiserver::kube::storage::encryption::{Encrypted, Encryption, reload};
    };
const _: () = { use mainstay_apiserver::kube::storage::encryption::reload::{Configured, run}; };
const _: () = { use mainstay_apiserver::kube::storage::keys::{COMPACT_REVISION_KEY, ROOT, directory,
    namespace_of, object}; };
const _: () = { use mainstay_apiserver::kube::storage::memory::{Memory}; };
const _: () = { use mainstay_apiserver::kube::storage::parted::{Parted}; };
const _: () = { use mainstay_apiserver::kube::storage::remote::{Remote}; };
const _: () = { use mainstay_apiserver::kube::storage::value::{PROTOBUF_PREFIX, Splice, ValueError,
    decode, encode, set_revision, write_json}; };
const _: () = { use mainstay_apiserver::kube::table::{age, age_of_time, cells, column_definitions,
    conditions, duration_text, has_own_order, sort}; };
const _: () = { use mainstay_apiserver::kube::terms::{Choices, Terms}; };
const _: () = { use mainstay_apiserver::kube::watch::{Feed, Feeds, Interest, WatchRequest, open}; };
const _: () = { use mainstay_apiserver::log::{set_level, write}; };
const _: () = { use mainstay_apiserver::membership::{InitialCluster, cluster_id, existing_cluster,
    member_id, new_cluster, parse_initial_cluster, peer_url, peer_urls}; };
const _: () = { use mainstay_apiserver::metrics::{CONTENT_TYPE, CallGuard, CoreMetrics, Counter,
    Gauge, ServerMetrics, of_core, render, server}; };
const _: () = { use mainstay_apiserver::net::{Bounds, BoxError, BoxedBody, ConnectAnew,
    ConnectionInfo, RequestBody, Server, body, bounds, client, grpc, held, http, http2, limits,
    listener, peers, raw, tls}; };
const _: () = { use mainstay_apiserver::net::body::{BoxError, BoxedBody, CollectError, ConnectAnew,
    RequestBody, collect}; };
const _: () = { use mainstay_apiserver::net::bounds::{Bounds}; };
const _: () = { use mainstay_apiserver::net::client::{AnswerBody, Bounds, Calls, Client,
    ClientError, Failure, Route, TlsFiles, TlsOptions, TlsPaths, Upgrade}; };
const _: () = { use mainstay_apiserver::net::grpc::{Code, Head, Messages, PREFIX_BYTES, Replies,
    Status, answer, answer_change, ask_unix, decode, encode, encode_with, field, frame, is_grpc,
    method_not_allowed, parse_timeout, refuse, request, stream, too_busy, unary, unknown_outcome};
    };
const _: () = { use mainstay_apiserver::net::held::{Held, Pressure, default_budget, pressure,
    set_budget}; };
const _: () = { use mainstay_apiserver::net::http::{ConnectionError, ConnectionInfo, Memory,
    Protocol, Server}; };
const _: () = { use mainstay_apiserver::net::http2::{Connection, ErrorCode, Event, Fault, PREFACE,
    ReceivedBody, StreamKey, client, connection, driver, error}; };
const _: () = { use mainstay_apiserver::net::http2::client::{Answer, Call}; };
const _: () = { use mainstay_apiserver::net::http2::connection::{Connection, Event, Extra}; };
const _: () = { use mainstay_apiserver::net::http2::driver::{DriveError, World, serve}; };
const _: () = { use mainstay_apiserver::net::http2::error::{ErrorCode, Fault}; };
const _: () = { use mainstay_apiserver::net::limits::{ACCEPT_RETRY, BODY_BYTES, BODY_PACE,
    BODY_PACE_BYTES, CHECK_INTERVAL, CLIENT_CONFIGURATIONS, CLIENT_CONNECTION_BYTES,
    CLIENT_PING_INTERVAL, CLIENT_PING_TIMEOUT, CLIENT_STREAM_BYTES, CONNECTIONS, CONNECTION_BYTES,
    CONNECTION_OUTPUT_BYTES, CONNECTION_WINDOW_BYTES, CONTINUATION_FRAMES, CONTROL_FRAMES,
    DIAL_TIMEOUT, FETCHED_BYTES, FETCH_TIMEOUT, FILE_LOOK_MS, FILE_TIME_GRAIN, FIRST_BYTES_TIMEOUT,
    FIRST_HEAD_TIMEOUT, FRAME_CHECKS, HEADER_CHECKS, HEADER_LIST_BYTES, HELD_BYTES,
    HELD_BYTES_ALWAYS, HELD_BYTES_MIN, HELD_PIECE_BYTES, HTTP1_HEADER_BYTES, IDLE_PING_MS,
    IDLE_TIMEOUT, KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT, LINGER, LINGER_BYTES, PASSED_BYTES,
    PEER_CONNECT_TIMEOUT, PENDING_BYTES, PENDING_BYTES_FREE, PENDING_BYTES_MOVING, PING_STRIKES,
    POOLED_CONNECTIONS, POOLED_PER_SERVER, POOLED_READY_TIMEOUT, POOL_SWEEP_INTERVAL,
    PRODUCED_BYTES, PROGRESS_BYTES, PROGRESS_SHARE, READ_BYTES, RECEIVED_BYTES_PER_CORE,
    REFUSALS_PER_CORE, REFUSAL_LOG_MS, REFUSAL_TIMEOUT, RENEWAL_CHECKS, RESETS, SENT_MESSAGE_BYTES,
    SHUTDOWN_GRACE, SMALL_DATA_BYTES, STALLED_CHECKS, STREAMS_ALWAYS, STREAMS_PER_CONNECTION,
    STREAM_BYTES, STREAM_SEND_BUFFER_BYTES, STREAM_WINDOW_BYTES, TIMER_TICK, TINY_DATA_BYTES,
    TLS_HANDSHAKE_TIMEOUT, WRITE_RETRY, WRITE_RETRY_MAX}; };
const _: () = { use mainstay_apiserver::net::listener::{Gate, PortError, serve}; };
const _: () = { use mainstay_apiserver::net::peers::{PeerNetworkError, PeerTlsOptions, network}; };
const _: () = { use mainstay_apiserver::net::raw::{Duplex, RawStream, Takeover, pass_on}; };
const _: () = { use mainstay_apiserver::net::tls::{Acceptor, AllowedNames, AnyCertificate,
    CipherName, Files, Make, Material, Named, NamedFiles, Reloading, Rules, TlsError, TlsPolicy,
    Version, authorities, certificates, client_config, common_name, server_config}; };
const _: () = { use mainstay_apiserver::open_files::{raise_limit}; };
const _: () = { use mainstay_apiserver::pki::{Files, PROXY_CLIENT, Pki, PkiError, Request, Shared,
    pod_request, prepare, signing}; };
const _: () = { use mainstay_apiserver::pki::pod_request::{Leaf, NOT_PROVEN, check, issued, prove};
    };
const _: () = { use mainstay_apiserver::pki::signing::{Asked, RequestError, Signer, asked}; };
const _: () = { use mainstay_apiserver::serve::{ServeError, apiserver, serve, store}; };
const _: () = { use mainstay_bbolt::{Error, PAGE_BYTES, etcd, reader, writer}; };
const _: () = { use mainstay_bbolt::etcd::{Auth, FIRST_REVISION, Lease, Member, RevisionKey,
    document, message, read, write}; };
const _: () = { use mainstay_bbolt::etcd::document::{NAME, decode, encode}; };
const _: () = { use mainstay_bbolt::etcd::message::{Role, User}; };
const _: () = { use mainstay_bbolt::etcd::read::{Facts, Version, Versions, facts, versions}; };
const _: () = { use mainstay_bbolt::etcd::write::{Chunks, Contents, Facts, KeyVersion,
    STORAGE_VERSION}; };
const _: () = { use mainstay_bbolt::reader::{Bucket, Cursor, Database, FileSource, Source, Value};
    };
const _: () = { use mainstay_bbolt::writer::{KEY_BYTES_MAX, Plan, Writer}; };
const _: () = { use mainstay_bench::{catchup, cli, compare, data, failover, floor, interrupt, kube,
    limits, load, proc, result, start, sys}; };
const _: () = { use mainstay_bench::catchup::{command, measure, report}; };
const _: () = { use mainstay_bench::catchup::command::{run}; };
const _: () = { use mainstay_bench::catchup::measure::{Felt, Outcome, Point, measure}; };
const _: () = { use mainstay_bench::catchup::report::{Report, page, text}; };
const _: () = { use mainstay_bench::cli::{CatchUpOptions, Cli, Command, CompareOptions, DataOptions,
    EtcdOptions, FailoverOptions, KubeOptions, OutputOptions, PeerOptions, WorkloadName,
    check_members, parse_duration}; };
const _: () = { use mainstay_bench::compare::{chart, command, comparison, facts, fleet, measure,
    page, peer, scale, server, sheet, statistics}; };
const _: () = { use mainstay_bench::compare::chart::{BarGroup, Curve, bars, curves, escape,
    ratio_text}; };
const _: () = { use mainstay_bench::compare::command::{peer_facts, peers_of, run}; };
const _: () = { use mainstay_bench::compare::comparison::{BARS, CORES, CPU, Comparison, CurvePoint,
    DISK, IDLE, IDLE_CPU, IDLE_MEMORY, LOADER, MEMORY_PEAK, Metric, OTHERS, P50, P99, P999,
    PeerFacts, Run, SEEN, SHORT, SLOWEST, SPENT, START, THROUGHPUT, Unit}; };
const _: () = { use mainstay_bench::compare::facts::{Facts, version}; };
const _: () = { use mainstay_bench::compare::fleet::{Fleet, Status}; };
const _: () = { use mainstay_bench::compare::measure::{Request, measure}; };
const _: () = { use mainstay_bench::compare::page::{page}; };
const _: () = { use mainstay_bench::compare::peer::{MemberPlace, Peer, PeerKind, find}; };
const _: () = { use mainstay_bench::compare::scale::{LogScale, halvings, percentile_ticks}; };
const _: () = { use mainstay_bench::compare::server::{DATA, ScratchDirectory, Server, free_ports};
    };
const _: () = { use mainstay_bench::compare::sheet::{foot, head, line, table}; };
const _: () = { use mainstay_bench::compare::statistics::{Spread}; };
const _: () = { use mainstay_bench::data::{command, measure, report}; };
const _: () = { use mainstay_bench::data::command::{run}; };
const _: () = { use mainstay_bench::data::measure::{Filled, Moment, Point, Restart, Rewritten, fill,
    rewrite}; };
const _: () = { use mainstay_bench::data::report::{Report, page, text}; };
const _: () = { use mainstay_bench::failover::{command, measure, prober, report}; };
const _: () = { use mainstay_bench::failover::command::{run}; };
const _: () = { use mainstay_bench::failover::measure::{Kill, Outcome, measure}; };
const _: () = { use mainstay_bench::failover::prober::{Answer, Prober, Seen, count, longest_gap}; };
const _: () = { use mainstay_bench::failover::report::{Report, page, text}; };
const _: () = { use mainstay_bench::floor::{FloorOptions, run}; };
const _: () = { use mainstay_bench::interrupt::{requested, watch}; };
const _: () = { use mainstay_bench::kube::{client, clients, command, config, door, mix, nodes,
    objects, protobuf, watchers}; };
const _: () = { use mainstay_bench::kube::client::{Ask, Client, JSON, PROTOBUF, STRATEGIC_MERGE,
    success}; };
const _: () = { use mainstay_bench::kube::clients::{run}; };
const _: () = { use mainstay_bench::kube::command::{run}; };
const _: () = { use mainstay_bench::kube::config::{Target, read}; };
const _: () = { use mainstay_bench::kube::door::{Door}; };
const _: () = { use mainstay_bench::kube::mix::{Action, Mix}; };
const _: () = { use mainstay_bench::kube::nodes::{Authority}; };
const _: () = { use mainstay_bench::kube::objects::{CONFIG_MAPS, EVENTS, LEASES, LEASE_NAMESPACE,
    NAMESPACE, NODES, PODS, SERVICE_ACCOUNTS, binding, config_map, event, event_patch, lease,
    micro_time, namespace, node, node_name, node_of_pod, node_status_patch, pod, pod_status_patch,
    service_account, stamp, string_member, time, with_member}; };
const _: () = { use mainstay_bench::kube::protobuf::{with_renew_time}; };
const _: () = { use mainstay_bench::kube::watchers::{Watch, path}; };
const _: () = { use mainstay_bench::limits::{CLIENTS_MAX, CONFLICT_RETRIES_MAX, CONNECTIONS_MAX,
    CONNECTION_WINDOW_BYTES, CONNECT_TIMEOUT, ERROR_KINDS_MAX, ERROR_MESSAGE_CHARS_MAX, GAP_MAX,
    GAP_TAIL, KEY_SPACE_MAX, KILLS_MAX, LATENCY_DIGITS, LATENCY_NS_MAX, LEADER_TIMEOUT, MEMBERS_MAX,
    MEMBER_ADD_PAUSE, PEERS_MAX, PREPARE_IN_FLIGHT, PREPARE_TIMEOUT, PROBES_MAX, RATE_MAX,
    RECONNECT_PAUSE, RESPONSE_BYTES_MAX, RUNS_MAX, SERVER_LOG_LINES, SERVER_PORTS,
    SERVER_PROBE_PAUSE, SERVER_PROBE_TIMEOUT, SERVER_READY_TIMEOUT, SERVER_RESTART_PAUSE,
    SERVER_STOP_TIMEOUT, STATUS_PAUSE, STREAM_WINDOW_BYTES, THREADS_MAX, VALUE_SIZE_BYTES_MAX,
    WATCHERS_MAX}; };
const _: () = { use mainstay_bench::load::{command, grpc, lease_object, link, pacer, random,
    recorder, run, template, watch, wire, worker, workload}; };
const _: () = { use mainstay_bench::load::command::{Cpu, run, run_plan}; };
const _: () = { use mainstay_bench::load::grpc::{CallError, Channel, Endpoint, FrameReader, Method};
    };
const _: () = { use mainstay_bench::load::lease_object::{lease_value}; };
const _: () = { use mainstay_bench::load::link::{Link, Tls}; };
const _: () = { use mainstay_bench::load::pacer::{Pacer, Schedule}; };
const _: () = { use mainstay_bench::load::random::{Random}; };
const _: () = { use mainstay_bench::load::recorder::{Measures, Recorder, collect, new_histogram}; };
const _: () = { use mainstay_bench::load::run::{End, Event, Finished, Kind, Observer, Plan,
    RunError, run}; };
const _: () = { use mainstay_bench::load::template::{GRPC_PREFIX_BYTES, KeyShape, STAMP_PLACEHOLDER,
    STAMP_WIDTH, Template, UpdateTemplates, get, list, put, read_stamp, watch_create}; };
const _: () = { use mainstay_bench::load::watch::{run}; };
const _: () = { use mainstay_bench::load::wire::{Field, Fields, WireError, WriteAnswer, message,
    number, put_bytes, put_number, put_varint, range_length, varint_width, write_answer}; };
const _: () = { use mainstay_bench::load::worker::{Context, Shared, Start, key_shape, run_thread};
    };
const _: () = { use mainstay_bench::load::workload::{KeyChoice, Outcome, Puts, Ranges, Revisions,
    Updates, Workload, lease_shape, no_revisions, stamped_value}; };
const _: () = { use mainstay_bench::proc::{Sample, machine_busy_time, own_cpu_time,
    reset_resident_peak, sample, sample_all}; };
const _: () = { use mainstay_bench::result::{curve, figures, hdr_log, percentiles, summary}; };
const _: () = { use mainstay_bench::result::curve::{Point, curve, percentiles}; };
const _: () = { use mainstay_bench::result::figures::{Asked, Figures, Latencies, Part}; };
const _: () = { use mainstay_bench::result::hdr_log::{HdrLog}; };
const _: () = { use mainstay_bench::result::percentiles::{distribution}; };
const _: () = { use mainstay_bench::result::summary::{grouped, microseconds, summary}; };
const _: () = { use mainstay_bench::start::{StartOptions, run}; };
const _: () = { use mainstay_bench::sys::{clock_ticks_per_second, end_with_parent, signal_group,
    timer_arm, timer_create, timer_drain}; };
const _: () = { use mainstay_cel::{Authorizer, Budget, CompileErrors, Decision, Declared,
    Environment, EvaluationError, Issue, Program, Question, ResourceQuestion, Structure, Type,
    Value, Variables, compile, escape, is_reserved, limits, pattern, quantity, types, value}; };
const _: () = { use mainstay_cel::limits::{COST_OF_MATCH_CONDITIONS, COST_PER_CALL, COST_PER_OBJECT,
    REQUEST_BYTES}; };
const _: () = { use mainstay_cel::pattern::{compile}; };
const _: () = { use mainstay_cel::quantity::{Quantity, QuantityError}; };
const _: () = { use mainstay_cel::types::{Named, Type}; };
const _: () = { use mainstay_cel::value::{Fields, Key, List, Made, Map, Outcome, Text, Value,
    from_json, typed}; };
const _: () = { use mainstay_encryption::{Chance, CipherError, cipher, config, envelope, kms,
    providers, secretbox}; };
const _: () = { use mainstay_encryption::cipher::{Cipher}; };
const _: () = { use mainstay_encryption::config::{EncryptionConfiguration, IdentityConfiguration,
    Key, KeysConfiguration, KmsConfiguration, Plan, ProviderConfiguration, ResourceConfiguration,
    Service}; };
const _: () = { use mainstay_encryption::envelope::{EncryptedObject, SourceKind, check_key_id}; };
const _: () = { use mainstay_encryption::kms::{Encrypted, Kms, Question}; };
const _: () = { use mainstay_encryption::providers::{ENCRYPTED, Opened, Provider, Providers}; };
const _: () = { use mainstay_encryption::secretbox::{Secretbox}; };
const _: () = { use mainstay_engine::{LeaseId, Record, Revision, Store, StoreError, Watcher,
    cluster, durability, durations, effect, error, lease, limits, log, message, mvcc, peer,
    placement, reconfiguration, record, replica, request, restored, runtime, sequencer, shard,
    shared, snapshot, watch}; };
const _: () = { use mainstay_engine::cluster::{ClusterOptions, ClusterStatus, Initial,
    MEMBER_PREFIX, MemberChange, MemberInfo, MemberUpdate, members}; };
const _: () = { use mainstay_engine::durability::{CEILING, Class, Classes}; };
const _: () = { use mainstay_engine::durations::{BUCKETS_US, DurationCounts, Durations}; };
const _: () = { use mainstay_engine::effect::{Batch, Change, Control, Deleted, Deletion, Effect,
    Item, Revised, SharedBatch}; };
const _: () = { use mainstay_engine::error::{StoreError}; };
const _: () = { use mainstay_engine::lease::{Attachments, LeaseTable, Renewal, Time}; };
const _: () = { use mainstay_engine::limits::{BATCHED_BYTES, BLOCKING_THREADS, CEILING_RESERVE,
    CONFIRMATIONS, CONTROLS, CONTROL_BYTES, COORDINATED_REQUESTS, CORES, DAMAGED_ENTRIES,
    DEFERRED_REQUESTS, DELETE_KEY_BYTES, DELETE_OVERHEAD_BYTES, DISK_RESERVE_BYTES, ENTRY_BYTES,
    FORWARDED_REQUESTS, HIDDEN_ANSWERS, LEASES, LEASE_CHECKPOINT_SECONDS, LEASE_TTL_MAX,
    LEASE_TTL_MIN, LOG_APPENDS, LOG_BUNCH, LOG_BYTES_FOR_PEERS, LOG_FIRST_SEGMENT_BYTES,
    LOG_FRAMES_IN_FLIGHT, LOG_KEYS_AT_ONCE, LOG_PAYLOAD_BYTES, LOG_SEGMENT_BYTES,
    LOG_SEGMENT_REVISIONS, LOG_STAGED_BYTES, LOOKUPS_AT_ONCE, LOOKUPS_WAITING, LOOKUP_BUNCHES,
    MEMBER_CHANGES, PEER_WINDOW_BYTES, PENDING_BYTES, READS, RELAXED_BYTES, RELAXED_IN_FLIGHT,
    REQUEST_BYTES, RING_SLOTS, SENDS_AT_ONCE, SNAPSHOT_BYTES_PER_SECOND, SNAPSHOT_IDLE_MS,
    SNAPSHOT_LOG_BYTES, SNAPSHOT_PART_RETRY, SNAPSHOT_QUIET_LOG_BYTES, SNAPSHOT_RETRY_MS,
    SNAPSHOT_SENDING_MS, SOCKETS_AT_ONCE, UNCOMMITTED_BYTES, UNCOMMITTED_REVISIONS,
    UNKNOWN_LEASE_REQUESTS, WATCH_LOG_BYTES, WATCH_RING_BYTES, WATCH_STEP_CHANGES}; };
const _: () = { use mainstay_engine::log::{EncodedEntry, EntryKind, HardState, LogError, Membership,
    append, decode, encode, error, frame, key_index, outline, raw, replay, scan, segment, terms}; };
const _: () = { use mainstay_engine::log::append::{Appender, EntryMeta, FrameMeta}; };
const _: () = { use mainstay_engine::log::decode::{DecodeError, RawChange, decode,
    decode_hard_state, visit_changes, visit_deletions}; };
const _: () = { use mainstay_engine::log::encode::{EncodedEntry, HardState, encode,
    encode_deletion}; };
const _: () = { use mainstay_engine::log::error::{LogError}; };
const _: () = { use mainstay_engine::log::frame::{BLOCK_BYTES, FrameDefect, FrameHeader, FrameKind,
    HEADER_BYTES, ReadHeader, frame_bytes, payload_crc, read_header, seal, seed}; };
const _: () = { use mainstay_engine::log::key_index::{BLOCK_ITEMS, Block, Header, INDEX_BLOCK_BYTES,
    KEY_INDEX_VERSION, KeyIndexDefect, KeyPlace, encode, find_before, find_last}; };
const _: () = { use mainstay_engine::log::outline::{outline, read_start}; };
const _: () = { use mainstay_engine::log::raw::{RawBatch, Step}; };
const _: () = { use mainstay_engine::log::replay::{Behind, Commitment, EMPTY_BATCH, Place, Reached,
    Replay, Replayed, Voter, entry_of}; };
const _: () = { use mainstay_engine::log::scan::{CutTail, KnownEnd, LogEnd, ScannedFrame, Scanner};
    };
const _: () = { use mainstay_engine::log::segment::{FORMAT_VERSION, Restart, SegmentBytes,
    SegmentStart, file_name, parse_file_name}; };
const _: () = { use mainstay_engine::log::terms::{Terms}; };
const _: () = { use mainstay_engine::message::{Answer, Due, Ended, Gather, Gathered, Message,
    Outcome, Reign, Replacement, Request, Slice, Token}; };
const _: () = { use mainstay_engine::mvcc::{Chunk, CountChunk, Evaluation, Gathered, Lookup, Mvcc,
    Restoring, Seen, Settled, SettledChunk, Usage, View, check_revision, evaluate, fill_in_past,
    past_ranges, range, transaction}; };
const _: () = { use mainstay_engine::mvcc::range::{Chunk, CountChunk, Lookup, Settled, SettledChunk,
    answer, records_needed}; };
const _: () = { use mainstay_engine::mvcc::transaction::{Evaluation, Gathered, View, evaluate,
    fill_in_past, past_ranges}; };
const _: () = { use mainstay_engine::peer::{Event, Hello, Identity, JoinAnswer, LEAST_VERSION,
    NEWEST_VERSION, Outbox, PeerFacts, PeerMessage, PeerUrl, Refusal, RefusalReason, Roster,
    Session, SessionError, UrlError, frame, limits, outbox, session, wire}; };
const _: () = { use mainstay_engine::peer::frame::{ALIGNMENT, FrameError, HEADER_BYTES, Kind,
    Reader, Received}; };
const _: () = { use mainstay_engine::peer::limits::{ANSWERS, ANSWER_BYTES, APPEND_BYTES,
    APPEND_QUEUE_BYTES, ASSEMBLED_AT_ONCE, BATCH_BYTES, FRAME_BYTES, HANDSHAKE_BYTES, JOIN_BYTES,
    NAME_BYTES, NESTED_TRANSACTIONS, READ_BYTES, REASON_BYTES, REQUESTS, REQUEST_BYTES,
    REQUEST_QUEUE_BYTES, SHORT_BYTES, SHORT_QUEUE, SNAPSHOT_BYTES, SNAPSHOT_QUEUE_BYTES, URLS,
    URL_BYTES}; };
const _: () = { use mainstay_engine::peer::outbox::{Outbox, Pushed}; };
const _: () = { use mainstay_engine::peer::session::{Event, PeerFacts, Roster, Session,
    SessionError, removed}; };
const _: () = { use mainstay_engine::peer::wire::{Encoded, WireError, decode, decode_hello,
    decode_join_answer, decode_join_question, decode_ping, decode_refusal, encode, hello,
    join_answer, join_question, ping, refusal}; };
const _: () = { use mainstay_engine::placement::{hash, shard_of}; };
const _: () = { use mainstay_engine::reconfiguration::{Reconfiguration, Situation, check_change,
    check_update}; };
const _: () = { use mainstay_engine::record::{LeaseId, Record, Revision}; };
const _: () = { use mainstay_engine::replica::{Heavy, HeavyDone, Installed, Member, Output, Replica,
    Rules, Ticket}; };
const _: () = { use mainstay_engine::request::{Compare, CompareTarget, Comparison, DeleteRange,
    Event, HashKv, KeyRange, LeaseStatus, Operation, OperationResponse, Past, PrefixUsage, Put,
    RangeRequest, RangeResponse, SortDirection, SortTarget, Transaction, TransactionResponse,
    WatchBatch, WatchRequest}; };
const _: () = { use mainstay_engine::restored::{Portion, Rest, Restart, State, follow}; };
const _: () = { use mainstay_engine::runtime::{Company, Core, Opened, Options, Post, Recovered,
    Settings, StartError, Tuning, barriers, blocking, disk, executor, huge_pages, net, open, peers,
    random, recycling, run, run_alone, run_blocking, run_without_store, signal, spawn_local, store,
    timer, yield_now}; };
const _: () = { use mainstay_engine::runtime::barriers::{register}; };
const _: () = { use mainstay_engine::runtime::disk::{Base, DataDirectory, DiskError, Draft,
    Durability, EntriesRead, HistoryError, HistoryReader, Identity, Incoming, IncomingEntries, Log,
    LogFailure, LogOptions, LogWriter, Outgoing, Partial, Recovery, SnapshotFile, SnapshotFolder,
    StagedEntry, Stager, check_io_uring, check_memlock, load, offline}; };
const _: () = { use mainstay_engine::runtime::disk::offline::{Batches, Filling, Frames,
    IdleDirectory, Snapshot}; };
const _: () = { use mainstay_engine::runtime::executor::{Core, Opened, Options, Post, Recovered,
    Settings, StartError, Tuning, open, run, run_without_store}; };
const _: () = { use mainstay_engine::runtime::huge_pages::{put_off}; };
const _: () = { use mainstay_engine::runtime::net::{Batching, Listener, Stream, UnixSocket,
    check_free, check_path_free, look_up}; };
const _: () = { use mainstay_engine::runtime::peers::{BoxedStream, Handler, Incoming, JoinError,
    LocalFuture, PeerCounters, PeerCounts, PeerListener, PeerMetrics, PeerNetwork, PeerStream,
    Peers, PlainNetwork, ask_to_join, ask_whether_known}; };
const _: () = { use mainstay_engine::runtime::recycling::{Recycling}; };
const _: () = { use mainstay_engine::runtime::signal::{Shutdown, Work}; };
const _: () = { use mainstay_engine::runtime::store::{Store, StoreStatus, Watcher}; };
const _: () = { use mainstay_engine::runtime::timer::{monotonic_ms, monotonic_us, sleep, timeout,
    wall_clock}; };
const _: () = { use mainstay_engine::sequencer::{Append, Committed, LogEntry, LogWrite, NOBODY,
    Payload, Progress, Sequencer}; };
const _: () = { use mainstay_engine::shard::{Done, Footprint, Outcome, RequestId, Restoring,
    Resumed, Shard, TakeRevision, Token}; };
const _: () = { use mainstay_engine::shared::{CoreFacts, Shared}; };
const _: () = { use mainstay_engine::snapshot::{Document, Encoder, End, Header, Layout, LeaseRow,
    Owner, Part, Slice, SnapshotBytes, SnapshotError, Step, Taking, encode, error, format, layout,
    policy, taking, transfer}; };
const _: () = { use mainstay_engine::snapshot::encode::{Encoder}; };
const _: () = { use mainstay_engine::snapshot::error::{SnapshotError}; };
const _: () = { use mainstay_engine::snapshot::format::{ALIGNMENT, BLOCK_HEADER_BYTES, BlockHeader,
    BlockKind, Defect, End, FILE_ALIGNMENT, FOOTER_BYTES, FORMAT_VERSION, Footer, HEADER_BYTES,
    Header, Owner, PAYLOAD_BYTES_MAX, RUNS_MAX, Read, block_bytes, file_name, parse_file_name,
    payload_crc, seed}; };
const _: () = { use mainstay_engine::snapshot::layout::{Block, Layout, SnapshotBytes}; };
const _: () = { use mainstay_engine::snapshot::policy::{Kept, Pace, Retention, Situation}; };
const _: () = { use mainstay_engine::snapshot::taking::{Part, SLICE_DOCUMENT_BYTES, SLICE_KEYS,
    SLICE_LEASES, Slice, Step, Taking}; };
const _: () = { use mainstay_engine::snapshot::transfer::{ENTRY_HEADER_BYTES, EntryHeader,
    PROLOGUE_BYTES, Prologue, entry_header}; };
const _: () = { use mainstay_engine::watch::{FromLog, Step, WatchHub, WatcherId}; };
const _: () = { use mainstay_fairness::{classify, config, demand, division, estimate, fingerprint,
    levels, limits, queues, retry}; };
const _: () = { use mainstay_fairness::classify::{About, Asked, flow_hash}; };
const _: () = { use mainstay_fairness::config::{Account, CATCH_ALL, Distinguisher,
    DistinguisherMethod, EXEMPT, ExemptLevel, FlowSchemaSpec, LevelSpec, LimitResponse,
    LimitedLevel, PathRule, Queuing, Reference, ResourceRule, Rule, Subject}; };
const _: () = { use mainstay_fairness::demand::{Demand, Meter, Observed, together}; };
const _: () = { use mainstay_fairness::division::{Claim, Part, divide, part_of_core}; };
const _: () = { use mainstay_fairness::estimate::{Listing, Seats, Stored, list, write}; };
const _: () = { use mainstay_fairness::fingerprint::{of}; };
const _: () = { use mainstay_fairness::levels::{Bounds, Lent, Member, bounds, lend}; };
const _: () = { use mainstay_fairness::limits::{ASSUMED_SERVICE_US, BORROWING_PERIOD_US,
    BYTES_PER_SEAT, DEMAND_SMOOTHING, EVENT_US, LARGEST_OBJECT_BYTES, LIST_SEATS, MOST_CARDS,
    MOST_QUEUES, MOST_RETRY_AFTER_SECONDS, STREAMED_BYTES, WATCHES_PER_SEAT, WIDEST_REQUEST,
    WRITE_SEATS}; };
const _: () = { use mainstay_fairness::queues::{Discipline, Id, Queue, Queues, Refusal, Request,
    Verdict, Work}; };
const _: () = { use mainstay_fairness::retry::{RetryAfter}; };
const _: () = { use mainstay_gate::{User, abac, account_of, bootstrap_token, configuration,
    discovery, distributed, expression, front_proxy, issuer, jwt, key, kubeconfig, names,
    node_named, oidc, signer, token_file}; };
const _: () = { use mainstay_gate::abac::{Asked, Policies, Policy}; };
const _: () = { use mainstay_gate::bootstrap_token::{SECRET_PREFIX, SECRET_TYPE, parse, user}; };
const _: () = { use mainstay_gate::configuration::{authentication, authorization, problem}; };
const _: () = { use mainstay_gate::configuration::authentication::{Configuration, read}; };
const _: () = { use mainstay_gate::configuration::authorization::{Authorizer, Kind, ParseDuration,
    Webhook, read}; };
const _: () = { use mainstay_gate::configuration::problem::{Problems}; };
const _: () = { use mainstay_gate::discovery::{CONFIGURATION_PATH, KEYS_PATH, configuration,
    key_set}; };
const _: () = { use mainstay_gate::distributed::{Place, place}; };
const _: () = { use mainstay_gate::expression::{Condition, Expression, Subject, all_hold}; };
const _: () = { use mainstay_gate::front_proxy::{Headers, Unreadable, unescape}; };
const _: () = { use mainstay_gate::issuer::{Claims, Issuer}; };
const _: () = { use mainstay_gate::jwt::{LEEWAY_SECONDS, Untimely, Unverified, audiences,
    check_times, sign}; };
const _: () = { use mainstay_gate::key::{ALGORITHMS, PublicKey, from_jwks, from_pem}; };
const _: () = { use mainstay_gate::kubeconfig::{Endpoint, ReadFile, read}; };
const _: () = { use mainstay_gate::names::{ANONYMOUS, AUTHENTICATED_GROUP, CREDENTIAL_ID,
    MASTERS_GROUP, SERVICE_ACCOUNT_PREFIX, UNAUTHENTICATED_GROUP}; };
const _: () = { use mainstay_gate::oidc::{Authenticator, Claim, Extra, Source}; };
const _: () = { use mainstay_gate::signer::{Signer}; };
const _: () = { use mainstay_gate::token_file::{TokenFile}; };
const _: () = { use mainstay_json::{Entry, Map, Number, Place, Text, Value, from_value, map,
    to_value, write_text}; };
const _: () = { use mainstay_json::map::{Entry, IntoIter, Iter, IterMut, Map}; };
const _: () = { use mainstay_podsecurity::{BadLabel, Level, LevelVersion, Policy, Version,
    Violation, detailed, evaluate, reasons}; };
const _: () = { use mainstay_proto::{Event, EventType, KeyValue, ResponseHeader, auth, cluster,
    election, header, health, kv, lease, lock, maintenance, mvcc, watch}; };
const _: () = { use mainstay_proto::auth::{AuthDisableRequest, AuthDisableResponse,
    AuthEnableRequest, AuthEnableResponse, AuthRoleAddRequest, AuthRoleAddResponse,
    AuthRoleDeleteRequest, AuthRoleDeleteResponse, AuthRoleGetRequest, AuthRoleGetResponse,
    AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse, AuthRoleListRequest,
    AuthRoleListResponse, AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse,
    AuthStatusRequest, AuthStatusResponse, AuthUserAddRequest, AuthUserAddResponse,
    AuthUserChangePasswordRequest, AuthUserChangePasswordResponse, AuthUserDeleteRequest,
    AuthUserDeleteResponse, AuthUserGetRequest, AuthUserGetResponse, AuthUserGrantRoleRequest,
    AuthUserGrantRoleResponse, AuthUserListRequest, AuthUserListResponse, AuthUserRevokeRoleRequest,
    AuthUserRevokeRoleResponse, AuthenticateRequest, AuthenticateResponse, Permission,
    PermissionType, UserAddOptions}; };
const _: () = { use mainstay_proto::cluster::{Member, MemberAddRequest, MemberAddResponse,
    MemberListRequest, MemberListResponse, MemberPromoteRequest, MemberPromoteResponse,
    MemberRemoveRequest, MemberRemoveResponse, MemberUpdateRequest, MemberUpdateResponse}; };
const _: () = { use mainstay_proto::election::{CampaignRequest, CampaignResponse, LeaderKey,
    LeaderRequest, LeaderResponse, ProclaimRequest, ProclaimResponse, ResignRequest,
    ResignResponse}; };
const _: () = { use mainstay_proto::header::{ResponseHeader}; };
const _: () = { use mainstay_proto::health::{HealthCheckRequest, HealthCheckResponse,
    ServingStatus}; };
const _: () = { use mainstay_proto::kv::{CompactionRequest, CompactionResponse, Compare,
    CompareResult, CompareTarget, DeleteRangeRequest, DeleteRangeResponse, PutRequest, PutResponse,
    RangeRequest, RangeResponse, RangeStreamResponse, Request, RequestOp, Response, ResponseOp,
    SortOrder, SortTarget, TargetUnion, TxnRequest, TxnResponse}; };
const _: () = { use mainstay_proto::lease::{LeaseGrantRequest, LeaseGrantResponse,
    LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseLeasesRequest, LeaseLeasesResponse,
    LeaseRevokeRequest, LeaseRevokeResponse, LeaseStatus, LeaseTimeToLiveRequest,
    LeaseTimeToLiveResponse}; };
const _: () = { use mainstay_proto::lock::{LockRequest, LockResponse, UnlockRequest,
    UnlockResponse}; };
const _: () = { use mainstay_proto::maintenance::{AlarmAction, AlarmMember, AlarmRequest,
    AlarmResponse, AlarmType, DefragmentRequest, DefragmentResponse, DowngradeAction, DowngradeInfo,
    DowngradeRequest, DowngradeResponse, HashKvRequest, HashKvResponse, HashRequest, HashResponse,
    MoveLeaderRequest, MoveLeaderResponse, SnapshotRequest, SnapshotResponse, StatusRequest,
    StatusResponse}; };
const _: () = { use mainstay_proto::mvcc::{Event, EventType, KeyValue}; };
const _: () = { use mainstay_proto::watch::{FilterType, WatchCancelRequest, WatchCreateRequest,
    WatchProgressRequest, WatchRequest, WatchRequestUnion, WatchResponse}; };
const _: () = { use mainstay_raft::{Body, Change, ChangeError, Config, Damage, EntriesWanted, Entry,
    EntryKind, HardState, Install, MEMBERS, Membership, Message, Node, Options, Peer, PeerState,
    ProposeError, ReadError, ReadState, Ready, RepairAnswer, Role, Snapshot, SnapshotPart,
    SnapshotWanted, StepError, TransferError, Transition, read_index, repair}; };
const _: () = { use mainstay_tests::{api, cluster, etcd, etcdctl, extension, fuzz, grpc, history,
    http, kms, kube, kubectl, kubelet, kubernetes, linearizability, migration, process, proxy,
    python, raw, simulation, tls, transcript, users, watch_history, webhook}; };
const _: () = { use mainstay_tests::api::{Answer, Connection, Door}; };
const _: () = { use mainstay_tests::cluster::{Cluster, Kind, MEMBERS_MAX, Network, Options,
    SmallDisk, Wanted, free_port, scenario}; };
const _: () = { use mainstay_tests::cluster::scenario::{announce, is_long, judge, one_at_a_time,
    options, random_faults}; };
const _: () = { use mainstay_tests::etcd::{Etcd, is_present}; };
const _: () = { use mainstay_tests::etcdctl::{Etcdctl, Running, Said, is_present, skipped}; };
const _: () = { use mainstay_tests::extension::{GROUP, start}; };
const _: () = { use mainstay_tests::fuzz::{TARGETS, Target, cbor, cel, credentials, etcd_message,
    gateway_json, grpc_framing, hpack, html_links, http2, json, label_selector, log_frame, mutate,
    patch, peer_message, protobuf, yaml}; };
const _: () = { use mainstay_tests::fuzz::mutate::{Random, mutated}; };
const _: () = { use mainstay_tests::grpc::{Answer, Client, Failure, Stream, block_on, frame}; };
const _: () = { use mainstay_tests::history::{Asked, Call, Change, Clients, Clock, History,
    LeaseHolder, LeaseStory, Load, Micros, Operation, Outcome, PREFIX, PREFIX_END, Pair, Run,
    Summary, Watched, Watchers, check, seed}; };
const _: () = { use mainstay_tests::http::{HttpAnswer, get, get_as, post}; };
const _: () = { use mainstay_tests::kms::{Service, State, Vault}; };
const _: () = { use mainstay_tests::kube::{Answer, Caller, Door, GOOD_YEAR}; };
const _: () = { use mainstay_tests::kubectl::{Kubectl, Running, Said, is_present, skipped}; };
const _: () = { use mainstay_tests::kubelet::{Kubelet}; };
const _: () = { use mainstay_tests::kubernetes::{Api, Reply}; };
const _: () = { use mainstay_tests::linearizability::{History, STEPS_MAX, Verdict, check, history};
    };
const _: () = { use mainstay_tests::linearizability::history::{Action, Compare, Done, Effect, Found,
    History, Keys, Lease, Operation, Order, Outcome, Read, Request, Response, Revision, Seen,
    Target, Transaction, Version}; };
const _: () = { use mainstay_tests::migration::{Lease, Seen, compact_and_go_on, delete, events,
    fill, keys_at, look, look_at, refused, text, tool}; };
const _: () = { use mainstay_tests::process::{Directory, Mainstay, binary, mainstay_bench,
    mainstayctl}; };
const _: () = { use mainstay_tests::proxy::{Links, Proxy}; };
const _: () = { use mainstay_tests::python::{interpreter, run}; };
const _: () = { use mainstay_tests::raw::{Bystander, ENHANCE_YOUR_CALM, Frame, INITIAL_WINDOW,
    REFUSED_STREAM, Raw, call, call_block, flag, frame, kind, settings, window_update}; };
const _: () = { use mainstay_tests::raw::flag::{ACK, END_HEADERS, END_STREAM}; };
const _: () = { use mainstay_tests::raw::kind::{CONTINUATION, DATA, GOAWAY, HEADERS, PING, PRIORITY,
    RST_STREAM, SETTINGS, WINDOW_UPDATE}; };
const _: () = { use mainstay_tests::simulation::{Bug, Failure, Report, bugs, catch, cluster, report,
    run}; };
const _: () = { use mainstay_tests::simulation::bugs::{Bug}; };
const _: () = { use mainstay_tests::simulation::cluster::{Bug, Failure, Faults, Report, Scenario,
    catch, run}; };
const _: () = { use mainstay_tests::simulation::report::{Faults, Report}; };
const _: () = { use mainstay_tests::tls::{Authority, Identity, connect, get, get_over, replace,
    session}; };
const _: () = { use mainstay_tests::transcript::{Place, Step, parse}; };
const _: () = { use mainstay_tests::users::{Anything, BAD_TOKEN, DENIED, FLAGS, NOBODY, as_user,
    auth, call, clients, failure, grant, key, log_in, permission, put, range, read, revocation,
    set_up, until, user, write}; };
const _: () = { use mainstay_tests::watch_history::{Event, Told, Truth, Watch, check, check_all}; };
const _: () = { use mainstay_tests::webhook::{Act, Webhook, base64, verdict}; };
