/*
 * The log and the endpoints of bench/nation, which runs this in the deployment's directory.
 *
 *   nation log N TRAVELLERS
 *   nation play TARGET PEOPLE
 *
 * `play` has a client for each line "certificate class" of the file `endpoints`. It answers each
 * line of its input with one line:
 *
 *   join                             every endpoint asks for health until it is answered
 *   rate N                           from now on N calls a second, of endpoints that are drawn
 *   crossings                        from now on only crossings, which search no gallery
 *   take                             since the last take: calls, failed, shed, each Verify's ms
 *   each CALL PURPOSE GALLERY FIRST N   the first endpoint makes N calls; CALL is a nation_call
 */
#include <math.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "grpc/health/v1/health.pb-c.h"
#include "match/score/score.h"
#include "nation.h"

#define MAX_ENDPOINTS 2000
#define MAX_SAMPLES   (1 << 22)
/* Calls that can be under way at once. */
#define CALLERS 32
#define STACK   (256 << 10)
#define IDLE_NS (20 * CLOCK_NS_PER_MS)
/* New people get numbers from here on. */
#define NEWCOMERS 900000000

/*
 * A day of the deployment in thousands of calls: 820,000 crossings, of them 150,000 arrivals. A
 * gallery's size is the register's size divided by `smaller`, as bench/nation fills it.
 */
static const struct work {
	const char *class, *purpose, *gallery;
	unsigned smaller;
	enum nation_call call;
	unsigned share;
} day[] = {
	{"echannel-departure", "departure", "arrivals", 8, NATION_VERIFY, 500},
	{"echannel-departure", "registered-departure", "visitors", 16, NATION_VERIFY, 130},
	{"vehicle-echannel", "vehicle-clearance", "drivers", 64, NATION_VERIFY, 40},
	{"arrival-counter", "arrival", "arrivals", 8, NATION_COMPARE, 150},
	{"arrival-counter", "arrival", "arrivals", 8, NATION_RETURN, 75},
	{"arrival-counter", "arrival", "arrivals", 8, NATION_ENROL, 75},
	{"registration-kiosk", "visitor-registration", "visitors", 16, NATION_ENROL, 2},
	{"id-registration-counter", "id-application", "residents", 1, NATION_VERIFY, 12},
	{"id-registration-counter", "id-first-application", "residents", 1, NATION_ENROL, 1},
	{"id-collection-kiosk", "id-collection", "residents", 1, NATION_VERIFY, 12},
	{"passport-application-kiosk", "passport-photo", "residents", 1, NATION_COMPARE, 3},
};
#define DAY_SHARES 1000
/* The crossings come first. */
#define CROSSING_SHARES 970

static struct endpoint {
	char class[64];
	struct biomatch_client *client;
	pthread_mutex_t lock;
	pthread_t thread;
} endpoints[MAX_ENDPOINTS];
static size_t n_endpoints;
static struct remote remote;
static uint64_t people;
static atomic_uint rate, under_way, shares = DAY_SHARES;
static atomic_bool is_over;
static _Atomic uint64_t newcomer = NEWCOMERS;

static struct {
	pthread_mutex_t lock;
	size_t calls, failed, shed, n;
	float ms[MAX_SAMPLES];
} taken = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void open_endpoints(void)
{
	char name[128], certificate[160], key[160], message[BIOMATCH_MESSAGE_MAX] = "";
	const struct biomatch_options options = {remote.target, certificate, key,
						 "pki/ca.pem",  "localhost", 20000};
	FILE *file = fopen("endpoints", "r");

	must(file ? 0 : BM_EIO, "endpoints");
	for (struct endpoint *e = endpoints;
	     n_endpoints < MAX_ENDPOINTS && fscanf(file, "%127s %63s", name, e->class) == 2;
	     e++, n_endpoints++) {
		snprintf(certificate, sizeof(certificate), "pki/%s.pem", name);
		snprintf(key, sizeof(key), "pki/%s.key", name);
		must(biomatch_client_open(&options, &e->client, message), message);
		pthread_mutex_init(&e->lock, NULL);
	}
	fclose(file);
}

/* Asks again at once after a failure: the client library backs off. */
static void *join_one(void *arg)
{
	Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
	struct endpoint *e = arg;
	struct biomatch_status status;
	ProtobufCMessage *reply;
	struct arena arena;

	arena_init(&arena, 1 << 20);
	pthread_mutex_lock(&e->lock);
	while (biomatch_client_call(e->client, "/grpc.health.v1.Health/Check", &request.base,
				    &grpc__health__v1__health_check_response__descriptor, 30000,
				    &arena, &reply, &status))
		;
	pthread_mutex_unlock(&e->lock);
	arena_deinit(&arena);
	return NULL;
}

static void start(pthread_t *thread, void *(*run)(void *arg), void *arg)
{
	pthread_attr_t small;

	must(pthread_attr_init(&small) || pthread_attr_setstacksize(&small, STACK) ||
			     pthread_create(thread, &small, run, arg)
		     ? BM_ENOMEM
		     : 0,
	     "thread");
	pthread_attr_destroy(&small);
}

static void join_all(void)
{
	for (size_t i = 0; i < n_endpoints; i++)
		start(&endpoints[i].thread, join_one, &endpoints[i]);
	for (size_t i = 0; i < n_endpoints; i++)
		pthread_join(endpoints[i].thread, NULL);
}

static const struct work *draw_work(unsigned short seed[3])
{
	const struct work *work = day;

	for (unsigned at = (unsigned)nrand48(seed) % shares; at >= work->share; work++)
		at -= work->share;
	return work;
}

static void call_once(unsigned short seed[3])
{
	const struct work *work = draw_work(seed);
	const uint64_t person = work->call == NATION_ENROL
					? newcomer++
					: (uint64_t)nrand48(seed) % (people / work->smaller);
	struct endpoint *e;
	int64_t ns;
	int status;

	do
		e = &endpoints[(size_t)nrand48(seed) % n_endpoints];
	while (strcmp(e->class, work->class) != 0);
	pthread_mutex_lock(&e->lock);
	ns = -clock_monotonic_ns();
	status = nation_call(&remote, e->client, work->call, work->purpose, work->gallery, person);
	ns += clock_monotonic_ns();
	pthread_mutex_unlock(&e->lock);
	pthread_mutex_lock(&taken.lock);
	taken.calls++;
	taken.shed += status == GRPC_RESOURCE_EXHAUSTED;
	taken.failed += status != GRPC_OK && status != GRPC_RESOURCE_EXHAUSTED;
	if (work->call == NATION_VERIFY && taken.n < MAX_SAMPLES)
		taken.ms[taken.n++] = (float)ns / CLOCK_NS_PER_MS;
	pthread_mutex_unlock(&taken.lock);
}

/* Calls arrive as a Poisson process, so the wait can be drawn again at any time. */
static void *call_at_random(void *arg)
{
	unsigned short seed[3] = {1, 2, (unsigned short)(uintptr_t)arg};

	while (!is_over) {
		const double ns =
			-log(1 - erand48(seed)) * CALLERS / (rate + 1e-9) * CLOCK_NS_PER_SEC;

		nanosleep(&(struct timespec){0, (long)fmin(ns, IDLE_NS)}, NULL);
		under_way++;
		if (ns < IDLE_NS && rate)
			call_once(seed);
		under_way--;
	}
	return NULL;
}

static void take(void)
{
	pthread_mutex_lock(&taken.lock);
	printf("%zu %zu %zu", taken.calls, taken.failed, taken.shed);
	for (size_t i = 0; i < taken.n; i++)
		printf(" %.3f", (double)taken.ms[i]);
	taken.calls = taken.failed = taken.shed = taken.n = 0;
	pthread_mutex_unlock(&taken.lock);
}

static void obey(const char *line)
{
	char purpose[65], gallery[65];
	uint64_t first, n;
	unsigned number;

	if (!strcmp(line, "join\n")) {
		join_all();
	} else if (!strcmp(line, "crossings\n")) {
		shares = CROSSING_SHARES;
	} else if (!strcmp(line, "take\n")) {
		take();
	} else if (sscanf(line, "rate %u", &number) == 1) {
		rate = number;
		while (!rate && under_way)
			nanosleep(&(struct timespec){0, CLOCK_NS_PER_MS}, NULL);
	} else if (sscanf(line, "each %u %64s %64s %" SCNu64 " %" SCNu64, &number, purpose, gallery,
			  &first, &n) == 5 &&
		   number < NATION_CALLS) {
		for (uint64_t i = 0; i < n; i++)
			must(nation_call(&remote, endpoints[0].client, (enum nation_call)number,
					 purpose, gallery, first + i)
				     ? BM_EINTERNAL
				     : 0,
			     line);
	} else {
		must(BM_EINVAL, line);
	}
	putchar('\n');
	fflush(stdout);
}

static void play(const char *target)
{
	pthread_t callers[CALLERS];
	char line[256];

	signal(SIGPIPE, SIG_IGN);
	remote_init(&remote, target, "pki", "store.key", "pack");
	open_endpoints();
	for (uintptr_t i = 0; i < CALLERS; i++)
		start(&callers[i], call_at_random, (void *)i);
	while (fgets(line, sizeof(line), stdin))
		obey(line);
	is_over = true;
	for (size_t i = 0; i < CALLERS; i++)
		pthread_join(callers[i], NULL);
	for (size_t i = 0; i < n_endpoints; i++)
		biomatch_client_close(endpoints[i].client);
	remote_deinit(&remote);
}

static uint64_t number_of(const char *text)
{
	return strtoull(text, NULL, 10);
}

int main(int argc, char **argv)
{
	must(score_init(NULL), "score");
	if (argc == 4 && !strcmp(argv[1], "log")) {
		nation_log(number_of(argv[2]), number_of(argv[3]));
	} else if (argc == 4 && !strcmp(argv[1], "play")) {
		people = number_of(argv[3]);
		play(argv[2]);
	} else {
		fprintf(stderr, "usage: see bench/nation.c\n");
		return 64;
	}
	return 0;
}
