/* Reads and validates a pack's manifest. Each section has a table of its fields. */
#include <endian.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/parse.h"
#include "loading.h"

#define NAME_MAX_LEN    64
#define VERSION_MAX_LEN 32
#define TEXT_MAX_LEN    1024
#define MAX_SIDE        2048
/* A rate that fewer comparisons than this reached is chance, not a measurement. */
#define MIN_FALSE_MATCHES 30.0
/* Rounding of a rate and a count written by people. */
#define SLACK 0.999
/* The lenient threshold of liveness in a pack that states none. */
#define USUAL_LENIENT 0.01f

#define FAIL(open, at, ...) yaml_fail((open)->reading, at, (open)->message, __VA_ARGS__)

/* One key of a map: how it is read, and where in the map's struct to. */
struct field {
	const char *key;
	int (*read)(struct pack_open *open, const struct yaml_value *v, void *to);
	size_t offset;
	bool optional;
};

#define FIELDS(table) (table), sizeof(table) / sizeof((table)[0])

static int read_fields(struct pack_open *open, const struct yaml_value *map,
		       const struct field *fields, size_t n, void *to)
{
	if (map->kind != YAML_MAP)
		return FAIL(open, map, "%s needs options, as in \"file: x.onnx\"",
			    map->key ? map->key : "the list");
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		size_t i = 0;
		int error;

		while (i < n && strcmp(fields[i].key, v->key))
			i++;
		if (i == n)
			return FAIL(open, v, "there is no option \"%s\" here", v->key);
		error = fields[i].read(open, v, (char *)to + fields[i].offset);
		if (error)
			return error;
	}
	for (size_t i = 0; i < n; i++) {
		if (!fields[i].optional && !yaml_find(map, fields[i].key))
			return FAIL(open, map, "%s is missing", fields[i].key);
	}
	return 0;
}

static int manifest_read_text(struct pack_open *open, const struct yaml_value *v, size_t max,
			      void *to)
{
	if (v->kind != YAML_SCALAR || !*v->text || strlen(v->text) > max)
		return FAIL(open, v, "%s needs a text of at most %zu bytes", v->key, max);
	*(const char **)to = v->text;
	return 0;
}

static int read_prose(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return manifest_read_text(open, v, TEXT_MAX_LEN, to);
}

static int manifest_read_name(struct pack_open *open, const struct yaml_value *v, void *to)
{
	int error = manifest_read_text(open, v, NAME_MAX_LEN, to);

	if (!error && v->text[strspn(v->text, "abcdefghijklmnopqrstuvwxyz0123456789-")])
		error = FAIL(open, v, "%s may have a-z, 0-9 and '-', not \"%s\"", v->key, v->text);
	return error;
}

static int read_version(struct pack_open *open, const struct yaml_value *v, void *to)
{
	int error = manifest_read_text(open, v, VERSION_MAX_LEN, to);

	if (!error && v->text[strspn(v->text, "abcdefghijklmnopqrstuvwxyz0123456789-.")])
		error = FAIL(open, v, "%s may have a-z, 0-9, '-' and '.', not \"%s\"", v->key,
			     v->text);
	return error;
}

static int read_real(struct pack_open *open, const struct yaml_value *v, double min, double max,
		     double *out)
{
	if (v->kind != YAML_SCALAR || parse_double(v->text, min, max, out))
		return FAIL(open, v, "%s needs a number from %g to %g", v->key, min, max);
	return 0;
}

static int read_float(struct pack_open *open, const struct yaml_value *v, double min, double max,
		      void *to)
{
	double value = 0;
	int error = read_real(open, v, min, max, &value);

	*(float *)to = (float)value;
	return error;
}

static int read_mean(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, 0, 255, to);
}

static int read_scale(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, 1e-3, 1e3, to);
}

static int read_share(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, 0, 1, to);
}

static int read_margin(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, 0.5, 3, to);
}

static int read_crop(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, 1, 8, to);
}

static int read_score(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, -1, 1, to);
}

static int manifest_read_rate(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_real(open, v, 1e-12, 1, to);
}

static int read_whole(struct pack_open *open, const struct yaml_value *v, uint64_t min,
		      uint64_t max, uint64_t *out)
{
	if (v->kind != YAML_SCALAR || parse_uint(v->text, min, max, out))
		return FAIL(open, v, "%s needs a whole number from %llu to %llu", v->key,
			    (unsigned long long)min, (unsigned long long)max);
	return 0;
}

static int manifest_read_count(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_whole(open, v, 1, UINT64_C(1000000000000000), to);
}

static int read_side(struct pack_open *open, const struct yaml_value *v, void *to)
{
	uint64_t side = 0;
	int error = read_whole(open, v, 16, MAX_SIDE, &side);

	*(unsigned *)to = (unsigned)side;
	return error;
}

static int manifest_read_dimension(struct pack_open *open, const struct yaml_value *v, void *to)
{
	uint64_t dim = 0;
	int error = read_whole(open, v, 16, PACK_MAX_DIM, &dim);

	if (!error && dim % 16)
		error = FAIL(open, v, "%s needs a multiple of 16", v->key);
	*(unsigned *)to = (unsigned)dim;
	return error;
}

/* The number of a word among n, into an enum. */
static int read_word(struct pack_open *open, const struct yaml_value *v, const char *const *words,
		     unsigned n, unsigned *out)
{
	for (unsigned i = 0; v->kind == YAML_SCALAR && i < n; i++) {
		if (!strcmp(v->text, words[i])) {
			*out = i;
			return 0;
		}
	}
	return FAIL(open, v, "%s cannot be \"%s\" here", v->key, v->text ? v->text : "");
}

static int read_colour(struct pack_open *open, const struct yaml_value *v, void *to)
{
	static const char *const words[] = {"bgr", "rgb", "grey"};

	return read_word(open, v, words, 3, to);
}

static int read_detector_kind(struct pack_open *open, const struct yaml_value *v, void *to)
{
	static const char *const words[] = {"ultraface", "yunet"};

	return read_word(open, v, words, 2, to);
}

static int read_landmarks_kind(struct pack_open *open, const struct yaml_value *v, void *to)
{
	static const char *const words[] = {"none", "points-68"};

	return read_word(open, v, words, 2, to);
}

/* A file below the pack's directory, as a path that can be opened from anywhere. */
static int read_file(struct pack_open *open, const struct yaml_value *v, void *to)
{
	const char *name = "";
	int error = manifest_read_text(open, v, TEXT_MAX_LEN, &name);
	size_t len;
	char *path;

	if (error)
		return error;
	if (name[0] == '/' || strstr(name, ".."))
		return FAIL(open, v, "%s must be below the pack, not \"%s\"", v->key, name);
	len = strlen(open->dir) + strlen(name) + 2;
	path = arena_alloc(&open->arena, len);
	if (!path)
		return BM_ENOMEM;
	snprintf(path, len, "%s/%s", open->dir, name);
	*(const char **)to = path;
	return 0;
}

static int read_sha256(struct pack_open *open, const struct yaml_value *v, void *to)
{
	if (v->kind != YAML_SCALAR || strlen(v->text) != (size_t)2 * PACK_SHA256_LEN ||
	    bytes_from_hex(v->text, to, PACK_SHA256_LEN))
		return FAIL(open, v, "%s needs 64 hexadecimal digits", v->key);
	return 0;
}

#define MODEL(owner, member, type)                                                                 \
	(offsetof(struct owner, member) + offsetof(struct pack_model, type))
/* The options that every model has. */
#define MODEL_FIELDS(owner, member)                                                                \
	{"file", read_file, MODEL(owner, member, file), false},                                    \
		{"sha256", read_sha256, MODEL(owner, member, sha256), false},                      \
		{"width", read_side, MODEL(owner, member, width), false},                          \
		{"height", read_side, MODEL(owner, member, height), false},                        \
		{"colour", read_colour, MODEL(owner, member, colour), false},                      \
		{"mean", read_mean, MODEL(owner, member, mean), false},                            \
	{                                                                                          \
		"scale", read_scale, MODEL(owner, member, scale), false                            \
	}

static int read_detector(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		MODEL_FIELDS(pack, detector),
		{"kind", read_detector_kind, offsetof(struct pack, detector_kind), false},
		{"confidence", read_share, offsetof(struct pack, detector_confidence), false},
		{"overlap", read_share, offsetof(struct pack, detector_overlap), false},
	};
	int error = read_fields(open, map, FIELDS(fields), to);
	const struct pack *pack = &open->pack;

	if (!error && pack->detector_kind == PACK_YUNET &&
	    (pack->detector.width % 32 || pack->detector.height % 32))
		error = FAIL(open, map, "a yunet detector needs sides that are multiples of 32");
	return error;
}

static int read_landmarks(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		MODEL_FIELDS(pack, landmarks),
		{"kind", read_landmarks_kind, offsetof(struct pack, landmarks_kind), false},
		{"margin", read_margin, offsetof(struct pack, landmarks_margin), false},
	};
	int error = read_fields(open, map, FIELDS(fields), to);

	if (!error && open->pack.landmarks_kind == PACK_LANDMARKS_NONE)
		error = FAIL(open, map, "leave the section out where there is no landmark model");
	return error;
}

static bool manifest_read_coordinate(const struct yaml_value *v, float *out)
{
	double value;

	if (!v || v->kind != YAML_SCALAR || parse_double(v->text, 0, MAX_SIDE, &value))
		return false;
	*out = (float)value;
	return true;
}

static int manifest_read_alignment(struct pack_open *open, const struct yaml_value *list, void *to)
{
	const struct yaml_value *v = list->kind == YAML_LIST ? list->first : NULL;
	struct pack_points *points = to;
	size_t n = 0;

	for (; v && n < PACK_POINTS; v = v->next, n++) {
		if (v->kind != YAML_LIST || !manifest_read_coordinate(v->first, &points->x[n]) ||
		    !manifest_read_coordinate(v->first->next, &points->y[n]) ||
		    v->first->next->next)
			break;
	}
	if (v || n < PACK_POINTS)
		return FAIL(open, v ?: list, "points needs five pairs [x, y] inside the input");
	points->are_stated = true;
	return 0;
}

static int read_embedding(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		MODEL_FIELDS(pack, embedding),
		{"points", manifest_read_alignment, offsetof(struct pack, points), true},
	};
	int error = read_fields(open, map, FIELDS(fields), to);
	const struct pack_model *model = &open->pack.embedding;
	const char *fault;

	if (!error && model->width != model->height)
		error = FAIL(open, map, "faces are aligned to a square, such as 112 by 112 pixels");
	if (error || !open->pack.points.are_stated)
		return error;
	fault = pack_find_fault_of_points(&open->pack.points, model->width, model->height);
	return fault ? FAIL(open, yaml_find(map, "points"), "points: %s", fault) : 0;
}

static int read_live_output(struct pack_open *open, const struct yaml_value *v, void *to)
{
	uint64_t output = 0;
	int error = read_whole(open, v, 0, 255, &output);

	*(unsigned *)to = (unsigned)output;
	return error;
}

static int read_liveness_network(struct pack_open *open, const struct yaml_value *map,
				 struct pack *pack)
{
	static const struct field fields[] = {
		MODEL_FIELDS(pack_liveness, model),
		{"margin", read_crop, offsetof(struct pack_liveness, margin), false},
		{"live", read_live_output, offsetof(struct pack_liveness, live), true},
	};
	struct pack_liveness *network;
	int error;

	if (pack->n_liveness == PACK_MAX_LIVENESS)
		return FAIL(open, map, "there may be %d liveness networks", PACK_MAX_LIVENESS);
	network = &pack->liveness[pack->n_liveness++];
	error = read_fields(open, map, FIELDS(fields), network);
	if (!error && network->model.colour == PACK_GREY)
		error = FAIL(open, map, "a liveness model looks at colours");
	return error;
}

/* One network, or a list of them. */
static int read_liveness_networks(struct pack_open *open, const struct yaml_value *list, void *to)
{
	int error = 0;

	if (list->kind != YAML_LIST || !list->first)
		return read_liveness_network(open, list, to);
	for (const struct yaml_value *v = list->first; !error && v; v = v->next)
		error = read_liveness_network(open, v, to);
	return error;
}

static int manifest_read_cut(struct pack_open *open, const struct yaml_value *v, void *to)
{
	static const char *const words[] = {"box", "square"};

	return read_word(open, v, words, 2, to);
}

static int manifest_read_light(struct pack_open *open, const struct yaml_value *v, void *to)
{
	static const char *const words[] = {"unchanged", "balanced"};

	return read_word(open, v, words, 2, to);
}

static int manifest_read_lenient(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, 0.001, 0.999, to);
}

/* The section has the networks alone, or `networks` beside the options that they share. */
static int read_liveness(struct pack_open *open, const struct yaml_value *section, void *to)
{
	static const struct field fields[] = {
		{"networks", read_liveness_networks, 0, false},
		{"cut", manifest_read_cut, offsetof(struct pack, liveness_cut), false},
		{"light", manifest_read_light, offsetof(struct pack, liveness_light), false},
		{"lenient", manifest_read_lenient, offsetof(struct pack, liveness_lenient), false},
	};
	struct pack *pack = to;

	memset(pack->liveness, 0, sizeof(pack->liveness));
	pack->n_liveness = 0;
	pack->liveness_cut = PACK_CUT_BOX;
	pack->liveness_light = PACK_LIGHT_UNCHANGED;
	pack->liveness_lenient = USUAL_LENIENT;
	return section->kind == YAML_MAP && yaml_find(section, "networks")
		       ? read_fields(open, section, FIELDS(fields), pack)
		       : read_liveness_networks(open, section, pack);
}

/* Base64, which may be folded over several lines. *bytes is negative where it is none. */
static int manifest_decode(struct pack_open *open, const struct yaml_value *v, void **out,
			   int *bytes)
{
	const struct bytes text = bytes_of_text(v->kind == YAML_SCALAR ? v->text : "");
	size_t len;

	*out = arena_alloc(&open->arena, BASE64_BYTES_SIZE(text.len));
	if (!*out)
		return BM_ENOMEM;
	*bytes = base64_decode(text, BASE64_SPACES, *out, &len) || !len ? -1 : (int)len;
	return 0;
}

/* Little-endian floats, from min to max of them, an odd number; NULL and 0 where it is none. */
static int read_floats(struct pack_open *open, const struct yaml_value *v, size_t max,
		       const char *what, const float **out, size_t *n)
{
	float *floats;
	int bytes, error = manifest_decode(open, v, (void **)&floats, &bytes);

	if (error)
		return error;
	if (bytes <= 0 || bytes % 8 != 4 || (size_t)bytes > 4 * max)
		return FAIL(open, v, "%s needs a constant and two floats %s, in base64", v->key,
			    what);
	*out = floats;
	*n = (size_t)bytes / 4;
	for (size_t i = 0; i < *n; i++) {
		uint32_t bits;

		memcpy(&bits, floats + i, sizeof(bits));
		bits = le32toh(bits);
		memcpy(floats + i, &bits, sizeof(bits));
		if (!(fabsf(floats[i]) < 1e6f))
			return FAIL(open, v, "%s holds what is no number", v->key);
	}
	return 0;
}

static int read_weights(struct pack_open *open, const struct yaml_value *v, void *to)
{
	struct pack_recognisability *gate = to;
	size_t n = 1;
	int error = read_floats(open, v, PACK_MAX_FEATURES + 1, "a channel", &gate->weights, &n);

	gate->n_features = n - 1;
	return error;
}

/* Signed bytes; *n counts them until the dimension is known. */
static int read_vectors(struct pack_open *open, const struct yaml_value *v, size_t max,
			const float **out, size_t *n)
{
	int8_t *bytes;
	float *vectors;
	int len, error = manifest_decode(open, v, (void **)&bytes, &len);

	if (error)
		return error;
	if (len <= 0 || (size_t)len > max * PACK_MAX_DIM)
		return FAIL(open, v, "%s needs a signed byte for each dimension, in base64",
			    v->key);
	vectors = arena_alloc(&open->arena, (size_t)len * sizeof(*vectors));
	if (!vectors)
		return BM_ENOMEM;
	for (int i = 0; i < len; i++)
		vectors[i] = bytes[i];
	*out = vectors;
	*n = (size_t)len;
	return 0;
}

static int read_directions(struct pack_open *open, const struct yaml_value *v, void *to)
{
	struct pack_recognisability *gate = to;

	return read_vectors(open, v, PACK_MAX_DIRECTIONS, &gate->directions, &gate->n_directions);
}

/* To unit length; *n then counts vectors. */
static int scale_vectors(struct pack_open *open, const struct yaml_value *map, const char *what,
			 const float *vectors, size_t *n)
{
	float *at = (float *)(uintptr_t)vectors;
	size_t dim = open->pack.dim;

	if (*n % dim)
		return FAIL(open, map, "%s have %zu numbers, no multiple of dimension", what, *n);
	*n /= dim;
	for (size_t i = 0; i < *n; i++, at += dim) {
		float squares = 0;

		for (size_t d = 0; d < dim; d++)
			squares += at[d] * at[d];
		if (!(squares > 0))
			return FAIL(open, map, "number %zu of %s is zero", i + 1, what);
		for (size_t d = 0; d < dim; d++)
			at[d] /= sqrtf(squares);
	}
	return 0;
}

#define GATE(member) offsetof(struct pack_recognisability, member)

static int read_recognisability(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		{"layer", read_prose, GATE(layer), false},
		{"source", read_prose, GATE(source), true},
		{"probe", read_share, GATE(probe), true},
		{"reference", read_share, GATE(reference), true},
		{"certain", read_share, GATE(certain), true},
		{"margin", read_share, GATE(margin), true},
		{"weights", read_weights, 0, true},
		{"near", read_share, GATE(near), true},
		{"far", read_share, GATE(far), true},
		{"directions", read_directions, 0, true},
	};
	const struct pack_recognisability *gate = to;
	int error = read_fields(open, map, FIELDS(fields), to);

	/* A map alone is what a gate is made from. */
	if (error || (!gate->weights && !gate->directions))
		return error;
	if (!gate->weights || !gate->source || !(gate->probe > 0))
		error = FAIL(open, map,
			     "a gate needs weights, source, probe, reference, certain and margin");
	else if (!(gate->probe <= gate->reference && gate->probe < gate->certain))
		error = FAIL(open, map, "probe must be at most reference, and below certain");
	else if (gate->directions && !(gate->near < gate->far))
		error = FAIL(open, map, "directions need near, and far above it");
	return error;
}

/* A name that this version does not know is kept, and no worker asks for it. */
static int manifest_read_allowed(struct pack_open *open, const struct yaml_value *list, void *to)
{
	struct pack_precisions *precisions = to;

	for (const struct yaml_value *v = list->kind == YAML_LIST ? list->first : NULL; v;
	     v = v->next) {
		if (v->kind != YAML_SCALAR || precisions->n_allowed == PACK_MAX_PRECISIONS)
			return FAIL(open, v, "allowed may have %d names", PACK_MAX_PRECISIONS);
		precisions->allowed[precisions->n_allowed++] = v->text;
	}
	return precisions->n_allowed ? 0
				     : FAIL(open, list, "allowed needs a list, as in [f32, int16]");
}

static int manifest_read_drawn(struct pack_open *open, const struct yaml_value *v, void *to)
{
	struct pack_precisions *precisions = to;

	return read_vectors(open, v, 1, &precisions->drawn, &precisions->n_drawn);
}

static int manifest_read_precisions(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		{"source", read_prose, offsetof(struct pack_precisions, source), true},
		{"recogniser", read_sha256, offsetof(struct pack_precisions, recogniser), false},
		{"allowed", manifest_read_allowed, 0, false},
		{"template", manifest_read_drawn, 0, true},
	};

	return read_fields(open, map, FIELDS(fields), to);
}

/* Precisions that were measured for another recogniser or other preprocessing do not apply. */
static int manifest_check_precisions(struct pack_open *open, const struct yaml_value *root)
{
	const struct yaml_value *map = yaml_find(root, "precisions");
	struct pack *pack = &open->pack;
	struct pack_precisions *precisions = &pack->precisions;

	if (!map)
		return 0;
	if (memcmp(precisions->recogniser, pack->embedding_digest, PACK_SHA256_LEN) != 0)
		*precisions = (struct pack_precisions){.outdated = true};
	if (!precisions->drawn)
		return 0;
	if (precisions->n_drawn != pack->dim)
		return FAIL(open, map, "template has %zu numbers, and dimension is %u",
			    precisions->n_drawn, pack->dim);
	return scale_vectors(open, map, "template", precisions->drawn, &precisions->n_drawn);
}

static int manifest_read_centre_axis(struct pack_open *open, const struct yaml_value *v, void *to)
{
	struct pack_centre *centre = to;

	return read_vectors(open, v, 1, &centre->axis, &centre->dim);
}

static int manifest_read_centre(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		{"source", read_prose, offsetof(struct pack_centre, source), true},
		{"share", read_share, offsetof(struct pack_centre, share), false},
		{"axis", manifest_read_centre_axis, 0, false},
	};

	return read_fields(open, map, FIELDS(fields), to);
}

static int read_mirror_zoom(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, 0.8, 1.25, to);
}

static int read_mirror_up(struct pack_open *open, const struct yaml_value *v, void *to)
{
	return read_float(open, v, -8, 8, to);
}

static int read_mirror(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		{"zoom", read_mirror_zoom, offsetof(struct pack, mirror.zoom), true},
		{"up", read_mirror_up, offsetof(struct pack, mirror.up), true},
	};

	open->pack.mirror.zoom = 1;
	return read_fields(open, map, FIELDS(fields), to);
}

static int read_overprint_weights(struct pack_open *open, const struct yaml_value *v, void *to)
{
	struct pack_overprints *overprints = to;
	size_t n = 1;
	int error =
		read_floats(open, v, PACK_MAX_FEATURES + 1, "a channel", &overprints->weights, &n);

	overprints->n_features = n - 1;
	return error;
}

static int read_overprints(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		{"layer", read_prose, offsetof(struct pack, overprints.layer), false},
		{"source", read_prose, offsetof(struct pack, overprints.source), true},
		{"weights", read_overprint_weights, offsetof(struct pack, overprints), true},
	};

	return read_fields(open, map, FIELDS(fields), to);
}

static int read_crowd_weights(struct pack_open *open, const struct yaml_value *v, void *to)
{
	struct pack_crowd *crowd = to;
	size_t n = 1;
	int error = read_floats(open, v, 2 * PACK_MAX_AXES + 1, "an axis", &crowd->weights, &n);

	crowd->n_axes = n / 2;
	return error;
}

static int read_crowd_axes(struct pack_open *open, const struct yaml_value *v, void *to)
{
	const size_t at = (size_t)((struct pack_crowd *)to - open->pack.crowds);

	return read_vectors(open, v, PACK_MAX_AXES, &open->crowds[at].axes, &open->crowds[at].n);
}

#define CROWD(member) offsetof(struct pack_crowd, member)

static int read_crowds(struct pack_open *open, const struct yaml_value *list, void *to)
{
	static const struct field fields[] = {
		{"source", read_prose, CROWD(source), false},
		{"margin", read_share, CROWD(margin), false},
		{"weights", read_crowd_weights, 0, false},
		{"axes", read_crowd_axes, 0, false},
	};
	struct pack *pack = to;
	int error = 0;

	if (list->kind != YAML_LIST)
		return FAIL(open, list, "crowds needs a list");
	for (const struct yaml_value *v = list->first; !error && v; v = v->next) {
		if (pack->n_crowds == PACK_MAX_CROWDS)
			return FAIL(open, v, "there may be %d crowds", PACK_MAX_CROWDS);
		error = read_fields(open, v, FIELDS(fields), &pack->crowds[pack->n_crowds]);
		pack->n_crowds++;
	}
	return error;
}

/* One behind the other, so that a template meets them all at once. */
static int join_axes(struct pack_open *open, const struct yaml_value *map)
{
	struct pack *pack = &open->pack;
	size_t dim = pack->dim, total = 0;
	float *at;
	int error = 0;

	for (size_t i = 0; !error && i < pack->n_crowds; i++) {
		error = scale_vectors(open, map, "axes", open->crowds[i].axes, &open->crowds[i].n);
		total += open->crowds[i].n;
		if (!error && open->crowds[i].n != pack->crowds[i].n_axes)
			error = FAIL(open, map, "crowd %zu has %zu axes, and weights for %zu",
				     i + 1, open->crowds[i].n, pack->crowds[i].n_axes);
	}
	if (!error && total > PACK_MAX_AXES)
		error = FAIL(open, map, "crowds may have %d axes together", PACK_MAX_AXES);
	if (error)
		return error;
	at = arena_alloc(&open->arena, total * dim * sizeof(*at));
	if (!at)
		return BM_ENOMEM;
	pack->axes = at;
	pack->n_axes = total;
	for (size_t i = 0; i < pack->n_crowds; at += open->crowds[i++].n * dim)
		memcpy(at, open->crowds[i].axes, open->crowds[i].n * dim * sizeof(*at));
	return 0;
}

/* key names the rate of a point. */
static int manifest_read_curve(struct pack_open *open, const struct yaml_value *list,
			       const char *key, struct pack_operating_point *at, size_t *n)
{
	const struct field fields[] = {
		{key, manifest_read_rate, offsetof(struct pack_operating_point, fmr), false},
		{"score", read_score, offsetof(struct pack_operating_point, score), false},
	};

	if (list->kind != YAML_LIST)
		return FAIL(open, list, "points needs a list, as in [{%s: 0.1, score: 0.2}]", key);
	for (const struct yaml_value *v = list->first; v; v = v->next, at++) {
		int error;

		if (*n == PACK_MAX_CALIBRATION)
			return FAIL(open, v, "there may be %d points", PACK_MAX_CALIBRATION);
		error = read_fields(open, v, FIELDS(fields), at);
		if (error)
			return error;
		if ((*n)++ && (at->fmr >= at[-1].fmr || at->score <= at[-1].score))
			return FAIL(open, v, "%s must fall and score must rise from point to point",
				    key);
	}
	return *n >= 2 ? 0 : FAIL(open, list, "points needs at least two");
}

static int read_points(struct pack_open *open, const struct yaml_value *list, void *to)
{
	struct pack *pack = to;

	return manifest_read_curve(open, list, "fmr", pack->calibration, &pack->calibration_len);
}

static int manifest_read_shares(struct pack_open *open, const struct yaml_value *list, void *to)
{
	struct pack_remainders *remainders = to;

	return manifest_read_curve(open, list, "share", remainders->points, &remainders->n);
}

static int manifest_read_remainders(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		{"source", read_prose, offsetof(struct pack_remainders, source), false},
		{"comparisons", manifest_read_count, offsetof(struct pack_remainders, comparisons),
		 false},
		{"mean", read_score, offsetof(struct pack_remainders, mean), false},
		{"deviation", read_score, offsetof(struct pack_remainders, deviation), false},
		{"points", manifest_read_shares, 0, false},
	};
	const struct pack_remainders *remainders = to;
	int error = read_fields(open, map, FIELDS(fields), to);
	double smallest;

	if (error)
		return error;
	if (remainders->deviation <= 0)
		return FAIL(open, map, "deviation must be above 0");
	smallest = remainders->points[remainders->n - 1].fmr;
	if (smallest * (double)remainders->comparisons < MIN_FALSE_MATCHES * SLACK)
		return FAIL(open, map,
			    "%llu comparisons cannot support a share of %g: %g are needed",
			    (unsigned long long)remainders->comparisons, smallest,
			    MIN_FALSE_MATCHES / smallest);
	return 0;
}

static int read_calibration(struct pack_open *open, const struct yaml_value *map, void *to)
{
	static const struct field fields[] = {
		{"id", manifest_read_name, offsetof(struct pack, calibration_id), false},
		{"source", read_prose, offsetof(struct pack, calibration_source), false},
		{"mates", manifest_read_count, offsetof(struct pack, calibration_mates), false},
		{"non_mates", manifest_read_count, offsetof(struct pack, calibration_non_mates),
		 false},
		{"points", read_points, 0, false},
		{"band_stranger", read_score, offsetof(struct pack, band_stranger), false},
		{"band_mate", read_score, offsetof(struct pack, band_mate), false},
	};
	struct pack *pack = to;
	int error = read_fields(open, map, FIELDS(fields), to);
	double smallest;

	if (error)
		return error;
	smallest = pack->calibration[pack->calibration_len - 1].fmr;
	if (smallest * (double)pack->calibration_non_mates < MIN_FALSE_MATCHES * SLACK)
		return FAIL(open, map, "%llu non-mates cannot support an fmr of %g: %g are needed",
			    (unsigned long long)pack->calibration_non_mates, smallest,
			    MIN_FALSE_MATCHES / smallest);
	if (pack->band_stranger >= pack->band_mate)
		return FAIL(open, map, "band_stranger must be below band_mate");
	return 0;
}

static int name_model(struct pack_open *open)
{
	struct pack *pack = &open->pack;
	size_t len = strlen(pack->name) + strlen(pack->version) + 2;
	char *model = arena_alloc(&open->arena, len);

	if (!model)
		return BM_ENOMEM;
	snprintf(model, len, "%s/%s", pack->name, pack->version);
	pack->model = model;
	return 0;
}

int pack_load_manifest(struct pack_open *open)
{
	static const struct field fields[] = {
		{"name", manifest_read_name, offsetof(struct pack, name), false},
		{"version", read_version, offsetof(struct pack, version), false},
		{"licence", read_prose, offsetof(struct pack, licence), false},
		{"dimension", manifest_read_dimension, offsetof(struct pack, dim), false},
		{"detector", read_detector, 0, false},
		{"landmarks", read_landmarks, 0, true},
		{"embedding", read_embedding, 0, false},
		{"liveness", read_liveness, 0, true},
		{"recognisability", read_recognisability, offsetof(struct pack, recognisability),
		 true},
		{"precisions", manifest_read_precisions, offsetof(struct pack, precisions), true},
		{"centre", manifest_read_centre, offsetof(struct pack, centre), true},
		{"mirror", read_mirror, 0, true},
		{"overprints", read_overprints, 0, true},
		{"crowds", read_crowds, 0, true},
		{"remainders", manifest_read_remainders, offsetof(struct pack, remainders), true},
		{"calibration", read_calibration, 0, true},
	};
	const struct yaml_value *root = yaml_tree_root(open->tree);
	struct pack *pack = &open->pack;
	int error;

	open->reading = open->tree;
	error = read_fields(open, root, FIELDS(fields), pack);
	if (!error && !pack->landmarks.file && pack->detector_kind == PACK_ULTRAFACE)
		error = FAIL(open, root,
			     "an ultraface detector gives no points: landmarks is missing");
	if (!error)
		error = scale_vectors(open, root, "directions", pack->recognisability.directions,
				      &pack->recognisability.n_directions);
	if (!error && pack->centre.axis && pack->centre.dim != pack->dim)
		error = FAIL(open, yaml_find(root, "centre"),
			     "axis has %zu numbers, and dimension is %u", pack->centre.dim,
			     pack->dim);
	if (!error && pack->n_crowds)
		error = join_axes(open, root);
	if (!error)
		error = pack_digest_recogniser(pack) ?: manifest_check_precisions(open, root);
	pack->embedding.inner = pack->recognisability.layer;
	if (pack->overprints.layer && pack->mirror.zoom > 0) {
		pack->overprints.model = pack->embedding;
		pack->overprints.model.inner = pack->overprints.layer;
	} else {
		pack->embedding.early = pack->overprints.layer;
	}
	open->reading = open->liveness;
	if (!error && open->liveness)
		error = read_liveness(open, yaml_tree_root(open->liveness), pack);
	return error ? error : name_model(open);
}
