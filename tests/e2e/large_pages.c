/*
 * Preloaded into a program, it makes LMDB create files with pages of LMDB_PAGE bytes, as it does on
 * arm64 kernels with larger pages. All other callers get the true size.
 */
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

long sysconf(int name)
{
	long (*const real)(int) = (long (*)(int))dlsym(RTLD_NEXT, "sysconf");
	const char *size = getenv("LMDB_PAGE");
	Dl_info caller;

	if (name == _SC_PAGESIZE && size && dladdr(__builtin_return_address(0), &caller) &&
	    strstr(caller.dli_fname, "liblmdb"))
		return strtol(size, NULL, 10);
	return real(name);
}
