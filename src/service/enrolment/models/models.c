/* A second model: staged beside the first, looked at, and dropped. */
#include "store/gallery/models.h"
#include <stdlib.h>

#include "base/clock.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "lost.h"
#include "service/core/officer.h"
#include "service/core/times.h"
#include "service/matching/decide/match.h"
#include "service/matching/decide/report.h"
#include "service/matching/strictness/measurement.h"
#include "service/replication/notices/prepared.h"
#include "staging.h"
#include "store/db/db.h"
#include "takeover.h"

/* How long a proposal waits for a second person. */
#define MODELS_WAIT_MS (INT64_C(15) * 60 * 1000)
/* The item that has it. */
#define MODELS_PROPOSAL "model-cut-over"

static int models_prepare(struct service_call *call)
{
	const char *request_id = call_text(call, "request_id");
	int error = call_allow(call, call_text(call, "purpose"), NULL);

	return error || !request_id ? error : call_check_request_id(call, request_id);
}

/* digest: of the model that ends, or NULL. */
static int models_change(struct service_call *call, struct db_txn *txn,
			 enum gallery_change_kind kind, const uint8_t *digest)
{
	const struct gallery_change change = {
		.kind = kind, .digest = digest, .now_ms = clock_wall_ms()};
	struct gallery_store *store = call->service->options.store;
	struct gallery_outcome made;
	const int error = gallery_apply(store, txn, &change, &made);

	if (error || (kind != GALLERY_STAGE_MODEL && kind != GALLERY_DROP_MODEL))
		return error;
	return measurement_settle(store, txn);
}

static int stage_model(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__StageModelResponse *out =
		call_message(call, &biomatch__v1__stage_model_response__descriptor);
	const struct pack *pack = call->service->options.staged;
	int error = out ? 0 : BM_ENOMEM;

	/* Once it has taken the place of the first one, another has to be configured. */
	if (!error && call->pack == pack)
		error = BM_ENOPACK;
	if (!error)
		error = models_change(call, txn, GALLERY_STAGE_MODEL, NULL);
	if (error)
		return error;
	out->model = (char *)(uintptr_t)pack->model;
	outcome->response = &out->base;
	return lost_list(call, &out->n_lost_protections, &out->lost_protections);
}

const struct rpc stage_model_rpc = {
	RPC_OF(AdminService, StageModel),
	.operation = POLICY_ADMIN,
	.audit = true,
	.prepare = models_prepare,
	.apply = stage_model,
	.settle = staging_begin,
	.shared = true,
};

/* What is staged, as the store has it. */
static int models_read(struct service_call *call, struct gallery_models *out)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = gallery_models(snapshot, out);
	gallery_snapshot_close(snapshot);
	return error;
}

/* Whether the policy could be used with the second model as it is; BM_ECONF and why not. */
static int models_try_policy(struct service_call *call, char message[POLICY_MESSAGE_LEN])
{
	struct policy *policy;
	int error = policy_parse(bytes_of_text(policy_yaml(call->policy->policy)),
				 call->service->options.staged, &policy, message);

	if (!error)
		policy_close(policy);
	return error;
}

/* Whether the second model can do all that the first one does. */
static int drop_model_check_successor(struct service_call *call,
				      const struct gallery_models *models)
{
	const struct pack *pack = call->service->options.staged;
	char message[POLICY_MESSAGE_LEN];
	int error;

	if (!pack || memcmp(pack->digest, models->digest, sizeof(models->digest)) != 0)
		return BM_ENOPACK;
	error = models_try_policy(call, message);
	return error == BM_ECONF ? call_fail_policy(call, BM_ETARGET, NULL, message) : error;
}

struct drop_model {
	uint8_t digest[PACK_SHA256_LEN];
	struct prepared nodes;
};

static int drop_model_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__DropModelRequest *request = CALL_REQUEST(call, DropModel);
	struct gallery_models models;
	struct drop_model *drop = call->state;
	int error = models_read(call, &models);

	(void)outcome;
	/* A repeated request finds none; the writer has its answer. */
	if (error || models.state == GALLERY_ONE_MODEL)
		return error;
	if (!strcmp(models.model, request->model)) {
		memcpy(drop->digest, models.digest, PACK_SHA256_LEN);
		return 0;
	}
	if (strcmp(call->pack->model, request->model) != 0)
		return call_failf(call, BM_EINVAL, "model", "the models are %.96s and %.96s",
				  call->pack->model, models.model);
	memcpy(drop->digest, call->pack->digest, PACK_SHA256_LEN);
	error = drop_model_check_successor(call, &models);
	if (!error)
		prepared_ask(call, call->service->options.staged->digest, &drop->nodes);
	return error;
}

static int drop_model(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	struct drop_model *drop = call->state;
	Biomatch__V1__DropModelResponse *out =
		call_message(call, &biomatch__v1__drop_model_response__descriptor);
	int error = out ? prepared_check(call, &drop->nodes) : BM_ENOMEM;

	if (!error && !memcmp(drop->digest, call->pack->digest, PACK_SHA256_LEN))
		error = takeover_check(call, txn)
				?: lost_list(call, &out->n_lost_protections,
					     &out->lost_protections);
	if (error)
		return error;
	outcome->response = &out->base;
	return models_change(call, txn, GALLERY_DROP_MODEL, drop->digest);
}

const struct rpc drop_model_rpc = {
	RPC_OF(AdminService, DropModel),
	.operation = POLICY_ADMIN,
	.state_size = sizeof(struct drop_model),
	.audit = true,
	.prepare = models_prepare,
	.read = drop_model_read,
	.read_pool = notices_pool,
	.apply = drop_model,
	.shared = true,
};

static int models_put_trials(struct service_call *call, Biomatch__V1__StagedModel *out)
{
	struct staging_trial trials[STAGING_CLASSES];
	size_t n = staging_trials(call->service->staging, trials);

	out->trials = call_alloc(call, (n + 1) * sizeof(*out->trials));
	if (!out->trials)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		Biomatch__V1__ModelTrial *to =
			call_message(call, &biomatch__v1__model_trial__descriptor);

		if (!to)
			return BM_ENOMEM;
		to->endpoint_class =
			arena_strndup(&call->arena, trials[i].class, strlen(trials[i].class));
		to->matched_by_both = trials[i].both;
		to->matched_by_serving = trials[i].only_serving;
		to->matched_by_staged = trials[i].only_staged;
		to->matched_by_neither = trials[i].neither;
		to->strangers_serving = trials[i].strangers_serving;
		to->false_matches_serving = trials[i].false_serving;
		to->strangers_staged = trials[i].strangers_staged;
		to->false_matches_staged = trials[i].false_staged;
		out->trials[out->n_trials++] = to;
		if (!to->endpoint_class)
			return BM_ENOMEM;
	}
	return 0;
}

/* What to expect of both models under each purpose that verifies. */
static int models_put_forecasts(struct service_call *call, Biomatch__V1__StagedModel *out)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(call->policy->policy, &n);

	out->forecasts = call_alloc(call, (n + 1) * sizeof(*out->forecasts));
	if (!out->forecasts)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		Biomatch__V1__ModelForecast *to;
		struct rates_figure missed[2];

		if (!(purposes[i].operations & 1u << POLICY_VERIFY))
			continue;
		staging_forecast(call->service->staging, purposes[i].target_fmr, missed);
		if (missed[0].trials <= 0)
			break;
		to = call_message(call, &biomatch__v1__model_forecast__descriptor);
		if (!to)
			return BM_ENOMEM;
		to->purpose = (char *)(uintptr_t)purposes[i].name;
		to->target_fmr = purposes[i].target_fmr;
		to->verifications = (uint64_t)missed[0].trials;
		to->missed_by_serving = report_share(call, &missed[0].rate);
		to->missed_by_staged = report_share(call, &missed[1].rate);
		if (!to->missed_by_serving || !to->missed_by_staged)
			return BM_ENOMEM;
		out->forecasts[out->n_forecasts++] = to;
	}
	return 0;
}

/* Times of the distant future are as good as none. */
#define MODELS_AHEAD_MS (INT64_C(100) * 366 * 24 * 3600 * 1000)

static int models_estimate(struct service_call *call, const struct gallery_models *models,
			   Biomatch__V1__StagedModel *out)
{
	int64_t now_ms = clock_wall_ms();
	double left = (double)(out->all_references - out->references), rest_ms;

	if (!out->references || now_ms < models->staged_ms || (out->pictures_tried && left > 0))
		return 0;
	rest_ms = left * (double)(now_ms - models->staged_ms) / (double)out->references;
	if (rest_ms > (double)MODELS_AHEAD_MS)
		return 0;
	out->complete_at = time_to_wire(call, now_ms + (int64_t)rest_ms);
	return out->complete_at ? 0 : BM_ENOMEM;
}

/* One that still waits, for this model; NULL for none. txn is NULL where none is under way. */
static int models_read_proposal(struct service_call *call, struct db_txn *txn, const char *model,
				Biomatch__V1__ModelProposal **out)
{
	const struct service_options *options = &call->service->options;
	ProtobufCMessage *message = NULL;
	struct bytes packed;
	struct db_txn own;
	int64_t at_ms = 0;
	int error = txn ? 0 : db_begin_read(options->db, &own);

	*out = NULL;
	if (error)
		return error;
	error = gallery_item(options->store, txn ? txn : &own, MODELS_PROPOSAL, &call->arena,
			     &packed);
	if (!txn)
		db_abort(&own);
	if (error || !packed.data)
		return error;
	error = wire_unpack(&biomatch__v1__model_proposal__descriptor, &call->arena, packed,
			    &message);
	if (error)
		return error == BM_ENOMEM ? error : BM_ECORRUPT;
	*out = (void *)message;
	if (!(*out)->time || wire_time_ms((*out)->time, &at_ms) ||
	    at_ms + MODELS_WAIT_MS < clock_latest_ms() || strcmp((*out)->model, model) != 0)
		*out = NULL;
	return 0;
}

static int models_describe_policy(struct service_call *call, Biomatch__V1__StagedModel *out)
{
	char message[POLICY_MESSAGE_LEN];
	int error = models_try_policy(call, message);

	if (error != BM_ECONF)
		return error;
	out->policy_fault = arena_strndup(&call->arena, message, strlen(message));
	return out->policy_fault ? 0 : BM_ENOMEM;
}

static int models_describe(struct service_call *call, struct gallery_snapshot *snapshot,
			   const struct gallery_models *models, Biomatch__V1__StagedModel *out)
{
	const struct pack *pack = call->service->options.staged;
	int error;

	out->model = arena_strndup(&call->arena, models->model, strlen(models->model));
	out->staged_at = time_to_wire(call, models->staged_ms);
	out->configured = pack && !memcmp(pack->digest, models->digest, sizeof(models->digest));
	out->decides = models->state == GALLERY_MODEL_SERVES;
	error = takeover_describe(call, snapshot, out);
	if (!error)
		error = models_estimate(call, models, out);
	if (!error && out->configured)
		error = models_describe_policy(call, out);
	if (!error && out->configured)
		error = lost_list(call, &out->n_lost_protections, &out->lost_protections);
	if (!error && !out->decides)
		error = models_read_proposal(call, NULL, models->model, &out->proposal);
	if (!error)
		error = models_put_trials(call, out);
	if (!error)
		error = models_put_forecasts(call, out);
	return error || (out->model && out->staged_at) ? error : BM_ENOMEM;
}

static int get_models_prepare(struct service_call *call)
{
	const Biomatch__V1__GetModelsRequest *request = CALL_REQUEST(call, GetModels);
	int error;

	if (!*request->unconverted_in)
		return models_prepare(call);
	error = call_check_text(call, "unconverted_in", request->unconverted_in, 1,
				GALLERY_NAME_MAX)
			?: call_allow(call, request->purpose, request->unconverted_in);
	if (error || policy_has_operation(call->purpose, POLICY_READ) ||
	    policy_has_operation(call->purpose, POLICY_LIST))
		return error;
	return call_fail(
		call, BM_EDENIED, "unconverted_in",
		"the list names subjects, so the purpose needs the operation read or list");
}

static int get_models(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__GetModelsResponse *out =
		call_message(call, &biomatch__v1__get_models_response__descriptor);
	struct gallery_snapshot *snapshot;
	struct gallery_models models;
	int error =
		out ? gallery_snapshot_open(call->service->options.store, &snapshot) : BM_ENOMEM;

	if (error)
		return error;
	out->model = (char *)(uintptr_t)call->pack->model;
	error = gallery_models(snapshot, &models);
	if (!error && models.state != GALLERY_ONE_MODEL) {
		out->staged = call_message(call, &biomatch__v1__staged_model__descriptor);
		error = out->staged ? models_describe(call, snapshot, &models, out->staged)
				    : BM_ENOMEM;
	}
	if (!error && call->request.n_galleries)
		error = takeover_list(call, snapshot, out);
	gallery_snapshot_close(snapshot);
	outcome->listed = out->n_unconverted;
	outcome->response = &out->base;
	return error;
}

const struct rpc get_models_rpc = {
	RPC_OF(AdminService, GetModels), .operation = POLICY_ADMIN, .audit = true,
	.prepare = get_models_prepare,   .read = get_models,
};

/* What the read stage has found out. */
struct cut_over {
	int refused; /* why there is no model that could be cut over to */
	char model[GALLERY_MODEL_MAX + 1];
	double coverage; /* percent */
};

static int cut_over_prepare(struct service_call *call)
{
	const Biomatch__V1__CutOverModelRequest *request = CALL_REQUEST(call, CutOverModel);
	int error = officer_check_named(call);

	if (!error && (!request->coverage || request->coverage > 100))
		error = call_fail(call, BM_EINVAL, "coverage", "a share in percent, 1 to 100");
	return error ? error : models_prepare(call);
}

/* Whether the model could decide: its pack is here, and the policy can be used with it. */
static int cut_over_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__CutOverModelRequest *request = CALL_REQUEST(call, CutOverModel);
	Biomatch__V1__StagedModel staged = BIOMATCH__V1__STAGED_MODEL__INIT;
	struct cut_over *cut_over = call->state;
	struct gallery_snapshot *snapshot;
	struct gallery_models models;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	(void)outcome;
	if (error)
		return error;
	error = gallery_models(snapshot, &models);
	if (!error && models.state != GALLERY_ONE_MODEL)
		error = models_describe(call, snapshot, &models, &staged);
	gallery_snapshot_close(snapshot);
	/* A repeated request finds it so, too; the writer has its answer. */
	if (!error && models.state != GALLERY_MODEL_STAGED)
		cut_over->refused = models.state == GALLERY_ONE_MODEL ? BM_ENOTSTAGED : BM_ESERVES;
	if (error || cut_over->refused)
		return error;
	if (strcmp(models.model, request->model) != 0)
		return call_failf(call, BM_EINVAL, "model", "the second model is %.96s",
				  models.model);
	if (!staged.configured)
		return BM_ENOPACK;
	if (*staged.policy_fault)
		return call_failf(call, BM_ETARGET, NULL, "%s", staged.policy_fault);
	strcpy(cut_over->model, models.model);
	cut_over->coverage = staged.all_references ? 100.0 * (double)staged.references /
							     (double)staged.all_references
						   : 100;
	if (cut_over->coverage >= request->coverage)
		return 0;
	return call_failf(call, BM_ECOVERAGE, "coverage", "%.2f %% of the references have one",
			  cut_over->coverage);
}

/* NULL removes the proposal. */
static int cut_over_write(struct service_call *call, struct db_txn *txn,
			  const Biomatch__V1__ModelProposal *proposal)
{
	struct gallery_change change = {
		.kind = GALLERY_ITEM, .matter = MODELS_PROPOSAL, .now_ms = clock_wall_ms()};
	struct gallery_outcome made;
	uint8_t *packed = NULL;
	size_t len = 0;
	int error = proposal ? wire_pack(&proposal->base, &packed, &len) : 0;

	if (error)
		return error;
	change.image = (struct bytes){packed, len};
	error = gallery_apply(call->service->options.store, txn, &change, &made);
	free(packed);
	return error;
}

static int cut_over_propose(struct service_call *call, struct db_txn *txn)
{
	const Biomatch__V1__CutOverModelRequest *request = CALL_REQUEST(call, CutOverModel);
	Biomatch__V1__ModelProposal proposal = BIOMATCH__V1__MODEL_PROPOSAL__INIT;

	proposal.endpoint = call->client.uri;
	proposal.officer = call->request.officer->name;
	proposal.officer_id = call->request.officer->id;
	proposal.officer_key = officer_key(call);
	proposal.model = request->model;
	proposal.coverage = request->coverage;
	proposal.time = time_to_wire(call, clock_wall_ms());
	return proposal.time && proposal.officer_key ? cut_over_write(call, txn, &proposal)
						     : BM_ENOMEM;
}

/*
 * Finds whether another person at another endpoint has asked for the same, and it is fulfilled.
 * Refuses an officer who cannot be told from the first, so that the caller learns the cause.
 */
static int cut_over_find_approval(struct service_call *call,
				  const Biomatch__V1__ModelProposal *proposal,
				  protobuf_c_boolean *is_approved)
{
	const struct cut_over *cut_over = call->state;
	const char *key = *proposal->officer_key ? proposal->officer_key : proposal->officer_id;

	*is_approved = strcmp(proposal->endpoint, call->client.uri) != 0 &&
		       !officer_is(call, proposal->officer, key) &&
		       cut_over->coverage >= proposal->coverage;
	return *is_approved ? officer_check_other(call, proposal->officer, key, BM_EOFFICER) : 0;
}

static int cut_over_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const struct cut_over *cut_over = call->state;
	Biomatch__V1__CutOverModelResponse *out =
		call_message(call, &biomatch__v1__cut_over_model_response__descriptor);
	Biomatch__V1__ModelProposal *proposal;
	int error = out ? cut_over->refused : BM_ENOMEM;

	if (!error)
		error = models_read_proposal(call, txn, cut_over->model, &proposal);
	if (!error && proposal)
		error = cut_over_find_approval(call, proposal, &out->decides);
	if (!error)
		error = lost_list(call, &out->n_lost_protections, &out->lost_protections);
	if (error)
		return error;
	if (out->decides)
		error = models_change(call, txn, GALLERY_CUT_OVER, NULL);
	if (!error)
		error = out->decides ? cut_over_write(call, txn, NULL)
				     : cut_over_propose(call, txn);
	outcome->response = &out->base;
	return error;
}

const struct rpc cut_over_model_rpc = {
	RPC_OF(AdminService, CutOverModel),
	.operation = POLICY_ADMIN,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct cut_over),
	.audit = true,
	.prepare = cut_over_prepare,
	.read = cut_over_read,
	.apply = cut_over_apply,
	.shared = true,
};

static int roll_back(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	outcome->response = call_message(call, &biomatch__v1__roll_back_model_response__descriptor);
	return outcome->response ? models_change(call, txn, GALLERY_ROLL_BACK, NULL) : BM_ENOMEM;
}

const struct rpc roll_back_model_rpc = {
	RPC_OF(AdminService, RollBackModel), .operation = POLICY_ADMIN, .audit = true,
	.prepare = models_prepare,           .apply = roll_back,        .shared = true,
};
