#include "rotation.h"

#include <math.h>
#include <stdlib.h>

#include "match/score/score.h"
#include "orthonormal.h"
#include "store/gallery/records/handle.h"

enum rotation_kind {
	ROTATION_FORTH,
	ROTATION_BACK, /* turns back what the first one has turned */
	ROTATION_AXES, /* those of the gallery's pack, turned by the first one */
};

/* A gallery's matrix, row by row. */
struct rotation {
	struct rotation *next;
	uint32_t gallery;
	unsigned generation; /* of the key that it is made from */
	enum rotation_kind kind;
	size_t rows, dim;
	float matrix[];
};

/* Box and Muller's transform of key stream into standard normal numbers. */
static void fill_normal(double *out, size_t n, const uint32_t *stream)
{
	for (size_t i = 0; i < n; i += 2) {
		double u = (stream[i] + 1.0) / 4294967297.0;
		double v = stream[i + 1] / 4294967296.0;
		double r = sqrt(-2.0 * log(u));

		out[i] = r * cos(2.0 * M_PI * v);
		out[i + 1] = r * sin(2.0 * M_PI * v);
	}
}

static int rotation_make(const struct gallery_store *store, uint32_t gallery, unsigned generation,
			 size_t dim, struct rotation **out)
{
	size_t n = dim * dim;
	struct rotation *rotation = malloc(sizeof(*rotation) + n * sizeof(float));
	uint32_t *stream = malloc(n * sizeof(*stream));
	double *m = malloc(n * sizeof(*m));
	int error = BM_ENOMEM;

	if (!rotation || !stream || !m)
		goto out;
	error = keys_stream(store->keys, generation, gallery, (uint8_t *)stream,
			    n * sizeof(*stream));
	if (error)
		goto out;
	fill_normal(m, n, stream);
	orthonormalise(m, dim);
	for (size_t i = 0; i < n; i++)
		rotation->matrix[i] = (float)m[i];
	rotation->gallery = gallery;
	rotation->generation = generation;
	rotation->kind = ROTATION_FORTH;
	rotation->rows = rotation->dim = dim;
	*out = rotation;
	rotation = NULL;
out:
	if (m)
		bytes_wipe(m, n * sizeof(*m));
	if (stream)
		bytes_wipe(stream, n * sizeof(*stream));
	free(m);
	free(stream);
	free(rotation);
	return error;
}

/* Under the lock; NULL where it was not made yet. */
static struct rotation *rotation_made(const struct gallery_store *store, uint32_t gallery,
				      unsigned generation, enum rotation_kind kind)
{
	struct rotation *rotation = store->rotations[gallery % CHANGED_BUCKETS];

	while (rotation && (rotation->gallery != gallery || rotation->generation != generation ||
			    rotation->kind != kind))
		rotation = rotation->next;
	return rotation;
}

static void rotation_free(struct rotation *rotation)
{
	bytes_wipe(rotation->matrix, rotation->rows * rotation->dim * sizeof(float));
	free(rotation);
}

/*
 * Rotations are never changed or taken out while the store is open. Every comparison takes the
 * lock, so none is made under it: of two threads that need the same one, the second's is dropped.
 */
static const struct rotation *rotation_keep(struct gallery_store *store, struct rotation *made)
{
	struct rotation **first = &store->rotations[made->gallery % CHANGED_BUCKETS], *other;

	pthread_mutex_lock(&store->lock);
	other = rotation_made(store, made->gallery, made->generation, made->kind);
	if (!other) {
		made->next = *first;
		*first = made;
	}
	pthread_mutex_unlock(&store->lock);
	if (other)
		rotation_free(made);
	return other ? other : made;
}

static const struct rotation *rotation_look_up(struct gallery_store *store, uint32_t gallery,
					       unsigned generation, enum rotation_kind kind)
{
	const struct rotation *rotation;

	pthread_mutex_lock(&store->lock);
	rotation = rotation_made(store, gallery, generation, kind);
	pthread_mutex_unlock(&store->lock);
	return rotation;
}

static int rotation_find(struct gallery_store *store, uint32_t gallery, unsigned generation,
			 size_t dim, const struct rotation **out)
{
	struct rotation *made;
	int error;

	*out = rotation_look_up(store, gallery, generation, ROTATION_FORTH);
	if (*out)
		return 0;
	error = rotation_make(store, gallery, generation, dim, &made);
	if (!error)
		*out = rotation_keep(store, made);
	return error;
}

/* The inverse of a rotation is its transpose. */
static int rotation_find_inverse(struct gallery_store *store, uint32_t gallery, unsigned generation,
				 size_t dim, const struct rotation **out)
{
	const struct rotation *rotation;
	struct rotation *made;
	int error;

	*out = rotation_look_up(store, gallery, generation, ROTATION_BACK);
	if (*out)
		return 0;
	error = rotation_find(store, gallery, generation, dim, &rotation);
	if (error)
		return error;
	made = malloc(sizeof(*made) + dim * dim * sizeof(float));
	if (!made)
		return BM_ENOMEM;
	*made = *rotation;
	made->kind = ROTATION_BACK;
	for (size_t i = 0; i < dim; i++) {
		for (size_t j = 0; j < dim; j++)
			made->matrix[j * dim + i] = rotation->matrix[i * dim + j];
	}
	*out = rotation_keep(store, made);
	return 0;
}

/*
 * A product of matrices. For many vectors it is several times as fast as one by one, and the same
 * to the bit: the kernel adds in the same order whatever their number.
 */
static void rotation_multiply(const struct rotation *rotation, const float *in, size_t n,
			      float *out)
{
	score_kernel()->scan(rotation->matrix, rotation->dim, in, n, rotation->dim, out);
}

int rotation_prepare(struct gallery_store *store, uint32_t gallery, unsigned generation, size_t dim)
{
	const struct rotation *rotation;

	return rotation_find(store, gallery, generation, dim, &rotation);
}

int rotation_undo_many(struct gallery_store *store, uint32_t gallery, unsigned generation,
		       const float *in, size_t n, size_t dim, float *out)
{
	const struct rotation *inverse;
	int error = rotation_find_inverse(store, gallery, generation, dim, &inverse);

	if (!error)
		rotation_multiply(inverse, in, n, out);
	return error;
}

int rotation_undo(struct gallery_store *store, uint32_t gallery, unsigned generation,
		  const float *in, size_t dim, float *out)
{
	return rotation_undo_many(store, gallery, generation, in, 1, dim, out);
}

int rotation_turn(struct gallery_store *store, uint32_t gallery, unsigned from, unsigned to,
		  const float *in, size_t n, size_t dim, float *out)
{
	const struct rotation *inverse, *rotation;
	size_t len = n * dim * sizeof(float);
	float *plain;
	int error = rotation_find_inverse(store, gallery, from, dim, &inverse);

	if (!error)
		error = rotation_find(store, gallery, to, dim, &rotation);
	if (error)
		return error;
	plain = malloc(len);
	if (!plain)
		return BM_ENOMEM;
	rotation_multiply(inverse, in, n, plain);
	rotation_multiply(rotation, plain, n, out);
	bytes_discard(plain, len);
	return 0;
}

/* The axes of a gallery's pack, turned like its rows; NULL where it has none. */
static int rotation_axes(struct gallery_store *store, uint32_t gallery, unsigned generation,
			 const struct pack *pack, const float **out)
{
	const struct rotation *axes = NULL, *rotation;
	struct rotation *made;
	int error;

	*out = NULL;
	if (pack->n_axes)
		axes = rotation_look_up(store, gallery, generation, ROTATION_AXES);
	if (!pack->n_axes || axes) {
		*out = axes ? axes->matrix : NULL;
		return 0;
	}
	error = rotation_find(store, gallery, generation, pack->dim, &rotation);
	if (error)
		return error;
	made = malloc(sizeof(*made) + pack->n_axes * pack->dim * sizeof(float));
	if (!made)
		return BM_ENOMEM;
	*made = *rotation;
	made->kind = ROTATION_AXES;
	made->rows = pack->n_axes;
	rotation_multiply(rotation, pack->axes, made->rows, made->matrix);
	axes = rotation_keep(store, made);
	*out = axes->matrix;
	return 0;
}

int turned_init(struct gallery_store *store, uint32_t gallery, unsigned generation,
		const struct pack *pack, const float *probe, struct turned *out)
{
	int error;

	*out = (struct turned){.pack = pack, .probe = probe};
	error = rotation_axes(store, gallery, generation, pack, &out->axes);
	if (!error)
		pack_place(pack, out->axes, probe, &out->place);
	return error;
}

float turned_score(const struct turned *turned, const float *row, float cosine, float margin)
{
	struct pack_shares place;

	if (!pack_is_crowded(turned->pack, &turned->place))
		return cosine;
	pack_place(turned->pack, turned->axes, row, &place);
	return pack_correct(turned->pack, cosine, &turned->place, &place, margin);
}

int rotation_apply_many(struct gallery_store *store, uint32_t gallery, unsigned generation,
			const float *in, size_t n, size_t dim, float *out)
{
	const struct rotation *rotation;
	int error;

	for (const float *one = in; one < in + n * dim; one += dim) {
		if (!(fabsf(score_dot(one, one, dim) - 1) < 1e-5f))
			return BM_EINVAL;
	}
	error = rotation_find(store, gallery, generation, dim, &rotation);
	if (!error)
		rotation_multiply(rotation, in, n, out);
	return error;
}

int rotation_apply(struct gallery_store *store, uint32_t gallery, unsigned generation,
		   const float *in, size_t dim, float *out)
{
	return rotation_apply_many(store, gallery, generation, in, 1, dim, out);
}

void rotations_free(struct gallery_store *store)
{
	for (size_t i = 0; i < CHANGED_BUCKETS; i++) {
		while (store->rotations[i]) {
			struct rotation *rotation = store->rotations[i];

			store->rotations[i] = rotation->next;
			rotation_free(rotation);
		}
	}
}
