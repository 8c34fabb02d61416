/*
 * Preloaded into the OSIA gateway, it makes the program lose the processor just after it has freed
 * its listeners, for so long that the server's timer becomes due. It says so in the log.
 */
#include <dlfcn.h>
#include <event2/http.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define PAUSE_S 2

void evhttp_free(struct evhttp *http)
{
	void (*real)(struct evhttp *) = (void (*)(struct evhttp *))dlsym(RTLD_NEXT, "evhttp_free");

	real(http);
	if (sleep(PAUSE_S) != 0 || fputs("{\"event\":\"slow_close\"}\n", stderr) == EOF)
		abort();
}
