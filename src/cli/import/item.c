#include "item.h"

#include <limits.h>
#include <stdarg.h>
#include <time.h>
#include <unictype.h>
#include <unistr.h>

#include "taken.h"

const char *outcome_name(enum outcome outcome)
{
	static const char *const names[OUTCOMES] = {"NOT_DONE", "READY",     "CREATED", "EXISTS",
						    "OUTDATED", "DUPLICATE", "REFER",   "REFUSED",
						    "ERROR",    "LEFT_OUT",  "ERASED",  "SKIPPED"};

	return names[outcome];
}

const char *dated_name(enum dated dated)
{
	static const char *const names[DATED_SOURCES] = {"", "list", "option", "exif", "today"};

	return names[dated];
}

void item_init(struct item *item, const struct options *o, const char *file)
{
	*item = (struct item){
		.file = file,
		.subject = "",
		.type = o->types.n ? o->types.items[0] : "",
		.site = o->sites.n ? o->sites.items[0] : "",
		.written_subject = "",
		.written_date = "",
		.written_expiry = "",
		.captured_s = o->captured_s,
		.expires_s = o->expires_s,
		.dated = o->captured_s ? DATED_OPTION : DATED_NOT_YET,
	};
}

__attribute__((format(printf, 3, 0))) static void
item_explain(struct item *item, const char *reason, const char *format, va_list args)
{
	char text[2 * sizeof(item->message)];

	snprintf(item->reason, sizeof(item->reason), "%s", reason);
	vsnprintf(text, sizeof(text), format, args);
	text_clean(text, item->message, sizeof(item->message));
}

void item_end(struct item *item, enum outcome outcome, const char *reason, const char *format, ...)
{
	va_list args;

	if (item->outcome != OUTCOME_NOT_DONE)
		return;
	item->outcome = outcome;
	va_start(args, format);
	item_explain(item, reason, format, args);
	va_end(args);
}

void item_warn(struct item *item, const char *reason, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	item_explain(item, reason, format, args);
	va_end(args);
}

void item_end_extends_erased(struct item *item, const char *erased)
{
	item_end(item, OUTCOME_ERASED, ITEM_ERASED,
		 "%s is left out, because it may be a copy of %s, who was erased; if it is another "
		 "person, enrol this file by itself",
		 item->subject, erased);
}

void item_end_unreadable(struct item *item, int fault)
{
	item_end(item, OUTCOME_ERROR, "FILE_UNREADABLE", "%s", folder_fault_text(fault));
}

void item_end_expired(struct item *item)
{
	item_end(item, OUTCOME_REFUSED, ITEM_EXPIRED, "the picture would already be expired: %s",
		 item->expires_s && item->expires_s <= time(NULL)
			 ? "its expiry has passed"
			 : "its capture is older than the policy's retention");
}

void item_end_undated(struct item *item)
{
	item_end(item, OUTCOME_OUTDATED, ITEM_UNDATED,
		 "not stored, because it has no date, and %s has a picture of this type; give its "
		 "time of capture with --captured or in a list",
		 item->subject);
}

void item_end_status(struct item *item, const struct biomatch_status *status)
{
	const bool lasting = status->code == GRPC_INVALID_ARGUMENT ||
			     status->code == GRPC_FAILED_PRECONDITION ||
			     status->code == GRPC_OUT_OF_RANGE;

	if (status->code == GRPC_INVALID_ARGUMENT && !strcmp(status->field, "encounter.expires_at"))
		item_end_expired(item);
	else
		item_end(item, lasting ? OUTCOME_REFUSED : OUTCOME_ERROR,
			 *status->reason ? status->reason : grpc_status_name((int)status->code),
			 "%s", status->message);
}

bool item_is_new(const struct item *item)
{
	return item->outcome == OUTCOME_NOT_DONE && !item->is_stored;
}

int64_t item_listed_s(const struct item *item)
{
	return item->dated == DATED_LIST ? item->captured_s : INT64_MIN;
}

void item_note_alike(struct item *item, enum alike alike, const char *subject)
{
	if (alike <= item->alike)
		return;
	item->alike = alike;
	snprintf(item->alike_subject, sizeof(item->alike_subject), "%s",
		 *subject ? subject : "another subject");
}

bool item_is_extension(const char *text)
{
	ucs4_t first;
	const int len = u8_strmbtouc(&first, (const uint8_t *)text);

	return len > 0 && !uc_is_alnum(first) && text[len];
}

bool item_id_extends(const char *longer, const char *shorter)
{
	const size_t len = strlen(shorter);

	return !strncmp(longer, shorter, len) && item_is_extension(longer + len);
}

int item_former_encounter(const struct item *item, const struct options *options,
			  struct probe *probe, char out[REQUEST_ID_LEN + 1])
{
	struct enrolment e;

	enrolment_init(&e, options, item->subject, probe);
	return request_id_of(&e.message.base, basename(item->file), out);
}

/* The name follows from gallery, subject and file alone, so that no later run stores it again. */
static int item_name_encounter(struct item *item, char *gallery, struct probe *probe)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;

	request.gallery = gallery;
	request.subject_id = (char *)item->subject;
	request.reference = &probe->message;
	return request_id_of(&request.base, basename(item->file), item->encounter);
}

/* A camera whose clock is wrong may say some day in the future. */
static void item_date(struct item *item, const struct probe *probe)
{
	const bool known = taken_at((struct bytes){probe->data, probe->len}, &item->captured_s) &&
			   item->captured_s <= time(NULL) + ITEM_ZONE_S;

	item->dated = known ? DATED_EXIF : DATED_TODAY;
}

bool item_load(struct item *item, const struct folder *folder, struct probe *probe)
{
	struct failure why;
	int error = folder_read_probe(folder, item->file, probe, &why);

	if (error) {
		item_end(item,
			 error == BM_EIO || error == BM_ENOMEM ? OUTCOME_ERROR : OUTCOME_REFUSED,
			 why.reason, "%s", why.message);
		return false;
	}
	if (item->dated == DATED_NOT_YET)
		item_date(item, probe);
	error = item_name_encounter(item, folder->cli->options.args[0], probe);
	if (error) {
		item_end(item, OUTCOME_ERROR, bm_error_reason(error), "%s", bm_error_text(error));
		probe_free(probe);
	}
	return !error;
}

void item_request(struct item *item, const struct options *options, struct probe *probe,
		  struct enrolment *out)
{
	enrolment_init(out, options, item->subject, probe);
	out->message.request_id = item->request_id;
	out->encounter.encounter_id = item->encounter;
	out->encounter.encounter_type = (char *)item->type;
	out->encounter.site = (char *)item->site;
	out->expires.seconds = item->expires_s;
	out->encounter.expires_at = item->expires_s ? &out->expires : NULL;
	if (item->dated != DATED_LIST && item->dated != DATED_EXIF)
		return;
	/* A time from a zone further east may not have come here. A retry sends the same time. */
	if (item->captured_s > time(NULL))
		item->captured_s = time(NULL);
	out->captured.seconds = item->captured_s;
	out->encounter.captured_at = &out->captured;
}
