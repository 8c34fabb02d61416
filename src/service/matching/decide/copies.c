#include "copies.h"

#include <math.h>

#include "base/bytes.h"
#include "face/pack/pack.h"
#include "match/score/score.h"

/*
 * How far the cosine of a copy may be below 1, as a share of how far that of usual mates is. With
 * the shipped packs, these are the cosines 0.985 and 0.91, or a little more.
 */
#define COPIES_BY_TEMPLATE 0.05f /* honest photographs reach 0.982, also in different places */
#define COPIES_WITH_PIXELS 0.3f
/* The least correlation of the details of copies. Studio portraits of one sitting reach 0.944. */
#define COPIES_CORRELATION 0.965f

#define SIDE FACE_THUMBNAIL_SIDE
/* The part of a thumbnail that is compared: a cut may have taken what is around it. */
#define COPIES_LEFT   9
#define COPIES_TOP    8
#define COPIES_WIDTH  (SIDE - 2 * COPIES_LEFT)
#define COPIES_HEIGHT 42
#define COPIES_PIXELS (COPIES_WIDTH * COPIES_HEIGHT)
/* A pixel's detail is its difference from the mean of those that are at most this far away. */
#define COPIES_RADIUS 2
/* Steps that lay one face on the other. They are damped, since each parameter is fitted alone. */
#define COPIES_STEPS   8
#define COPIES_DAMPING 0.7f

/* A small similarity transform: two shifts, a growth and a turn. */
enum { MOVE_X, MOVE_Y, MOVE_GROW, MOVE_TURN, MOVES };

struct details {
	float at[SIDE][SIDE]; /* 0 near the edge */
};

static void copies_find_details(const uint8_t *thumbnail, bool mirrored, struct details *out)
{
	const int n = 2 * COPIES_RADIUS + 1;

	*out = (struct details){0};
	for (int y = COPIES_RADIUS; y < SIDE - COPIES_RADIUS; y++) {
		for (int x = COPIES_RADIUS; x < SIDE - COPIES_RADIUS; x++) {
			int sum = 0;

			for (int dy = -COPIES_RADIUS; dy <= COPIES_RADIUS; dy++) {
				for (int dx = -COPIES_RADIUS; dx <= COPIES_RADIUS; dx++)
					sum += thumbnail[(y + dy) * SIDE + x + dx];
			}
			out->at[y][mirrored ? SIDE - 1 - x : x] =
				(float)thumbnail[y * SIDE + x] - (float)sum / (float)(n * n);
		}
	}
}

/* Bilinear; 0 outside. */
static float copies_sample(const struct details *of, float x, float y)
{
	int left, top;

	if (!(x >= 0 && y >= 0 && x < SIDE - 1 && y < SIDE - 1))
		return 0;
	left = (int)x;
	top = (int)y;
	x -= (float)left;
	y -= (float)top;
	return (1 - y) * ((1 - x) * of->at[top][left] + x * of->at[top][left + 1]) +
	       y * ((1 - x) * of->at[top + 1][left] + x * of->at[top + 1][left + 1]);
}

/* Returns the correlation of a with b after a move, and improves the move (Lucas and Kanade 1981).
 */
static float copies_step(const struct details *a, const struct details *b, float move[MOVES])
{
	float aa = 0, bb = 0, ab = 0, along_a[MOVES] = {0}, along_b[MOVES] = {0},
	      squares[MOVES] = {0};

	for (int i = 0; i < COPIES_PIXELS; i++) {
		const int x = COPIES_LEFT + i % COPIES_WIDTH, y = COPIES_TOP + i / COPIES_WIDTH;
		const float u = (float)x - SIDE / 2.0f, v = (float)y - SIDE / 2.0f;
		const float gx = (a->at[y][x + 1] - a->at[y][x - 1]) / 2;
		const float gy = (a->at[y + 1][x] - a->at[y - 1][x]) / 2;
		const float slopes[MOVES] = {gx, gy, gx * u + gy * v, gy * u - gx * v};
		const float one = a->at[y][x];
		const float other = copies_sample(
			b, (float)x + move[MOVE_X] + move[MOVE_GROW] * u - move[MOVE_TURN] * v,
			(float)y + move[MOVE_Y] + move[MOVE_GROW] * v + move[MOVE_TURN] * u);

		aa += one * one;
		bb += other * other;
		ab += one * other;
		for (int m = 0; m < MOVES; m++) {
			along_a[m] += slopes[m] * one;
			along_b[m] += slopes[m] * other;
			squares[m] += slopes[m] * slopes[m];
		}
	}
	if (!(aa > 0 && bb > 0))
		return 0;
	for (int m = 0; m < MOVES; m++) {
		if (squares[m] > 0)
			move[m] += COPIES_DAMPING * (along_a[m] - sqrtf(aa / bb) * along_b[m]) /
				   squares[m];
	}
	return ab / sqrtf(aa * bb);
}

/*
 * Landmarks differ a little between copies, so the faces are first laid on each other as a whole.
 * That fits a copy everywhere, while a living face has moved in its parts.
 */
static bool copies_have_same_details(const uint8_t *a, const uint8_t *b, bool mirrored)
{
	struct details both[2];
	float move[MOVES] = {0};
	bool same = false;

	copies_find_details(a, false, &both[0]);
	copies_find_details(b, mirrored, &both[1]);
	for (int i = 0; !same && i < COPIES_STEPS; i++)
		same = copies_step(&both[0], &both[1], move) >= COPIES_CORRELATION;
	bytes_wipe(both, sizeof(both));
	return same;
}

static bool copies_are_near(const struct pack *pack, const float *a, const float *b, float share)
{
	return score_dot(a, b, pack->dim) >= 1 - share * (1 - pack->band_mate);
}

static bool copies_have_same_pixels(const uint8_t *a, const uint8_t *b)
{
	return copies_have_same_details(a, b, false) || copies_have_same_details(a, b, true);
}

bool copies_are_pictures(const struct pack *pack, const struct face_report *a,
			 const struct face_report *b)
{
	return copies_are_near(pack, a->embedding, b->embedding, COPIES_WITH_PIXELS) &&
	       copies_have_same_pixels(a->thumbnail, b->thumbnail);
}

bool copies_are_templates(const struct pack *pack, const float *capture, const float *reference)
{
	return copies_are_near(pack, capture, reference, COPIES_BY_TEMPLATE);
}

bool copies_need_pixels(const struct pack *pack, const float *a, const float *b)
{
	return copies_are_near(pack, a, b, COPIES_WITH_PIXELS) && !copies_are_templates(pack, a, b);
}

enum copies_likeness copies_judge(const struct pack *pack, const struct copies_face *a,
				  const struct copies_face *b)
{
	const float cosine = score_dot(a->embedding, b->embedding, pack->dim);
	/* The templates of very poor pictures resemble each other, whomever they show. */
	const bool are_readable = !pack_is_unreadable(pack, a->recognisability) &&
				  !pack_is_unreadable(pack, b->recognisability);

	if (cosine < pack->band_mate)
		return COPIES_UNLIKE;
	if (copies_are_templates(pack, a->embedding, b->embedding) ||
	    (a->thumbnail && b->thumbnail && copies_need_pixels(pack, a->embedding, b->embedding) &&
	     copies_have_same_pixels(a->thumbnail, b->thumbnail)))
		return COPIES_SAME_PICTURE;
	return are_readable && cosine >= pack->band_mate + pack_margin(pack, a->recognisability,
								       b->recognisability)
		       ? COPIES_SAME_FACE
		       : COPIES_UNLIKE;
}
