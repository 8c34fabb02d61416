/*
 * The precision in which a pack's recogniser runs. The manifest lists the precisions that were
 * measured to be safe, and stores the float32 template of a drawn picture. A worker has to
 * reproduce that template before it uses a precision.
 *
 * Thread: that of the network.
 * Errors: those of network.h; BM_EPACK if not even float32 reproduces the template.
 * Owns: nothing.
 */
#ifndef FACE_PRECISION_H
#define FACE_PRECISION_H

#include "network.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Opens the recogniser in the coarsest precision that the pack allows and that passes the check,
 * and leaves that precision in how. It is never coarser than how->precision was.
 */
int precision_open_recogniser(const struct pack *pack, struct network_how *how,
			      struct network **out) BM_MUST_CHECK;

#ifdef __cplusplus
}
#endif

#endif
