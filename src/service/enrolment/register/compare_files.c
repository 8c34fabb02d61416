/* CompareFiles: which examined files of an import have one picture, or one face. */
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "examined.h"

#define COMPARE_FILES_MAX 512
/*
 * The pixels of this many pairs take about a second. Only a heap of near copies has more, and
 * templates then decide about the rest.
 */
#define COMPARE_FILES_BY_PIXELS 2048

_Static_assert((int)COPIES_SAME_FACE == (int)BIOMATCH__V1__LIKENESS__LIKENESS_SAME_FACE &&
		       (int)COPIES_SAME_PICTURE ==
			       (int)BIOMATCH__V1__LIKENESS__LIKENESS_SAME_PICTURE,
	       "a likeness has one number");

static int compare_files_prepare(struct service_call *call)
{
	const Biomatch__V1__CompareFilesRequest *request = CALL_REQUEST(call, CompareFiles);
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error &&
	    (request->n_files > COMPARE_FILES_MAX || request->n_other_files > COMPARE_FILES_MAX))
		error = call_failf(call, BM_EINVAL,
				   request->n_files > COMPARE_FILES_MAX ? "files" : "other_files",
				   "at most %d files at once", COMPARE_FILES_MAX);
	if (!error)
		error = call_allow(call, request->purpose, request->gallery)
				?: examined_allow(call, NULL);
	call->item.priority = BATCH_BULK;
	return error;
}

static int compare_files_open(struct service_call *call, const char *field,
			      const ProtobufCBinaryData *files, size_t n, struct copies_face **out)
{
	int error = 0;

	*out = call_alloc(call, (n + 1) * sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < n; i++)
		error = examined_open_face(call, files[i], &(*out)[i]);
	if (error != BM_ETEMPLATE)
		return error;
	return call_fail(call, error, field,
			 "this service has not examined the file, or its model has changed since; "
			 "examine it again");
}

static int compare_files_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__CompareFilesRequest *request = CALL_REQUEST(call, CompareFiles);
	const size_t n = request->n_files, n_others = request->n_other_files ?: n;
	Biomatch__V1__CompareFilesResponse *out =
		call_message(call, &biomatch__v1__compare_files_response__descriptor);
	uint8_t *likenesses = call_alloc(call, n * n_others + 1);
	struct copies_face *files, *others;
	size_t by_pixels = 0;
	int error;

	if (!out || !likenesses)
		return BM_ENOMEM;
	error = compare_files_open(call, "files", request->files, n, &files);
	others = files;
	if (!error && request->n_other_files)
		error = compare_files_open(call, "other_files", request->other_files, n_others,
					   &others);
	for (size_t i = 0; !error && i < n; i++) {
		for (size_t j = others == files ? i + 1 : 0; files[i].embedding && j < n_others;
		     j++) {
			struct copies_face other = others[j];

			if (!other.embedding)
				continue;
			if (copies_need_pixels(call->pack, files[i].embedding, other.embedding) &&
			    ++by_pixels > COMPARE_FILES_BY_PIXELS)
				other.thumbnail = NULL;
			likenesses[i * n_others + j] =
				(uint8_t)copies_judge(call->pack, &files[i], &other);
			outcome->compared++;
		}
	}
	out->likenesses = (ProtobufCBinaryData){n * n_others, likenesses};
	outcome->response = &out->base;
	return error;
}

const struct rpc compare_files_rpc = {
	RPC_OF(EnrolmentService, CompareFiles), .operation = POLICY_ENROL,  .audit = true,
	.prepare = compare_files_prepare,       .read = compare_files_read,
};
