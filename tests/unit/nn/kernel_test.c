/* The kernels: every one beside sums in double, at shapes that fill no register. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>

#include "face/nn/kernels/kernel.h"

#define ROOM     65536
#define CHANNELS 512
#define GUARD    12345.0f

static float in[ROOM], weights[ROOM], add[ROOM], out[ROOM], bias[CHANNELS], slope[CHANNELS];
static _Alignas(64) float packed[8 * ROOM], scratch[ROOM];
static uint64_t seed;

static unsigned draw(unsigned n)
{
	seed = seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (unsigned)(seed >> 33) % n;
}

static void fill(float *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		v[i] = (float)draw(2001) / 1000 - 1;
}

static int setup(void **state)
{
	(void)state;
	fill(in, ROOM);
	fill(weights, ROOM);
	fill(add, ROOM);
	fill(bias, CHANNELS);
	fill(slope, CHANNELS);
	return 0;
}

/* What a kernel should have made of a sum, within the error that its products may have. */
static void check(const struct nn_epilogue *epilogue, size_t pixel, size_t channel, double sum,
		  double error)
{
	double want = sum + (double)bias[channel], got;

	if (epilogue->add)
		want += (double)add[pixel * epilogue->add_pitch + channel];
	if (want < 0 && (epilogue->relu || epilogue->slope))
		want *= epilogue->relu ? 0 : (double)slope[channel];
	got = (double)out[pixel * epilogue->out_pitch + channel];
	if (!(fabs(got - want) <= error + 1e-5))
		fail_msg("pixel %zu channel %zu is %g, not %g", pixel, channel, got, want);
}

static void check_matmul(const struct nn_kernel *kernel, size_t m, size_t k, size_t n,
			 double precision)
{
	size_t filled = nn_pad_to_lanes(n);
	struct nn_matmul job = {
		.in = in + draw(4),
		.in_pitch = k + draw(9),
		.weights = packed,
		.m = m,
		.k = k,
		.n = n,
		.scratch = scratch,
		.epilogue = {.bias = bias, .slope = draw(2) ? slope : NULL, .out = out},
	};
	float *guard;

	job.epilogue.out_pitch = filled + draw(2) * NN_LANES;
	job.epilogue.add_pitch = filled + draw(2) * NN_LANES;
	job.epilogue.add = draw(2) ? add : NULL;
	job.epilogue.relu = !job.epilogue.slope && draw(2);
	guard = out + (m - 1) * job.epilogue.out_pitch + filled;
	*guard = GUARD;
	kernel->pack(weights, n, k, packed);
	kernel->matmul(&job);
	for (size_t pixel = 0; pixel < m; pixel++) {
		for (size_t c = 0; c < n; c++) {
			double sum = 0, size = 0;

			for (size_t i = 0; i < k; i++) {
				double product = (double)job.in[pixel * job.in_pitch + i] *
						 (double)weights[c * k + i];

				sum += product;
				size += fabs(product);
			}
			/* The errors of eight bits do not shrink with a product. They add up at
			 * random. */
			if (kernel->precision == NN_INT8)
				size = sqrt((double)k);
			check(&job.epilogue, pixel, c, sum, size * precision);
		}
	}
	assert_true(*guard == GUARD);
}

static void multiplies(void **state)
{
	static const size_t pixels[] = {1, 2, 5, 6, 7, 13, 49}, depths[] = {1, 3, 16, 27, 33, 64},
			    channels[] = {1, 16, 40, 64, 103, 128, 176};
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++) {
		for (unsigned shape = 0; shape < 7 * 6 * 7; shape++) {
			size_t m = pixels[shape % 7], k = depths[shape / 7 % 6];
			size_t n = channels[shape / 42];

			check_matmul(kernel, m, k, n, 1e-6);
			/* Both factors have eight bits. */
			if (kernel->bf16 && kernel->bf16->usable())
				check_matmul(kernel->bf16, m, k, n, 0x1p-7);
			check_matmul(nn_kernel_for(kernel, NN_INT16), m, k, n, 0x1p-12);
		}
		/* Every way in which pixels divide into blocks and tiles, of every width. */
		for (size_t m = 1; m < 620; m += m < 130 ? 1 : 23) {
			for (size_t n = 8; n <= 4 * NN_LANES; n += n < NN_LANES ? 8 : NN_LANES) {
				check_matmul(kernel, m, 2, n, 1e-6);
				check_matmul(nn_kernel_for(kernel, NN_INT16), m, 16, n, 0x1p-12);
			}
		}
	}
}

/* Depths that fill no block and no register, and every way in which pixels divide into tiles. */
static void multiplies_bytes(void **state)
{
	static const size_t depths[] = {1, 15, 16, 17, 32, 63, 64, 65, 100, 257};
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++) {
		kernel = nn_kernel_for(kernel, NN_INT8);
		for (size_t m = 1; kernel->precision == NN_INT8 && m < 620; m += m < 40 ? 1 : 83)
			for (size_t n = 8; n <= 5 * NN_LANES; n += n < NN_LANES ? 8 : NN_LANES)
				check_matmul(kernel, m, m < 40 ? depths[draw(10)] : 17, n - draw(3),
					     0.025);
	}
}

/* Inputs as a ReLU leaves them: one panel and several, and pixels that are all zero. */
static void multiplies_sparse_inputs(void **state)
{
	static const size_t depths[] = {32, 37, 64, 65, 125, 128, 150};
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; i < ROOM; i++)
		in[i] = draw(3) || i % 2000 < 400 ? 0 : in[i];
	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++) {
		for (size_t shape = 0; shape < 7 * 4; shape++)
			check_matmul(kernel, 16 + draw(9), depths[shape % 7], 64 << shape % 2,
				     1e-6);
		check_matmul(kernel, 400, 70, 64, 1e-6);
	}
	fill(in, ROOM);
}

/* Only the portable kernel, and ARMv8-A without dot products, have no int8. */
static void has_bytes_on_every_server(void **state)
{
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; (kernel = nn_kernel_at(i)) != &nn_portable; i++) {
		bool expected = true;

#if defined(__aarch64__)
		expected = getauxval(AT_HWCAP) & HWCAP_ASIMDDP;
#endif
		print_message("%s\n", nn_kernel_for(kernel, NN_INT8)->name);
		assert_int_equal(nn_kernel_for(kernel, NN_INT8)->precision == NN_INT8, expected);
	}
}

/* The product of a pixel with weights that are the same numbers, over their squares. */
static double multiply_by_itself(const struct nn_kernel *kernel, const float *pixel, size_t k)
{
	static const float zeros[NN_LANES];
	double squares = 0;

	for (size_t i = 0; i < k; i++)
		squares += (double)pixel[i] * (double)pixel[i];
	kernel->pack(pixel, 1, k, packed);
	kernel->matmul(&(struct nn_matmul){.in = pixel,
					   .weights = packed,
					   .m = 1,
					   .k = k,
					   .n = 1,
					   .scratch = scratch,
					   .epilogue = {.bias = zeros, .out = out}});
	return squares > 0 ? (double)out[0] / squares : 1 + (double)out[0];
}

/* Integers are largest where both sides point the same way, or where one element is all. */
static void never_overflows(void **state)
{
	static const float sizes[] = {0, 1e-9f, -1, 3, 1e9f};
	static float pixel[4000];
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++) {
		for (size_t k = 1; k <= 4000; k += 1 + k / 8) {
			for (size_t shape = 0; shape < 2 * 5; shape++) {
				for (size_t j = 0; j < k; j++)
					pixel[j] = shape % 2 && j ? 0 : sizes[shape / 2];
				assert_float_equal(
					multiply_by_itself(nn_kernel_for(kernel, NN_INT16), pixel,
							   k),
					1, 2e-3);
			}
		}
	}
}

/* Bytes make the largest sums if all inputs are at the top of their range, and all weights equal.
 */
static void never_overflows_in_bytes(void **state)
{
	static const float sizes[] = {0, 1e-9f, -1, 3, 1e9f};
	static float pixel[NN_MAX_INT_DEPTH];
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++) {
		kernel = nn_kernel_for(kernel, NN_INT8);
		for (size_t k = 1; kernel->precision == NN_INT8 && k <= NN_MAX_INT_DEPTH; k *= 4) {
			/* Every element is set, or every second one, or every fourth. */
			for (size_t shape = 0; shape < 3 * 5; shape++) {
				for (size_t j = 0; j < k; j++)
					pixel[j] = j % (1u << shape % 3) ? 0 : sizes[shape / 3];
				assert_true(fabs(multiply_by_itself(kernel, pixel, k) - 1) < 0.04);
			}
		}
	}
}

static double sum_taps(const struct nn_depthwise *job, unsigned pixel, size_t channel)
{
	int left = (int)(pixel % job->width * job->stride_x) - (int)job->left;
	int top = (int)(pixel / job->width * job->stride_y) - (int)job->top;
	double sum = 0;

	for (unsigned tap = 0; tap < job->taps_x * job->taps_y; tap++) {
		int column = left + (int)(tap % job->taps_x * job->dilation_x);
		int row = top + (int)(tap / job->taps_x * job->dilation_y);
		int from = row * (int)job->in_width + column;

		if (row >= 0 && column >= 0 && row < (int)job->in_height &&
		    column < (int)job->in_width)
			sum += (double)in[(size_t)from * job->in_pitch + channel] *
			       (double)weights[channel * job->taps_x * job->taps_y + tap];
	}
	return sum;
}

/* How many steps a filter takes over one side, padded by less than its taps; 0: it does not fit. */
static unsigned draw_side(unsigned size, unsigned taps, unsigned stride, unsigned dilation,
			  unsigned *before)
{
	unsigned reach = (taps - 1) * dilation + 1;

	*before = draw(taps);
	size += *before + draw(taps);
	return size < reach ? 0 : (size - reach) / stride + 1;
}

/* Most often the filters that have loops of their own. */
static void draw_filter(struct nn_depthwise *job)
{
	job->in_width = 1 + draw(12);
	job->in_height = 1 + draw(9);
	job->taps_x = draw(3) ? 3 : 1 + draw(7);
	job->taps_y = draw(3) ? 3 : 1 + draw(7);
	job->stride_x = 1 + draw(3);
	job->stride_y = draw(3) ? job->stride_x : 1 + draw(3);
	job->dilation_x = draw(3) ? 1 : 1 + draw(3);
	job->dilation_y = draw(3) ? 1 : 1 + draw(3);
	job->width =
		draw_side(job->in_width, job->taps_x, job->stride_x, job->dilation_x, &job->left);
	job->height =
		draw_side(job->in_height, job->taps_y, job->stride_y, job->dilation_y, &job->top);
}

static void check_filter(const struct nn_kernel *kernel)
{
	struct nn_depthwise job = {.in = in, .weights = packed, .channels = 1 + draw(3 * NN_LANES)};
	size_t pitch = nn_pad_to_lanes(job.channels), end;

	job.in_pitch = pitch;
	job.epilogue = (struct nn_epilogue){
		.bias = bias,
		.slope = draw(2) ? slope : NULL,
		.add = draw(2) ? add : NULL,
		.add_pitch = pitch,
		.out = out,
		.out_pitch = pitch,
	};
	job.epilogue.relu = !job.epilogue.slope && draw(2);
	draw_filter(&job);
	end = job.width * job.height * pitch;
	out[end] = GUARD;
	kernel->pack(weights, job.channels, job.taps_x * job.taps_y, packed);
	kernel->depthwise(&job);
	for (unsigned pixel = 0; pixel < job.width * job.height; pixel++)
		for (size_t c = 0; c < job.channels; c++)
			check(&job.epilogue, pixel, c, sum_taps(&job, pixel, c), 1e-5);
	assert_true(out[end] == GUARD);
}

static void filters(void **state)
{
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++)
		for (unsigned round = 0; round < 2000; round++)
			check_filter(kernel);
}

static void check_row(nn_row_function *function, const float *row, size_t n, const double *want)
{
	out[n] = GUARD;
	function(row, n, 0.5f, out);
	for (size_t i = 0; i < n; i++)
		if (!(fabs((double)out[i] - want[i]) <= 1e-6 * (1 + fabs(want[i]))))
			fail_msg("element %zu of %zu is %.9g, not %.9g", i, n, (double)out[i],
				 want[i]);
	assert_true(out[n] == GUARD);
}

static void check_rows(const struct nn_kernel *kernel, size_t n, float spread)
{
	double softmax[CHANNELS], standard[CHANNELS], gelu[CHANNELS], powers = 0, mean = 0,
								      squares = 0;
	float row[CHANNELS];

	for (size_t i = 0; i < n; i++) {
		double x = row[i] = spread * in[draw(ROOM)];

		powers += exp(x / 2);
		mean += x / (double)n;
		squares += x * x / (double)n;
	}
	for (size_t i = 0; i < n; i++) {
		double x = row[i];

		softmax[i] = exp(x / 2) / powers;
		standard[i] = (x - mean) / sqrt(squares - mean * mean + 0.5);
		gelu[i] = x * (1 + erf(x / sqrt(2))) / 2;
	}
	check_row(kernel->softmax, row, n, softmax);
	check_row(kernel->standardise, row, n, standard);
	check_row(kernel->gelu, row, n, gelu);
}

static void check_lists(const struct nn_kernel *kernel, size_t n, float spread)
{
	double pairs[CHANNELS] = {0}, powers[CHANNELS] = {0};
	float row[CHANNELS] = {0};

	for (size_t i = 0; i < n; i++)
		row[i] = spread * in[draw(ROOM)];
	for (size_t i = 0; i < n; i++) {
		pairs[i] = 1 / (1 + exp(((double)row[i ^ 1] - (double)row[i]) / 2));
		powers[i] = exp((double)row[i]);
	}
	check_row(kernel->softmax_pairs, row, n / 2 * 2, pairs);
	check_row(kernel->exp, row, n, powers);
	row[n / 2] = 200;
	kernel->exp(row, n, 0, out);
	assert_true(isinf(out[n / 2]));
}

/* Also with numbers whose exponential is beyond a float. */
static void computes_rows(void **state)
{
	const struct nn_kernel *kernel;

	(void)state;
	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++) {
		seed = 1;
		for (size_t n = 1; n < 200; n++) {
			check_rows(kernel, n, 6);
			check_rows(kernel, n, 1000);
		}
		for (size_t n = 1; n < 100; n++)
			check_lists(kernel, n, n % 3 ? 6 : 88);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(multiplies),
		cmocka_unit_test(never_overflows),
		cmocka_unit_test(multiplies_bytes),
		cmocka_unit_test(never_overflows_in_bytes),
		cmocka_unit_test(filters),
		cmocka_unit_test(computes_rows),
		cmocka_unit_test(multiplies_sparse_inputs),
		cmocka_unit_test(has_bytes_on_every_server),
	};

	return cmocka_run_group_tests(tests, setup, NULL);
}
