/* The lines of a review that count endpoints, and that warn of what their calls will meet. */
#ifndef POLICY_COMPARE_ESTATE_H
#define POLICY_COMPARE_ESTATE_H

#include "loaded.h"

/* Writes who gains or loses each purpose, and whose settings in the estate change. */
void compare_estates(const struct policy *from, const struct policy *to, FILE *out);
/* compare_warnings.c: writes the warnings, and returns their number. */
size_t compare_warnings(const struct policy *from, const struct policy *to, FILE *out);

#endif
