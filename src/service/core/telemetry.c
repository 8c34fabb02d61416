#include "telemetry.h"

#include "base/clock.h"
#include "watch/metrics/metrics.h"

/* "Verify" of "/biomatch.v1.MatchingService/Verify". */
static const char *telemetry_method(const struct service_call *call)
{
	return strrchr(call->rpc->path, '/') + 1;
}

/* Site and class in a certificate: as many as the operator's CA has made. */
static void telemetry_peer(const char *uri, struct policy_endpoint *out)
{
	if (policy_endpoint_parse(uri, out)) {
		strcpy(out->site, "unknown");
		strcpy(out->class, "unknown");
	}
}

/*
 * The name of an enum field's value without the prefix that repeats the type,
 * "MATCH" of DECISION_MATCH; NULL where the response has no such field.
 */
static const char *telemetry_enum(const ProtobufCMessage *response, const char *name,
				  const char *prefix)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(response->descriptor, name);
	const ProtobufCEnumValue *value;
	size_t len = strlen(prefix);
	int number;

	if (!field || field->type != PROTOBUF_C_TYPE_ENUM ||
	    field->label == PROTOBUF_C_LABEL_REPEATED)
		return NULL;
	memcpy(&number, (const char *)response + field->offset, sizeof(number));
	value = protobuf_c_enum_descriptor_get_value(field->descriptor, number);
	if (!value)
		return NULL;
	return strncmp(value->name, prefix, len) ? value->name : value->name + len;
}

void telemetry_begin(struct service *service)
{
#define TELEMETRY_REASON(symbol, reason, grpc, text) reason,
	static const char *const reasons[] = {BM_ERRORS(TELEMETRY_REASON)};
#undef TELEMETRY_REASON
	struct metrics *metrics = service->options.metrics;
	const struct policy_purpose *purposes;
	size_t n;

	for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++)
		metrics_add(metrics, METRICS_ERRORS, &reasons[i], 0);
	pthread_mutex_lock(&service->lock);
	purposes = policy_purposes(service->policy->policy, &n);
	for (size_t i = 0; i < n; i++) {
		for (size_t c = 0; c < purposes[i].n_classes; c++) {
			if (strcmp(purposes[i].classes[c], "*") != 0)
				metrics_add(metrics, METRICS_DENIED, &purposes[i].classes[c], 0);
		}
	}
	pthread_mutex_unlock(&service->lock);
}

/* Its feature counts it, and nothing else does. */
static bool telemetry_is_rehearsal(const struct service_call *call)
{
	return call->purpose && call->purpose->rehearsal;
}

static void telemetry_hint(struct service_call *call, const ProtobufCMessage *response)
{
	const ProtobufCMessage *const *hint = call_field(response, "hint");
	struct policy_endpoint endpoint;

	if (!hint || !*hint)
		return;
	telemetry_peer(call->client.uri, &endpoint);
	metrics_add(call->service->options.metrics, METRICS_HINTS,
		    (const char *[]){telemetry_enum(*hint, "kind", "HINT_KIND_"), endpoint.class},
		    1);
}

/* An enrolment has the band in its comparison with a document. */
static const char *telemetry_band(const struct service_call *call, const ProtobufCMessage *response)
{
	const ProtobufCMessage *const *inner =
		call->rpc->operation == POLICY_ENROL ? call_field(response, "comparison") : NULL;

	return telemetry_enum(inner && *inner ? *inner : response, "band", "SCORE_BAND_");
}

void telemetry_response(struct service_call *call, const ProtobufCMessage *response)
{
	struct metrics *metrics = call->service->options.metrics;
	const char *method = telemetry_method(call), *band = telemetry_band(call, response);
	const char *decision = telemetry_enum(response, "decision", "DECISION_");
	const char *reason = telemetry_enum(response, "reason", "REASON_");
	static const char unset[] = "UNSPECIFIED";
	struct policy_endpoint endpoint;
	const char *supplier;

	if (telemetry_is_rehearsal(call))
		return;
	telemetry_hint(call, response);
	if (!decision)
		decision = telemetry_enum(response, "outcome", "ENROL_OUTCOME_");
	if (decision && strcmp(decision, unset) != 0) {
		if (!reason || !strcmp(reason, unset))
			reason = "NONE";
		telemetry_peer(call->client.uri, &endpoint);
		supplier = policy_supplier(call->policy->policy, call->client.uri);
		metrics_add(metrics, METRICS_DECISIONS,
			    (const char *[]){method, decision, reason, endpoint.class}, 1);
		if (*supplier)
			metrics_add(metrics, METRICS_SUPPLIERS,
				    (const char *[]){supplier, endpoint.class, method, decision},
				    1);
	}
	if (band && strcmp(band, unset))
		metrics_add(metrics, METRICS_SCORE_BANDS, (const char *[]){method, band}, 1);
}

void telemetry_face(struct service_call *call, float recognisability)
{
	struct policy_endpoint endpoint;
	const char *class = endpoint.class;

	telemetry_peer(call->client.uri, &endpoint);
	metrics_observe_share(call->service->options.metrics, METRICS_RECOGNISABILITY, &class,
			      (double)recognisability);
}

static void telemetry_stages(struct service_call *call, struct metrics *metrics)
{
	const struct call_times *times = &call->times;
	const struct {
		const char *name;
		int64_t ns;
	} stages[] = {
		{"queue", times->queue_ns},
		{"decode", times->decode_us * CLOCK_NS_PER_US},
		{"detect", times->detect_us * CLOCK_NS_PER_US},
		{"align", times->align_us * CLOCK_NS_PER_US},
		{"embed", times->embed_us * CLOCK_NS_PER_US},
		{"quality", times->quality_us * CLOCK_NS_PER_US},
		{"liveness", times->liveness_us * CLOCK_NS_PER_US},
		{"scan", times->match_ns},
		{"commit", times->commit_ns},
	};

	for (size_t i = 0; i < sizeof(stages) / sizeof(stages[0]); i++) {
		if (stages[i].ns)
			metrics_observe(metrics, METRICS_STAGE_TIME, &stages[i].name, stages[i].ns);
	}
}

void telemetry_end(struct service_call *call, enum grpc_status status, int error)
{
	struct metrics *metrics = call->service->options.metrics;
	const char *method = telemetry_method(call), *reason = bm_error_reason(error);
	const char *name = grpc_status_name(status);
	struct policy_endpoint endpoint;
	const char *class = endpoint.class;

	if (telemetry_is_rehearsal(call))
		return;
	telemetry_peer(call->client.uri, &endpoint);
	metrics_add(metrics, METRICS_RPCS, (const char *[]){method, name, endpoint.class}, 1);
	metrics_add(metrics, METRICS_ESTATE_CALLS,
		    (const char *[]){endpoint.site, endpoint.class, name}, 1);
	metrics_note_time(metrics, METRICS_ESTATE_LAST_CALL,
			  (const char *[]){endpoint.site, endpoint.class});
	if (error)
		metrics_add(metrics, METRICS_ERRORS, &reason, 1);
	if (status == GRPC_PERMISSION_DENIED || status == GRPC_UNAUTHENTICATED)
		metrics_add(metrics, METRICS_DENIED, &class, 1);
	/* A stream lasts as long as its client likes. */
	if (!call->rpc->stream)
		metrics_observe(metrics, METRICS_RPC_TIME, &method,
				clock_monotonic_ns() - call->client.opened_ns);
	telemetry_stages(call, metrics);
}
