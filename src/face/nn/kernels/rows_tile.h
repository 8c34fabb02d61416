/*
 * Part of tile.h: functions of a row of n floats. Elements that do not fill a register are computed
 * one by one, so nothing beyond the row is read or written.
 */
#include <math.h>

static inline void lanes_read(const uint8_t *restrict samples, size_t n, float mean, float factor,
			      float *restrict out)
{
	size_t i = 0;

	/* A loop of constant length, which the compiler does in vectors. */
	for (; i + 32 <= n; i += 32)
		for (size_t j = 0; j < 32; j++)
			out[i + j] = ((float)samples[i + j] - mean) * factor;
	for (; i < n; i++)
		out[i] = ((float)samples[i] - mean) * factor;
}

TILE_INLINE VEC lanes_of(float x)
{
	return x - (VEC){0};
}

/* Returns b if either is not a number. */
TILE_INLINE VEC lanes_max(VEC a, VEC b)
{
	lanes_bits first = (lanes_bits)(a > b);

	return (VEC)((first & (lanes_bits)a) | (~first & (lanes_bits)b));
}

TILE_INLINE float lanes_sum(VEC x)
{
	float sum = 0;

	for (unsigned i = 0; i < WIDTH; i++)
		sum += x[i];
	return sum;
}

/* Between this and its negative, e^x is a normal float. */
#define LANES_MAX_EXP 87.0f

/* e^x up to that limit, as 2^n e^r with |r| <= ln(2) / 2 and Taylor's series for e^r. */
TILE_INLINE VEC lanes_exp(VEC x)
{
	/* Adding this rounds to a whole number, and leaves the exponent of 2^n in the low bits. */
	const float shift = 0x1.8p23f + 127;
	/* ln(2) in two parts; n times the first is exact. */
	const float high = 0.693359375f, low = (float)(M_LN2 - 0.693359375);
	VEC limited = lanes_max(lanes_of(-LANES_MAX_EXP), x);
	VEC shifted = limited * (float)M_LOG2E + shift, n = shifted - shift;
	VEC r = limited - n * high - n * low;
	VEC sum = (r * (1.0f / 720) + 1.0f / 120) * r + 1.0f / 24;

	sum = (((sum * r + 1.0f / 6) * r + 0.5f) * r + 1.0f) * r + 1.0f;
	return sum * (VEC)((lanes_bits)shifted << 23);
}

/* If any element is beyond the limit or not a number, the C library computes the whole row. */
static inline void lanes_exp_row(const float *in, size_t n, float unused, float *out)
{
	lanes_bits beyond = {0};
	size_t i = 0;

	(void)unused;
	for (; i + WIDTH <= n; i += WIDTH) {
		const VEC x = vec_load(in + i);

		beyond |= ~(lanes_bits)(x * x < lanes_of(LANES_MAX_EXP * LANES_MAX_EXP));
		vec_store(out + i, lanes_exp(x));
	}
	for (unsigned lane = 0; lane < WIDTH; lane++)
		i = beyond[lane] ? 0 : i;
	for (; i < n; i++)
		out[i] = expf(in[i]);
}

/* x times the normal distribution function; its tail by Abramowitz and Stegun's formula 7.1.26. */
TILE_INLINE VEC lanes_gelu(VEC x)
{
	VEC size = (VEC)((lanes_bits)x & 0x7fffffffu);
	VEC t = 1.0f / (size * (float)(0.3275911 * M_SQRT1_2) + 1.0f);
	VEC sum = (t * 1.061405429f - 1.453152027f) * t + 1.421413741f;

	sum = ((sum * t - 0.284496736f) * t + 0.254829592f) * t;
	return (x + size - size * sum * lanes_exp(x * x * -0.5f)) * 0.5f;
}

static inline void lanes_gelu_row(const float *in, size_t n, float unused, float *out)
{
	size_t i = 0;

	(void)unused;
	for (; i + WIDTH <= n; i += WIDTH)
		vec_store(out + i, lanes_gelu(vec_load(in + i)));
	for (; i < n; i++)
		out[i] = in[i] * erfcf(in[i] * (float)-M_SQRT1_2) / 2;
}

TILE_INLINE float lanes_largest(const float *in, size_t n)
{
	float most = in[0];
	VEC each = lanes_of(most);
	size_t i = 0;

	for (; i + WIDTH <= n; i += WIDTH)
		each = lanes_max(each, vec_load(in + i));
	for (unsigned lane = 0; i && lane < WIDTH; lane++)
		most = most > each[lane] ? most : each[lane];
	for (; i < n; i++)
		most = most > in[i] ? most : in[i];
	return most;
}

TILE_INLINE void lanes_divide(float *row, size_t n, float by)
{
	size_t i = 0;

	for (; i + WIDTH <= n; i += WIDTH)
		vec_store(row + i, vec_load(row + i) * (1 / by));
	for (; i < n; i++)
		row[i] *= 1 / by;
}

static inline void lanes_softmax_row(const float *in, size_t n, float factor, float *out)
{
	float most = lanes_largest(in, n), sum;
	VEC sums = lanes_of(0);
	size_t i = 0;

	for (; i + WIDTH <= n; i += WIDTH) {
		VEC power = lanes_exp((vec_load(in + i) - most) * factor);

		vec_store(out + i, power);
		sums += power;
	}
	for (sum = i ? lanes_sum(sums) : 0; i < n; i++)
		sum += out[i] = in[i] >= most ? 1 : expf((in[i] - most) * factor);
	lanes_divide(out, n, sum);
}

typedef uint64_t lanes_pairs __attribute__((vector_size(sizeof(VEC))));

TILE_INLINE VEC lanes_swap_pairs(VEC x)
{
	return (VEC)((lanes_pairs)x << 32 | (lanes_pairs)x >> 32);
}

static inline void lanes_softmax_pairs(const float *in, size_t n, float factor, float *out)
{
	size_t i = 0;

	for (; i + WIDTH <= n; i += WIDTH) {
		const VEC x = vec_load(in + i);
		const VEC power = lanes_exp((x - lanes_max(x, lanes_swap_pairs(x))) * factor);

		vec_store(out + i, power / (power + lanes_swap_pairs(power)));
	}
	for (; i < n; i += 2)
		lanes_softmax_row(in + i, 2, factor, out + i);
}

TILE_INLINE float lanes_mean(const float *in, size_t n)
{
	VEC sums = lanes_of(0);
	size_t i = 0;
	float sum;

	for (; i + WIDTH <= n; i += WIDTH)
		sums += vec_load(in + i);
	for (sum = lanes_sum(sums); i < n; i++)
		sum += in[i];
	return sum / (float)n;
}

static inline void lanes_standardise_row(const float *in, size_t n, float epsilon, float *out)
{
	float mean = lanes_mean(in, n), sum;
	VEC sums = lanes_of(0);
	size_t i = 0;

	for (; i + WIDTH <= n; i += WIDTH) {
		VEC centred = vec_load(in + i) - mean;

		vec_store(out + i, centred);
		sums += centred * centred;
	}
	for (sum = lanes_sum(sums); i < n; i++) {
		out[i] = in[i] - mean;
		sum += out[i] * out[i];
	}
	lanes_divide(out, n, sqrtf(sum / (float)n + epsilon));
}
