/* Keeps a measurement of a gallery, by which it is searched from then on. */
#include "calibration.h"
#include "measurement.h"
#include "service/matching/decide/match.h"

struct keep {
	Biomatch__Node__V1__Measurement *measurement;
	uint32_t gallery;
};

static int keep_prepare(struct service_call *call)
{
	const Biomatch__V1__KeepCalibrationRequest *request = CALL_REQUEST(call, KeepCalibration);
	struct keep *keep = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_allow(call, request->purpose, request->gallery);
	if (!error)
		error = measurement_unseal(call, request->measurement, request->gallery,
					   &keep->measurement);
	if (!error && !keep->measurement->complete)
		error = call_fail(call, BM_EINVAL, "measurement", "it is not complete yet");
	if (error)
		return error;
	call->request.input = (struct bytes){request->measurement.data, request->measurement.len};
	return call_check_request_id(call, request->request_id);
}

static int keep_read(struct service_call *call, struct outcome *outcome)
{
	struct keep *keep = call->state;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery = {0};
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	(void)outcome;
	if (error)
		return error;
	error = find_gallery(call, snapshot, call->request.galleries[0], "gallery", &gallery);
	if (!error && !measurement_find_set(keep->measurement, snapshot, &gallery))
		error = measurement_check(call, keep->measurement, &gallery);
	keep->gallery = gallery.id;
	gallery_snapshot_close(snapshot);
	return error;
}

static int keep_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const struct keep *keep = call->state;
	Biomatch__V1__KeepCalibrationResponse *out =
		call_message(call, &biomatch__v1__keep_calibration_response__descriptor);
	int error =
		out ? calibration_to_wire(call, keep->measurement, &out->calibration) : BM_ENOMEM;

	if (error)
		return error;
	outcome->calibration_id = out->calibration->calibration_id;
	outcome->response = &out->base;
	return measurement_write(call->service, txn, keep->gallery, keep->measurement);
}

const struct rpc keep_calibration_rpc = {
	RPC_OF(AdminService, KeepCalibration),
	.operation = POLICY_CALIBRATE,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct keep),
	.prepare = keep_prepare,
	.read = keep_read,
	.apply = keep_apply,
};
