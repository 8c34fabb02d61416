/* The memory plan: tensors that are never in use at the same time share working memory. */
#include "build.h"

static size_t memory_max(size_t a, size_t b)
{
	return a > b ? a : b;
}

/*
 * Places a buffer at the lowest offset that is free during its lifetime, and inserts it into the
 * list of placed buffers, which is sorted by offset. Returns its end.
 */
static size_t memory_place(struct nn_buffer **placed, struct nn_buffer *buffer)
{
	size_t at = 0;

	for (const struct nn_buffer *other = *placed; other; other = other->next) {
		if (other->first > buffer->last || buffer->first > other->last)
			continue;
		if (other->offset >= at + buffer->len)
			break;
		at = memory_max(at, other->offset + other->len);
	}
	buffer->offset = at;
	while (*placed && (*placed)->offset < at)
		placed = &(*placed)->next;
	buffer->next = *placed;
	*placed = buffer;
	return at + buffer->len;
}

static void memory_point(struct nn_tensor *tensor, float *memory)
{
	if (tensor && !nn_is_constant(tensor))
		tensor->data = memory + tensor->buffer->offset + tensor->offset;
}

/* The room holds the tensors, then the im2col buffer, then the kernels' scratch space. */
int build_plan_memory(struct nn *net, const struct nn_room *room, char *message)
{
	struct nn_buffer *placed = NULL, *next;
	float *memory = (float *)(void *)room->space.start;
	size_t len = 0, im2col = nn_pad_to_lanes(net->im2col_len),
	       scratch = nn_pad_to_lanes(net->scratch_len);

	for (struct nn_buffer *buffer = net->buffers; buffer; buffer = next) {
		next = buffer->next;
		if (!buffer->needed)
			continue;
		buffer->len = nn_pad_to_lanes(buffer->len);
		len = memory_max(len, memory_place(&placed, buffer));
	}
	net->buffers = placed;
	/* Kernels load whole registers, so they may read beyond the last tensor. */
	len += NN_LANES;
	if ((len + im2col + scratch) * sizeof(float) > NN_ROOM_BYTES) {
		strcpy(message, "its pictures need too much memory");
		return BM_EINVAL;
	}
	net->im2col = memory + len;
	net->scratch = memory + len + im2col;
	memory_point(net->input, memory);
	for (struct nn_step *step = net->steps; step; step = step->next) {
		memory_point(step->in, memory);
		memory_point(step->in2, memory);
		memory_point(step->out, memory);
	}
	for (unsigned i = 0; i < net->n_results; i++)
		memory_point(net->results[i].tensor, memory);
	return 0;
}
