/* Binary search for the place at which a condition stops holding. */
#ifndef BASE_PARTITION_H
#define BASE_PARTITION_H

#include <stddef.h>

/*
 * Returns the first index from `begin` on for which `is_before` is false, or `end` if there is
 * none. The condition names the index `i`, and must be false for all later indices, too.
 */
#define PARTITION_POINT(i, begin, end, is_before)                                                  \
	({                                                                                         \
		size_t partition_low = (begin), partition_high = (end);                            \
                                                                                                   \
		while (partition_low < partition_high) {                                           \
			const size_t i = partition_low + (partition_high - partition_low) / 2;     \
                                                                                                   \
			if (is_before)                                                             \
				partition_low = (i) + 1;                                           \
			else                                                                       \
				partition_high = (i);                                              \
		}                                                                                  \
		partition_low;                                                                     \
	})

#endif
