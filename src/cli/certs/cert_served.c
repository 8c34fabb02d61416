#include "cert_served.h"

#include <unistd.h>

#include "base/clock.h"
#include "base/utc.h"
#include "cli/core/fetch.h"

#define WAIT_MS   3000
#define LOADED_NS (10 * CLOCK_NS_PER_SEC)
#define LOOK_US   100000

static bool cert_is_served(const char *host, uint16_t port, const X509 *cert)
{
	static const char *const server[] = {"certificate", "server", NULL};
	struct reading reading;
	double ends;

	if (fetch_reading(host, port, WAIT_MS, &reading))
		return false;
	ends = reading_sum(&reading, "biomatch_certificate_expiry_seconds", server);
	reading_deinit(&reading);
	return (int64_t)ends == utc_from_asn1(X509_get0_notAfter(cert));
}

bool cert_await_served(const char *host, uint16_t port, const X509 *cert)
{
	const int64_t limit = clock_monotonic_ns() + LOADED_NS;

	while (!cert_is_served(*host ? host : "localhost", port, cert)) {
		if (clock_monotonic_ns() > limit)
			return false;
		usleep(LOOK_US);
	}
	return true;
}
