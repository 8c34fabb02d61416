/*
 * biomatch-face-quick: the objects of biomatch-face, linked with this function. Hashing the
 * networks is half of a worker's start, and a run of tests starts thousands of workers on one pack.
 * `biomatch packs` has checked that pack, and harness.py has then made the file FOLDER.checked.
 * Any other pack, also a copy of that one, is checked as usual.
 */
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "face/pack/loading.h"

__typeof__(pack_check_models) __real_pack_check_models, __wrap_pack_check_models;

int __wrap_pack_check_models(struct pack_open *open, bool verify)
{
	char mark[PATH_MAX + sizeof(".checked")];

	snprintf(mark, sizeof(mark), "%s.checked", open->dir);
	return __real_pack_check_models(open, verify && access(mark, F_OK) != 0);
}
