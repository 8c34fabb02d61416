/* All functions of a kernel in float32. epilogue_tile.h lists the names that they need. */
#include "epilogue_tile.h"

#include "dot_tile.h"

#include "depthwise_tile.h"
#include "matmul_tile.h"
#include "rows_tile.h"
#include "winograd_tile.h"

#if defined(vec_nonzero)
#include "sparse_tile.h"
#define TILE_MATMUL sparse_matmul
#else
#define TILE_MATMUL tile_matmul
#endif

#define TILE_KERNEL                                                                                \
	.words = nn_words_f32, .pack = nn_pack_groups, .matmul = TILE_MATMUL,                      \
	.depthwise = tile_depthwise, .winograd_in = winograd_in, .winograd_out = winograd_out,     \
	.read = lanes_read, .softmax = lanes_softmax_row, .standardise = lanes_standardise_row,    \
	.softmax_pairs = lanes_softmax_pairs, .exp = lanes_exp_row, .gelu = lanes_gelu_row
