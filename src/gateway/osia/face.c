#include "face.h"

#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/utc.h"
#include "gateway/endpoint.h"

#define MAX_FRAMES 5

static const char *face_text(const json_t *item, const char *name)
{
	return json_string_value(json_object_get(item, name));
}

/* Whitespace between the characters is allowed, and nothing else. */
static int face_decode(struct ask *ask, const char *text, ProtobufCBinaryData *out)
{
	const struct bytes encoded = bytes_of_text(text);

	*out = (ProtobufCBinaryData){0, ask_alloc(ask, BASE64_BYTES_SIZE(encoded.len))};
	if (!out->data)
		return ask_no_memory(ask);
	if (base64_decode(encoded, BASE64_SPACES, out->data, &out->len) || !out->len)
		return ask_invalid(ask, "an image or template is not Base64");
	return 0;
}

static int face_read_template(struct ask *ask, const json_t *item, const char *text,
			      Biomatch__V1__Frame *frame)
{
	Biomatch__V1__Template *made = ask_alloc(ask, sizeof(*made));
	const char *model = face_text(item, "algorithm");

	if (!made)
		return ask_no_memory(ask);
	if (!model)
		return ask_invalid(ask, "a template needs the algorithm that readTemplate returned "
					"with it");
	biomatch__v1__template__init(made);
	made->model = (char *)model;
	frame->kind_case = BIOMATCH__V1__FRAME__KIND_TEMPLATE;
	frame->template_ = made;
	return face_decode(ask, text, &made->data);
}

/* A face of the list as a frame. */
static int face_read_item(struct ask *ask, const json_t *item, Biomatch__V1__Frame *frame)
{
	const char *picture = face_text(item, "image"), *made = face_text(item, "template");
	int status = ask_check_protection(ask, item);
	Biomatch__V1__Image *image;

	biomatch__v1__frame__init(frame);
	if (status)
		return status;
	if (!picture && made)
		return face_read_template(ask, item, made, frame);
	if (!picture)
		return ask_invalid(ask, "a face needs its image or template; references to other "
					"servers are not followed");
	image = ask_alloc(ask, sizeof(*image));
	if (!image)
		return ask_no_memory(ask);
	biomatch__v1__image__init(image);
	frame->kind_case = BIOMATCH__V1__FRAME__KIND_IMAGE;
	frame->image = image;
	/* The service skips an empty frame beside others, and refuses it alone. */
	return *picture ? face_decode(ask, picture, &image->data) : 0;
}

static int face_read_time(struct ask *ask, const char *text, Google__Protobuf__Timestamp **out)
{
	Google__Protobuf__Timestamp *time = ask_alloc(ask, sizeof(*time));

	if (!time)
		return ask_no_memory(ask);
	google__protobuf__timestamp__init(time);
	if (utc_parse_time(text, &time->seconds))
		return ask_invalid(ask,
				   "captureDate is not a time as in 2019-05-21T12:00:00+01:00");
	*out = time;
	return 0;
}

/* One frame is a probe by itself. */
static int face_join(struct ask *ask, Biomatch__V1__Frame **frames, size_t n,
		     Biomatch__V1__Probe *probe)
{
	Biomatch__V1__Frames *all;

	biomatch__v1__probe__init(probe);
	if (n == 1 && frames[0]->kind_case == BIOMATCH__V1__FRAME__KIND_IMAGE) {
		probe->kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
		probe->image = frames[0]->image;
		return 0;
	}
	if (n == 1) {
		probe->kind_case = BIOMATCH__V1__PROBE__KIND_TEMPLATE;
		probe->template_ = frames[0]->template_;
		return 0;
	}
	all = ask_alloc(ask, sizeof(*all));
	if (!all)
		return ask_no_memory(ask);
	biomatch__v1__frames__init(all);
	all->frames = frames;
	all->n_frames = n;
	probe->kind_case = BIOMATCH__V1__PROBE__KIND_FRAMES;
	probe->frames = all;
	return 0;
}

/* Whether an item is a face; others are passed by where the options say so. */
static int face_judge(struct ask *ask, const json_t *item, bool *is_face)
{
	const char *type = face_text(item, "biometricType");

	if (!type)
		return ask_invalid(ask, "biometric data needs a biometricType");
	*is_face = !strcmp(type, "FACE");
	if (*is_face || ask->options->ignore_other)
		return 0;
	return ask_invalid(ask, "only biometric data of type FACE is accepted here");
}

static bool face_says(const json_t *item, const char *name, const char *value)
{
	const char *text = face_text(item, name);

	return text && !strcmp(text, value);
}

static bool face_is_profile(const json_t *item)
{
	return face_says(item, "biometricSubType", "LEFT_PROFILE") ||
	       face_says(item, "biometricSubType", "RIGHT_PROFILE");
}

/* Beside a portrait, profiles are not frames of the same capture, and are left out. */
static bool face_has_portrait(const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);

		if (face_says(item, "biometricType", "FACE") && !face_is_profile(item))
			return true;
	}
	return false;
}

int face_read(struct ask *ask, const json_t *list, Biomatch__V1__Probe **probe,
	      Google__Protobuf__Timestamp **captured)
{
	Biomatch__V1__Frame **frames = ask_alloc(ask, MAX_FRAMES * sizeof(*frames));
	Biomatch__V1__Probe *made = ask_alloc(ask, sizeof(*made));
	const bool has_portrait = face_has_portrait(list);
	size_t n = 0;
	int status = 0;

	*probe = NULL;
	*captured = NULL;
	if (!frames || !made)
		return ask_no_memory(ask);
	if (!json_is_array(list))
		return ask_invalid(ask, "the biometric data is not a list");
	for (size_t i = 0; !status && i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);
		const char *time = face_text(item, "captureDate");
		bool is_face = false;

		status = face_judge(ask, item, &is_face);
		if (status || !is_face || (has_portrait && face_is_profile(item)))
			continue;
		if (n == MAX_FRAMES)
			return ask_invalid(ask, "at most five faces of one capture are accepted");
		frames[n] = ask_alloc(ask, sizeof(**frames));
		status = frames[n] ? face_read_item(ask, item, frames[n]) : ask_no_memory(ask);
		if (!status && time && !*captured)
			status = face_read_time(ask, time, captured);
		n++;
	}
	if (!status && n) {
		status = face_join(ask, frames, n, made);
		*probe = made;
	}
	return status;
}

int face_read_probe(struct ask *ask, const char *field, Biomatch__V1__Probe **probe)
{
	Google__Protobuf__Timestamp *captured;
	int status = face_read(ask, json_object_get(ask->body, field), probe, &captured);

	if (!status && !*probe)
		return ask_invalid(ask, "the biometric data has no face");
	return status;
}

json_t *face_encode(const ProtobufCBinaryData *data)
{
	char *text = malloc(BASE64_TEXT_SIZE(data->len));
	json_t *out;
	size_t len;

	if (!text)
		return NULL;
	len = base64_encode((struct bytes){data->data, data->len}, BASE64_PADDED, text);
	out = json_stringn_nocheck(text, len);
	bytes_discard(text, len);
	return out;
}

json_t *face_time(const Google__Protobuf__Timestamp *time)
{
	char text[UTC_SIZE];

	return time && *utc_format_time(time->seconds, text) ? json_string(text) : NULL;
}
