#include "machine.h"

#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

#include "base/processors.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

#define LEAST_MAP         (64 * GIB)
#define MOST_MAP          (1024 * GIB)
#define LEAST_CONNECTIONS 4096
/* The largest picture with its request, and the same in Base64. */
#define MESSAGE_BYTES    (54 * MIB)
#define CONNECTION_BYTES (MESSAGE_BYTES / 3 * 4)

static uint64_t machine_within(uint64_t value, uint64_t least, uint64_t most)
{
	return value < least ? least : value > most ? most : value;
}

/* Some kernels of arm64 have 512 GiB of addresses, and a unit may limit them. Half stays free. */
static uint64_t machine_mappable(uint64_t bytes)
{
	for (; bytes > LEAST_MAP; bytes /= 2) {
		void *map = mmap(NULL, 2 * bytes, PROT_NONE,
				 MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

		if (map != MAP_FAILED && !munmap(map, 2 * bytes))
			break;
	}
	return bytes;
}

struct conf_machine conf_machine_measure(const char *store)
{
	struct conf_machine machine = {.processors = processors_count(),
				       .memory = processors_memory()};
	struct statvfs disk;
	struct rlimit files;

	/* The daemon raises its limit to the hard one. */
	if (!getrlimit(RLIMIT_NOFILE, &files))
		machine.files = files.rlim_max;
	if (store && !statvfs(store, &disk))
		machine.disk = machine_mappable(
			machine_within((uint64_t)disk.f_blocks * disk.f_frsize, 0, MOST_MAP));
	return machine;
}

static void machine_fit_count(unsigned *option, uint64_t value, unsigned least, unsigned most)
{
	if (!*option)
		*option = (unsigned)machine_within(value, least, most);
}

void conf_machine_fit(const struct conf_machine *m, struct conf *c)
{
	const uint64_t connections = machine_within(m->memory / (4 * MIB), 0, m->files / 4);

	c->least_connections = c->server.max_connections ?: LEAST_CONNECTIONS;
	machine_fit_count(&c->server.max_connections, connections, LEAST_CONNECTIONS, 100000);
	machine_fit_count(&c->server.threads, m->processors / 4, 2, 64);
	machine_fit_count(&c->match.readers, m->processors / 4, 2, 64);
	machine_fit_count(&c->match.scanners, m->processors, 1, 256);
	machine_fit_count(&c->face.workers, m->processors, 1, 256);
	if (!c->server.max_total_bytes)
		c->server.max_total_bytes = machine_within(m->memory / 16, GIB, 64 * GIB);
	if (!c->server.max_connection_bytes)
		c->server.max_connection_bytes = MIN(CONNECTION_BYTES, c->server.max_total_bytes);
	if (!c->server.max_message)
		c->server.max_message = MIN(MESSAGE_BYTES, c->server.max_connection_bytes);
	if (!c->store.map_size)
		c->store.map_size = machine_within(m->disk / GIB * GIB, LEAST_MAP, MOST_MAP);
}
