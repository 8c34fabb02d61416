#include "nn.h"

#include <stdlib.h>
#include <sys/mman.h>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

#include "build.h"

/* Fastest first. */
static const struct nn_kernel *const kernels[] = {
#if defined(__x86_64__)
	&nn_avx512,
	&nn_avx2,
#elif defined(__aarch64__)
	&nn_neon,
#endif
	&nn_portable,
};

const struct nn_kernel *nn_kernel_at(size_t index)
{
	for (size_t i = 0; i < sizeof(kernels) / sizeof(kernels[0]); i++) {
		if (kernels[i]->usable() && !index--)
			return kernels[i];
	}
	return NULL;
}

const struct nn_kernel *nn_kernel_for(const struct nn_kernel *kernel, enum nn_precision precision)
{
	if (precision >= NN_BF16 && kernel->bf16 && kernel->bf16->usable())
		return kernel->bf16;
	if (precision >= NN_INT16 && kernel->int16 && kernel->int16->usable())
		return kernel->int16;
	return kernel;
}

struct nn_room {
	struct nn_space space;
};

int nn_room_open(struct nn_room **out)
{
	struct nn_room *room = calloc(1, sizeof(*room));
	int error = room ? nn_space_open(&room->space, NN_ROOM_BYTES) : BM_ENOMEM;

	if (error) {
		free(room);
		return error;
	}
	/* Where it fails, forked processes copy what is in it, which costs them time alone. */
	(void)madvise(room->space.start, NN_ROOM_BYTES, MADV_WIPEONFORK);
	*out = room;
	return 0;
}

void nn_room_close(struct nn_room *room)
{
	if (room)
		nn_space_close(&room->space);
	free(room);
}

static size_t larger(size_t a, size_t b)
{
	return a > b ? a : b;
}

/*
 * Gives a buffer the lowest place where nothing lies that is in use at the same time, and puts
 * it among those that have one, which are in the order of their places. Returns its end.
 */
static size_t plan_place(struct nn_buffer **placed, struct nn_buffer *buffer)
{
	size_t at = 0;

	for (const struct nn_buffer *other = *placed; other; other = other->next) {
		if (other->first > buffer->last || buffer->first > other->last)
			continue;
		if (other->offset >= at + buffer->len)
			break;
		at = larger(at, other->offset + other->len);
	}
	buffer->offset = at;
	while (*placed && (*placed)->offset < at)
		placed = &(*placed)->next;
	buffer->next = *placed;
	*placed = buffer;
	return at + buffer->len;
}

static void plan_point(struct nn_tensor *tensor, float *memory)
{
	if (tensor && !nn_is_constant(tensor))
		tensor->data = memory + tensor->buffer->offset + tensor->offset;
}

/* Tensors first, then what single steps need: gathered pixels, and what the kernel converts. */
static int plan(struct nn *net, const struct nn_room *room, char *message)
{
	struct nn_buffer *placed = NULL, *next;
	float *memory = (float *)(void *)room->space.start;
	size_t len = 0, patches = nn_fill(net->patches_len), scratch = nn_fill(net->scratch_len);

	for (struct nn_buffer *buffer = net->buffers; buffer; buffer = next) {
		next = buffer->next;
		if (!buffer->needed)
			continue;
		buffer->len = nn_fill(buffer->len);
		len = larger(len, plan_place(&placed, buffer));
	}
	net->buffers = placed;
	/* Registers are read to their end, which may lie behind the last tensor. */
	len += NN_LANES;
	if ((len + patches + scratch) * sizeof(float) > NN_ROOM_BYTES) {
		strcpy(message, "its pictures need too much memory");
		return BM_EINVAL;
	}
	net->patches = memory + len;
	net->scratch = memory + len + patches;
	plan_point(net->input, memory);
	for (struct nn_step *step = net->steps; step; step = step->next) {
		plan_point(step->in, memory);
		plan_point(step->with, memory);
		plan_point(step->out, memory);
	}
	for (unsigned i = 0; i < net->n_results; i++)
		plan_point(net->results[i].tensor, memory);
	return 0;
}

int nn_open(const uint8_t *file, size_t len, const struct nn_options *options, struct nn **out,
	    char message[NN_MESSAGE_LEN])
{
	struct nn *net = calloc(1, sizeof(*net));
	int error;

	message[0] = '\0';
	if (!net)
		return BM_ENOMEM;
	net->kernel = options->kernel ? options->kernel : nn_kernel_at(0);
	net->dense = nn_kernel_for(net->kernel, options->precision);
	error = nn_space_open(&net->space, NN_MAX_MEMORY);
	if (!error)
		error = build_net(net, (struct bytes){file, len}, options, message);
	if (!error)
		error = plan(net, options->room, message);
	if (!error)
		error = nn_space_seal(&net->space);
	if (error == BM_ENOMEM)
		strcpy(message, "there is not enough memory for it");
	if (error) {
		nn_close(net);
		return error;
	}
	*out = net;
	return 0;
}

void nn_close(struct nn *net)
{
	if (!net)
		return;
	nn_space_close(&net->space);
	nn_space_close(&net->weights);
	free(net);
}

/*
 * Training lets some channels die away, and what is left of them is smaller than an ordinary
 * float: processors take many times as long for it, a quarter of an embedding. It counts as zero
 * while a network runs.
 */
static uint64_t tiny_to_zero(void)
{
#if defined(__x86_64__)
	unsigned before = _mm_getcsr();

	/* What is read and what is written. */
	_mm_setcsr(before | 0x0040 | 0x8000);
	return before;
#elif defined(__aarch64__)
	uint64_t before;

	__asm__ volatile("mrs %0, fpcr" : "=r"(before));
	__asm__ volatile("msr fpcr, %0" : : "r"(before | UINT64_C(1) << 24));
	return before;
#else
	return 0;
#endif
}

static void tiny_restore(uint64_t before)
{
#if defined(__x86_64__)
	_mm_setcsr((unsigned)before);
#elif defined(__aarch64__)
	__asm__ volatile("msr fpcr, %0" : : "r"(before));
#else
	(void)before;
#endif
}

void nn_run(struct nn *net, const struct nn_picture *picture)
{
	size_t height = net->input->dim[2], row = net->input->dim[3] * net->input->dim[1];
	uint64_t control = tiny_to_zero();

	for (size_t y = 0; y < height; y++)
		net->kernel->read(picture->samples + y * picture->pitch, row, picture->mean,
				  1 / picture->scale, net->input->data + y * row);
	for (const struct nn_step *step = net->steps; step; step = step->next)
		step->run(net, step);
	tiny_restore(control);
}

const float *nn_output(const struct nn *net, const char *name, size_t *len, size_t *channels)
{
	for (unsigned i = 0; i < net->n_results; i++) {
		if (!name || onnx_is(net->results[i].name, name)) {
			*len = net->results[i].len;
			*channels = net->results[i].tensor->rank > 1
					    ? net->results[i].tensor->dim[1]
					    : 1;
			return net->results[i].tensor->data;
		}
	}
	return NULL;
}

unsigned nn_channels(const struct nn *net)
{
	return (unsigned)net->input->dim[1];
}

uint64_t nn_work(const struct nn *net)
{
	return net->work;
}

const char *nn_kernel_name(const struct nn *net)
{
	return net->dense->name;
}
