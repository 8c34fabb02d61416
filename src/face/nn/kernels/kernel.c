/* Lists the kernels, and finds the one for a precision. */
#include "kernel.h"

/* Fastest first. */
static const struct nn_kernel *const kernels[] = {
#if defined(__x86_64__)
	&nn_avx512_vnni,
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
	if (precision >= NN_INT8 && kernel->int8 && kernel->int8->usable())
		return kernel->int8;
	if (precision >= NN_BF16 && kernel->bf16 && kernel->bf16->usable())
		return kernel->bf16;
	if (precision >= NN_INT16 && kernel->int16 && kernel->int16->usable())
		return kernel->int16;
	return kernel;
}

const char *nn_precision_name(enum nn_precision precision)
{
	static const char *const names[] = {
		[NN_F32] = "f32", [NN_INT16] = "int16", [NN_BF16] = "bf16", [NN_INT8] = "int8"};

	_Static_assert(sizeof(names) / sizeof(names[0]) == NN_PRECISIONS, "each has a name");
	return names[precision];
}

enum nn_precision nn_precision_here(enum nn_precision precision)
{
	const struct nn_kernel *kernel = nn_kernel_at(0);
	enum nn_precision finest = NN_F32;

	while (nn_kernel_for(kernel, finest) != nn_kernel_for(kernel, precision))
		finest++;
	return finest;
}
